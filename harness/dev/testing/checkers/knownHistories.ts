/** # Hand-written histories, one row for each call */
import {
  type CallModel,
  checkHistory,
  type HistoryCall,
  type HistoryOutcome,
} from '../../../../refinement/framework/linearizability.ts';
import type { Bytes } from '../../../../spec/framework/bytes.ts';

/** One call. Without a reply, its outcome is unknown. */
export type HistoryRow = readonly [
  client: string,
  from: number,
  to: number,
  request: Bytes,
  reply?: Bytes,
];

export const historyOf = (rows: readonly HistoryRow[]): readonly HistoryCall[] =>
  rows.map(([client, invoked, to, request, reply]) => ({
    client,
    invoked,
    request,
    completed: reply === undefined ? undefined : to,
    reply,
  }));

export const check = (model: CallModel, rows: readonly HistoryRow[]): HistoryOutcome =>
  checkHistory(model, historyOf(rows));

/** Returns the checker's message for a history that is not linearizable. Throws on any other verdict. */
export function violationMessage(model: CallModel, rows: readonly HistoryRow[]): string {
  const outcome = check(model, rows);
  if (outcome.verdict !== 'refused') throw new Error(`the history is ${outcome.verdict}`);
  return outcome.violation.message;
}
