/**
 * # Watchers
 *
 * A server keeps a poll until its store has a change for it, or its time is over. The answer is the store's reply to that
 * read. A watcher polls again when its reader has taken the changes, so nothing piles up for one that does not read.
 *
 * A poll skips forgotten changes of other keys, which an ordinary read cannot do: replicas would answer it differently.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { ByteString } from '../apps/fields.ts';
import type { StoreStateMachine } from '../apps/store.ts';
import { decodeReply, decodeRequest, encodeReply, encodeRequest } from '../apps/storeMessages.ts';
import { Fifo } from '../framework/fifo.ts';
import type { Transport } from '../network/transport.ts';
import { keyPoll, POLL_MS, pollFrame } from './polls.ts';

const LIMITS = {
  /** How many polls are kept, of one client and of all. */
  ofClient: 10_000,
  ofAll: 100_000,
  /** How long a poll may be, in bytes. */
  bytes: 1_024,
  /** The budget of the polls beyond these limits that are queued to skip forgotten changes, in bytes. */
  excessBytes: 16 * 1024 * 1024,
  /** For how long polls are answered before the replica has its turn, in milliseconds. */
  turnMs: 2,
};

/** A client that gets it reads the changes by ordinary requests. */
const NOT_KEPT = encodeReply({ type: 'full' });
/** What a queued poll counts for besides its bytes. */
const POLL_OVERHEAD = 200;
const NO_CHANGES = encodeReply({ type: 'changed', revision: 0, changes: [] });

interface Poll {
  readonly client: EndPoint;
  readonly id: number;
  /** The key of the user whose rights count. */
  readonly user: ByteString | undefined;
  readonly prefix: ByteString;
  /** Whether it is a {@link keyPoll}; then `prefix` is the key. */
  readonly isForKey: boolean;
  /** What it takes of `LIMITS.excessBytes`. Unless that is 0, the poll is answered without waiting. */
  readonly excessBytes: number;
  /** It moves on over revisions that have no change with the prefix. */
  since: number;
  readonly until: number;
}

type Network = Pick<Transport, 'send' | 'flush' | 'hasCapacityFor'>;

export class Watchers {
  readonly #network: Network;
  readonly #store: () => StoreStateMachine | undefined;
  /** Polls for which there is no change up to revision `#seen`: by the length of their prefix, and by that. */
  #waiting = new Map<number, Map<ByteString, Poll[]>>();
  #seen = 0;
  /** Polls that may have an answer. */
  readonly #due = new Fifo<Poll>();
  readonly #counts = new Map<EndPoint, number>();
  #count = 0;
  #excessBytes = 0;
  #turn: NodeJS.Immediate | undefined;
  #sweep: NodeJS.Timeout | undefined;

  constructor(network: Network, store: () => StoreStateMachine | undefined) {
    this.#network = network;
    this.#store = store;
  }

  /** `user` is the key of the client's user. A client without one may name any. */
  add(client: EndPoint, id: number, message: Uint8Array, user: ByteString | undefined): void {
    const count = this.#counts.get(client) ?? 0;
    const mayWait =
      message.length <= LIMITS.bytes && count < LIMITS.ofClient && this.#count < LIMITS.ofAll;
    const excessBytes = mayWait ? 0 : message.length + POLL_OVERHEAD;
    const isWithinBudget = this.#excessBytes + excessBytes <= LIMITS.excessBytes;
    const watched = isWithinBudget ? watchedIn(message, user) : undefined;
    const forgotten = this.#store()?.changes.forgotten ?? 0;
    if (watched === undefined || (!mayWait && watched.since >= forgotten)) {
      this.#network.send(client, pollFrame(id, NOT_KEPT));
    } else {
      this.#counts.set(client, count + 1);
      this.#count++;
      this.#excessBytes += excessBytes;
      const until = mayWait ? performance.now() + POLL_MS : 0;
      this.#due.push({ client, id, ...watched, excessBytes, until });
    }
    this.#answerSoon();
  }

  /** The store may have changed. */
  check(): void {
    if (this.#count > 0 && this.#wake()) this.#answer();
  }

  close(): void {
    clearImmediate(this.#turn);
    clearTimeout(this.#sweep);
  }

  /** Finds the polls for which there is a new change; says whether any are due. */
  #wake(): boolean {
    const changes = this.#store()?.changes;
    if (changes === undefined || changes.revision === this.#seen) return false;
    if (this.#seen < changes.forgotten) this.#wakeIf(() => true);
    for (const key of this.#waiting.size > 0 ? changes.keysAfter(this.#seen) : []) {
      for (const [length, byPrefix] of this.#waiting) {
        const prefix = key.slice(0, length);
        const polls = byPrefix.get(prefix);
        if (polls === undefined) continue;
        byPrefix.delete(prefix);
        if (byPrefix.size === 0) this.#waiting.delete(length);
        for (const poll of polls) this.#makeDue(poll);
      }
    }
    this.#seen = changes.revision;
    return this.#due.length > 0;
  }

  #wakeIf(isDue: (poll: Poll) => boolean): void {
    const all = [...this.#waiting.values()].flatMap((byPrefix) => [...byPrefix.values()].flat());
    this.#waiting = new Map();
    for (const poll of all) {
      if (isDue(poll)) this.#makeDue(poll);
      else this.#keep(poll);
    }
  }

  #makeDue(poll: Poll): void {
    poll.since = Math.max(poll.since, this.#seen);
    this.#due.push(poll);
  }

  #keep(poll: Poll): void {
    const { prefix } = poll;
    const byPrefix = this.#waiting.get(prefix.length) ?? new Map<ByteString, Poll[]>();
    const polls = byPrefix.get(prefix) ?? [];
    polls.push(poll);
    this.#waiting.set(prefix.length, byPrefix.set(prefix, polls));
    this.#sweep ??= setTimeout(() => {
      this.#sweep = undefined;
      const now = performance.now();
      this.#wakeIf(({ until }) => until <= now);
      this.#answer();
    }, POLL_MS / 4);
  }

  #answerSoon(): void {
    this.#turn ??= setImmediate(() => {
      this.#turn = undefined;
      this.#answer();
    });
  }

  /** Answers polls that are due, and keeps those for which there is nothing yet. */
  #answer(): void {
    this.#wake();
    const began = performance.now();
    const replies = new Map<string, Uint8Array>();
    for (let poll = this.#due.shift(); poll !== undefined; poll = this.#due.shift()) {
      const { client, id, until, prefix, since } = poll;
      poll.since = this.#store()?.changes.skipForgotten(prefix, since) ?? since;
      // A client that does not read its answers gets no more.
      const reply = this.#network.hasCapacityFor(client) ? this.#replyTo(poll, replies) : undefined;
      // A client is notified of a skip at once, because the next server that it polls may not know the forgotten keys.
      const mayWait = began < until && poll.since === since;
      if (mayWait && reply !== undefined && isUnchanged(poll, reply)) this.#keep(poll);
      else {
        if (reply !== undefined) this.#network.send(client, pollFrame(id, reply));
        this.#forget(poll);
      }
      if (performance.now() - began >= LIMITS.turnMs) break;
    }
    this.#network.flush();
    if (this.#due.length > 0) this.#answerSoon();
  }

  /** `replies` are those that the store has given in its present state. */
  #replyTo({ user, prefix, isForKey, since }: Poll, replies: Map<string, Uint8Array>): Uint8Array {
    const name = `${isForKey} ${since} ${user?.length} ${user}${prefix}`;
    let reply = replies.get(name);
    if (reply === undefined) {
      const key = Buffer.from(prefix, 'latin1');
      const request = isForKey
        ? keyPoll(key, since)
        : ({ type: 'changes', prefix: key, since } as const);
      const bytes = encodeRequest(user === undefined ? request : { type: 'as', user, request });
      reply = this.#store()?.handleRequest(bytes) ?? NOT_KEPT;
      replies.set(name, reply);
    }
    return reply;
  }

  #forget({ client, excessBytes }: Poll): void {
    const count = (this.#counts.get(client) ?? 1) - 1;
    if (count > 0) this.#counts.set(client, count);
    else this.#counts.delete(client);
    this.#count--;
    this.#excessBytes -= excessBytes;
  }
}

/** What a poll waits for; undefined if the message is no poll. */
function watchedIn(
  message: Uint8Array,
  clientUser: ByteString | undefined,
): Pick<Poll, 'user' | 'prefix' | 'isForKey' | 'since'> | undefined {
  const request = decodeRequest(message);
  const [user, read] =
    request?.type === 'as' && clientUser === undefined
      ? [request.user, request.request]
      : [clientUser, request];
  if (read?.type === 'changes')
    return { user, prefix: read.prefix, isForKey: false, since: read.since };
  const [watched] = read?.type === 'batch' ? read.watched : [];
  return watched && { user, prefix: watched.key, isForKey: true, since: watched.since };
}

function isUnchanged({ isForKey }: Poll, bytes: Uint8Array): boolean {
  if (!isForKey) return bytes.length === NO_CHANGES.length;
  const reply = decodeReply(bytes);
  return reply?.type === 'batched' && reply.holds;
}
