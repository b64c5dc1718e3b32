/**
 * # A queue of changes, encoded as in a snapshot
 *
 * Holds the store's recent writes for `storeChanges.ts`. Each *change* has the next *revision* number. As objects,
 * changes would live long enough for the garbage collector to move them, which makes every write 25% more expensive. So
 * they are packed into segments, which also serve as a snapshot's chunks. Each change is a record of
 * `spec/apps/storeMessages.ts`:
 *
 *     RECORD_MARK (4 bytes), the length of the rest (4), the record's type (4), the change's type (4),
 *     its revision (8), the key's length (4), the key, and for a set the value's length (4) and the value
 */
import {
  CHANGES,
  type ChangeMessage,
  RECORD_MARK,
  RECORDS,
} from '../../../spec/apps/storeMessages.ts';
import { type ByteString, endOfField, LENGTH_BYTES, readInt32 } from '../../apps/fields.ts';
import { decode, field, oneOf } from '../../apps/messages.ts';
import { readBytes, writeBytes } from '../../framework/byteStrings.ts';
import { changesWith } from './storeMessages.ts';

/** Offsets within a record. `recordType` is thus also the size of the mark and the length together. */
const OFFSETS = { length: 4, recordType: 8, type: 12, revision: 16, keyLength: 24, key: 28 };

const CHANGE = oneOf(
  changesWith(field<ByteString, ByteString>('latin1', (input) => input.string())),
);
const RECORD = oneOf({
  change: { ...RECORDS.change, fields: { change: CHANGE } },
  laterChange: { ...RECORDS.laterChange, fields: { change: CHANGE } },
});

/** Decodes a record without its mark and length. Returns `undefined` unless it is a well-formed change. */
export const decodeChangeRecord = (record: Uint8Array, version?: number) =>
  decode(RECORD, record, version);

const isChangeType = (recordType: number): boolean =>
  recordType === RECORDS.change.number || recordType === RECORDS.laterChange.number;

/** If the record at `start` is a change that sets a value, returns the offset of its key's length. */
export function keyFieldOfSet(records: Uint8Array, start: number): number | undefined {
  const isSet =
    isChangeType(readInt32(records, start + OFFSETS.recordType))
    && readInt32(records, start + OFFSETS.type) === CHANGES.set.number;
  return isSet ? start + OFFSETS.keyLength : undefined;
}

/** Changes with consecutive revisions. */
class ChangeSegment {
  readonly buffer: Buffer;
  /** Faster than the buffer's methods, which check their arguments. */
  readonly #view: DataView;
  readonly firstRevision: number;
  /** The offset of each change, followed by the end of the last. */
  readonly #starts = [0];
  /** True once a snapshot refers to the buffer, which must then not be reused. */
  isShared = false;

  constructor(buffer: Buffer, firstRevision: number) {
    this.buffer = buffer;
    this.#view = new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
    this.firstRevision = firstRevision;
  }

  get nextRevision(): number {
    return this.firstRevision + this.#starts.length - 1;
  }

  get freeBytes(): number {
    return this.buffer.length - this.#start(this.nextRevision);
  }

  /** Adds a record of `length` bytes, and writes all that precedes its key. Returns the offset of the key. */
  begin(length: number, type: number, keyLength: number, isLater = false): number {
    const { nextRevision } = this;
    const view = this.#view;
    const start = this.#start(nextRevision);
    view.setInt32(start, RECORD_MARK);
    view.setInt32(start + OFFSETS.length, length - OFFSETS.recordType);
    view.setInt32(
      start + OFFSETS.recordType,
      (isLater ? RECORDS.laterChange : RECORDS.change).number,
    );
    view.setInt32(start + OFFSETS.type, type);
    view.setUint32(start + OFFSETS.revision, nextRevision / 2 ** 32);
    view.setUint32(start + OFFSETS.revision + 4, nextRevision);
    view.setInt32(start + OFFSETS.keyLength, keyLength);
    this.#starts.push(start + length);
    return start + OFFSETS.key;
  }

  change(revision: number): ChangeMessage {
    const start = this.#start(revision) + OFFSETS.recordType;
    const record = decodeChangeRecord(this.buffer.subarray(start, this.#start(revision + 1)));
    return record?.change as ChangeMessage;
  }

  /** Whether the change belongs to the same commit as the previous one. */
  isLater(revision: number): boolean {
    return (
      this.#view.getInt32(this.#start(revision) + OFFSETS.recordType) === RECORDS.laterChange.number
    );
  }

  type(revision: number): number {
    return this.#view.getInt32(this.#start(revision) + OFFSETS.type);
  }

  keyStart(revision: number): number {
    return this.#start(revision) + OFFSETS.key;
  }

  keyLength(revision: number): number {
    return this.#view.getInt32(this.#start(revision) + OFFSETS.keyLength);
  }

  key(revision: number): ByteString {
    const start = this.keyStart(revision);
    return readBytes(this.buffer, start, start + this.keyLength(revision));
  }

  hasPrefix(revision: number, prefix: ByteString): boolean {
    const start = this.keyStart(revision);
    for (let index = 0; index < prefix.length; index++)
      if (this.buffer[start + index] !== prefix.charCodeAt(index)) return false;
    return prefix.length <= this.keyLength(revision);
  }

  /** The length of the change's key and value. */
  payloadBytes(revision: number): number {
    const length = this.#start(revision + 1) - this.keyStart(revision);
    return this.type(revision) === CHANGES.set.number ? length - LENGTH_BYTES : length;
  }

  /** Returns the records from a revision on, as a view that never changes. */
  share(from: number): Uint8Array {
    this.isShared = true;
    const start = this.#start(Math.max(from, this.firstRevision));
    return this.buffer.subarray(start, this.#start(this.nextRevision));
  }

  #start(revision: number): number {
    return this.#starts[revision - this.firstRevision] as number;
  }
}

/** The changes after the revision `removed`, up to `latest`. */
export class ChangeQueue {
  removed: number;
  latest: number;
  /** Only a segment with a single change is larger. */
  readonly #segmentBytes: number;
  /** Each has a change that is not removed. */
  readonly #segments: ChangeSegment[] = [];
  /** The buffer of a removed segment. As garbage, it would wait for a full collection. */
  #spare: Buffer | undefined;
  /** The result of the last search, since readers go through the changes in order. */
  #sought: ChangeSegment | undefined;

  constructor(segmentBytes: number, revision: number) {
    this.#segmentBytes = segmentBytes;
    this.removed = revision;
    this.latest = revision;
  }

  /** The revision must be in the queue. */
  segmentOf(revision: number): ChangeSegment {
    if (revision === this.removed + 1) return this.#segments[0] as ChangeSegment;
    const sought = this.#sought;
    if (sought && sought.firstRevision <= revision && revision < sought.nextRevision) return sought;
    this.#sought = this.#segments.findLast(({ firstRevision }) => firstRevision <= revision);
    return this.#sought as ChangeSegment;
  }

  /** Adds the next change. Only a set has a value. */
  push(
    type: ChangeMessage['type'],
    key: ByteString,
    value: ByteString | undefined,
    isLater: boolean,
  ): void {
    const length =
      OFFSETS.key + key.length + (value === undefined ? 0 : LENGTH_BYTES + value.length);
    const segment = this.#segmentForNext(length);
    const { buffer } = segment;
    const keyEnd = writeBytes(
      key,
      buffer,
      segment.begin(length, CHANGES[type].number, key.length, isLater),
    );
    if (value !== undefined) writeBytes(value, buffer, buffer.writeInt32BE(value.length, keyEnd));
  }

  /** Copies a record without its mark and length, if it is a well-formed set with the next revision. */
  pushEncodedSet(record: Buffer, version: number): boolean {
    const wordAt = (offset: number): number => readInt32(record, offset - OFFSETS.recordType) >>> 0;
    const keyEnd = endOfField(record, OFFSETS.keyLength - OFFSETS.recordType);
    const isNextSet =
      keyEnd !== undefined
      && endOfField(record, keyEnd) === record.length
      && isChangeType(wordAt(OFFSETS.recordType))
      && (version >= RECORDS.laterChange.since
        || wordAt(OFFSETS.recordType) === RECORDS.change.number)
      && wordAt(OFFSETS.type) === CHANGES.set.number
      && wordAt(OFFSETS.revision) * 2 ** 32 + wordAt(OFFSETS.revision + 4) === this.latest + 1
      && this.latest < Number.MAX_SAFE_INTEGER;
    if (!isNextSet) return false;
    const length = OFFSETS.recordType + record.length;
    const segment = this.#segmentForNext(length);
    const keyStart = segment.begin(length, CHANGES.set.number, wordAt(OFFSETS.keyLength));
    segment.buffer.set(record, keyStart - OFFSETS.key + OFFSETS.recordType);
    return true;
  }

  /**
   * Copies the next change from another queue's segment, with the first `keyLength` bytes of its key and no value. A
   * `set` therefore becomes a `setLong`, the type of a set whose value is omitted.
   */
  pushKeyFrom(source: ChangeSegment, keyLength: number): void {
    const length = OFFSETS.key + keyLength;
    const segment = this.#segmentForNext(length);
    // `latest` has just advanced to the revision of the change to copy.
    const type = source.type(this.latest);
    const from = source.keyStart(this.latest);
    const to = segment.begin(
      length,
      type === CHANGES.set.number ? CHANGES.setLong.number : type,
      keyLength,
    );
    for (let index = 0; index < keyLength; index++)
      segment.buffer[to + index] = source.buffer[from + index] as number;
  }

  /** Removes the oldest change. */
  shift(): void {
    const { nextRevision, isShared, buffer } = this.#segments[0] as ChangeSegment;
    this.removed++;
    if (this.removed + 1 < nextRevision) return;
    this.#segments.shift();
    if (!isShared && buffer.length === this.#segmentBytes) this.#spare = buffer;
  }

  /** Returns the records in chunks that later writes do not affect. */
  snapshot(): readonly Uint8Array[] {
    return this.#segments.map((segment) => segment.share(this.removed + 1));
  }

  /** Advances `latest`, and returns a segment with space for its record. */
  #segmentForNext(length: number): ChangeSegment {
    this.latest++;
    const last = this.#segments.at(-1);
    if (last !== undefined && length <= last.freeBytes) return last;
    const spare = length <= this.#segmentBytes ? this.#spare : undefined;
    const buffer = spare ?? Buffer.allocUnsafeSlow(Math.max(length, this.#segmentBytes));
    const segment = new ChangeSegment(buffer, this.latest);
    this.#segments.push(segment);
    this.#spare = undefined;
    return segment;
  }
}
