/**
 * # A streaming line reader
 *
 * Handles files of any size: the buffer holds one chunk, or twice the longest line. Blank lines and trailing
 * whitespace are ignored, because editors add them.
 */

import { isUtf8 } from 'node:buffer';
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
  /** The decoded text, which has been returned up to `#textStart`. In UTF-16, the byte of a newline need not end a line. */
  #text = '';
  #textStart = 0;
  /** True once `#nextValidLines` has looked at the latest chunk. */
  #isChunkTried = true;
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
    if (!this.grows) {
      const text = this.nextText();
      return text === undefined ? undefined : Buffer.from(text);
    }
    for (let line = this.#nextBytes(); line !== undefined; line = this.#nextBytes()) {
      this.#line++;
      let end = line.length;
      while (end > 0 && WHITE_SPACE.includes(line[end - 1])) end--;
      if (end > 0) return line.subarray(0, end);
    }
    return undefined;
  }

  /** Like `next`, but returns text. The file must not grow. */
  nextText(): string | undefined {
    for (;;) {
      const newline = this.#decodeLine();
      const text = this.#text;
      const start = this.#textStart;
      if (start === text.length) return undefined;
      this.#line++;
      this.#isTorn = newline < 0;
      let end = newline < 0 ? text.length : newline;
      this.#textStart = newline < 0 ? end : end + 1;
      while (end > start && WHITE_SPACE.includes(text.charCodeAt(end - 1))) end--;
      if (end > start) return text.slice(start, end);
    }
  }

  /** Decodes until the text has a whole line. Returns the index of its newline, or -1 at the end of the file. */
  #decodeLine(): number {
    for (;;) {
      const newline = this.#text.indexOf('\n', this.#textStart);
      if (newline >= 0) return newline;
      const bytes = this.#nextValidLines() ?? this.#nextBytes();
      if (bytes === undefined) return -1;
      this.#text = this.#text.slice(this.#textStart);
      this.#textStart = 0;
      this.withUsageErrors(() => this.#decode(bytes));
    }
  }

  /** Returns all whole lines of the buffer, unless one is invalid, which must not hide the lines before it. */
  #nextValidLines(): Buffer | undefined {
    if (this.#isChunkTried) return undefined;
    this.#isChunkTried = true;
    const unread = this.#buffer.subarray(this.#start, this.#end);
    const lines = unread.subarray(0, unread.lastIndexOf(NEWLINE) + 1);
    if (lines.length === 0 || !isUtf8(lines) || lines.includes(0)) return undefined;
    this.#start += lines.length;
    return lines;
  }

  #decode(bytes: Buffer): void {
    try {
      this.#text += this.#decoder.decode(bytes);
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
    this.#isChunkTried = false;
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
