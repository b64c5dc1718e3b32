// @module-tag deep
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { ROOT } from '../testing/pages.ts';
import { ironfleet } from '../testing/serverProcess.ts';
import { perTestFolder } from '../testing/testFolder.ts';

const CORPUS = join(ROOT, 'harness', 'dev', 'stored', 'corpus-0.8.0');
const folder = perTestFolder();

// Only their schedules are replayed: a plan may give another behaviour in a later release.
test.each([
  ['fc62ddcaead98b4c.failure.json', '`call.id` raised to 65,53'],
  ['01c1cc3b6a005a3a.failure.json', '`term.term` raised to 65,539'],
  ['terms.failure.json.gz', 'not within 100000 ms'],
])('the failure file %s replays to its violation: %s', async (name, detail) => {
  const bytes = readFileSync(join(CORPUS, name));
  const text = `${name.endsWith('.gz') ? gunzipSync(bytes) : bytes}`;
  const { module, refusal } = JSON.parse(text);
  const path = join(folder, 'failure.json');
  writeFileSync(path, text);
  const { stdout } = await ironfleet('replay', path, '--system', join(CORPUS, module), '--json');
  expect(JSON.parse(stdout)).toMatchObject({
    verdict: 'refused',
    boundary: refusal.boundary,
    clause: refusal.clause,
    message: expect.stringContaining(detail),
  });
});

test('a campaign takes up the behaviours and the failure of its system in the corpus', async () => {
  cpSync(CORPUS, folder, { recursive: true });
  const options = [
    '--corpus',
    folder,
    '--no-keep-going',
    '--failure-file',
    join(folder, 'out.json'),
  ];
  const { stdout, stderr } = await ironfleet('campaign', join(CORPUS, 'terms.mjs'), ...options);
  expect(stdout + stderr).toContain('Behaviours to replay from earlier campaigns: 6');
  expect(stdout + stderr).toContain('Earlier failures that still reproduce: 1 of 1');
});
