/**
 * # The history of a replicated service
 *
 * The batches of all chosen operations from operation 0 up to the first that is not chosen, and the state of the
 * service after them. Earlier states can be queried too, because replicas execute operations some time after they are
 * chosen, each at its own pace. The *log* is the specification's `executed`, with one *row* for each request that took
 * effect. A *fold* is the `ExecutionState` after some batches.
 */

import type { Ballot } from '../../protocol/rsl/ballot.ts';
import type { Batch, MemberConfiguration, Operation, Vote } from '../../protocol/rsl/messages.ts';
import { type Application, type AppState, MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import { Log } from '../../spec/framework/log.ts';
import { clause, forAll, type Verdict } from '../../spec/framework/verdict.ts';
import { isTracked } from '../../spec/replication/seqnos.ts';
import type { ExecutedRequest, ReplyOrLength } from '../../spec/replication/service.ts';
import * as service from '../../spec/replication/service.ts';
import {
  applyCommand,
  initialConfiguration,
  type MembershipRules,
  parseCommand,
  validateCommand,
} from './members.ts';
import { highest, LOWEST_BALLOT } from './values.ts';

/** The last `RECENT_STATES` states are cached, and one in every `SNAPSHOT_INTERVAL` of the earlier ones. */
const RECENT_STATES = 256;
const SNAPSHOT_INTERVAL = 1024;

type Row = service.ExecutedRequest;

export class RslHistory {
  readonly #execution: ExecutionOptions;
  #state: service.State;
  /** The first operation that is not forgotten, and the batches from there on. */
  #first: Operation = 0;
  #batches: Log<Batch>;
  /** How many requests had taken effect before each operation. */
  #rowsBefore: number[] = [];
  /** For each operation, the lowest ballot in which it was chosen. */
  #ballots: Ballot[];
  /** For each operation, the highest of `#ballots` before it. */
  #reflected: Ballot[];
  /** The state after all operations. */
  #head: ExecutionState;
  /** Cached states, each under the first operation that it has not executed. */
  #states: Map<Operation, ExecutionState>;
  /** For each row of the log, the index of the previous row of the same client, or −1. */
  #previous: Log<number>;
  /** The index of each client's last row. */
  #last: Map<EndPoint, number>;
  /** Replies to administrators. They are not in the log. */
  #administratorReplies: Log<service.ExecutedRequest>;
  /** All configurations of members; empty if replicas are fixed. */
  #configurations: readonly MemberConfiguration[];

  constructor(execution: ExecutionOptions, servers: ReadonlySet<EndPoint>) {
    this.#execution = execution;
    this.#head = initialState(execution);
    this.#state = { servers, app: this.#head.app, executed: Log.of() };
    this.#batches = Log.of();
    this.#ballots = [];
    this.#reflected = [LOWEST_BALLOT];
    this.#states = new Map([[0, this.#head]]);
    this.#previous = Log.of();
    this.#last = new Map();
    this.#administratorReplies = Log.of();
    this.#configurations = this.#head.configurations ?? [];
  }

  /** A copy that changes independently. */
  copy(): RslHistory {
    const copy = this.emptyCopy();
    copy.#state = this.#state;
    copy.#first = this.#first;
    copy.#batches = this.#batches;
    copy.#rowsBefore = this.#rowsBefore.slice();
    copy.#ballots = this.#ballots.slice();
    copy.#reflected = this.#reflected.slice();
    copy.#head = this.#head;
    copy.#states = new Map(this.#states);
    copy.#previous = this.#previous;
    copy.#last = new Map(this.#last);
    copy.#administratorReplies = this.#administratorReplies;
    copy.#configurations = this.#configurations;
    return copy;
  }

  /** The history of the same service before anything was chosen. */
  emptyCopy(): RslHistory {
    return new RslHistory(this.#execution, this.#state.servers);
  }

  /** The number of operations, including forgotten ones. */
  get length(): number {
    return this.#first + this.#batches.length;
  }

  /** The service's state; the same object as long as nothing takes effect. */
  get state(): service.State {
    return this.#state;
  }

  /** The administrators' commands that have taken effect, with their replies. */
  get commands(): Log<ExecutedRequest> {
    return this.#administratorReplies;
  }

  /**
   * The lower bound of a replica's `maxBallotReflected` once it has executed all operations before this one. Returns
   * `undefined` unless all of them are chosen.
   */
  reflectedBefore(operation: Operation): Ballot | undefined {
    return this.#reflected[operation];
  }

  /** Appends and executes the next chosen operation. */
  append({ ballot, batch }: Vote): void {
    const { fold, rows, answers } = executeBatch(this.#head, batch, this.#execution, this.length);
    this.#head = fold;
    for (const answer of answers)
      this.#administratorReplies = this.#administratorReplies.append(answer);
    const { configurations = [] } = fold;
    const lastNumber = this.#configurations.at(-1)?.number ?? -1;
    const changed = configurations.filter(({ number }) => number > lastNumber);
    if (changed.length > 0) this.#configurations = [...this.#configurations, ...changed];
    this.#rowsBefore.push(this.#state.executed.length);
    this.#batches = this.#batches.append(batch);
    this.#ballots.push(ballot);
    this.#reflected.push(highest(this.#reflected.at(-1) ?? LOWEST_BALLOT, ballot));
    if (rows.length > 0) this.#execute(rows);
    this.#cacheState(this.length, fold);
  }

  /** Records that an operation was also chosen in a lower ballot. */
  lowerBallot(operation: Operation, ballot: Ballot): void {
    this.#ballots[operation] = ballot;
    for (let index = operation; index < this.length; index++) {
      const before = this.#reflected[index] ?? LOWEST_BALLOT;
      this.#reflected[index + 1] = highest(before, this.#ballots[index] ?? LOWEST_BALLOT);
    }
  }

  /**
   * Forgets the operations before this one. No replica has an older state, so only each client's last reply from those
   * operations can be sent again.
   */
  forget(before: Operation): void {
    const fold = this.stateBefore(before);
    if (fold === undefined || before <= this.#first) return;
    this.#batches = Log.from(this.#batches.from(before - this.#first));
    this.#ballots.fill(LOWEST_BALLOT, this.#first, before);
    this.#first = before;
    this.#states.set(before, fold);
    for (const operation of this.#states.keys()) {
      if (operation < before) this.#states.delete(operation);
    }
    this.#compactRows(this.#rowsBefore[before] ?? this.#state.executed.length);
  }

  /** Replaces each of the first `count` rows with its client's last row among them. */
  #compactRows(count: number): void {
    const { executed } = this.#state;
    const last = new Map<EndPoint, Row>();
    for (let row = count - 1; row >= 0; row--) {
      const found = executed.at(row) as Row;
      if (!last.has(found.client)) last.set(found.client, found);
    }
    const compacted = function* (): Generator<Row> {
      for (const row of executed) yield rowIndex++ < count ? (last.get(row.client) ?? row) : row;
    };
    let rowIndex = 0;
    this.#state = { ...this.#state, executed: Log.from(compacted()) };
    const previous = [...this.#previous];
    this.#previous = Log.from(previous.fill(-1, 0, count));
  }

  /**
   * The state after all operations before this one. Returns `undefined` if it is forgotten, or if not all of them are
   * chosen.
   */
  stateBefore(operation: Operation): ExecutionState | undefined {
    if (operation > this.length || operation < this.#first) return undefined;
    let from = operation;
    while (from > 0 && !this.#states.has(from)) from--;
    let fold = this.#states.get(from);
    for (let index = from; index < operation && fold !== undefined; index++) {
      fold = executeBatch(
        fold,
        this.#batches.at(index - this.#first) ?? [],
        this.#execution,
        index,
      ).fold;
    }
    return fold;
  }

  /**
   * Returns the rule for membership commands that a replica has violated, if that explains its state after an
   * operation.
   */
  commandViolationIn(
    operation: Operation,
    actual: Omit<ExecutionState, 'app' | 'forgotten'>,
  ): Verdict {
    const { changes } = this.#execution;
    const before = this.stateBefore(operation)?.configurations?.at(-1);
    const expected = this.stateBefore(operation + 1);
    if (changes === undefined || before === undefined || expected === undefined) return undefined;
    const [members, expectedMembers] = [actual, expected].map((fold) =>
      fold.configurations?.at(-1),
    );
    return forAll(this.#batches.at(operation - this.#first) ?? [], (request) => {
      const command = parseCommand(request, { ...changes, administrators: [request.client] });
      if (command === undefined) return undefined;
      const isAccepted =
        members?.number !== expectedMembers?.number
        && equal([members?.voters, members?.learners], [command.voters, command.learners]);
      if (changes.administrators.includes(request.client)) {
        return isAccepted ? validateCommand(before, operation, command, changes) : undefined;
      }
      const { reply } = applyCommand([before], operation, command, changes);
      const hasReply = ({ latest }: typeof actual) => latest.get(request.client)?.reply === reply;
      const wasApplied = isAccepted || (hasReply(actual) && !hasReply(expected));
      return clause('only administrators give orders', !wasApplied);
    });
  }

  /** Returns the log index of a reply to a client, or `undefined`. */
  positionOf(client: EndPoint, seqno: number, reply: service.ReplyOrLength): number | undefined {
    const { executed } = this.#state;
    let position = this.#last.get(client) ?? -1;
    while (position >= 0) {
      const row = executed.at(position);
      if (row?.seqno === seqno && service.matchesReply(reply, row.reply)) return position;
      position = this.#previous.at(position) ?? -1;
    }
    return undefined;
  }

  /** Whether an administrator got this reply. */
  hasRepliedToAdministrator(
    client: EndPoint,
    seqno: number,
    reply: service.ReplyOrLength,
  ): boolean {
    const matches = (answer: service.ExecutedRequest): boolean =>
      answer.client === client
      && answer.seqno === seqno
      && service.matchesReply(reply, answer.reply);
    return this.#administratorReplies.findLast(matches) !== undefined;
  }

  /** Whether a client or an administrator got this reply. */
  hasReplied(client: EndPoint, seqno: number, reply: service.ReplyOrLength): boolean {
    return (
      this.positionOf(client, seqno, reply) !== undefined
      || this.hasRepliedToAdministrator(client, seqno, reply)
    );
  }

  /** The members that vote on an operation, or `undefined` while they may still change. */
  configurationOf(operation: Operation): MemberConfiguration | undefined {
    const { changes } = this.#execution;
    if (changes === undefined || operation >= this.length + changes.window) return undefined;
    return this.#configurations.findLast(({ from }) => from <= operation);
  }

  #execute(rows: readonly service.ExecutedRequest[]): void {
    let { executed } = this.#state;
    for (const row of rows) {
      this.#previous = this.#previous.append(this.#last.get(row.client) ?? -1);
      this.#last.set(row.client, executed.length);
      executed = executed.append(row);
    }
    this.#state = { servers: this.#state.servers, app: this.#head.app, executed };
  }

  #cacheState(operation: Operation, fold: ExecutionState): void {
    this.#states.set(operation, fold);
    const old = operation - RECENT_STATES;
    // The first state is always kept, because later ones are recomputed from it.
    if (old > this.#first && old % SNAPSHOT_INTERVAL !== 0) this.#states.delete(old);
  }
}

// The checker's executor. It runs the application over chosen batches, as the specification does, and caches the latest
// reply to each client. It is written independently of the protocol's executor, so that the two can be compared. A
// request of a cached client takes effect only if its sequence number is higher than that of the client's last one.
// Only the most recently served clients are cached, and long replies are reduced to their lengths. A tracked request
// of any other client takes effect only if its number is higher than all that were evicted.

/** The latest reply to a client, and the sequence number of its request. */
interface LatestReply {
  readonly seqno: number;
  readonly reply: ReplyOrLength;
}

/** The state after some batches. */
export interface ExecutionState {
  readonly app: AppState;
  /** The latest reply to each cached client, oldest first. Empty if requests are not deduplicated. */
  readonly latest: ReadonlyMap<EndPoint, LatestReply>;
  /** The highest tracked sequence number of an evicted client, or 0. */
  readonly forgotten: number;
  /** The latest configurations of members; absent if replicas are fixed. */
  readonly configurations?: readonly MemberConfiguration[] | undefined;
}

/** The state after one more batch, and which of its requests took effect. */
export interface BatchExecutionResult {
  readonly fold: ExecutionState;
  readonly rows: readonly ExecutedRequest[];
  /** Replies to administrators' commands. They are not in the service's log. */
  readonly answers: readonly ExecutedRequest[];
}

export interface ExecutionOptions {
  readonly application: Application;
  /** The number of clients in the reply cache; `undefined` if requests are not deduplicated. */
  readonly sessions: number | undefined;
  /** The capacity of the reply cache in bytes. */
  readonly replyBytes: number;
  /** How members may change; absent if replicas are fixed. */
  readonly changes?: MembershipRules | undefined;
}

export const initialState = ({ application, changes }: ExecutionOptions): ExecutionState => ({
  app: application.initial,
  latest: new Map(),
  forgotten: 0,
  ...(changes && { configurations: [initialConfiguration(changes)] }),
});

const EMPTY: readonly never[] = [];

/** Runs the batch of an operation. */
export function executeBatch(
  fold: ExecutionState,
  batch: Batch,
  execution: ExecutionOptions,
  operation: Operation,
): BatchExecutionResult {
  const { application, changes, sessions } = execution;
  const latest = sessions === undefined ? undefined : new Map(fold.latest);
  const rows: ExecutedRequest[] = [];
  const answers: ExecutedRequest[] = [];
  let { app, configurations, forgotten } = fold;
  for (const clientRequest of batch) {
    const { client, seqno, request } = clientRequest;
    const last = latest?.get(client);
    if (last !== undefined && last.seqno >= seqno) continue;
    const isKnown = last !== undefined && isTracked(last.seqno);
    if (!isKnown && isTracked(seqno) && seqno <= forgotten) continue;
    const command = changes && parseCommand(clientRequest, changes);
    let row: ExecutedRequest;
    if (changes === undefined || configurations === undefined || command === undefined) {
      const result = application.handle(app, request);
      app = result.state;
      row = { client, seqno, request, reply: result.reply };
      rows.push(row);
    } else {
      const outcome = applyCommand(configurations, operation, command, changes);
      configurations = outcome.configurations;
      row = { client, seqno, request, reply: outcome.reply };
      answers.push(row);
    }
    const evicted = latest && cacheReply(latest, row, app, execution);
    if (evicted !== undefined && isTracked(evicted)) forgotten = Math.max(forgotten, evicted);
  }
  if (rows.length + answers.length === 0) return { fold, rows: EMPTY, answers: EMPTY };
  const membership = configurations && { configurations };
  return { fold: { app, latest: latest ?? fold.latest, forgotten, ...membership }, rows, answers };
}

/** Returns the sequence number of the evicted reply, if there is one. */
function cacheReply(
  latest: Map<EndPoint, LatestReply>,
  { client, seqno, reply }: ExecutedRequest,
  app: AppState,
  { application, sessions = 0, replyBytes }: ExecutionOptions,
): number | undefined {
  let evicted: number | undefined;
  latest.delete(client);
  if (latest.size >= sessions && latest.size >= (application.minCachedReplies?.(app) ?? 0)) {
    for (const [oldest, cached] of latest) {
      latest.delete(oldest);
      evicted = cached.seqno;
      break;
    }
  }
  const isKept = reply.length <= Math.min(replyBytes, MAX_REPLY_BYTES);
  latest.set(client, { seqno, reply: isKept ? reply : reply.length });
  if (isKept) evictReplies(latest, replyBytes);
  return evicted;
}

/** Keeps only the lengths of the oldest replies, until the rest fits. */
function evictReplies(latest: Map<EndPoint, LatestReply>, replyBytes: number): void {
  let excess = -replyBytes;
  for (const { reply } of latest.values()) if (typeof reply !== 'number') excess += reply.length;
  if (excess <= 0) return;
  for (const [client, { seqno, reply }] of latest) {
    if (typeof reply === 'number') continue;
    latest.set(client, { seqno, reply: reply.length });
    excess -= reply.length;
    if (excess <= 0) return;
  }
}
