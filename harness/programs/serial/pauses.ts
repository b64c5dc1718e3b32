/**
 * # Accepts an outcome that only a serial run without pauses has
 *
 * Serial runs pause between requests, so that *late work*, which continues after a response, can end. But a rate limit
 * resets during a pause: two requests get 200 and 200 with it, and 200 and 429 without it, as when they overlap.
 */
import type { Coroutine } from '../worldThread.ts';
import type { NamedReply } from './requests.ts';
import type { Order, SerialComparer, SerialComparison } from './serialComparer.ts';
import { acceptWithWarnings, mayDependOnPauses } from './tolerance.ts';

const PAUSES_WARNING =
  'some responses match only a serial order without pauses, so a race in work that continues after a response may be hidden';

export function* acceptWithoutPauses(
  comparer: SerialComparer,
  orders: readonly Order[],
  paused: readonly SerialComparison[],
): Coroutine<boolean> {
  if (comparer.executed.length < 2 || comparer.kind === 'crash') return false;
  const hasLateWork = paused.some(({ serial }) => serial.hasLateWork);
  const isRateLimited = paused.every(
    ({ observed, serial }) => rejectionsIn(observed) > rejectionsIn(serial.replies),
  );
  // Without pauses, late work can race with the next request. Such a run must not excuse damaged data.
  if (hasLateWork && !isRateLimited && !paused.some(agreesInData)) return false;
  const unpaused = yield* comparer.compareAll(orders, comparer.unpausedTiming);
  if (unpaused !== 'explained') {
    for (const { order, serial, masks } of unpaused) {
      const tables = masks.tables.differences(serial, yield* comparer.run(order));
      for (const { name } of tables.filter(mayDependOnPauses)) comparer.pauseDependent.add(name);
    }
    if (!(yield* acceptWithWarnings(comparer, unpaused))) return false;
  }
  if (hasLateWork || !isRateLimited) comparer.warn(PAUSES_WARNING);
  return true;
}

const rejectionsIn = (replies: readonly NamedReply[]): number =>
  replies.filter(
    ({ reply }) => reply && (reply.rejection || (reply.status >= 400 && reply.status !== 500)),
  ).length;

/** True if the lasting data and the responses to `after` are those of the serial run. */
export const agreesInData = ({ order, mismatches, tables, values }: SerialComparison): boolean =>
  mismatches.every((index) => index < order.length)
  && values.every(({ part }) => part.kind === 'expiring keys')
  && tables.every(mayDependOnPauses);
