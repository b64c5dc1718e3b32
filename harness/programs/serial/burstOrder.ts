/**
 * # Matches the responses of a burst with those of its one serial order
 *
 * A server under load may reject requests that it would accept one after the other. The reverse is a violation. A serial
 * run gives its most favourable responses first: 201 until the stock is gone, or 401 until the account is locked. So a
 * burst may not have more of the first kind, nor more of the first two kinds, and so on.
 */
import type { Coroutine } from '../worldThread.ts';
import type { Outcome, OutcomeMasks } from './outcomes.ts';
import type { NamedReply } from './requests.ts';
import type { Order, SerialComparer } from './serialComparer.ts';

export interface BurstOrder {
  /** All requests, each at the position of an equal serial reply if there is one. */
  readonly order: Order;
  /** Without the requests that have none. */
  readonly matched: Order;
  /** Set if there are too many favourable responses. It is only `possible` if timing may explain that. */
  readonly excess?: 'certain' | 'possible';
}

/** A burst that straddles the end of a rate limit's window gets the allowance of two windows. */
const MAX_WINDOWS = 2;

const isSame = (masks: OutcomeMasks, a: NamedReply, b: NamedReply): boolean =>
  masks.mismatches([a], [b]).length === 0;

function align(masks: OutcomeMasks, burst: Order, { replies }: Outcome): BurstOrder {
  const left = burst.toSorted((a, b) => a.lastStep - b.lastStep);
  const slots = replies.slice(0, burst.length).map((reply) => {
    const index = left.findIndex((each) => isSame(masks, each, reply));
    return index < 0 ? undefined : left.splice(index, 1)[0];
  });
  return {
    order: slots.flatMap((each) => each ?? left.shift() ?? []),
    matched: slots.flatMap((each) => each ?? []),
  };
}

/** The largest factor by which the burst has more of the first kinds of responses. */
function excessFactor(masks: OutcomeMasks, burst: Order, { replies }: Outcome): number {
  const serial = replies.slice(0, burst.length);
  const kindOf = (reply: NamedReply): number =>
    serial.findIndex((each) => isSame(masks, reply, each));
  const actual = burst.map(kindOf).filter((kind) => kind >= 0);
  const expected = serial.map(kindOf);
  const countUpTo = (kinds: readonly number[], max: number): number =>
    kinds.filter((kind) => kind <= max).length;
  return Math.max(
    0,
    ...expected.map((kind) => countUpTo(actual, kind) / countUpTo(expected, kind)),
  );
}

/** `spanMs` is that of the burst's outcome. */
export function* orderBurst(
  comparer: SerialComparer,
  burst: Order,
  spanMs: number,
): Coroutine<BurstOrder> {
  const { masks } = comparer;
  const serial = yield* comparer.run(burst);
  const exact = align(masks, burst, serial);
  if (exact.matched.length === burst.length) return exact;
  const twin = yield* comparer.learnFromTwin(burst);
  const slow = yield* comparer.slowRun(burst);
  const aligned = align(masks, burst, serial);
  const factorOver = (...runs: readonly Outcome[]): number =>
    Math.min(...runs.map((run) => excessFactor(masks, burst, run)));
  if (factorOver(serial) <= 1) return aligned;
  const isRepeatable =
    masks.mismatches(serial.replies.slice(0, burst.length), twin.replies).length === 0;
  const isCertain =
    (isRepeatable && factorOver(slow) > 1 && spanMs <= slow.spanMs)
    || (factorOver(serial, twin) > MAX_WINDOWS && spanMs <= twin.spanMs);
  return { ...aligned, excess: isCertain ? 'certain' : 'possible' };
}
