/**
 * # A trace that is followed while its server runs
 *
 * The server may not have started yet, and it may be killed and start again. The file may be lost. Then the
 * others are followed as far as their steps do not depend on this one.
 */
import { closeSync, openSync, readSync, type Stats, statSync } from 'node:fs';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import {
  CONTINUED_TRACE_VERSION,
  MAX_LINE,
  TRACE_FORMAT,
  type TraceHeader,
  type TraceHost,
} from '../../../impl/trace/traceFormat.ts';
import type { CheckedSource } from '../trace/checkTraces.ts';
import { LineReader } from '../trace/lines.ts';
import { type RecordedStep, TraceReader } from '../trace/reader.ts';

/** How often it is asked whether a file is still there, in milliseconds. */
const LOOK_EVERY_MS = 1_000;

/** How much later a copy of a trace may come than others, in milliseconds. */
const LATE_MS = 10_000;

const CHANGES: Readonly<Record<Change, string>> = {
  deleted: 'its file was deleted or moved; what its server still writes there is read on',
  continued: 'its file was moved, and its server goes on in a new one',
  replaced: 'its file was replaced by another trace; start the monitor again',
  cut: 'its file is shorter than it was; waits until it is whole again',
};

export class FollowedTrace implements CheckedSource {
  readonly path: string;
  readonly lag = new Lag();
  readonly #tell: (what: string) => void;
  #lines: GrowingLines | undefined;
  #reader: TraceReader | undefined;
  /** Why it cannot be followed any more. */
  #trouble: string | undefined;
  #change: Change | undefined;
  #lookedAt = 0;
  /** When it had all been read last, with more steps than before. */
  #grewAt = 0;
  #stepsThen = 0;
  #isLast = false;

  /** `tell` is told what happens to it. */
  constructor(path: string, tell: (what: string) => void) {
    this.path = path;
    this.#tell = tell;
  }

  /** Gives its reader as soon as there is a first line. Throws a {@link UsageError} if it is no trace. */
  begin(): TraceReader | undefined {
    if (this.#reader !== undefined) return this.#reader;
    if (this.#lines === undefined) {
      const file = statSync(this.path, { throwIfNoEntry: false });
      if (file === undefined || file.isDirectory()) return undefined;
      this.#lines = new GrowingLines(this.path);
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

  get early(): string | undefined {
    return this.#reader?.early;
  }

  get trouble(): string | undefined {
    return this.#trouble ?? (this.#lines?.isClosed && this.#reader ? CLOSED : undefined);
  }

  get isPipe(): boolean {
    return this.#lines?.isPipe ?? false;
  }

  get isBehind(): boolean {
    if (this.#trouble !== undefined || this.#reader === undefined) return true;
    return !this.#isLast && (this.isPipe || this.#change === 'cut' || this.#change === 'continued');
  }

  /**
   * Whether it would have this by now, if the server had recorded it before that moment. A file may be a copy
   * that comes late, and a pipe does not tell.
   */
  hasAllUntil(time: number): boolean {
    return !this.isBehind && this.early === undefined && this.#grewAt > time + LATE_MS;
  }

  /** Nothing will be recorded any more. */
  endsHere(): void {
    this.#isLast = true;
  }

  next(): RecordedStep | undefined {
    if (this.#trouble !== undefined || this.#reader === undefined) return undefined;
    const { ended, early } = this.#reader;
    const step = this.#read(this.#reader);
    if (step?.isRestart) this.#tell('has started again');
    if (this.early !== early) this.#tell(`records no more steps: ${this.early}`);
    else if (this.ended && !ended) this.#tell('was stopped in good order');
    if (step === undefined) this.#look();
    return step;
  }

  #read(reader: TraceReader): RecordedStep | undefined {
    try {
      return reader.next();
    } catch (error) {
      const isOther = this.#change === 'cut' || this.#lines?.change() === 'replaced';
      if (!isOther && !(error instanceof UsageError)) throw error;
      this.#lose(isOther ? CHANGES.replaced : (error as Error).message);
      return undefined;
    }
  }

  /** There is nothing more to read now. */
  #look(): void {
    const now = performance.now();
    this.lag.readAll(now);
    if (this.steps > this.#stepsThen) [this.#grewAt, this.#stepsThen] = [now, this.steps];
    if (now - this.#lookedAt < LOOK_EVERY_MS) return;
    this.#lookedAt = now;
    const change = this.#lines?.change();
    if (change === 'continued' && change === this.#change) {
      // All of the file before has been read, for its server had stopped when the new one was there.
      this.#lines?.goOn();
      this.#change = undefined;
      return;
    }
    if (change === this.#change) return;
    this.#change = change;
    if (change === 'replaced') this.#lose(CHANGES.replaced);
    else if (change !== undefined) this.#tell(CHANGES[change]);
  }

  /** Notes how much there is to read. */
  measure(): void {
    const { isPipe = true, size = 0, position = 0 } = this.#lines ?? {};
    if (!isPipe) this.lag.measure(performance.now(), size, position);
  }

  #lose(why: string): void {
    this.#trouble = why;
    this.#tell(`cannot be followed any more: ${why}`);
  }

  close(): void {
    this.#lines?.close();
  }
}

const CLOSED = 'its pipe is closed';

/** What has become of a file while it was read. */
export type Change = 'deleted' | 'continued' | 'replaced' | 'cut';

/** How the file begins in which a server goes on whose trace was moved away. */
const CONTINUED = Buffer.from(
  JSON.stringify({ format: TRACE_FORMAT, version: CONTINUED_TRACE_VERSION }).slice(0, -1),
);

/**
 * The lines of a trace that is being written. They may come from a pipe, such as that of `ssh kv1 tail -c +1 -F
 * kv1.trace`. When a server starts again after it was killed, it cuts a torn line off its trace. `tail` then prints
 * the file again from its beginning, and so does a pipe that is connected anew. Lines that were given before are left
 * out.
 */
export class GrowingLines extends LineReader {
  #first: Buffer | undefined;
  #given = 0;
  /** Lines to come that were given before, and all such lines so far. */
  #known = 0;
  #repeated = 0;
  #file: Pick<Stats, 'dev' | 'ino'> | undefined;

  constructor(path: string) {
    super(path, MAX_LINE, 'trace', true);
    this.#file = statSync(path, { throwIfNoEntry: false });
  }

  override get line(): number {
    return super.line - this.#repeated;
  }

  /** Whether it is read from a pipe, which does not tell how much is still to come. */
  get isPipe(): boolean {
    return !this.canGoBack;
  }

  override next(): Buffer | undefined {
    for (let line = super.next(); line !== undefined; line = super.next()) {
      this.#first ??= Buffer.from(line);
      const begins = this.isPipe && this.#given > 0 && endsWith(line, this.#first);
      if (!begins && this.#known === 0) {
        this.#given++;
        return line;
      }
      this.#known = (begins ? this.#given : this.#known) - 1;
      this.#repeated++;
    }
    return undefined;
  }

  /** What has become of the file. A copy of the same trace that takes its place is read on. */
  change(): Change | undefined {
    if (this.isPipe) return undefined;
    const now = statSync(this.path, { throwIfNoEntry: false });
    if (now === undefined) return 'deleted';
    const first = this.#first ?? Buffer.alloc(0);
    if (!beginningOf(this.path, first.length).equals(first)) {
      if (beginningOf(this.path, CONTINUED.length).equals(CONTINUED)) return 'continued';
      return now.size < first.length ? 'cut' : 'replaced';
    }
    if (now.size < this.position) return 'cut';
    if (now.ino !== this.#file?.ino || now.dev !== this.#file.dev) {
      this.reopen();
      this.#file = now;
    }
    return undefined;
  }

  /** Goes on in the file that has the path now, from its beginning. */
  goOn(): void {
    this.goBack(this.bytesRead);
    this.reopen();
    this.#first = undefined;
    this.#file = statSync(this.path, { throwIfNoEntry: false });
  }
}

const endsWith = (line: Buffer, end: Buffer): boolean =>
  line.length >= end.length && line.subarray(line.length - end.length).equals(end);

function beginningOf(path: string, length: number): Buffer {
  const file = openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, readSync(file, bytes, 0, length, 0));
  } finally {
    closeSync(file);
  }
}

/** The most sizes that are kept. */
const MOST = 256;

/**
 * How far behind a reader is. A file does not say when each of its bytes was written. So its size is noted every now
 * and then: what has been read since was not written before.
 */
export class Lag {
  /** Bytes that have not been read, if that is known. */
  bytes: number | undefined;
  /** Sizes that have not been reached. */
  #sizes: { readonly time: number; readonly size: number }[] = [];
  /** When all that there was had been read, or written. */
  #reached: number | undefined;

  /** Of a file. */
  measure(now: number, size: number, position: number): void {
    this.#sizes.push({ time: now, size });
    const next = this.#sizes.findIndex((noted) => noted.size > position);
    const count = next < 0 ? this.#sizes.length : next;
    this.#reached = this.#sizes[count - 1]?.time ?? this.#reached ?? now;
    this.#sizes = this.#sizes.slice(count);
    if (this.#sizes.length > MOST) this.#sizes = this.#sizes.filter((_, index) => index % 2 === 0);
    this.bytes = Math.max(size - position, 0);
  }

  /** There was nothing more to read. */
  readAll(now: number): void {
    this.#reached = now;
    this.#sizes = [];
  }

  /** How long ago the latest step that was read was recorded, at most; in milliseconds. */
  at(now: number): number {
    return this.#reached === undefined ? 0 : now - this.#reached;
  }
}
