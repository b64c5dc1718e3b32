/**
 * # A streaming line reader
 *
 * Handles files of any size: the buffer holds one chunk, or twice the longest line. Blank lines and trailing
 * whitespace are ignored, because editors add them.
 */

import { UsageError } from '../../impl/support/usageError.ts';
import { UserTextDecoder } from '../../impl/support/userText.ts';
import { MAX_LINE } from '../../impl/trace/traceFormat.ts';
import { InputFile, type InputSource } from './inputFile.ts';

const CHUNK_BYTES = 64 * 1024;
const NEWLINE = 0x0a;
/** Space, tab, carriage return and newline. */
const WHITE_SPACE: readonly (number | undefined)[] = [0x20, 0x09, 0x0d, NEWLINE];

export class LineReader extends InputFile {
  readonly #maxLine: number;
  readonly #kind: string;
  #buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  /** The range of the buffer that has been read but not yet returned. */
  #start = 0;
  #end = 0;
  readonly #decoder = new UserTextDecoder();
  /** The text that has been decoded but not yet returned. In UTF-16, the byte of a newline need not end a line. */
  #text = '';
  #isAtEnd = false;
  #line = 0;
  #isTorn = false;

  /**
   * `kind` names this kind of file in messages. If the file `grows`, a line is returned only once it is complete,
   * and is not decoded. Throws a {@link UsageError} if the file cannot be opened.
   */
  constructor(source: InputSource, maxLine = MAX_LINE, kind = 'trace', grows = false) {
    super(source, kind, grows);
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
   * Returns the next non-blank line without its line ending, in a buffer that the next call may reuse.
   * Returns `undefined` at the end of the file; a later call may find more if the file grows.
   */
  next(): Buffer | undefined {
    for (let line = this.#nextLine(); line !== undefined; line = this.#nextLine()) {
      this.#line++;
      let end = line.length;
      while (end > 0 && WHITE_SPACE.includes(line[end - 1])) end--;
      if (end > 0) return line.subarray(0, end);
    }
    return undefined;
  }

  #nextLine(): Buffer | undefined {
    return this.grows ? this.#nextBytes() : this.#nextDecodedLine();
  }

  #nextDecodedLine(): Buffer | undefined {
    while (!this.#text.includes('\n')) {
      const bytes = this.#nextBytes();
      if (bytes === undefined) break;
      this.withUsageErrors(() => this.#decode(bytes));
    }
    const length = this.#text.indexOf('\n') + 1 || this.#text.length;
    if (length === 0) return undefined;
    const line = this.#text.slice(0, length);
    this.#text = this.#text.slice(length);
    this.#isTorn = !line.endsWith('\n');
    return Buffer.from(line);
  }

  #decode(bytes: Buffer): void {
    try {
      for (const text of this.#decoder.write(bytes)) this.#text += text;
      if (this.#isAtEnd) this.#decoder.end();
    } catch (error) {
      if (!this.#isAtEnd || this.#line === 0) throw error;
      // A crash may cut the last line inside a character, or leave zero bytes. That line is torn, and no valid record.
      this.#text += '\ufffd';
    }
  }

  /** Returns the bytes up to and including the next newline. */
  #nextBytes(): Buffer | undefined {
    if (this.#isAtEnd) return undefined; // A torn line is final, even if the file has grown since.
    let searchFrom = this.#start;
    for (;;) {
      const newline = this.#buffer.indexOf(NEWLINE, searchFrom);
      if (newline >= 0 && newline < this.#end) {
        const line = this.#buffer.subarray(this.#start, newline + 1);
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
    this.#isAtEnd = rest.length > 0;
    return this.#isAtEnd ? rest : undefined;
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
