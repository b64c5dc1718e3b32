// @module-tag deep
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../tools/local/ports.ts';
import { byTier } from '../testing/tiers.ts';
import { filesIn, read } from './sources.ts';

const PROGRAM = 'dist/harness/dev/site/main.js';

let site: ChildProcess;
let address: string;
let warnings = '';
let browser: Browser;

/** Builds the site as `npm run docs` does, and waits until it is served. */
beforeAll(async () => {
  const [port = 0] = await freePorts(4_300, 1);
  site = spawn(process.execPath, [PROGRAM, '--port', String(port)], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  site.stderr?.on('data', (chunk) => (warnings += chunk)).pipe(process.stderr);
  const { stdout } = site;
  if (stdout === null) throw new Error('the site has no output');
  for await (const line of createInterface({ input: stdout })) {
    address = /http:\S+/.exec(line)?.[0] ?? '';
    if (address !== '') break;
  }
  stdout.resume();
  browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });
}, 1_200_000);

afterAll(async () => {
  await browser.close();
  site.kill('SIGKILL');
});

/** Opens a page. A script error or a request to another site fails the test. */
async function open(path: string, options: BrowserContextOptions = {}): Promise<Page> {
  const context = await browser.newContext({ reducedMotion: 'reduce', ...options });
  const page = await context.newPage();
  page.on('console', (message) => expect(message.type(), message.text()).not.toBe('error'));
  page.on('request', (request) => expect(request.url().startsWith(address)).toBe(true));
  page.on('pageerror', (error) => expect.unreachable(`${path}: ${error.message}`));
  await page.goto(address + path);
  return page;
}

const PHONE = { viewport: { width: 360, height: 740 } };

function replaceBody(html: string): void {
  document.body.innerHTML = html;
}

test('the build has no warnings', () => expect(warnings).not.toMatch(/warning|\[plugin/i));

test('on a phone no page is wider than the screen', async () => {
  const files = filesIn('dist/docs/site', '.html').map((path) =>
    path.replace('dist/docs/site/', ''),
  );
  expect(files.length).toBeGreaterThan(100);
  const tooWide: string[] = [];
  const plain = await open('', { ...PHONE, javaScriptEnabled: false });
  const scripted = await open('', PHONE);
  const visit = async (page: Page, path: string): Promise<void> => {
    const [, body = ''] = read(`dist/docs/site/${path}`).split(/(?=<body>)/);
    expect(body, path).not.toBe('');
    // All pages share their styles. Swapping the body is seven times faster than navigating, but does not wait for
    // images.
    if (page === scripted || body.includes('<img')) await page.goto(address + path);
    else await page.evaluate(replaceBody, body);
    const width = await page.evaluate(() => document.documentElement.scrollWidth);
    if (width > PHONE.viewport.width) tooWide.push(`${path}: ${width}`);
  };
  // The pages of modules share one layout.
  const isSampled = (path: string, index: number): boolean =>
    !/^(?:spec|protocol|refinement|impl|harness)\//.test(path)
    || index % byTier({ gate: 8, soak: 1 }) === 0;
  for (const path of files.filter(isSampled)) await visit(plain, path);
  for (const path of files.filter((each) => /^(?:why|step|life)\//.test(each)))
    await visit(scripted, path);
  expect(tooWide).toEqual([]);
}, 600_000);

test('a counterexample is shown as a diagram, or as a table without scripts', async () => {
  const scripted = await open('why/promise.html');
  await scripted.getByRole('option', { name: 'B accept' }).waitFor();
  expect(await scripted.getByRole('table').isVisible()).toBe(false);
  const plain = await open('why/promise.html', { javaScriptEnabled: false, colorScheme: 'dark' });
  expect(await plain.getByRole('cell', { name: 'not allowed' }).isVisible()).toBe(true);
  const [red = 255] = await plain
    .locator('body')
    .evaluate((body) => getComputedStyle(body).backgroundColor.match(/\d+/g)?.map(Number) ?? []);
  expect(red).toBeLessThan(50);
});

test("on a phone a step's verdict fits on one line", async () => {
  const page = await open('why/promise.html', PHONE);
  const height = async () => (await page.locator('.step.refused .spec').boundingBox())?.height;
  await expect.poll(height).toBeLessThan(30);
});

test('the counterexample of an invariant is fetched only when it is expanded', async () => {
  const page = await open('refinement/lock/invariants.html');
  const requestedUrls: string[] = [];
  page.on('request', (request) => requestedUrls.push(request.url()));
  await page
    .getByText('Show a counterexample for the mutant “keeps the lock that it grants”')
    .click();
  await page.getByRole('option', { name: 'A grant' }).waitFor();
  expect(requestedUrls.filter((url) => url.endsWith('.json'))).toHaveLength(1);
});

test('code lines are not clipped, and the menu works without scripts', async () => {
  const wide = await open('protocol/rsl/proposer.html', { viewport: { width: 1280, height: 800 } });
  const clippedBlocks = await wide
    .locator('.vp-doc pre')
    .evaluateAll(
      (blocks) => blocks.filter((block) => block.scrollWidth > block.clientWidth).length,
    );
  expect(clippedBlocks).toBe(0);
  const plain = await open('protocol/rsl/proposer.html', { ...PHONE, javaScriptEnabled: false });
  await plain.getByRole('link', { name: 'Menu' }).click();
  const { y = -1 } =
    (await plain.getByRole('link', { name: 'Run a campaign' }).boundingBox()) ?? {};
  expect(y).toBeGreaterThan(0);
  expect(y).toBeLessThan(1_500);
});

test('the lock can be stepped, and the search finds definitions', async () => {
  const page = await open('step/lock.html');
  await page.getByRole('button', { name: 'grant the lock to B' }).click();
  await page.getByRole('button', { name: 'Search' }).click();
  await page.getByRole('searchbox').fill('quorumCheckpoint');
  await page.getByRole('option', { name: 'quorumCheckpoint' }).first().click();
  await page.waitForURL(/protocol\/rsl\/acceptor\.html#quorumCheckpoint$/);
});

test('the home page leads to a tutorial, whose commands are copied without their output', async () => {
  const page = await open('', { permissions: ['clipboard-read', 'clipboard-write'] });
  await page.getByLabel('Tutorials').getByText('Your first model').click();
  await page.getByRole('heading', { level: 1, name: 'Check your first model' }).waitFor();
  expect(await page.locator('.file-name').first().textContent()).toMatch(/^\w+\.ts$/);
  await page.getByTitle('Copy the commands').first().click();
  const [, command] = /^\$ (.+)/m.exec(read('harness/docs/start/first-model.md')) ?? [];
  expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(command);
});

test('an option, an error or a line of output is found in the manual, among the first three results', async () => {
  const page = await open('', PHONE);
  await page.getByRole('button', { name: 'Search' }).click();
  const best = page.locator('.results > li:nth-child(-n + 3) .result');
  for (const query of [
    ...['--require-coverage', 'storebytes', 'ChangesForgottenError', 'data='],
    ...['uses the data folder', 'server1 is killed'],
  ]) {
    await page.getByRole('searchbox').fill(query);
    const link = await best.filter({ hasText: query }).first().getAttribute('href');
    expect(link, query).toMatch(/^\/(?:start|check|operate|develop|reference)\//);
  }
});

test('the guide or the definition is the first result', async () => {
  const page = await open('');
  await page.getByRole('button', { name: 'Search' }).click();
  const first = page.locator('.results > li:first-child .result');
  for (const [query, link] of [
    ['linearizable', /histories|glossary/],
    ['storebytes', /commands\/.*#options/],
  ] as const) {
    await page.getByRole('searchbox').fill(query);
    await expect.poll(() => first.getAttribute('href')).toMatch(link);
  }
});

test('a diagram is shown from its first step, and the details of a selected step are in view', async () => {
  const page = await open('life/rsl.html', { viewport: { width: 1280, height: 800 } });
  await page.getByRole('option', { name: 'C vote' }).click();
  const { y = 800 } = (await page.locator('#details h2').boundingBox()) ?? {};
  expect(y).toBeLessThan(600);
  await page.goto(`${address}why/highest-vote.html`);
  const hiddenHeight = await page
    .locator('.scroller')
    .evaluate(({ scrollHeight, clientHeight }) => scrollHeight - clientHeight);
  expect(hiddenHeight).toBeLessThan(20);
});

test("a folder's address leads to its index, and an unknown address to the site's own page", async () => {
  expect((await fetch(`${address}why`)).url).toBe(`${address}why/`);
  const response = await fetch(`${address}no/such/page`);
  expect(response.status).toBe(404);
  expect(await response.text()).toContain('IronFleet in TypeScript');
});

test('a port in use is reported, and Ctrl-C stops the server', async () => {
  const portHolder = createServer().listen(0, '127.0.0.1');
  await once(portHolder, 'listening');
  const { port } = Object(portHolder.address()) as { readonly port: number };
  const second = spawn(process.execPath, [PROGRAM, '--port', String(port)]);
  const errors = second.stderr.setEncoding('utf8').toArray();
  const [code] = await once(second, 'exit');
  expect([code, (await errors).join('')]).toEqual([
    2,
    `ERROR - Port ${port} is in use by another program; stop that program, or choose another --port\n`,
  ]);
  portHolder.close();
  site.kill('SIGINT');
  expect(await once(site, 'exit')).toEqual([0, null]);
});
