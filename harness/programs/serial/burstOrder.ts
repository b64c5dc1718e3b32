/**
 * # Decides whether a burst of equal requests has too many favourable responses
 *
 * A serial run gives its most favourable responses first, such as 201 until the stock is gone. A server under load may
 * reject more requests than that, but must not accept more:
 *
 *     serial run   201 201 409 409
 *     burst        201 409 503 503   shed load, which is allowed
 *     burst        201 201 201 409   an excess: 1.5 times as many 201
 */
import type { Coroutine } from '../worldThread.ts';
import type { Outcome, OutcomeMasks } from './outcomes.ts';
import type { NamedReply } from './requests.ts';
import type { Order, SerialComparer } from './serialComparer.ts';

export interface BurstOrder {
  /** The requests, sorted so that their responses line up with those of the serial run as far as possible. */
  readonly order: Order;
  /** The requests whose responses do line up. */
  readonly matched: Order;
  /** Set if there are too many favourable responses. It is only `possible` if timing may explain that. */
  readonly excess?: 'certain' | 'possible';
}

/** A burst that straddles the end of a rate limit's window gets the allowance of two windows. */
const MAX_WINDOWS = 2;

const isSame = (masks: OutcomeMasks, a: NamedReply, b: NamedReply): boolean =>
  masks.mismatches([a], [b]).length === 0;

function align(masks: OutcomeMasks, burst: Order, { replies }: Outcome): BurstOrder {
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

/** `spanMs` is how long the burst took. */
export function* orderBurst(
  comparer: SerialComparer,
  burst: Order,
  spanMs: number,
): Coroutine<BurstOrder> {
  const { masks } = comparer;
  const serial = yield* comparer.run(burst);
  const exact = align(masks, burst, serial);
  if (exact.matched.length === burst.length) return exact;
  // Two more serial runs, with other random numbers and with longer pauses, teach the masks what is generated.
  const twin = yield* comparer.learnFromTwin(burst);
  const slow = yield* comparer.slowRun(burst);
  const aligned = align(masks, burst, serial);
  const ratio = excessRatio(masks, burst, serial);
  if (ratio <= 1) return aligned;
  // A rate limit admits more in a longer time. So a run is a bound only if it took at least as long as the burst.
  const exceeds = (run: Outcome, maxRatio: number): boolean =>
    excessRatio(masks, burst, run) > maxRatio && spanMs <= run.spanMs;
  const unstable = masks.mismatches(serial.replies.slice(0, burst.length), twin.replies);
  if (unstable.length === 0 && exceeds(slow, 1)) return { ...aligned, excess: 'certain' };
  const exceedsTwoWindows = ratio > MAX_WINDOWS && exceeds(twin, MAX_WINDOWS);
  return { ...aligned, excess: exceedsTwoWindows ? 'certain' : 'possible' };
}
