// @module-tag scaled
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { ironfleet } from '../dev/testing/serverProcess.ts';
import { testFolder } from '../dev/testing/testFolder.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const folder = testFolder();

const MARKUP = '</script></style><!--<script><img src=x onerror=alert(1)> [a](javascript:alert(2))';
const QUOTED = JSON.stringify(MARKUP);

const MODEL = `/** ${MARKUP} */
import { defineSystem } from 'ironfleet/harness';
import { TEXT } from ${JSON.stringify(join(folder, 'text.ts'))};

export default defineSystem({
  name: TEXT,
  about: TEXT,
  hosts: 2,
  settings: { wrong: { none: 'the right rules', twice: TEXT } },
  onlyIfAsked: ['wrong'],
  messages: { note: { text: 'string' } },
  initial: () => ({ count: 0, text: '' }),
  durable: ['count'],
  actions: {
    // ${MARKUP}
    ${QUOTED}: ({ me, send }) => void (me === 'a' && send('b', { type: 'note', text: TEXT })),
  },
  on: {
    note({ settings, state: { count }, message: { text }, update }) {
      update({ count: settings.wrong === 'twice' ? count + 1 : 1, text });
    },
  },
  invariants: { ${QUOTED}: ({ hosts }) => hosts[1].state.count < 2 },
});`;

const HOST = `import { defineSystem } from 'ironfleet/harness';
import { EventEmitter } from 'node:events';
import { hostname } from 'node:os';
import model from './model.ts';

const secretName = hostname().toUpperCase();
export class SecretHost extends EventEmitter { name = secretName; receive() {} }

export default defineSystem({
  ...model.description,
  implementation: { create: () => new SecretHost(), state: () => ({ count: 0, text: '' }) },
});`;

function save(name: string, text: string): string {
  const path = join(folder, 'models', name);
  writeFileSync(path, text);
  return path;
}

beforeAll(() => {
  for (const name of ['models', 'node_modules']) mkdirSync(join(folder, name));
  symlinkSync(ROOT, join(folder, 'node_modules', 'ironfleet'), 'junction');
  save('../text.ts', `// ${MARKUP}\nexport const TEXT = ${QUOTED};`);
  save('model.ts', MODEL);
});

test("a reader steps through the model of an implementation, and the user's text stays text", async () => {
  const out = join(folder, 'new', 'page.html');
  const result = await ironfleet('page', save('host.ts', HOST), '--out', out);
  expect(result.code, result.stderr).toBe(0);
  const file = readFileSync(out, 'utf8');
  for (const secret of [basename(folder), ROOT, 'SecretHost', 'secretName'])
    expect(file.includes(secret), secret).toBe(false);

  const browser = await chromium.launch({
    executablePath: '/usr/bin/chromium',
    args: ['--no-sandbox'],
  });
  onTestFinished(() => browser.close());
  const page = await browser.newPage({ offline: true, reducedMotion: 'reduce' });
  const events: string[] = [];
  page.on('pageerror', ({ message }) => events.push(message));
  page.on('console', (message) => events.push(message.text()));
  page.on('request', (request) => events.push(request.url()));
  await page.goto(pathToFileURL(out).href);
  const press = (name: string) => page.getByRole('button', { name, exact: true }).first().click();
  await page.getByLabel('Rules').selectOption({ label: MARKUP });
  for (const name of [MARKUP, 'duplicate', 'deliver to B']) await press(name);
  expect(await page.locator('.hosts .changed').allTextContents()).toEqual([
    'count10',
    `text${QUOTED}""`,
  ]);
  await page.getByRole('button', { name: 'crash and restart' }).last().click();
  expect(await page.locator('.hosts .changed').allTextContents()).toEqual([`text""${QUOTED}`]);
  await press('deliver to B');
  const status = page.getByRole('status').first();
  expect(await status.textContent()).toContain(`✗ Violated: ${MARKUP}.`);

  expect(await page.title()).toBe(MARKUP);
  expect(await page.locator('main > p').allTextContents()).toEqual([MARKUP, MARKUP, MARKUP]);
  expect(await page.locator('img, a:not([href^="#"])').count()).toBe(0);
  expect(await page.locator('script').count()).toBe(2);
  await press('Undo');
  await press('lose');
  expect(await status.textContent()).toMatch(/from A to B is lost\.$/);
  expect(events).toEqual([pathToFileURL(out).href]);
});

test('a handler that throws is a violation, and the module may also have a client', async () => {
  const throwing = MODEL.replace(
    'update({ count:',
    "if (settings.wrong === 'twice') throw new RangeError('boom');\nupdate({ count:",
  );
  const client =
    "import { SystemClient } from 'ironfleet/harness'; export const connect = SystemClient.connect;";
  const { code, stdout } = await ironfleet(
    'page',
    save('throws.ts', `${throwing}\n${client}`),
    '--out',
    join(folder, 'throws.html'),
  );
  expect(stdout).toMatch(/^Mistake twice: ✗ Violated: .*it throws RangeError: boom\.$/m);
  expect(code).toBe(0);
});

describe('the command', { tags: 'deep' }, () => {
  const withHandler = (imports: string, text: string): string =>
    MODEL.replace('\n', `\n${imports}\n`).replace('text: TEXT }', `text: ${text} }`);

  test.each([
    ['no system', 'export default 1;', /exports no system/],
    [
      "a handler that calls Node's modules",
      withHandler("import { format } from 'node:util';", "format('%d', 1)"),
      /behaves differently in a browser.*node:util is not available in a browser/s,
    ],
    [
      'a constant that differs in a browser',
      withHandler("import { platform } from 'node:os'; const OS = platform();", 'String(OS)'),
      /behaves differently in a browser/,
    ],
    [
      "Node's globals",
      withHandler("const TWO = Buffer.byteLength('ab');", 'String(TWO)'),
      /does not run in a browser: Buffer is not defined/,
    ],
    ['top-level await', withHandler('await 1;', 'TEXT'), /bad\.ts, line 2, cannot be bundled/],
  ])('refuses %s', async (_, text, message) => {
    const out = join(folder, 'bad.html');
    const { code, stderr } = await ironfleet('page', save('bad.ts', text), '--out', out);
    expect(stderr).toMatch(message);
    expect([code, existsSync(out)]).toEqual([2, false]);
  });

  test('replaces its own page, and no other file', async () => {
    const model = join(folder, 'models', 'model.ts');
    const codes = [];
    for (const out of [join(folder, 'own.html'), join(folder, 'own.html'), model])
      codes.push((await ironfleet('page', model, '--out', out)).code);
    expect([codes, readFileSync(model, 'utf8')]).toEqual([[0, 0, 2], MODEL]);
  });
});
