/**
 * # Interchangeable calls
 *
 * Several unanswered calls may produce different states that no other call requires. It then makes no difference which
 * of them takes effect. This module maps them to the same operation, so that a search does not try each in turn. If the
 * effect of any call depends on the previous state, every state may matter, and the calls are left unchanged.
 */
import { allOverwrite, type SequentialMachine } from './machine.ts';
import type { CallTable } from './timeline.ts';

/** Returns the table with interchangeable unanswered calls mapped to the same operation. */
export function anonymise(table: CallTable, machine: SequentialMachine): CallTable {
  const { op, completed } = table;
  const isUnanswered = (row: number): boolean => completed[row] === Number.POSITIVE_INFINITY;
  if (!completed.includes(Number.POSITIVE_INFINITY) || !allOverwrite(machine, op)) return table;
  const requiredStates = new Set(
    op.map((each, row) => (isUnanswered(row) ? -1 : machine.wants(each))),
  );
  return {
    ...table,
    op: op.map((each, row) =>
      isUnanswered(row) && !requiredStates.has(machine.gives(each))
        ? machine.anonymous(each)
        : each,
    ),
  };
}
