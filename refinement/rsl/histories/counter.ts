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

/** An increment without a reply. One with a reply is its count, which is at least 1. */
const UNANSWERED = 0;

/** A call that increments nothing, with the reply `count`, is the operation −1 − `count`. */
const observing = (count: number): number => -1 - count;

export const counterCalls: CallModel = {
  service: 'counter',
  initial: 0,
  // In a count that no call wants, only calls without a reply are legal, and they are legal
  // everywhere.
  others: [0],

  read: (request, reply) => {
    const counts = request === INCREMENT;
    if (reply === undefined) return counts ? inPartition(UNANSWERED) : undefined;
    const count = reply.length === 8 ? readU64(reply) : undefined;
    if (count === undefined || count > Number.MAX_SAFE_INTEGER || (counts && count === 0n)) {
      throw new ImpossibleReply(
        'a counter answers with its count, in eight bytes',
        counts ? 'increment' : shown(request),
        shown(reply),
      );
    }
    return inPartition(counts ? Number(count) : observing(Number(count)));
  },

  step: (count, op) => {
    if (op < 0) return op === observing(count) ? count : ILLEGAL;
    return op === UNANSWERED || op === count + 1 ? count + 1 : ILLEGAL;
  },

  judge: (table) =>
    objectionToCounting(table, (row) => {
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

  showRequest: (op) => (op < 0 ? 'what counts nothing' : 'increment'),
  showReply: (op) => (op === UNANSWERED ? 'no answer' : `${countOf(op)}`),
  showState: String,
};

const inPartition = (op: number): PartitionedCall => ({ partition: PARTITION, op });

const countOf = (op: number): number => (op < 0 ? observing(op) : op);

const LONGEST = 32;

const shown = (bytes: Bytes): string =>
  bytes.length <= LONGEST
    ? `0x${toHex(bytes)}`
    : `${bytes.length} bytes 0x${toHex(bytes.slice(0, LONGEST))}…`;

// What counting allows. The reply to an increment says where it stands in the order, so no search is needed. Clients
// have seen one counter if and only if
//
// 1. no two increments got the same count,
// 2. no call got a lower count than a reply that came before it was made, and no increment got the same count as such
//    a reply,
// 3. each count up to the highest reply has an increment: one with this reply, or one without a reply that was made
//    before the first reply came that includes it.
//
// Then the order of the calls is that of their counts. Calls that only observe come after the increment with their
// count.

/** What a call says about the count. */
export interface Counted {
  /** The count in the reply; nothing if there was none. */
  readonly count: number | undefined;
  readonly increments: boolean;
}

/** The first of the three conditions that does not hold; nothing if all do. */
export function objectionToCounting(
  table: CallTable,
  counted: (row: number) => Counted,
): OrderViolation | undefined {
  const calls = table.op.map((_, row) => ({ row, ...counted(row) }));
  const known: Known[] = [];
  const unanswered: number[] = [];
  for (const { row, count, increments } of calls) {
    const invoked = table.invoked[row] as number;
    if (count === undefined) unanswered.push(invoked);
    else {
      const completed = table.completed[row] as number;
      known.push({ row, count, increments, invoked, completed });
    }
  }
  const byCount = known.toSorted((a, b) => keyOf(a) - keyOf(b));
  return sameCount(byCount) ?? goesBack(known) ?? skips(byCount, unanswered.sort(ascending));
}

interface Known {
  readonly row: number;
  readonly count: number;
  readonly increments: boolean;
  readonly invoked: number;
  readonly completed: number;
}

const ascending = (a: number, b: number): number => a - b;

/** The place of a call in the order. */
const keyOf = ({ count, increments }: Known): number => 2 * count + (increments ? 0 : 1);

function sameCount(byCount: readonly Known[]): OrderViolation | undefined {
  for (let index = 1; index < byCount.length; index++) {
    const [one, other] = [byCount[index - 1] as Known, byCount[index] as Known];
    if (one.increments && other.increments && one.count === other.count) {
      return objection('no two increments come to the same count', one, other);
    }
  }
  return undefined;
}

function goesBack(known: readonly Known[]): OrderViolation | undefined {
  const made = known.toSorted((a, b) => a.invoked - b.invoked);
  const ended = known.toSorted((a, b) => a.completed - b.completed);
  let highest: Known | undefined;
  let next = 0;
  for (const call of made) {
    for (; (ended[next] as Known).completed < call.invoked; next++) {
      const earlier = ended[next] as Known;
      if (highest === undefined || keyOf(earlier) > keyOf(highest)) highest = earlier;
    }
    if (highest !== undefined && keyOf(highest) > keyOf(call)) {
      return objection('the count never goes back, and an increment raises it', highest, call);
    }
  }
  return undefined;
}

function skips(
  byCount: readonly Known[],
  unanswered: readonly number[],
): OrderViolation | undefined {
  // For each index, the call from there on with the earliest reply, which includes all lower
  // counts.
  const firstToEnd: Known[] = [];
  for (let index = byCount.length - 1; index >= 0; index--) {
    const call = byCount[index] as Known;
    const later = firstToEnd[index + 1];
    firstToEnd[index] = later !== undefined && later.completed < call.completed ? later : call;
  }
  let used = 0;
  let last = 0;
  for (const [index, { count, increments }] of byCount.entries()) {
    const witness = firstToEnd[index] as Known;
    const missingBefore = increments ? count : count + 1;
    for (let missing = last + 1; missing < missingBefore; missing++) {
      const made = unanswered[used++];
      if (made !== undefined && made <= witness.completed) continue;
      return objection('some increment comes to each count before more is counted', witness);
    }
    last = Math.max(last, count);
  }
  return undefined;
}

/** The objection of some calls, in the order in which they were made. The latest reply is refused. */
function objection(law: string, ...calls: readonly Known[]): OrderViolation {
  const [last] = calls.toSorted((a, b) => b.completed - a.completed);
  return {
    law,
    row: (last as Known).row,
    rows: calls.toSorted((a, b) => a.invoked - b.invoked).map(({ row }) => row),
  };
}
