/**
 * # Linearizability (B7)
 *
 * A history records the calls that clients made: the request and invocation time of each and, if it was answered, the
 * reply and completion time. A history is *linearizable* if all calls can be put into one order such that
 *
 * - a single machine that handles them in this order returns the same replies, and
 * - a call precedes another if it completed before the other was invoked.
 *
 * The checker knows nothing of servers, messages or states. An unanswered call may have taken effect at any time after
 * its invocation, or never.
 *
 * A model defines the meaning of calls, and puts independent calls in different *partitions*. A history is linearizable
 * if and only if each of its partitions is. For each partition the checker searches for an order. If the search takes
 * too long, it looks for a few calls that contradict each other, and if it finds none, it tracks all orders
 * simultaneously. If there are too many, the result is *undecided*, never "linearizable".
 *
 * Start at `CallHistory`: `add` sorts calls into partitions, and `#checkPartition` decides each one. A partition is a
 * table with one *row* for each call.
 *
 * See Herlihy and Wing, "Linearizability: A Correctness Condition for Concurrent Objects" (1990).
 */

import type { Bytes } from '../../spec/framework/bytes.ts';
import type { Violation } from '../../spec/framework/verdict.ts';
import { firstIndex } from './firstIndex.ts';
import { anonymise } from './linearizing/anonymise.ts';
import { findConflictingReply } from './linearizing/conflictingReply.ts';
import {
  type Contradiction,
  findContradiction,
  type WorkBudget,
} from './linearizing/contradiction.ts';
import {
  type FailedPartition,
  formatCalls,
  type ViolationCause,
  writersFor,
} from './linearizing/formatCalls.ts';
import { greedyOrder } from './linearizing/greedySearch.ts';
import type { PrintableMachine, SequentialMachine } from './linearizing/machine.ts';
import { findOrder, type SearchLimits } from './linearizing/search.ts';
import {
  prefixTable,
  prefixTimeline,
  shortestFailingPrefix,
} from './linearizing/shortestFailingPrefix.ts';
import { type SweepLimits, sweep } from './linearizing/sweep.ts';
import { type CallTable, Timeline } from './linearizing/timeline.ts';
import { BoundaryViolation, type StepLocation } from './violation.ts';

/** A call as its client observed it. All times use the same clock, in any unit. */
export interface HistoryCall<Request = Bytes> {
  readonly client: string;
  readonly invoked: number;
  /** The arrival time of the reply, not before `invoked`; absent if there was no reply. */
  readonly completed: number | undefined;
  readonly request: Request;
  /** Absent if and only if `completed` is. */
  readonly reply: Bytes | undefined;
}

/** The sequential model of an application. It represents states and operations as numbers. */
export interface CallModel<Request = Bytes> extends PrintableMachine {
  readonly service: string;

  /**
   * Whether any reply read so far depends on the state, unlike the acknowledgement of a blind write. If absent, every
   * reply is assumed to.
   */
  readonly hasObservation?: boolean;

  /**
   * Returns the partition and the operation of a call. Returns `undefined` if the call changes nothing, and its reply
   * is either missing or correct in every state.
   *
   * @throws ImpossibleReply if the reply is wrong in every state.
   */
  read(request: Request, reply: Bytes | undefined): PartitionedCall | undefined;

  /**
   * Replaces `read` in a model that needs the times of calls. Also returns, as unanswered calls, the internal steps
   * that the service may take because of the call.
   */
  readTimed?(call: HistoryCall<Request>): readonly TimedCall[];

  /** Called after all calls are read. Returns inferred calls that must also be ordered, or a conflict. */
  conclude?(): readonly TimedCall[] | CallConflict;

  /** Returns the partition into which later calls have merged this one. Absent if partitions are never merged. */
  partitionOf?(name: string): string;

  /**
   * Decides directly whether a partition is linearizable, and returns the violation if not. Replaces the search and has
   * the same result. Deducts its work from the budget, and returns `'undecided'` if that runs out.
   */
  judge?(table: CallTable, budget?: WorkBudget): OrderViolation | 'undecided' | undefined;

  /**
   * Checks constraints across partitions that are each linearizable. It may miss violations, but never reports a false
   * one.
   */
  judgeTogether?(partitions: ReadonlyMap<string, CallTable>): CrossPartitionViolation | undefined;

  /**
   * Explains the violation at one of the calls, if the model knows how. The calls are in order of invocation, and
   * `related` are those that the violation lists.
   */
  diagnose?(
    calls: readonly HistoryCall[],
    violating: HistoryCall,
    cite: Citations,
    related: readonly HistoryCall[],
  ): Diagnosis | undefined;
}

/** Formats the times that a diagnosis refers to. */
export interface Citations {
  start(call: HistoryCall): string;
  end(call: HistoryCall): string;
  time(time: number): string;
}

/** What led to a violation. */
export interface Diagnosis {
  /** A heading, and indented lines. */
  readonly lines: readonly string[];
  /** Set if the rest of the explanation lies between this client and its servers. */
  readonly period?: { readonly client: string; readonly from: number; readonly until: number };
}

export interface CrossPartitionViolation extends OrderViolation {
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

/** Calls from any partitions that contradict each other. They are shown as a partition named `about`. */
export interface CallConflict {
  /** The violated clause. */
  readonly clause: string;
  readonly about: string;
  /** The violation is reported at the last of these. */
  readonly calls: readonly TimedCall[];
  /** Lines with the expected and the actual value. */
  readonly details?: readonly string[];
}

/** Thrown by a model if a reply is wrong in every state. The message is the violated clause. */
export class ImpossibleReply extends Error {
  override readonly name = 'ImpossibleReply';
  readonly request: string;
  readonly reply: string;

  constructor(clauseName: string, request: string, reply: string) {
    super(clauseName);
    this.request = request;
    this.reply = reply;
  }
}

/** Compares names, because the model may have imported another copy of this module. */
const isImpossibleReply = (error: unknown): error is ImpossibleReply =>
  error instanceof Error && error.name === 'ImpossibleReply';

/** B7: the history is not linearizable. */
export class HistoryViolation extends BoundaryViolation {
  readonly boundary = 'B7';
  override readonly name = 'HistoryViolation';
  /**
   * Rows of the partition: the call with the failing reply, a minimal set of calls that cannot be linearized, and the
   * calls that wrote the values they read.
   */
  calls:
    | {
        readonly violating: number;
        readonly unexplained: readonly number[];
        readonly writers: readonly number[];
      }
    | undefined;
  /** The complete history, if all of it was checked. */
  history: CallHistory<unknown> | undefined;

  constructor(location: StepLocation, violation: Violation, details: readonly string[]) {
    super(location, violation);
    this.details = details;
  }
}

/** A call whose reply is wrong in every state, with the request and the reply as text. */
export interface ImpossibleCall {
  readonly call: HistoryCall<unknown>;
  readonly request: string;
  readonly reply: string;
  readonly violation: HistoryViolation;
}

/** The calls of a history. */
export interface HistoryContent {
  readonly model: CallModel<unknown>;
  /** The names of the clients in the tables. */
  readonly clients: readonly string[];
  readonly partitions: ReadonlyMap<string, CallTable>;
  /** The first call with an impossible reply, if any. */
  readonly impossible: ImpossibleCall | undefined;
}

/** The result of a check. */
export type HistoryOutcome =
  | { readonly verdict: 'linearizable' }
  | { readonly verdict: 'refused'; readonly violation: HistoryViolation }
  /** These partitions could not be decided; all others are linearizable. */
  | { readonly verdict: 'undecided'; readonly partitions: readonly string[] };

export interface HistoryOptions {
  /** How much work is done before a partition counts as undecided. */
  readonly limits?: HistoryLimits;
  /** Whether to try a greedy search first, which saves time if few calls of a partition overlap. */
  readonly startsGreedily?: boolean;
  /** Formats a time, relative to the first call that is shown. */
  readonly showTime?: (time: number) => string;
  /** Called after each partition with the number of calls that have been checked. */
  readonly progress?: (calls: number) => void;
  /** Polled during long searches. Returning true aborts them. */
  readonly isOver?: () => boolean;
}

export interface HistoryLimits {
  readonly search: SearchLimits;
  readonly sweep: SweepLimits;
}

/** Work is counted in *visits* to calls. `looks` limits their total, and `stallBudget` those without progress. */
const DEFAULT_LIMITS: HistoryLimits = {
  search: { stallBudget: 3_000_000, looks: 2_000_000_000 },
  sweep: { configurations: 100_000, looks: 200_000_000 },
};

/** Limits for campaigns, which leave a complex history undecided and spend the time on others. */
export const limitsOfVisits = (visits: number): HistoryLimits => ({
  search: { stallBudget: visits / 30, looks: visits },
  sweep: { configurations: visits / 300, looks: visits / 3 },
});

/** Each partition gets at least this fraction of the limits, however many partitions there are. */
const MIN_SHARE = 1 / 30;

/** A search is considered stuck after this many visits per call. */
const VISITS_PER_CALL = 1_000;

const LINEARIZABLE = 'the history is linearizable';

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
export class CallHistory<Request = Bytes> {
  readonly #model: CallModel<Request>;
  readonly #partitions = new Map<string, Partition>();
  readonly #clients = new Map<string, number>();
  #calls = 0;
  #unanswered = 0;
  #impossible: ImpossibleCall | undefined;

  constructor(model: CallModel<Request>) {
    this.#model = model;
  }

  /** The total number of calls, answered or not. */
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

  /**
   * Adds a call. Throws a TypeError if it has only one of `reply` and `completed`, or completes before its invocation.
   */
  add(call: HistoryCall<Request>): void {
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
        for (const each of this.#model.readTimed(call)) this.#addTimedCall(each);
        return;
      }
      const read = this.#model.read(call.request, call.reply);
      if (read !== undefined)
        this.#partition(read.partition).add(client, invoked, completed, read.op);
    } catch (error) {
      if (!isImpossibleReply(error)) throw error;
      this.#impossible ??= this.#impossibleCall(call, error);
    }
  }

  #addTimedCall({ partition, client, invoked, completed, op }: TimedCall): void {
    this.#partition(partition).add(indexOf(this.#clients, client), invoked, completed, op);
  }

  /** Checks all calls. Stops at the first violation, but continues past undecided partitions. */
  check(options: HistoryOptions = {}): HistoryOutcome {
    const outcome = this.#check(options);
    if (outcome.verdict === 'refused') outcome.violation.history = this;
    return outcome;
  }

  #check(options: HistoryOptions): HistoryOutcome {
    const { progress = () => {} } = options;
    if (this.#impossible !== undefined) {
      return { verdict: 'refused', violation: this.#impossible.violation };
    }
    const conclusion = this.#model.conclude?.() ?? [];
    if ('clause' in conclusion) {
      return { verdict: 'refused', violation: this.#conflictViolation(conclusion, options) };
    }
    for (const call of conclusion) this.#addTimedCall(call);
    this.#mergePartitions();
    let undecided = [...this.#partitions.keys()];
    let checked = 0;
    // The first pass tries every partition with a small budget; in the second, the undecided ones share the limits. A
    // direct check needs only one pass, because it would return the same result again.
    for (const isLast of this.#model.judge === undefined ? [false, true] : [true]) {
      const remaining: string[] = [];
      const share = isLast ? Math.max(MIN_SHARE, 1 / undecided.length) : MIN_SHARE;
      for (const name of undecided) {
        const partition = this.#partitions.get(name) as Partition;
        const outcome = this.#checkPartition(name, partition, options, { share, isLast });
        if (outcome instanceof HistoryViolation) return { verdict: 'refused', violation: outcome };
        if (outcome === 'undecided') remaining.push(name);
        if (outcome === 'undecided' && !isLast) continue;
        checked += partition.op.length;
        progress(checked);
      }
      undecided = remaining;
    }
    const orderViolation = this.#model.judgeTogether?.(this.#partitions);
    if (orderViolation !== undefined) {
      const table = this.#partitions.get(orderViolation.partition) as Partition;
      return {
        verdict: 'refused',
        violation: this.#violation({ table, ...orderViolation }, options),
      };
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

  /** Merges partitions according to the model's `partitionOf`. */
  #mergePartitions(): void {
    const { partitionOf } = this.#model;
    if (partitionOf === undefined) return;
    for (const [name, { client, invoked, completed, op }] of this.#partitions) {
      const target = partitionOf.call(this.#model, name);
      if (target === name) continue;
      const merged = this.#partition(target);
      for (const [row, operation] of op.entries()) {
        merged.add(
          client[row] as number,
          invoked[row] as number,
          completed[row] as number,
          operation,
        );
      }
      this.#partitions.delete(name);
    }
  }

  #impossibleCall(
    call: HistoryCall<Request>,
    { request, reply, message }: ImpossibleReply,
  ): ImpossibleCall {
    const location = { host: call.client, step: this.#calls - 1, action: request };
    const violation = new HistoryViolation(location, { failed: message }, [
      `    answer    ${reply}`,
    ]);
    return { call, request, reply, violation };
  }

  #conflictViolation(
    { clause: clauseName, about, calls, details = [] }: CallConflict,
    options: HistoryOptions,
  ): HistoryViolation {
    const sorted = [...new Set(calls)].sort((a, b) => a.invoked - b.invoked);
    // Reports show rows of one partition, so `about` becomes a partition with only the conflicting calls.
    this.#partitions.delete(about);
    for (const call of sorted) this.#addTimedCall({ ...call, partition: about });
    const row = sorted.indexOf(calls.at(-1) as TimedCall);
    const rows = [...sorted.keys()];
    const table = this.#partition(about);
    const violation = this.#violation(
      { partition: about, table, clause: clauseName, row, rows },
      options,
    );
    violation.details = [...details.map((line) => `    ${line}`), ...violation.details];
    return violation;
  }

  #checkPartition(
    name: string,
    partition: Partition,
    options: HistoryOptions,
    { share, isLast }: { readonly share: number; readonly isLast: boolean },
  ): 'linearizable' | 'undecided' | HistoryViolation {
    const { limits = DEFAULT_LIMITS } = options;
    const isOver = isLast ? options.isOver : undefined;
    const model = this.#model;
    const violationFor = (cause: ViolationCause): HistoryViolation =>
      this.#violation({ partition: name, table: partition, ...cause }, options);
    const directCheck = model.judge?.bind(model);
    if (directCheck !== undefined) {
      const orderViolation = directCheck(partition);
      if (orderViolation === 'undecided') return orderViolation;
      if (orderViolation === undefined) return 'linearizable';
      return violationFor(earliestViolation(partition, model, directCheck, orderViolation));
    }
    if (options.startsGreedily && !isLast && greedyOrder(new Timeline(partition), model).order)
      return 'linearizable';
    // 1. Search depth first. The verdict is `order` (found), `none` (there is none) or `unsure` (a limit was reached).
    // `anonymise` maps interchangeable unanswered calls to one operation, so that the search does not try each.
    const table = anonymise(partition, model);
    const timeline = new Timeline(table);
    const violationAt = (position: number, cause: Contradiction | undefined): HistoryViolation =>
      violationFor({ clause: LINEARIZABLE, row: timeline.rowOfReply(position), ...cause });
    const search = { isOver, ...searchLimits(limits.search, share, timeline.calls) };
    const searchResult = findOrder(timeline, model, search);
    if (searchResult.verdict === 'order') return 'linearizable';
    if (searchResult.verdict === 'unsure' && !isLast) return 'undecided';
    // 2. Find the first reply up to which no order is found, and look for a few calls that contradict each other there.
    const minLimits = { ...searchLimits(limits.search, MIN_SHARE, timeline.calls), isOver };
    const { place: position, verdict } = shortestFailingPrefix(
      timeline,
      table,
      model,
      searchResult,
      minLimits,
    );
    // If the prefix certainly has no order, `findContradiction` gets its full default budget; otherwise only a share.
    const visits = verdict === 'none' ? undefined : limits.sweep.looks * share;
    const cause = findContradiction(table, timeline, model, position, {
      ...(visits && { looks: visits }),
      isOver,
    });
    if (cause !== undefined || verdict === 'none') return violationAt(position, cause);
    // 3. Sweep, which tracks all orders simultaneously: first up to that reply, then over the whole partition.
    const prefix = prefixTimeline(timeline, table, model, position);
    const sweepLimits = { ...limits.sweep, looks: limits.sweep.looks * share, isOver };
    if (sweep(prefix, model, sweepLimits).verdict === 'none')
      return violationAt(position, undefined);
    const sweepResult = sweep(timeline, model, sweepLimits);
    if (sweepResult.verdict === 'none') return violationAt(sweepResult.place, undefined);
    // Step 1 has refuted the partition, but steps 2 and 3 could not locate the failing reply.
    if (searchResult.verdict === 'none') return violationAt(timeline.lastReply, undefined);
    return sweepResult.verdict === 'order' ? 'linearizable' : 'undecided';
  }

  #violation(
    failure: Omit<FailedPartition, 'clients' | 'showTime'>,
    { showTime = String }: HistoryOptions,
  ): HistoryViolation {
    return buildViolation(this.#model, {
      ...failure,
      clients: [...this.#clients.keys()],
      showTime,
    });
  }
}

export function buildViolation(
  machine: PrintableMachine,
  failure: FailedPartition,
): HistoryViolation {
  const { table, clients, partition, clause: clauseName, row, rows = [] } = failure;
  const op = table.op[row] as number;
  const completed = table.completed[row] as number;
  const answered = table.completed.filter((time) => time < completed).length;
  const writers = writersFor(machine, table, rows);
  const violation = new HistoryViolation(
    {
      host: clients[table.client[row] as number] as string,
      step: answered,
      action: machine.showRequest(op),
      about: partition,
    },
    { failed: clauseName },
    [
      `    answer    ${machine.showReply(op)}`,
      `    before    ${answered === 1 ? '1 other call was' : `${answered} other calls were`} answered here`,
      ...formatCalls(machine, failure, writers),
    ],
  );
  violation.calls = { violating: row, unexplained: rows.length > 0 ? rows : [row], writers };
  return violation;
}

/** Scales the stall budget by `share`. Caps all visits at ten times the result, plus an allowance for each call. */
function searchLimits(
  { stallBudget, looks: visits }: SearchLimits,
  share: number,
  calls: number,
): SearchLimits {
  const maxVisits = 10 * stallBudget * share + VISITS_PER_CALL * calls;
  return { stallBudget: stallBudget * share, looks: Math.min(visits, maxVisits) };
}

/** Checks a history of these calls. */
export function checkHistory(
  model: CallModel,
  calls: Iterable<HistoryCall>,
  options?: HistoryOptions,
): HistoryOutcome {
  const history = new CallHistory(model);
  for (const call of calls) history.add(call);
  return history.check(options);
}

function indexOf(indices: Map<string, number>, name: string): number {
  const known = indices.get(name);
  if (known !== undefined) return known;
  indices.set(name, indices.size);
  return indices.size - 1;
}

// Some models decide linearizability without a search. The violation that such a model reports need not be the earliest
// or the smallest, so the code below finds the earliest failing reply and the fewest calls that explain it.

/** The reason why calls are not linearizable. */
export interface OrderViolation {
  /** The violated clause. */
  readonly clause: string;
  /** The row of the call with the failing reply. */
  readonly row: number;
  /** The rows of the calls that demonstrate the violation, in invocation order. */
  readonly rows: readonly number[];
}

/** Decides linearizability without a search. Returns `'undecided'` if the budget runs out. */
type DirectCheck = (
  table: CallTable,
  budget?: WorkBudget,
) => OrderViolation | 'undecided' | undefined;

/** Finds the first reply that makes the history non-linearizable, and the fewest calls that demonstrate it. */
export function earliestViolation(
  table: CallTable,
  machine: SequentialMachine,
  directCheck: DirectCheck,
  reported: OrderViolation,
): ViolationCause {
  const timeline = new Timeline(table);
  // Replies are the negative events.
  const replies = [...timeline.events.keys()].filter(
    (position) => (timeline.events[position] as number) < 0,
  );
  let first = reported;
  // Binary search for the shortest failing prefix; the one up to the last reply is known to fail. Only an object is a
  // violation, so an undecided prefix counts as passing.
  const index = firstIndex(replies.length - 1, (middle) => {
    const orderViolation = directCheck(
      prefixTable(timeline, table, machine, replies[middle] as number),
    );
    if (typeof orderViolation !== 'object') return false;
    first = orderViolation;
    return true;
  });
  const position = replies[index] as number;
  const hasNoOrder = (part: CallTable, budget: WorkBudget): boolean =>
    typeof directCheck(part, budget) === 'object';
  const cause =
    findContradiction(table, timeline, machine, position, { hasNoOrder })
    ?? (reported.rows.length === 0
      ? findConflictingReply(table, timeline, machine, position)
      : undefined);
  // The evidence is a minimal contradiction, or else the model's own rows, or else an earlier reply that conflicts.
  return {
    clause: first.clause,
    row: timeline.rowOfReply(position),
    rows: reported.rows,
    ...cause,
  };
}
