import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ironfleet } from '../../dev/testing/serverProcess.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const folder = testFolder();

const squeezed = (text: string): string => text.replace(/\s+/g, ' ').trim();

test('the report of a green campaign says what the terminal says', async () => {
  const options = ['--seed', '1', '--runs', '200', '--jobs', '1', '--report', folder];
  const { code, stdout, stderr } = await ironfleet('campaign', 'lock', ...options);
  const page = readFileSync(join(folder, 'report.html'), 'utf8');
  const text = squeezed(
    page.replace(/<\/?\w[^>]*>/g, ' ').replace(/&#(\d+);/g, (_, unit) => String.fromCharCode(unit)),
  );
  // The tables after that of the boundaries have another layout.
  const lines = stdout.replace(/^At each boundary:$|^ +Run twice.*?(?=^GREEN)/gms, '').split('\n');
  const notes = stderr.match(/(?<=^NOTE - ).*/gm);
  expect([code, stdout]).toEqual([0, expect.stringContaining('lone hosts')]);
  expect(notes.join()).toContain('sockets and files');
  expect([...lines, ...notes].filter((line) => !text.includes(squeezed(line)))).toEqual([]);
});
