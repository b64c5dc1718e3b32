import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test, vi } from 'vitest';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { SYSTEMS } from '../../registry/registry.ts';

const RING = fileURLToPath(new URL('../../../dist/harness/examples/ring.js', import.meta.url));
const CLI = fileURLToPath(new URL('../../../dist/harness/cli.js', import.meta.url));

/** A system with two invariants, each violated by different behaviours. */
const COUNTING = `
import { defineSystem } from '${new URL('../../../dist/harness/index.js', import.meta.url)}';
export default defineSystem({
  name: 'counting',
  hosts: [1],
  messages: {},
  initial: () => ({ left: 0, right: 0 }),
  actions: {
    turn({ state, choose, update }) {
      update(choose([true, false]) ? { left: state.left + 1 } : { right: state.right + 1 });
    },
  },
  on: {},
  invariants: {
    'at most two lefts': ({ hosts: [host] }) => host.state.left <= 2,
    'at most two rights': ({ hosts: [host] }) => host.state.right <= 2,
  },
});
`;

interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

const folder = testFolder();

const ironfleet = (...args: readonly string[]): Promise<CommandResult> =>
  new Promise((resolve) => {
    execFile(process.execPath, [CLI, ...args], { cwd: folder }, (error, stdout, stderr) => {
      const code = typeof error?.code === 'number' ? error.code : error === null ? 0 : -1;
      resolve({ code, stdout, stderr });
    });
  });

describe('ironfleet campaign', () => {
  test('is green for the lock, and reports what it checked at each boundary', async () => {
    const args = ['campaign', 'lock', '--runs', '50', '--seed', '1'];
    const { code, stdout, stderr } = await ironfleet(...args);
    expect(code).toBe(0);
    // Progress lines appear only if the run is slow.
    expect(stderr).toMatch(
      /^(?:campaign lock \d+% \| .* steps\/s\n)*.* run campaign lock --level program\n$/,
    );
    for (const boundary of ['B0', 'B1', 'B2', 'B3', 'B4'])
      expect(stdout).toContain(`  ${boundary} (`);
    expect(stdout).toContain('GREEN: every step was allowed at every boundary.');
  });

  test.each([
    ['lock', '250', '--guided', '--steps', '400'],
    ['rsl', '105', '--hosts', '2', '--application', 'counter'],
  ])(
    'has the same result for the same seed of %s on any number of threads',
    { tags: 'deep' },
    async (...testCase) => {
      const [service, runs, ...extraArgs] = testCase;
      const tallies = await Promise.all(
        ['1', '2'].map(async (jobs) => {
          const args = ['--runs', runs, '--steps', '50', '--seed', '9', '--jobs', jobs, '--json'];
          const { stdout } = await ironfleet('campaign', service, ...args, ...extraArgs);
          const { tally, verdict } = JSON.parse(stdout);
          return JSON.stringify({ verdict, tally });
        }),
      );
      expect(tallies[0]).toBe(tallies[1]);
      expect(tallies[0]).toContain('{"verdict":"green"');
    },
  );

  test.each([['--compatible'], ['--hosts=1'], ['--hosts=2']])(
    'can be green with %s, which makes some coverage goals unreachable',
    { tags: 'deep' },
    async (option) => {
      const args = [
        'campaign',
        'lock',
        '--runs',
        '300',
        '--seed',
        '1',
        '--jobs',
        '1',
        '--require-coverage',
      ];
      expect(await ironfleet(...args, option)).toMatchObject({ code: 0 });
    },
  );

  test('lists missed coverage goals, and fails with --require-coverage', async () => {
    const args = ['campaign', 'lock', '--runs', '2', '--steps', '40', '--seed', '1'];
    const [lax, strict] = await Promise.all([
      ironfleet(...args),
      ironfleet(...args, '--require-coverage'),
    ]);
    expect([lax.code, strict.code]).toEqual([0, 1]);
    expect(lax.stdout).toContain('GREEN: every step was allowed');
    expect(lax.stdout).toMatch(/Missed \d+ coverage goals/);
    expect(strict.stdout).toContain('NOT GREEN: no violation was found, but this never happened');
    for (const { stdout } of [lax, strict]) expect(stdout).toContain('  a host was cut off');
    expect(existsSync(join(folder, 'lock.failure.json'))).toBe(false);
  });

  test('is never green if the specification took no step', async () => {
    const args = ['campaign', 'rsl', '--runs', '1', '--steps', '1', '--max-integer', '1'];
    const { code, stdout } = await ironfleet(...args, '--seed', '1');
    expect(code).toBe(1);
    expect(stdout).toContain('NOT GREEN: the specification never took a step.');
  });

  test('reports that no behaviour finished in time', async () => {
    const { code, stdout } = await ironfleet(
      'campaign',
      'lock',
      '--level',
      'program',
      '--duration',
      '1h',
      '--time',
      '1',
      '--jobs',
      '1',
      '--seed',
      '1',
    );
    expect(code).toBe(1);
    expect(stdout).toContain('NOT GREEN: no behaviour finished in time.');
  });

  test('compares real servers with a wrong protocol, and replays that', {
    tags: 'deep',
  }, async () => {
    const small = [
      '--hosts',
      '2',
      '--duration',
      '100ms',
      '--faults',
      'none',
      '--runs',
      '1',
      '--seed',
      '1',
    ];
    const wrong = ['--wrong', 'keeps-the-lock-that-it-grants', '--failure-file', 'wrong.json'];
    const found = await ironfleet('campaign', 'lock', '--level', 'program', ...small, ...wrong);
    expect(found).toMatchObject({ code: 1, stdout: expect.stringContaining('REFUSED at B1') });
    const replayed = await ironfleet('replay', 'wrong.json', '--json');
    expect(JSON.parse(replayed.stdout)).toMatchObject({ verdict: 'refused', boundary: 'B1' });
  });

  test('reports that a mistake was not detected', async () => {
    const wrong = ['--wrong', 'forgets-all-at-a-restart', '--no-durable'];
    const { stdout } = await ironfleet('campaign', 'lock', ...wrong, '--runs', '5', '--seed', '1');
    expect(stdout).toContain('The mistake "forgets all at a restart" was not detected');
  });

  test('is green for a protocol alone', async () => {
    const args = ['campaign', 'lock', '--level', 'protocol', '--runs', '50', '--seed', '1'];
    const { code, stdout } = await ironfleet(...args);
    expect(code).toBe(0);
    for (const boundary of ['B3', 'B4', 'liveness']) expect(stdout).toContain(`  ${boundary} (`);
    expect(stdout).not.toContain('  B1 (');
    expect(stdout).toContain('Actions taken, and how often each was disabled:');
    expect(stdout).toContain('GREEN: every step was allowed');
  });

  test('applies the specified settings, and warns about an even number of replicas', async () => {
    const fixed = ['--replicas', '4', '--application', 'kv', '--window', '2', '--compatible'];
    const { stdout, stderr } = await ironfleet(
      'campaign',
      'rsl',
      ...fixed,
      '--runs',
      '5',
      '--seed',
      '1',
      '--json',
    );
    expect(stderr).toContain('NOTE - 4 replicas tolerate no more failures than 3: 1');
    const { options, level, verdict } = JSON.parse(stdout);
    expect({ options, level, verdict }).toEqual({
      options: { hosts: 4, compatible: true, settings: { application: 'kv', window: 2 } },
      level: 'impl',
      verdict: 'green',
    });
  });

  test('resumes from its corpus after it was killed', { tags: 'deep' }, async () => {
    const args = [
      'campaign',
      'lock',
      '--jobs',
      '1',
      '--steps',
      '50',
      '--corpus',
      'corpus',
      '--seed',
      '1',
    ];
    const killed = spawn(process.execPath, [CLI, ...args, '--time', '1m'], { cwd: folder });
    const savedBehaviours = (): readonly string[] =>
      readdirSync(join(folder, 'corpus')).filter((name) => name.endsWith('.behaviour.json'));
    await vi.waitUntil(
      () => existsSync(join(folder, 'corpus')) && savedBehaviours().length > 0,
      60_000,
    );
    killed.kill('SIGKILL');
    await once(killed, 'close');
    const { code, stderr } = await ironfleet(...args, '--runs', '25');
    expect(code).toBe(0);
    expect(stderr).toMatch(/^Behaviours to replay from earlier campaigns: \d+\n/);
  });

  test('replays the failures in its corpus first, and stops if one still fails', async () => {
    const args = ['campaign', RING, '--corpus', 'failures', '--seed', '1', '--runs', '50'];
    expect((await ironfleet(...args)).stdout).toContain('B3 (protocol refines');
    const files = ['--failure-file', 'new/again.json', '--junit', 'new/ci/again.xml'];
    const again = await ironfleet(...args, '--no-keep-going', ...files);
    expect(again.code).toBe(1);
    expect(again.stderr).toContain('Earlier failures that still reproduce: 1 of 1');
    expect(again.stdout).toMatch(/^REFUSED at B3/);
    for (const file of ['again.json', 'ci/again.xml']) {
      expect(existsSync(join(folder, 'new', file))).toBe(true);
    }
  });

  test('continues after a violation with --keep-going, and finds another one', {
    tags: 'deep',
  }, async () => {
    writeFileSync(join(folder, 'counting.mjs'), COUNTING);
    const args = ['campaign', './counting.mjs', '--runs', '300', '--seed', '1', '--keep-going'];
    const results = await Promise.all(
      ['1', '2'].map((jobs) => ironfleet(...args, '--jobs', jobs, '--json')),
    );
    const [singleThreaded, multiThreaded] = results.map(({ stdout }) => ({
      ...JSON.parse(stdout),
      seconds: 0,
      jobs: 0,
    }));
    expect(multiThreaded).toEqual(singleThreaded);
    expect(singleThreaded.tally.behaviours).toBe(300);
    const clauses = [singleThreaded.failure, ...singleThreaded.others].map(
      ({ refusal }: CampaignFailure) => refusal.clause,
    );
    expect(clauses.sort()).toEqual(['at most two lefts', 'at most two rights']);
    expect(readdirSync(folder)).toEqual(
      expect.arrayContaining(['counting.failure.json', 'counting.failure-2.json']),
    );
  });

  test('runs all built-in systems if none is named, and prints a summary', {
    tags: 'deep',
  }, async () => {
    const args = ['--runs', '10', '--steps', '60', '--jobs', '1', '--seed', '1'];
    const { code, stdout } = await ironfleet('campaign', ...args);
    const lines = stdout.trimEnd().split('\n');
    expect(lines.length).toBeLessThanOrEqual(10);
    const rows = Object.keys(SYSTEMS).map((name) =>
      lines.find((line) => new RegExp(`^ {2}${name} +[\\d,]+ steps  GREEN`).test(line)),
    );
    expect(rows).not.toContain(undefined);
    expect(code).toBe(0);
    // One system that is not green makes the command fail.
    const strict = await ironfleet('campaign', ...args, '--require-coverage');
    expect(strict.stdout).toMatch(/ lock .* NOT GREEN, \d+ coverage goals missed\n/);
    expect(strict.stdout).toMatch(/ primary-backup .* GREEN\n/);
    expect(strict.code).toBe(1);
  });
});
