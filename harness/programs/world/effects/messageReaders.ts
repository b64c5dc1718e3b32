/** # Splits one direction of a connection into messages, in bounded memory */
import { PrefixBuffer } from '../../databases/wire/bytes.ts';

const LF = 0x0a;
/** The limit of SMTP. */
const MAX_LINE_BYTES = 1_000;

export class LineReader {
  readonly #line = new PrefixBuffer(MAX_LINE_BYTES);

  /** Yields the start of each line that the bytes complete. */
  *read(bytes: Buffer): Generator<string> {
    let start = 0;
    for (let end = bytes.indexOf(LF); end >= 0; end = bytes.indexOf(LF, start)) {
      this.#line.append(bytes, start, end);
      start = end + 1;
      yield this.#line.take().toString().replace(/\r$/, '');
    }
    this.#line.append(bytes, start, bytes.length);
  }
}

/** Bits of the first two bytes of a frame: see RFC 6455, section 5.2. */
const FINAL = 0x80;
const CONTROL = 0x08;
const MASKED = 0x80;
const MIN_HEADER_BYTES = 2;
const MASK_BYTES = 4;
/** These lengths announce a longer field, with this number of bytes. */
const EXTENDED_LENGTHS: Readonly<Record<number, number>> = { 126: 2, 127: 8 };

export class WebSocketReader {
  #header: number[] = [];
  #remaining = 0;

  /** Returns the number of messages whose last frame begins in these bytes. Pings and other control frames are none. */
  count(bytes: Buffer): number {
    let count = 0;
    let offset = this.#remaining;
    while (offset < bytes.length) {
      const header = this.#header;
      header.push(bytes.readUInt8(offset++));
      const [first = 0, second = 0] = header;
      const length = second & ~MASKED;
      if (header.length < MIN_HEADER_BYTES + (EXTENDED_LENGTHS[length] ?? 0)) continue;
      const digits = header.length > MIN_HEADER_BYTES ? header.slice(MIN_HEADER_BYTES) : [length];
      offset += digits.reduce((sum, digit) => 256 * sum + digit);
      if (second & MASKED) offset += MASK_BYTES;
      if (first & FINAL && !(first & CONTROL)) count++;
      this.#header = [];
    }
    this.#remaining = offset - bytes.length;
    return count;
  }
}
