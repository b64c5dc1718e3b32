/**
 * # The store's change log
 *
 * Implements `spec/apps/storeChanges.ts`. Changes are packed into one buffer. As objects they would live long enough
 * for the garbage collector to move them, which makes every write 25% more expensive. Each change is
 *
 *     its type (1 byte), the length of its key (4), the key, the value if it has one
 *
 * One request can write more than the budget. So the keys of forgotten changes are kept for longer, within a second budget.
 * They are not part of the replicated state, and no request reads them. Only the server does, for its watchers.
 */

import { DEFAULT_LIMITS } from '../../spec/apps/store.ts';
import type { ChangeLimits } from '../../spec/apps/storeChanges.ts';
import type { ChangeMessage } from '../../spec/apps/storeMessages.ts';
import { writeBytes } from '../framework/byteStrings.ts';
import { Limit, Tap } from '../framework/probes.ts';
import { ENTRY_BYTES } from './entryMap.ts';
import { type ByteString, bytesOf, type StoredValue } from './fields.ts';
import { MAX_LIST_LENGTH } from './messages.ts';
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

export const CHANGE_KEPT = new Tap<[change: ChangeMessage]>('changeKept');
export const REVISIONS_SKIPPED = new Tap<[from: number, to: number]>('revisionsSkipped');

const TYPES = ['set', 'setLong', 'deleted', 'expired'] as const;
const HEADER_BYTES = 5;

/** The key of a forgotten change is truncated to this length. */
const MAX_FORGOTTEN_KEY_BYTES = new Limit(256, {
  name: 'forgottenKeyBytes',
  scope: 'storeServer',
  small: [1, 2],
  goal: 'the key of a forgotten change is truncated',
});

export class StoreChanges {
  /** The revision of the latest change. */
  revision = 0;
  readonly #limits: ChangeLimits;
  #buffer = Buffer.alloc(0);
  /** Counts the snapshots that may still read `#buffer`, whose changes must then stay where they are. */
  #readers = { count: 0 };
  /** The offset of each change, oldest first, and of the next one. Changes before `#first` are forgotten. */
  #starts = [0];
  #first = 0;
  /** How much of the budget is used. */
  #bytes = 0;
  readonly #keepsForgottenKeys: boolean;
  /** The latest forgotten changes, without values. */
  #forgottenKeys: StoreChanges | undefined;

  constructor(limits: ChangeLimits, keepsForgottenKeys = true) {
    this.#limits = limits;
    this.#keepsForgottenKeys = keepsForgottenKeys;
  }

  /** The revision of the latest change that is no longer kept. */
  get forgotten(): number {
    return this.revision - (this.#end() - this.#first);
  }

  /** The index of the next change. Not a getter, because V8 does not inline private ones. */
  #end(): number {
    return this.#starts.length - 1;
  }

  /** Records that a key was set, or deleted if `value` is undefined. */
  note(key: ByteString, value: StoredValue | undefined): void {
    const revision = this.revision + 1;
    if (value === undefined) this.keep({ type: 'deleted', revision, key });
    else if (CHANGED_VALUE_BYTES.hitIf(value.length > this.#limits.changedValueBytes))
      this.keep({ type: 'setLong', revision, key });
    else this.keep({ type: 'set', revision, key, value: value.toString('latin1') });
  }

  /** Continues at a higher revision, and forgets all changes. */
  skipTo(revision: number): void {
    REVISIONS_SKIPPED.emit(this.revision, revision);
    this.revision = revision;
    this.#first = this.#end();
    this.#bytes = 0;
  }

  /** Appends the next change. */
  keep(change: ChangeMessage): void {
    CHANGE_KEPT.emit(change);
    const { type, key } = change;
    const value = type === 'set' ? change.value : '';
    const offset = this.#beginChange(type, key.length, value.length);
    writeBytes(key, this.#buffer, offset);
    writeBytes(value, this.#buffer, offset + key.length);
    this.#endChange(change.revision);
  }

  /** Allocates the next change and writes its header. Returns the offset of its key. */
  #beginChange(type: ChangeMessage['type'], keyLength: number, valueLength: number): number {
    const length = HEADER_BYTES + keyLength + valueLength;
    if (this.#start(this.#end()) + length > this.#buffer.length) this.#ensureCapacity(length);
    const start = this.#start(this.#end());
    this.#buffer[start] = TYPES.indexOf(type);
    this.#buffer.writeUInt32BE(keyLength, start + 1);
    this.#starts.push(start + length);
    return start + HEADER_BYTES;
  }

  #endChange(revision: number): void {
    this.revision = revision;
    this.#bytes += this.#bytesOf(this.#end() - 1);
    while (CHANGES_BYTES.hitIf(this.#bytes > this.#limits.changesBytes)) this.#forgetOldest();
  }

  /** Once the budget is used, this runs for every write. So it copies the key without making a string of it. */
  #forgetOldest(): void {
    if (this.#keepsForgottenKeys) {
      const buffer = this.#buffer;
      const start = this.#start(this.#first);
      const keys =
        this.#forgottenKeysAfter(this.forgotten) ?? new StoreChanges(this.#limits, false);
      const type = readType(buffer, start);
      const keyLength = buffer.readUInt32BE(start + 1);
      const length = MAX_FORGOTTEN_KEY_BYTES.clamp(keyLength);
      const offset = keys.#beginChange(type === 'set' ? 'setLong' : type, length, 0);
      for (let index = 0; index < length; index++)
        keys.#buffer[offset + index] = buffer[start + HEADER_BYTES + index] as number;
      keys.#endChange(this.forgotten + 1);
      this.#forgottenKeys = keys;
    }
    this.#bytes -= this.#bytesOf(this.#first++);
  }

  /** Returns the keys of the forgotten changes if none after `since` is missing. */
  #forgottenKeysAfter(since: number): StoreChanges | undefined {
    const keys = this.#forgottenKeys;
    return keys?.revision === this.forgotten && keys.forgotten <= since ? keys : undefined;
  }

  /** Advances `since` past all forgotten changes, if it is known that none of them has a key with the prefix. */
  skipForgotten(prefix: ByteString, since: number): number {
    const keys = since < this.forgotten ? this.#forgottenKeysAfter(since) : undefined;
    if (keys === undefined) return since;
    const truncated = prefix.slice(0, MAX_FORGOTTEN_KEY_BYTES.value);
    for (let index = keys.#indexAfter(since); index < keys.#end(); index++)
      if (hasPrefix(keys.#buffer, keys.#start(index), truncated)) return since;
    return this.forgotten;
  }

  /** The next forgotten changes after a revision, as many as a reply may have. Empty if their keys are not known. */
  forgottenEvents(since: number) {
    const reply = this.#forgottenKeysAfter(since)?.read('', since);
    if (reply?.type !== 'changed') return [];
    return reply.changes.map(({ type, revision, key }) => ({
      type: type === 'setLong' ? ('set' as const) : type,
      revision,
      key: bytesOf(key),
      isTruncated: key.length === MAX_FORGOTTEN_KEY_BYTES.value,
    }));
  }

  /** Moves the kept changes to the front of the buffer, or of a larger one if little would be free. */
  #ensureCapacity(length: number): void {
    const from = this.#start(this.#first);
    const retained = this.#buffer.subarray(from, this.#start(this.#end()));
    const needed = retained.length + length;
    if (1.5 * needed > this.#buffer.length || this.#readers.count > 0)
      this.#buffer = Buffer.alloc(2 * needed);
    this.#readers = { count: 0 };
    retained.copy(this.#buffer);
    this.#starts = this.#starts.slice(this.#first).map((start) => start - from);
    this.#first = 0;
  }

  /** Returns the retained changes in order, unaffected by later writes. */
  snapshot(): Iterable<ChangeMessage> {
    const starts = this.#starts.slice(this.#first);
    const { forgotten } = this;
    const buffer = this.#buffer;
    const readers = this.#readers;
    readers.count++;
    return (function* () {
      for (let index = 1; index < starts.length; index++) {
        const start = starts[index - 1] as number;
        const end = starts[index] as number;
        yield readChange(buffer, start, end, forgotten + index);
      }
      readers.count--;
    })();
  }

  /** The keys of the changes after a revision, in order. They must not be forgotten. */
  keysAfter(since: number): readonly ByteString[] {
    const starts = this.#starts.slice(this.#indexAfter(since), -1);
    return starts.map((start) => readKey(this.#buffer, start));
  }

  read(prefix: ByteString, since: number): SentReply {
    if (since < this.forgotten) return { type: 'forgotten', revision: this.forgotten };
    const { rangeEntries, rangeBytes } = this.#limits;
    const changes: ChangeMessage[] = [];
    let bytes = 0;
    for (let index = this.#indexAfter(since); index < this.#end(); index++) {
      if (!hasPrefix(this.#buffer, this.#start(index), prefix)) continue;
      const revision = this.revision - (this.#end() - 1 - index);
      bytes += this.#bytesOf(index);
      if (
        RANGE_ENTRIES.hitIf(changes.length >= rangeEntries)
        || (changes.length > 0 && RANGE_BYTES.hitIf(bytes > rangeBytes))
      ) {
        return { type: 'changed', revision: revision - 1, changes };
      }
      changes.push(readChange(this.#buffer, this.#start(index), this.#start(index + 1), revision));
    }
    return { type: 'changed', revision: Math.max(since, this.revision), changes };
  }

  /** Whether each key is known to have had no change after its revision. */
  areUnchanged(watched: readonly { readonly key: ByteString; readonly since: number }[]): boolean {
    const earliest = new Map<ByteString, number>();
    let first = this.revision;
    for (const { key, since } of watched) {
      earliest.set(key, Math.min(since, earliest.get(key) ?? since));
      first = Math.min(first, since);
    }
    const isAllowed = (key: ByteString, index: number) =>
      first + index < (earliest.get(key) ?? this.revision);
    return first >= this.forgotten && this.keysAfter(first).every(isAllowed);
  }

  #indexAfter(since: number): number {
    return this.#end() - (this.revision - since);
  }

  #start(index: number): number {
    return this.#starts[index] as number;
  }

  /** The bytes charged to the budget for a change. */
  #bytesOf(index: number): number {
    return ENTRY_BYTES + this.#start(index + 1) - this.#start(index) - HEADER_BYTES;
  }
}

const readType = (buffer: Buffer, start: number) =>
  TYPES[buffer.readUInt8(start)] as ChangeMessage['type'];

function readKey(buffer: Buffer, start: number): ByteString {
  const length = buffer.readUInt32BE(start + 1);
  return buffer.toString('latin1', start + HEADER_BYTES, start + HEADER_BYTES + length);
}

function hasPrefix(buffer: Buffer, start: number, prefix: ByteString): boolean {
  for (let index = 0; index < prefix.length; index++)
    if (buffer[start + HEADER_BYTES + index] !== prefix.charCodeAt(index)) return false;
  return prefix.length <= buffer.readUInt32BE(start + 1);
}

function readChange(buffer: Buffer, start: number, end: number, revision: number): ChangeMessage {
  const type = readType(buffer, start);
  const key = readKey(buffer, start);
  if (type !== 'set') return { type, revision, key };
  return {
    type,
    revision,
    key,
    value: buffer.toString('latin1', start + HEADER_BYTES + key.length, end),
  };
}
