/**
 * # Parser for Redis requests
 *
 * Splits a byte stream, which arrives in chunks of any size, into requests. Each is an array of strings:
 *
 *     *2\r\n$3\r\nGET\r\n$6\r\ncolour\r\n
 *
 * or an inline command: `GET colour`. Memory use depends on the bytes received, not on the lengths declared.
 */

/** The words of a request: the name of the command, and its arguments. */
export type Words = readonly Buffer[];

export interface RespRequestLimits {
  /** How many words a request may have. */
  readonly words: number;
  /** How many bytes a word may have. */
  readonly wordBytes: number;
  /** How many bytes all words of a request may have, with {@link WORD_COST} for each. */
  readonly requestBytes: number;
}

/** The stream is malformed or a request is too long. The rest of the stream cannot be parsed. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError';
}

/** The message begins like that of Redis, because clients may match it. */
const overLimit = (problem: string, limit: number, unit: string): ProtocolError =>
  new ProtocolError(`${problem} (the limit is ${limit} ${unit})`);

/** The overhead charged per word, in bytes. It bounds the number of short words. */
export const WORD_COST = 128;

const MAX_LINE_BYTES = 64 * 1024;

const LF = 0x0a;
const CR = 0x0d;
const [ARRAY, STRING, MINUS, ZERO] = [...Buffer.from('*$-0')] as [number, number, number, number];

const EMPTY: Buffer = Buffer.alloc(0);

export class RequestReader {
  /** May be changed between requests. */
  limits: RespRequestLimits;
  #chunk = EMPTY;
  #offset = 0;
  /** An incomplete line or word: `#filled` bytes, followed by spare capacity. */
  #partial = EMPTY;
  #filled = 0;
  /** The words of the current request received so far, and the number still missing. */
  #words: Buffer[] = [];
  #missing = 0;
  #cost = 0;
  /** The length of the next word, if that is known. */
  #length: number | undefined;

  constructor(limits: RespRequestLimits) {
    this.limits = limits;
  }

  /** The size of the latest request, including {@link WORD_COST} per word. */
  get cost(): number {
    return this.#cost;
  }

  /** The number of bytes buffered for an incomplete request. */
  get bufferedBytes(): number {
    return this.#partial.length + (this.#missing > 0 ? this.#cost - (this.#length ?? 0) : 0);
  }

  /** The number of bytes that were fed, and that {@link next} has not reached. */
  get unreadBytes(): number {
    return this.#chunk.length - this.#offset;
  }

  /** Supplies the next chunk. */
  feed(chunk: Buffer): void {
    this.#chunk =
      this.unreadBytes > 0 ? Buffer.concat([this.#chunk.subarray(this.#offset), chunk]) : chunk;
    this.#offset = 0;
  }

  /**
   * Returns the next request, or `undefined` if more input is needed. Its words may be views into the chunk. Throws a
   * {@link ProtocolError} if the input is malformed.
   */
  next(): Words | undefined {
    while (this.#missing === 0) {
      const line = this.#readLine();
      if (line === undefined) return undefined;
      if (line[0] !== ARRAY) {
        this.#cost = line.length;
        const words = parseInline(line, this.limits.words);
        if (words.length > 0) return words;
        continue;
      }
      this.#missing = Math.max(0, this.#parseLength(line, this.limits.words, 'multibulk'));
      this.#words = [];
      this.#cost = 0;
    }
    for (; this.#missing > 0; this.#missing--) {
      const word = this.#readWord();
      if (word === undefined) return undefined;
      this.#words.push(word);
    }
    return this.#words;
  }

  #readWord(): Buffer | undefined {
    if (this.#length === undefined) {
      const line = this.#readLine();
      if (line === undefined) return undefined;
      if (line[0] !== STRING) {
        const found = String.fromCharCode(line[0] ?? CR).replace(/[^ -~]/, '?');
        throw new ProtocolError(`expected '$', got '${found}'`);
      }
      const length = this.#parseLength(line, this.limits.wordBytes, 'bulk');
      if (length < 0) throw new ProtocolError('invalid bulk length');
      this.#cost += length + WORD_COST;
      if (this.#cost > this.limits.requestBytes)
        throw overLimit('too big request', this.limits.requestBytes, 'bytes');
      this.#length = length;
    }
    const word = this.#readBytes(this.#length + 2);
    if (word === undefined) return undefined;
    const end = this.#length;
    if (word[end] !== CR || word[end + 1] !== LF) {
      throw new ProtocolError('a string is longer than its declared length');
    }
    this.#length = undefined;
    return word.subarray(0, end);
  }

  /** Parses the number after the first character of a line. */
  #parseLength(line: Buffer, max: number, kind: 'bulk' | 'multibulk'): number {
    let number = 0;
    const isNegative = line[1] === MINUS;
    const start = isNegative ? 2 : 1;
    for (let offset = start; offset < line.length; offset++) {
      const digit = (line[offset] as number) - ZERO;
      number = digit >= 0 && digit <= 9 ? 10 * number + digit : Number.NaN;
    }
    if (number > max && !isNegative)
      throw overLimit(`invalid ${kind} length`, max, kind === 'bulk' ? 'bytes' : 'words');
    if (line.length === start || !(number <= max)) {
      throw new ProtocolError(`invalid ${kind} length`);
    }
    return isNegative ? -number : number;
  }

  /** Returns the next line without its terminator, or `undefined` if it is incomplete. */
  #readLine(): Buffer | undefined {
    const start = this.#offset;
    let end = start;
    const chunk = this.#chunk;
    while (end < chunk.length && chunk[end] !== LF) end++;
    if (this.#filled + end - start > MAX_LINE_BYTES) {
      const problem = this.#missing > 0 ? 'too big bulk count string' : 'too big inline request';
      throw overLimit(problem, MAX_LINE_BYTES, 'bytes');
    }
    if (end === chunk.length) {
      this.#buffer(end, Number.POSITIVE_INFINITY);
      return undefined;
    }
    const line = this.#take(end + 1);
    const length = line.length - 1;
    return line.subarray(0, line[length - 1] === CR ? length - 1 : length);
  }

  /** Returns the next `count` bytes, or `undefined` if they have not all arrived. */
  #readBytes(count: number): Buffer | undefined {
    const end = this.#offset + count - this.#filled;
    if (end <= this.#chunk.length) return this.#take(end);
    this.#buffer(this.#chunk.length, count);
    return undefined;
  }

  /** Consumes and returns the buffered bytes, followed by the chunk up to `end`. */
  #take(end: number): Buffer {
    if (this.#filled > 0) {
      this.#buffer(end, this.#filled + end - this.#offset);
      const bytes = this.#partial.subarray(0, this.#filled);
      this.#partial = EMPTY;
      this.#filled = 0;
      return bytes;
    }
    const bytes = this.#chunk.subarray(this.#offset, end);
    this.#offset = end;
    return bytes;
  }

  /** Buffers the chunk up to `end`. The buffer grows by doubling, but not beyond `maxBytes`. */
  #buffer(end: number, maxBytes: number): void {
    const filled = this.#filled + end - this.#offset;
    if (filled > this.#partial.length) {
      const capacity = Math.min(maxBytes, Math.max(filled, 2 * this.#partial.length));
      const grown = Buffer.allocUnsafeSlow(capacity);
      this.#partial.copy(grown, 0, 0, this.#filled);
      this.#partial = grown;
    }
    this.#chunk.copy(this.#partial, this.#filled, this.#offset, end);
    this.#filled = filled;
    this.#offset = end;
  }
}

const WHITESPACE = /[ \t\n\v\f\r]*/y;

/** A word may end in a quoted part, which must be followed by white space or the end of the line. */
const WORD =
  /([^ \t\n\r"']*)(?:(?:"((?:\\.|[^"\\])*)"|'((?:\\'|\\(?!')|[^'\\])*)')(?=[ \t\n\v\f\r]|$)|(?=[ \t\n\r]|$))/sy;

/** Splits an inline command. Double quotes allow escapes such as `\n` and `\x0a`; single quotes only `\'`. */
function parseInline(line: Buffer, max: number): Words {
  const text = line.toString('latin1');
  const words: Buffer[] = [];
  for (let offset = 0; ; offset = WORD.lastIndex) {
    WHITESPACE.lastIndex = offset;
    WHITESPACE.test(text);
    if (WHITESPACE.lastIndex === text.length) return words;
    if (words.length === max) throw overLimit('too many words in a line', max, 'words');
    WORD.lastIndex = WHITESPACE.lastIndex;
    const match = WORD.exec(text);
    if (match === null) throw new ProtocolError('unbalanced quotes in request');
    const [, plain = '', double = '', single = ''] = match;
    const word = plain + decodeEscapes(double) + single.replaceAll("\\'", "'");
    words.push(Buffer.from(word, 'latin1'));
  }
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };

const decodeEscapes = (text: string): string =>
  text.replaceAll(/\\(?:x([\da-fA-F]{2})|(.))/gs, (_, hex?: string, character = '') =>
    hex === undefined
      ? (ESCAPES[character] ?? character)
      : String.fromCharCode(Number.parseInt(hex, 16)),
  );
