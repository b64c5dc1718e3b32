/**
 * # Calls to a counter
 *
 * The state is the count. An operation is the count in the reply, and whether the request was to increment. There is
 * one counter, so all calls are in one partition.
 *
 * Counts are plain numbers here. No history is long enough for a counter to reach 2⁵³, so a higher reply is wrong in
 * every state.
 */
import { INCREMENT } from '../../../spec/apps/counter.ts';
import { type Bytes, readU64, toHex } from '../../../spec/framework/bytes.ts';
import {
  type CallModel,
  ImpossibleReply,
  type OrderViolation,
  type PartitionedCall,
} from '../../framework/linearizability.ts';
import { ILLEGAL, NO_STATE } from '../../framework/linearizing/machine.ts';
import type { CallTable } from '../../framework/linearizing/timeline.ts';

const PARTITION = 'the counter';

/** The operation for an unanswered increment. An answered one is encoded as its count, which is at least 1. */
const UNANSWERED = 0;

/** A read that returned `count` is encoded as the operation −1 − `count`. */
const readOp = (count: number): number => -1 - count;

export const counterCalls: CallModel = {
  service: 'counter',
  initial: 0,
  // In a count that no call requires, only unanswered calls are legal, and they are legal everywhere.
  others: [0],

  read: (request, reply) => {
    const isIncrement = request === INCREMENT;
    if (reply === undefined) return isIncrement ? inPartition(UNANSWERED) : undefined;
    const count = reply.length === 8 ? readU64(reply) : undefined;
    if (count === undefined || count > Number.MAX_SAFE_INTEGER || (isIncrement && count === 0n)) {
      throw new ImpossibleReply(
        'a counter answers with its count, in eight bytes',
        isIncrement ? 'increment' : formatBytes(request),
        formatBytes(reply),
      );
    }
    return inPartition(isIncrement ? Number(count) : readOp(Number(count)));
  },

  step: (count, op) => {
    if (op < 0) return op === readOp(count) ? count : ILLEGAL;
    return op === UNANSWERED || op === count + 1 ? count + 1 : ILLEGAL;
  },

  judge: (table) =>
    findCounterViolation(table, (row) => {
      const op = table.op[row] as number;
      return { count: op === UNANSWERED ? undefined : countOf(op), increments: op >= 0 };
    }),

  observes: (op) => op < 0,

  // Every increment before another is part of the other's count.
  enables: (earlier, op) => earlier >= 0 && op !== UNANSWERED && earlier <= countOf(op),

  wants: (op) => (op === UNANSWERED ? NO_STATE : op < 0 ? countOf(op) : op - 1),
  gives: (op) => (op === UNANSWERED ? NO_STATE : countOf(op)),

  forget: (op) => (op < 0 ? op : UNANSWERED),

  anonymous: (op) => op,

  showRequest: (op) => (op < 0 ? 'read' : 'increment'),
  showReply: (op) => (op === UNANSWERED ? 'no answer' : `${countOf(op)}`),
  showState: String,
};

const inPartition = (op: number): PartitionedCall => ({ partition: PARTITION, op });

const countOf = (op: number): number => (op < 0 ? readOp(op) : op);

const MAX_SHOWN_BYTES = 32;

const formatBytes = (bytes: Bytes): string =>
  bytes.length <= MAX_SHOWN_BYTES
    ? `0x${toHex(bytes)}`
    : `${bytes.length} bytes 0x${toHex(bytes.slice(0, MAX_SHOWN_BYTES))}…`;

// The reply to an increment determines its position in the order, so no search is needed. A counter's history is
// linearizable if and only if
//
// 1. no two increments returned the same count,
// 2. no call returned a lower count than a call that completed before its invocation, and no increment returned the
//    same count as such a call,
// 3. each count up to the highest reply has an increment: one that returned it, or an unanswered one that was invoked
//    before the first reply that includes it.
//
// The calls are then ordered by their counts. Reads follow the increment with the same count.

export interface CounterCall {
  /** The count in the reply; `undefined` if the call was unanswered. */
  readonly count: number | undefined;
  readonly increments: boolean;
}

/** Returns a violation of the first of the three conditions that fails, or `undefined`. */
export function findCounterViolation(
  table: CallTable,
  callAt: (row: number) => CounterCall,
): OrderViolation | undefined {
  const calls = table.op.map((_, row) => ({ row, ...callAt(row) }));
  const answered: AnsweredCall[] = [];
  const unanswered: number[] = [];
  for (const { row, count, increments } of calls) {
    const invoked = table.invoked[row] as number;
    if (count === undefined) unanswered.push(invoked);
    else {
      const completed = table.completed[row] as number;
      answered.push({ row, count, increments, invoked, completed });
    }
  }
  const byCount = answered.toSorted((a, b) => rankOf(a) - rankOf(b));
  return (
    findDuplicateCount(byCount)
    ?? findDecrease(answered)
    ?? findGap(byCount, unanswered.sort(ascending))
  );
}

interface AnsweredCall {
  readonly row: number;
  readonly count: number;
  readonly increments: boolean;
  readonly invoked: number;
  readonly completed: number;
}

const ascending = (a: number, b: number): number => a - b;

/** The position of a call in the linearization. */
const rankOf = ({ count, increments }: AnsweredCall): number => 2 * count + (increments ? 0 : 1);

function findDuplicateCount(byCount: readonly AnsweredCall[]): OrderViolation | undefined {
  for (let index = 1; index < byCount.length; index++) {
    const one = byCount[index - 1] as AnsweredCall;
    const other = byCount[index] as AnsweredCall;
    if (one.increments && other.increments && one.count === other.count) {
      return violationOf('no two increments come to the same count', one, other);
    }
  }
  return undefined;
}

function findDecrease(answered: readonly AnsweredCall[]): OrderViolation | undefined {
  const byInvocation = answered.toSorted((a, b) => a.invoked - b.invoked);
  const byCompletion = answered.toSorted((a, b) => a.completed - b.completed);
  let highest: AnsweredCall | undefined;
  let next = 0;
  for (const call of byInvocation) {
    for (; (byCompletion[next] as AnsweredCall).completed < call.invoked; next++) {
      const earlier = byCompletion[next] as AnsweredCall;
      if (highest === undefined || rankOf(earlier) > rankOf(highest)) highest = earlier;
    }
    if (highest !== undefined && rankOf(highest) > rankOf(call)) {
      return violationOf('the count never goes back, and an increment raises it', highest, call);
    }
  }
  return undefined;
}

function findGap(
  byCount: readonly AnsweredCall[],
  unanswered: readonly number[],
): OrderViolation | undefined {
  // For each index, the call from there on with the earliest reply, which includes all lower
  // counts.
  const firstToEnd: AnsweredCall[] = [];
  for (let index = byCount.length - 1; index >= 0; index--) {
    const call = byCount[index] as AnsweredCall;
    const later = firstToEnd[index + 1];
    firstToEnd[index] = later !== undefined && later.completed < call.completed ? later : call;
  }
  let used = 0;
  let last = 0;
  for (const [index, { count, increments }] of byCount.entries()) {
    const witness = firstToEnd[index] as AnsweredCall;
    const missingBefore = increments ? count : count + 1;
    for (let missing = last + 1; missing < missingBefore; missing++) {
      const invokedAt = unanswered[used++];
      if (invokedAt !== undefined && invokedAt <= witness.completed) continue;
      return violationOf('some increment comes to each count before more is counted', witness);
    }
    last = Math.max(last, count);
  }
  return undefined;
}

/** Builds a violation from the calls, in invocation order. It is reported at the latest reply. */
function violationOf(clauseName: string, ...calls: readonly AnsweredCall[]): OrderViolation {
  const [last] = calls.toSorted((a, b) => b.completed - a.completed);
  return {
    clause: clauseName,
    row: (last as AnsweredCall).row,
    rows: calls.toSorted((a, b) => a.invoked - b.invoked).map(({ row }) => row),
  };
}
