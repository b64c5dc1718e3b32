/** # A cache of the keys with a prefix */
import type { Text } from '../../apps/messages.ts';
import { Probe } from '../../framework/probes.ts';
import type { StoreEntry, StoreValue } from '../machine/storeMessages.ts';
import {
  type CacheSource,
  type CacheUpdate,
  type KeyName,
  nameOf,
  PrefixFollower,
} from './prefixFollower.ts';
import { isLostReply } from './storeRequests.ts';
import { ChangesForgottenError } from './storeWatch.ts';

const RELOADED = new Probe('storeServer', 'a cache lists its keys again');

/** The options of {@link StoreClient.cache}. See the example of {@link StoreCache}. */
export interface CacheOptions {
  /** Caches only the keys with this prefix. The user needs the right to read all of them. */
  readonly prefix?: Text | undefined;
  /** Closes the cache, or stops waiting for it. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A copy of the keys with a prefix, as {@link StoreClient.cache} returns it. It follows the store until it is closed.
 *
 * It may lag, but it shows only states that the store has had, never half of a transaction, and never an earlier state
 * after a later one unless the store itself is restored. It changes only while the program awaits something. If the
 * store has forgotten changes, the cache lists the keys again, and shows its last state meanwhile. If it cannot go on,
 * as when the user loses the right to read, its methods throw that error.
 *
 * @example
 * const store = await StoreClient.connect('My.IronRSLStore.service.txt');
 * const config = await store.cache({ prefix: 'config/' });
 * await store.set('config/mode', 'fast');
 * await config.catchUp();
 * console.log(`${config.get('config/mode')}, at revision ${config.revision}`);
 * store.close();
 */
export class StoreCache {
  readonly #source: CacheSource;
  readonly #closing = new AbortController();
  readonly #closed: AbortSignal;
  #follower: PrefixFollower | undefined;
  #values = new Map<KeyName, StoreValue>();
  #sorted: readonly StoreEntry[] | undefined;
  #revision = 0;
  /** The client's count of rollbacks at the last update. Revisions are comparable only while it stays the same. */
  #rollbacks = 0;
  #updateCount = 0;
  /** Resolved at the next update, and when a follower stops. */
  #next = Promise.withResolvers<void>();
  #failure: Error | undefined;

  private constructor(source: CacheSource, signal: AbortSignal | undefined) {
    this.#source = source;
    const signals = [this.#closing.signal, source.requests.client.closed];
    this.#closed = AbortSignal.any(signal ? [signal, ...signals] : signals);
  }

  /** @internal Resolves when the cache has its first state. */
  static async open(source: CacheSource, signal: AbortSignal | undefined): Promise<StoreCache> {
    // Unlike the cache's own requests, this one has a timeout.
    await source.store.revision({ signal });
    const cache = new StoreCache(source, signal);
    void cache.#follow();
    while (cache.#updateCount === 0) await cache.#nextWhileOpen();
    return cache;
  }

  /** The store had the cached state at this revision. */
  get revision(): number {
    return this.#revision;
  }

  /** The number of keys. */
  get size(): number {
    return this.#current.size;
  }

  /** Returns the key's value, or `undefined`. `key` includes the prefix. Do not modify the Buffer. */
  get(key: Text): Buffer | undefined {
    return this.#current.get(nameOf(key))?.value;
  }

  /** Returns all keys in byte order, with their values and revisions. Later changes do not affect the result. */
  entries(): readonly StoreEntry[] {
    const values = this.#current;
    this.#sorted ??= [...values.keys()].sort().map((name) => {
      const { value, revision } = values.get(name) as StoreValue;
      return [Buffer.from(name, 'latin1'), value, revision];
    });
    return this.#sorted;
  }

  /** Yields the revision at once, and again whenever the cache has changed since, until it is closed. */
  async *updates(): AsyncGenerator<number, void> {
    for (let seen = 0; !this.#closed.aborted;) {
      if (seen === this.#updateCount) await this.#next.promise;
      else {
        seen = this.#updateCount;
        yield this.#revision;
      }
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Waits until the cache has every change that was made before this call, such as the program's own writes. */
  async catchUp(): Promise<void> {
    const revision = await this.#source.store.revision();
    const { rollbacks } = this.#source.requests.client;
    const isBehind = () => this.#revision < revision || this.#rollbacks !== rollbacks.count;
    while (isBehind() || this.#failure !== undefined) {
      const next = this.#nextWhileOpen();
      // A follower that fails is replaced, or its error becomes the cache's.
      const published = this.#follower?.publishes(revision).catch(() => false);
      if (await Promise.race([published, next])) return;
      await next;
    }
  }

  /** Stops following the store, as closing the client does. The last state remains readable. */
  close(): void {
    this.#closing.abort();
  }

  /** Closes the cache at the end of a `using` block. */
  [Symbol.dispose](): void {
    this.close();
  }

  get #current(): ReadonlyMap<KeyName, StoreValue> {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#values;
  }

  async #nextWhileOpen(): Promise<void> {
    if (!this.#closed.aborted) await this.#next.promise;
    if (this.#closed.aborted) throw this.#failure ?? this.#closed.reason;
  }

  async #follow(): Promise<void> {
    while (!this.#closed.aborted) {
      RELOADED.hitIf(this.#updateCount > 0);
      this.#follower = new PrefixFollower(
        this.#source,
        (update) => this.#apply(update),
        this.#closed,
      );
      try {
        await this.#follower.run();
      } catch (error) {
        const canRecover = error instanceof ChangesForgottenError || isLostReply(error);
        if (!canRecover && !this.#closed.aborted) {
          this.#failure = error as Error;
          this.close();
        }
      }
      this.#notify();
    }
  }

  #apply({ revision, listed, changed }: CacheUpdate): void {
    this.#values = listed ?? this.#values;
    for (const [name, value] of changed) {
      if (value === undefined) this.#values.delete(name);
      else this.#values.set(name, value);
    }
    this.#revision = revision;
    this.#rollbacks = this.#source.requests.client.rollbacks.count;
    this.#sorted = undefined;
    this.#updateCount++;
    this.#notify();
  }

  #notify(): void {
    this.#next.resolve();
    this.#next = Promise.withResolvers();
  }
}
