/**
 * # A streaming reader of EDN files
 *
 * Returns one form at a time, so the file may have any size. If the file is a single vector or list, returns its
 * elements. JSON values are split in the same way.
 */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { EncodingError, UserTextDecoder } from '../../../impl/commandLine/userText.ts';
import { InputFile, type InputSource } from '../trace/inputFile.ts';
import { endOfForm, skipToForm } from './edn.ts';

const CHUNK_BYTES = 1024 * 1024;

/** These bytes determine the format. */
const PEEKED_BYTES = 1024;

const MAX_FORM_LENGTH = 64 * CHUNK_BYTES;

/** Matches the start of an EDN file. The only JSON that matches is an array. */
const EDN_START = /^[\s,]*(?:\{[\s,]*:|[;([#])/;

/** Matches the start of a Jepsen history in JSON Lines. */
const JSON_OPERATION = /^\s*\{[^\n]*?"(?:process|type|f)"\s*:/;

/** True if the file holds Jepsen operations, in EDN or JSON. Closes it, and throws a {@link UsageError}, if it is not text. */
export function isJepsenHistory(file: InputFile): boolean {
  try {
    const start = [...new UserTextDecoder().write(file.peek(PEEKED_BYTES))].join('');
    return EDN_START.test(start) || JSON_OPERATION.test(start);
  } catch (error) {
    file.close();
    if (!(error instanceof EncodingError)) throw error;
    throw new UsageError(`Could not read history ${file.path}: ${error.message}`);
  }
}

export class EdnFile extends InputFile {
  readonly #decoder = new UserTextDecoder();
  readonly #chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  /** The buffered text, the offset up to which it is consumed, and the line number at that offset. */
  #text = '';
  #offset = 0;
  #endLine = 1;
  /** The offset of the next line break. */
  #nextNewline = Number.POSITIVE_INFINITY;
  #line = 1;
  #isAtEof = false;
  /** Closes the enclosing vector or list, if there is one. */
  #closingBracket: string | undefined;

  /** Throws a {@link UsageError} if the file cannot be read. */
  constructor(source: InputSource) {
    super(source, 'history');
    const first = this.#skipToForm();
    this.#closingBracket = first === '[' ? ']' : first === '(' ? ')' : undefined;
    if (this.#closingBracket !== undefined) this.#offset++;
  }

  /** The line on which the latest form starts, counted from 1. */
  get line(): number {
    return this.#line;
  }

  /** Returns the next form, or `undefined` after the last. Throws a {@link UsageError} on invalid EDN. */
  next(): string | undefined {
    const first = this.#skipToForm();
    if (first === this.#closingBracket) {
      if (first === undefined) return undefined;
      this.#offset++;
      this.#closingBracket = undefined;
      if (this.#skipToForm() === undefined) return undefined;
      throw this.parseError('unexpected data after the end of the history');
    }
    if (first === undefined)
      throw this.parseError(`the file ends before its last "${this.#closingBracket}"`);
    for (;;) {
      const end = this.#endOfForm();
      if (end !== undefined) {
        const form = this.#text.slice(this.#offset, end);
        this.#moveTo(end);
        return form;
      }
      const isTooLong = this.#text.length - this.#offset > MAX_FORM_LENGTH;
      if (isTooLong) throw this.parseError('the operation that starts here is too long');
      if (!this.#readChunk())
        throw this.parseError('the file ends inside the operation that starts here');
    }
  }

  /** Creates an error for a line, by default that of the latest form. */
  parseError(problem: string, line = this.#line): UsageError {
    return new UsageError(`History ${this.path}, line ${line}: ${problem}`);
  }

  #endOfForm(): number | undefined {
    try {
      return endOfForm(this.#text, this.#offset);
    } catch (error) {
      if (error instanceof SyntaxError) throw this.parseError(error.message);
      throw error;
    }
  }

  /** Advances to the next form or the closing bracket, and returns its first character. */
  #skipToForm(): string | undefined {
    let next = skipToForm(this.#text, this.#offset);
    while (next === this.#text.length && this.#readChunk())
      next = skipToForm(this.#text, this.#offset);
    this.#moveTo(next);
    this.#line = this.#endLine;
    return this.#text[next];
  }

  #moveTo(offset: number): void {
    while (this.#nextNewline < offset) {
      this.#endLine++;
      this.#nextNewline = this.#newlineAfter(this.#nextNewline + 1);
    }
    this.#offset = offset;
  }

  #newlineAfter(offset: number): number {
    const index = this.#text.indexOf('\n', offset);
    return index < 0 ? Number.POSITIVE_INFINITY : index;
  }

  /** Appends the next chunk to the buffer. Returns false if the end of the file had already been reached. */
  #readChunk(): boolean {
    if (this.#isAtEof) return false;
    const count = this.readInto(this.#chunk);
    this.#isAtEof = count === 0;
    const decoded = this.withUsageErrors(() => {
      if (count > 0) return [...this.#decoder.write(this.#chunk.subarray(0, count))].join('');
      this.#decoder.end();
      return '\n';
    });
    this.#text = this.#text.slice(this.#offset) + decoded;
    this.#offset = 0;
    this.#nextNewline = this.#newlineAfter(0);
    return true;
  }
}
