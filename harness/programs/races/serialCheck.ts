/**
 * # The program as its own specification
 *
 * The outcome of overlapping requests must equal that of some serial order of the same requests that respects real
 * time. From Line-Up (Burckhardt, Dern, Musuvathi and Tan, PLDI 2010), with these departures:
 *
 * - The outcome includes the contents of the databases and the calls to other programs.
 * - Generated values are compared up to renaming: see `outcomeMasks.ts`.
 * - Work may continue after a response, so a serial run pauses between requests: see `pauses.ts`.
 * - Work that no request has started takes turns in a serial run: see `../world/turns.ts`.
 * - A request that a crash has interrupted was executed once or not at all.
 * - A server under load may reject a part of a burst of equal requests: see `burstCheck.ts`.
 *
 * Any other difference is a violation, unless the description accepts it by name: see `acceptance.ts`.
 */
import type { Coroutine } from '../worldThread.ts';
import { checkBurst } from './burstCheck.ts';
import type { ShownDifference } from './effectsExplanation.ts';
import { serialOrders } from './orders.ts';
import { compareWithAndWithoutPauses } from './pauses.ts';
import type { SerialComparer, SerialComparison, Verdict } from './serialComparer.ts';

/** Why an outcome is that of no serial run. */
export interface Finding {
  /** One for each serial order, the closest first. Empty if an order matches in all but `others`. */
  readonly comparisons: readonly SerialComparison[];
  readonly others: readonly ShownDifference[];
}

export function* checkSerial(comparer: SerialComparer): Coroutine<Finding | undefined> {
  const verdict = yield* comparer.kind === 'burst' ? checkBurst(comparer) : checkOrders(comparer);
  if (verdict !== 'explained') return { comparisons: verdict, others: [] };
  const others = [...earlyEnds(comparer), ...varyingCounts(comparer), ...extraMessages(comparer)];
  return others.length > 0 ? { comparisons: [], others } : undefined;
}

function checkOrders(comparer: SerialComparer): Coroutine<Verdict> {
  const { executed, interrupted } = comparer;
  const orders = interrupted ? [executed.slice(1), executed] : serialOrders(executed);
  return compareWithAndWithoutPauses(comparer, orders);
}

/** A serial run without data and calls would match any outcome. */
function earlyEnds({ compared }: SerialComparer): readonly ShownDifference[] {
  const ended = [...compared].find(({ effects }) => effects === undefined);
  if (ended === undefined) return [];
  const reason = ended.violatedClause ? `: it is false that ${ended.violatedClause}` : '';
  return [{ text: `A serial run ended before its data was read${reason}.`, names: [] }];
}

const varyingCounts = ({ masks }: SerialComparer): readonly ShownDifference[] =>
  Array.from(masks.tables.varyingCounts, ([name, { kind, counts }]) => ({
    text: `${name} has ${counts.join(' and ')} ${kind} in two runs of one serial order, so background work may be repeated or lost. Claim each job in one atomic step, or raise \`requests.settle\`.`,
    names: [name],
  }));

/** For the messages that are only counted, such as those of an unknown protocol. */
function* extraMessages({ checker, masks, compared, kind }: SerialComparer) {
  // A burst fills every pool, and each connection has a handshake.
  if (kind === 'burst') return;
  for (const [name, count] of checker.effects?.messageCounts ?? []) {
    const counts = [...compared].map(({ effects }) => effects?.messageCounts?.get(name) ?? 0);
    const max = Math.max(0, ...counts);
    if (count > max && !masks.isIgnored(name))
      yield { text: `${name} got ${count} messages instead of ${max}.`, names: [name] };
  }
}
