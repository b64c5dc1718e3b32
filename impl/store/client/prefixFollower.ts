/**
 * # Following the keys with a prefix
 *
 * The store keeps no old values, and changes between the pages of a list. So the follower watches whole commits while it
 * lists, and lays them over the list. Once the watch has passed the end of the list, the result is a state that the store
 * has had; see `spec/apps/storeChanges.ts`.
 *
 * A change omits a long value. The follower reads that, and uses it if it has the change's revision. If the key has
 * changed again, it publishes nothing until the watch has reached the value that it has read.
 */
import type { Text } from '../../apps/messages.ts';
import { Probe } from '../../framework/probes.ts';
import type { SubmitOptions } from '../../rsl/client/client.ts';
import type { StoreEntry, StoreValue } from '../machine/storeMessages.ts';
import { OperationFailedError, type StoreRequests, UNTIL_ANSWERED } from './storeRequests.ts';
import {
  ChangesForgottenError,
  ROLLED_BACK,
  type StoreChange,
  type Watches,
} from './storeWatch.ts';

const LONG_VALUE_READ = new Probe('storeServer', 'a cache reads a value that a change omits');

/** A key, as a string with one character for each byte. */
export type KeyName = string;

export const nameOf = (key: Text): KeyName => Buffer.from(key).toString('latin1');

/** Takes a copy of the keys from one state of the store to a later one. */
export interface CacheUpdate {
  readonly revision: number;
  /** If present, these entries replace all others before the changes are applied. */
  readonly listed: Map<KeyName, StoreValue> | undefined;
  /** `undefined` stands for a deleted key. */
  readonly changed: ReadonlyMap<KeyName, StoreValue | undefined>;
}

/** The methods of `StoreClient` that a cache uses. */
interface StoreReader {
  list(range: { prefix: Text; revisions: true }, options: SubmitOptions): AsyncIterable<StoreEntry>;
  read(key: Text, options: SubmitOptions): Promise<StoreValue | undefined>;
  revision(options?: SubmitOptions): Promise<number>;
  transaction(
    reads: { operations: readonly { type: 'read'; key: Text }[] },
    options: SubmitOptions,
  ): Promise<{ readonly results: readonly unknown[] }>;
}

export interface CacheSource {
  readonly store: StoreReader;
  readonly requests: StoreRequests;
  readonly watches: Watches;
  readonly prefix: Text;
}

export class PrefixFollower {
  readonly #source: CacheSource;
  readonly #publish: (update: CacheUpdate) => void;
  readonly #stopping = new AbortController();
  readonly #options: typeof UNTIL_ANSWERED & { readonly signal: AbortSignal };
  #rollbacks = 0;
  /** The watch has delivered all commits up to this revision. */
  #revision = 0;
  #advanced = Promise.withResolvers<void>();
  #isLoaded = false;
  /** Whether the list and all delivered commits are published. */
  #isPublished = false;
  #listed: CacheUpdate['listed'];
  /** The changes that are not published yet. */
  readonly #changed = new Map<KeyName, StoreValue | undefined>();
  /** The revisions of those whose value is still unknown. */
  readonly #omitted = new Map<KeyName, number>();
  /** The keys whose value was omitted since the last update, with what a read has returned. */
  readonly #longValues = new Map<KeyName, StoreValue | undefined>();

  constructor(source: CacheSource, publish: (update: CacheUpdate) => void, signal: AbortSignal) {
    this.#source = source;
    this.#publish = publish;
    this.#options = { ...UNTIL_ANSWERED, signal: AbortSignal.any([signal, this.#stopping.signal]) };
  }

  /** Publishes updates until the signal is aborted. Throws a ChangesForgottenError if a new follower must take over. */
  async run(): Promise<void> {
    const { watches, prefix } = this.#source;
    const failure = Promise.withResolvers<never>();
    const follow = async (): Promise<void> => {
      let isFirst = true;
      for await (const page of watches.commitPages({ prefix, signal: this.#options.signal })) {
        // The first page is empty, and has the revision from which the watch starts.
        if (isFirst) {
          this.#rollbacks = this.#source.requests.client.rollbacks.count;
          this.#load().catch(failure.reject);
        }
        isFirst = false;
        for (const { revision, changes } of page.commits) {
          for (const change of changes) this.#apply(change);
          this.#revision = revision;
          this.#publishIfComplete();
        }
        this.#revision = page.revision;
        if (this.#needsLongValues) await this.#readLongValues();
        this.#advanced.resolve();
        this.#advanced = Promise.withResolvers();
      }
    };
    try {
      await Promise.race([follow(), failure.promise]);
    } finally {
      this.#stopping.abort();
      this.#advanced.resolve();
    }
  }

  /** Resolves to true when the published state has all changes up to a revision, or to false if the follower stops. */
  async publishes(revision: number): Promise<boolean> {
    if (!(await this.#reaches(revision))) return false;
    const isPending = () => !this.#isPublished || this.#isRolledBack;
    while (isPending() && !this.#stopping.signal.aborted) await this.#advanced.promise;
    return !isPending();
  }

  get #isRolledBack(): boolean {
    return this.#rollbacks !== this.#source.requests.client.rollbacks.count;
  }

  async #load(): Promise<void> {
    const { store, prefix } = this.#source;
    const listed = new Map<KeyName, StoreValue>();
    for await (const [key, value, revision] of store.list(
      { prefix, revisions: true },
      this.#options,
    ))
      listed.set(nameOf(key), copyOf(value, revision as number));
    if (!(await this.#reaches(await store.revision(this.#options)))) return;
    this.#listed = listed;
    this.#isLoaded = true;
    this.#publishIfComplete();
  }

  /** A poll reports an idle prefix only when it times out, so an ordinary read checks whether anything is to come. */
  async #reaches(revision: number): Promise<boolean> {
    const { requests, prefix } = this.#source;
    while (this.#revision < revision && !this.#stopping.signal.aborted) {
      const { promise: advanced } = this.#advanced;
      const request = { type: 'commits', prefix, isKey: false, since: this.#revision } as const;
      const reply = await requests.askUntilAnswered(request, this.#options.signal);
      if (reply === undefined) continue;
      if (reply.type === 'commits' && reply.commits.length === 0) break;
      await advanced;
    }
    return !this.#stopping.signal.aborted;
  }

  #apply({ type, key, value, revision }: StoreChange): void {
    const name = nameOf(key);
    this.#omitted.delete(name);
    if (type !== 'set') this.#changed.set(name, undefined);
    else if (value !== undefined) this.#changed.set(name, copyOf(value, revision));
    else {
      this.#omitted.set(name, revision);
      this.#longValues.set(name, this.#longValues.get(name));
    }
  }

  /** Reading again is in vain while the watch has not reached the values of the last read. */
  get #needsLongValues(): boolean {
    return (
      this.#omitted.size > 0
      && this.#longValues.values().every((read) => (read?.revision ?? 0) <= this.#revision)
    );
  }

  /** Reads them at one revision, so that the state is complete when the watch gets there. */
  async #readLongValues(): Promise<void> {
    LONG_VALUE_READ.hit();
    const { store } = this.#source;
    const names = [...this.#longValues.keys()];
    const keys = names.map((name) => Buffer.from(name, 'latin1'));
    const operations = keys.map((key) => ({ type: 'read', key }) as const);
    const values = await store.transaction({ operations }, this.#options).then(
      ({ results }) => results as readonly (StoreValue | undefined)[],
      (error) => {
        const isTooLarge = error instanceof OperationFailedError && error.failure === 'invalid';
        if (!isTooLarge) throw error;
        return Promise.all(keys.map((key) => store.read(key, this.#options)));
      },
    );
    for (const [index, name] of names.entries()) this.#longValues.set(name, values[index]);
    this.#publishIfComplete();
  }

  #publishIfComplete(): void {
    this.#isPublished = false;
    for (const [name, revision] of this.#omitted) {
      const read = this.#longValues.get(name);
      if (read?.revision !== revision) return;
      this.#changed.set(name, copyOf(read.value, revision));
      this.#omitted.delete(name);
    }
    this.#longValues.clear();
    if (!this.#isLoaded || this.#options.signal.aborted) return;
    if (this.#isRolledBack) throw new ChangesForgottenError(this.#revision, ROLLED_BACK);
    this.#publish({ revision: this.#revision, listed: this.#listed, changed: this.#changed });
    this.#listed = undefined;
    this.#changed.clear();
    this.#isPublished = true;
  }
}

/** A view would keep its whole reply in memory. */
const copyOf = (value: Buffer, revision: number): StoreValue => ({
  value: Buffer.from(value),
  revision,
});
