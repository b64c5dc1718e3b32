/**
 * # Checks the outcome of a burst: many equal requests at once
 *
 * A serial run gives its most favourable responses first, such as 201 until the stock is gone. A server under load may
 * reject more requests than that, but must not accept more:
 *
 *     serial run   201 201 409 409
 *     burst        201 409 503 503   shed load, which is allowed
 *     burst        201 201 201 409   an excess: 1.5 times as many 201
 */
import type { Coroutine } from '../worldThread.ts';
import { differingTables, type ShownDifference, showEffects } from './effectsExplanation.ts';
import { showData } from './orderExplanation.ts';
import type { OutcomeMasks } from './outcomeMasks.ts';
import { hasRows, type Outcome, routeOf } from './outcomes.ts';
import { acceptWithoutPauses, agreesInData } from './pauses.ts';
import type { NamedReply } from './requests.ts';
import type { Order, SerialComparer, SerialComparison, Verdict } from './serialComparer.ts';
import { acceptWithWarnings, compareTolerantly, withoutTolerated } from './tolerance.ts';

/** A burst that straddles the end of a rate limit's window gets the allowance of two windows. */
const MAX_WINDOWS = 2;

/** The statuses with which a server sheds load on purpose. */
const OVERLOADED: readonly (number | undefined)[] = [423, 429, 503];

export function* checkBurst(comparer: SerialComparer): Coroutine<Verdict> {
  const { masks, checker, executed: burst } = comparer;
  const serial = yield* comparer.run(burst);
  const exact = align(masks, burst, serial);
  if (exact.matched.length === burst.length) return yield* checkData(comparer, exact.order);

  // Two more serial runs, with other random numbers and with longer pauses, teach the masks what is generated.
  const twin = yield* comparer.learnFromTwin(burst);
  const slow = yield* comparer.slowRun(burst);
  const { order, matched } = align(masks, burst, serial);
  if (matched.length === burst.length) return yield* checkData(comparer, order);
  // A response that the serial run lacks counts as shed load. But a 500 may as well be a race, and a 200 a wrong body.
  const known = serial.replies.slice(0, burst.length);
  const unknown = burst
    .filter(({ reply }) => !OVERLOADED.includes(reply?.status))
    .find((each) => !known.some((reply) => isSame(masks, each, reply)));
  if (unknown && comparer.isStrict) return yield* comparer.compareAll([order]);
  const status = unknown?.reply?.status ?? 'none';
  if (unknown) warn(comparer, `got a response that no serial run gets (status ${status})`);
  const ratio = excessRatio(masks, burst, serial);
  if (ratio <= 1) return yield* checkShedLoad(comparer, matched);

  // A rate limit admits more in a longer time. So a run is a bound only if it took at least as long as the burst.
  const exceeds = (run: Outcome, maxRatio: number): boolean =>
    excessRatio(masks, burst, run) > maxRatio && checker.outcomeWith([]).spanMs <= run.spanMs;
  const unstable = masks.replies.mismatches(serial.replies.slice(0, burst.length), twin.replies);
  const exceedsSlowRun = unstable.length === 0 && exceeds(slow, 1);
  const exceedsTwoWindows = ratio > MAX_WINDOWS && exceeds(twin, MAX_WINDOWS);
  if (exceedsSlowRun || exceedsTwoWindows) return yield* checkExcess(comparer, order);
  return warn(comparer, 'depends on timing');
}

/** A burst with the responses of the serial run must leave its data too. */
function* checkData(comparer: SerialComparer, order: Order): Coroutine<Verdict> {
  const first = yield* compareTolerantly(comparer, [order]);
  if (first === 'explained') return first;
  if (yield* acceptWithoutPauses(comparer, [order], first)) return 'explained';
  const verdict = yield* comparer.compareWithFurtherTwins(order, [order]);
  if (verdict === 'explained' || (yield* acceptWithWarnings(comparer, verdict))) return 'explained';
  // Which rows are on the first page of a list depends on their times and ids.
  if (verdict.some(differsOnlyInReplies))
    return warn(comparer, 'stores the same rows as a serial run, but `after` differs');
  if (yield* comparer.findInstability(verdict))
    return warn(comparer, 'depends on timing', verdict.flatMap(showEffects));
  return withoutTolerated(comparer, verdict);
}

/** At most a warning: a request that was shed may have been counted or logged, or have done a part of its work. */
function* checkShedLoad(comparer: SerialComparer, served: Order): Coroutine<'explained'> {
  const verdict = yield* compareTolerantly(comparer, [served]);
  if (verdict === 'explained' || (yield* acceptWithWarnings(comparer, verdict))) return 'explained';
  const subject = verdict.flatMap(differingTables)[0]?.table ?? 'a response';
  const predicate = `was shed in part, and ${subject} differs from a run of the rest`;
  return warn(comparer, predicate, verdict.flatMap(showData));
}

/** An excess is a violation, unless the server responds first and drops duplicates later. */
function* checkExcess(comparer: SerialComparer, order: Order): Coroutine<Verdict> {
  const verdict = yield* compareTolerantly(comparer, [order]);
  if (verdict === 'explained') return verdict;
  if (!verdict.some((each) => each.serial.hasLateWork && agreesInData(each))) return verdict;
  const unpaused = yield* comparer.compareAll([order], comparer.unpausedTiming);
  const isCloser = mismatchCount(unpaused) < mismatchCount(verdict);
  return isCloser ? warn(comparer, 'depends on timing') : verdict;
}

function warn(comparer: SerialComparer, predicate: string, shown?: ShownDifference[]): 'explained' {
  const route = routeOf(comparer.concurrent[0]?.name ?? '');
  comparer.warn(`a burst of ${route} ${predicate}, so it was not fully compared`, shown);
  return 'explained';
}

const mismatchCount = (verdict: Verdict): number =>
  verdict === 'explained' ? 0 : verdict.flatMap(({ mismatches }) => mismatches).length;

/** True if the databases were read in full and are equal, although a response differs. */
const differsOnlyInReplies = ({ serial, mismatches, tables, values }: SerialComparison): boolean =>
  hasRows(serial)
  && !serial.effects?.hasUnreadState
  && tables.length === 0
  && mismatches.length + values.length > 0
  && values.every(({ part }) => part.kind === 'replies');

const isSame = (masks: OutcomeMasks, a: NamedReply, b: NamedReply): boolean =>
  masks.replies.mismatches([a], [b]).length === 0;

/** Sorts the requests so that their responses line up with the serial run's. `matched` has those that do. */
function align(masks: OutcomeMasks, burst: Order, { replies }: Outcome) {
  const unmatched = burst.toSorted((a, b) => a.lastStep - b.lastStep);
  const matches = replies.slice(0, burst.length).map((reply) => {
    const index = unmatched.findIndex((each) => isSame(masks, each, reply));
    return index < 0 ? undefined : unmatched.splice(index, 1)[0];
  });
  return {
    order: matches.flatMap((match) => match ?? unmatched.shift() ?? []),
    matched: matches.filter((match) => match !== undefined),
  };
}

/**
 * The rank of a response is its first position in the serial run. For each rank, this counts the responses up to it in
 * the burst and in the serial run. Returns the largest ratio of the two counts.
 */
function excessRatio(masks: OutcomeMasks, burst: Order, { replies }: Outcome): number {
  const serial = replies.slice(0, burst.length);
  const rankOf = (reply: NamedReply) => serial.findIndex((each) => isSame(masks, reply, each));
  const actual = burst.map(rankOf).filter((rank) => rank >= 0);
  const expected = serial.map(rankOf);
  const countUpTo = (ranks: number[], max: number) => ranks.filter((rank) => rank <= max).length;
  const ratios = expected.map((rank) => countUpTo(actual, rank) / countUpTo(expected, rank));
  return Math.max(0, ...ratios);
}
