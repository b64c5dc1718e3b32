// @module-tag deep
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { readFailureFile } from '../../campaign/behaviour/failure.ts';
import { CLI, ironfleet, killServers, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const folder = testFolder();
const [failureFile, hosts, programs] = ['failure.json', 'hosts.mjs', 'programs.mjs'].map((name) =>
  join(folder, name),
) as [string, string, string];

/** With `STALL`, a thread blocks forever when it reruns a failing behaviour, so shrinking never ends. */
const PRELUDE = `
import { definePrograms, defineSystem, observe } from '${new URL('index.js', pathToFileURL(CLI))}';
let hasFailed = false;
function mayStall() {
  if (hasFailed && process.env.STALL) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
}
function isLow(count) {
  hasFailed ||= count >= 5;
  return count < 5;
}`;

const HOSTS = `${PRELUDE}
export default defineSystem({
  name: 'counting',
  hosts: 1,
  messages: {},
  initial: () => ({ count: 0 }),
  actions: { count: ({ state, update }) => { if (state.count === 1) mayStall(); update({ count: state.count + 1 }); } },
  invariants: { 'counts stay low': ({ hosts }) => isLow(hosts[0].state.count) },
  exploreWhile: ({ hosts }) => hosts[0].state.count < 2,
});`;

const PROGRAMS = `${PRELUDE}
export default definePrograms({
  name: 'ticking',
  programs: { ticker: { run: './ticker.js', onLine: () => { mayStall(); observe('tick'); } } },
  spec: { initial: 0, next: { tick: (count) => count + 1 } },
  invariants: { 'counts stay low': (count) => isLow(count) },
});`;

beforeAll(() => {
  writeFileSync(hosts, HOSTS);
  writeFileSync(programs, PROGRAMS);
  writeFileSync(join(folder, 'ticker.js'), "setInterval(() => console.log('tick'), 100);");
});
afterEach(() => {
  killServers();
  rmSync(failureFile, { force: true });
});

test.each([
  ['hosts', 'SIGINT', hosts, ['--jobs', '2']],
  ['hosts', 'SIGTERM', hosts, ['--jobs', '1', '--keep-going']],
  ['programs', 'SIGINT', programs, ['--jobs', '1']],
] as const)(
  'a failure of %s survives %s while it is shrunk',
  async (_, signal, system, options) => {
    const args = ['campaign', system, '--seed', '1', '--failure-file', failureFile, ...options];
    const campaign = new ServerProcess([CLI, ...args], { STALL: 'yes' });
    await until(() => existsSync(failureFile));
    const { code, stdout } = await campaign.stop(signal);
    expect(stdout).toContain('violates "counts stay low"');
    expect(stdout).toContain('(shrinking ended early; a shorter one may exist)');
    expect(stdout).toContain(`Written to ${failureFile}`);
    expect(code).toBe(1);
    expect(readFailureFile(failureFile).endedEarly).toBe(true);
    const replayed = await ironfleet('replay', failureFile);
    expect([replayed.code, replayed.stdout]).toEqual([
      1,
      expect.stringContaining('✗ counts stay low'),
    ]);
  },
);
