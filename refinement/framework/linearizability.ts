/**
 * # Linearizability (B7)
 *
 * A history is what clients have seen: for each call when it was made and what was requested and, if there was a
 * reply, when it came and what it was. A history is *linearizable* if all calls can be put into one order such that
 *
 * - a single machine that handles them in this order gives the same replies, and
 * - a call comes before another one if its reply came before the other was made.
 *
 * This checks exactly that. It knows nothing of servers, messages or states. A call without a reply may have taken
 * effect at any time after it was made, or never.
 *
 * A model says what a call means, and which calls are independent: those are in different *partitions*. A history is
 * linearizable if and only if each of its partitions is. For each partition the checker searches for an order. If the
 * search takes too long, it looks for a few calls that contradict each other, and if it finds none, it follows all
 * orders at once. If there are too many, the result is *undecided*, never "linearizable".
 *
 * See Herlihy and Wing, "Linearizability: A Correctness Condition for Concurrent Objects" (1990).
 */
import type { Bytes } from '../../spec/framework/bytes.ts';
import { firstIndex } from './firstIndex.ts';
import { withoutNames } from './linearizing/anonymous.ts';
import { type Contradiction, contradiction, type Effort } from './linearizing/contradiction.ts';
import type { Machine, ShownMachine } from './linearizing/machine.ts';
import { type Cause, refuse, type Stuck } from './linearizing/refuse.ts';
import { findOrder, type SearchLimits } from './linearizing/search.ts';
import { partUpTo, shortest, upTo } from './linearizing/shortest.ts';
import { type SweepLimits, sweep } from './linearizing/sweep.ts';
import { type CallTable, Timeline } from './linearizing/timeline.ts';
import { HistoryViolation } from './violation.ts';

/** A call as its client has seen it. All times are by the same clock, in any unit. */
export interface Call {
  readonly client: string;
  readonly invoked: number;
  /** When the reply came, not before `invoked`; absent if there was none. */
  readonly completed: number | undefined;
  readonly request: Bytes;
  /** Absent if and only if `completed` is. */
  readonly reply: Bytes | undefined;
}

/** What calls to an application mean. States and operations are numbers that the model assigns. */
export interface CallModel extends ShownMachine {
  readonly service: string;

  /**
   * The partition and the operation of a call. Nothing if the call changes nothing and its reply is
   * right in every state, or if it has no reply.
   *
   * @throws ImpossibleReply if the reply is wrong in every state.
   */
  read(request: Bytes, reply: Bytes | undefined): PartitionedCall | undefined;

  /**
   * Replaces `read` in a model that needs the times of calls. It also gives the steps that the
   * service may take by itself because of the call, as calls without a reply.
   */
  readTimed?(call: Call): readonly TimedCall[];

  /** What follows from all calls together: further calls that need a place in the order, or a violation. */
  conclude?(): readonly TimedCall[] | Violation;

  /**
   * The partition to which a partition belongs, as the calls that were read since have shown. Absent
   * if each stays on its own.
   */
  partitionOf?(name: string): string;

  /**
   * Why the calls of a partition have no order, if that can be told without a search. It replaces
   * the search and has the same result. If it would need more than the given effort, it is
   * undecided. It counts what it has spent.
   */
  judge?(table: CallTable, effort?: Effort): Objection | 'undecided' | undefined;

  /**
   * Why the calls of different partitions have no order together, although those of each partition
   * have one. It may miss something, but every objection is right.
   */
  judgeTogether?(partitions: ReadonlyMap<string, CallTable>): SharedObjection | undefined;
}

export interface SharedObjection extends Objection {
  /** The partition of the rows. */
  readonly partition: string;
}

export interface PartitionedCall {
  readonly partition: string;
  readonly op: number;
}

export interface TimedCall extends PartitionedCall {
  readonly client: string;
  readonly invoked: number;
  /** Infinity if there was no reply. */
  readonly completed: number;
}

/** Calls of any partitions that contradict each other. They are shown as a partition with the name `about`. */
export interface Violation {
  readonly law: string;
  readonly about: string;
  /** The last one is refused. */
  readonly calls: readonly TimedCall[];
  /** Lines with the expected and the actual value. */
  readonly details?: readonly string[];
}

/** Thrown by a model if a reply is wrong in every state. The message is the sentence that is not true. */
export class ImpossibleReply extends Error {
  override readonly name = 'ImpossibleReply';
  readonly request: string;
  readonly reply: string;

  constructor(law: string, request: string, reply: string) {
    super(law);
    this.request = request;
    this.reply = reply;
  }
}

/** A call whose reply is wrong in every state, with the request and the reply as text. */
export interface ImpossibleCall {
  readonly call: Call;
  readonly request: string;
  readonly reply: string;
  readonly refusal: HistoryViolation;
}

/** The calls of a history. */
export interface HistoryContent {
  readonly model: CallModel;
  /** The names of the clients in the tables. */
  readonly clients: readonly string[];
  readonly partitions: ReadonlyMap<string, CallTable>;
  /** The first such call, if there is one. */
  readonly impossible: ImpossibleCall | undefined;
}

/** The result of a check. */
export type HistoryOutcome =
  | { readonly verdict: 'linearizable' }
  | { readonly verdict: 'refused'; readonly refusal: HistoryViolation }
  /** These partitions could not be decided; all others are linearizable. */
  | { readonly verdict: 'undecided'; readonly partitions: readonly string[] };

export interface HistoryOptions {
  /** How much work is done before a partition counts as undecided. */
  readonly limits?: HistoryLimits;
  /** Formats a time for people, counting from the first call that is shown. */
  readonly showTime?: (time: number) => string;
  /** Called after each partition with the number of calls that have been checked. */
  readonly progress?: (calls: number) => void;
  /** Called from time to time during long searches. If it returns true, they are given up. */
  readonly isOver?: () => boolean;
}

export interface HistoryLimits {
  readonly search: SearchLimits;
  readonly sweep: SweepLimits;
}

const LIMITS: HistoryLimits = {
  search: { patience: 3_000_000, looks: 2_000_000_000 },
  sweep: { configurations: 100_000, looks: 200_000_000 },
};

/** Each partition gets at least this part of the limits, however many there are. */
const LEAST = 1 / 30;

/** The number of looks for each call after which a search counts as endless. */
const LOOKS_A_CALL = 1_000;

const LAW = 'the history is linearizable';

/** Calls of one partition, as columns. */
class Partition implements CallTable {
  readonly client: number[] = [];
  readonly invoked: number[] = [];
  readonly completed: number[] = [];
  readonly op: number[] = [];

  add(client: number, invoked: number, completed: number, op: number): void {
    this.client.push(client);
    this.invoked.push(invoked);
    this.completed.push(completed);
    this.op.push(op);
  }
}

/** A history, to which calls are added in any order, and which is then checked. */
export class History {
  readonly #model: CallModel;
  readonly #partitions = new Map<string, Partition>();
  readonly #clients = new Map<string, number>();
  #calls = 0;
  #unanswered = 0;
  #impossible: ImpossibleCall | undefined;

  constructor(model: CallModel) {
    this.#model = model;
  }

  /** How many calls there are, how many of them were not answered, and of how many clients. */
  get calls(): number {
    return this.#calls;
  }

  get unanswered(): number {
    return this.#unanswered;
  }

  get clients(): number {
    return this.#clients.size;
  }

  get partitions(): number {
    return this.#partitions.size;
  }

  /** The calls, for reports. */
  get content(): HistoryContent {
    const clients = [...this.#clients.keys()];
    return {
      model: this.#model,
      clients,
      partitions: this.#partitions,
      impossible: this.#impossible,
    };
  }

  /** Adds a call. Throws a TypeError if it is answered only half, or before it was made. */
  add(call: Call): void {
    const { invoked, completed = Number.POSITIVE_INFINITY } = call;
    if ((call.completed === undefined) !== (call.reply === undefined)) {
      throw new TypeError('a call has a reply if and only if it was completed');
    }
    if (!(invoked <= completed)) {
      throw new TypeError('a call is not completed before it is invoked');
    }
    this.#calls++;
    if (call.completed === undefined) this.#unanswered++;
    const client = indexOf(this.#clients, call.client);
    try {
      if (this.#model.readTimed !== undefined) {
        for (const each of this.#model.readTimed(call)) this.#place(each);
        return;
      }
      const read = this.#model.read(call.request, call.reply);
      if (read !== undefined)
        this.#partition(read.partition).add(client, invoked, completed, read.op);
    } catch (error) {
      if (!(error instanceof ImpossibleReply)) throw error;
      this.#impossible ??= this.#impossibleCall(call, error);
    }
  }

  #place({ partition, client, invoked, completed, op }: TimedCall): void {
    this.#partition(partition).add(indexOf(this.#clients, client), invoked, completed, op);
  }

  /** Checks all calls. A partition that is refused ends it; one that is undecided does not. */
  check(options: HistoryOptions = {}): HistoryOutcome {
    const outcome = this.#check(options);
    if (outcome.verdict === 'refused') outcome.refusal.history = this;
    return outcome;
  }

  #check(options: HistoryOptions): HistoryOutcome {
    const { progress = () => {} } = options;
    if (this.#impossible !== undefined) {
      return { verdict: 'refused', refusal: this.#impossible.refusal };
    }
    const concluded = this.#model.conclude?.() ?? [];
    if ('law' in concluded) {
      return { verdict: 'refused', refusal: this.#refuseViolation(concluded, options) };
    }
    for (const call of concluded) this.#place(call);
    this.#join();
    let undecided = [...this.#partitions.keys()];
    let checked = 0;
    // First all partitions are tried with little effort, and then the rest shares the limits. A
    // model that judges without a search would only say the same again.
    for (const isLast of this.#model.judge === undefined ? [false, true] : [true]) {
      const left: string[] = [];
      const share = isLast ? Math.max(LEAST, 1 / undecided.length) : LEAST;
      for (const name of undecided) {
        const partition = this.#partitions.get(name) as Partition;
        const outcome = this.#checkPartition(name, partition, options, { share, isLast });
        if (outcome instanceof HistoryViolation) return { verdict: 'refused', refusal: outcome };
        if (outcome === 'undecided') left.push(name);
        if (outcome === 'undecided' && !isLast) continue;
        checked += partition.op.length;
        progress(checked);
      }
      undecided = left;
    }
    const objection = this.#model.judgeTogether?.(this.#partitions);
    if (objection !== undefined) {
      const table = this.#partitions.get(objection.partition) as Partition;
      return { verdict: 'refused', refusal: this.#refuse({ table, ...objection }, options) };
    }
    return undecided.length === 0
      ? { verdict: 'linearizable' }
      : { verdict: 'undecided', partitions: undecided };
  }

  #partition(name: string): Partition {
    let partition = this.#partitions.get(name);
    if (partition === undefined) {
      partition = new Partition();
      this.#partitions.set(name, partition);
    }
    return partition;
  }

  /** Puts the calls of partitions together that belong together. */
  #join(): void {
    const { partitionOf } = this.#model;
    if (partitionOf === undefined) return;
    for (const [name, { client, invoked, completed, op }] of this.#partitions) {
      const whole = partitionOf.call(this.#model, name);
      if (whole === name) continue;
      const joined = this.#partition(whole);
      for (const [row, each] of op.entries()) {
        joined.add(client[row] as number, invoked[row] as number, completed[row] as number, each);
      }
      this.#partitions.delete(name);
    }
  }

  #impossibleCall(call: Call, { request, reply, message }: ImpossibleReply): ImpossibleCall {
    const place = { host: call.client, step: this.#calls - 1, action: request };
    const refusal = new HistoryViolation(place, { failed: message }, [`    answer    ${reply}`]);
    return { call, request, reply, refusal };
  }

  #refuseViolation(
    { law, about, calls, details = [] }: Violation,
    options: HistoryOptions,
  ): HistoryViolation {
    const inOrder = [...new Set(calls)].sort((a, b) => a.invoked - b.invoked);
    this.#partitions.delete(about);
    for (const call of inOrder) this.#place({ ...call, partition: about });
    const [row, rows] = [inOrder.indexOf(calls.at(-1) as TimedCall), [...inOrder.keys()]];
    const table = this.#partition(about);
    const refusal = this.#refuse({ partition: about, table, law, row, rows }, options);
    refusal.story = [...details.map((line) => `    ${line}`), ...refusal.story];
    return refusal;
  }

  #checkPartition(
    name: string,
    partition: Partition,
    options: HistoryOptions,
    { share, isLast }: { readonly share: number; readonly isLast: boolean },
  ): 'linearizable' | 'undecided' | HistoryViolation {
    const { limits = LIMITS } = options;
    const isOver = isLast ? options.isOver : undefined;
    const model = this.#model;
    const refuseAs = (cause: Cause): HistoryViolation =>
      this.#refuse({ partition: name, table: partition, ...cause }, options);
    const judge = model.judge?.bind(model);
    if (judge !== undefined) {
      const objection = judge(partition);
      if (objection === 'undecided') return objection;
      if (objection === undefined) return 'linearizable';
      return refuseAs(firstObjection(partition, model, judge, objection));
    }
    const table = withoutNames(partition, model);
    const timeline = new Timeline(table);
    const refuseAt = (place: number, cause: Contradiction | undefined): HistoryViolation =>
      refuseAs({ law: LAW, row: timeline.rowOfReply(place), ...cause });
    const search = { ...searchLimits(limits.search, share, timeline.calls), isOver };
    const found = findOrder(timeline, model, search);
    if (found.verdict === 'order') return 'linearizable';
    if (found.verdict === 'unsure' && !isLast) return 'undecided';
    const least = { ...searchLimits(limits.search, LEAST, timeline.calls), isOver };
    const { place, verdict } = shortest(timeline, table, model, found, least);
    // Only a history that certainly has no order is worth the effort to say why in a few calls.
    const looks = verdict === 'none' ? undefined : limits.sweep.looks * share;
    const cause = contradiction(table, timeline, model, place, { ...(looks && { looks }), isOver });
    if (cause !== undefined || verdict === 'none') return refuseAt(place, cause);
    const prefix = upTo(timeline, table, model, place);
    const within = { ...limits.sweep, looks: limits.sweep.looks * share, isOver };
    if (sweep(prefix, model, within).verdict === 'none') return refuseAt(place, undefined);
    const swept = sweep(timeline, model, within);
    if (swept.verdict === 'none') return refuseAt(swept.place, undefined);
    if (found.verdict === 'none') return refuseAt(timeline.lastReply, undefined);
    return swept.verdict === 'order' ? 'linearizable' : 'undecided';
  }

  #refuse(
    stuck: Omit<Stuck, 'clients' | 'showTime'>,
    { showTime = String }: HistoryOptions,
  ): HistoryViolation {
    return refuse(this.#model, { ...stuck, clients: [...this.#clients.keys()], showTime });
  }
}

/** A share of the limits of a search, but no more than makes sense for the number of its calls. */
function searchLimits(
  { patience, looks }: SearchLimits,
  share: number,
  calls: number,
): SearchLimits {
  const most = 10 * patience * share + LOOKS_A_CALL * calls;
  return { patience: patience * share, looks: Math.min(looks, most) };
}

/** Checks a history of these calls. */
export function checkHistory(
  model: CallModel,
  calls: Iterable<Call>,
  options?: HistoryOptions,
): HistoryOutcome {
  const history = new History(model);
  for (const call of calls) history.add(call);
  return history.check(options);
}

function indexOf(indices: Map<string, number>, name: string): number {
  const known = indices.get(name);
  if (known !== undefined) return known;
  indices.set(name, indices.size);
  return indices.size - 1;
}

// The first reply that a model refuses. Some models can tell without a search whether calls have an order. This finds
// the earliest reply that is refused, and the fewest calls that show why, because the first objection of a model need
// not be about either.

/** Why calls have no order. */
export interface Objection {
  readonly law: string;
  /** The row of the call whose reply is refused. */
  readonly row: number;
  /** The rows of calls that show it, in the order in which they were made. */
  readonly rows: readonly number[];
}

/** Whether calls have an order. Undecided if it would take more than the given effort. */
type Judge = (table: CallTable, effort?: Effort) => Objection | 'undecided' | undefined;

/** The first reply with which calls have no order, and the fewest calls that show it. */
export function firstObjection(
  table: CallTable,
  machine: Machine,
  judge: Judge,
  found: Objection,
): Cause {
  const timeline = new Timeline(table);
  const replies = [...timeline.events.keys()].filter(
    (place) => (timeline.events[place] as number) < 0,
  );
  let first = found;
  // With the last reply, calls have no order.
  const index = firstIndex(replies.length - 1, (middle) => {
    const objection = judge(partUpTo(timeline, table, machine, replies[middle] as number));
    if (typeof objection !== 'object') return false;
    first = objection;
    return true;
  });
  const place = replies[index] as number;
  const isRefused = (part: CallTable, effort: Effort): boolean =>
    typeof judge(part, effort) === 'object';
  const cause = contradiction(table, timeline, machine, place, { isRefused });
  return { law: first.law, row: timeline.rowOfReply(place), rows: found.rows, ...cause };
}
