/**
 * # Recording a trace
 *
 * Writes down every operation of a host, step by step. What has been recorded since the last flush
 * is written with one call, and the server does so *before* it releases what those steps send. So
 * whatever any host is ever recorded to have received, its sender is recorded to have sent, even if
 * the sender was killed.
 *
 * Writing leaves it to the system when bytes reach the disk: a trace survives the death of its
 * server, not that of the machine.
 *
 * A durable server that starts again goes on in its trace. What it has written to disk and not yet
 * recorded is found out from the packets that it names before each write.
 *
 * Its trace may have been moved away meanwhile, or cut. Then it begins another file, which goes on where the first ended.
 *
 * A server that has begun to serve must not end for the sake of its trace, nor stay down if it has served before. When something cannot be
 * recorded, recording stops: the last line then says why, and one warning does.
 */
import { closeSync, fstatSync, unlinkSync } from 'node:fs';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { oneLine } from '../commandLine/rateLimitedLog.ts';
import { UsageError } from '../commandLine/usageError.ts';
import type { Storage } from '../framework/durable.ts';
import type { Io, Received } from '../framework/io.ts';
import type { DurableStore } from '../storage/durableStore.ts';
import { PayloadWriter } from './payloads.ts';
import { requireJson, StateWriter } from './stateWriter.ts';
import {
  createTraceFile,
  cutEnd,
  gapAfter,
  hasLostBeginning,
  headerOfSame,
  messageOf,
  openTraceFile,
  readTraceSoFar,
  SealedLines,
  writeOrCut,
} from './traceFile.ts';
import {
  COMPACT_TRACE_VERSION,
  CONTINUED_TRACE_VERSION,
  MAX_LINE,
  SealChain,
  TRACE_FORMAT,
  type TraceHeader,
} from './traceFormat.ts';

/** So many bytes of steps do not wait for the next flush. */
const MAX_WAITING = 16 * 1024 * 1024;

/** How long steps wait before they are written, at most, in milliseconds. */
const LATEST_MS = 50;

/** What a line has besides its operations and its state, and more; also the longest last line. */
const REST_OF_LINE = 1024;

/** A place between two lines of the file, where a last line can be written. */
interface Mark {
  /** Bytes before it, all of them whole lines. */
  readonly length: number;
  readonly steps: number;
  readonly checksum: number;
}

export class TraceWriter {
  readonly #path: string;
  readonly #file: number;
  readonly #maxLine: number;
  readonly #warn: (line: string) => void;
  /** Whether the server has run before, so that the file is not its own to remove. */
  readonly #isResumed: boolean;
  #payloads = new PayloadWriter();
  #states = new StateWriter();
  readonly #nameOf = new Map<EndPoint, string>();
  /** Whole lines that are not in the file yet. */
  readonly #lines = new SealedLines();
  /** The operations of the step that is being taken. */
  #io = '';
  /** The source of the packet that this step has received, and what the trace says of its payload. */
  #packet: readonly [src: EndPoint, payload: string] | undefined;
  /** Whether steps that are not in the file yet have sent anything. */
  #hasSent = false;
  #timer: NodeJS.Timeout | undefined;
  /** Steps since the server's start. */
  #steps = 0;
  #hasStopped = false;
  /** The end of the file, and places before it; from the first one on there is room for a line. */
  readonly #marks: Mark[] = [];

  private constructor(
    path: string,
    file: number,
    maxLine: number,
    warn: (line: string) => void,
    isResumed = false,
  ) {
    this.#path = path;
    this.#file = file;
    this.#maxLine = maxLine;
    this.#warn = warn;
    this.#isResumed = isResumed;
  }

  /**
   * Creates the file. Throws a {@link UsageError} if it cannot or if the file exists, unless
   * `overwrite`. `warn` is told if recording stops.
   */
  static create(
    path: string,
    overwrite: boolean,
    maxLine = MAX_LINE,
    warn: (line: string) => void = () => {},
  ): TraceWriter {
    return new TraceWriter(path, createTraceFile(path, overwrite), maxLine, warn);
  }

  /**
   * Opens the trace of a durable server that has run before, or goes on in a new file if there is none. Throws a
   * {@link UsageError} if it cannot.
   */
  static resume(
    path: string,
    maxLine = MAX_LINE,
    warn: (line: string) => void = () => {},
  ): TraceWriter {
    return new TraceWriter(path, openTraceFile(path), maxLine, warn, true);
  }

  /**
   * Writes the first line, or that the server has started again; `start` is its state. Throws a
   * TypeError that names the field if JSON cannot carry the parameters or the state, and a
   * {@link UsageError} if the file cannot take it at the server's first start. Later the server goes on without
   * recording. A durable server tells the number of its latest `write` to disk.
   */
  begin(header: Omit<TraceHeader, 'format' | 'version'>, write = 0): void {
    requireJson('parameters', header.parameters);
    requireJson('start', header.start);
    const first: TraceHeader = { format: TRACE_FORMAT, version: COMPACT_TRACE_VERSION, ...header };
    const soFar = this.#isResumed ? readTraceSoFar(this.#file) : undefined;
    const gap = soFar && gapAfter(soFar, first);
    let { hosts } = header;
    if (gap !== undefined) {
      this.#giveUp(gap);
    } else if (soFar === undefined ? this.#isResumed && write > 0 : hasLostBeginning(soFar)) {
      this.#warn(
        `WARNING - Trace file ${this.#path} begins anew, though this server has run before; to check it, put it `
          + 'behind the earlier file: cat EARLIER LATER > WHOLE',
      );
      this.#addFirst({ ...first, version: CONTINUED_TRACE_VERSION, restart: write }, soFar?.length);
    } else if (soFar === undefined) {
      this.#addFirst(first);
    } else {
      const recorded = soFar.chain && headerOfSame(soFar.header, first);
      if (recorded === undefined) {
        this.#giveUp('is not that of this server with these options');
        return;
      }
      const isCompact = recorded.version >= COMPACT_TRACE_VERSION;
      this.#payloads = new PayloadWriter(isCompact);
      this.#states = new StateWriter(isCompact);
      ({ hosts } = recorded);
      this.#lines.checksum = soFar.chain?.checksum ?? 0;
      this.#addFirst({ restart: write, state: header.start }, soFar.length);
    }
    for (const [index, { endPoint }] of hosts.entries()) this.#nameOf.set(endPoint, `${index}`);
  }

  /** Writes the first line of a run, at this place of the file. */
  #addFirst(content: object, length = 0): void {
    this.#lines.add(JSON.stringify(content).slice(0, -1));
    const line = this.#lines.take();
    try {
      cutEnd(this.#file, fstatSync(this.#file).size - length);
      writeOrCut(this.#file, line);
    } catch (error) {
      if (this.#isResumed) {
        this.#giveUp(`could not be written (${messageOf(error)})`);
        return;
      }
      throw new UsageError(
        `Could not write to trace file ${this.#path}: ${messageOf(error)}; `
          + 'make room, or start without trace=',
      );
    }
    this.#mark(length + line.length);
  }

  /** Records nothing of this run. */
  #giveUp(why: string): void {
    this.#hasStopped = true;
    this.#warn(
      `WARNING - Trace file ${this.#path} ${why}, so the server goes on without recording`,
    );
  }

  /** Whether there is no more to record, because something could not be recorded. */
  get hasStopped(): boolean {
    return this.#hasStopped;
  }

  /** The same world, but what is done to it is recorded as part of the step that is being taken. */
  watch(io: Io): Io {
    return {
      receive: () => {
        const received = io.receive();
        if (received) {
          const { src, bytes } = received;
          this.#packet = [src, this.#notePacket('"R","src"', src, bytes)];
        } else this.#note('{"op":"T"},');
        return received;
      },
      readClock: () => {
        const now = io.readClock();
        this.#note(`{"op":"C","now":${JSON.stringify(now)}},`);
        return now;
      },
      send: (dst, bytes) => {
        this.#notePacket('"S","dst"', dst, bytes);
        this.#hasSent = true;
        io.send(dst, bytes);
      },
    };
  }

  /**
   * The step is over. A state consists of records, arrays, texts, finite numbers, booleans and
   * null, and where a record has `undefined`, the trace has nothing. Recording stops if JSON cannot
   * carry it, or if the step is too long.
   */
  endStep(action: string, state: unknown): void {
    if (this.#hasStopped) return;
    let after: string;
    try {
      after = this.#states.textOf(state);
    } catch (error) {
      this.#stop(messageOf(error));
      return;
    }
    // A character takes at most three bytes.
    if (!this.#hasRoomFor(3 * after.length)) return;
    const io = this.#io.slice(0, -1);
    this.#io = '';
    this.#packet = undefined;
    this.#add(`{"action":${JSON.stringify(action)},"io":[${io}],${after}`);
    this.#steps++;
  }

  /**
   * A durable host is about to write to disk, under this number, what these packets change; or, where
   * none are given, what its present step changes. All steps before that are in the file then.
   */
  noteWrite(write: number, packets: readonly Received[] = []): void {
    const length = packets.reduce((sum, { bytes }) => sum + 2 * bytes.length + REST_OF_LINE, 0);
    if (this.#hasRoomFor(length)) {
      // Of the packet of the present step, whose line follows, it says the same as that line.
      const present = packets.length === 0 && this.#packet ? [this.#packet] : [];
      const others = packets.map(({ src, bytes }) => [src, this.#payloads.textOf(bytes)] as const);
      const named = [...present, ...others].map(
        ([src, payload]) => `{"src":${this.#party(src)},${payload}}`,
      );
      this.#add(`{"write":${write},"packets":[${named}]`);
    }
    this.writeAll();
  }

  /**
   * Called before anything that the steps have sent leaves the server. Steps that have sent nothing may be written
   * a moment later, with others.
   */
  flush(): void {
    if (this.#hasSent) this.writeAll();
    else this.#timer ??= setTimeout(() => this.writeAll(), LATEST_MS).unref();
  }

  /** Writes the steps recorded since the last time. If the file cannot take them, it ends there. */
  writeAll(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#hasSent = false;
    if (this.#lines.length === 0) return;
    const bytes = this.#lines.take();
    try {
      writeOrCut(this.#file, bytes);
    } catch (error) {
      this.#stop(messageOf(error));
      return;
    }
    this.#mark(this.#end.length + bytes.length);
  }

  /** Writes the rest and, if all went well, that nothing follows; then closes the file. */
  close(ended: boolean): void {
    if (ended && !this.#hasStopped) this.#add(`{"end":true,"steps":${this.#steps}`);
    this.writeAll();
    closeSync(this.#file);
  }

  /** Closes the file and removes it: the server has not started, and will be started again. */
  discard(): void {
    const isOwn = !this.#isResumed && fstatSync(this.#file).isFile();
    closeSync(this.#file);
    if (isOwn) unlinkSync(this.#path);
  }

  /** The end of what is in the file. */
  get #end(): Mark {
    return this.#marks.at(-1) ?? { length: 0, steps: 0, checksum: 0 };
  }

  /** Remembers the end of the file, now that it is there. */
  #mark(length: number): void {
    const marks = this.#marks;
    marks.push({ length, steps: this.#steps, checksum: this.#lines.checksum });
    while (length - (marks[1]?.length ?? length) >= REST_OF_LINE) marks.shift();
  }

  /**
   * Ends the trace early. If there is no room for a last line, it takes the place of the last steps:
   * without it a reader could not tell why other hosts received what this one did not record sending.
   */
  #stop(reason: string): void {
    if (this.#hasStopped) return;
    this.writeAll();
    if (this.#hasStopped) return;
    this.#hasStopped = true;
    this.#io = '';
    const early = oneLine(reason);
    const [first = this.#end] = this.#marks;
    const written = [this.#end, first].find((mark) => this.#endAt(mark, early));
    const { steps } = written ?? this.#end;
    this.#warn(
      `WARNING - Trace file ${this.#path} ends after ${steps} steps, and the server goes on without `
        + `recording: ${early}`,
    );
  }

  /** Writes the last line at this place; says whether it is there. */
  #endAt({ length, steps, checksum }: Mark, early: string): boolean {
    const end = JSON.stringify({ end: true, steps, early }).slice(0, -1);
    const line = Buffer.from(`${new SealChain(checksum).seal(end)}\n`);
    try {
      cutEnd(this.#file, this.#end.length - length);
      writeOrCut(this.#file, line);
      return true;
    } catch {
      return false;
    }
  }

  /** Adds a line for a JSON object whose closing brace is left off. */
  #add(content: string): void {
    if (this.#lines.length + content.length > MAX_WAITING) this.writeAll();
    if (!this.#hasStopped) this.#lines.add(content);
  }

  /** Adds an operation to the step that is being taken. */
  #note(operation: string): void {
    if (this.#hasRoomFor(operation.length)) this.#io += operation;
  }

  /** Gives what it says of the payload. */
  #notePacket(operation: string, party: EndPoint, bytes: Uint8Array): string {
    if (!this.#hasRoomFor(2 * bytes.length)) return '';
    const payload = this.#payloads.textOf(bytes);
    this.#io += `{"op":${operation}:${this.#party(party)},${payload}},`;
    return payload;
  }

  /** Whether this number of bytes can be added to the step. A longer line could not be read. */
  #hasRoomFor(bytes: number): boolean {
    if (this.#hasStopped) return false;
    if (this.#io.length + bytes + REST_OF_LINE <= this.#maxLine) return true;
    this.#stop(`a step of more than ${this.#maxLine} bytes is too long for a trace`);
    return false;
  }

  #party(endPoint: EndPoint): string {
    return this.#nameOf.get(endPoint) ?? JSON.stringify(endPoint);
  }
}

/**
 * Before anything is written to disk, the trace is told what it comes from. So no more than that can
 * be on disk without being in the trace.
 */
export function tracedStorage(store: DurableStore, recorder: TraceWriter | undefined): Storage {
  if (recorder === undefined) return store;
  return {
    write(record) {
      recorder.noteWrite(store.position + 1);
      store.write(record);
    },
    get isQuiet() {
      return store.isQuiet;
    },
    get isLong() {
      return store.isLong;
    },
    save: (pieces, done) => store.save(pieces, done),
  };
}
