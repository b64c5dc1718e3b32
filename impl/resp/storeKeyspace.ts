/**
 * # Redis commands on a replicated store
 *
 * The server submits the commands to its own service. Concurrent requests from all connections are merged into one
 * transaction, which costs the replicas little more than a single request. Reads are merged separately, so that they
 * need not wait for writes. A transaction has the rights of one user, so only requests of the same user are merged.
 *
 * Servers cache only the latest reply for each client, in case it is lost. Each write transaction therefore has a
 * client to itself. Requests that arrive while all these clients are busy join the next transaction.
 */
import {
  decodeReply,
  encodeRequest,
  isReadOnly,
  type StoreRequest,
  type UserRequest,
} from '../apps/storeMessages.ts';
import type { Settlement } from '../client/caller.ts';
import { GAUGES } from '../framework/probes.ts';
import type { RslClient } from '../rsl/client/client.ts';
import type { Keyspace, KeyspaceOwner, StoreFeatures } from './keyspace.ts';
import {
  type GroupSender,
  INVALID_REPLY,
  MAX_GROUP_OPERATIONS,
  type PendingStoreRequest,
  type RequestGroup,
  StoreConnection,
} from './storeConnection.ts';

/** Clients of the service, in the server's own process. */
export interface StoreClients {
  /** For read-only requests. */
  readonly reader: RslClient;
  /** Each has at most one request in flight, so its reply is never lost. */
  readonly singles: readonly RslClient[];
  /** For writes that cannot be merged, when there are too many for `singles`. */
  readonly writer: RslClient;
}

/** A service of type `IronRSLStore`. */
export class StoreKeyspace implements KeyspaceOwner, GroupSender {
  readonly hasTransactions: boolean = true;
  readonly store: StoreFeatures | undefined;
  readonly #clients: StoreClients;
  /** The `singles` that have no request in flight. */
  readonly #idleClients: RslClient[];
  /** The connections with waiting requests and none in flight. */
  #ready: StoreConnection[] = [];
  /** Transactions that wait for a client; the last one of each user still grows. */
  readonly #writes: MergedTransaction[] = [];

  constructor(clients: StoreClients, store?: StoreFeatures) {
    this.store = store;
    this.#clients = clients;
    this.#idleClients = [...clients.singles];
    GAUGES.emit(() => ({
      'queued Redis requests': this.#ready.length + this.#writes.length,
      'Redis transactions in flight': clients.singles.length - this.#idleClients.length,
    }));
  }

  connect(): Keyspace {
    return new StoreConnection(this);
  }

  close(): void {
    const { reader, singles, writer } = this.#clients;
    for (const client of [reader, ...singles, writer]) client.close();
  }

  /** Defers the connection's next group until the pending input of other connections has been read. */
  noteReady(connection: StoreConnection): void {
    if (this.#ready.push(connection) === 1) setImmediate(() => this.#dispatchReady());
  }

  #dispatchReady(): void {
    const ready = this.#ready;
    this.#ready = [];
    const reads: MergedTransaction[] = [];
    for (const connection of ready) {
      const group = connection.nextGroup();
      const allReadOnly = group.asked.every(({ request }) => isReadOnly(request));
      if (group.isTogether) merge(allReadOnly ? reads : this.#writes, group);
      else this.#sendSeparately(group.asked, allReadOnly);
    }
    for (const { requests } of reads) this.#sendMerged(this.#clients.reader, requests);
    this.#dispatchWrites();
  }

  /** Submits waiting write transactions while there are idle clients. */
  #dispatchWrites(): void {
    while (this.#idleClients.length > 0) {
      const next = this.#writes.shift();
      if (next === undefined) return;
      this.#sendMerged(this.#idleClients.pop() as RslClient, next.requests);
    }
  }

  /** Uses one client for the entire group, to preserve its order. */
  #sendSeparately(group: readonly PendingStoreRequest[], allReadOnly: boolean): void {
    const { reader, writer } = this.#clients;
    const single = !allReadOnly && group.length === 1 ? this.#idleClients.pop() : undefined;
    const client = allReadOnly ? reader : (single ?? writer);
    for (const pending of group) this.#sendOne(client, pending);
  }

  #sendMerged(client: RslClient, requests: readonly PendingStoreRequest[]): void {
    const [first] = requests;
    if (first === undefined) return;
    if (requests.length === 1) {
      this.#sendOne(client, first);
      return;
    }
    const operations = requests.flatMap((pending) => pending.mergeable ?? []);
    const request = { type: 'transaction', conditions: [], operations, otherwise: [] } as const;
    this.#submit(client, asUser(first.user, request), {
      resolve(bytes) {
        const reply = decodeReply(bytes);
        const isUndone =
          reply?.type === 'aborted' || reply?.type === 'invalid' || reply?.type === 'denied';
        const failed = reply?.type === 'aborted' ? reply.index : -1;
        let end = 0;
        for (const pending of requests) {
          const start = end;
          end += pending.mergeable?.length ?? 0;
          if (reply?.type === 'committed') pending.settleMerged(reply.replies.slice(start, end));
          else
            pending.settle(
              isUndone ? 'undone' : 'done',
              INVALID_REPLY,
              start <= failed && failed < end,
            );
        }
      },
      reject(error) {
        for (const pending of requests) pending.fail(error);
      },
    });
  }

  #sendOne(client: RslClient, pending: PendingStoreRequest): void {
    this.#submit(client, asUser(pending.user, pending.request), {
      resolve: (reply) => pending.settle('done', decodeReply(reply) ?? INVALID_REPLY),
      reject: (error) => pending.fail(error),
    });
  }

  #submit(client: RslClient, request: StoreRequest, { resolve, reject }: Settlement): void {
    const { reader, singles } = this.#clients;
    const release = (): void => {
      if (!singles.includes(client)) return;
      this.#idleClients.push(client);
      // Clients are not re-entrant.
      queueMicrotask(() => this.#dispatchWrites());
    };
    const settlement: Settlement = {
      resolve(reply) {
        release();
        resolve(reply);
      },
      reject(error) {
        release();
        reject(error);
      },
    };
    client.request(encodeRequest(request), settlement, { reads: client === reader });
  }
}

const asUser = (user: string | undefined, request: StoreRequest): StoreRequest =>
  user === undefined ? request : { type: 'as', user, request: request as UserRequest };

/** Requests that will be one transaction, and how many operations they have. */
interface MergedTransaction {
  readonly requests: PendingStoreRequest[];
  readonly user: string | undefined;
  operations: number;
}

/** Adds a group to its user's last transaction, or starts a new one if that is full. */
function merge(transactions: MergedTransaction[], { asked, operations, user }: RequestGroup): void {
  const last = transactions.findLast((transaction) => transaction.user === user);
  if (last === undefined || last.operations >= MAX_GROUP_OPERATIONS.value) {
    transactions.push({ requests: [...asked], operations, user });
    return;
  }
  last.requests.push(...asked);
  last.operations += operations;
}
