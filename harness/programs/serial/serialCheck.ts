/**
 * # The program as its own specification
 *
 * The outcome of overlapping requests must equal that of some serial order of the same requests that respects real
 * time. From Line-Up (Burckhardt, Dern, Musuvathi and Tan, PLDI 2010), with these departures:
 *
 * - The outcome includes the contents of the databases and the calls to other programs.
 * - Generated values are compared up to renaming: see `outcomeMasks.ts`.
 * - The body of a concurrent response may mix several states: see `bodies.ts`.
 * - Work may continue after a response, so a serial run pauses between requests: see `pauses.ts`.
 * - Work that no request has started takes turns in a serial run: see `../world/turns.ts`.
 * - A request that a crash has interrupted was executed once or not at all.
 * - A server under load may reject a part of a burst of equal requests: see `burstCheck.ts`.
 */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { HistoryViolation } from '../../../refinement/framework/linearizability.ts';
import type { Coroutine } from '../worldThread.ts';
import { searchForeignValue } from './bodies.ts';
import { checkBurst } from './burstCheck.ts';
import { violationOf } from './explanation.ts';
import { formatInstability } from './orderExplanation.ts';
import { serialOrders } from './orders.ts';
import { acceptWithoutPauses } from './pauses.ts';
import { agreesExceptInBodies, type SerialComparer, type Verdict } from './serialComparer.ts';
import { acceptWithWarnings, compareTolerantly, withoutTolerated } from './tolerance.ts';

/** Returns a violation if no serial order explains the outcome of the comparer's behaviour. */
export function* checkSerial(comparer: SerialComparer): Coroutine<HistoryViolation | undefined> {
  const verdict = yield* comparer.kind === 'burst' ? checkBurst(comparer) : checkOrders(comparer);
  reportUncompared(comparer);
  if (verdict === 'explained')
    return comparer.strictFailures.length > 0 ? yield* violationOf(comparer, []) : undefined;
  const inBodies = verdict.find(agreesExceptInBodies);
  const foreign = inBodies && (yield* searchForeignValue(comparer, inBodies));
  return yield* violationOf(comparer, foreign ? [] : verdict, foreign);
}

function* checkOrders(comparer: SerialComparer): Coroutine<Verdict> {
  const { executed, interrupted } = comparer;
  const orders = interrupted ? [executed.slice(1), executed] : serialOrders(executed);
  const verdict = yield* compareTolerantly(comparer, orders);
  if (verdict === 'explained') return verdict;
  if (yield* acceptWithoutPauses(comparer, orders, verdict)) return 'explained';
  // The runs without pauses may have shown that a differing table depends on them.
  if (yield* acceptWithWarnings(comparer, verdict)) return 'explained';
  const instability = yield* comparer.findInstability(verdict);
  if (instability) throw new UsageError(formatInstability(instability));
  return withoutTolerated(comparer, verdict);
}

function reportUncompared(comparer: SerialComparer): void {
  const { checker, masks, compared } = comparer;
  const serial = [...compared].flatMap(({ effects }) => effects ?? []);
  if (serial.length < compared.size)
    comparer.warn('a serial run ended early, so its data and calls were not compared');
  for (const [name, reason] of masks.entries) checker.addUncompared(name, reason);
  for (const { name, reason } of serial.flatMap(({ omitted }) => omitted))
    checker.addUncompared(name, reason);
  for (const [name, { kind, counts }] of masks.tables.varyingCounts)
    comparer.warn(
      `the number of ${kind} of ${name} differs between serial runs, so background work may be repeated or lost: claim each job in one atomic step, or raise \`requests.settle\``,
      [{ text: `Two runs of one order have ${counts.join(' and ')}.`, names: [name] }],
    );
  // A burst fills every pool, and each connection has a handshake.
  if (comparer.kind === 'burst') return;
  for (const [name, count] of checker.effects?.messageCounts ?? []) {
    const max = Math.max(0, ...serial.map(({ messageCounts }) => messageCounts?.get(name) ?? 0));
    const text = `It got ${count} instead of ${max}.`;
    if (count > max && !masks.isIgnored(name))
      comparer.warn(`${name} got more messages than in a serial order`, [{ text, names: [name] }]);
  }
}
