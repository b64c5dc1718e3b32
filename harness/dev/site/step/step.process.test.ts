import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { browserBundle } from '../../testing/browserBundle.ts';
import { browserShims } from '../browserShims.ts';
import type { startStepping } from './main.ts';

interface Global {
  readonly step: { readonly startStepping: typeof startStepping };
}

let browser: Browser;
let script: string;

beforeAll(async () => {
  browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });
  script = await browserBundle(new URL('main.ts', import.meta.url), 'step', [browserShims()]);
});

afterAll(() => browser.close());

async function open(system: Parameters<typeof startStepping>[1]): Promise<[Page, string[]]> {
  const page = await browser.newPage({ reducedMotion: 'reduce' });
  const errors: string[] = [];
  page.on('pageerror', ({ message }) => errors.push(message));
  await page.setContent('<div id="container"></div>');
  await page.addScriptTag({ content: script });
  await page
    .locator('#container')
    .evaluate(
      (container, name) => (Object(globalThis) as Global).step.startStepping(container, name),
      system,
    );
  return [page, errors];
}

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();

const nextStepsPanel = (page: Page) => page.getByRole('group', { name: 'What happens next' });

const focusedText = (page: Page) =>
  page
    .locator('#container')
    .evaluate(({ shadowRoot }) => shadowRoot?.activeElement?.textContent ?? 'nothing');

const deliver = (page: Page, text: string) =>
  page
    .getByRole('listitem')
    .filter({ hasText: text })
    .getByRole('button', { name: /^deliver to/ })
    .click();

test('the lock is handed over by keyboard, though a packet is lost', async () => {
  const [page, errors] = await open('lock');
  const status = page.getByRole('status');
  expect(await status.textContent()).toBe('Start with “grant the lock to B”.');
  await page.getByRole('button', { name: 'grant the lock to B' }).focus();
  await page.keyboard.press('Enter');
  // The button is gone, so the focus moves to the step that it enabled.
  expect(await focusedText(page)).toBe('deliver to B');
  await press(page, 'lose');
  expect(await status.textContent()).toBe('transfer(2) from A to B is lost.');
  expect(await focusedText(page)).toBe('offer it again');
  await page.keyboard.press('Enter');
  await page.keyboard.press('Enter');
  expect(await status.textContent()).toContain('receives transfer(2) from A, sends locked(2) to A');
  expect(await page.getByText('holds the lock in epoch 2').isVisible()).toBe(true);
  expect(await focusedText(page)).toBe('deliver to A');
  expect(await page.getByRole('option', { selected: true }).last().textContent()).toContain(
    'B accept',
  );
  await press(page, 'Undo');
  expect(await nextStepsPanel(page).getByText('holds the lock').count()).toBe(0);
  expect(errors).toEqual([]);
});

test('the page reports a dead end when a lock that is offered only once is lost', async () => {
  const [page, errors] = await open('lock');
  await page.getByLabel('Rules').selectOption('never offers again');
  await press(page, 'grant the lock to B');
  await press(page, 'lose');
  expect(await page.getByRole('status').textContent()).toContain('No host can make progress.');
  expect(await focusedText(page)).toBe('Undo');
  expect(errors).toEqual([]);
});

test('on a phone, newly enabled steps and violations are scrolled into view', async () => {
  const [page, errors] = await open('paxos');
  await page.setViewportSize({ width: 360, height: 500 });
  await page.getByLabel('Rules').selectOption('minority');
  const isInViewport = (name: string) =>
    page
      .getByText(name)
      .first()
      .evaluate((element) => {
        const { top, bottom } = element.getBoundingClientRect();
        return top >= 0 && bottom <= innerHeight;
      });
  await press(page, 'propose blue');
  expect(await isInViewport('A → B')).toBe(true);
  await deliver(page, 'A → C');
  await press(page, 'lead ballot 2');
  await press(page, 'propose red');
  await deliver(page, '"red") B → A');
  expect(await isInViewport('✗ Violated: at most one value is chosen')).toBe(true);
  expect(errors).toEqual([]);
});

test('with a wrong rule, Paxos chooses two values', async () => {
  const [page, errors] = await open('paxos');
  await page.getByLabel('Rules').selectOption('minority');
  await press(page, 'propose blue');
  await deliver(page, 'A → C');
  expect(await page.getByText('values chosen: blue').isVisible()).toBe(true);
  await press(page, 'lead ballot 2');
  await press(page, 'propose red');
  await deliver(page, '"red") B → A');
  const violated = page.getByText('✗ Violated: at most one value is chosen').first();
  const specification = page.getByText('; this step would make it blue and red');
  expect(await violated.isVisible()).toBe(true);
  expect(await specification.isVisible()).toBe(true);
  expect(await nextStepsPanel(page).getByRole('button').count()).toBe(0);
  await press(page, 'Undo');
  expect(await violated.isVisible()).toBe(false);
  await press(page, 'Start again');
  await press(page, 'Show me what goes wrong');
  await violated.waitFor();
  expect(await specification.isVisible()).toBe(true);
  expect(errors).toEqual([]);
});

test('a double click is one step, the steps outlast the page, and the end of the example is neutral', async () => {
  const [page, errors] = await open('paxos');
  await press(page, 'lead ballot 2');
  const packets = nextStepsPanel(page).getByRole('listitem');
  const sent = await packets.count();
  await page.getByRole('button', { name: 'lose' }).first().dblclick();
  expect(await packets.count()).toBe(sent - 1);
  await page.evaluate(() => {
    const container = document.createElement('div');
    document.body.replaceChildren(container);
    return (Object(globalThis) as Global).step.startStepping(container, 'paxos');
  });
  expect(await packets.count()).toBe(sent - 1);
  const suggested = page.locator('.suggested');
  while ((await suggested.count()) > 0) await suggested.dispatchEvent('click');
  expect(await page.getByRole('status').first().textContent()).toContain(
    'no safety rule was violated',
  );
  expect(errors).toEqual([]);
});
