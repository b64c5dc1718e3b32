// @module-tag deep
import { describe, expect, test } from 'vitest';
import {
  type DurabilityOptions,
  deploymentOf,
  RELAXED,
} from '../../../dev/testing/durability/systems.ts';
import { run } from '../../behaviour.ts';
import { DATABASE_KINDS, type DatabaseKind } from '../../databases/definitions.ts';
import { formatStep } from '../../difference.ts';
import type { ProgramsRun } from '../../programSystem.ts';
import type { Fault } from '../../scenario.ts';

const LOST_WRITE_CLAUSE = 'the specification allows `read`';
const HEALS_AT = 1_800;

function simulate(
  kind: DatabaseKind,
  faults: Partial<Fault>[],
  options?: DurabilityOptions,
  seed = 1,
): ProgramsRun {
  const scenario = {
    counts: { writer: 2 },
    leftOut: [],
    latency: 5,
    healsAt: HEALS_AT,
    endsAt: 0,
    calls: [],
    faults: faults.map(
      (fault): Fault => ({ kind: 'crash', program: 'db', at: 900, for: 50, by: 0, ...fault }),
    ),
  };
  return run(deploymentOf(kind, options), scenario, seed, undefined);
}

const stepsOf = ({ checker }: ProgramsRun): string[] => checker.steps.map(formatStep);
const textOf = (result: ProgramsRun): string => stepsOf(result).join('\n');

describe.each(DATABASE_KINDS)('%s', (kind) => {
  test('keeps every commit through a crash, a stop and power cuts, and replays from the seed', () => {
    const faults: Partial<Fault>[] = [
      { kind: 'crash', at: 400 },
      { kind: 'powerCut', at: 700, atWrite: 2 },
      { kind: 'powerCut', at: 700, atWrite: 5, fromStart: true },
      { kind: 'stop', at: 1_700 },
    ];
    const first = simulate(kind, faults);
    expect(first.violation).toBeUndefined();
    expect(first.checker.steps.flatMap(({ fault }) => fault?.kind ?? [])).toEqual(
      faults.map((fault) => fault.kind),
    );
    expect(textOf(first)).toMatch(/db .*exits with code 0/);
    expect(stepsOf(simulate(kind, faults))).toEqual(stepsOf(first));
  });

  test('loses commits in a power cut with relaxed durability settings', () => {
    const clauseAfterPowerCut = (seed: number) =>
      simulate(kind, [{ kind: 'powerCut' }], { settings: RELAXED[kind] }, seed).violation?.clause;
    expect([1, 2, 3, 4, 5, 6].some((seed) => clauseAfterPowerCut(seed) === LOST_WRITE_CLAUSE)).toBe(
      true,
    );
  });

  test('disconnects only the chosen program, and invariant queries do not change the behaviour', () => {
    const faults: Partial<Fault>[] = [{ kind: 'disconnect', peer: 'writer2', for: 0 }];
    const baseline = simulate(kind, faults);
    const errorSteps = baseline.checker.steps.filter(
      ({ program, output }) => program !== 'db' && output.some(({ type }) => type === 'line'),
    );
    expect(errorSteps.map(({ program }) => program)).toEqual(['writer2']);
    const query =
      kind === 'redis'
        ? ['EVAL_RO', "return redis.call('hlen', 'writer1') < 1000", '0']
        : 'select n < 1000, noise from items';
    const observed = simulate(kind, faults, { invariants: { 'few items': query } });
    expect(observed.violation).toBeUndefined();
    expect(textOf(observed)).toContain('db has committed');
    // MariaDB seeds RAND() and its handshake from the number of statements so far, the simulator's among them.
    const traffic = ({ checker }: ProgramsRun): string[] =>
      checker.steps
        .filter(({ sent, received }) => sent.length > 0 || received !== undefined)
        .map((step) =>
          formatStep({
            ...step,
            output: step.output.filter(({ type }) => type === 'observed'),
            sent: kind === 'mariadb' ? step.sent.map(({ to }) => ({ to, text: '' })) : step.sent,
          }),
        );
    expect(traffic(observed)).toEqual(traffic(baseline));
  });
});

test('a crash alone loses nothing that Redis has written to its log', () => {
  expect(simulate('redis', [{}], { settings: RELAXED.redis }).violation).toBeUndefined();
});

test('a full disk fails the statements that need space, and a slow one delays commits', () => {
  const full = simulate('postgres', [{ kind: 'fullDisk', at: 100, for: 500 }]);
  expect(textOf(full)).toMatch(/ERROR 53100: could not extend file/);
  const slow = simulate('postgres', [{ kind: 'slowDisk', at: 100, for: 200, by: 700 }]);
  expect(
    slow.checker.observations.find(({ name }) => name === 'acknowledged')?.time,
  ).toBeGreaterThan(700);
  expect([full.violation, slow.violation]).toEqual([undefined, undefined]);
});

describe.each(['postgres', 'redis'] as const)('a replica of %s', (kind) => {
  const lag: Partial<Fault> = { kind: 'lag', program: 'replica', at: 500, for: 1_000, by: 1_500 };
  const failover: Partial<Fault> = { kind: 'failover', peer: 'replica', at: 1_200 };

  test('takes over with all commits, even if it crashes later, unless it lags', () => {
    const crash: Partial<Fault> = { program: 'replica', at: 1_600 };
    const result = simulate(kind, [failover, crash], { replica: 'standby' });
    expect(result.violation).toBeUndefined();
    expect(textOf(result)).toContain('takes over from db');
    expect(simulate(kind, [lag, failover], { replica: 'standby' }).violation?.clause).toBe(
      LOST_WRITE_CLAUSE,
    );
  });

  test('returns stale reads while it lags', () => {
    expect(simulate(kind, [lag], { replica: 'reads' }).violation).toMatchObject({
      clause: LOST_WRITE_CLAUSE,
    });
  });
});

test('synchronous replication loses nothing at a failover to a replica that lags', () => {
  const faults: Partial<Fault>[] = [
    { kind: 'lag', program: 'replica', at: 500, for: 1_000, by: 1_500 },
    { kind: 'failover', peer: 'replica', at: 1_200 },
  ];
  const settings = { synchronous_standby_names: '*' };
  const result = simulate('postgres', faults, { replica: 'standby', settings });
  expect(result.violation).toBeUndefined();
  expect(textOf(result)).toContain('takes over from db');
});
