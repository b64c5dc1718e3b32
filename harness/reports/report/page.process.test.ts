import { pathToFileURL } from 'node:url';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { browserBundle } from '../../dev/testing/browserBundle.ts';
import { lostUpdate, SqlSessions } from '../../dev/testing/sessions.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import type { HistoryRecord } from '../../record/history.ts';
import type { BehaviourRecord, RecordedPacket, RecordedStep } from '../../record/record.ts';
import { behaviourData } from './behaviourData.ts';
import type { showBehaviour } from './browser/view.ts';
import type { ReportContent } from './page.ts';
import { writeReport } from './writeReport.ts';

const MARKUP = '</script><img src="http://example.invalid/x" onerror="alert(1)"><script>alert(2)';

/**
 * Two hosts pass a token back and forth. The last step is a violation. It depends on the second step, whose message
 * contains markup.
 */
function tokenPassing(count: number): BehaviourRecord {
  const textOf = (index: number): string => (index === 1 ? `token ${MARKUP}` : `token ${index}`);
  const packets = Array.from({ length: count - 1 }, (_, index): RecordedPacket => {
    const [from, to] = [index % 2, (index + 1) % 2];
    return { from, to, message: {}, text: textOf(index), sentBy: index, receivedBy: [index + 1] };
  });
  const steps = Array.from({ length: count }, (_, index): RecordedStep => {
    const isLast = index === count - 1;
    return {
      participant: index % 2,
      number: index,
      action: 'pass',
      sent: isLast ? [] : [index],
      ...(index > 0 && { received: index - 1 }),
      before: { round: Math.max(0, index - 1) },
      after: { round: index + 1 },
      ...(!isLast && { spec: { state: index, text: `round ${index}` } }),
      dependsOn: isLast ? [{ field: 'round', steps: [1] }] : [],
    };
  });
  return {
    system: 'tokens',
    level: 'protocol',
    source: 'simulation',
    omitted: 0,
    faults: [],
    participants: ['a', 'b'].map((name) => ({ name, kind: 'host', initial: { round: 0 } })),
    steps,
    packets,
    initial: { state: 0, text: 'nothing' },
    violation: {
      step: count - 1,
      boundary: 'B3',
      reason: { failed: 'rounds are short' },
      message: 'B3: violation\n  ✗ rounds are short',
    },
  };
}

interface Global {
  readonly view: { readonly showBehaviour: typeof showBehaviour };
}

const HISTORY: HistoryRecord = {
  service: 'register',
  unit: 'events',
  omitted: 0,
  message: 'refused',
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

/** Opens a report, and records its network requests, errors, console messages and dialogs. */
async function open(report: ReportContent, javaScriptEnabled = true): Promise<[Page, string[]]> {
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

const selectedStep = (page: Page) => page.getByRole('option', { selected: true });

test('the keyboard navigates from the violation to its cause, and messages are escaped', async () => {
  const [page, events] = await open({ behaviour: tokenPassing(10_000) });
  await expect.poll(() => selectedStep(page).textContent()).toContain('✗ not allowed');
  expect(await page.getByRole('heading', { level: 1 }).textContent()).toContain('rounds are short');
  // Only the violating step and its cause are shown.
  expect(await page.getByRole('status').textContent()).toBe('2 of 10000 steps');
  await page.keyboard.press('ArrowUp');
  expect(await selectedStep(page).textContent()).toContain(`sends token ${MARKUP} to A`);
  await page.keyboard.press('x');
  expect(await page.getByRole('region', { name: 'The selected step' }).textContent()).toContain(
    'round',
  );
  await page.getByRole('button', { name: 'All steps' }).click();
  await page.keyboard.press('Home');
  expect(await selectedStep(page).textContent()).toContain('sends token 0 to B');
  // Only the visible steps are rendered.
  expect(await page.getByRole('option').count()).toBeLessThan(100);
  expect(await page.locator('img').count()).toBe(0);
  expect(events).toEqual([]);
});

test('on a phone, a distant planted step is in view with the violation, and a search finds it', async () => {
  const record = tokenPassing(18);
  const steps = record.steps.map((step, index) => ({
    ...step,
    dependsOn: index === 0 ? [] : [{ steps: [index - 1] }],
    ...(index === 2 && { mistake: 'Without the mistake, this step sends nothing.' }),
  }));
  const [page] = await open({ behaviour: { ...record, steps, mistake: 'eager' } });
  await page.getByRole('searchbox').fill('planted');
  expect(await page.getByRole('status').textContent()).toBe('2 of 18 steps');
  await page.setViewportSize({ width: 390, height: 700 });
  await page.goto(page.url().replace(/#.*/, ''));
  const list = await page.locator('.scroller').boundingBox();
  for (const row of ['#step-2', '#step-17']) {
    const { y, height } = await page.locator(row).boundingBox();
    expect([y >= list.y, y + height <= list.y + list.height + 1]).toEqual([true, true]);
  }
});

test('a screen reader announces the selected step and its effects', async () => {
  const [page] = await open({ behaviour: tokenPassing(3) });
  const steps = page.getByRole('listbox');
  /** Returns the text that a screen reader reads for the focused listbox. */
  const announcedText = async (): Promise<string> => {
    expect(await steps.evaluate((list) => list === document.activeElement)).toBe(true);
    const active = await steps.getAttribute('aria-activedescendant');
    return page.locator(`#${active}`).ariaSnapshot();
  };
  expect(await announcedText()).toMatch(/2 A pass receives .* from B specification: ✗ not allowed/);
  await page.keyboard.press('ArrowUp');
  expect(await announcedText()).toContain('1 B pass receives token 0 from A');
  await page.getByRole('button', { name: 'step 0, A pass' }).click();
  expect(await announcedText()).toContain('0 A pass sends token 0 to B specification: round 0');
});

test('a printout has all sections and no clipped text', async () => {
  const [page] = await open({ behaviour: tokenPassing(60), history: HISTORY });
  await page.getByRole('button', { name: 'All steps' }).click();
  await page.setViewportSize({ width: 390, height: 400 });
  const isClipped = () =>
    page
      .locator('.did')
      .evaluateAll((texts) => texts.some((text) => text.scrollWidth > text.clientWidth));
  // On a phone the packets have lines of their own.
  expect(await isClipped()).toBe(false);
  await page.setViewportSize({ width: 820, height: 400 });
  const rows = page.getByRole('listbox').getByRole('option');
  // The page renders the visible rows after the browser's next layout.
  const nextPaint = () =>
    page.evaluate(
      () => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))),
    );
  await page.waitForFunction(() => innerWidth === 820);
  await nextPaint();
  const visibleRows = await rows.count();
  // How much fits into a line depends on the fonts of the machine.
  const setLetterSpacing = (letterSpacing: string) =>
    page.evaluate(
      (value) => Object.assign(document.body.style, { letterSpacing: value }),
      letterSpacing,
    );
  await setLetterSpacing('0.5em');
  await expect.poll(isClipped).toBe(true);
  await page.evaluate(() => dispatchEvent(new Event('beforeprint')));
  expect(await isClipped()).toBe(false);
  expect(await rows.count()).toBe(60);
  expect(await page.getByRole('listitem').filter({ hasText: 'read → 0' }).isVisible()).toBe(true);
  await setLetterSpacing('');
  await page.evaluate(() => dispatchEvent(new Event('afterprint')));
  await expect.poll(() => rows.count()).toBe(visibleRows);
});

test('the text of a short behaviour is not clipped', async () => {
  const [page] = await open({ behaviour: tokenPassing(3) });
  await page.evaluate(() => Object.assign(document.body.style, { letterSpacing: '0.8em' }));
  await page.setViewportSize({ width: 860, height: 600 });
  const texts = page.locator('.did');
  // A resize replaces the rows, so all is measured in one call, and polled.
  const layout = () =>
    texts.evaluateAll((all) => ({
      isClipped: all.some((text) => text.scrollWidth > text.clientWidth),
      isWrapped: all[0]?.getBoundingClientRect().height > 31,
    }));
  await expect.poll(layout).toEqual({ isClipped: false, isWrapped: true });
});

test('a phone shows the violation first, and marks the resulting state as unknown', async () => {
  const { steps, ...record } = tokenPassing(3);
  const openSteps = steps.map(({ after, ...step }, index) =>
    index === 2 ? step : { ...step, after },
  );
  const [page] = await open({ behaviour: { ...record, steps: openSteps } });
  await page.setViewportSize({ width: 390, height: 844 });
  const details = page.getByRole('region', { name: 'The selected step' });
  expect(await details.textContent()).toContain('Its state after the step is not known.');
  const { y = 0, height = 0 } = (await details.getByText('✗ Violated').boundingBox()) ?? {};
  expect(y).toBeGreaterThan(0);
  expect(y + height).toBeLessThan(700);
});

test('calls that no order explains are marked', async () => {
  const [page, events] = await open({ behaviour: tokenPassing(2), history: HISTORY });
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

test('without JavaScript the steps are shown as a table', async () => {
  const [page] = await open({ behaviour: tokenPassing(300) }, false);
  expect(await page.getByText('✗ rounds are short').isVisible()).toBe(true);
  expect(await page.getByRole('row').count()).toBe(201);
  expect(await page.getByText('what each step did').isVisible()).toBe(false);
});

test('a page can embed several behaviours, and keeps its URL, focus and colours', async () => {
  const page = await browser.newPage({ colorScheme: 'light' });
  await page.setContent(`<input aria-label="Your name"><div id="short"></div>
    <div id="long" style="color-scheme: dark"></div>`);
  await page.addScriptTag({
    content: await browserBundle(new URL('browser/view.ts', import.meta.url), 'view'),
  });
  await page.getByLabel('Your name').focus();
  const [short, long] = [page.locator('#short'), page.locator('#long')];
  for (const [container, count] of [[short, 4] as const, [long, 40] as const]) {
    await container.evaluate(
      (element, behaviour) => (Object(globalThis) as Global).view.showBehaviour(element, behaviour),
      behaviourData(tokenPassing(count)),
    );
  }
  expect(page.url()).toBe('about:blank');
  await page.keyboard.press('Home');
  expect(
    await page.getByLabel('Your name').evaluate((input) => input === document.activeElement),
  ).toBe(true);
  const selectedStepIn = (container: typeof short) =>
    container.getByRole('option', { selected: true });
  expect(await selectedStepIn(short).textContent()).toContain('✗ not allowed');
  await long.getByRole('listbox').focus();
  await page.keyboard.press('ArrowUp');
  expect(await selectedStepIn(short).textContent()).toContain('✗ not allowed');
  expect(await selectedStepIn(long).textContent()).toContain('1B pass');
  // A short behaviour shows all steps and has no search box.
  expect(await short.getByRole('option').count()).toBe(4);
  expect(await short.getByLabel('Find steps').count()).toBe(0);
  expect(await long.getByRole('status').textContent()).toBe('2 of 40 steps');
  const colourOf = (container: typeof short) =>
    container.getByRole('listbox').evaluate((list) => getComputedStyle(list).color);
  expect(await colourOf(short)).not.toBe(await colourOf(long));
  await page.close();
});

test('statements appear, escaped, in the session table and on the lanes of their connections', async () => {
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
      const details = page.getByRole('region', { name: 'The selected step' });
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

test('the address has the number that the step shows', async () => {
  const { steps, ...record } = tokenPassing(4);
  const renumbered = steps.map((step, index) => ({
    ...step,
    number: index === 0 ? undefined : index - 1,
  }));
  const [page] = await open({ behaviour: { ...record, steps: renumbered } });
  expect(page.url()).toMatch(/#2$/);
  await page.evaluate(() => Object.assign(location, { hash: '#1' }).hash);
  await expect.poll(() => selectedStep(page).textContent()).toMatch(/^1A pass/);
  await page.getByRole('button', { name: 'All steps' }).click();
  await page.keyboard.press('Home');
  expect(page.url()).toMatch(/#event-0$/);
});

test('a planted mistake is named and marked as text, and on a phone the verdict has its own line', async () => {
  const { steps, ...record } = tokenPassing(3);
  const marked = steps.map((step, index) => (index === 2 ? { ...step, mistake: MARKUP } : step));
  const [page, events] = await open({ behaviour: { ...record, steps: marked, mistake: MARKUP } });
  await page.setViewportSize({ width: 360, height: 740 });
  expect(await page.getByRole('banner').textContent()).toContain(`planted mistake: ${MARKUP}`);
  expect(await page.getByRole('option').filter({ hasText: 'planted mistake' }).count()).toBe(1);
  const gap = () =>
    selectedStep(page).evaluate((row) => {
      const [text, verdict] = ['.did', '.spec'].map((part) =>
        row.querySelector(part)?.getBoundingClientRect(),
      );
      return (verdict?.top ?? 0) - (text?.bottom ?? 1);
    });
  await expect.poll(gap).toBeGreaterThanOrEqual(0);
  expect(await page.locator('img').count()).toBe(0);
  expect(events).toEqual([]);
});

test('a reply has an arrow to its client', async () => {
  const { participants, packets, steps, ...record } = tokenPassing(2);
  const reply = { from: 1, to: 2, message: {}, text: 'reply', sentBy: 1, receivedBy: [] };
  const [page] = await open({
    behaviour: {
      ...record,
      participants: [...participants, { name: 'client1', kind: 'client' }],
      packets: [...packets, reply],
      steps: steps.map((step, index) => (index === 1 ? { ...step, sent: [1] } : step)),
    },
  });
  expect(await page.locator('#lanes span').allTextContents()).toContain('client1');
  expect(await page.locator('#steps .arrow.reply').count()).toBe(1);
});
