/**
 * # Reading a store at one revision
 *
 * The store keeps no old values, and may change between two pages. So the reader keeps a copy in a spool on disk, and
 * applies the store's changes to it after each page. After the last page, the copy equals the store at one revision.
 *
 * Changes lack times to live and long values, so these are read afterwards. That fails if the key has changed again.
 * The reader then advances to a later revision, and reads such keys in the same batch as that revision. Only
 * these *drafts* are in memory. They override the spool, and move there when they are complete.
 */

import type { SubmitOptions } from '../../../impl/client/caller.ts';
import { Limit } from '../../../impl/framework/probes.ts';
import { prefixEnd } from '../../../impl/store/client/storeClient.ts';
import { errorOf, type StoreRequests } from '../../../impl/store/client/storeRequests.ts';
import { pollPastForgotten } from '../../../impl/store/client/storeWatch.ts';
import type {
  ChangeMessage,
  StoreReply,
  UserRequest,
} from '../../../impl/store/machine/storeMessages.ts';
import { MAX_LIST_LENGTH } from '../../../spec/apps/storeMessages.ts';
import { type Entry, inBatches, showKey, TransferError } from './entry.ts';
import type { Spool } from './spool.ts';

const PAGE_KEYS = new Limit(MAX_LIST_LENGTH, {
  name: 'pageKeys',
  scope: 'transfer',
  small: [2, 3, 6],
  goal: 'an export reads a page',
});

export interface Snapshot {
  readonly revision: number;
  /** In byte order of their keys. */
  readonly entries: Iterable<Entry>;
  /** The number of keys in all pages. It differs from the number of entries if clients wrote. */
  readonly keysRead: number;
}

interface Draft {
  readonly key: Buffer;
  value: Buffer | undefined;
  ttl: Entry['ttl'];
}

type Requests = Pick<StoreRequests, 'ask' | 'poll'>;
type Read = { readonly type: 'ttl' | 'get'; readonly key: Buffer };

interface Contended {
  readonly key: Buffer;
  readonly lacksValue: boolean;
}

/** How many later revisions the reader tries after the last page. */
const MAX_ROUNDS = 20;
/** The last rounds also read the most recently changed keys, in a batch that delays other clients more. */
const WIDE_ROUNDS = { count: 5, keys: (MAX_LIST_LENGTH - 1) >> 1 };

const TRY_LATER = 'export when there are fewer writes, or use `ironfleet backup`';
const STATUS = { type: 'status' } as const;

const nameOf = (key: Buffer): string => key.toString('latin1');
const keyBytes = ({ key }: Pick<Draft, 'key'>): number => key.length;

export class SnapshotReader {
  readonly #requests: Requests;
  readonly #options: SubmitOptions | undefined;
  readonly #prefix: string;
  readonly #spool: Spool;
  /** The entries that lack their value or time to live. */
  readonly #drafts = new Map<string, Draft>();
  /** The names of the latest keys that were set, oldest first. */
  #recent: readonly string[] = [];
  /** The first key of the next page; `undefined` after the last page. */
  #next: Buffer | undefined;
  #revision = 0;

  constructor(requests: Requests, prefix: string, spool: Spool, options?: SubmitOptions) {
    this.#requests = requests;
    this.#options = options;
    this.#prefix = prefix;
    this.#spool = spool;
    this.#next = Buffer.from(prefix);
  }

  /** `onPage` receives the number of keys read so far, and the number in the whole store. */
  async read(onPage: (keys: number, total: number) => void): Promise<Snapshot> {
    const { revision, keys: total } = await this.#expect('status', STATUS);
    this.#revision = revision;
    const range = {
      type: 'range',
      to: prefixEnd(this.#prefix),
      limit: PAGE_KEYS.value,
      keysOnly: false,
    } as const;
    let keysRead = 0;
    while (this.#next !== undefined) {
      PAGE_KEYS.hit();
      const { entries, more } = await this.#expect('entries', { ...range, from: this.#next });
      for (const [key, value] of entries) this.#set(key, value);
      const last = entries.at(-1);
      this.#next = more && last ? Buffer.concat([last[0], Buffer.of(0)]) : undefined;
      await this.#advance([]);
      keysRead += entries.length;
      onPage(keysRead, total);
    }
    const contended = new Map<string, Contended>();
    for (let round = 0; round < MAX_ROUNDS && this.#drafts.size > 0; round++) {
      for (const [name, { key, value }] of this.#drafts)
        contended.set(name, { key, lacksValue: value === undefined });
      const [batch = []] =
        round < MAX_ROUNDS - WIDE_ROUNDS.count
          ? inBatches(contended.values(), keyBytes)
          : inBatches(this.#withRecent(contended), keyBytes, WIDE_ROUNDS.keys);
      await this.#advance(batch);
    }
    for (const { key, value, ttl } of this.#drafts.values()) {
      if (value === undefined)
        throw new TransferError(
          `the long value of ${showKey(key)} changes too often; ${TRY_LATER}`,
        );
      this.#spool.set({ key, value, ttl });
    }
    return { revision: this.#revision, entries: this.#spool.entries(), keysRead };
  }

  *#withRecent(contended: ReadonlyMap<string, Contended>): Generator<Contended> {
    yield* contended.values();
    for (const name of this.#recent.toReversed())
      if (!contended.has(name)) yield { key: Buffer.from(name, 'latin1'), lacksValue: false };
  }

  /** Adds the keys of the drafts to the recent ones, and forgets the oldest. */
  #rememberDrafts(): void {
    const names = [
      ...this.#recent.filter((name) => !this.#drafts.has(name)),
      ...this.#drafts.keys(),
    ];
    const [newest = []] = inBatches(names.reverse(), ({ length }) => length, WIDE_ROUNDS.keys);
    this.#recent = newest.toReversed();
  }

  /** Advances the copy to the store's current revision. The `contended` keys are read at exactly that revision. */
  async #advance(contended: readonly Contended[]): Promise<void> {
    const reads = [
      ...contended.map(({ key }) => ({ type: 'ttl', key }) as const),
      ...contended.flatMap(({ key, lacksValue }) =>
        lacksValue ? [{ type: 'get', key } as const] : [],
      ),
    ];
    const { status, replies } = await this.#readWithStatus(reads);
    await this.#forEachChange(this.#revision, status.revision, (change) => this.#apply(change));
    this.#revision = status.revision;
    for (const [index, { key }] of reads.entries()) {
      const draft = this.#drafts.get(nameOf(key));
      if (draft) fill(draft, replies[index]);
    }
    if (status.expiring === 0)
      for (const draft of this.#drafts.values()) draft.ttl = Number.POSITIVE_INFINITY;
    this.#rememberDrafts();
    await this.#completeDrafts();
  }

  async #readWithStatus(reads: readonly Read[]) {
    const request = { type: 'batch', watched: [], requests: [STATUS, ...reads] } as const;
    const reply = await this.#expect('batched', request);
    const [status, ...replies] = reply.replies;
    if (status?.type !== 'status') throw errorOf(request, reply);
    return { status, replies };
  }

  async #forEachChange(
    after: number,
    target: number,
    visit: (change: ChangeMessage) => void,
  ): Promise<void> {
    if (after > target) throw rollbackError();
    for (let since = after; since < target;) {
      const { revision, changes } = await this.#expect('changed', {
        type: 'changes',
        prefix: this.#prefix,
        since,
      });
      for (const change of changes) if (change.revision <= target) visit(change);
      if (revision <= since) throw rollbackError();
      since = revision;
    }
  }

  #apply(change: ChangeMessage): void {
    // A later page will have this change.
    if (this.#next !== undefined && this.#next.compare(change.key) <= 0) return;
    // A view would keep its whole reply in memory.
    const key = Buffer.from(change.key);
    if (change.type === 'set') this.#set(key, Buffer.from(change.value));
    else if (change.type === 'setLong') this.#set(key, undefined);
    else this.#delete(key);
  }

  /** Skips keys that have changed since the copy's revision, because their times to live belong to later values. */
  async #readTtls(): Promise<void> {
    // The newest keys are the most likely to disappear.
    const withoutTtl = [...this.#drafts.values()].filter(({ ttl }) => ttl === 'unknown').reverse();
    const changed = new Set<string>();
    let checked = this.#revision;
    for (const batch of inBatches(withoutTtl, keyBytes)) {
      const { status, replies } = await this.#readWithStatus(
        batch.map(({ key }) => ({ type: 'ttl', key })),
      );
      await this.#forEachChange(checked, status.revision, ({ key }) => changed.add(nameOf(key)));
      checked = status.revision;
      for (const [index, draft] of batch.entries())
        if (!changed.has(nameOf(draft.key))) fill(draft, replies[index]);
    }
  }

  async #completeDrafts(): Promise<void> {
    await this.#readTtls();
    for (const [name, draft] of this.#drafts) {
      const { key } = draft;
      if (draft.value === undefined) {
        const watched = [{ type: 'unchanged', key, since: this.#revision }] as const;
        const { replies } = await this.#expect('batched', {
          type: 'batch',
          watched,
          requests: [{ type: 'get', key }],
        });
        fill(draft, replies[0]);
      }
      const { value, ttl } = draft;
      if (value === undefined || ttl === 'unknown') continue;
      this.#spool.set({ key, value, ttl });
      this.#drafts.delete(name);
    }
  }

  #set(key: Buffer, value: Buffer | undefined): void {
    const name = nameOf(key);
    // The order of the drafts is that of their changes.
    this.#drafts.delete(name);
    this.#drafts.set(name, { key, value, ttl: 'unknown' });
  }

  #delete(key: Buffer): void {
    this.#drafts.delete(nameOf(key));
    this.#spool.delete(key);
  }

  async #ask(request: UserRequest): Promise<StoreReply> {
    const reply = await this.#requests.ask(request, this.#options);
    if (reply.type !== 'forgotten' || request.type !== 'changes') return reply;
    const polled = await pollPastForgotten(this.#requests, request, this.#options?.signal);
    // A poll may reach a server that is behind, which is no rollback.
    return polled && polled.revision > request.since ? polled : reply;
  }

  async #expect<Type extends StoreReply['type']>(
    type: Type,
    request: UserRequest,
  ): Promise<StoreReply & { readonly type: Type }> {
    const reply = await this.#ask(request);
    if (reply.type === 'forgotten')
      throw new TransferError(
        `the store discards its changes faster than they can be read; ${TRY_LATER}`,
      );
    if (reply.type === 'denied')
      throw new TransferError(
        'the user may not read all these keys; narrow them with --prefix, or see `ironfleet users grant`',
      );
    if (reply.type !== type) throw errorOf(request, reply);
    return reply as StoreReply & { readonly type: Type };
  }
}

export const rollbackError = (): TransferError =>
  new TransferError('the servers were rolled back to earlier data; export again');

/** Records the reply to a `get` or a `ttl`, if that succeeded. */
function fill(draft: Draft, reply: StoreReply | undefined): void {
  if (reply?.type === 'found') draft.value = reply.value;
  if (reply?.type === 'number')
    draft.ttl = reply.number < 0 ? Number.POSITIVE_INFINITY : Math.max(1, Number(reply.number));
}
