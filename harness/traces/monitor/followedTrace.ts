/**
 * # Following the trace of a running server
 *
 * The server may not have started yet, and may be killed and restarted. If the file is lost, the other traces are still
 * checked as far as their steps do not depend on this one.
 *
 * `LiveCheck` has one `FollowedTrace` for each server. Its `TailReader` yields lines, which its `TraceReader` parses.
 */
import { closeSync, openSync, readSync, type Stats, statSync } from 'node:fs';
import { UsageError } from '../../../impl/support/usageError.ts';
import { UserTextDecoder } from '../../../impl/support/userText.ts';
import {
  CONTINUED_TRACE_VERSION,
  MAX_LINE,
  TRACE_FORMAT,
  type TraceHeader,
  type TraceHost,
} from '../../../impl/trace/traceFormat.ts';
import type { CheckedSource } from '../checkTraces.ts';
import { LineReader } from '../lineReader.ts';
import { TraceReader, type TraceStep } from '../reader.ts';

/** How often to check that the file still exists. */
const POLL_INTERVAL_MS = 1_000;

/** How far the copy of one trace may lag behind the others. */
const MAX_COPY_DELAY_MS = 10_000;

const CHANGE_MESSAGES: Readonly<Record<FileChange, string>> = {
  deleted: 'its file was deleted or moved; what its server still writes there is read on',
  continued: 'its file was moved, and its server goes on in a new one',
  replaced: 'its file was replaced by another trace; start the monitor again',
  cut: 'its file is shorter than it was; waits until it is whole again',
};

export class FollowedTrace implements CheckedSource {
  readonly path: string;
  readonly lag = new LagEstimator();
  readonly #onEvent: (event: string) => void;
  #lines: TailReader | undefined;
  #reader: TraceReader | undefined;
  /** The reason why the trace can no longer be followed. */
  #failure: string | undefined;
  /** What the latest poll found. `continued` takes two polls, so that the old file is read to its end in between. */
  #change: FileChange | undefined;
  #polledAt = 0;
  /** The last time that the end of the file was reached after new steps. */
  #grewAt = 0;
  #stepsAtLastGrowth = 0;
  #isFinal = false;

  /** `onEvent` receives a message for each event, such as a restart. */
  constructor(path: string, onEvent: (event: string) => void) {
    this.path = path;
    this.#onEvent = onEvent;
  }

  /** Returns the reader once the header has been written. Throws a {@link UsageError} if the file is not a trace. */
  tryOpen(): TraceReader | undefined {
    if (this.#reader !== undefined) return this.#reader;
    if (this.#lines === undefined) {
      const file = statSync(this.path, { throwIfNoEntry: false });
      if (file === undefined || file.isDirectory()) return undefined;
      this.#lines = new TailReader(this.path);
    }
    this.#reader = TraceReader.begin(this.#lines);
    return this.#reader;
  }

  get header(): TraceHeader | undefined {
    return this.#reader?.header;
  }

  get recordedBy(): TraceHost | undefined {
    return this.#reader?.recordedBy;
  }

  get steps(): number {
    return this.#reader?.steps ?? 0;
  }

  get ended(): boolean {
    return this.#reader?.ended ?? false;
  }

  /** The reason why the server stopped recording but kept running, if it did. */
  get early(): string | undefined {
    return this.#reader?.early;
  }

  get failure(): string | undefined {
    return this.#failure ?? (this.#lines?.isClosed && this.#reader ? CLOSED : undefined);
  }

  get isPipe(): boolean {
    return this.#lines?.isPipe ?? false;
  }

  /** True if the server may have recorded steps that cannot be read yet. */
  get isBehind(): boolean {
    if (this.#failure !== undefined || this.#reader === undefined) return true;
    if (this.#isFinal) return false;
    return this.isPipe || this.#change === 'cut' || this.#change === 'continued';
  }

  /**
   * True if every step recorded before `time` must have been read by now. A file may be a delayed copy, so it must have
   * grown more than the maximum delay after `time`. Never true once the server has stopped recording early.
   */
  isCompleteUpTo(time: number): boolean {
    return !this.isBehind && this.early === undefined && this.#grewAt > time + MAX_COPY_DELAY_MS;
  }

  /** Declares that no more steps will be recorded. */
  markFinal(): void {
    this.#isFinal = true;
  }

  next(): TraceStep | undefined {
    if (this.#failure !== undefined || this.#reader === undefined) return undefined;
    const { ended, early } = this.#reader;
    const step = this.#read(this.#reader);
    if (step?.isRestart) this.#onEvent('has started again');
    if (this.early !== early) this.#onEvent(`records no more steps: ${this.early}`);
    else if (this.ended && !ended) this.#onEvent('was stopped in good order');
    if (step === undefined) this.#onEndOfData();
    return step;
  }

  #read(reader: TraceReader): TraceStep | undefined {
    try {
      return reader.next();
    } catch (error) {
      // A file that was cut, and then grew back with unreadable content, counts as replaced too.
      const isReplaced = this.#change === 'cut' || this.#lines?.detectChange() === 'replaced';
      if (!isReplaced && !(error instanceof UsageError)) throw error;
      this.#abandon(isReplaced ? CHANGE_MESSAGES.replaced : (error as Error).message);
      return undefined;
    }
  }

  /** Updates the lag, and polls for changes to the file. */
  #onEndOfData(): void {
    const now = performance.now();
    this.lag.markCaughtUp(now);
    if (this.steps > this.#stepsAtLastGrowth) {
      this.#grewAt = now;
      this.#stepsAtLastGrowth = this.steps;
    }
    if (now - this.#polledAt < POLL_INTERVAL_MS) return;
    this.#polledAt = now;
    const change = this.#lines?.detectChange();
    if (change === 'continued' && change === this.#change) {
      // The old file has been read completely, because its server stopped before the new one appeared.
      this.#lines?.switchToNewFile();
      this.#change = undefined;
      return;
    }
    if (change === this.#change) return;
    this.#change = change;
    if (change === 'replaced') this.#abandon(CHANGE_MESSAGES.replaced);
    else if (change !== undefined) this.#onEvent(CHANGE_MESSAGES[change]);
  }

  /** Samples the number of unread bytes. */
  measure(): void {
    const { isPipe = true, size = 0, position = 0 } = this.#lines ?? {};
    if (!isPipe) this.lag.measure(performance.now(), size, position);
  }

  #abandon(reason: string): void {
    this.#failure = reason;
    this.#onEvent(`cannot be followed any more: ${reason}`);
  }

  close(): void {
    this.#lines?.close();
  }
}

const CLOSED = 'its pipe is closed';

/** A change to a file while it is being read. `CHANGE_MESSAGES` explains each. */
export type FileChange = 'deleted' | 'continued' | 'replaced' | 'cut';

/**
 * The start of the file that a server creates after its trace was moved away. Its header has either the version that
 * is reserved for such files, or the field `restart`.
 */
const CONTINUED_PREFIX = new RegExp(
  `^\\{"format":"${TRACE_FORMAT}","version":(?:${CONTINUED_TRACE_VERSION},|\\d+,"restart":)`,
);
const MAX_PREFIX_BYTES = 64;

/**
 * Reads the lines of a trace that is still being written, possibly through a pipe such as
 * `ssh kv1 tail -c +1 -F kv1.trace`. When a killed server restarts, it truncates a torn line from its trace. `tail`
 * then prints the file again from the start, as does a reconnected pipe. Such repeated lines are skipped.
 */
export class TailReader extends LineReader {
  readonly #decoder = new UserTextDecoder();
  #firstLine: Buffer | undefined;
  #linesReturned = 0;
  /** The numbers of repeated lines still to skip, and skipped so far. */
  #linesToSkip = 0;
  #linesSkipped = 0;
  #file: Pick<Stats, 'dev' | 'ino'> | undefined;

  constructor(path: string) {
    super(path, MAX_LINE, 'trace', /* grows */ true);
    this.#file = statSync(path, { throwIfNoEntry: false });
  }

  override get line(): number {
    return super.line - this.#linesSkipped;
  }

  /** With a pipe, the amount of unread data is unknown. */
  get isPipe(): boolean {
    return !this.canGoBack;
  }

  override next(): Buffer | undefined {
    for (let line = super.next(); line !== undefined; line = super.next()) {
      this.#firstLine ??= Buffer.from(line);
      // The repeated header may be appended to a torn line, so only the line's end is compared.
      const isReplayStart =
        this.isPipe && this.#linesReturned > 0 && endsWith(line, this.#firstLine);
      if (!isReplayStart && this.#linesToSkip === 0) {
        this.#linesReturned++;
        return this.#decode(line);
      }
      this.#linesToSkip = (isReplayStart ? this.#linesReturned : this.#linesToSkip) - 1;
      this.#linesSkipped++;
    }
    return undefined;
  }

  /** A skipped line is not decoded, because it may be torn inside a character. */
  #decode(line: Buffer): Buffer {
    const bytes = Buffer.concat([line, Buffer.from('\n')]);
    const text = this.withUsageErrors(() => [...this.#decoder.write(bytes)].join(''));
    return Buffer.from(text.trimEnd());
  }

  /** Checks the file for changes. If a copy of the same trace has replaced it, reading continues in the copy. */
  detectChange(): FileChange | undefined {
    if (this.isPipe) return undefined;
    const stats = statSync(this.path, { throwIfNoEntry: false });
    if (stats === undefined) return 'deleted';
    const first = this.#firstLine ?? Buffer.alloc(0);
    if (!readPrefix(this.path, first.length).equals(first)) {
      if (CONTINUED_PREFIX.test(readPrefix(this.path, MAX_PREFIX_BYTES).toString()))
        return 'continued';
      return stats.size < first.length ? 'cut' : 'replaced';
    }
    if (stats.size < this.position) return 'cut';
    if (stats.ino !== this.#file?.ino || stats.dev !== this.#file.dev) {
      this.reopen();
      this.#file = stats;
    }
    return undefined;
  }

  /** Continues at the start of the file that is now at the path. */
  switchToNewFile(): void {
    this.goBack(this.bytesRead);
    this.reopen();
    this.#firstLine = undefined;
    this.#file = statSync(this.path, { throwIfNoEntry: false });
  }
}

const endsWith = (line: Buffer, end: Buffer): boolean =>
  line.length >= end.length && line.subarray(line.length - end.length).equals(end);

function readPrefix(path: string, length: number): Buffer {
  const file = openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, readSync(file, bytes, 0, length, 0));
  } finally {
    closeSync(file);
  }
}

const MAX_SAMPLES = 256;

/**
 * Estimates how far behind a reader is. A file has no timestamps for its bytes, so its size is sampled periodically:
 * bytes beyond a sampled size were written after that sample.
 */
export class LagEstimator {
  /** The number of unread bytes, if known. */
  bytes: number | undefined;
  /** The sampled sizes that the reader has not reached yet. */
  #samples: { readonly time: number; readonly size: number }[] = [];
  /** Everything written before this time has been read. */
  #caughtUpTo: number | undefined;

  /** Records the file's size and the reader's position. */
  measure(now: number, size: number, position: number): void {
    this.#samples.push({ time: now, size });
    const next = this.#samples.findIndex((sample) => sample.size > position);
    const count = next < 0 ? this.#samples.length : next;
    this.#caughtUpTo = this.#samples[count - 1]?.time ?? this.#caughtUpTo ?? now;
    this.#samples = this.#samples.slice(count);
    if (this.#samples.length > MAX_SAMPLES)
      this.#samples = this.#samples.filter((_, index) => index % 2 === 0);
    this.bytes = Math.max(size - position, 0);
  }

  /** Records that the reader has reached the end. */
  markCaughtUp(now: number): void {
    this.#caughtUpTo = now;
    this.#samples = [];
  }

  /** Returns an upper bound on the age of the latest step read, in milliseconds. */
  at(now: number): number {
    return this.#caughtUpTo === undefined ? 0 : now - this.#caughtUpTo;
  }
}
