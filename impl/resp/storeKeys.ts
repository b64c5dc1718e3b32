/**
 * # Redis commands on a replicated store
 *
 * The server asks its own service for them. What all connections ask at the same time becomes one transaction, which
 * costs the replicas little more than a single request; and one more for what only reads, which need not wait for
 * writes. A transaction has the rights of one user, so only requests of the same user are joined.
 *
 * Servers keep only the latest reply for each client, in case it was lost. So each transaction that writes has a client
 * to itself, and what comes while all of these are busy is for the next one.
 */
import {
  decodeReply,
  encodeRequest,
  isReadOnly,
  type StoreRequest,
  type UserRequest,
} from '../apps/storeMessages.ts';
import type { Settlement } from '../client/caller.ts';
import type { RslClient } from '../rsl/client/client.ts';
import type { Keyspace, KeyspaceOwner, StoreFeatures } from './keyspace.ts';
import {
  type Asked,
  type Group,
  type GroupSender,
  MOST_TOGETHER,
  NO_REPLY,
  StoreConnection,
} from './storeConnection.ts';

/** Clients of the service, in the server's own process. */
export interface StoreClients {
  /** For what changes nothing. */
  readonly reader: RslClient;
  /** With one request in flight each, of which the reply is never lost. */
  readonly singles: readonly RslClient[];
  /** For writes that cannot be in a transaction with others, where there are too many for those. */
  readonly writer: RslClient;
}

/** A service of type `IronRSLStore`. */
export class StoreKeys implements KeyspaceOwner, GroupSender {
  readonly hasTransactions: boolean = true;
  readonly store: StoreFeatures | undefined;
  readonly #clients: StoreClients;
  /** Those with nothing in flight. */
  readonly #free: RslClient[];
  /** The connections that have something to ask, and nothing under way. */
  #ready: StoreConnection[] = [];
  /** Transactions that wait for a client; the last one of each user still grows. */
  readonly #writes: Joint[] = [];

  constructor(clients: StoreClients, store?: StoreFeatures) {
    this.store = store;
    this.#clients = clients;
    this.#free = [...clients.singles];
  }

  connect(): Keyspace {
    return new StoreConnection(this);
  }

  close(): void {
    const { reader, singles, writer } = this.#clients;
    for (const client of [reader, ...singles, writer]) client.close();
  }

  /** The connection is asked for its next group once all that has come from other connections is read. */
  noteReady(connection: StoreConnection): void {
    if (this.#ready.push(connection) === 1) setImmediate(() => this.#askAll());
  }

  #askAll(): void {
    const ready = this.#ready;
    this.#ready = [];
    const reads: Joint[] = [];
    for (const connection of ready) {
      const group = connection.nextGroup();
      const isReading = group.asked.every(({ request }) => isReadOnly(request));
      if (group.isTogether) join(isReading ? reads : this.#writes, group);
      else this.#askAlone(group.asked, isReading);
    }
    for (const { asked } of reads) this.#askTogether(this.#clients.reader, asked);
    this.#write();
  }

  /** Has the next transactions executed, as far as there are clients for them. */
  #write(): void {
    while (this.#free.length > 0) {
      const next = this.#writes.shift();
      if (next === undefined) return;
      this.#askTogether(this.#free.pop() as RslClient, next.asked);
    }
  }

  /** All are asked by the same client, which keeps their order. */
  #askAlone(group: readonly Asked[], isReading: boolean): void {
    const { reader, writer } = this.#clients;
    const single = !isReading && group.length === 1 ? this.#free.pop() : undefined;
    const client = isReading ? reader : (single ?? writer);
    for (const asked of group) this.#ask(client, asked);
  }

  #askTogether(client: RslClient, together: readonly Asked[]): void {
    const [first] = together;
    if (first === undefined) return;
    if (together.length === 1) {
      this.#ask(client, first);
      return;
    }
    const operations = together.flatMap((asked) => asked.joined ?? []);
    const request = { type: 'transaction', conditions: [], operations, otherwise: [] } as const;
    this.#submit(client, asUser(first.user, request), {
      resolve(bytes) {
        const reply = decodeReply(bytes);
        const isUndone =
          reply?.type === 'aborted' || reply?.type === 'invalid' || reply?.type === 'denied';
        const failed = reply?.type === 'aborted' ? reply.index : -1;
        let end = 0;
        for (const asked of together) {
          const start = end;
          end += asked.joined?.length ?? 0;
          if (reply?.type === 'committed') asked.settleJoined(reply.replies.slice(start, end));
          else
            asked.settle(isUndone ? 'undone' : 'done', NO_REPLY, start <= failed && failed < end);
        }
      },
      reject(error) {
        for (const asked of together) asked.fail(error);
      },
    });
  }

  #ask(client: RslClient, asked: Asked): void {
    this.#submit(client, asUser(asked.user, asked.request), {
      resolve: (reply) => asked.settle('done', decodeReply(reply) ?? NO_REPLY),
      reject: (error) => asked.fail(error),
    });
  }

  #submit(client: RslClient, request: StoreRequest, { resolve, reject }: Settlement): void {
    const { reader, singles } = this.#clients;
    const release = (): void => {
      if (!singles.includes(client)) return;
      this.#free.push(client);
      // Clients must not be used while they call back.
      queueMicrotask(() => this.#write());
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
interface Joint {
  readonly asked: Asked[];
  readonly user: string | undefined;
  operations: number;
}

/** Adds a group to the last transaction of its user, unless that has enough. */
function join(transactions: Joint[], { asked, operations, user }: Group): void {
  const last = transactions.findLast((joint) => joint.user === user);
  if (last === undefined || last.operations >= MOST_TOGETHER) {
    transactions.push({ asked: [...asked], operations, user });
    return;
  }
  last.asked.push(...asked);
  last.operations += operations;
}
