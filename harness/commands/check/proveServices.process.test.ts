import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fakeZ3 } from '../../dev/testing/fakeZ3.ts';
import { ironfleet } from '../../dev/testing/serverProcess.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { byTier } from '../../dev/testing/tiers.ts';

const folder = testFolder();

const prove = (...args: readonly string[]) => ironfleet('prove', ...args, '--jobs', '1');

test('the lock is proved in all modes, and the verdict states its claim', async () => {
  const { code, stdout } = await prove('lock', '--hosts', '2', '--show-types');
  expect(stdout).toMatch(
    /^Theorem.*`init`.*`next`.*`correspondence`.*at most one host holds.*inferred types:.*epoch.*Scope:/s,
  );
  expect(stdout).toMatch(
    /Trusted files:\n {2}refinement\/lock\/statement\.ts\n.*L7, L8: as campaigns/s,
  );
  expect(stdout).toMatch(
    /every epoch begins.*all hosts are live.*grants the lock \(grant\).*fair loss.*lock\/liveness\.ts/s,
  );
  expect(stdout).toMatch(/Only tested.*liveness with compatible hosts/s);
  expect(stdout).toContain('do not limit this claim');
  expect(stdout).toContain('With durable hosts: all 6 actions, and restarts at any time.');
  expect(stdout).toContain('With compatible hosts: all 3 actions, and no restarts.');
  expect(stdout).toMatch(/Assumptions:.*Log \(spec\/framework\/log\.ts\).*Only tested.*progress/s);
  expect(stdout).toMatch(/\nPROVED: lock, any number of hosts\.\n$/);
  expect(code).toBe(0);
});

test.each([
  [
    'rsl',
    /a change of members completes.*With fixed replicas: all \d+ actions.*With changing members: all \d+ actions/s,
  ],
  ['sht', /all \d+ actions, and restarts/],
])('%s is proved', { tags: 'scaled', timeout: 1_200_000 }, async (name, scope) => {
  // The default solver takes half as long again.
  const { code, stdout } = await prove(name, ...byTier({ gate: ['--solver', 'z3'], deep: [] }));
  expect(stdout).toMatch(new RegExp(`\\nPROVED: ${name}, .*any number of hosts\\.\\n$`));
  expect(stdout).toMatch(scope);
  expect(stdout).toMatch(/Theorems of liveness:.*is answered.*Fair groups:.*\nScope:/s);
  expect(stdout).toMatch(
    /Assumptions:.*does not read.*Only tested.*the implementation.*the invariants [RS]\d/s,
  );
  expect(code).toBe(0);
});

test('--only checks the named parts in the modes that have them, and proves nothing', async () => {
  const { code, stdout } = await prove(
    'lock',
    '--solver',
    'z3',
    '--only',
    'accept',
    '--only',
    'restart',
  );
  expect(stdout).toMatch(/hold:\n {2}accept\n {2}restart \[durable hosts\]\n\nPARTIAL: lock/);
  expect(stdout).not.toContain('PROVED');
  expect(code).toBe(0);
});

test('a fixed mode is proved alone, as JSON and as files', { tags: 'deep' }, async () => {
  const smt = join(folder, 'smt');
  const options = ['--hosts', '2,3', '--solver', 'z3', '--seed', '7', '--smt', smt, '--json'];
  const { code, stdout } = await prove('lock', '--compatible', ...options);
  const mode = { settings: { compatible: true, durable: false }, verdict: 'proved' };
  expect(JSON.parse(stdout)).toMatchObject({
    system: 'lock',
    verdict: 'proved',
    anyHosts: true,
    theorem: expect.arrayContaining([expect.stringContaining('`correspondence`')]),
    trusted: expect.arrayContaining(['spec/']),
    invariants: { proved: expect.arrayContaining(['L1', 'L8']), tested: [] },
    configurations: [
      { ...mode, hosts: 2, conditions: expect.arrayContaining(['L1', 'L8']) },
      { ...mode, hosts: 3 },
    ],
    unread: expect.arrayContaining([expect.objectContaining({ name: 'Log' })]),
    notProved: expect.arrayContaining(['other modes']),
  });
  expect(readdirSync(smt)).toContainEqual(expect.stringMatching(/^lock-.*\.unsat\.smt2$/));
  expect(code).toBe(0);
});

test('a solver that gives up leaves the proof undecided, whatever its seed', {
  tags: 'deep',
}, async () => {
  const log = join(folder, 'scripts');
  const solver = fakeZ3(folder, `cat >> ${log}; echo 'unknown (:reason-unknown "")'`);
  const { code, stdout } = await prove('lock', '--solver', solver, '--seed', '7');
  expect(stdout).toMatch(/^UNDECIDED: lock, .*\.ts:\d+.*Not tried: durable hosts/s);
  expect(stdout).not.toContain('PROVED');
  expect(readFileSync(log, 'utf8')).toContain('(set-option :smt.random_seed 7)');
  expect(code).toBe(1);
});
