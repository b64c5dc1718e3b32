/**
 * # Building the record of a checked history
 *
 * The linearizations that are shown are searched for again here, so that a check without a record does not pay for
 * them.
 */

import {
  type CallHistory,
  type HistoryContent,
  type HistoryOutcome,
  HistoryViolation,
} from '../../refinement/framework/linearizability.ts';
import { orderOf } from '../../refinement/framework/linearizing/order.ts';
import type { CallTable } from '../../refinement/framework/linearizing/timeline.ts';
import { isOfClass } from '../simulator/isOfClass.ts';
import type { HistoryRecord, ShownCall, ShownPartition } from './history.ts';

export type HistoryMetadata = Pick<HistoryRecord, 'service' | 'unit' | 'message' | 'isVacuous'>;

const MAX_CALLS = 10_000;

/** The search for a linearization may examine this many calls per call in the partition. */
const BUDGET_PER_CALL = 1_000;

/** Builds the record of a history that was checked with this outcome. A violation is always included. */
export function recordHistory(
  history: CallHistory<unknown>,
  outcome: HistoryOutcome,
  metadata: HistoryMetadata,
): HistoryRecord {
  const { content } = history;
  const { partitions, impossible } = content;
  const violation = outcome.verdict === 'refused' ? outcome.violation : undefined;
  const undecided = new Set(outcome.verdict === 'undecided' ? outcome.partitions : []);
  const violatingPartition = violation?.calls && violation.place.about;
  const builder = new HistoryRecordBuilder(content);
  if (impossible !== undefined) {
    const { client, invoked, completed } = impossible.call;
    const { request, reply } = impossible;
    builder.addImpossibleCall({ client, partition: 0, invoked, completed, request, reply });
  }
  if (violatingPartition !== undefined) builder.addPartition(violatingPartition, violation?.calls);
  for (const name of partitions.keys()) {
    if (builder.remainingCapacity === 0) break;
    if (name !== violatingPartition)
      builder.addPartition(name, undecided.has(name) ? 'undecided' : undefined);
  }
  return { ...metadata, ...builder.build(), omitted: history.calls - builder.calls.length };
}

/** Returns the record of the simulated clients' history, if `violation` is a linearizability violation. */
export function historyOf(service: string, violation: unknown): HistoryRecord | undefined {
  if (!isOfClass(violation, HistoryViolation) || violation.history === undefined) return undefined;
  const { history, message } = violation;
  const metadata = { service, unit: 'events', message } as const;
  return recordHistory(history, { verdict: 'refused', violation }, metadata);
}

/** Collects the calls and partitions to show. */
class HistoryRecordBuilder {
  readonly calls: ShownCall[] = [];
  readonly #partitions: ShownPartition[] = [];
  readonly #content: HistoryContent;

  constructor(content: HistoryContent) {
    this.#content = content;
  }

  get remainingCapacity(): number {
    return MAX_CALLS - this.calls.length;
  }

  /** Adds a violating call that belongs to no partition. */
  addImpossibleCall(call: ShownCall): void {
    const unexplained = [this.calls.push(call) - 1];
    this.#partitions.push({ name: '', verdict: 'refused', order: [], unexplained });
  }

  addPartition(name: string, checkResult: HistoryViolation['calls'] | 'undecided'): void {
    const { model, clients, partitions } = this.#content;
    const table = partitions.get(name) as CallTable;
    const { client, invoked, completed, op } = table;
    const evidence = checkResult === 'undecided' ? undefined : checkResult;
    const budget = BUDGET_PER_CALL * op.length;
    const order =
      checkResult === 'undecided'
        ? undefined
        : orderOf(table, model, { stallBudget: budget, looks: budget }, evidence?.violating);
    const indexByRow = new Map<number, number>();
    for (const row of selectRows(table, this.remainingCapacity, evidence)) {
      const operation = op[row] as number;
      const reply = completed[row] as number;
      const call = {
        client: clients[client[row] as number] as string,
        partition: this.#partitions.length,
        invoked: invoked[row] as number,
        request: model.showRequest(operation),
        ...(Number.isFinite(reply) && { completed: reply, reply: model.showReply(operation) }),
      };
      indexByRow.set(row, this.calls.push(call) - 1);
    }
    const shownOrder: ShownPartition['order'][number][] = [];
    for (const { row, state } of order ?? []) {
      const call = indexByRow.get(row);
      if (call !== undefined) shownOrder.push({ call, state: model.showState(state) });
    }
    this.#partitions.push({
      name,
      verdict: evidence ? 'refused' : order ? 'linearizable' : 'undecided',
      order: shownOrder,
      unexplained: (evidence?.unexplained ?? []).map((row) => indexByRow.get(row) as number),
      ...(evidence && { writers: evidence.writers.map((row) => indexByRow.get(row) as number) }),
    });
  }

  /** Sorts the calls by invocation, and makes times relative to the first. */
  build(): Pick<HistoryRecord, 'calls' | 'partitions'> {
    const calls = this.calls.map((call, index) => ({ ...call, index }));
    calls.sort((a, b) => a.invoked - b.invoked);
    const start = calls[0]?.invoked ?? 0;
    const sortedIndices = new Int32Array(calls.length);
    for (const [sortedIndex, { index }] of calls.entries()) sortedIndices[index] = sortedIndex;
    const sortedIndexOf = (call: number): number => sortedIndices[call] as number;
    return {
      calls: calls.map(({ index: _, invoked, completed, ...call }) => ({
        ...call,
        invoked: invoked - start,
        ...(completed !== undefined && { completed: completed - start }),
      })),
      partitions: this.#partitions.map(({ order, unexplained, writers, ...partition }) => ({
        ...partition,
        order: order.map(({ call, state }) => ({ call: sortedIndexOf(call), state })),
        unexplained: unexplained.map(sortedIndexOf).sort((a, b) => a - b),
        ...(writers && { writers: writers.map(sortedIndexOf) }),
      })),
    };
  }
}

/**
 * Selects the rows to show: all if they fit, otherwise the earliest. For a violation, selects the evidence and the last
 * calls invoked before the violating reply.
 */
function selectRows(
  { invoked, completed }: CallTable,
  capacity: number,
  evidence: HistoryViolation['calls'],
): readonly number[] {
  const rows = [...invoked.keys()];
  if (rows.length <= capacity) return rows;
  rows.sort((a, b) => (invoked[a] as number) - (invoked[b] as number));
  if (evidence === undefined) return rows.slice(0, capacity);
  const needed = new Set([...evidence.unexplained, ...evidence.writers, evidence.violating]);
  const end = completed[evidence.violating] as number;
  const before = rows.filter((row) => (invoked[row] as number) <= end && !needed.has(row));
  const remaining = capacity - needed.size;
  return [...needed, ...(remaining > 0 ? before.slice(-remaining) : [])];
}
