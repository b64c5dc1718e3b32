import { expect, test } from 'vitest';
import { callsOf, idOf, tenureIdOf } from './calls.ts';
import { formatRegression } from './format.ts';
import { goalsOf } from './goals.ts';
import { CLAUSES, compare } from './rule.ts';
import { scenario } from './scenario.ts';

/** A round trip takes 10 ms. */
const SETUP = {
  earlier: 'earlier/harness/cli.ts',
  upgraded: 'all',
  servers: 3,
  tls: false,
  hasUsers: false,
  clientMs: 3,
  serverMs: 1,
  flushMs: 2,
  redisAt: 'leader',
  lockTtlMs: 1_000,
};

const LOAD = {
  client: 'library1',
  seed: 1,
  round: 1,
  delayMs: 0,
  count: 3,
  operations: ['hold'],
  longShare: 0,
  longBytes: 1,
  restrictedShare: 0,
  width: 1,
  connections: 1,
};

const BURST = { type: 'burst' };
const ARRIVALS = { type: 'arrivals', gapMs: 5 };

const outcomeOf = (result) =>
  typeof result === 'number'
    ? { calledAt: 0, endedAt: result }
    : { calledAt: 0, endedAt: 1, error: result };

/** A run lists the time or the error of each call, and then that of the first call's lock. */
function judge(pattern, earlier, later) {
  const calls = [{ ...LOAD, pattern }];
  const behaviour = scenario.parse({ latency: 1, healsAt: 0, faults: [], setup: SETUP, calls });
  const planned = callsOf(behaviour.calls[0]);
  const ids = [...planned.map(idOf), tenureIdOf(planned[0])];
  const outcomesOf = (run) => new Map(run.map((result, index) => [ids[index], outcomeOf(result)]));
  return { behaviour, ...compare(behaviour, outcomesOf(earlier), outcomesOf(later)) };
}

test.for([
  ['a burst at the bound', BURST, [10, 10, 20], [50, 50, 50], []],
  ['a burst beyond it', BURST, [10, 10, 20], [10, 51, 10], ['inTime']],
  ['arrivals at the bound, in another order', ARRIVALS, [10, 20, 90], [190, 30, 50], []],
  ['a slower median of arrivals', ARRIVALS, [10, 20, 90], [10, 51, 90], ['inTime']],
  ['a slower maximum of arrivals', ARRIVALS, [10, 20, 90], [10, 20, 191], ['inTime']],
  ['a call that fails only later', BURST, [10, 10, 10], [10, 'timeout', 10], ['succeeds']],
  ['a call that is never made', BURST, [10, 10, 10], [10, 10], ['succeeds', 'inTime']],
  ['a call that fails in both runs', BURST, [10, 'denied', 10], [10, 'denied', 10], []],
  ['a call that succeeds only later', BURST, [10, 'timeout', 10], [10, 900, 10], []],
  [
    'a lock that is lost only later',
    BURST,
    [10, 10, 10, 5_000],
    [10, 10, 10, 'lost'],
    ['keepsLock'],
  ],
  ['a lock that is lost in both runs', BURST, [10, 10, 10, 'lost'], [10, 10, 10, 'lost'], []],
  ['a lock that is held for longer', BURST, [10, 10, 10, 50], [10, 10, 10, 5_000], []],
])('judges %s', ([, pattern, earlier, later, clauses]) => {
  expect(judge(pattern, earlier, later).regressions.map(({ clause }) => clause)).toEqual(
    clauses.map((name) => CLAUSES[name]),
  );
});

test('calls that fail in both runs are counted, and meet no goal', () => {
  const denied = ['denied', 'denied', 'denied'];
  const comparison = judge(BURST, denied, denied);
  expect(comparison).toMatchObject({ compared: [], skipped: { length: 3 } });
  expect(Object.values(goalsOf(SETUP, comparison))).not.toContain(true);
});

test('a lock counts as kept only if it needed a renewal', () => {
  const keptFor = (ms) => judge(BURST, [10, 10, 10, ms], [10, 10, 10, ms]).kept.length;
  expect([keptFor(900), keptFor(1_100)]).toEqual([0, 1]);
});

test('a regression shows the program, the call and both times', () => {
  const { behaviour, regressions } = judge(BURST, [10, 10, 20], [10, 51, 10]);
  expect(formatRegression(behaviour, regressions[0]).map((line) => line.trim())).toEqual([
    'program > round 1: library1, 3 calls at once (hold)',
    'call      hold #1 of the marked load, which ends last; the times are those of its whole load',
    'earlier   succeeded, 20 ms',
    'later     succeeded, 51 ms',
    'bound     50 ms, with a round trip of 10 ms',
  ]);
});
