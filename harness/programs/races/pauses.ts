/**
 * # Compares an outcome with serial runs that pause, and with those that do not
 *
 * Serial runs pause between requests, so that *late work*, which continues after a response, can end. But a rate limit
 * resets during a pause: two requests get 200 and 200 with it, and 200 and 429 without it, as when they overlap.
 *
 * Without pauses, late work can race with the next request. So such a run counts only for what time alone explains.
 */
import type { Coroutine } from '../worldThread.ts';
import type { NamedReply } from './requests.ts';
import type { Order, SerialComparer, SerialComparison, Verdict } from './serialComparer.ts';

export function* compareWithAndWithoutPauses(
  comparer: SerialComparer,
  orders: readonly Order[],
): Coroutine<Verdict> {
  const paused = yield* comparer.compare(orders);
  if (paused === 'explained') return paused;
  if (comparer.executed.length < 2 || comparer.kind === 'crash') return paused;
  const hasLateWork = paused.some(({ serial }) => serial.hasLateWork);
  const isRateLimited = paused.every(
    ({ observed, serial }) => rejectionsIn(observed) > rejectionsIn(serial.replies),
  );
  if (!isRateLimited && !paused.some((each) => mayDependOnTime(each, hasLateWork))) return paused;
  const timing = comparer.unpausedTiming;
  let unpaused = yield* comparer.compareAll(orders, timing);
  const [closest] = unpaused === 'explained' ? [] : unpaused;
  if (closest?.mismatches.length === 0 && !hasLateWork) {
    // A rate limiter's token bucket holds fractions that depend on the latency. A rerun reveals them, to be masked.
    yield* comparer.learnFromTwin(closest.order, undefined, timing);
    unpaused = yield* comparer.compareAll(orders, timing);
  }
  if (unpaused !== 'explained') return paused;
  if (hasLateWork || !isRateLimited)
    comparer.checker.addUncompared('depends on the time between requests', 'work after a response');
  return unpaused;
}

const rejectionsIn = (replies: readonly NamedReply[]): number =>
  replies.filter(
    ({ reply }) => reply && (reply.rejection || (reply.status >= 400 && reply.status !== 500)),
  ).length;

/**
 * True if the pauses alone may explain the difference: only concurrent responses and expiring keys differ. With late
 * work, only responses to GET may differ, since they can lag behind it, and bodies that show a growing backlog.
 */
function mayDependOnTime(comparison: SerialComparison, hasLateWork: boolean): boolean {
  const { order, serial, mismatches, tables, values, bodyFields, masks } = comparison;
  const mayDiffer = (name: string): boolean => !hasLateWork || name.startsWith('GET ');
  const keyOf = (each: NamedReply) =>
    masks.replies.maskOf(each, 'bodies').keyOf(each.reply?.content);
  const countBodies = (replies: readonly NamedReply[]): number =>
    new Set(replies.slice(0, order.length).map(keyOf)).size;
  // A race yields fewer distinct bodies than a serial run, as with a repeated ticket number. A backlog yields more.
  const showsBacklog = countBodies(order) > countBodies(serial.replies);
  return (
    mismatches.every((index) => index < order.length && mayDiffer(order[index]?.name ?? ''))
    && (showsBacklog || bodyFields.every(({ path }) => mayDiffer(path)))
    && values.every(
      ({ part, mask }) => ['bodies', 'expiring keys'].includes(part.kind) && mayDiffer(mask.path),
    )
    && tables.every(({ isShortLived }) => isShortLived && !hasLateWork)
  );
}
