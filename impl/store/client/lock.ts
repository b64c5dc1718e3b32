/**
 * # Locks in a store
 *
 * A lock is a key with a time to live. Its value is the holder's unique id, a space, and a value that the holder
 * publishes. The holder keeps renewing the key, so it expires when the holder dies. Waiters join the key's queue and
 * renew their entries in the same way; see `spec/apps/storeQueues.ts`. If the store is too full for another waiter,
 * they watch the key and retry when it changes.
 *
 * The key lives for at least its time to live after a renewal was *sent*. So the holder counts from then. It considers
 * the lock lost slightly earlier, because its clock may be slower than the leader's. A key that is handed over keeps
 * the waiter's timer, so the new holder counts from its last renewal in the queue.
 *
 * A holder may be paused between checking the lock and using it. A write to the store covers that case with the
 * lock's `condition`. Other resources need the fencing token: it is the store's revision at acquisition, so every later
 * holder has a higher one.
 */
import { randomUUID } from 'node:crypto';
import type { Text } from '../../apps/messages.ts';
import { RequestError, RequestTimeoutError } from '../../client/errors.ts';
import { Probe } from '../../framework/probes.ts';
import type { SubmitOptions } from '../../rsl/client/client.ts';
import type {
  BatchedRequest,
  Condition,
  StoreOperation,
  Transaction,
} from '../machine/storeMessages.ts';
import { LockTurn } from './lockTurn.ts';
import {
  type CallOptions,
  errorOf,
  isLostReply,
  type StoreRequests,
  UNTIL_ANSWERED,
} from './storeRequests.ts';
import type { Watches } from './storeWatch.ts';

const QUEUED = new Probe('storeServer', 'a client waits in the queue of a lock');
export const HANDED_OVER = new Probe('storeServer', 'a waiter learns that it holds the lock');
const WITHDRAWN = new Probe('storeServer', 'a waiter withdraws its request for a lock');
const RENEWED = new Probe('storeServer', 'a holder renews its lock');

/** The options of {@link StoreClient.lock} and {@link StoreClient.tryLock}. See the example of {@link StoreLock}. */
export interface LockOptions {
  /**
   * How long a crashed or partitioned holder or waiter blocks the lock, in milliseconds. Default: 10,000. Minimum: 100.
   */
  readonly ttl?: number | undefined;
  /** Information about the holder that others can read, such as its address. */
  readonly value?: Text | undefined;
  /** Stops waiting for the lock. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A lock has expired or was released, or its client was closed. This error is the reason of the lock's `signal`.
 *
 * @executed A write with the option `lock` that throws this has had no effect. Other work may still take effect.
 * @remedy Stop the work that the lock protects, and acquire it again. Pass the lock's fencing `token` to each resource,
 * and raise `ttl` if renewals are late.
 * @example
 * if (error instanceof LockLostError) lock = await store.lock('leader');
 */
export class LockLostError extends Error {
  override readonly name = 'LockLostError';
}

export const MIN_LOCK_TTL = 100;

/** Fractions of the time to live: how long a holder relies on the lock, and when it renews it. */
const SAFE_FRACTION = 0.9;
const RENEWAL_FRACTION = 0.25;

const KEY_LOST = 'its key is gone, or has another value';

/** The length of a UUID plus a space. */
const ID_LENGTH = 37;

/** Extracts the holder's published value from the value of a lock's key. */
export const holderValue = (value: Buffer): Buffer => value.subarray(ID_LENGTH);

/** What `randomUUID` returns, and a space. */
const ID = /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12} $/;

/** True if a lock's key could have this value. */
export const isLockValue = (value: Buffer): boolean =>
  ID.test(value.toString('latin1', 0, ID_LENGTH));

/** A claim renews a held lock. `acquire` also takes a free lock, and `enqueue` also waits for another holder. */
type ClaimMode = 'renew' | 'acquire' | 'enqueue';

const batchOf = (...requests: readonly BatchedRequest[]) =>
  ({ type: 'batch', watched: [], requests }) as const;

/** A reading of both clocks, because the monotonic one stops while the machine is suspended. */
type Timestamp = readonly [monotonic: number, wall: number];

/**
 * A distributed lock with a fencing token, as {@link StoreClient.lock} returns it. It is renewed until it is released
 * or lost. The holder relies on 90 % of the time to live since its last renewal, which allows for clocks whose speeds
 * differ by 10 %.
 *
 * @example
 * const store = await StoreClient.connect('My.IronRSLStore.service.txt');
 * {
 *   await using lock = await store.lock('report', { ttl: 30_000, value: 'worker1' });
 *   await store.set('report/status', 'running', { lock });
 *   console.log(`Writing the report with the fencing token ${lock.token}`);
 * }
 * store.close();
 */
export class StoreLock {
  #token = 0;
  readonly #requests: StoreRequests;
  readonly #key: Text;
  readonly #value: Buffer;
  readonly #ttl: number;
  readonly #lost = new AbortController();
  /** When the latest successful renewal was sent. */
  #renewedAt: Timestamp = [Number.NEGATIVE_INFINITY, 0];

  private constructor(requests: StoreRequests, key: Text, ttl: number, value: Text) {
    this.#requests = requests;
    this.#key = key;
    this.#value = Buffer.concat([Buffer.from(`${randomUUID()} `), Buffer.from(value)]);
    this.#ttl = ttl;
  }

  /**
   * @internal Acquires a lock. If it is held, waits using `watches`, or returns `undefined` if `watches` is omitted.
   */
  static async take(
    requests: StoreRequests,
    key: Text,
    { ttl, value = '', signal }: LockOptions & { readonly ttl: number },
    watches?: Watches,
  ): Promise<StoreLock | undefined> {
    const lock = new StoreLock(requests, key, ttl, value);
    // A caller that waits for the lock also waits for the servers, without a timeout.
    const options = { signal, ...(watches && UNTIL_ANSWERED) };
    const turn = new LockTurn(requests, key, signal);
    const mode = watches ? 'enqueue' : 'acquire';
    try {
      for (;;) {
        let { holds, revision, ticket } = await lock.#claim(mode, options);
        if (ticket !== undefined) {
          QUEUED.hit();
          const holder = await turn.wait(ticket, lock.#untilRenewalMs);
          // Unless the lock was handed over, the next claim renews the entry in the queue, or joins it again.
          if (!holder?.value.equals(lock.#value)) continue;
          HANDED_OVER.hit();
          holds = true;
          revision = holder.revision;
        }
        lock.#token = revision;
        // The reply may arrive so late that the lock can no longer be relied on.
        if (holds && lock.#remainingMs > 0) break;
        if (watches === undefined) {
          if (holds) await lock.release();
          return undefined;
        }
        if (!holds) await watches.untilChanged(key, revision, signal);
      }
    } catch (error) {
      // The request may have been executed.
      (watches ? lock.#withdraw() : lock.release()).catch(() => {});
      throw error;
    }
    void lock.#keepAlive();
    return lock;
  }

  /**
   * The fencing token. Pass it to each protected resource, which must reject a token lower than one it has seen. Every
   * holder has a higher token than those before. Store it in 64 bits.
   */
  get token(): number {
    return this.#token;
  }

  /**
   * A condition for a transaction, which holds only while the store regards this holder as the lock's. The option
   * `lock` of a write adds it.
   */
  get condition(): Condition {
    return { type: 'is', key: this.#key, value: this.#value };
  }

  /** @internal Throws a {@link LockLostError} unless the lock's key has this value. */
  requireHolder(value: Buffer | undefined): void {
    if (value?.equals(this.#value)) return;
    this.#markLost(KEY_LOST);
    throw this.#lost.signal.reason;
  }

  /** Aborted with a {@link LockLostError} when the lock is lost or released. */
  get signal(): AbortSignal {
    if (this.#remainingMs <= 0) this.#markLost('it was not renewed in time');
    else if (this.#requests.client.closed.aborted) this.#markLost('the client is closed');
    return this.#lost.signal;
  }

  /** Whether the lock is still held. Reads the clocks, so it is correct even just after the process was paused. */
  get isHeld(): boolean {
    return !this.signal.aborted;
  }

  /** Releases the lock immediately. If the request fails, the lock expires after its time to live. */
  async release(options?: SubmitOptions): Promise<void> {
    this.#markLost('it was released');
    await this.#requests.expect(
      'committed',
      this.#ifHeld({ type: 'delete', key: this.#key }),
      options,
    );
  }

  /** Releases the lock at the end of an `await using` block. A failed request is ignored, since the lock then expires. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.release({ timeout: this.#ttl }).catch((error) => {
      if (!(error instanceof RequestError)) throw error;
    });
  }

  /** Leaves the queue, and releases the lock in case it was handed over already. */
  async #withdraw(): Promise<void> {
    WITHDRAWN.hit();
    const key = this.#key;
    const value = this.#value;
    const batch = batchOf({ type: 'dequeue', key, value }, this.#ifHeld({ type: 'delete', key }));
    await this.#requests.ask(batch);
  }

  #markLost(reason: string): void {
    if (this.#lost.signal.aborted) return;
    this.#lost.abort(
      new LockLostError(`The lock ${Buffer.from(this.#key)} is not held any more: ${reason}`),
    );
  }

  get #now(): Timestamp {
    return [this.#requests.client.timers.now(), Date.now()];
  }

  /** How much longer the lock is guaranteed to be held. */
  get #remainingMs(): number {
    const [monotonic, wall] = this.#now;
    const renewedAt = this.#renewedAt;
    return SAFE_FRACTION * this.#ttl - Math.max(monotonic - renewedAt[0], wall - renewedAt[1]);
  }

  /** The time left until `RENEWAL_FRACTION` of the time to live has passed since the last renewal. */
  get #untilRenewalMs(): number {
    return this.#remainingMs - (SAFE_FRACTION - RENEWAL_FRACTION) * this.#ttl;
  }

  #ifHeld(operation: StoreOperation): Transaction {
    return {
      type: 'transaction',
      conditions: [this.condition],
      operations: [operation],
      otherwise: [],
    };
  }

  /** Sends a batch that is safe to repeat. The `ticket` identifies the client's entry in the queue, if any. */
  async #claim(
    mode: ClaimMode,
    options: CallOptions,
  ): Promise<{ holds: boolean; revision: number; ticket: number | undefined }> {
    const mayAcquire = mode !== 'renew';
    const key = this.#key;
    const value = this.#value;
    const sentAt = this.#now;
    const expire = { type: 'expire', key, ttl: this.#ttl } as const;
    const setIfFree: Transaction = {
      type: 'transaction',
      conditions: [{ type: 'missing', key }],
      operations: [{ type: 'set', key, value }, expire],
      otherwise: [],
    };
    const batch = batchOf(
      ...(mode === 'enqueue' ? [{ type: 'enqueue', key, value, ttl: this.#ttl } as const] : []),
      ...(mayAcquire ? [setIfFree] : []),
      this.#ifHeld(expire),
      { type: 'status' },
    );
    try {
      const reply = await this.#requests.ask(batch, options);
      if (reply.type !== 'batched') throw errorOf(batch, reply);
      const { replies } = reply;
      // The replies are to `enqueue` and `setIfFree`, if they were sent, and then to the renewal and `status`.
      const ticket = replies[0]?.type === 'ticket' ? replies[0].ticket : undefined;
      const [renewal, status] = replies.slice(-2);
      const failed = replies.find(({ type }) => type === 'aborted');
      if (failed || renewal?.type !== 'committed' || status?.type !== 'status') {
        throw errorOf(batch, failed ?? { type: 'invalid' }, this.#requests.client);
      }
      const isQueued = ticket !== undefined;
      // The timer of the queue entry or of the key has restarted. A held lock that has run out meanwhile stays lost.
      if (isQueued || (renewal.holds && (mayAcquire || this.isHeld))) this.#renewedAt = sentAt;
      return { holds: renewal.holds, revision: status.revision, ticket };
    } catch (error) {
      if (!isLostReply(error)) throw error;
      return this.#claim(mode, mayAcquire ? options : { ...options, timeout: this.#remainingMs });
    }
  }

  async #keepAlive(): Promise<void> {
    const { signal } = this.#lost;
    while (this.isHeld) {
      await this.#requests.sleep(this.#untilRenewalMs, signal);
      if (!this.isHeld) return;
      RENEWED.hit();
      try {
        const options = { timeout: this.#remainingMs, signal, isIdempotent: true, isUrgent: true };
        const { holds } = await this.#claim('renew', options);
        if (!holds) this.#markLost(KEY_LOST);
      } catch (error) {
        if (!(error instanceof RequestTimeoutError)) this.#markLost((error as Error).message);
      }
    }
  }
}
