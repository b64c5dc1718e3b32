/**
 * # Decoding the text that users save
 *
 * Text is UTF-8, unless a byte-order mark indicates UTF-16, as in output that Windows PowerShell redirects. Invalid bytes
 * are rejected, because replacing them would make different keys, values or passwords equal. Zero bytes are rejected
 * too, because UTF-16 without a mark would otherwise pass as UTF-8.
 */
import { isUtf8 } from 'node:buffer';
import { TextDecoder } from 'node:util';

const MARKS: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' };
const NEWLINE = 0x0a;

/** The message names the line and the cause. The caller adds the name of the file. */
export class EncodingError extends Error {}

/** Decodes a file or a pipe in chunks of any size, and removes its byte-order mark. */
export class UserTextDecoder {
  #decoder: TextDecoder | undefined;
  /** The input so far, while it may be the start of a mark. */
  #start = Buffer.alloc(0);
  #line = 1;

  /** Yields the text of the chunk, a line at a time. Throws an {@link EncodingError} at the first invalid line. */
  *write(chunk: Uint8Array): Generator<string> {
    let bytes = chunk;
    if (this.#decoder === undefined) {
      const first = Buffer.concat([this.#start, chunk]);
      const start = first.toString('hex', 0, 2);
      if (['', 'fe', 'ff'].includes(start)) {
        this.#start = first;
        return;
      }
      bytes = first;
      this.#decoder = new TextDecoder(MARKS[start], { fatal: true });
    }
    for (let from = 0; from < bytes.length;) {
      const to = bytes.indexOf(NEWLINE, from) + 1 || bytes.length;
      yield this.#decode(this.#decoder, bytes.subarray(from, to));
      from = to;
    }
  }

  /** Like `write`, but returns all text at once. Whole lines of valid UTF-8 need no call of the decoder each. */
  decode(chunk: Buffer): string {
    const start = chunk.indexOf(NEWLINE) + 1;
    const end = chunk.lastIndexOf(NEWLINE) + 1;
    const slowly = (bytes: Buffer): string => [...this.write(bytes)].join('');
    const head = slowly(chunk.subarray(0, start));
    const lines = chunk.subarray(start, end);
    if (this.#decoder?.encoding !== 'utf-8' || !isUtf8(lines) || lines.includes(0))
      return head + slowly(chunk.subarray(start));
    const text = lines.toString();
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) this.#line++;
    return head + text + slowly(chunk.subarray(end));
  }

  /** Throws an {@link EncodingError} if the input has ended inside a character. */
  end(): void {
    if (this.#decoder === undefined && this.#start.length > 0)
      throw this.#error('has invalid bytes');
    try {
      this.#decoder?.decode();
    } catch {
      throw this.#error('is cut off inside a character');
    }
  }

  #decode(decoder: TextDecoder, bytes: Uint8Array): string {
    let text: string;
    try {
      text = decoder.decode(bytes, { stream: true });
    } catch {
      throw this.#error('has invalid bytes');
    }
    if (text.includes('\0')) throw this.#error('has zero bytes');
    if (text.includes('\n')) this.#line++;
    return text;
  }

  #error(cause: string): EncodingError {
    const encoding = this.#decoder?.encoding.toUpperCase() ?? 'UTF-8';
    return new EncodingError(
      `it is not ${encoding} text (line ${this.#line} ${cause}); save it as UTF-8, uncompressed`,
    );
  }
}

/** Decodes a whole file. Throws an {@link EncodingError}. */
export function decodeUserText(bytes: Uint8Array): string {
  const decoder = new UserTextDecoder();
  const lines = [...decoder.write(bytes)];
  decoder.end();
  return lines.join('');
}
