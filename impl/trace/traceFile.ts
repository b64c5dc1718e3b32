/**
 * # The file of a trace
 */
import {
  constants,
  fstatSync,
  ftruncateSync,
  openSync,
  readSync,
  statSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { crc32 } from 'node:zlib';
import { makeFolder } from '../commandLine/makeFolder.ts';
import { UsageError } from '../commandLine/usageError.ts';
import {
  CONTINUED_TRACE_VERSION,
  SEAL_LENGTH,
  SealChain,
  sealOf,
  TRACE_FORMAT,
  TRACE_VERSION,
  type TraceHeader,
} from './traceFormat.ts';

/** Throws a {@link UsageError} if it cannot be created, or if it exists, unless `overwrite`. */
export function createTraceFile(path: string, overwrite: boolean): number {
  // Appending goes on at the end of the file also when that was cut.
  const { O_WRONLY, O_CREAT, O_APPEND, O_TRUNC, O_EXCL } = constants;
  try {
    makeFolder(dirname(path), constants.X_OK);
    // An empty file is what a server leaves that was killed before its first line.
    const replaces = overwrite || statSync(path, { throwIfNoEntry: false })?.size === 0;
    return openSync(path, O_WRONLY | O_CREAT | O_APPEND | (replaces ? O_TRUNC : O_EXCL));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') {
      throw new UsageError(
        `Trace file ${path} exists already; give overwrite=true or another trace=`,
      );
    }
    throw new UsageError(`Could not create trace file ${path}: ${messageOf(error)}`);
  }
}

/** The trace of a server that has run before; an empty file if there is none. Throws a {@link UsageError} if it cannot. */
export function openTraceFile(path: string): number {
  try {
    makeFolder(dirname(path), constants.X_OK);
    return openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_APPEND);
  } catch (error) {
    throw new UsageError(`Could not open trace file ${path}: ${messageOf(error)}`);
  }
}

/** Writes all of this at the end of the file, or nothing. Throws an error if it cannot. */
export function writeOrCut(file: number, bytes: Buffer): void {
  let at = 0;
  try {
    while (at < bytes.length) at += writeSync(file, bytes, at);
  } catch (error) {
    cutEnd(file, at);
    throw error;
  }
}

/** Takes this number of bytes off the end of the file, of which others may have cut the beginning. */
export function cutEnd(file: number, count: number): void {
  if (count === 0) return;
  try {
    ftruncateSync(file, Math.max(0, fstatSync(file).size - count));
  } catch {
    // What does not let itself be cut, such as a pipe, keeps its torn line, and readers will say so.
  }
}

export const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

/** The buffer is this long, unless it has to be longer for a while. */
const USUAL_LENGTH = 1024 * 1024;

/** Of a shorter text it is faster to leave room for the longest encoding than to ask for its length. */
const SHORT = 16 * 1024;
const BYTES_PER_CHARACTER = 3;

/** Lines that wait to be written. Each is encoded once, in one buffer with the others, and sealed there. */
export class SealedLines {
  /** The checksum of all lines so far. */
  checksum = 0;
  #buffer = Buffer.allocUnsafe(0);
  #length = 0;

  /** How many bytes wait. */
  get length(): number {
    return this.#length;
  }

  /** Adds a line for a JSON object whose closing brace is left off. */
  add(content: string): void {
    const longest =
      content.length < SHORT ? BYTES_PER_CHARACTER * content.length : Buffer.byteLength(content);
    this.#makeRoom(longest + SEAL_LENGTH + 1);
    const start = this.#length;
    const end = start + this.#buffer.write(content, start);
    this.checksum = crc32(this.#buffer.subarray(start, end), this.checksum);
    this.#length = end + this.#buffer.write(`${sealOf(this.checksum)}\n`, end, 'latin1');
  }

  /** Gives the bytes that wait, in memory that the next line uses again. */
  take(): Buffer {
    const taken = this.#buffer.subarray(0, this.#length);
    this.#length = 0;
    if (this.#buffer.length > USUAL_LENGTH) this.#buffer = Buffer.allocUnsafe(0);
    return taken;
  }

  #makeRoom(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#buffer.length) return;
    const roomier = Buffer.allocUnsafe(Math.max(needed, 2 * this.#length, USUAL_LENGTH));
    this.#buffer.copy(roomier, 0, 0, this.#length);
    this.#buffer = roomier;
  }
}

// What a trace has when its server starts again.

/** A trace up to the end of its last whole line. */
export interface TraceSoFar {
  /** The first line, without its newline. */
  readonly header: string;
  /** The length of all whole lines, in bytes. */
  readonly length: number;
  /** Goes on after them; nothing if the last one is not sealed. */
  readonly chain: SealChain | undefined;
  /** Whether the server went on without recording, as the last line then says. */
  readonly isIncomplete: boolean;
}

const CHUNK = 64 * 1024;
const NEWLINE = 0x0a;

/** A last line is shorter than this, in bytes. */
const LONGEST_END = 2 * 1024;

/** Reads it from an open file; nothing if there is not a single whole line. */
export function readTraceSoFar(file: number): TraceSoFar | undefined {
  const length = lastNewline(file, fstatSync(file).size) + 1;
  if (length === 0) return undefined;
  const end = readAt(file, Math.max(0, length - 1 - LONGEST_END), length - 1);
  const lastLine = end.subarray(end.lastIndexOf(NEWLINE) + 1).toString();
  return {
    header: firstLine(file),
    length,
    chain: SealChain.after(end),
    isIncomplete: lastLine.startsWith('{"end":true') && lastLine.includes('"early":'),
  };
}

/** The place of the last newline before `end`, or −1. */
function lastNewline(file: number, end: number): number {
  for (let to = end; to > 0; to -= CHUNK) {
    const from = Math.max(0, to - CHUNK);
    const found = readAt(file, from, to).lastIndexOf(NEWLINE);
    if (found >= 0) return from + found;
  }
  return -1;
}

function firstLine(file: number): string {
  const chunks: Buffer[] = [];
  for (let at = 0; ; at += CHUNK) {
    const chunk = readAt(file, at, at + CHUNK);
    const end = chunk.indexOf(NEWLINE);
    chunks.push(end < 0 ? chunk : chunk.subarray(0, end));
    if (end >= 0 || chunk.length === 0) return Buffer.concat(chunks).toString();
  }
}

function readAt(file: number, from: number, to: number): Buffer {
  const bytes = Buffer.alloc(to - from);
  let length = 0;
  while (length < bytes.length) {
    const count = readSync(file, bytes, length, bytes.length - length, from + length);
    if (count === 0) break;
    length += count;
  }
  return bytes.subarray(0, length);
}

/** Whether its first lines are in another file, as those of a trace that was cut while its server wrote it. */
export const hasLostBeginning = ({ header, chain }: TraceSoFar): boolean =>
  chain !== undefined && !header.startsWith(`{"format":"${TRACE_FORMAT}"`);

/** Why a trace so far cannot be gone on with, though it may be that of this server. */
export function gapAfter(
  { header, isIncomplete }: TraceSoFar,
  own: TraceHeader,
): string | undefined {
  if (isIncomplete) return 'misses steps of an earlier run';
  const { members, ...others } = own;
  if (members !== undefined && headerOfSame(header, others) !== undefined)
    return 'is of an earlier release, in which members could not change';
  // A trace is checked against one protocol, from its first step to its last.
  const all = Object.entries(Object(own.parameters)).filter(([, value]) => value !== undefined);
  const known = all.filter(([name]) => header.includes(`"${name}":`));
  const [added] = all.find((each) => !known.includes(each)) ?? [];
  return added && headerOfSame(header, { ...own, parameters: Object.fromEntries(known) })
    ? `is of an earlier release, whose protocol had no ${added}`
    : undefined;
}

/**
 * What the first line of a trace says, if it is that of this server with these options. Where members may
 * change, its hosts may be others. It may be of an earlier release.
 */
export function headerOfSame(line: string, own: TraceHeader): TraceHeader | undefined {
  const identity = ({
    version,
    start,
    restart,
    hosts = [],
    host = -1,
    parameters,
    ...others
  }: Partial<TraceHeader>) => {
    // Releases write their parameters in different orders.
    const inOrder = Object.entries(Object(parameters))
      .filter(([, value]) => value !== undefined)
      .sort();
    return JSON.stringify([hosts[host]?.endPoint, own.members ? [] : hosts, inOrder, others]);
  };
  try {
    const { seal: _, ...recorded } = JSON.parse(line);
    const isOfServer =
      recorded.version > TRACE_VERSION && recorded.version <= CONTINUED_TRACE_VERSION;
    return isOfServer && identity(recorded) === identity(own) ? recorded : undefined;
  } catch {
    return undefined;
  }
}
