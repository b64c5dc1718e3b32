/**
 * # Writing entries to a store
 *
 * One transaction sets a key and its time to live, so an interruption never leaves a key permanent. One batch of
 * transactions is in flight at a time, so entries take effect in order.
 */
import type { StoreOperation, Transaction } from '../../../impl/apps/storeMessages.ts';
import type { SubmitOptions } from '../../../impl/client/caller.ts';
import { plural, showBytes, showCount } from '../../../impl/commandLine/counts.ts';
import { errorOf, type StoreRequests } from '../../../impl/store/client/storeRequests.ts';
import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import { checkLength, entryError, inBatches, type SourceEntry } from './entry.ts';

export interface ImportRules {
  readonly prefix: string;
  /** Keeps existing keys instead of replacing them. */
  readonly ifMissing?: boolean;
  /** Replaces an unknown time to live. If absent, such an entry is an error. */
  readonly unknownTtl?: number | 'skip';
}

type Write = SourceEntry & { readonly ttl: number };
type Requests = Pick<StoreRequests, 'ask'>;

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
    inFlight: 0,
  };

  /** `readBudget` returns the store's size limit in bytes, if a server reports it. */
  constructor(rules: ImportRules, readBudget: () => Promise<number | undefined>) {
    this.#readBudget = readBudget;
    this.#rules = rules;
    this.#prefix = Buffer.from(rules.prefix);
  }

  /** Describes what the store has acknowledged so far. */
  get summary(): string {
    const { added, replaced, kept, outsidePrefix, unknownTtl, inFlight } = this.#counts;
    return [
      `Imported ${plural(added + replaced, 'key')}`,
      replaced > 0 && `, of which ${showCount(replaced)} existed`,
      kept > 0 && `; kept ${plural(kept, 'existing key')}`,
      outsidePrefix > 0 && `; skipped ${showCount(outsidePrefix)} without the prefix`,
      unknownTtl > 0 && `; skipped ${showCount(unknownTtl)} with an unknown time to live`,
      inFlight > 0 && `; ${showCount(inFlight)} more may have been imported`,
    ]
      .filter(Boolean)
      .join('');
  }

  /** Returns what to write for an entry, or why it is skipped. Throws a TransferError if it cannot be imported. */
  check(entry: SourceEntry): Write | 'outsidePrefix' | 'unknownTtl' {
    const { key, value } = entry;
    if (!key.subarray(0, this.#prefix.length).equals(this.#prefix)) return 'outsidePrefix';
    const ttl = entry.ttl === 'unknown' ? this.#rules.unknownTtl : entry.ttl;
    if (ttl === 'skip') return 'unknownTtl';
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
    if (Number.isFinite(ttl) && ttl > MAX_TTL)
      throw entryError(entry, `the time to live is ${ttl} ms; the limit is ${MAX_TTL} ms`);
    checkLength(entry, 'key', key.length);
    checkLength(entry, 'value', value.length);
    return { ...entry, ttl };
  }

  /** If it throws a TransferError for an entry, all earlier entries have been written. */
  async write(
    entries: readonly SourceEntry[],
    requests: Requests,
    options?: SubmitOptions,
  ): Promise<void> {
    const writes: Write[] = [];
    try {
      for (const entry of entries) {
        const checked = this.check(entry);
        if (typeof checked === 'string') this.#counts[checked]++;
        else writes.push(checked);
      }
    } finally {
      for (const batch of inBatches(writes, ({ key, value }) => key.length + value.length))
        await this.#writeBatch(batch, requests, options);
    }
  }

  async #writeBatch(
    batch: readonly Write[],
    requests: Requests,
    options?: SubmitOptions,
  ): Promise<void> {
    const counts = this.#counts;
    const request = {
      type: 'batch',
      watched: [],
      requests: batch.map((each) => this.#transaction(each)),
    } as const;
    counts.inFlight = batch.length;
    const reply = await requests.ask(request, options);
    counts.inFlight = 0;
    if (reply.type === 'denied') {
      if (batch.length === 1)
        throw entryError(
          batch[0] as Write,
          'the user may not write it; add --prefix, or see `ironfleet users grant`',
        );
      // The store denies a batch as a whole. Bisection finds the key.
      const middle = batch.length >> 1;
      await this.#writeBatch(batch.slice(0, middle), requests, options);
      return this.#writeBatch(batch.slice(middle), requests, options);
    }
    if (reply.type !== 'batched') throw errorOf(request, reply);
    let failure: Error | undefined;
    for (const [index, each] of reply.replies.entries()) {
      if (each.type === 'committed')
        counts[
          !each.holds ? 'kept' : each.replies[0]?.type === 'notFound' ? 'added' : 'replaced'
        ]++;
      else {
        const isFull = each.type === 'aborted' && each.reply.type === 'full';
        failure ??= entryError(
          batch[index] as Write,
          isFull ? await this.#describeFullStore() : errorOf(request, each).message,
        );
      }
    }
    if (failure) throw failure;
  }

  async #describeFullStore(): Promise<string> {
    const budget = await this.#readBudget();
    const limit = budget === undefined ? 'limit' : `limit of ${showBytes(budget)}`;
    return `it does not fit into the store's ${limit}; delete keys, or import into a service with a larger storebytes=`;
  }

  #transaction({ key, value, ttl }: Write): Transaction {
    // The length reveals whether the key existed.
    const operations: StoreOperation[] = [
      { type: 'length', key },
      { type: 'set', key, value },
    ];
    if (Number.isFinite(ttl)) operations.push({ type: 'expire', key, ttl });
    const conditions = this.#rules.ifMissing ? [{ type: 'missing', key } as const] : [];
    return { type: 'transaction', conditions, operations, otherwise: [] };
  }
}
