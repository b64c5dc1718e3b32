/**
 * # Pictures for the documentation
 *
 *     npm run pictures
 *
 * Runs, with fixed seeds, the campaigns that find the bugs described in the documentation, and takes browser
 * screenshots of their reports.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';

const ROOT = fileURLToPath(new URL('../../../../', import.meta.url));
const OUTPUT_FOLDER = join(ROOT, 'harness', 'reports', 'report', 'pictures');

interface Picture {
  readonly name: string;
  /** The arguments of `ironfleet campaign`. */
  readonly campaign: readonly string[];
  readonly colorScheme: 'light' | 'dark';
  readonly height?: number;
}

const SCREENSHOTS: readonly Picture[] = [
  { name: 'ring', campaign: ['harness/examples/ring.ts'], colorScheme: 'light' },
  { name: 'jobs', campaign: ['harness/examples/jobs/jobs.ts'], colorScheme: 'light', height: 1100 },
  { name: 'failover', campaign: ['primary-backup', '--failover'], colorScheme: 'dark' },
];

/** Runs the campaign and writes a report on the violation that it finds. Returns the report's path. */
function writeReport({ name, campaign }: Picture, folder: string): string {
  const files = ['--report', folder, '--failure-file', `${folder}.failure.json`];
  const args = ['dist/harness/cli.js', 'campaign', ...campaign, '--seed', '1', ...files];
  const { status } = spawnSync(process.execPath, args, { cwd: ROOT });
  if (status !== 1) throw new Error(`the campaign of ${name} found no violation`);
  return join(folder, 'report.html');
}

const folder = mkdtempSync(join(tmpdir(), 'ironfleet-pictures-'));
const browser = await chromium.launch({
  executablePath: '/usr/bin/chromium',
  args: ['--no-sandbox'],
});
try {
  for (const picture of SCREENSHOTS) {
    const viewport = { width: 1200, height: picture.height ?? 760 };
    const page = await browser.newPage({ viewport, colorScheme: picture.colorScheme });
    await page.goto(pathToFileURL(writeReport(picture, join(folder, picture.name))).href);
    await page.screenshot({ path: join(OUTPUT_FOLDER, `${picture.name}.png`) });
  }
} finally {
  await browser.close();
  rmSync(folder, { recursive: true });
}
