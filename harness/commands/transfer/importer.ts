/**
 * # Writing entries to a store, for `ironfleet kv import`
 *
 * `write` checks the entries and splits them into batches. `#attempt` reads a batch's existing keys, and gives each
 * write a *guard*: a condition that fails if the key has become a held lock since; see `guards.ts`. `#submit` sends the
 * batch, and `#writeBatch` retries the writes whose guards failed.
 *
 * One transaction sets a key and its time to live, so an interruption never leaves a key permanent. One batch of
 * transactions is in flight at a time, so the entries of a key take effect in order.
 */

import type { StoreOperation, StoreReply, Transaction } from '../../../impl/apps/storeMessages.ts';
import type { SubmitOptions } from '../../../impl/client/caller.ts';
import { plural, showBytes, showCount } from '../../../impl/commandLine/counts.ts';
import type { Warn } from '../../../impl/commandLine/typedPath.ts';
import { Probe } from '../../../impl/framework/probes.ts';
import { isLockValue } from '../../../impl/store/client/lock.ts';
import { errorOf, type StoreRequests } from '../../../impl/store/client/storeRequests.ts';
import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import { BATCH_ITEMS, entryError, inBatches, lengthProblem, type SourceEntry } from './entry.ts';
import { type Guard, ifMissing, readGuards, readLengths, type Send } from './guards.ts';
import { namesHolder } from './lockValues.ts';

export interface ImportRules {
  readonly prefix: string;
  /** Keeps existing keys instead of replacing them. */
  readonly ifMissing?: boolean;
  /** Replaces an unknown time to live. If absent, such an entry is an error. */
  readonly unknownTtl?: number | 'skip';
  /** Skips and lists the entries that cannot be imported. If absent, the first one is an error. */
  readonly skipInvalid?: boolean;
}

type Write = SourceEntry & { readonly ttl: number };
type GuardedWrite = readonly [write: Write, guard: Guard];
type Requests = Pick<StoreRequests, 'ask'>;

/** Why an entry is not written: the counter to increment and, if the user gets a warning, its text. */
interface Skip {
  readonly count: 'outsidePrefix' | 'unknownTtl' | 'locks' | 'invalid';
  readonly problem?: string;
}

/** How often the import reads and writes a key that clients change in between. */
const MAX_ATTEMPTS = 50;

const BATCH_BEGUN = new Probe('transfer', 'an import begins a batch');

const entryBytes = ({ key, value }: Write): number => key.length + value.length;

export class Importer {
  readonly #rules: ImportRules;
  readonly #readBudget: () => Promise<number | undefined>;
  readonly #prefix: Buffer;
  readonly #counts = {
    added: 0,
    replaced: 0,
    kept: 0,
    outsidePrefix: 0,
    unknownTtl: 0,
    locks: 0,
    invalid: 0,
    possibleLocks: 0,
    inFlight: 0,
  };
  /** Receives a line for each entry that is skipped as invalid or as a lock. */
  warn: Warn = () => {};

  /** `readBudget` returns the store's size limit in bytes, if a server reports it. */
  constructor(rules: ImportRules, readBudget: () => Promise<number | undefined>) {
    this.#readBudget = readBudget;
    this.#rules = rules;
    this.#prefix = Buffer.from(rules.prefix);
  }

  /** Describes what the store has acknowledged so far. */
  get summary(): string {
    const { added, replaced, kept, outsidePrefix, unknownTtl, locks, invalid, inFlight } =
      this.#counts;
    return [
      `Imported ${plural(added + replaced, 'key')}`,
      replaced > 0 && `, of which ${showCount(replaced)} existed`,
      kept > 0 && `; kept ${plural(kept, 'existing key')}`,
      outsidePrefix > 0 && `; skipped ${showCount(outsidePrefix)} without the prefix`,
      unknownTtl > 0 && `; skipped ${showCount(unknownTtl)} with an unknown time to live`,
      locks > 0 && `; skipped ${plural(locks, 'lock')}`,
      invalid > 0 && `; skipped ${showCount(invalid)} that cannot be imported`,
      inFlight > 0 && `; ${showCount(inFlight)} more may have been imported`,
    ]
      .filter(Boolean)
      .join('');
  }

  /** A warning if the import has replaced keys that may be locks of a library that it does not recognise. */
  get lockWarning(): string | undefined {
    const { possibleLocks } = this.#counts;
    if (possibleLocks === 0) return undefined;
    return `Replaced ${plural(possibleLocks, 'key')} that had a time to live and another value. If Redis clients use such a key as a lock, it may get two holders; --if-missing prevents that`;
  }

  /** Returns what to write for an entry, or why it is skipped. Throws a TransferError if the import must stop. */
  check(entry: SourceEntry): Write | Skip {
    const { key, value } = entry;
    if (!key.subarray(0, this.#prefix.length).equals(this.#prefix))
      return { count: 'outsidePrefix' };
    const ttl = entry.ttl === 'unknown' ? this.#rules.unknownTtl : entry.ttl;
    if (ttl === 'skip') return { count: 'unknownTtl' };
    if (entry.mayLackValue && !this.#rules.ifMissing) {
      throw entryError(
        entry,
        'the input seems to have no values; run etcdctl without --keys-only, or add --if-missing to keep existing values',
      );
    }
    if (ttl === undefined) {
      throw entryError(
        entry,
        'the input lacks its time to live, as for every lease of etcd; add --unknown-ttl with a time such as 60s, or skip, or never',
      );
    }
    if (entry.ttl === 'unknown' && !Number.isFinite(ttl) && isLockValue(value))
      return { count: 'locks', problem: 'it is a lock, which would never expire' };
    const problem =
      entry.problem
      ?? ttlProblem(ttl)
      ?? lengthProblem('key', key.length)
      ?? lengthProblem('value', value.length);
    return problem === undefined ? { ...entry, ttl } : this.#invalid(entry, problem);
  }

  /** If it throws a TransferError for an entry, the earlier entries have been written, unless their keys changed meanwhile. */
  async write(
    entries: readonly SourceEntry[],
    requests: Requests,
    options?: SubmitOptions,
  ): Promise<void> {
    const writes: Write[] = [];
    try {
      for (const entry of entries) {
        const checked = this.check(entry);
        if ('count' in checked) this.#skip(entry, checked);
        else writes.push(checked);
      }
    } finally {
      // If `check` throws, the entries before the invalid one are still written.
      for (const batch of inBatches(writes, entryBytes))
        await this.#writeBatch(batch, (request) => requests.ask(request, options));
    }
  }

  #invalid(entry: SourceEntry, problem: string): Skip {
    if (this.#rules.skipInvalid) return { count: 'invalid', problem };
    throw entryError(entry, `${problem}. To skip and list such keys, add --skip-invalid`);
  }

  #skip(entry: SourceEntry, { count, problem }: Skip): void {
    this.#counts[count]++;
    if (problem !== undefined) this.warn(`Skipped ${entryError(entry, problem).message}`);
  }

  #skipOrThrow(entry: SourceEntry, problem: string): void {
    this.#skip(entry, this.#invalid(entry, problem));
  }

  async #writeBatch(batch: readonly Write[], send: Send): Promise<void> {
    BATCH_BEGUN.hit();
    const keys = this.#rules.ifMissing ? [] : batch.map(({ key }) => key);
    const lengths = keys.length > 0 ? await readLengths(send, keys) : new Map<Buffer, number>();
    // The existing values may be read and compared, so they count towards the size.
    const withExisting = (write: Write) => entryBytes(write) + (lengths.get(write.key) ?? 0);
    for (const part of inBatches(batch, withExisting)) {
      const existing = part.map(({ key }) => key).filter((key) => lengths.has(key));
      let failed = await this.#attempt(part, existing, send);
      for (let attempts = 1; failed.length > 0 && attempts < MAX_ATTEMPTS; attempts++) {
        const retried = this.#lastOfEachKey(failed);
        const retriedKeys = retried.map(({ key }) => key);
        failed = await this.#attempt(retried, retriedKeys, send);
      }
      for (const write of failed)
        this.#skipOrThrow(write, 'clients keep changing it; stop them, or add --if-missing');
    }
  }

  /** Only one write of a key can meet its condition in a batch. The earlier ones count as replaced by the last. */
  #lastOfEachKey(writes: readonly Write[]): readonly Write[] {
    const last = new Map(writes.map((write) => [write.key.toString('latin1'), write]));
    this.#counts.replaced += writes.length - last.size;
    return [...last.values()];
  }

  /** Reads the keys that may exist, and writes all but the locks. Returns the writes whose keys changed in between. */
  async #attempt(
    writes: readonly Write[],
    mayExist: readonly Buffer[],
    send: Send,
  ): Promise<readonly Write[]> {
    const guards = await readGuards(send, mayExist);
    const guarded: GuardedWrite[] = [];
    for (const write of writes) {
      const guard = guards.get(write.key) ?? ifMissing(write.key);
      if (guard !== 'lock') guarded.push([write, guard]);
      else if (namesHolder(write.value))
        this.#skip(write, { count: 'locks', problem: 'it is a lock that is held' });
      else {
        // Write the earlier entries before the import stops at this one.
        if (!this.#rules.skipInvalid) await this.#submit(guarded, send);
        this.#skipOrThrow(write, 'the store has a held lock of this name; wait for its release');
      }
    }
    return this.#submit(guarded, send);
  }

  /** Returns the writes whose conditions failed, unless their keys are to be kept. */
  async #submit(batch: readonly GuardedWrite[], send: Send): Promise<readonly Write[]> {
    const [first] = batch;
    if (first === undefined) return [];
    const counts = this.#counts;
    const watched = batch.flatMap(([{ key }, { since }]) =>
      since === undefined ? [] : [{ type: 'unchanged', key, since } as const],
    );
    const request = { type: 'batch', watched, requests: batch.map(transactionOf) } as const;
    BATCH_ITEMS.hit();
    counts.inFlight = batch.length;
    const reply = await send(request);
    counts.inFlight = 0;
    if (reply.type === 'batched')
      return reply.holds ? this.#countReplies(batch, reply.replies) : batch.map(([write]) => write);
    if (reply.type !== 'denied') throw errorOf(request, reply);
    if (batch.length === 1) {
      this.#skipOrThrow(
        first[0],
        'the user may not write it; add --prefix, or see `ironfleet users grant`',
      );
      return [];
    }
    // The store denies a batch as a whole. Bisection finds the key.
    const middle = batch.length >> 1;
    const failed = await this.#submit(batch.slice(0, middle), send);
    return [...failed, ...(await this.#submit(batch.slice(middle), send))];
  }

  async #countReplies(
    batch: readonly GuardedWrite[],
    replies: readonly StoreReply[],
  ): Promise<readonly Write[]> {
    const counts = this.#counts;
    const failed: Write[] = [];
    let failure: Error | undefined;
    for (const [index, each] of replies.entries()) {
      const guarded = batch[index] as GuardedWrite;
      const [write, { condition }] = guarded;
      if (each.type !== 'committed') {
        const isFull = each.type === 'aborted' && each.reply.type === 'full';
        failure ??= entryError(
          write,
          isFull ? await this.#describeFullStore() : errorOf(transactionOf(guarded), each).message,
        );
      } else if (each.holds) {
        counts[condition.type === 'missing' ? 'added' : 'replaced']++;
        // Only a key with a time to live is guarded by its old value.
        if (condition.type === 'is' && !write.value.equals(Buffer.from(condition.value)))
          counts.possibleLocks++;
      } else if (this.#rules.ifMissing) counts.kept++;
      else failed.push(write);
    }
    if (failure) throw failure;
    return failed;
  }

  async #describeFullStore(): Promise<string> {
    const budget = await this.#readBudget();
    const limit = budget === undefined ? 'limit' : `limit of ${showBytes(budget)}`;
    return `it does not fit into the store's ${limit}; delete keys, or import into a service with a larger storebytes=`;
  }
}

const ttlProblem = (ttl: number): string | undefined =>
  Number.isFinite(ttl) && ttl > MAX_TTL
    ? `the time to live is ${ttl} ms; the limit is ${MAX_TTL} ms, or 100 years`
    : undefined;

function transactionOf([{ key, value, ttl }, { condition }]: GuardedWrite): Transaction {
  const operations: StoreOperation[] = [{ type: 'set', key, value }];
  if (Number.isFinite(ttl)) operations.push({ type: 'expire', key, ttl });
  return { type: 'transaction', conditions: [condition], operations, otherwise: [] };
}
