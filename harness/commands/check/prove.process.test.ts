import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fakeZ3 } from '../../dev/testing/fakeZ3.ts';
import { CLI, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { skipTrial } from '../../registry/trial.ts';

const folder = testFolder();
const MODULE = join(folder, 'echo.mjs');

writeFileSync(
  MODULE,
  `import { defineSystem } from '${join(CLI, '../models/defineSystem.js')}';
  export default defineSystem({
    name: 'echo',
    hosts: [1, 2],
    settings: { wrong: ['nothing', 'odd', 'weak', 'root'] },
    onlyIfAsked: ['wrong'],
    messages: { ping: { n: 'number' } },
    initial: () => ({ n: 0 }),
    actions: {
      tell({ state, settings: { wrong }, hosts, next, send }) {
        const n = wrong === 'root' ? 2 + Math.sqrt(state.n % 2) : 2;
        send(next, { type: 'ping', n: wrong === 'odd' && hosts.length === 2 ? 1 : n });
      },
    },
    on: { ping: ({ message, update }) => update({ n: message.n }) },
    invariants: { 'no host has 1': ({ hosts }) => hosts.every(({ state }) => state.n !== 1) },
    packetInvariants: { 'no ping has 1': ({ msg }, { settings }) => settings.wrong === 'weak' || msg.n > 1 },
  });`,
);

// Skips the trial load in a thread, which needs the compiled code.
skipTrial(MODULE);

const ARGS = ['prove', MODULE, '--solver', 'z3', '--jobs', '1'];
const prove = (...args: readonly string[]) => ironfleet(...ARGS, ...args);

test('a proof states its claim, and writes conditions that stand alone', async () => {
  const smt = join(folder, 'smt');
  mkdirSync(smt);
  for (const name of ['mine.smt2', 'old.0123456789ab.unsat.smt2'])
    writeFileSync(join(smt, name), '');
  const { code, stdout } = await prove('--hosts', '1,2', '--smt', smt, '--show-types');
  expect(stdout).toContain('[1] 1 host, wrong nothing\n  [2] 2 hosts, wrong nothing');
  expect(stdout).toMatch(/no host has 1.*inferred types:.*Scope:.*Assumptions:/s);
  expect(stdout).toContain('other values of wrong.\n\nPROVED: echo, 2 configurations.');
  expect(code).toBe(0);
  const files = readdirSync(smt);
  expect(files.filter((name) => !name.startsWith('echo-'))).toEqual(['mine.smt2']);
  const answers = files
    .filter((name) => name.endsWith('.unsat.smt2'))
    .map((name) => `${execFileSync('z3', [join(smt, name)])}`);
  expect(new Set(answers)).toEqual(new Set(['unsat\n']));
});

test('a proof covers any number of hosts, and infers a missing invariant', async () => {
  const { code, stdout } = await prove('--wrong', 'weak');
  expect(stdout).toMatch(
    /inferred invariants.*\n {2}[^\n]*ping\..*Not proved: other values of wrong\./s,
  );
  expect(stdout).toMatch(/\nPROVED: echo, any number of hosts, wrong weak\.\n$/);
  expect(code).toBe(0);
});

test('a violation in a later configuration is reached, saved and replayed', async () => {
  const file = join(folder, 'failure.json');
  const { code, stdout } = await prove(
    '--wrong',
    'odd',
    '--hosts',
    '3,2,1',
    '--failure-file',
    file,
    '--json',
  );
  expect(JSON.parse(stdout)).toMatchObject({
    verdict: 'counterexample',
    failureFile: file,
    configurations: [
      { hosts: 1, verdict: 'proved' },
      { hosts: 2, condition: 'no ping has 1', reachability: 'reachable' },
      { hosts: 3, verdict: 'not tried' },
    ],
  });
  expect(code).toBe(1);
  expect((await ironfleet('replay', file)).stdout).toContain('✗ no ping has 1');
});

test('a weak invariant gives a counterexample to induction, as a table and a page', async () => {
  const { code, stdout } = await prove('--no-infer', '--wrong', 'weak', '--report', folder);
  const step = 'receives ping(n 1) from A, sets n = 1';
  expect(stdout).toContain(step);
  expect(stdout).toMatch(/✗ no host has 1.*an invariant is missing.*Not tried: 1 more/s);
  expect(stdout).toContain('hold: 8 of 9.\n  ✗ "no host has 1" fails for ping\n');
  expect(stdout).not.toMatch(/PROVED|timers|Written/);
  expect(readFileSync(join(folder, 'report.html'), 'utf8')).toContain(step);
  expect(code).toBe(1);
});

test.each([
  ['unsupported code', ['--wrong', 'root'], /echo\.mjs:11: .*sqrt/],
  ['a crash of the solver', ['--solver', fakeZ3(folder, 'kill -KILL $$')], /crashed \(SIGKILL\)/],
])('%s leaves the proof undecided', async (_, args, reason) => {
  const { code, stdout } = await prove(...args);
  expect(stdout).toMatch(/^UNDECIDED: echo, 1 host/);
  expect(stdout).toMatch(reason);
  expect(stdout).toContain('NOT GREEN: the proof is undecided');
  expect(code).toBe(1);
});

test('a solver that crashes in the search for a counterexample leaves the obligation', {
  tags: 'deep',
}, async () => {
  const solver = fakeZ3(
    folder,
    `grep -q get-value && kill -KILL $$; echo 'unknown (:reason-unknown "")'`,
  );
  const { code, stdout } = await prove('--no-infer', '--wrong', 'weak', '--solver', solver);
  expect(stdout).toMatch(/no proof for ".+" and .+ A crash ended the search .*SIGKILL/);
  expect(code).toBe(1);
});

test('a failed proof has a result for each action and condition', async () => {
  const { stdout } = await prove('--no-infer', '--wrong', 'weak', '--json');
  const [{ checks }] = JSON.parse(stdout).configurations;
  expect(checks).toHaveLength(9);
  expect(checks.filter(({ result }) => result !== 'holds')).toMatchObject([
    { action: 'ping', condition: 'no host has 1', result: 'fails' },
  ]);
});

test.each([
  [['tell'], 0],
  [['no ping has 1'], 0],
  [['no host has 1', 'tell', 'the initial state'], 0],
  [['ping'], 1],
  [['no host has 1'], 1],
])('--only %j checks a part of a weak proof, and proves nothing', async (only, expected) => {
  const args = only.flatMap((name) => ['--only', name]);
  const { code, stdout } = await prove('--no-infer', '--wrong', 'weak', '--hosts', '1', ...args);
  expect(stdout).toMatch(expected === 0 ? /^PARTIAL: echo/m : /^COUNTEREXAMPLE to induction/m);
  expect(stdout).not.toContain('PROVED');
  expect(code).toBe(expected);
});

test('--only is partial in JSON, even if it names everything', async () => {
  const { stdout } = await prove('--only', 'no host has 1', '--only', 'no ping has 1', '--json');
  expect(JSON.parse(stdout)).toMatchObject({
    verdict: 'partial',
    configurations: [{ verdict: 'partial' }, { verdict: 'partial' }],
  });
});

test('--only with an invariant does not overlook unsupported code in a step', async () => {
  const { code, stdout } = await prove('--wrong', 'root', '--only', 'no ping has 1');
  expect(stdout).toMatch(/^UNDECIDED.*sqrt/s);
  expect(code).toBe(1);
});

test.each([
  [['--only', 'tel'], 'no part "tel"; it has "the initial state", tell, ping, "no host has 1"'],
  [['--only', 'tell', '--suggest'], 'leave out --only'],
  [['--only', 'tell', '--hosts', 'any'], 'leave out --hosts any'],
])('%j is rejected', async (args, message) => {
  const { code, stderr } = await prove(...args);
  expect(stderr).toContain(message);
  expect(code).toBe(2);
});

/** A zombie has an empty command line. */
function isRunning(pid: string): boolean {
  try {
    return readFileSync(`/proc/${pid}/cmdline`).length > 0;
  } catch {
    return false;
  }
}

test.each([
  ['SIGINT', 130],
  ['SIGKILL', 'SIGKILL'],
] as const)('%s ends the command and its solver during a query', async (signal, code) => {
  const file = join(folder, signal);
  const solver = fakeZ3(
    folder,
    `echo $$ $PPID > ${file}.new; mv ${file}.new ${file}; exec sleep 600`,
  );
  const command = new ServerProcess([CLI, ...ARGS, '--solver', solver]);
  await expect.poll(() => existsSync(file), { timeout: 120_000 }).toBe(true);
  const pids = readFileSync(file, 'utf8').trim().split(' ');
  await until(() => pids.every(isRunning));
  expect(await command.stop(signal)).toMatchObject({ code, stdout: '' });
  await until(() => !pids.some(isRunning));
});

test.each([
  [['rsl', '--durable'], '--durable is an option of lock; rsl does not have it'],
  [['sht', '--suggest'], '--suggest needs a description'],
  [['kv'], 'kv cannot be proved'],
  [['coordination'], 'test it with `ironfleet campaign`\n'],
  [['lock', '--compatible', '--durable'], 'never restart'],
  [['lock', '--hosts', '2,'], 'whole number'],
  [['lock', '--seed', 'x'], 'whole number'],
  [['lock', '--solver', join(folder, 'none')], 'could not be run'],
  [['lock', '--smt', MODULE], 'could not write the conditions'],
])('%j is refused', async (args, message) => {
  expect(await ironfleet('prove', ...args)).toEqual({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining(message),
  });
});
