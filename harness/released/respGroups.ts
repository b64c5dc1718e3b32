/**
 * # The released classes that grouped the commands of a Redis connection
 *
 * Only deprecated import paths export these; the servers do not use them. `execute` queues a request, and the sender
 * takes the queued ones with `nextGroup`. When all of a group are settled, `onSettled` delivers or retries each.
 */

import {
  isReadOnly,
  OPERATIONS,
  type OperationReply,
  type StoreOperation,
  type StoreReply,
  type StoreRequest,
} from '../../impl/apps/storeMessages.ts';
import { FateUnknownError, ReplyUnavailableError } from '../../impl/client/errors.ts';
import { errorFromException, type Keyspace } from '../../impl/resp/keyspace.ts';
import { KeyValueKeyspace } from '../../impl/resp/keyValueKeyspace.ts';
import type { ErrorReply } from '../../impl/resp/replies.ts';
import { INVALID_REPLY, StoreKeyspace } from '../../impl/resp/storeKeyspace.ts';

/** A group or merged transaction stops growing at this number of operations. */
export const MAX_GROUP_OPERATIONS = 500;

/** A request with more operations or a longer value is never merged with others. */
const MAX_MERGED_OPERATIONS = 100;
const MAX_MERGED_VALUE_BYTES = 4096;

/** The number of requests that a connection sends unmerged after causing an abort. */
const UNMERGED_AFTER_ABORT = 100;

/** The maximum number of attempts for a read. */
const MAX_TRIES = 5;

/** Submits the connections' request groups to the service. */
export interface GroupSender {
  /** Whether the service has transactions. */
  readonly hasTransactions: boolean;
  /** Signals that the connection has a group ready for `nextGroup`. */
  noteReady(connection: StoreConnection): void;
}

/** Consecutive requests of one connection that are submitted together. */
export interface RequestGroup {
  /** The requests, in order. */
  readonly asked: readonly PendingStoreRequest[];
  /** True if the group may be merged into one transaction with others. */
  readonly isTogether: boolean;
  readonly operations: number;
  /** The key of the user whose requests these are, if the service has users. */
  readonly user: string | undefined;
}

type Outcome = StoreReply | ErrorReply;

export class PendingStoreRequest {
  readonly request: StoreRequest;
  /** The request's operations, if it may be merged into a transaction with others. */
  readonly mergeable: readonly StoreOperation[] | undefined;
  readonly done: (outcome: Outcome) => void;
  readonly user: string | undefined;
  outcome: Outcome = INVALID_REPLY;
  /** `done`: executed or rejected. `undone`: certainly had no effect. `lost`: may have had an effect. */
  fate: 'done' | 'undone' | 'lost' = 'done';
  /** True if this request made a merged transaction abort. */
  causedAbort = false;
  #tries = 0;
  readonly #connection: StoreConnection;

  constructor(
    connection: StoreConnection,
    request: StoreRequest,
    done: (outcome: Outcome) => void,
    user: string | undefined,
  ) {
    this.#connection = connection;
    this.request = request;
    this.mergeable = mergeableOperations(request);
    this.done = done;
    this.user = user;
  }

  /** Settles the request with its share of a merged transaction's replies. */
  settleMerged(replies: readonly OperationReply[]): void {
    const [first = INVALID_REPLY] = replies;
    const isSingleOperation = this.request.type !== 'transaction';
    this.settle('done', isSingleOperation ? first : { type: 'committed', holds: true, replies });
  }

  settle(fate: PendingStoreRequest['fate'], outcome: Outcome, causedAbort = false): void {
    this.fate = fate;
    this.outcome = outcome;
    this.causedAbort = causedAbort;
    this.#connection.onSettled();
  }

  fail(error: Error): void {
    const isLost = error instanceof FateUnknownError || error instanceof ReplyUnavailableError;
    this.settle(isLost && ++this.#tries < MAX_TRIES ? 'lost' : 'done', errorFromException(error));
  }
}

export class StoreConnection implements Keyspace {
  readonly #sender: GroupSender;
  #group: PendingStoreRequest[] = [];
  /** The number of unsettled requests in the current group. */
  #unsettled = 0;
  /** Requests for later groups. */
  #waiting: PendingStoreRequest[] = [];
  /** How many more requests are sent unmerged, and whether they are also sent one at a time. */
  #unmergedLeft = 0;
  #isSequential = false;

  constructor(sender: GroupSender) {
    this.#sender = sender;
  }

  execute(request: StoreRequest, done: (outcome: Outcome) => void, user?: string): void {
    this.#waiting.push(new PendingStoreRequest(this, request, done, user));
    if (this.#unsettled === 0 && this.#waiting.length === 1) this.#sender.noteReady(this);
  }

  /** Starts the next group. Requires a waiting request, and none in flight. */
  nextGroup(): RequestGroup {
    const waiting = this.#waiting;
    const isUnmerged = this.#unmergedLeft > 0 || !this.#sender.hasTransactions;
    const isTogether = !isUnmerged && waiting[0]?.mergeable !== undefined;
    const limit = this.#unmergedLeft > 0 && this.#isSequential ? 1 : MAX_GROUP_OPERATIONS;
    const user = waiting[0]?.user;
    let end = 0;
    let operations = 0;
    while (end < waiting.length && operations < limit && waiting[end]?.user === user) {
      const mergeable = waiting[end]?.mergeable;
      if (!isUnmerged && (mergeable !== undefined) !== isTogether) break;
      operations += mergeable?.length ?? 1;
      end++;
    }
    this.#group = waiting.splice(0, end);
    this.#unsettled = end;
    this.#unmergedLeft = Math.max(0, this.#unmergedLeft - end);
    return { asked: this.#group, isTogether, operations, user };
  }

  onSettled(): void {
    if (--this.#unsettled > 0) return;
    const group = this.#group;
    this.#group = [];
    const retries = this.#selectRetries(group);
    this.#waiting.unshift(...retries);
    if (this.#waiting.length > 0) this.#sender.noteReady(this);
    for (const { done, outcome } of group.slice(0, group.length - retries.length)) done(outcome);
  }

  /** No reply of the group has been delivered yet, so a suffix of it can be retried transparently. */
  #selectRetries(group: readonly PendingStoreRequest[]): readonly PendingStoreRequest[] {
    const first = group.findIndex(({ fate }) => fate !== 'done');
    if (first === -1) return [];
    const retries = group.slice(first);
    this.#isSequential = retries.some(({ fate }) => fate === 'lost');
    if (this.#isSequential && !retries.every(({ request }) => isReadOnly(request))) return [];
    const hasCausedAbort = retries.some(({ causedAbort }) => causedAbort);
    this.#unmergedLeft = hasCausedAbort ? UNMERGED_AFTER_ABORT : retries.length;
    return retries;
  }
}

function mergeableOperations(request: StoreRequest): readonly StoreOperation[] | undefined {
  if (request.type === 'transaction') {
    const { conditions, operations } = request;
    const isShort = conditions.length === 0 && operations.length <= MAX_MERGED_OPERATIONS;
    return isShort && operations.every(isSmall) ? operations : undefined;
  }
  return isOperation(request) && isSmall(request) ? [request] : undefined;
}

const isOperation = (request: StoreRequest): request is StoreOperation =>
  request.type in OPERATIONS;

const isSmall = (operation: StoreOperation): boolean =>
  !('value' in operation) || operation.value.length <= MAX_MERGED_VALUE_BYTES;

function sendNextGroup(owner: StoreKeyspace, connection: StoreConnection): void {
  const keys = owner.connect();
  for (const pending of connection.nextGroup().asked)
    keys.execute(pending.request, (outcome) => pending.settle('done', outcome), pending.user);
}

export class GroupingStoreKeyspace extends StoreKeyspace implements GroupSender {
  noteReady(connection: StoreConnection): void {
    setImmediate(sendNextGroup, this, connection);
  }
}

export class GroupingKeyValueKeyspace extends KeyValueKeyspace implements GroupSender {
  noteReady(connection: StoreConnection): void {
    setImmediate(sendNextGroup, this, connection);
  }
}
