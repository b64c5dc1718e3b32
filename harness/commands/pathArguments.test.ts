import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { HOME_VARIABLE, LACKS } from '../dev/testing/platform.ts';
import { ironfleet } from '../dev/testing/servers/commandLine.ts';
import { testFolder } from '../dev/testing/testFolder.ts';

const home = testFolder();
writeFileSync(join(home, 'file'), '');
if (!LACKS.symbolicLinks) symlinkSync('loop', join(home, 'loop'));

afterEach(() => vi.unstubAllEnvs());

test.each([
  'backup ~/missing -',
  'data inspect ~/missing',
  'kv get ~/missing key',
  'rsl-admin show ~/missing',
  'create-certs outputdir=~/file/certs name=A type=IronLock addr1=127.0.0.1 port1=4011',
  'explore lock --report=~/file/report',
  'data verify ~/file/data',
  'data verify ~/loop',
])('`%s` prints a one-line error with the expanded path', async (command) => {
  vi.stubEnv(HOME_VARIABLE, home);
  const { code, stderr } = await ironfleet(...command.split(' '));
  expect([code, stderr]).toEqual([2, expect.stringMatching(/^ERROR - .*\n$/)]);
  expect(stderr).toContain(home);
});
