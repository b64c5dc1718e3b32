/**
 * # Codecs of the lean load generator
 *
 * The client side of a connection to the hash table, the key-value store, Redis or a bare echo. A codec does the
 * minimum that a correct client must: it copies a request template, fills in the sequence number and key, and counts
 * replies. An unexpected reply aborts the measurement.
 */
import { u64 } from '../../../impl/framework/marshal.ts';
import { encodeFrame, FrameReader } from '../../../impl/network/wire/frame.ts';
import { isHello } from '../../../impl/network/wire/hello.ts';
import { setRequest } from '../../../impl/rsl/client/keyValueMessages.ts';
import { requestMessage } from '../../../impl/rsl/client/messages.ts';
import {
  type Content,
  type Message,
  marshal,
  marshalContent,
  type Request,
} from '../../../impl/sht/messages.ts';

/** The parameters shared by all requests of a measurement. */
export interface RequestSpec {
  readonly operation: 'get' | 'set';
  readonly valueBytes: number;
}

const EMPTY = Buffer.alloc(0);

export abstract class LoadCodec {
  /** The request template, without sequence number and key. */
  protected request: Buffer = EMPTY;

  /** Builds the template for the following requests. No request may be in flight. */
  abstract prepare(spec: RequestSpec): void;

  get maxRequestBytes(): number {
    return this.request.length;
  }

  /** Writes a request for the key with this number, and returns the end offset. The buffer must be large enough. */
  write(buffer: Buffer, offset: number, _key: number): number {
    return offset + this.request.copy(buffer, offset);
  }

  /** Returns the number of requests that `chunk` answers. Throws on an unexpected reply. */
  abstract countReplies(chunk: Buffer): number;

  /** Returns the acknowledgement to send after the last reply, if the protocol needs one. */
  finalAck(): Buffer | undefined {
    return undefined;
  }
}

/**
 * The sequence number follows the frame's length and the message's type. All three are big-endian 64-bit integers, so a
 * write at `+ 4` sets the low half of one, and the byte at `+ 7` is its lowest.
 */
const SEQNO_OFFSET = 16;

/**
 * The codec for the key-value store. The replica must be the leader, as the first one of a fresh service is. All
 * requests set the same key. Sequence numbers start at 1.
 */
export class KvCodec extends LoadCodec {
  /** The sequence number of the latest reply. */
  #latest = 0;
  #sent = 0;
  readonly #frames = new FrameReader();

  prepare({ valueBytes }: RequestSpec): void {
    const message = requestMessage(setRequest('aaa', Buffer.alloc(valueBytes, 'A')));
    this.request = Buffer.from(encodeFrame(message));
  }

  override write(buffer: Buffer, offset: number, key: number): number {
    const end = super.write(buffer, offset, key);
    buffer.writeUInt32BE(++this.#sent, offset + SEQNO_OFFSET + 4);
    return end;
  }

  countReplies(chunk: Buffer): number {
    const before = this.#latest;
    this.#frames.feed(chunk);
    for (let bytes = this.#frames.next(); bytes; bytes = this.#frames.next()) {
      if (isHello(bytes)) continue;
      const seqno = u64.read({ bytes, at: SEQNO_OFFSET - 8 }) ?? 0;
      // A reply may be resent if its acknowledgement was slow.
      if (seqno <= this.#latest) continue;
      if (seqno !== this.#latest + 1) throw new Error(`reply ${seqno} after ${this.#latest}`);
      this.#latest = seqno;
    }
    return this.#latest - before;
  }
}

const frameOf = (message: Message): Buffer => Buffer.from(encodeFrame(marshal(message)));

/** The frame of a request batch without any requests. */
const EMPTY_BATCH = frameOf({ type: 'ask', seqno: 0, arrived: 0, requests: [] });
/** The next fields of a batch: `arrived`, which acknowledges replies, and the number of requests at `COUNT_OFFSET`. */
const ARRIVED_OFFSET = SEQNO_OFFSET + 8;
const COUNT_OFFSET = SEQNO_OFFSET + 16;

const EMPTY_ANSWER = marshal({ type: 'answer', seqno: 0, contents: [] });

const shtRequest = ({ operation, valueBytes }: RequestSpec): Request =>
  operation === 'get'
    ? { type: 'get', key: 0n }
    : { type: 'set', key: 0n, value: 'a'.repeat(valueBytes) };

const shtAnswer = ({ operation, valueBytes }: RequestSpec): Content =>
  operation === 'get'
    ? { type: 'reply', key: 0n, value: 'a'.repeat(valueBytes) }
    : { type: 'done' };

/** Returns the upper 32 bits of a key, which spread the keys evenly over the key space. */
const highHalf = (key: number, keys: number): number => Math.floor((key / keys) * 2 ** 32);

/** The key that has this number. */
export const keyWithNumber = (key: number, keys: number): bigint =>
  (BigInt(highHalf(key, keys)) << 32n) | BigInt(key);

/**
 * The codec for the hash table. Requests written consecutively from offset 0 of a buffer form one batch. Stored values
 * must be `valueBytes` long.
 */
export class ShtCodec extends LoadCodec {
  readonly #keys: number;
  readonly #frames = new FrameReader();
  /** The expected reply, apart from its key. */
  #answer: Uint8Array = EMPTY;
  /** The numbers of requests sent, replies received and replies acknowledged. */
  #sent = 0;
  #answered = 0;
  #acknowledged = 0;

  /** `keys` is the total number of keys. */
  constructor(keys: number) {
    super();
    this.#keys = keys;
  }

  prepare(spec: RequestSpec): void {
    this.request = Buffer.from(marshalContent(shtRequest(spec)));
    this.#answer = marshalContent(shtAnswer(spec));
  }

  override get maxRequestBytes(): number {
    return EMPTY_BATCH.length + this.request.length;
  }

  override write(buffer: Buffer, offset: number, key: number): number {
    const start = offset === 0 ? this.#writeHeader(buffer) : offset;
    const end = super.write(buffer, start, key);
    // Fills in the key, which follows the request's type. Then updates the frame's length and the batch's count.
    buffer.writeUInt32BE(highHalf(key, this.#keys), start + 8);
    buffer.writeUInt32BE(key, start + 12);
    buffer.writeUInt32BE(end - 8, 4);
    buffer.writeUInt32BE(buffer.readUInt32BE(COUNT_OFFSET + 4) + 1, COUNT_OFFSET + 4);
    this.#sent++;
    return end;
  }

  #writeHeader(buffer: Buffer): number {
    EMPTY_BATCH.copy(buffer);
    buffer.writeUInt32BE(this.#sent + 1, SEQNO_OFFSET + 4);
    buffer.writeUInt32BE(this.#answered, ARRIVED_OFFSET + 4);
    this.#acknowledged = this.#answered;
    return EMPTY_BATCH.length;
  }

  countReplies(chunk: Buffer): number {
    const before = this.#answered;
    this.#frames.feed(chunk);
    for (let bytes = this.#frames.next(); bytes; bytes = this.#frames.next()) {
      // An answer has its type, the sequence number of its first reply, the number of replies, and the replies.
      const input = { bytes, at: 8 };
      const seqno = u64.read(input) ?? 0;
      const count = u64.read(input) ?? 0;
      const isExpected =
        bytes[7] === EMPTY_ANSWER[7]
        && bytes[input.at + 7] === this.#answer[7]
        && bytes.length === EMPTY_ANSWER.length + count * this.#answer.length;
      if (!isExpected) throw new Error('a host sent a message that is not the expected answer');
      if (seqno !== this.#answered + 1) {
        throw new Error(`answer ${seqno} after ${this.#answered}`);
      }
      this.#answered += count;
    }
    return this.#answered - before;
  }

  override finalAck(): Buffer | undefined {
    if (this.#answered === this.#acknowledged) return undefined;
    this.#acknowledged = this.#answered;
    return frameOf({ type: 'ack', seqno: this.#answered });
  }
}

/** A codec whose replies all have the same length and the same first two bytes. */
abstract class FixedReplyCodec extends LoadCodec {
  protected reply: Buffer = EMPTY;
  /** The number of bytes received of an incomplete reply. */
  #pending = 0;

  countReplies(chunk: Buffer): number {
    const { length, 0: first, 1: second = 0 } = this.reply;
    for (
      let offset = this.#pending && length - this.#pending;
      offset < chunk.length;
      offset += length
    ) {
      if (chunk[offset] === first && (chunk[offset + 1] ?? second) === second) continue;
      throw new Error(`unexpected reply: ${chunk.toString('latin1', offset, offset + 80)}`);
    }
    this.#pending += chunk.length;
    const count = Math.floor(this.#pending / length);
    this.#pending %= length;
    return count;
  }
}

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

/** The codec for Redis, with the same keys as `redis-benchmark`. Stored values must be `valueBytes` long. */
export class RedisCodec extends FixedReplyCodec {
  /** The offset just after the key's digits. */
  #keyEnd = 0;

  prepare({ operation, valueBytes }: RequestSpec): void {
    const value = 'a'.repeat(valueBytes);
    const words = [operation.toUpperCase(), 'key:000000000000'];
    if (operation === 'set') words.push(value);
    this.request = Buffer.from(`*${words.length}\r\n${words.map(bulk).join('')}`);
    this.#keyEnd = this.request.indexOf('key:') + 16;
    this.reply = Buffer.from(operation === 'set' ? '+OK\r\n' : bulk(value));
  }

  override write(buffer: Buffer, offset: number, key: number): number {
    const end = super.write(buffer, offset, key);
    let digit = offset + this.#keyEnd;
    for (let rest = key; rest > 0; rest = Math.floor(rest / 10)) buffer[--digit] = 48 + (rest % 10);
    return end;
  }
}

/**
 * The codec for the bare echo. A request contains only its own length and that of its reply.
 */
export class EchoCodec extends FixedReplyCodec {
  readonly #frameBytes: number;

  constructor(frameBytes: number) {
    super();
    this.#frameBytes = frameBytes;
  }

  prepare(): void {
    this.request = Buffer.alloc(this.#frameBytes);
    this.reply = Buffer.alloc(this.#frameBytes);
    this.request.writeUInt32BE(this.request.length, 0);
    this.request.writeUInt32BE(this.reply.length, 4);
  }
}
