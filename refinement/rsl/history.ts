/**
 * # The history of a replicated service
 *
 * The batches of all chosen operations from operation 0 up to the first that is not chosen, and the state of the
 * service after them. The state after fewer operations can be asked, too, because replicas execute operations later
 * than they are chosen, each at its own pace.
 */

import type { Ballot } from '../../protocol/rsl/ballot.ts';
import type { MemberConfiguration } from '../../protocol/rsl/membership.ts';
import type { Batch, Operation, Vote } from '../../protocol/rsl/messages.ts';
import { type Application, type AppState, MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import { Log } from '../../spec/framework/log.ts';
import { clause, forAll, type Verdict } from '../../spec/framework/verdict.ts';
import type { ExecutedRequest, ReplyOrLength } from '../../spec/replication/service.ts';
import * as service from '../../spec/replication/service.ts';
import { beginningWith, type Changes, mayBeAccepted, obeyed, orderOf } from './members.ts';
import { highest, LOWEST } from './values.ts';

/** The last `RECENT` states are kept, and one in `SELDOM` of the earlier ones. */
const RECENT = 256;
const SELDOM = 1024;

type Row = service.ExecutedRequest;

export class History {
  readonly #execution: Execution;
  #state: service.State;
  /** The first operation whose batch is known, and that batch and all later ones. */
  #first: Operation = 0;
  #batches: Log<Batch>;
  /** How many requests had taken effect before each operation. */
  #rows: number[] = [];
  /** For each operation, the ballot in which it was chosen, and the highest ballot before it. */
  #ballots: Ballot[];
  #reflected: Ballot[];
  #head: Fold;
  #folds: Map<Operation, Fold>;
  /**
   * For each row of the log, the previous row of the same client, or −1; and the last row of each
   * client.
   */
  #previous: Log<number>;
  #last: Map<EndPoint, number>;
  /** Replies to administrators. They are not in the log. */
  #answers: Log<service.ExecutedRequest>;
  /** All configurations of members; empty if replicas are fixed. */
  #configurations: readonly MemberConfiguration[];

  constructor(execution: Execution, servers: ReadonlySet<EndPoint>) {
    this.#execution = execution;
    this.#head = beginningOf(execution);
    this.#state = { servers, app: this.#head.app, executed: Log.of() };
    this.#batches = Log.of();
    this.#ballots = [];
    this.#reflected = [LOWEST];
    this.#folds = new Map([[0, this.#head]]);
    this.#previous = Log.of();
    this.#last = new Map();
    this.#answers = Log.of();
    this.#configurations = this.#head.configurations ?? [];
  }

  /** A copy that changes independently. */
  copy(): History {
    const copy = this.fresh();
    copy.#state = this.#state;
    copy.#first = this.#first;
    copy.#batches = this.#batches;
    copy.#rows = this.#rows.slice();
    copy.#ballots = this.#ballots.slice();
    copy.#reflected = this.#reflected.slice();
    copy.#head = this.#head;
    copy.#folds = new Map(this.#folds);
    copy.#previous = this.#previous;
    copy.#last = new Map(this.#last);
    copy.#answers = this.#answers;
    copy.#configurations = this.#configurations;
    return copy;
  }

  /** The history of the same service before anything was chosen. */
  fresh(): History {
    return new History(this.#execution, this.#state.servers);
  }

  /** How many operations it has. */
  get length(): number {
    return this.#first + this.#batches.length;
  }

  /** The service's state; the same object as long as nothing takes effect. */
  get state(): service.State {
    return this.#state;
  }

  /**
   * The lowest ballot that a replica may reflect after it has executed all operations before this
   * one; nothing if not all of them are chosen.
   */
  reflectedBefore(operation: Operation): Ballot | undefined {
    return this.#reflected[operation];
  }

  /** The next operation was chosen. */
  append({ ballot, batch }: Vote): void {
    const { fold, rows, answers } = executeBatch(this.#head, batch, this.#execution, this.length);
    this.#head = fold;
    for (const answer of answers) this.#answers = this.#answers.append(answer);
    const { configurations = [] } = fold;
    const known = this.#configurations.at(-1)?.number ?? -1;
    const changed = configurations.filter(({ number }) => number > known);
    if (changed.length > 0) this.#configurations = [...this.#configurations, ...changed];
    this.#rows.push(this.#state.executed.length);
    this.#batches = this.#batches.append(batch);
    this.#ballots.push(ballot);
    this.#reflected.push(highest(this.#reflected.at(-1) ?? LOWEST, ballot));
    if (rows.length > 0) this.#execute(rows);
    this.#keep(this.length, fold);
  }

  /** An operation was chosen in a lower ballot as well. */
  lower(operation: Operation, ballot: Ballot): void {
    this.#ballots[operation] = ballot;
    for (let at = operation; at < this.length; at++) {
      const before = this.#reflected[at] ?? LOWEST;
      this.#reflected[at + 1] = highest(before, this.#ballots[at] ?? LOWEST);
    }
  }

  /**
   * Forgets the operations before this one. No replica has a state from before it, so of each client only the last
   * reply from then can be sent again.
   */
  forget(before: Operation): void {
    const fold = this.foldBefore(before);
    if (fold === undefined || before <= this.#first) return;
    this.#batches = Log.from(this.#batches.from(before - this.#first));
    this.#ballots.fill(LOWEST, this.#first, before);
    this.#first = before;
    this.#folds.set(before, fold);
    for (const operation of this.#folds.keys()) {
      if (operation < before) this.#folds.delete(operation);
    }
    this.#thin(this.#rows[before] ?? this.#state.executed.length);
  }

  /** Replaces each of the first rows by the last one of the same client among them. */
  #thin(count: number): void {
    const { executed } = this.#state;
    const last = new Map<EndPoint, Row>();
    for (let row = count - 1; row >= 0; row--) {
      const found = executed.at(row) as Row;
      if (!last.has(found.client)) last.set(found.client, found);
    }
    const thinned = function* (): Generator<Row> {
      for (const row of executed) yield thinnedRows++ < count ? (last.get(row.client) ?? row) : row;
    };
    let thinnedRows = 0;
    this.#state = { ...this.#state, executed: Log.from(thinned()) };
    const previous = [...this.#previous];
    this.#previous = Log.from(previous.fill(-1, 0, count));
  }

  /** The state after all operations before this one; nothing if not all of them are chosen, or if it is forgotten. */
  foldBefore(operation: Operation): Fold | undefined {
    if (operation > this.length || operation < this.#first) return undefined;
    let from = operation;
    while (from > 0 && !this.#folds.has(from)) from--;
    let fold = this.#folds.get(from);
    for (let at = from; at < operation && fold !== undefined; at++) {
      fold = executeBatch(fold, this.#batches.at(at - this.#first) ?? [], this.#execution, at).fold;
    }
    return fold;
  }

  /** The rule about orders that a replica has broken, if that explains its state after an operation. */
  wrongOrderIn(operation: Operation, actual: Omit<Fold, 'app'>): Verdict {
    const { changes } = this.#execution;
    const before = this.foldBefore(operation)?.configurations?.at(-1);
    const expected = this.foldBefore(operation + 1);
    if (changes === undefined || before === undefined || expected === undefined) return undefined;
    const [members, right] = [actual, expected].map((fold) => fold.configurations?.at(-1));
    return forAll(this.#batches.at(operation - this.#first) ?? [], (request) => {
      const order = orderOf(request, { ...changes, administrators: [request.client] });
      if (order === undefined) return undefined;
      const isAccepted =
        members?.number !== right?.number
        && equal([members?.voters, members?.learners], [order.voters, order.learners]);
      if (changes.administrators.includes(request.client)) {
        return isAccepted ? mayBeAccepted(before, operation, order, changes) : undefined;
      }
      const { reply } = obeyed([before], operation, order, changes);
      const has = ({ latest }: typeof actual) => latest.get(request.client)?.reply === reply;
      const isObeyed = isAccepted || (has(actual) && !has(expected));
      return clause('only administrators give orders', !isObeyed);
    });
  }

  /** The index in the log of a reply to a client; nothing if it is not there. */
  positionOf(client: EndPoint, seqno: number, told: service.ReplyOrLength): number | undefined {
    const { executed } = this.#state;
    let position = this.#last.get(client) ?? -1;
    while (position >= 0) {
      const row = executed.at(position);
      if (row?.seqno === seqno && service.matchesReply(told, row.reply)) return position;
      position = this.#previous.at(position) ?? -1;
    }
    return undefined;
  }

  /** Whether an administrator got this reply. */
  hasAnswered(client: EndPoint, seqno: number, told: service.ReplyOrLength): boolean {
    const isThis = (answer: service.ExecutedRequest): boolean =>
      answer.client === client
      && answer.seqno === seqno
      && service.matchesReply(told, answer.reply);
    return this.#answers.findLast(isThis) !== undefined;
  }

  /** Whether a client or an administrator got this reply. */
  hasReplied(client: EndPoint, seqno: number, told: service.ReplyOrLength): boolean {
    return (
      this.positionOf(client, seqno, told) !== undefined || this.hasAnswered(client, seqno, told)
    );
  }

  /** The members that vote on an operation; nothing while they may still change. */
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

  #keep(operation: Operation, fold: Fold): void {
    this.#folds.set(operation, fold);
    const old = operation - RECENT;
    // All states after the first one follow from it.
    if (old > this.#first && old % SELDOM !== 0) this.#folds.delete(old);
  }
}

// Executing batches, for the checker. Runs the application over chosen batches, as the specification does, and
// remembers for each client the latest reply. It is written independently of the protocol's executor, so that the two
// can be compared. A request of a remembered client takes effect only if its number is higher than that of the
// client's last one. Only the clients served last are remembered, and of long replies only the lengths.

/** The latest reply to a client, and the number of its request. */
interface Latest {
  readonly seqno: number;
  readonly reply: ReplyOrLength;
}

/** The state after some batches. */
export interface Fold {
  readonly app: AppState;
  /**
   * The latest reply to each remembered client; the client served longest ago comes first. Empty if
   * every request takes effect.
   */
  readonly latest: ReadonlyMap<EndPoint, Latest>;
  /** The latest configurations of members; absent if replicas are fixed. */
  readonly configurations?: readonly MemberConfiguration[] | undefined;
}

/** The state after one more batch, and which of its requests took effect. */
export interface Folded {
  readonly fold: Fold;
  readonly rows: readonly ExecutedRequest[];
  /** Replies to administrators whose orders took effect. They are not in the service's log. */
  readonly answers: readonly ExecutedRequest[];
}

/** How batches take effect. */
export interface Execution {
  readonly application: Application;
  /** How many clients are remembered; nothing if every request takes effect. */
  readonly sessions: number | undefined;
  /** How many bytes of replies are remembered. */
  readonly replyBytes: number;
  /** How members may change; absent if replicas are fixed. */
  readonly changes?: Changes | undefined;
}

export const beginningOf = ({ application, changes }: Execution): Fold => ({
  app: application.initial,
  latest: new Map(),
  ...(changes && { configurations: [beginningWith(changes)] }),
});

const NOTHING: readonly never[] = [];

/** Runs the batch of an operation. */
export function executeBatch(
  fold: Fold,
  batch: Batch,
  execution: Execution,
  operation: Operation,
): Folded {
  const { application, changes, sessions } = execution;
  const latest = sessions === undefined ? undefined : new Map(fold.latest);
  const rows: ExecutedRequest[] = [];
  const answers: ExecutedRequest[] = [];
  let { app, configurations } = fold;
  for (const asked of batch) {
    const { client, seqno, request } = asked;
    const last = latest?.get(client);
    if (last !== undefined && last.seqno >= seqno) continue;
    const order = changes && orderOf(asked, changes);
    let row: ExecutedRequest;
    if (changes === undefined || configurations === undefined || order === undefined) {
      const handled = application.handle(app, request);
      app = handled.state;
      row = { client, seqno, request, reply: handled.reply };
      rows.push(row);
    } else {
      const obeying = obeyed(configurations, operation, order, changes);
      configurations = obeying.configurations;
      row = { client, seqno, request, reply: obeying.reply };
      answers.push(row);
    }
    if (latest !== undefined) remember(latest, row, execution);
  }
  if (rows.length + answers.length === 0) return { fold, rows: NOTHING, answers: NOTHING };
  const known = configurations && { configurations };
  return { fold: { app, latest: latest ?? fold.latest, ...known }, rows, answers };
}

function remember(
  latest: Map<EndPoint, Latest>,
  { client, seqno, reply }: ExecutedRequest,
  { sessions = 0, replyBytes }: Execution,
): void {
  latest.delete(client);
  if (latest.size >= sessions) {
    for (const oldest of latest.keys()) {
      latest.delete(oldest);
      break;
    }
  }
  const isKept = reply.length <= Math.min(replyBytes, MAX_REPLY_BYTES);
  latest.set(client, { seqno, reply: isKept ? reply : reply.length });
  if (isKept) makeRoom(latest, replyBytes);
}

/** Keeps only the lengths of the oldest replies, until the rest fits. */
function makeRoom(latest: Map<EndPoint, Latest>, replyBytes: number): void {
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
