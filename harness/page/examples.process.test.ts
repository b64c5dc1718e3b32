// @module-tag scaled
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { type Browser, chromium } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ironfleet } from '../dev/testing/serverProcess.ts';
import { testFolder } from '../dev/testing/testFolder.ts';
import { byTier } from '../dev/testing/tiers.ts';

const EXAMPLES = fileURLToPath(new URL('../examples', import.meta.url));

const DESCRIPTIONS = readdirSync(EXAMPLES).filter(
  (file) =>
    file.endsWith('.ts') && /defineSystem\(/.test(readFileSync(join(EXAMPLES, file), 'utf8')),
);

/** Only the prover finds it. */
const OUT_OF_REACH = 'ballot-1000';

const TIMEOUT_MS = 900_000;

const folder = testFolder();
let browser: Browser;

beforeAll(async () => {
  browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });
});

afterAll(() => browser.close());

test.each(byTier({ gate: ['crdt.ts', 'lease.ts', 'register.ts'], deep: DESCRIPTIONS }))(
  'on a phone, the page of %s reaches its goal and shows each mistake',
  async (file) => {
    const out = join(folder, `${file}.html`);
    const { code, stdout, stderr } = await ironfleet('page', join(EXAMPLES, file), '--out', out);
    expect(code, stderr).toBe(0);
    const page = await browser.newPage({
      reducedMotion: 'reduce',
      viewport: { width: 390, height: 780 },
    });
    const errors: string[] = [];
    page.on('pageerror', ({ message }) => errors.push(message));
    await page.goto(pathToFileURL(out).href);
    const status = page.getByRole('status').first();
    const undo = page.getByRole('button', { name: 'Undo' });
    const expectVerdict = async (start: RegExp): Promise<void> => {
      const verdict = await status.locator('strong').textContent();
      expect(verdict).toMatch(start);
      expect(stdout).toContain(verdict);
    };

    await page.getByRole('button', { name: 'Show me how it works' }).click();
    await expectVerdict(/^✓ Reached: /);
    // The controls stay in view, down to the last of the next steps.
    await page.locator('.next button').last().scrollIntoViewIfNeeded();
    for (const control of [status, undo])
      expect((await control.boundingBox()).y).toBeGreaterThanOrEqual(0);
    for (const section of await page.locator('.next section').all())
      expect(await section.getByRole('button').count()).toBeLessThan(12);

    const rules = page.getByLabel('Rules');
    const mistakes = await rules
      .locator('optgroup option')
      .evaluateAll((options) => options.map(({ value }) => value));
    expect(mistakes).toEqual(Array.from(stdout.matchAll(/^Mistake (.+?):/gm), ([, name]) => name));
    for (const mistake of mistakes) {
      await rules.selectOption(mistake);
      await page.getByRole('button', { name: 'Show me what goes wrong' }).click();
      await expectVerdict(mistake === OUT_OF_REACH ? /^No counterexample/ : /^✗ Violated: /);
      // The stepper has taken the steps.
      expect([mistake, await undo.isEnabled()]).toEqual([mistake, mistake !== OUT_OF_REACH]);
    }
    expect(errors).toEqual([]);
    await page.close();
  },
  TIMEOUT_MS,
);
