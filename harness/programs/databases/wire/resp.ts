/**
 * # The protocol of Redis: RESP2, RESP3 and inline commands
 *
 * The reader in `impl/resp` is not reused: it reads only requests, and rejects long ones, which this reader truncates.
 */
import { NO_BYTES, PrefixBuffer } from './bytes.ts';
import { MAX_VALUE_BYTES } from './text.ts';

export interface RespValue {
  /** Its first character, such as `$` or `*`. Null is `_` in both versions. */
  readonly type: string;
  /** The bytes of a scalar, possibly truncated. */
  readonly bytes: Buffer;
  /** The first items of an aggregate. In a map, keys and values alternate. */
  readonly items: RespValue[];
  /** The number of bytes or items before truncation. */
  readonly length: number;
}

export interface RespMessage extends RespValue {
  /** True if no part of the message was truncated. */
  readonly isComplete: boolean;
}

/** Limits on the data retained per message. Once `bytes` is used up, each string retains only enough for display. */
interface RespLimits {
  readonly values: number;
  readonly itemsPerAggregate: number;
  readonly bytes: number;
}

const MAX_LINE_BYTES = 64 * 1024;
const MAX_DEPTH = 200;
const LF = 0x0a;
const CR = 0x0d;
const MINUS = 0x2d;
const ZERO = 0x30;

const scalar = (type: string, bytes: Buffer, length = bytes.length): RespValue => ({
  type,
  bytes,
  items: [],
  length,
});

export const isAggregate = ({ type }: RespValue): boolean => '*%~>'.includes(type);
export const isError = ({ type }: RespValue): boolean => type === '-' || type === '!';

/** A verbatim string begins with its format, such as `txt:`. */
export const contentOf = ({ type, bytes }: RespValue): Buffer =>
  type === '=' ? bytes.subarray(4) : bytes;

/** Returns the value in upper case, for matching command names and keywords. */
export const keywordOf = (value: RespValue | undefined): string =>
  value?.bytes.toString('latin1', 0, 40).toUpperCase() ?? '';

export const pairsOf = <Item>(items: readonly Item[]): [Item, Item][] =>
  items.flatMap((key, i) => {
    const value = i % 2 === 0 ? items[i + 1] : undefined;
    return value === undefined ? [] : [[key, value]];
  });

const CONTROLS: Readonly<Record<string, string>> = {
  n: '\n',
  r: '\r',
  t: '\t',
  a: '\x07',
  b: '\b',
};

function unescaped(_: string, code: string): string {
  if (code.length === 1) return CONTROLS[code] ?? code;
  return String.fromCharCode(Number.parseInt(code.slice(1), 16));
}

export function inlineWords(line: Buffer): Buffer[] {
  const words = line
    .toString('latin1')
    .matchAll(/"((?:[^"\\]|\\.)*)"|'((?:\\'|[^'])*)'|[^ \t\r\n]+/g);
  return Array.from(words, ([bare, inDouble, inSingle]) => {
    const word = inDouble?.replace(/\\(x[\da-fA-F]{2}|.)/g, unescaped);
    return Buffer.from(word ?? inSingle?.replaceAll("\\'", "'") ?? bare, 'latin1');
  });
}

export const encodedCommand = (...words: readonly (string | Buffer)[]): Buffer =>
  Buffer.concat([
    Buffer.from(`*${words.length}\r\n`),
    ...words.flatMap((word) => [`$${Buffer.byteLength(word)}\r\n`, word, '\r\n']).map(bytesOf),
  ]);

const bytesOf = (part: string | Buffer): Buffer =>
  typeof part === 'string' ? Buffer.from(part) : part;

/** Parses the digits without allocating, because this runs for every word. */
function lengthIn(bytes: Buffer, start: number, end: number): number {
  if (bytes[start] === MINUS) return -1;
  let length = end > start && end - start <= 15 ? 0 : Number.NaN;
  for (let i = start; i < end; i++) {
    const digit = (bytes[i] ?? 0) - ZERO;
    length = digit >= 0 && digit <= 9 ? 10 * length + digit : Number.NaN;
  }
  if (Number.isNaN(length)) throw new Error('a message with an impossible length');
  return length;
}

/** Splits a stream into messages. Throws on malformed input. */
export class RespReader {
  readonly #limits: RespLimits;
  readonly #readsCommands: boolean;
  readonly #line = new PrefixBuffer(MAX_LINE_BYTES);
  /** The bulk string that is being read. */
  #string:
    | { readonly type: string; readonly length: number; readonly start: PrefixBuffer }
    | undefined;
  /** The incomplete aggregates, outermost first. */
  readonly #open: { readonly value: RespValue; readonly isKept: boolean; missing: number }[] = [];
  #keptValues = 0;
  #keptBytes = 0;
  #isComplete = true;

  constructor(reads: 'commands' | 'replies', limits: RespLimits) {
    this.#readsCommands = reads === 'commands';
    this.#limits = limits;
  }

  get isWithinMessage(): boolean {
    return this.#open.length > 0 || this.#string !== undefined || this.#line.length > 0;
  }

  /** Calls back with each message that `chunk` completes, and the offset of its end. */
  read(chunk: Buffer, onMessage: (message: RespMessage, end: number) => void): void {
    for (let offset = 0; offset < chunk.length;) {
      const start = offset;
      let value: RespValue | undefined;
      if (this.#string === undefined) {
        const lineFeed = chunk.indexOf(LF, start);
        offset = lineFeed < 0 ? chunk.length : lineFeed + 1;
        if (lineFeed < 0) this.#line.append(chunk, start, offset);
        else value = this.#onLineEnd(chunk, start, lineFeed);
      } else {
        const { type, length, start: content } = this.#string;
        offset = Math.min(chunk.length, start + length + 2 - content.length);
        content.append(chunk, start, offset);
        if (content.length < length + 2) return;
        this.#string = undefined;
        value = scalar(type, content.take(), length);
      }
      const message = value && this.#onValue(value);
      if (message !== undefined) onMessage(message, offset);
    }
  }

  #onLineEnd(chunk: Buffer, start: number, end: number): RespValue | undefined {
    const line = this.#line;
    if (line.length === 0 && end - start <= MAX_LINE_BYTES) return this.#onLine(chunk, start, end);
    line.append(chunk, start, end);
    if (line.length > MAX_LINE_BYTES) this.#isComplete = false;
    const prefix = line.take();
    return this.#onLine(prefix, 0, prefix.length);
  }

  /** Returns the value if this line completes it. */
  #onLine(bytes: Buffer, start: number, lineFeed: number): RespValue | undefined {
    const end = lineFeed > start && bytes[lineFeed - 1] === CR ? lineFeed - 1 : lineFeed;
    const type = String.fromCharCode(bytes[start] ?? LF);
    if (this.#readsCommands && this.#open.length === 0 && type !== '*') {
      const items = inlineWords(bytes.subarray(start, end)).map((word) => scalar('$', word));
      return { type: '*', bytes: NO_BYTES, items, length: items.length };
    }
    if (this.#readsCommands && this.#open.length > 0 && type !== '$') {
      throw new Error('not a Redis command');
    }
    if ('+-:,(#_'.includes(type)) return scalar(type, Buffer.from(bytes.subarray(start + 1, end)));
    if (!'$=!*%~>|'.includes(type)) throw new Error('not a Redis reply');
    const length = lengthIn(bytes, start + 1, end);
    if (length < 0) return scalar('_', NO_BYTES);
    if (!'$=!'.includes(type))
      return this.#beginAggregate(type, '%|'.includes(type) ? 2 * length : length);
    const maxBytes = Math.max(MAX_VALUE_BYTES, this.#limits.bytes - this.#keptBytes);
    this.#string = { type, length, start: new PrefixBuffer(Math.min(length, maxBytes)) };
    this.#keptBytes += length;
    if (length > maxBytes) this.#isComplete = false;
    return undefined;
  }

  #beginAggregate(type: string, length: number): RespValue | undefined {
    const value = { type, bytes: NO_BYTES, items: [], length };
    if (length === 0) return value;
    if (this.#open.length === MAX_DEPTH) throw new Error('a reply that is nested too deeply');
    this.#open.push({ value, isKept: this.#add(value), missing: length });
    return undefined;
  }

  /** Adds a value to the innermost aggregate, and returns whether it is kept. Attributes are not. */
  #add(value: RespValue): boolean {
    const parent = this.#open.at(-1);
    if (value.type === '|' || parent?.isKept === false) return false;
    if (parent === undefined) return true;
    const { items } = parent.value;
    const { values, itemsPerAggregate } = this.#limits;
    const fits = this.#keptValues < values && items.length < itemsPerAggregate;
    if (fits) {
      items.push(value);
      this.#keptValues++;
    } else this.#isComplete = false;
    return fits;
  }

  /** Returns the message if this value completes it. */
  #onValue(last: RespValue): RespMessage | undefined {
    this.#add(last);
    let value = last;
    while (value.type !== '|') {
      const parent = this.#open.at(-1);
      if (parent === undefined) {
        const { type, bytes, items, length } = value;
        const message = { type, bytes, items, length, isComplete: this.#isComplete };
        this.#keptValues = 0;
        this.#keptBytes = 0;
        this.#isComplete = true;
        return message;
      }
      if (--parent.missing > 0) break;
      this.#open.pop();
      value = parent.value;
    }
    return undefined;
  }
}
