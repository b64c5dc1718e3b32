/**
 * # Checks the outcome of a burst: many equal requests at once
 *
 * Equal requests have one serial order. A server under load may reject more of them than a serial run does. The outcome
 * must then be that of a serial run of the others:
 *
 *     serial run   201 201 409 409
 *     burst        201 503 503 503   shed load, which is compared with one request
 *     burst        201 201 201 409   a violation
 */
import type { Coroutine } from '../worldThread.ts';
import type { OutcomeMasks } from './outcomeMasks.ts';
import type { Outcome } from './outcomes.ts';
import { compareWithAndWithoutPauses } from './pauses.ts';
import type { Order, SerialComparer, Verdict } from './serialComparer.ts';

/** The statuses with which a server sheds load on purpose. */
const OVERLOADED: readonly (number | undefined)[] = [423, 429, 503];

export function* checkBurst(comparer: SerialComparer): Coroutine<Verdict> {
  const { masks, executed: burst } = comparer;
  const serial = yield* comparer.run(burst);
  // Generated values may keep responses from lining up.
  if (align(masks, burst, serial).matched.length < burst.length)
    yield* comparer.learnFromTwins(burst);
  const { order, matched } = align(masks, burst, serial);
  const verdict = yield* compareWithAndWithoutPauses(comparer, [order]);
  const served = order.filter(({ reply }) => !OVERLOADED.includes(reply?.status));
  const isShed = order.some((each) => !served.includes(each) && !matched.includes(each));
  if (verdict === 'explained' || !isShed || served.length === 0) return verdict;
  return yield* compareWithAndWithoutPauses(comparer, [served]);
}

/** Sorts the requests so that their responses line up with the serial run's. `matched` has those that do. */
function align(masks: OutcomeMasks, burst: Order, { replies }: Outcome) {
  const unmatched = burst.toSorted((a, b) => a.lastStep - b.lastStep);
  const matches = replies.slice(0, burst.length).map((reply) => {
    const index = unmatched.findIndex(
      (each) => masks.replies.mismatches([each], [reply]).length === 0,
    );
    return index < 0 ? undefined : unmatched.splice(index, 1)[0];
  });
  return {
    order: matches.flatMap((match) => match ?? unmatched.shift() ?? []),
    matched: matches.filter((match) => match !== undefined),
  };
}
