/**
 * # The reply that a failing reply conflicts with
 *
 * The *failing* reply is the first that makes a history non-linearizable. `contradiction.ts` explains it by dropping
 * calls, which finds nothing in a long history if the model gives no hints about its operations. This module keeps all
 * calls, and looks for the earlier reply that ruled the failing one out. It tests variants of the history with
 * `sweep.ts`. Rows and positions are defined in `timeline.ts`.
 */
import { firstIndex } from '../firstIndex.ts';
import type { Contradiction } from './contradiction.ts';
import { ILLEGAL, NO_STATE, type SequentialMachine } from './machine.ts';
import { prefixTable } from './shortestFailingPrefix.ts';
import { sweep } from './sweep.ts';
import { type CallTable, Timeline } from './timeline.ts';

const MAX_CONFIGURATIONS = 10_000;

/** The budget for all sweeps, in visits to calls. */
const MAX_VISITS = 20_000_000;

/** Each dropped reply multiplies the number of orders. */
const MAX_DROPPED_REPLIES = 6;

/** Returns the call with the first failing reply, at `position`, and the call that it conflicts with, if one is found. */
export function findConflictingReply(
  history: CallTable,
  timeline: Timeline,
  machine: SequentialMachine,
  position: number,
): Contradiction {
  const table = prefixTable(timeline, history, machine, position);
  const { invoked, completed, op } = table;
  const failing = table.rows.indexOf(timeline.rowOfReply(position));
  const completionOf = (row: number): number => completed[row] as number;
  const latestFirst = [...completed.keys()]
    .filter((row) => row !== failing && completionOf(row) < Infinity)
    .sort((a, b) => completionOf(b) - completionOf(a));
  const probing = withProbe(machine, op[failing] as number);
  let budget = MAX_VISITS;
  const hasOrder = (changes: Partial<CallTable>): boolean => {
    const limits = { configurations: MAX_CONFIGURATIONS, looks: budget };
    const result = sweep(new Timeline({ ...table, ...changes }), probing, limits);
    // After an undecided sweep, the search would name the wrong call.
    budget = result.verdict === 'unsure' ? -1 : budget - result.looks;
    return result.verdict === 'order';
  };
  /** True if the failing reply is right in some state between `time` and its arrival, ignoring the call's effect. */
  const wasPossibleSince = (time: number): boolean =>
    hasOrder({ invoked: invoked.with(failing, time), op: op.with(failing, PROBE) });

  /** If the failing reply was already stale at its invocation, returns the row of the call that made it stale. */
  const findOutdating = (): number | undefined => {
    const invocation = invoked[failing] as number;
    if (wasPossibleSince(invocation)) return undefined;
    const earlier = latestFirst.filter((row) => completionOf(row) < invocation);
    const wasPossible = (index: number) => wasPossibleSince(completionOf(earlier[index] as number));
    return earlier[firstIndex(earlier.length, wasPossible)];
  };

  /** Makes calls unanswered, latest reply first, and returns the row of the one with which an order appears. */
  const findRecent = (): number | undefined => {
    const weakened = { completed: [...completed], op: [...op] };
    return latestFirst.slice(0, MAX_DROPPED_REPLIES).find((row) => {
      weakened.completed[row] = Infinity;
      weakened.op[row] = machine.forget(op[row] as number);
      return hasOrder(weakened);
    });
  };

  const other = findOutdating() ?? findRecent();
  const rows = other === undefined || budget < 0 ? [failing] : [other, failing];
  return {
    rows: rows.sort((a, b) => a - b).map((row) => table.rows[row] as number),
    whatever: ['given the other calls up to then'],
  };
}

const PROBE = Number.MAX_SAFE_INTEGER;

/** Adds the operation {@link PROBE}, which is legal where `probed` is, and changes nothing. */
const withProbe = (machine: SequentialMachine, probed: number): SequentialMachine => ({
  initial: machine.initial,
  others: [],
  step(state, op) {
    if (op !== PROBE) return machine.step(state, op);
    return machine.step(state, probed) === ILLEGAL ? ILLEGAL : state;
  },
  observes: (op) => op === PROBE,
  enables: () => true,
  wants: () => NO_STATE,
  gives: () => NO_STATE,
  forget: (op) => machine.forget(op),
  anonymous: (op) => op,
});
