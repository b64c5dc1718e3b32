// @module-tag deep
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { ROOT } from '../testing/pages.ts';
import { ironfleet } from '../testing/serverProcess.ts';
import { perTestFolder } from '../testing/testFolder.ts';

const corpusOf = (release: string) => join(ROOT, 'harness', 'dev', 'stored', `corpus-${release}`);
const folder = perTestFolder();

// Only their schedules are replayed: a plan may give another behaviour in a later release.
test.each([
  ['0.8.0', 'fc62ddcaead98b4c.failure.json', '`call.id` raised to 65,53'],
  ['0.8.0', '01c1cc3b6a005a3a.failure.json', '`term.term` raised to 65,539'],
  ['0.8.0', 'terms.failure.json.gz', 'not within 100000 ms'],
  ['0.9.0', 'fold.failure.json.gz', 'violation at step 10000'],
  ['0.9.0', 'keeping.failure.json.gz', 'stays down'],
])('the failure file of %s, %s, replays to its violation: %s', async (release, name, detail) => {
  const bytes = readFileSync(join(corpusOf(release), name));
  const text = `${name.endsWith('.gz') ? gunzipSync(bytes) : bytes}`;
  const { module, refusal } = JSON.parse(text);
  const path = join(folder, 'failure.json');
  writeFileSync(path, text);
  const { stdout } = await ironfleet(
    'replay',
    path,
    '--system',
    join(corpusOf(release), module),
    '--json',
  );
  expect(JSON.parse(stdout)).toMatchObject({
    verdict: 'refused',
    boundary: refusal.boundary,
    clause: refusal.clause,
    message: expect.stringContaining(detail),
  });
});

test('a campaign takes up the behaviours and the failure of its system in the corpus', async () => {
  const corpus = corpusOf('0.8.0');
  cpSync(corpus, folder, { recursive: true });
  const options = [
    '--corpus',
    folder,
    '--no-keep-going',
    '--failure-file',
    join(folder, 'out.json'),
  ];
  const { stdout, stderr } = await ironfleet('campaign', join(corpus, 'terms.mjs'), ...options);
  expect(stdout + stderr).toContain('Behaviours to replay from earlier campaigns: 6');
  expect(stdout + stderr).toContain('Earlier failures that still reproduce: 1 of 1');
});

test('a campaign takes up the behaviours of 0.9.0', async () => {
  const corpus = corpusOf('0.9.0');
  cpSync(corpus, folder, { recursive: true });
  const options = ['--wraps', '--corpus', folder, '--runs', '10', '--seed', '1'];
  const { stdout, stderr } = await ironfleet('campaign', join(corpus, 'fold.mjs'), ...options);
  expect(stdout + stderr).toContain('Behaviours to replay from earlier campaigns: 4');
});
