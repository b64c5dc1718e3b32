/**
 * # When a release is worse than an earlier one
 *
 * Only a call that has succeeded in the earlier run is compared. It must succeed again, and keep its lock. Calls
 * with a very tight timeout are not compared: they are there to disturb the others.
 *
 * A time may be twice the earlier one, plus one round trip. A burst or a set of workers has one time, from its first call
 * to its last reply, since a release may serve the calls in any order. Arrivals are compared at every percentile. Call
 * by call, a release would be worse than itself: jitter decides which call just misses a request.
 */
import { type Call, callsOf, idOf, tenureIdOf } from './calls.ts';
import { type ComparisonScenario, isTooTight, roundTripMs } from './scenario.ts';

export const CLAUSES = {
  succeeds: 'a call succeeds if it does in the earlier release',
  keepsLock: 'a lock is kept if it is in the earlier release',
  inTime: 'calls take at most twice the time of the earlier release, plus a round trip',
} as const;

export interface Outcome {
  readonly calledAt: number;
  readonly endedAt: number;
  readonly error?: string | undefined;
}

/** By `idOf` and `tenureIdOf`. A call that was never made has none. */
export type Outcomes = ReadonlyMap<string, Outcome>;

export interface Regression {
  readonly clause: string;
  readonly call: Call;
  /** For the clause `inTime`, see `byRank` and `spanOf`. */
  readonly earlier: Outcome;
  readonly later: Outcome;
  readonly boundMs?: number;
}

export interface Comparison {
  readonly compared: readonly Call[];
  /** The calls whose locks both releases have kept for longer than their time to live. */
  readonly kept: readonly Call[];
  /** The calls that have not succeeded in the earlier release, or have too tight a timeout. */
  readonly skipped: readonly Call[];
  /** Failures come first, since they distort times. */
  readonly regressions: readonly Regression[];
}

interface Pair {
  readonly call: Call;
  readonly earlier: Outcome;
  readonly later: Outcome;
}

export const durationOf = ({ calledAt, endedAt }: Outcome): number => endedAt - calledAt;

const NEVER_MADE: Outcome = {
  calledAt: Number.POSITIVE_INFINITY,
  endedAt: Number.POSITIVE_INFINITY,
  error: 'it was never made',
};

export function compare(
  { setup, calls: loads }: ComparisonScenario,
  earlierRun: Outcomes,
  laterRun: Outcomes,
): Comparison {
  const pairsOf = (calls: readonly Call[], id: (call: Call) => string): readonly Pair[] =>
    calls.flatMap((call) => {
      const earlier = earlierRun.get(id(call));
      if (earlier === undefined || earlier.error !== undefined) return [];
      return { call, earlier, later: laterRun.get(id(call)) ?? NEVER_MADE };
    });
  const calls = loads.flatMap(callsOf);
  const pairs = pairsOf(calls, idOf).filter(({ call }) => !isTooTight(call.load, setup));
  const tenures = pairsOf(calls, tenureIdOf);
  const timed = loads.flatMap((load) => {
    const own = pairs.filter(({ call }) => call.load === load);
    return load.pattern.type === 'arrivals' ? byRank(own) : spanOf(own);
  });
  const late = timed
    .map((pair) => ({ ...pair, boundMs: 2 * durationOf(pair.earlier) + roundTripMs(setup) }))
    .filter(({ later, boundMs }) => durationOf(later) > boundMs);
  const compared = new Set(pairs.map(({ call }) => call));
  return {
    compared: [...compared],
    kept: tenures
      .filter((pair) => !hasFailed(pair) && durationOf(pair.later) > setup.lockTtlMs)
      .map(({ call }) => call),
    skipped: calls.filter((call) => !compared.has(call)),
    regressions: [
      ...violating(CLAUSES.succeeds, pairs.filter(hasFailed)),
      ...violating(CLAUSES.keepsLock, tenures.filter(hasFailed)),
      ...violating(CLAUSES.inTime, late),
    ],
  };
}

const hasFailed = ({ later }: Pair): boolean => later.error !== undefined;

const violating = (clause: string, pairs: readonly Pair[]): readonly Regression[] =>
  pairs.map((pair) => ({ ...pair, clause })).sort((a, b) => a.later.calledAt - b.later.calledAt);

/** Pairs the fastest call of each run, the second fastest, and so on. */
function byRank(pairs: readonly Pair[]): readonly Pair[] {
  const earlier = pairs.map((pair) => pair.earlier).sort((a, b) => durationOf(a) - durationOf(b));
  return pairs
    .toSorted((a, b) => durationOf(a.later) - durationOf(b.later))
    .map((pair, rank) => ({ ...pair, earlier: earlier[rank] ?? pair.earlier }));
}

/** Merges the calls into one pair, named after the call that the later release has answered last. */
function spanOf(pairs: readonly Pair[]): readonly Pair[] {
  const last = pairs.toSorted((a, b) => a.later.endedAt - b.later.endedAt).at(-1);
  if (last === undefined) return [];
  const span = (run: 'earlier' | 'later'): Outcome => ({
    calledAt: Math.min(...pairs.map((pair) => pair[run].calledAt)),
    endedAt: Math.max(...pairs.map((pair) => pair[run].endedAt)),
  });
  return [{ call: last.call, earlier: span('earlier'), later: span('later') }];
}
