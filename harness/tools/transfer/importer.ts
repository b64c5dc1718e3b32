/**
 * # Writing entries to a store, for `ironfleet kv import`
 *
 * A key that has a time to live keeps its value, and never expires earlier. The store does not mark locks, so any such
 * key may be one, and its holder relies on both.
 *
 * One transaction sets a key and its time to live, so an interruption never leaves a key permanent. One batch of
 * transactions is in flight at a time, so the entries of a key take effect in order.
 */

import type { SubmitOptions } from '../../../impl/client/caller.ts';
import { Probe } from '../../../impl/framework/probes.ts';
import { isLockValue } from '../../../impl/store/client/lock.ts';
import { errorOf, type StoreRequests } from '../../../impl/store/client/storeRequests.ts';
import type {
  StoreOperation,
  StoreReply,
  Transaction,
  UserRequest,
} from '../../../impl/store/machine/storeMessages.ts';
import { plural, showBytes, showCount } from '../../../impl/support/counts.ts';
import type { Warn } from '../../../impl/support/typedPath.ts';
import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import { BATCH_ITEMS, entryError, inBatches, lengthProblem, type SourceEntry } from './entry.ts';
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
type Send = (request: UserRequest) => Promise<StoreReply>;
type Requests = Pick<StoreRequests, 'ask'>;

/** Why an entry is not written: the counter to increment and, if the user gets a warning, its text. */
interface Skip {
  readonly count: 'outsidePrefix' | 'unknownTtl' | 'locks' | 'invalid';
  readonly problem?: string;
}

const MAY_BE_LOCK =
  'in the store it has a time to live, so it may be a held lock; delete it first, or let it expire';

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

  /** If it throws a TransferError for an entry, the earlier entries have been written, unless their keys had a time to live. */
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
    let pending = await this.#submit(batch, send);
    if (this.#rules.ifMissing) {
      this.#counts.kept += pending.length;
      return;
    }
    while (pending.length > 0)
      pending = await this.#submit(await this.#mergeExpiring(pending, send), send);
  }

  /** Returns the writes whose keys were kept. */
  async #submit(batch: readonly Write[], send: Send): Promise<readonly Write[]> {
    const [first] = batch;
    if (first === undefined) return [];
    const counts = this.#counts;
    const request = batchOf(batch.map((write) => this.#transactionOf(write)));
    BATCH_ITEMS.hit();
    counts.inFlight = batch.length;
    const reply = await send(request);
    counts.inFlight = 0;
    if (reply.type === 'batched') return this.#countReplies(batch, reply.replies);
    if (reply.type !== 'denied') throw errorOf(request, reply);
    if (batch.length === 1) {
      this.#skipOrThrow(
        first,
        'the user may not write it; add --prefix, or see `ironfleet users grant`',
      );
      return [];
    }
    // The store denies a batch as a whole. Bisection finds the key.
    const middle = batch.length >> 1;
    const kept = await this.#submit(batch.slice(0, middle), send);
    return [...kept, ...(await this.#submit(batch.slice(middle), send))];
  }

  /** Its condition holds if the key is to be kept. Otherwise its first reply shows whether the key existed. */
  #transactionOf({ key, value, ttl }: Write): Transaction {
    const otherwise: StoreOperation[] = [
      { type: 'length', key },
      { type: 'set', key, value },
    ];
    if (Number.isFinite(ttl)) otherwise.push({ type: 'expire', key, ttl });
    const isKept = this.#rules.ifMissing
      ? ({ type: 'exists', key } as const)
      : ({ type: 'expiresWithin', key, ttl: MAX_TTL + 1 } as const);
    return { type: 'transaction', conditions: [isKept], operations: [], otherwise };
  }

  async #countReplies(
    batch: readonly Write[],
    replies: readonly StoreReply[],
  ): Promise<readonly Write[]> {
    const kept: Write[] = [];
    let failure: Error | undefined;
    for (const [index, each] of replies.entries()) {
      const write = batch[index] as Write;
      if (each.type !== 'committed') {
        const isFull = each.type === 'aborted' && each.reply.type === 'full';
        failure ??= entryError(
          write,
          isFull
            ? await this.#describeFullStore()
            : errorOf(this.#transactionOf(write), each).message,
        );
      } else if (each.holds) kept.push(write);
      else this.#counts[each.replies[0]?.type === 'notFound' ? 'added' : 'replaced']++;
    }
    if (failure) throw failure;
    return kept;
  }

  /**
   * Handles the writes whose keys had a time to live. If the values are equal, the later expiry wins, so that an import
   * can be repeated. Returns the writes to try again, because their keys have expired or changed meanwhile.
   */
  async #mergeExpiring(writes: readonly Write[], send: Send): Promise<readonly Write[]> {
    const changed = new Set<Write>();
    const extended: Write[] = [];
    for (const [write, reply] of await transact(writes, comparisonOf, send)) {
      const [left] = reply.replies;
      if (left?.type !== 'number' || left.number < 0n) changed.add(write);
      else if (namesHolder(write.value))
        this.#skip(write, { count: 'locks', problem: 'it is a lock that is held' });
      else if (!reply.holds || !Number.isFinite(write.ttl)) this.#skipOrThrow(write, MAY_BE_LOCK);
      else if (left.number < write.ttl) extended.push(write);
      else this.#counts.kept++;
    }
    for (const [write, { holds }] of await transact(extended, extensionOf, send)) {
      if (holds) this.#counts.replaced++;
      else changed.add(write);
    }
    return writes.filter((write) => changed.has(write));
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

const comparisonOf = ({ key, value }: Write): Transaction => ({
  type: 'transaction',
  conditions: [{ type: 'is', key, value }],
  operations: [{ type: 'ttl', key }],
  otherwise: [{ type: 'ttl', key }],
});

const extensionOf = ({ key, value, ttl }: Write): Transaction => ({
  type: 'transaction',
  conditions: [
    { type: 'is', key, value },
    { type: 'expiresWithin', key, ttl },
  ],
  operations: [{ type: 'expire', key, ttl }],
  otherwise: [],
});

/** Executes a transaction for each write, in one batch. Returns each write with its reply. */
async function transact(
  writes: readonly Write[],
  transactionOf: (write: Write) => Transaction,
  send: Send,
) {
  if (writes.length === 0) return [];
  const request = batchOf(writes.map(transactionOf));
  const reply = await send(request);
  return writes.map((write, index) => {
    const each = (reply.type === 'batched' && reply.replies[index]) || reply;
    if (each.type !== 'committed') throw errorOf(request, each);
    return [write, each] as const;
  });
}

const batchOf = (requests: readonly Transaction[]): UserRequest => ({
  type: 'batch',
  watched: [],
  requests,
});
