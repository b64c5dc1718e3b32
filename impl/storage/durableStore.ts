/**
 * # The store of a host
 *
 * A host's {@link Storage} on a disk: logs of records, and now and then a whole state that takes the
 * place of the records before it. Opened anew after each start; `recover` gives the host what it had.
 *
 * Everything that goes wrong with the disk is final: the store writes nothing more, and its user
 * is told once by `onFailure`, or by what `write` throws.
 */

import { crc32 } from 'node:zlib';
import type { DurableHost, RecordParts, SnapshotChunk, Storage } from '../framework/durable.ts';
import { type Disk, type DiskFile, type Steps, take, takeNow } from './disk.ts';
import { entryInParts } from './entries.ts';
import { firstLineOf, LogWriter, NEW_LOG } from './log.ts';
import {
  type Manifest,
  requireSameIdentity,
  type SavedState,
  type StoreIdentity,
  VERSIONED_FORMAT,
  writeManifest,
} from './manifest.ts';
import {
  filesOf,
  type LogReplay,
  openManifest,
  recoverHost,
  stateFile,
  storeFiles,
} from './recovery.ts';

export interface StoreOptions {
  /** A whole state is due when the records since the latest take this many bytes. */
  readonly longLogBytes: number;
}

const DEFAULT_OPTIONS: StoreOptions = { longLogBytes: 64 * 1024 * 1024 };

/** So many logs are a reason for a whole state as well: each start begins one. */
const MANY_LOGS = 100;

/** How many starts the manifest lists. A client that has missed more takes the data for a copy. */
const MAX_STARTS = 32;

/** A whole state on its way to the disk. */
interface Saving {
  readonly writer: StateWriter;
  readonly number: number;
  /** The last batch before it. */
  readonly after: number;
  /** The log of the batches after it. */
  readonly log: number;
  readonly done: () => void;
}

export class DurableStore implements Storage {
  readonly #disk: Disk;
  readonly #options: StoreOptions;
  /** Whether nothing was ever stored: the host begins as a new one does. */
  readonly isNew: boolean;
  #manifest: Manifest;
  #log: LogWriter | undefined;
  /** The log after this one. It is made in advance, so that a whole state can begin at once. */
  #nextLog: LogWriter | undefined;
  #saving: Saving | undefined;
  /** Whether a whole state is taking the place of the one before. */
  #isReplacing = false;
  #lastState = 0;
  /** That of the last batch. */
  #number = 0;
  #flushed = 0;
  /** Up to where an entry tells what is on disk. */
  #told = 0;
  /** The size of the logs since the latest whole state, but for the last one. */
  #bytesBefore = 0;
  /** From this size on the logs are long. */
  #longBytes = 0;
  #failure: Error | undefined;
  /** Told by who writes batches. */
  isQuiet = true;
  /** Called when there is work again: a whole state to be written. */
  onWork: () => void = () => {};
  onFailure: (error: Error) => void = () => {};

  private constructor(disk: Disk, manifest: Manifest, isNew: boolean, options: StoreOptions) {
    this.#disk = disk;
    this.#manifest = manifest;
    this.isNew = isNew;
    this.#options = options;
  }

  /**
   * Opens the store of this host, or makes one, which is then given the id `newId`, where the disk is
   * empty. Throws a {@link UsageError} if it is another's or cannot be used.
   */
  static open(
    disk: Disk,
    identity: StoreIdentity,
    newId: string,
    options: Partial<StoreOptions> = {},
  ): DurableStore {
    const found = openManifest(disk);
    if (found !== undefined) requireSameIdentity(found, identity);
    const format = Math.max(found?.format ?? 1, identity.format ?? 1);
    const manifest = { id: newId, logs: [], ...found, ...identity, format };
    return new DurableStore(disk, manifest, found === undefined, {
      ...DEFAULT_OPTIONS,
      ...options,
    });
  }

  /** Tells this store from every other. */
  get id(): string {
    return this.#manifest.id;
  }

  /** The number of the last log. Each start begins logs with higher numbers. */
  get lastLog(): number {
    return Math.max(0, ...this.#manifest.logs);
  }

  /**
   * The number of the last batch. After a crash, a recovered store tells by it which batches were
   * kept: all up to this number.
   */
  get position(): number {
    return this.#number;
  }

  /** The number of the last batch whose records the latest whole state has taken the place of. */
  get savedUpTo(): number {
    return this.#manifest.state?.after ?? 0;
  }

  /**
   * Gives the host what it had, and makes the store ready to be written. `progress` is told how many
   * pieces and batches have been read. Throws a {@link UsageError} where the store is damaged.
   */
  recover(host: DurableHost, progress: (read: number) => void = () => {}): void {
    this.#begin(recoverHost(this.#disk, this.#manifest, host, progress));
    if (!this.isNew) host.restarted();
  }

  /** Adds the id of this start to the latest ones, and returns them. Call it before {@link recover}, which writes them. */
  addStart(id: string): readonly string[] {
    const starts = [...(this.#manifest.starts ?? []), id].slice(-MAX_STARTS);
    this.#manifest = { ...this.#manifest, starts };
    return starts;
  }

  /** The version of the application's requests that a release must know to open this store. */
  get requestsVersion(): number {
    return this.#manifest.requestsVersion ?? 1;
  }

  /** Raises that version on disk; says whether it has. It does not while the manifest is being replaced. */
  requireRequests(requestsVersion: number): boolean {
    if (this.#isReplacing || this.#failure !== undefined) return false;
    const format = Math.max(this.#manifest.format, VERSIONED_FORMAT);
    this.#attempt(() =>
      takeNow(this.#replaceManifest({ ...this.#manifest, format, requestsVersion })),
    );
    return this.#failure === undefined;
  }

  /**
   * Begins a new log. What may not have been on disk yet is written again: from now on the host
   * builds on it.
   */
  #begin(replay: LogReplay): void {
    const disk = this.#disk;
    const { id, state } = this.#manifest;
    const named = filesOf(this.#manifest);
    const unnamed = storeFiles(disk).filter((name) => !named.includes(name));
    const { lastLog } = this;
    // The manifest that was read must last before what it does not name is removed.
    disk.names.flushNow();
    for (const name of unnamed) disk.remove(name);

    this.#number = replay.last;
    this.#flushed = replay.last;
    this.#lastState = state?.number ?? 0;
    this.#longBytes = Math.max(this.#options.longLogBytes, this.#stateBytes());
    this.#bytesBefore = this.#bytesOf(replay.logs);
    const log = new LogWriter(disk, id, lastLog + 1);
    log.append(NEW_LOG, replay.flushed, []);
    for (const { number, records, hasPart } of replay.tail) {
      log.append(
        number,
        replay.flushed,
        records.map((record) => [record]),
        hasPart,
      );
    }
    log.takeTurns();
    log.append(NEW_LOG, replay.last, []);
    const next = new LogWriter(disk, id, lastLog + 2);
    for (const file of [...log.files, ...next.files]) file.flushNow();
    this.#log = log;
    this.#nextLog = next;
    const logs = [...replay.logs, log.number, next.number];
    takeNow(this.#replaceManifest({ ...this.#manifest, logs }));
    log.append(replay.last, replay.last, []); // From now on it is in use.
    this.#told = replay.last;
  }

  /**
   * Writes a batch of records and flushes it. Calls `done` when it is on disk, and never if that
   * fails. The one before must be done. If it `hasPart`, the last of the records is a part of a long one.
   */
  append(records: readonly RecordParts[], done: () => void, hasPart?: boolean): void {
    if (this.#failure !== undefined) return;
    const number = this.#append(records, hasPart);
    if (number === undefined) return;
    this.#current.file.flush((error) => {
      if (error !== undefined) this.#fail(error);
      if (this.#failure !== undefined) return;
      this.#haveFlushed(number);
      done();
    });
  }

  write(record: RecordParts): void {
    const number = this.#failure === undefined ? this.#append([record]) : undefined;
    try {
      if (number !== undefined) this.#current.file.flushNow();
    } catch (error) {
      this.#fail(error);
    }
    if (this.#failure !== undefined) throw this.#failure;
    this.#haveFlushed(this.#number);
    this.rest();
  }

  /** No batch follows for now: what the last flush brought to disk is told by an entry of its own. */
  rest(): void {
    if (this.#told === this.#flushed || this.#flushed < this.#number) return;
    this.#attempt(() => this.#current.append(this.#number, this.#flushed, []));
    this.#told = this.#flushed;
  }

  get isLong(): boolean {
    if (this.#saving !== undefined || this.#isReplacing) return false;
    const { state, parameters } = this.#manifest;
    // What a service begins with is in no record.
    if (state === undefined && parameters['restored'] !== undefined) return true;
    return (
      this.#bytesBefore + this.#current.bytes >= this.#longBytes
      || this.#manifest.logs.length > MANY_LOGS
    );
  }

  save(pieces: Iterator<SnapshotChunk>, done: () => void = () => {}): void {
    if (!this.isQuiet)
      throw new Error('A whole state can be saved only while the storage is quiet');
    this.#attempt(() => {
      this.#saving?.writer.abandon();
      this.#saving = undefined;
      if (this.#nextLog !== undefined) {
        this.#current.close();
        this.#bytesBefore += this.#current.bytes;
        this.#log = this.#nextLog;
        this.#nextLog = undefined;
      }
      const number = ++this.#lastState;
      const after = this.#number;
      const writer = new StateWriter(this.#disk, this.#manifest.id, { number, after }, pieces);
      this.#saving = { writer, number, after, log: this.#current.number, done };
      this.onWork();
    });
  }

  /**
   * Writes pieces of a whole state that is being saved, of about `bytes` bytes. Says whether there is
   * more to write at once; if not, `onWork` is called when there is.
   */
  work(bytes: number): boolean {
    const saving = this.#saving;
    if (saving === undefined || this.#failure !== undefined) return false;
    let hasMore = false;
    this.#attempt(() => {
      hasMore = saving.writer.write(bytes, (error) => {
        if (error !== undefined) this.#fail(error);
        if (this.#failure !== undefined) return;
        if (saving.writer.isComplete) this.#complete(saving);
        else this.onWork();
      });
    });
    return hasMore;
  }

  /** The whole state is on disk: it takes the place of the one before, and of its logs. */
  #complete(saving: Saving): void {
    // Another may be taking its place still; then this one is the next, unless it is replaced.
    if (this.#isReplacing) return;
    this.#isReplacing = true;
    this.#saving = undefined;
    take(this.#putInPlace(saving), (error) => {
      this.#isReplacing = false;
      if (error !== undefined) this.#fail(error);
      if (this.#failure !== undefined) return;
      saving.done();
      if (this.#saving?.writer.isComplete) this.#complete(this.#saving);
    });
  }

  *#putInPlace({ writer, number, after, log }: Saving): Steps {
    writer.close();
    const logs = this.#manifest.logs.filter((one) => one >= log);
    let next = this.#nextLog;
    if (next === undefined) {
      next = new LogWriter(this.#disk, this.#manifest.id, this.#current.number + 1);
      yield* next.files;
      logs.push(next.number);
    }
    yield* this.#replaceManifest({ ...this.#manifest, state: { number, after }, logs });
    this.#nextLog = next;
    this.#bytesBefore = this.#bytesOf(logs.filter((one) => one < this.#current.number));
    this.#longBytes = Math.max(this.#options.longLogBytes, this.#stateBytes());
  }

  #stateBytes(): number {
    const { state } = this.#manifest;
    return state === undefined ? 0 : this.#disk.size(stateFile(state.number));
  }

  #bytesOf(logs: readonly number[]): number {
    return filesOf({ logs }).reduce((sum, name) => sum + this.#disk.size(name), 0);
  }

  /** Puts another manifest in place, and removes the files that it does not name any more. */
  *#replaceManifest(manifest: Manifest): Steps {
    const { state, logs } = this.#manifest;
    yield* writeManifest(this.#disk, manifest);
    this.#manifest = manifest;
    const unnamed = filesOf({
      state: state?.number === manifest.state?.number ? undefined : state,
      logs: logs.filter((log) => !manifest.logs.includes(log)),
    });
    if (unnamed.length === 0) return;
    const present = this.#disk.list();
    for (const name of unnamed) if (present.includes(name)) this.#disk.remove(name);
  }

  /** The number of the batch; nothing if it could not be written. */
  #append(records: readonly RecordParts[], hasPart?: boolean): number | undefined {
    this.#attempt(() => this.#current.append(this.#number + 1, this.#flushed, records, hasPart));
    if (this.#failure !== undefined) return undefined;
    this.#told = this.#flushed;
    return ++this.#number;
  }

  #haveFlushed(number: number): void {
    // A record of the host's own may have been flushed meanwhile, and all before it.
    if (number <= this.#flushed) return;
    this.#flushed = number;
    this.#current.takeTurns();
  }

  get #current(): LogWriter {
    if (this.#log === undefined) throw new Error('A store is written after it has been recovered');
    return this.#log;
  }

  #attempt(write: () => void): void {
    try {
      write();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Flushes what has been written, and closes the files. Throws if that fails. */
  close(): void {
    const log = this.#log;
    try {
      if (log === undefined || this.#failure !== undefined) return;
      log.file.flushNow();
      this.#haveFlushed(this.#number);
      this.rest();
      log.file.flushNow();
    } finally {
      log?.close();
      this.#nextLog?.close();
      this.#saving?.writer.close();
      this.#log = undefined;
    }
  }

  #fail(error: unknown): void {
    if (this.#failure !== undefined) return;
    this.#failure = error instanceof Error ? error : new Error(String(error));
    this.onFailure(this.#failure);
  }
}

/** How much is written before it is flushed: little, so that the logs' flushes need not wait long. */
const FLUSH_BYTES = 1024 * 1024;

const NOTHING = new Uint8Array(0);

/**
 * Writing a whole state. The pieces of a whole state go into a file of their own, between the host's steps. An entry
 * without a record ends the file: a state without it is no state.
 */
export class StateWriter {
  readonly #disk: Disk;
  readonly #name: string;
  readonly #start: number;
  readonly #pieces: Iterator<SnapshotChunk>;
  readonly #file: DiskFile;
  readonly #after: number;
  /** How many entries have been made, and what is still to be written of the latest. */
  #count = 0;
  #left: Uint8Array[] = [];
  /** Whether that is the last. */
  #isEnded = false;
  #unflushed = 0;
  #isFlushing = false;
  #isAbandoned = false;
  isComplete = false;
  bytes = 0;

  constructor(
    disk: Disk,
    id: string,
    { number, after }: SavedState,
    pieces: Iterator<SnapshotChunk>,
  ) {
    this.#disk = disk;
    this.#after = after;
    this.#name = stateFile(number);
    const firstLine = firstLineOf(id, this.#name);
    this.#start = crc32(firstLine);
    this.#pieces = pieces;
    this.#file = disk.create(this.#name);
    this.#file.append([firstLine]);
  }

  /**
   * Writes pieces of about `bytes` bytes. Says whether there is more to write now; if not, `flushed`
   * is called when there is, when the state is complete, or with an error.
   */
  write(bytes: number, flushed: (error: Error | undefined) => void): boolean {
    if (this.#isFlushing || this.isComplete) return false;
    const end = this.bytes + bytes;
    while (this.bytes < end && !this.#isWritten) this.#writePart(bytes);
    const isLast = this.#isWritten;
    if (!isLast && this.#unflushed < FLUSH_BYTES) return true;
    this.#isFlushing = true;
    this.#file.flush((error) => {
      this.#isFlushing = false;
      this.#unflushed = 0;
      this.isComplete = isLast;
      if (error !== undefined || !this.#isAbandoned) flushed(error);
    });
    return false;
  }

  get #isWritten(): boolean {
    return this.#isEnded && this.#left.length === 0;
  }

  /** Writes an entry, or a part of it with at most `most` bytes. */
  #writePart(most: number): void {
    if (this.#left.length === 0) this.#left = [...this.#nextEntry()];
    const [first = NOTHING] = this.#left;
    const part = first.subarray(0, most);
    if (part.length < first.length) this.#left[0] = first.subarray(most);
    else this.#left.shift();
    this.bytes += part.length;
    this.#unflushed += part.length;
    this.#file.append([part]);
  }

  #nextEntry(): readonly Uint8Array[] {
    const { done, value } = this.#pieces.next();
    this.#isEnded = done === true;
    const records = done ? [] : [value instanceof Uint8Array ? [value] : value];
    return entryInParts(this.#start, ++this.#count, this.#after, records);
  }

  close(): void {
    this.#file.close();
  }

  /** The state is not needed any more. */
  abandon(): void {
    this.#isAbandoned = true;
    this.#pieces.return?.();
    this.#file.close();
    this.#disk.remove(this.#name);
  }
}
