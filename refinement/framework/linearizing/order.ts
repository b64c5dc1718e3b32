/**
 * # A linearization for reports
 *
 * A check only needs to know whether an order exists. This module returns one, with the state after each call.
 */
import { anonymise } from './anonymise.ts';
import { ILLEGAL, type SequentialMachine } from './machine.ts';
import { findOrder, type SearchLimits } from './search.ts';
import { prefixTable } from './shortestFailingPrefix.ts';
import { type CallTable, Timeline } from './timeline.ts';

/** A call by its row in the table, and the state after it. */
export interface OrderedCall {
  readonly row: number;
  readonly state: number;
}

/**
 * Returns an order that explains every reply, or every reply before that of `failingRow`. It includes the unanswered
 * calls that took effect. Returns `undefined` if no order is found within the limits.
 */
export function orderOf(
  table: CallTable,
  machine: SequentialMachine,
  limits: SearchLimits,
  failingRow?: number,
): readonly OrderedCall[] | undefined {
  const fullTimeline = new Timeline(table);
  const call = failingRow === undefined ? -1 : fullTimeline.rows.indexOf(failingRow);
  const end =
    call < 0 ? fullTimeline.events.length : (fullTimeline.completedAt[call] as number) - 1;
  const prefix = prefixTable(fullTimeline, table, machine, end);
  const timeline = new Timeline(anonymise(prefix, machine));
  const { rows, events, unanswered } = timeline;
  const result = findOrder(timeline, machine, limits);
  if (result.verdict !== 'order') return undefined;
  const used = new Int32Array(unanswered.length);
  const order: OrderedCall[] = [];
  let state = machine.initial;
  for (const choice of result.order) {
    const position =
      choice < 0 ? unanswered[~choice]?.since[(used[~choice] as number)++] : undefined;
    const row = rows[position === undefined ? choice : (events[position] as number)] as number;
    state = machine.step(state, prefix.op[row] as number);
    if (state === ILLEGAL) throw new Error('an order has a call that is not legal');
    order.push({ row: prefix.rows[row] as number, state });
  }
  return order;
}
