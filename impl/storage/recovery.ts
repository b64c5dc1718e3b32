/**
 * # Reading a store
 *
 * The latest whole state, and the records since. What was flushed is found in whole or the store is
 * refused; what the power took before it was flushed is left out. `log.ts` says how they are told
 * apart.
 */

import type { DurableHost } from '../framework/durable.ts';
import type { Disk } from './disk.ts';
import { type Entry, EntryReader } from './entries.ts';
import { firstLineOf, LogReader, logFiles, NEW_LOG } from './log.ts';
import { PartJoiner } from './longRecords.ts';
import {
  DamagedStore,
  damaged,
  type Manifest,
  REPLACEMENT,
  readManifest,
  type SavedState,
} from './manifest.ts';

export const stateFile = (number: number): string => `state-${number}`;

/** The files that a manifest names. */
export function filesOf({ state, logs }: Pick<Manifest, 'state' | 'logs'>): readonly string[] {
  const files = state === undefined ? [] : [stateFile(state.number)];
  for (const log of logs) files.push(...logFiles(log));
  return files;
}

/** The pieces of a whole state, as they were handed out. Throws where the file is damaged. */
function* readState(
  disk: Disk,
  id: string,
  { number, after }: SavedState,
  haveRead: () => void,
): Generator<Uint8Array> {
  const name = stateFile(number);
  const reader = new EntryReader(disk, name, firstLineOf(id, name));
  for (let expected = 1; ; expected++) {
    const entry = reader.next();
    if (entry?.number !== expected) throw damaged(reader.problem ?? `${name} ends too early`);
    if (entry.flushed !== after) throw damaged(`${name} is an earlier state`);
    const [piece] = entry.records;
    if (piece === undefined) {
      if (!reader.isAtEnd) throw damaged(`${name} goes on after its end`);
      return;
    }
    yield piece;
    haveRead();
  }
}

/** The batches since the latest whole state. What it tells holds when all have been read. */
export class LogReplay {
  readonly #disk: Disk;
  readonly #manifest: Manifest;
  /** The number of the last batch. */
  last: number;
  /** Batches up to this number are known to have been on disk. */
  flushed: number;
  /** Those after it. They are read like the others, but may not be on disk yet. */
  tail: Entry[] = [];
  /** The logs that have any of the others. */
  readonly logs: number[] = [];

  constructor(disk: Disk, manifest: Manifest) {
    this.#disk = disk;
    this.#manifest = manifest;
    this.last = manifest.state?.after ?? 0;
    this.flushed = this.last;
  }

  /** Gives all batches to `redo`. */
  read(redo: (batch: Entry) => void): void {
    const { id, logs } = this.#manifest;
    const readers = logs.map((number) => new LogReader(this.#disk, id, number));
    for (const [index, log] of readers.entries()) {
      // What the next log begins with was written again there, after a restart.
      const next = readers.find(({ first }, place) => place > index && first !== undefined);
      const end = next?.first;
      this.#readLog(log, end ?? Number.POSITIVE_INFINITY, redo);
      if (this.last < this.flushed || (end !== undefined && this.last < end - 1)) {
        const what = log.problems.join(', ') || `log ${log.number} ends too early`;
        throw damaged(`${what}, and batch ${this.last + 1} was on disk`);
      }
    }
  }

  #readLog(log: LogReader, end: number, redo: (batch: Entry) => void): void {
    for (let entry = log.next(); entry !== undefined; entry = log.next()) {
      const { number, flushed, records } = entry;
      if (flushed > this.flushed) {
        this.flushed = flushed;
        this.tail = this.tail.filter((batch) => batch.number > flushed);
      }
      if (records.length === 0 || number !== this.last + 1 || number >= end) continue;
      this.last = number;
      if (number > this.flushed) this.tail.push(entry);
      if (this.logs.at(-1) !== log.number) this.logs.push(log.number);
      redo(entry);
    }
  }
}

/** Gives the host what it had. `progress` is told how many pieces and batches have been read. */
export function recoverHost(
  disk: Disk,
  manifest: Manifest,
  host: Pick<DurableHost, 'restore' | 'redo'>,
  progress: (read: number) => void = () => {},
): LogReplay {
  const present = disk.list();
  const missing = filesOf(manifest).find((name) => !present.includes(name));
  if (missing !== undefined) throw damaged(`its file ${missing} is missing`);
  let read = 0;
  const haveRead = (): void => progress(++read);
  const { state, id } = manifest;
  const replay = new LogReplay(disk, manifest);
  try {
    if (state !== undefined) host.restore(readState(disk, id, state, haveRead));
    const joiner = new PartJoiner();
    replay.read(({ records, hasPart }) => {
      for (const record of hasPart ? records.slice(0, -1) : records) host.redo(record);
      const long = hasPart ? joiner.take(records.at(-1) as Uint8Array) : undefined;
      if (long !== undefined) host.redo(long);
      haveRead();
    });
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    // Records of a later release come with a later format, which the manifest has ruled out.
    const isState = state !== undefined && replay.last === state.after;
    const where = isState ? stateFile(state.number) : `batch ${replay.last} of its log`;
    throw new DamagedStore(
      `The store is inconsistent at ${where}: ${error.message}. Its checksums are right and its format is known, so the `
        + 'server left out a record, or wrote one incompletely or out of order. Keep the folder for a bug report. If the '
        + `service's own code has changed, start the version that wrote the store; if not, the server is lost: ${REPLACEMENT}`,
    );
  }
  return replay;
}

/** The files of any store in a folder, but for the manifest. */
export const storeFiles = (disk: Disk): readonly string[] =>
  disk.list().filter((name) => /^(?:log-\d+[ab]|state-\d+)$/.test(name));

/**
 * The manifest of the store on a disk, or nothing if there is no store. Throws a UsageError if
 * it cannot be used, is missing, or is older than the store: then there are later logs that are more
 * than the beginning of a start that the power ended.
 */
export function openManifest(disk: Disk): Manifest | undefined {
  const manifest = readManifest(disk);
  const lastLog = Math.max(0, ...(manifest?.logs ?? []));
  const logs = disk.list().map((name) => Number(/^log-(\d+)[ab]$/.exec(name)?.[1] ?? 0));
  for (const log of new Set(logs.filter((one) => one > lastLog))) {
    const [a, b] = logFiles(log).map((name) => firstNumbers(disk, name));
    const isNew = (a?.[0] ?? NEW_LOG) === NEW_LOG && (b?.length ?? 0) < 2;
    if (!isNew) throw damaged(`its manifest is missing or an older one, for it lacks log ${log}`);
  }
  return manifest;
}

const MAX_FIRST_LINE = 200;

/** The numbers of the first two entries of a file, whatever store it is of. */
function firstNumbers(disk: Disk, name: string): readonly number[] {
  if (!disk.list().includes(name)) return [];
  const start = Buffer.from(disk.read(name, 0, MAX_FIRST_LINE));
  const reader = new EntryReader(disk, name, start.subarray(0, start.indexOf('\n') + 1));
  return [reader.next(), reader.next()].flatMap((entry) => entry?.number ?? []);
}
