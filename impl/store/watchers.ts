/**
 * # Watchers
 *
 * A *poll* is a client's read of the changes after a revision. A server holds it until its store has a matching change,
 * or the poll times out. It then sends the store's reply to that read. If the poll allows a stream and the reply is
 * short, the server holds the next poll at once. After a stream, a watcher polls again only when its reader has
 * consumed the changes, so little accumulates for a slow reader.
 *
 * `add` makes a poll *due*. `#answer` replies to each due poll or *parks* it, until `#wake` or its deadline makes it
 * due again. A waiter for a lock polls for its turn, with the *ticket* that identifies it in the lock's queue. A change
 * of the lock's key wakes it only if it has left the queue. A due poll is *blocked* while its client has too many
 * unread replies, as after a burst of reads.
 *
 * A poll can skip changes of other keys that the store has *forgotten* (dropped from its bounded change log). An
 * ordinary read cannot, because replicas would answer it differently.
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import type { ByteString } from '../apps/fields.ts';
import { Fifo } from '../framework/fifo.ts';
import { GAUGES, type Gauges, Limit } from '../framework/probes.ts';
import type { Transport } from '../network/transport.ts';
import { POLL_MS, pollFrame, STREAM_LENGTH } from '../rsl/pollFrames.ts';
import type { StoreStateMachine } from './machine/store.ts';
import {
  decodeReply,
  decodeRequest,
  encodeReply,
  encodeRequest,
  keyPoll,
  type UserRequest,
} from './machine/storeMessages.ts';

/** Maximum number of held polls. */
const MAX_POLLS = new Limit(100_000, {
  name: 'polls',
  scope: 'storeServer',
  small: [1, 3],
  goal: 'a server holds all the polls that it may',
});
const MAX_CLIENT_POLLS = new Limit(10_000, {
  name: 'clientPolls',
  scope: 'rejections',
  small: [1],
  goal: 'a server holds all the polls that one client may have',
});

/** Maximum size of a held poll. */
const MAX_POLL_BYTES = new Limit(1_024, {
  name: 'pollBytes',
  scope: 'rejections',
  small: [18],
  goal: 'a poll is too long to be held',
});

/** Budget for polls over these limits, which are queued only to skip forgotten changes. */
const MAX_EXCESS_BYTES = new Limit(16 * 1024 * 1024, {
  name: 'excessPollBytes',
  scope: 'rejections',
  small: [1, 300],
  goal: 'a server queues no more polls beyond its limits',
});

/** A longer reply ends a stream. */
const MAX_STREAMED_BYTES = new Limit(1_024, {
  name: 'streamedBytes',
  scope: 'storeServer',
  small: [50],
  goal: 'a long reply ends a stream of changes',
});

/** How long to answer polls before yielding to the replica. */
const TURN_MS = new Limit(2, {
  name: 'pollTurnMs',
  scope: 'storeServer',
  small: [0],
  goal: 'polls are answered in several turns',
});

/** No event reports that a client has read its replies. */
const BLOCKED_INTERVAL_MS = 2;

/** Makes the client fall back to ordinary reads. */
const POLL_REJECTED = encodeReply({ type: 'full' });
/** Overhead charged per queued poll, in bytes. */
const POLL_OVERHEAD = 200;
/** Every reply without changes or commits has the length of this one, whatever its revision, so it need not be decoded. */
const NO_CHANGES = encodeReply({ type: 'changed', revision: 0, changes: [] });

interface Poll {
  readonly client: EndPoint;
  id: number;
  /** The id of the stream's last reply; equal to `id` for a single poll. */
  readonly lastId: number;
  /** The key of the user whose rights apply. */
  readonly user: ByteString | undefined;
  readonly prefix: ByteString;
  /** The type of its request. A `batch` waits for a change of one key: see {@link keyPoll}. */
  readonly type: 'changes' | 'commits' | 'batch' | 'turn';
  /** Whether only the key that equals `prefix` matches. */
  readonly isKey: boolean;
  /** Set if the poll waits for its turn in the queue of the key `prefix`. It reads no changes, so `since` is infinite. */
  readonly ticket?: number;
  /** The poll's share of `MAX_EXCESS_BYTES`. If non-zero, the poll is answered without waiting. */
  readonly excessBytes: number;
  /** Advances past revisions that have no change with the prefix. */
  since: number;
  deadline: number;
}

type Network = Pick<Transport, 'send' | 'flush' | 'hasCapacityFor'>
  & Partial<Pick<Transport, 'reportLimit' | 'canBuffer'>>;

export class Watchers {
  readonly #network: Network;
  readonly #store: () => StoreStateMachine | undefined;
  /** Polls with no change up to `#seenRevision`, indexed by prefix length and then by prefix. */
  #parkedByPrefix = new Map<number, Map<ByteString, Poll[]>>();
  #seenRevision = 0;
  /** Polls that may have an answer. */
  readonly #due = new Fifo<Poll>();
  readonly #blocked = new Map<EndPoint, Poll[]>();
  /** The number of due, blocked and parked polls, for each client and in total. */
  readonly #counts = new Map<EndPoint, number>();
  #count = 0;
  #excessBytes = 0;
  #answerTimer: NodeJS.Immediate | undefined;
  #deadlineTimer: NodeJS.Timeout | undefined;
  #blockedTimer: NodeJS.Timeout | undefined;

  constructor(network: Network, store: () => StoreStateMachine | undefined) {
    this.#network = network;
    this.#store = store;
    GAUGES.emit(() => this.#gauges());
  }

  /**
   * Queues or rejects a poll. `user` is the key of the client's user. It is undefined for a server, an administrator
   * or a service without users, and the poll may then name any user in an `as` request.
   */
  add(
    client: EndPoint,
    id: number,
    message: Uint8Array,
    user: ByteString | undefined,
    isStream = false,
  ): void {
    const count = this.#counts.get(client) ?? 0;
    const mayWait =
      !MAX_POLL_BYTES.isExceededBy(message.length)
      && !MAX_CLIENT_POLLS.isReachedBy(count)
      && !MAX_POLLS.isReachedBy(this.#count);
    if (!mayWait) this.#network.reportLimit?.(limitWarning(message.length, count));
    const excessBytes = mayWait ? 0 : message.length + POLL_OVERHEAD;
    const isWithinBudget = !MAX_EXCESS_BYTES.isExceededBy(this.#excessBytes + excessBytes);
    const watched = isWithinBudget ? parseWatch(message, user) : undefined;
    const forgotten = this.#store()?.changes.forgotten ?? 0;
    // A poll over the limits is accepted only if it must skip forgotten changes, which an ordinary read cannot do.
    if (watched === undefined || (!mayWait && watched.since >= forgotten)) {
      this.#network.send(client, pollFrame(id, POLL_REJECTED));
    } else {
      this.#counts.set(client, count + 1);
      this.#count++;
      this.#excessBytes += excessBytes;
      const deadline = mayWait ? performance.now() + POLL_MS.value : 0;
      const lastId = isStream && mayWait ? id + STREAM_LENGTH.value - 1 : id;
      this.#due.push({ client, id, lastId, ...watched, excessBytes, deadline });
    }
    this.#answerSoon();
  }

  /** Call whenever the store may have changed. */
  check(): void {
    if (this.#count > 0 && this.#wake()) this.#answer();
  }

  close(): void {
    clearImmediate(this.#answerTimer);
    clearTimeout(this.#deadlineTimer);
    clearTimeout(this.#blockedTimer);
  }

  /** A poll is held until its deadline, even if its client has disconnected. */
  #gauges(): Gauges {
    const parked = this.#deadlineTimer === undefined ? 0 : this.#parked().length;
    const blocked =
      this.#blockedTimer === undefined ? 0 : [...this.#blocked.values()].flat().length;
    const held = parked + blocked;
    const charged = [...this.#counts.values()].reduce((sum, count) => sum + count, 0);
    return {
      'polls that no timer will answer': this.#count - held,
      'polls that are charged to clients but not held': charged - held,
      'bytes of excess polls': this.#excessBytes,
    };
  }

  #parked(): readonly Poll[] {
    return [...this.#parkedByPrefix.values()].flatMap((byPrefix) => [...byPrefix.values()].flat());
  }

  /** Marks the polls with a new change as due. Returns true if any are due. */
  #wake(): boolean {
    const changes = this.#store()?.changes;
    if (changes === undefined || changes.revision === this.#seenRevision) return false;
    // Changes that were forgotten before they were seen here may match any poll.
    if (this.#seenRevision < changes.forgotten) this.#wakeIf(() => true);
    // These lists have only waiters that remain in a lock's queue, so further changes need not scan them again.
    const stillQueued = new Set<readonly Poll[]>();
    for (const key of this.#parkedByPrefix.size > 0 ? changes.keysAfter(this.#seenRevision) : []) {
      for (const [length, byPrefix] of this.#parkedByPrefix) {
        const prefix = key.slice(0, length);
        const polls = byPrefix.get(prefix);
        if (polls === undefined || stillQueued.has(polls)) continue;
        const queued: Poll[] = [];
        for (const poll of polls) {
          if (this.#isQueued(poll)) queued.push(poll);
          else this.#makeDue(poll);
        }
        stillQueued.add(queued);
        if (queued.length > 0) byPrefix.set(prefix, queued);
        else byPrefix.delete(prefix);
        if (byPrefix.size === 0) this.#parkedByPrefix.delete(length);
      }
    }
    this.#seenRevision = changes.revision;
    return this.#due.length > 0;
  }

  #isQueued({ prefix, ticket }: Poll): boolean {
    return ticket !== undefined && this.#store()?.queues.isWaiting(prefix, ticket) === true;
  }

  #wakeIf(isDue: (poll: Poll) => boolean): void {
    const all = this.#parked();
    this.#parkedByPrefix = new Map();
    for (const poll of all) {
      if (isDue(poll)) this.#makeDue(poll);
      else this.#park(poll);
    }
  }

  #makeDue(poll: Poll): void {
    poll.since = Math.max(poll.since, this.#seenRevision);
    this.#due.push(poll);
  }

  #park(poll: Poll): void {
    const { prefix } = poll;
    const byPrefix = this.#parkedByPrefix.get(prefix.length) ?? new Map<ByteString, Poll[]>();
    const polls = byPrefix.get(prefix) ?? [];
    polls.push(poll);
    this.#parkedByPrefix.set(prefix.length, byPrefix.set(prefix, polls));
    this.#deadlineTimer ??= setTimeout(() => {
      this.#deadlineTimer = undefined;
      const now = performance.now();
      this.#wakeIf(({ deadline }) => POLL_MS.hitIf(deadline <= now));
      this.#answer();
    }, POLL_MS.value / 4);
  }

  #block(poll: Poll): void {
    if (poll.excessBytes > 0) {
      this.#release(poll);
      return;
    }
    const polls = this.#blocked.get(poll.client) ?? [];
    this.#blocked.set(poll.client, polls);
    polls.push(poll);
    this.#unblockSoon();
  }

  /** Makes the polls of clients that have read their replies due. Drops those that their clients have given up. */
  #unblockSoon(): void {
    this.#blockedTimer ??= setTimeout(() => {
      this.#blockedTimer = undefined;
      const givenUpBefore = performance.now() - POLL_MS.value;
      for (const [client, polls] of this.#blocked) {
        if (this.#network.hasCapacityFor(client)) {
          for (const poll of polls.splice(0)) this.#due.push(poll);
        }
        // The latest poll tends to have the latest deadline.
        while ((polls.at(-1)?.deadline ?? givenUpBefore) < givenUpBefore)
          this.#release(polls.pop() as Poll);
        if (polls.length === 0) this.#blocked.delete(client);
      }
      if (this.#blocked.size > 0) this.#unblockSoon();
      if (this.#due.length > 0) this.#answer();
    }, BLOCKED_INTERVAL_MS);
  }

  #answerSoon(): void {
    this.#answerTimer ??= setImmediate(() => {
      this.#answerTimer = undefined;
      this.#answer();
    });
  }

  /** Answers the due polls, and parks those that have no change yet. */
  #answer(): void {
    this.#wake();
    const startedAt = performance.now();
    const replies = new Map<string, Uint8Array>();
    for (let poll = this.#due.shift(); poll !== undefined; poll = this.#due.shift()) {
      const { client, deadline, since } = poll;
      if (!this.#network.hasCapacityFor(client)) {
        this.#block(poll);
        continue;
      }
      poll.since = this.#store()?.changes.skipForgotten(poll) ?? since;
      const reply = this.#replyTo(poll, replies);
      const hasSkipped = poll.since !== since;
      // Report a skip immediately, because the next server that the client polls may not know the forgotten keys.
      const mayWait = startedAt < deadline && !hasSkipped;
      if (mayWait && isUnchanged(poll, reply)) this.#park(poll);
      // An ordinary read waits for its turn while memory for long replies is scarce.
      else if (this.#network.canBuffer?.(reply.length) === false)
        this.#send(poll, POLL_REJECTED, startedAt);
      else this.#send(poll, reply, startedAt);
      if (TURN_MS.isReachedBy(performance.now() - startedAt)) break;
    }
    this.#network.flush();
    if (this.#due.length > 0) this.#answerSoon();
  }

  /** A stream continues only after a short reply that has changes, up to the latest one. */
  #send(poll: Poll, bytes: Uint8Array, now: number): void {
    STREAM_LENGTH.hitIf(poll.id + 1 === poll.lastId);
    const mayContinue = poll.id < poll.lastId && !MAX_STREAMED_BYTES.isExceededBy(bytes.length);
    const reply = mayContinue ? decodeReply(bytes) : undefined;
    const continues =
      (reply?.type === 'changed' || reply?.type === 'commits')
      && bytes.length > NO_CHANGES.length
      && reply.revision === this.#seenRevision;
    this.#network.send(poll.client, pollFrame(poll.id, bytes, continues));
    if (continues) {
      poll.id++;
      poll.since = reply.revision;
      poll.deadline = now + POLL_MS.value;
      this.#park(poll);
    } else this.#release(poll);
  }

  /** `replies` caches the store's replies for its current state. */
  #replyTo(poll: Poll, replies: Map<string, Uint8Array>): Uint8Array {
    const { user, prefix, type, isKey, ticket, since } = poll;
    // Identifies the request below. The length marks where the user ends and the prefix begins.
    const cacheKey = `${type} ${ticket ?? isKey} ${since} ${user?.length} ${user}${prefix}`;
    let reply = replies.get(cacheKey);
    if (reply === undefined) {
      const key = Buffer.from(prefix, 'latin1');
      let request: UserRequest;
      if (ticket !== undefined) request = { type: 'turn', key, ticket };
      else if (type === 'batch') request = keyPoll(key, since);
      else if (type === 'commits') request = { type, prefix: key, isKey, since };
      else request = { type: 'changes', prefix: key, since };
      const bytes = encodeRequest(user === undefined ? request : { type: 'as', user, request });
      reply = this.#store()?.handleRequest(bytes) ?? POLL_REJECTED;
      replies.set(cacheKey, reply);
    }
    return reply;
  }

  #release({ client, excessBytes }: Poll): void {
    const count = (this.#counts.get(client) ?? 1) - 1;
    if (count > 0) this.#counts.set(client, count);
    else this.#counts.delete(client);
    this.#count--;
    this.#excessBytes -= excessBytes;
  }
}

/** Names the limit that keeps a poll from being held. */
function limitWarning(bytes: number, heldForClient: number): string {
  let limit = `${MAX_POLLS.value} per server`;
  if (heldForClient >= MAX_CLIENT_POLLS.value) limit = `${MAX_CLIENT_POLLS.value} per client`;
  if (bytes > MAX_POLL_BYTES.value) limit = `${MAX_POLL_BYTES.value} bytes each`;
  return `Watches exceed the limit of ${limit}: their clients fall back to periodic reads`;
}

/** Returns the prefix or key that a poll watches, or `undefined` if the message is not a valid poll. */
function parseWatch(
  message: Uint8Array,
  clientUser: ByteString | undefined,
): Pick<Poll, 'user' | 'prefix' | 'type' | 'isKey' | 'ticket' | 'since'> | undefined {
  const request = decodeRequest(message);
  const [user, read] =
    request?.type === 'as' && clientUser === undefined
      ? [request.user, request.request]
      : [clientUser, request];
  if (read?.type === 'changes' || read?.type === 'commits') {
    const { type, prefix, since } = read;
    return { user, prefix, type, isKey: type === 'commits' && read.isKey, since };
  }
  if (read?.type === 'turn') {
    const { type, key: prefix, ticket } = read;
    return { user, prefix, type, isKey: true, ticket, since: Number.POSITIVE_INFINITY };
  }
  const [watched] = read?.type === 'batch' ? read.watched : [];
  if (watched?.type !== 'unchanged') return undefined;
  return { user, prefix: watched.key, type: 'batch', isKey: true, since: watched.since };
}

function isUnchanged({ type }: Poll, bytes: Uint8Array): boolean {
  if (type === 'turn') return decodeReply(bytes)?.type === 'ticket';
  if (type !== 'batch') return bytes.length === NO_CHANGES.length;
  const reply = decodeReply(bytes);
  return reply?.type === 'batched' && reply.holds;
}
