/**
 * # Calls on a timeline
 *
 * The calls of one partition in invocation order, and their invocations and replies as one sequence of *events*. A
 * *position* is an index into that sequence. A call precedes another if it completed before the other was invoked.
 * Events at the same time count as concurrent.
 *
 * An unanswered call may have taken effect at any time after its invocation, or never. All such calls with the same
 * operation have the same effect, so the oldest can represent any of them. They are grouped as a *kind*.
 */

/** Calls as columns, with one call in each row. */
export interface CallTable {
  readonly client: readonly number[];
  readonly invoked: readonly number[];
  /** Infinity if there was no reply. */
  readonly completed: readonly number[];
  /** The request and the reply, as a number that a model assigns. */
  readonly op: readonly number[];
}

/** Unanswered calls that have the same operation. */
export interface UnansweredKind {
  readonly op: number;
  /** The positions of their invocations, ascending. */
  readonly since: readonly number[];
}

export class Timeline {
  /** How many calls there are, and how many of them were answered. */
  readonly calls: number;
  readonly answered: number;
  /** The table row and the operation of each call, in invocation order. */
  readonly rows: Int32Array;
  readonly ops: readonly number[];
  /** `i` for the invocation of call `i`, and `~i` for its reply. */
  readonly events: Int32Array;
  /** The positions of each call's invocation and reply. A missing reply is positioned after all events. */
  readonly invokedAt: Int32Array;
  readonly completedAt: Int32Array;
  readonly unanswered: readonly UnansweredKind[];
  /** The kind of each unanswered call, and −1 for answered calls. */
  readonly kinds: Int32Array;

  constructor(table: CallTable) {
    const { invoked, completed, op } = table;
    const count = invoked.length;
    const rows = sortedIndices(invoked);
    this.calls = count;
    this.rows = rows;
    this.ops = pick(op, rows);
    const byCompletion = sortedIndices(pick(completed, rows));
    let answered = count;
    while (answered > 0 && !this.#isAnswered(table, byCompletion[answered - 1])) answered--;
    this.answered = answered;
    this.events = new Int32Array(count + answered);
    this.invokedAt = new Int32Array(count);
    this.completedAt = new Int32Array(count).fill(this.events.length);
    this.#interleave(table, byCompletion);
    this.kinds = new Int32Array(count).fill(-1);
    this.unanswered = this.#groupUnanswered();
  }

  /** The row of the call whose reply is at this position. */
  rowOfReply(position: number): number {
    return this.rows[~(this.events[position] as number)] as number;
  }

  /** The position of the last reply. */
  get lastReply(): number {
    return this.events.findLastIndex((event) => event < 0);
  }

  #isAnswered({ completed }: CallTable, call = 0): boolean {
    return completed[this.rows[call] as number] !== Number.POSITIVE_INFINITY;
  }

  #interleave({ invoked, completed }: CallTable, byCompletion: Int32Array): void {
    const { rows, events, invokedAt, completedAt, answered } = this;
    let invocations = 0;
    let replies = 0;
    for (let position = 0; position < events.length; position++) {
      const call = byCompletion[replies] as number;
      const isInvocation =
        invocations < rows.length
        && (replies === answered
          || (invoked[rows[invocations] as number] as number)
            <= (completed[rows[call] as number] as number));
      if (isInvocation) invokedAt[invocations] = position;
      else completedAt[call] = position;
      events[position] = isInvocation ? invocations++ : ~(byCompletion[replies++] as number);
    }
  }

  #groupUnanswered(): readonly UnansweredKind[] {
    const { ops, invokedAt, completedAt, kinds, events } = this;
    const kindOf = new Map<number, number>();
    const unanswered: { op: number; since: number[] }[] = [];
    for (let call = 0; call < ops.length; call++) {
      if ((completedAt[call] as number) < events.length) continue;
      const op = ops[call] as number;
      let kind = kindOf.get(op);
      if (kind === undefined) {
        kind = unanswered.length;
        kindOf.set(op, kind);
        unanswered.push({ op, since: [] });
      }
      kinds[call] = kind;
      unanswered[kind]?.since.push(invokedAt[call] as number);
    }
    return unanswered;
  }
}

function pick(values: readonly number[], indices: Int32Array): readonly number[] {
  const picked: number[] = [];
  for (let at = 0; at < indices.length; at++) picked.push(values[indices[at] as number] as number);
  return picked;
}

/** Times are nearly sorted, which suits an insertion sort. It is abandoned after this many moves for each value. */
const MAX_MOVES = 32;

/** Returns the indices of the values, stably sorted by value. */
function sortedIndices(values: readonly number[]): Int32Array {
  const order = new Int32Array(values.length);
  let moves = MAX_MOVES * values.length;
  for (let index = 0; index < values.length; index++) {
    const value = values[index] as number;
    let at = index;
    for (; at > 0 && moves > 0 && (values[order[at - 1] as number] as number) > value; moves--) {
      order[at] = order[at - 1] as number;
      at--;
    }
    order[at] = index;
  }
  if (moves > 0) return order;
  return order.sort((a, b) => {
    const left = values[a] as number;
    const right = values[b] as number;
    return left < right ? -1 : left > right ? 1 : a - b;
  });
}
