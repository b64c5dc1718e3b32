/**
 * # The store's change log
 *
 * Implements `spec/apps/storeChanges.ts`. Each write of a key is a *change* with the next *revision* number. Watchers
 * read the changes after a revision. Beyond a budget in bytes, the oldest are *forgotten*: removed from the queue.
 *
 * The changes of one request are a *commit*. Each but the first is marked as *later*.
 *
 * One request can write more than the budget. So the keys of forgotten changes are kept for longer, within a second budget.
 * They are not part of the replicated state, and no request reads them. Only the server does, for its watchers. Of a large
 * prefix that is deleted, it remembers just the prefix.
 */

import type { ChangeLimits } from '../../../spec/apps/storeChanges.ts';
import type { ChangeMessage, Commit } from '../../../spec/apps/storeMessages.ts';
import { DEFAULT_LIMITS } from '../../../spec/apps/storeState.ts';
import { ENTRY_BYTES } from '../../apps/entryMap.ts';
import { countIn, type EntryPage, keysIn } from '../../apps/entryPage.ts';
import { type ByteString, bytesOf, type StoredValue } from '../../apps/fields.ts';
import { MAX_LIST_LENGTH } from '../../apps/messages.ts';
import { Limit, Tap } from '../../framework/probes.ts';
import { ChangeQueue } from './changeQueue.ts';
import type { SentReply } from './storeMessages.ts';

export const CHANGES_BYTES = new Limit(DEFAULT_LIMITS.changesBytes, {
  name: 'changesBytes',
  scope: 'storeReplies',
  small: [400, 1_500, 4_000],
  goal: 'the store forgets a change',
});
export const CHANGED_VALUE_BYTES = new Limit(DEFAULT_LIMITS.changedValueBytes, {
  name: 'changedValueBytes',
  scope: 'storeReplies',
  small: [200, 600],
  goal: 'a change omits a long value',
});

/** The size of a page of keys or changes. */
export const RANGE_ENTRIES = new Limit(MAX_LIST_LENGTH, {
  name: 'rangeEntries',
  scope: 'storeReplies',
  small: [1, 3],
  goal: 'a page of changes has all the entries that it may have',
});
export const RANGE_BYTES = new Limit(1024 * 1024, {
  name: 'rangeBytes',
  scope: 'storeReplies',
  small: [20, 300],
  goal: 'a page of changes has all the bytes that it may have',
});

export const CHANGE_KEPT = new Tap<
  [
    change: Pick<ChangeMessage, 'type' | 'revision' | 'key'> & { value?: StoredValue },
    isLater?: boolean,
    longValue?: StoredValue,
  ]
>('changeKept');
export const REVISIONS_SKIPPED = new Tap<[from: number, to: number]>('revisionsSkipped');

/** The key of a forgotten change is truncated to this length. */
const MAX_FORGOTTEN_KEY_BYTES = new Limit(256, {
  name: 'forgottenKeyBytes',
  scope: 'storeServer',
  small: [1, 2],
  goal: 'the key of a forgotten change is truncated',
});

export type KeyEffect = { readonly value: StoredValue } | 'deleted' | 'expired';

/** The bounds of a commit with more changes are remembered, since every watcher would scan it. */
const LARGE_COMMIT = 256;

type CommitBounds = Pick<Commit, 'first' | 'last'>;

/** The changes after revision `since` to keys with `prefix`, or with `isKey` to that key. */
export interface Selection {
  readonly prefix: ByteString;
  readonly isKey?: boolean;
  readonly since: number;
}

/** The changes after revision `from`, up to `to`, have deleted keys with this prefix. They were forgotten at once. */
interface SkippedPrefix {
  readonly prefix: ByteString;
  readonly from: number;
  readonly to: number;
  /** The forgotten changes up to `from`. */
  readonly earlierKeys: StoreChanges | undefined;
}

export class StoreChanges {
  readonly #limits: ChangeLimits;
  readonly #chunkBytes: number;
  #queue: ChangeQueue;
  /** How much of the budget is used. */
  #bytes = 0;
  readonly #keepsForgottenKeys: boolean;
  /** The latest forgotten changes, without values. */
  #forgottenKeys: StoreChanges | undefined;
  #skippedPrefix: SkippedPrefix | undefined;
  #largeCommits: readonly CommitBounds[] = [];

  constructor(limits: ChangeLimits, chunkBytes: number, keepsForgottenKeys = true) {
    this.#limits = limits;
    this.#chunkBytes = chunkBytes;
    this.#queue = new ChangeQueue(chunkBytes, 0);
    this.#keepsForgottenKeys = keepsForgottenKeys;
  }

  /** The revision of the latest change. */
  get revision(): number {
    return this.#queue.latest;
  }

  /** The revision of the latest change that is no longer kept. */
  get forgotten(): number {
    return this.#queue.removed;
  }

  /** The mean size of the changes that are kept. */
  get meanBytes(): number {
    return Math.ceil(this.#bytes / Math.max(this.revision - this.forgotten, 1));
  }

  /** Records that a key was set, or how it was removed. */
  note(key: ByteString, effect: KeyEffect, isLater: boolean): void {
    const revision = this.revision + 1;
    if (typeof effect === 'string') this.keep({ type: effect, revision, key }, isLater);
    else if (CHANGED_VALUE_BYTES.hitIf(effect.value.length > this.#limits.changedValueBytes))
      this.keep({ type: 'setLong', revision, key }, isLater, effect.value);
    else this.keep({ type: 'set', revision, key, value: effect.value.toString('latin1') }, isLater);
  }

  /**
   * Records the deletion of the keys in `pages`, by a request that began at revision `committed`. The first keys are only
   * counted if the others exceed the budget, so the time is bounded.
   */
  noteDeletedPrefix(prefix: ByteString, pages: readonly EntryPage[], committed: number): void {
    const maxKept = Math.floor(this.#limits.changesBytes / (ENTRY_BYTES + prefix.length));
    const skipped = Math.max(0, countIn(pages) - maxKept);
    if (skipped > 0) {
      const from = this.revision;
      let revision = from;
      for (const key of CHANGE_KEPT.isObserved ? keysIn(pages).take(skipped) : []) {
        CHANGE_KEPT.emit({ type: 'deleted', revision: revision + 1, key }, revision > committed);
        revision++;
      }
      while (this.forgotten < from) this.#forgetOldest();
      const skippedPrefix = { prefix, from, to: from + skipped, earlierKeys: this.#forgottenKeys };
      this.startAt(skippedPrefix.to);
      this.#skippedPrefix = skippedPrefix;
    }
    for (const key of keysIn(pages, skipped)) this.note(key, 'deleted', this.revision > committed);
  }

  /** Continues at a higher revision, and forgets all changes. */
  skipTo(revision: number): void {
    REVISIONS_SKIPPED.emit(this.revision, revision);
    this.startAt(revision);
  }

  /** Starts at a revision, without any changes. */
  startAt(revision: number): void {
    this.#queue = new ChangeQueue(this.#chunkBytes, revision);
    this.#forgottenKeys = undefined;
    this.#skippedPrefix = undefined;
    this.#bytes = 0;
  }

  /** Appends the next change. `longValue` is only for the tap. */
  keep(change: ChangeMessage, isLater: boolean, longValue?: StoredValue): void {
    CHANGE_KEPT.emit(change, isLater, longValue);
    const { type, key } = change;
    const value = type === 'set' ? change.value : undefined;
    this.#queue.push(type, key, value, isLater);
    this.#charge(key.length + (value?.length ?? 0));
  }

  /** Like {@link keep} for a snapshot's record, but faster. Returns false unless it is the next change, and a set. */
  keepEncodedSet(record: Buffer, version: number): boolean {
    if (!this.#queue.pushEncodedSet(record, version)) return false;
    const { revision } = this;
    const segment = this.#queue.segmentOf(revision);
    CHANGE_KEPT.emit({ type: 'set', revision, key: segment.key(revision) });
    this.#charge(segment.payloadBytes(revision));
    return true;
  }

  /** Charges a new change to the budget, and forgets the oldest ones that no longer fit. */
  #charge(payloadBytes: number): void {
    this.#bytes += ENTRY_BYTES + payloadBytes;
    while (CHANGES_BYTES.hitIf(this.#bytes > this.#limits.changesBytes)) this.#forgetOldest();
  }

  #forgetOldest(): void {
    if (this.#keepsForgottenKeys) this.#keepOldestKey();
    this.#bytes -= this.#bytesOf(this.forgotten + 1);
    this.#queue.shift();
  }

  /** Once the budget is used, this runs for every write. So it copies the key without making a string of it. */
  #keepOldestKey(): void {
    if (this.#forgottenKeys === undefined) {
      this.#forgottenKeys = new StoreChanges(this.#limits, this.#chunkBytes, false);
      this.#forgottenKeys.startAt(this.forgotten);
    }
    const oldest = this.forgotten + 1;
    const segment = this.#queue.segmentOf(oldest);
    const keyLength = MAX_FORGOTTEN_KEY_BYTES.clamp(segment.keyLength(oldest));
    this.#forgottenKeys.#queue.pushKeyFrom(segment, keyLength);
    this.#forgottenKeys.#charge(keyLength);
  }

  /** Advances `since` past all forgotten changes, if it is known that none of them is selected. */
  skipForgotten(selection: Selection): number {
    const { prefix, isKey, since } = selection;
    if (since >= this.forgotten) return since;
    const skipped = this.#skippedPrefix;
    if (skipped !== undefined && since < skipped.to) {
      const overlaps =
        prefix.startsWith(skipped.prefix) || (!isKey && skipped.prefix.startsWith(prefix));
      if (overlaps || this.#maySelect(skipped.earlierKeys, selection, skipped.from)) return since;
    }
    const rest = { prefix, isKey: isKey === true, since: Math.max(since, skipped?.to ?? 0) };
    return this.#maySelect(this.#forgottenKeys, rest, this.forgotten) ? since : this.forgotten;
  }

  /** False if `keys` has all changes of the selection's revisions up to `last`, and none of them is selected. */
  #maySelect(
    keys: StoreChanges | undefined,
    { prefix, isKey, since }: Selection,
    last: number,
  ): boolean {
    if (since >= last) return false;
    if (keys === undefined || since < keys.forgotten) return true;
    const truncated = prefix.slice(0, MAX_FORGOTTEN_KEY_BYTES.value);
    for (let previous = since; previous < last; previous++)
      if (keys.#matches(previous + 1, truncated, isKey)) return true;
    return false;
  }

  /** The next forgotten changes after a revision, as many as a reply may have. Empty if their keys are not known. */
  forgottenEvents(since: number) {
    const reply = this.#forgottenKeys?.read({ prefix: '', since });
    if (reply?.type !== 'changed') return [];
    return reply.changes.map(({ type, revision, key }) => ({
      type: type === 'setLong' ? ('set' as const) : type,
      revision,
      key: bytesOf(key),
      isTruncated: key.length === MAX_FORGOTTEN_KEY_BYTES.value,
    }));
  }

  /** Returns the records of the retained changes, in chunks that later writes do not affect. */
  snapshot(): readonly Uint8Array[] {
    return this.#queue.snapshot();
  }

  /** The keys of the changes after a revision, in order. They must not be forgotten. */
  keysAfter(since: number): readonly ByteString[] {
    const keys: ByteString[] = [];
    for (let previous = since; previous < this.revision; previous++)
      keys.push(this.#queue.segmentOf(previous + 1).key(previous + 1));
    return keys;
  }

  #matches(revision: number, prefix: ByteString, isKey: boolean | undefined): boolean {
    const segment = this.#queue.segmentOf(revision);
    return (
      segment.hasPrefix(revision, prefix)
      && (!isKey || segment.keyLength(revision) === prefix.length)
    );
  }

  read({
    prefix,
    isKey,
    since,
  }: Selection): SentReply & { readonly type: 'changed' | 'forgotten' } {
    if (since < this.forgotten) return { type: 'forgotten', revision: this.forgotten };
    const { rangeEntries, rangeBytes } = this.#limits;
    const changes: ChangeMessage[] = [];
    let bytes = 0;
    for (let previous = since; previous < this.revision; previous++) {
      const revision = previous + 1;
      if (!this.#matches(revision, prefix, isKey)) continue;
      bytes += this.#bytesOf(revision);
      if (
        RANGE_ENTRIES.hitIf(changes.length >= rangeEntries)
        || (changes.length > 0 && RANGE_BYTES.hitIf(bytes > rangeBytes))
      ) {
        return { type: 'changed', revision: previous, changes };
      }
      changes.push(this.#queue.segmentOf(revision).change(revision));
    }
    return { type: 'changed', revision: Math.max(since, this.revision), changes };
  }

  /** Like {@link read}, by commit. Changes up to the revision `base` have no marks. */
  readCommits(selection: Selection, base: number): SentReply {
    if (selection.since < base)
      return { type: 'forgotten', revision: Math.max(base, this.forgotten) };
    const reply = this.read(selection);
    if (reply.type === 'forgotten') return reply;
    const commits: (CommitBounds & {
      type: 'commit';
      changes: (typeof reply.changes)[number][];
    })[] = [];
    for (const change of reply.changes) {
      const commit = commits.at(-1);
      if (commit !== undefined && change.revision <= commit.last) commit.changes.push(change);
      else {
        const { first, last } = this.#commitAt(change.revision);
        commits.push({
          type: 'commit',
          first: first > this.forgotten ? first : 0,
          last,
          changes: [change],
        });
      }
    }
    return { type: 'commits', revision: reply.revision, commits };
  }

  /** `first` is a forgotten revision if the commit's first change is. */
  #commitAt(revision: number): CommitBounds {
    const known = this.#largeCommits.find(
      ({ first, last }) => first <= revision && revision <= last,
    );
    if (known !== undefined) return known;
    const isLater = (each: number): boolean => this.#queue.segmentOf(each).isLater(each);
    let first = revision;
    let last = revision;
    while (first > this.forgotten && isLater(first)) first--;
    while (last < this.revision && isLater(last + 1)) last++;
    if (last - first >= LARGE_COMMIT) {
      const retained = this.#largeCommits.filter((commit) => commit.last > this.forgotten);
      this.#largeCommits = [...retained, { first, last }];
    }
    return { first, last };
  }

  /** Whether each key is known to have had no change after its revision. */
  areUnchanged(watched: readonly { readonly key: ByteString; readonly since: number }[]): boolean {
    const earliest = new Map<ByteString, number>();
    let first = this.revision;
    for (const { key, since } of watched) {
      earliest.set(key, Math.min(since, earliest.get(key) ?? since));
      first = Math.min(first, since);
    }
    // The change at `index` has the revision `first + index + 1`. For a watched key, that must be at most `since`.
    const isAllowed = (key: ByteString, index: number) =>
      first + index < (earliest.get(key) ?? this.revision);
    return first >= this.forgotten && this.keysAfter(first).every(isAllowed);
  }

  /** The bytes charged to the budget for a change. */
  #bytesOf(revision: number): number {
    return ENTRY_BYTES + this.#queue.segmentOf(revision).payloadBytes(revision);
  }
}
