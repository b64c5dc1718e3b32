import { pathToFileURL } from 'node:url';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { HistoryRecord } from '../../evidence/record/history.ts';
import type {
  BehaviourRecord,
  RecordedPacket,
  RecordedStep,
} from '../../evidence/record/record.ts';
import { browserBundle } from '../../testing/browserBundle.ts';
import { lostUpdate, SqlSessions } from '../../testing/sessions.ts';
import { testFolder } from '../../testing/testFolder.ts';
import { behaviourData } from './behaviourData.ts';
import type { showBehaviour } from './browser/view.ts';
import { type Report, writeReport } from './writeReport.ts';

const MARKUP = '</script><img src="http://example.invalid/x" onerror="alert(1)"><script>alert(2)';

/**
 * Two hosts send a token to and fro. The last step is refused: it depends on the second step, whose
 * message has markup in it.
 */
function passing(count: number): BehaviourRecord {
  const textOf = (at: number): string => (at === 1 ? `token ${MARKUP}` : `token ${at}`);
  const packets = Array.from({ length: count - 1 }, (_, at): RecordedPacket => {
    const [from, to] = [at % 2, (at + 1) % 2];
    return { from, to, message: {}, text: textOf(at), sentBy: at, receivedBy: [at + 1] };
  });
  const steps = Array.from({ length: count }, (_, at): RecordedStep => {
    const isLast = at === count - 1;
    return {
      ...{ participant: at % 2, number: at, action: 'pass', sent: isLast ? [] : [at] },
      ...(at > 0 && { received: at - 1 }),
      ...{ before: { round: Math.max(0, at - 1) }, after: { round: at + 1 } },
      ...(!isLast && { spec: { state: at, text: `round ${at}` } }),
      dependsOn: isLast ? [{ field: 'round', steps: [1] }] : [],
    };
  });
  return {
    ...{ system: 'tokens', level: 'protocol', source: 'simulation', omitted: 0, faults: [] },
    participants: ['a', 'b'].map((name) => ({ name, kind: 'host', initial: { round: 0 } })),
    ...{ steps, packets, initial: { state: 0, text: 'nothing' } },
    refusal: {
      ...{ step: count - 1, boundary: 'B3', refusal: { failed: 'rounds are short' } },
      message: 'B3 refuses it\n  ✗ rounds are short',
    },
  };
}

interface Global {
  readonly view: { readonly showBehaviour: typeof showBehaviour };
}

const HISTORY: HistoryRecord = {
  ...{ service: 'register', unit: 'events', omitted: 0, message: 'refused' },
  calls: [
    { client: 'one', partition: 0, invoked: 0, completed: 2, request: 'write 1', reply: 'done' },
    { client: 'two', partition: 0, invoked: 3, completed: 4, request: 'read', reply: '0' },
    { client: 'one', partition: 0, invoked: 5, request: 'write 2' },
  ],
  partitions: [
    { name: '', verdict: 'refused', order: [{ call: 0, state: '1' }], unexplained: [0, 1] },
  ],
};

const folder = testFolder();
let browser: Browser;

beforeAll(async () => {
  browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });
});

afterAll(async () => {
  await browser.close();
});

/** Opens a report, and notes all that it asks for and all that goes wrong in it. */
async function open(report: Report, javaScriptEnabled = true): Promise<[Page, string[]]> {
  const url = pathToFileURL(writeReport(folder, report)).href;
  const context = await browser.newContext({ javaScriptEnabled });
  const page = await context.newPage();
  const events: string[] = [];
  page.on('request', (request) => request.url() !== url && events.push(request.url()));
  page.on('pageerror', ({ message }) => events.push(message));
  page.on('console', (message) => events.push(message.text()));
  page.on('dialog', (dialog) => events.push(dialog.message()));
  await page.goto(url);
  return [page, events];
}

const chosen = (page: Page) => page.getByRole('option', { selected: true });

test('keys lead from the refused step to its cause, and messages stay text', async () => {
  const [page, events] = await open({ behaviour: passing(10_000) });
  await expect.poll(() => chosen(page).textContent()).toContain('✗ not allowed');
  expect(await page.getByRole('heading', { level: 1 }).textContent()).toContain('rounds are short');
  // What led here are the refused step and the second one.
  expect(await page.getByRole('status').textContent()).toBe('2 of 10000 steps');
  await page.keyboard.press('ArrowUp');
  expect(await chosen(page).textContent()).toContain(`sends token ${MARKUP} to a`);
  await page.keyboard.press('x');
  expect(await page.getByRole('region', { name: 'The chosen step' }).textContent()).toContain(
    'round',
  );
  await page.getByRole('button', { name: 'All steps' }).click();
  await page.keyboard.press('Home');
  expect(await chosen(page).textContent()).toContain('sends token 0 to b');
  // However many steps there are, only those in sight are drawn.
  expect(await page.getByRole('option').count()).toBeLessThan(100);
  expect(await page.locator('img').count()).toBe(0);
  expect(events).toEqual([]);
});

test('a screen reader is told the chosen step, and what it did', async () => {
  const [page] = await open({ behaviour: passing(3) });
  const steps = page.getByRole('listbox');
  /** What is read when the listbox has the focus. */
  const told = async (): Promise<string> => {
    expect(await steps.evaluate((list) => list === document.activeElement)).toBe(true);
    const active = await steps.getAttribute('aria-activedescendant');
    return page.locator(`#${active}`).ariaSnapshot();
  };
  expect(await told()).toMatch(/2 a pass receives .* from b specification: ✗ not allowed/);
  await page.keyboard.press('ArrowUp');
  expect(await told()).toContain('1 b pass receives token 0 from a');
  await page.getByRole('button', { name: 'step 0, a pass' }).click();
  expect(await told()).toContain('0 a pass sends token 0 to b specification: round 0');
});

test('on paper nothing is cut, and all parts are there', async () => {
  const [page] = await open({ behaviour: passing(60), history: HISTORY });
  await page.getByRole('button', { name: 'All steps' }).click();
  await page.setViewportSize({ width: 390, height: 400 });
  const isCut = () =>
    page
      .locator('.did')
      .evaluateAll((texts) => texts.some((text) => text.scrollWidth > text.clientWidth));
  // On a phone the packets have lines of their own.
  expect(await isCut()).toBe(false);
  await page.setViewportSize({ width: 820, height: 400 });
  const rows = page.getByRole('listbox').getByRole('option');
  // The page draws the rows in sight after the browser has laid it out anew.
  const drawn = () =>
    page.evaluate(
      () => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))),
    );
  await page.waitForFunction(() => innerWidth === 820);
  await drawn();
  const inSight = await rows.count();
  // How much fits into a line depends on the fonts of the machine.
  const space = (letterSpacing: string) =>
    page.evaluate(
      (value) => Object.assign(document.body.style, { letterSpacing: value }),
      letterSpacing,
    );
  await space('0.5em');
  await expect.poll(isCut).toBe(true);
  await page.evaluate(() => dispatchEvent(new Event('beforeprint')));
  expect(await isCut()).toBe(false);
  expect(await rows.count()).toBe(60);
  expect(await page.getByRole('listitem').filter({ hasText: 'read → 0' }).isVisible()).toBe(true);
  await space('');
  await page.evaluate(() => dispatchEvent(new Event('afterprint')));
  await expect.poll(() => rows.count()).toBe(inSight);
});

test('what is said of few steps is whole', async () => {
  const [page] = await open({ behaviour: passing(3) });
  await page.evaluate(() => Object.assign(document.body.style, { letterSpacing: '0.8em' }));
  await page.setViewportSize({ width: 860, height: 600 });
  const texts = page.locator('.did');
  const areCut = () =>
    texts.evaluateAll((all) => all.some((text) => text.scrollWidth > text.clientWidth));
  await expect.poll(areCut).toBe(false);
  expect((await texts.first().boundingBox())?.height).toBeGreaterThan(31);
});

test('a phone shows first why a step is refused, and does not claim to know what it did', async () => {
  const { steps, ...record } = passing(3);
  const refused = steps.map(({ after, ...step }, at) => (at === 2 ? step : { ...step, after }));
  const [page] = await open({ behaviour: { ...record, steps: refused } });
  await page.setViewportSize({ width: 390, height: 844 });
  const details = page.getByRole('region', { name: 'The chosen step' });
  expect(await details.textContent()).toContain('Its state after the step is not known.');
  const { y = 0, height = 0 } = (await details.getByText('✗ Violated').boundingBox()) ?? {};
  expect(y).toBeGreaterThan(0);
  expect(y + height).toBeLessThan(700);
});

test('calls that no order explains are marked', async () => {
  const [page, events] = await open({ behaviour: passing(2), history: HISTORY });
  await page.getByRole('button', { name: 'Calls of clients' }).click();
  const calls = page.getByRole('listitem');
  expect(await calls.allTextContents()).toEqual([
    expect.stringContaining('✗ write 1 → done'),
    expect.stringContaining('✗ read → 0'),
  ]);
  await page.getByLabel('Which calls are shown').selectOption('all calls');
  expect(await calls.count()).toBe(3);
  expect(events).toEqual([]);
});

test('without scripts there is the story', async () => {
  const [page] = await open({ behaviour: passing(300) }, false);
  expect(await page.getByText('✗ rounds are short').isVisible()).toBe(true);
  expect(await page.getByRole('row').count()).toBe(201);
  expect(await page.getByText('what each step did').isVisible()).toBe(false);
});

test('other pages show several behaviours, and keep their address, keys and colours', async () => {
  const page = await browser.newPage({ colorScheme: 'light' });
  await page.setContent(`<input aria-label="Your name"><div id="short"></div>
    <div id="long" style="color-scheme: dark"></div>`);
  await page.addScriptTag({
    content: await browserBundle(new URL('browser/view.ts', import.meta.url), 'view'),
  });
  await page.getByLabel('Your name').focus();
  const [short, long] = [page.locator('#short'), page.locator('#long')];
  for (const [place, count] of [[short, 4] as const, [long, 40] as const]) {
    await place.evaluate(
      (element, behaviour) => (Object(globalThis) as Global).view.showBehaviour(element, behaviour),
      behaviourData(passing(count)),
    );
  }
  expect(page.url()).toBe('about:blank');
  await page.keyboard.press('Home');
  expect(await page.getByLabel('Your name').evaluate((own) => own === document.activeElement)).toBe(
    true,
  );
  const chosenIn = (place: typeof short) => place.getByRole('option', { selected: true });
  expect(await chosenIn(short).textContent()).toContain('✗ not allowed');
  await long.getByRole('listbox').focus();
  await page.keyboard.press('ArrowUp');
  expect(await chosenIn(short).textContent()).toContain('✗ not allowed');
  expect(await chosenIn(long).textContent()).toContain('1b pass');
  // A few steps are all there, and need no search.
  expect(await short.getByRole('option').count()).toBe(4);
  expect(await short.getByLabel('Find steps').count()).toBe(0);
  expect(await long.getByRole('status').textContent()).toBe('2 of 40 steps');
  const colourOf = (place: typeof short) =>
    place.getByRole('listbox').evaluate((list) => getComputedStyle(list).color);
  expect(await colourOf(short)).not.toBe(await colourOf(long));
  await page.close();
});

test('statements stand side by side and on the lanes of their connections, as text', async () => {
  const sessions = new SqlSessions().run(2, `SELECT '${MARKUP}', $1`, `{a: ${MARKUP}}`, [MARKUP]);
  const behaviour = lostUpdate(sessions).violating('no money is lost');
  for (const hasScripts of [false, true]) {
    const [page, events] = await open({ behaviour }, hasScripts);
    const table = page.getByRole('region', { name: 'Statements' });
    expect(await table.locator('th').allTextContents()).toContain('db ← api #2');
    expect(await table.textContent()).toContain(`SELECT '${MARKUP}', $1\nparameters: ${MARKUP}`);
    expect(await table.textContent()).toContain(`→ {a: ${MARKUP}}`);
    if (hasScripts) {
      await table.getByRole('link', { name: '1', exact: true }).click();
      const details = page.getByRole('region', { name: 'The chosen step' });
      await expect.poll(() => details.textContent()).toContain(`parameters ${MARKUP}`);
      const lanes = await page.locator('#lanes span').allTextContents();
      expect(lanes).toEqual(['api', 'db ← api #2', 'db ← api #1']);
      await page.keyboard.press('x');
      const labels = await page.locator('#steps text').allTextContents();
      expect(labels).toEqual(expect.arrayContaining(['COMMIT', 'UPDATE 1', 'waits for #1']));
    }
    expect(await page.locator('img').count()).toBe(0);
    expect(events).toEqual([]);
  }
});
