/**
 * # The shortest non-linearizable prefix
 *
 * A search looks ahead, so it does not always stop at the failing reply, which is the first reply that makes the
 * history non-linearizable. Every prefix of a linearizable history is linearizable, so that reply can be found by
 * binary search.
 */
import type { SequentialMachine } from './machine.ts';
import { findOrder, type OrderSearchResult, type SearchLimits } from './search.ts';
import { type CallTable, Timeline } from './timeline.ts';

export interface FailingPrefix {
  /** The timeline position of the reply that ends the prefix. */
  readonly place: number;
  /** `none` if the history up to this reply certainly has no order. */
  readonly verdict: 'none' | 'unsure';
}

/**
 * Finds the first reply up to which no order is found. `searchResult` is the result of the failed search of the
 * complete history.
 */
export function shortestFailingPrefix(
  timeline: Timeline,
  table: CallTable,
  machine: SequentialMachine,
  searchResult: OrderSearchResult,
  limits: SearchLimits,
): FailingPrefix {
  const replies: number[] = [];
  for (let position = searchResult.farthest; position < timeline.events.length; position++) {
    if ((timeline.events[position] as number) < 0) replies.push(position);
  }
  const isLinearizableUpTo = (reply: number): boolean => {
    const { verdict } = findOrder(prefixTimeline(timeline, table, machine, reply), machine, limits);
    if (verdict === 'order') return true;
    best = { place: reply, verdict };
    return false;
  };
  const fullHistory = {
    place: replies.at(-1) as number,
    verdict: searchResult.verdict as FailingPrefix['verdict'],
  };
  let best: FailingPrefix = fullHistory;
  // The history has an order up to the reply before `low`, and none up to the one at `high`.
  let low = 0;
  let high = replies.length - 1;
  for (let step = 1; low < high; step *= 2) {
    const next = Math.min(low + step - 1, high);
    if (next === high) break;
    if (isLinearizableUpTo(replies[next] as number)) low = next + 1;
    else high = next;
  }
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isLinearizableUpTo(replies[middle] as number)) low = middle + 1;
    else high = middle;
  }
  return best;
}

/** The history up to and including a reply. Calls with a later reply count as unanswered. */
export const prefixTimeline = (
  timeline: Timeline,
  table: CallTable,
  machine: SequentialMachine,
  position: number,
): Timeline => new Timeline(prefixTable(timeline, table, machine, position));

/** Like `prefixTimeline`, but returns a table, with each call's row in the complete table. */
export function prefixTable(
  { rows, invokedAt, completedAt, ops }: Timeline,
  table: CallTable,
  machine: SequentialMachine,
  position: number,
): CallTable & { readonly rows: readonly number[] } {
  const prefix = {
    rows: [] as number[],
    client: [] as number[],
    invoked: [] as number[],
    completed: [] as number[],
    op: [] as number[],
  };
  for (let call = 0; call < rows.length && (invokedAt[call] as number) < position; call++) {
    const row = rows[call] as number;
    const isAnswered = (completedAt[call] as number) <= position;
    const operation = ops[call] as number;
    if (!isAnswered && machine.observes(operation)) continue;
    prefix.rows.push(row);
    prefix.client.push(table.client[row] as number);
    prefix.invoked.push(table.invoked[row] as number);
    prefix.completed.push(isAnswered ? (table.completed[row] as number) : Number.POSITIVE_INFINITY);
    prefix.op.push(isAnswered ? operation : machine.forget(operation));
  }
  return prefix;
}
