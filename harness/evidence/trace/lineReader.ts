/**
 * # A streaming line reader
 *
 * Handles files of any size: the buffer holds one chunk, or twice the longest line. A byte-order mark, blank lines and
 * trailing whitespace are ignored, because editors add them.
 */

import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { MAX_LINE } from '../../../impl/trace/traceFormat.ts';
import { InputFile } from './inputFile.ts';

const CHUNK_BYTES = 64 * 1024;
const NEWLINE = 0x0a;
/** Space, tab and carriage return. */
const WHITE_SPACE: readonly (number | undefined)[] = [0x20, 0x09, 0x0d];

export class LineReader extends InputFile {
  readonly #maxLine: number;
  readonly #kind: string;
  #buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  /** The range of the buffer that has been read but not yet returned. */
  #start = 0;
  #end = 0;
  #line = 0;
  #isTorn = false;

  /**
   * `kind` names this kind of file in messages. If the file `grows`, a line is returned only once it is complete.
   * Throws a {@link UsageError} if the file cannot be opened.
   */
  constructor(path: string, maxLine = MAX_LINE, kind = 'trace', grows = false) {
    super(path, kind, grows);
    this.#maxLine = maxLine;
    this.#kind = kind;
  }

  /** The number of the line returned last, counted from 1. */
  get line(): number {
    return this.#line;
  }

  /** True if that line has no final newline, as when it is still being written. */
  get isTorn(): boolean {
    return this.#isTorn;
  }

  /**
   * Returns the next non-blank line without its line ending, in a buffer that the next call reuses. Returns `undefined`
   * at the end of the file; a later call may find more if the file grows.
   */
  next(): Buffer | undefined {
    for (let line = this.#nextLine(); line !== undefined; line = this.#nextLine()) {
      this.#line++;
      const content = this.#line === 1 ? this.withoutMark(line) : line;
      let end = content.length;
      while (end > 0 && WHITE_SPACE.includes(content[end - 1])) end--;
      if (end > 0) return content.subarray(0, end);
    }
    return undefined;
  }

  #nextLine(): Buffer | undefined {
    if (this.#isTorn) return undefined; // A torn line is final, even if the file has grown since.
    let searchFrom = this.#start;
    for (;;) {
      const newline = this.#buffer.indexOf(NEWLINE, searchFrom);
      if (newline >= 0 && newline < this.#end) {
        const line = this.#buffer.subarray(this.#start, newline);
        this.#start = newline + 1;
        return line;
      }
      const length = this.#end - this.#start;
      if (length > this.#maxLine) {
        throw new UsageError(
          `${this.path} has a line longer than ${this.#maxLine} bytes; it is not a ${this.#kind}`,
        );
      }
      if (!this.#readChunk()) return this.#tornLine();
      searchFrom = this.#start + length;
    }
  }

  /** The byte offset after the last line returned. */
  get position(): number {
    return this.bytesRead - (this.#end - this.#start);
  }

  /** Returns the data after the last newline, unless the file may still grow. */
  #tornLine(): Buffer | undefined {
    if (this.grows) {
      // Read the partial line again later, because a restarted server overwrites it.
      if (this.canGoBack) this.goBack(this.#end - this.#start);
      if (this.canGoBack) this.#end = this.#start;
      return undefined;
    }
    const rest = this.#buffer.subarray(this.#start, this.#end);
    this.#start = this.#end;
    this.#isTorn = rest.length > 0;
    return this.#isTorn ? rest : undefined;
  }

  /** Appends the next chunk to the buffer. Returns false if no data was available. */
  #readChunk(): boolean {
    this.#compactOrGrow();
    const count = this.readInto(this.#buffer, this.#end);
    this.#end += count;
    return count > 0;
  }

  #compactOrGrow(): void {
    const length = this.#end - this.#start;
    const size = length > this.#buffer.length / 2 ? 2 * this.#buffer.length : this.#buffer.length;
    const target = size > this.#buffer.length ? Buffer.allocUnsafe(size) : this.#buffer;
    this.#buffer.copy(target, 0, this.#start, this.#end);
    this.#buffer = target;
    this.#start = 0;
    this.#end = length;
  }
}
