/**
 * # A streaming reader of EDN files
 *
 * Returns one map at a time, so the file may have any size. If the file is a single vector or list, returns its
 * elements. JSON objects are read in the same way.
 */
import { UsageError } from '../../impl/support/usageError.ts';
import { EncodingError, UserTextDecoder } from '../../impl/support/userText.ts';
import { InputFile, type InputSource } from '../traces/inputFile.ts';
import { type EdnFields, EdnParser, IncompleteForm } from './edn.ts';

/** Small chunks stay in the processor's cache. They grow with a long form, which is parsed again after each. */
const MIN_CHUNK_BYTES = 64 * 1024;
const MAX_CHUNK_BYTES = 1024 * 1024;

/** A map that a chunk cuts costs an exception, so the next chunk is read when this many characters remain. */
const READ_AHEAD = 512;

/** These bytes determine the format. */
const PEEKED_BYTES = 1024;

const MAX_FORM_LENGTH = 64 * MAX_CHUNK_BYTES;

/** Matches the start of an EDN file. The only JSON that matches is an array. */
const EDN_START = /^[\s,]*(?:\{[\s,]*:|[;([#])/;

/** Matches the start of a Jepsen history in JSON Lines. */
const JSON_OPERATION = /^\s*\{[^\n]*?"(?:process|type|f)"\s*:/;

/** True if the file holds Jepsen operations, in EDN or JSON. Closes it, and throws a {@link UsageError}, if it is not text. */
export function isJepsenHistory(file: InputFile): boolean {
  try {
    const start = new UserTextDecoder().decode(file.peek(PEEKED_BYTES));
    return EDN_START.test(start) || JSON_OPERATION.test(start);
  } catch (error) {
    file.close();
    if (!(error instanceof EncodingError)) throw error;
    throw new UsageError(`Could not read history ${file.path}: ${error.message}`);
  }
}

export class EdnFile extends InputFile {
  readonly #decoder = new UserTextDecoder();
  readonly #chunk = Buffer.allocUnsafe(MAX_CHUNK_BYTES);
  /** Holds the buffered text. */
  #parser = new EdnParser('');
  /** The offset of the first line break that has not been counted. */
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
    if (this.#closingBracket !== undefined) this.#parser.offset++;
  }

  /** The line on which the latest map starts, counted from 1. */
  get line(): number {
    return this.#line;
  }

  /** Returns the next map, or `undefined` after the last. Throws a {@link UsageError} for anything else. */
  next(): EdnFields | undefined {
    const first = this.#skipToForm();
    if (first === this.#closingBracket) {
      if (first === undefined) return undefined;
      this.#parser.offset++;
      this.#closingBracket = undefined;
      if (this.#skipToForm() === undefined) return undefined;
      throw this.parseError('unexpected data after the end of the history');
    }
    if (first === undefined)
      throw this.parseError(`the file ends before its last "${this.#closingBracket}"`);
    const fields = this.#parse(readFields);
    if (fields === undefined)
      throw this.parseError('this is not an operation; it must be a map such as {:type :invoke …}');
    if (fields.length % 2 !== 0) throw this.parseError('this map has a key without a value');
    return fields;
  }

  /** Advances to the next map, which the caller may read from the parser instead of calling `next`. */
  protected parserAtNext(): EdnParser {
    const { text, offset } = this.#parser;
    if (text.length - offset < READ_AHEAD && !this.#isAtEof) this.#readChunk(offset);
    this.#skipToForm();
    return this.#parser;
  }

  /** Creates an error for a line, by default that of the latest map. */
  parseError(problem: string, line = this.#line): UsageError {
    return new UsageError(`History ${this.path}, line ${line}: ${problem}`);
  }

  /** Advances to the next form or the closing bracket, and returns its first character. */
  #skipToForm(): string | undefined {
    const first = this.#parse(this.#firstCharacter);
    this.#countLinesTo(this.#parser.offset);
    return first;
  }

  readonly #firstCharacter = (parser: EdnParser): string | undefined => {
    if (!Number.isNaN(parser.skipToForm())) return parser.text[parser.offset];
    if (this.#isAtEof) return undefined;
    throw new IncompleteForm();
  };

  /** If `read` reaches the end of the buffer, it is repeated with more text. */
  #parse<Result>(read: (parser: EdnParser) => Result): Result {
    for (;;) {
      const start = this.#parser.offset;
      try {
        return read(this.#parser);
      } catch (error) {
        if (error instanceof SyntaxError) throw this.parseError(error.message);
        if (!(error instanceof IncompleteForm)) throw error;
      }
      if (this.#parser.text.length - start > MAX_FORM_LENGTH)
        throw this.parseError('the operation that starts here is too long');
      if (this.#isAtEof)
        throw this.parseError('the file ends inside the operation that starts here');
      this.#readChunk(start);
    }
  }

  #countLinesTo(offset: number): void {
    while (this.#nextNewline < offset) {
      this.#line++;
      this.#nextNewline = this.#newlineAfter(this.#nextNewline + 1);
    }
  }

  #newlineAfter(offset: number): number {
    const index = this.#parser.text.indexOf('\n', offset);
    return index < 0 ? Number.POSITIVE_INFINITY : index;
  }

  /** Drops the text before `start`, and appends the next chunk. */
  #readChunk(start: number): void {
    const size = Math.max(MIN_CHUNK_BYTES, this.#parser.text.length - start);
    const count = this.readInto(this.#chunk.subarray(0, size));
    this.#isAtEof = count === 0;
    const decoded = this.withUsageErrors(() => {
      if (count > 0) return this.#decoder.decode(this.#chunk.subarray(0, count));
      this.#decoder.end();
      return '\n';
    });
    this.#countLinesTo(start);
    // Unlike `+`, `join` returns a flat string, which is faster to scan.
    this.#parser = new EdnParser([this.#parser.text.slice(start), decoded].join(''));
    this.#nextNewline = this.#newlineAfter(0);
  }
}

const readFields = (parser: EdnParser): EdnFields | undefined => parser.fields();
