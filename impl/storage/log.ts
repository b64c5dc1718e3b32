/**
 * # The write-ahead log
 *
 * Batches of records are written alternately to a pair of files. All unflushed data is in one file, and after a flush
 * the writer switches to the other. Each entry records how many batches were on disk when it was written, so one file
 * reveals what is missing from the end of the other:
 *
 * - A missing or torn batch that no entry marks as flushed was lost in a power cut. Nothing depended on it, so it is
 *   dropped.
 * - A missing batch that an entry marks as flushed has since been damaged or removed. The store is rejected.
 *
 * The last batch has no later entry, so when the log goes idle, an entry without records marks it as flushed. That
 * entry is not flushed itself. If the power fails before it reaches the disk *and* the last batch is damaged, the batch
 * looks as if it was never flushed. This is unavoidable with one flush per batch.
 */
import { crc32 } from 'node:zlib';
import type { RecordParts } from '../framework/durable.ts';
import type { Disk, DiskFile } from './disk.ts';
import { EntryReader, encodeEntry, type FileEntry } from './entries.ts';

/** The first line of a file of the store with this id. */
export const firstLineOf = (id: string, name: string): Uint8Array =>
  Buffer.from(`ironfleet store ${id}, format 1, ${name}\n`);

/** The names of the two files of a log. */
export const logFiles = (log: number): readonly [string, string] => [`log-${log}a`, `log-${log}b`];

interface LogFile {
  readonly file: DiskFile;
  /** The checksum of its first line. */
  readonly seed: number;
}

/**
 * The number of the first entry in both files of a log created at start-up. The log is in use once the second file has
 * another entry.
 */
export const NEW_LOG = 0;

export class LogWriter {
  readonly number: number;
  readonly #files: readonly [LogFile, LogFile];
  #active: 0 | 1 = 0;
  /** The size of both files. */
  bytes = 0;

  /** Creates the files. They must be on disk before the manifest names them. */
  constructor(disk: Disk, id: string, number: number) {
    this.number = number;
    const create = (name: string): LogFile => {
      const firstLine = firstLineOf(id, name);
      const file = disk.create(name, true);
      file.append([firstLine]);
      return { file, seed: crc32(firstLine) };
    };
    const [a, b] = logFiles(number);
    this.#files = [create(a), create(b)];
  }

  /** The file currently being written. */
  get file(): DiskFile {
    return this.#files[this.#active].file;
  }

  append(
    number: number,
    flushed: number,
    records: readonly RecordParts[],
    hasPart?: boolean,
  ): void {
    const { file, seed } = this.#files[this.#active];
    const entry = encodeEntry(seed, number, flushed, records, hasPart);
    for (const { length } of entry) this.bytes += length;
    file.append(entry);
  }

  /** Call this once everything appended so far is on disk. */
  switchFiles(): void {
    this.#active = this.#active === 0 ? 1 : 0;
  }

  /** The files, to be flushed when they are new. */
  get files(): readonly DiskFile[] {
    return this.#files.map(({ file }) => file);
  }

  close(): void {
    for (const file of this.files) file.close();
  }
}

/** Reads a log after a restart. */
export class LogReader {
  readonly number: number;
  readonly #readers: readonly [EntryReader, EntryReader];
  readonly #heads: [FileEntry | undefined, FileEntry | undefined];
  /** The number of the log's first batch, or `undefined` if the log is empty. */
  readonly first: number | undefined;

  constructor(disk: Disk, id: string, number: number) {
    this.number = number;
    const [a, b] = logFiles(number);
    this.#readers = [
      new EntryReader(disk, a, firstLineOf(id, a)),
      new EntryReader(disk, b, firstLineOf(id, b)),
    ];
    const headA = this.#readers[0].next();
    const headB = this.#readers[1].next();
    this.#heads = [headA, headB];
    const flushed = Math.min(headA?.flushed ?? Infinity, headB?.flushed ?? Infinity);
    this.first = flushed === Infinity ? undefined : flushed + 1;
  }

  get problems(): readonly string[] {
    return this.#readers.flatMap(({ problem }) => problem ?? []);
  }

  /** Returns the next entry of either file in order of number, or `undefined` after the last readable one. */
  next(): FileEntry | undefined {
    const [a, b] = this.#heads;
    const index = b === undefined || (a !== undefined && a.number <= b.number) ? 0 : 1;
    const entry = this.#heads[index];
    if (entry !== undefined) this.#heads[index] = this.#readers[index].next();
    return entry;
  }
}
