/**
 * # Requests and replies of a lean load
 *
 * One end of a connection with a server of the hash table or the key-value store, with Redis, or with a
 * bare echo. It does as little as a correct client may: each request is a copy of a template with its own
 * number and key, and replies are counted. A reply other than the expected one ends the measurement.
 */
import { u64 } from '../../../impl/framework/marshal.ts';
import { encodeFrame, FrameReader } from '../../../impl/network/frame.ts';
import { isHello } from '../../../impl/network/hello.ts';
import {
  getRequest as keyValueGet,
  setRequest as keyValueSet,
} from '../../../impl/rsl/client/keyValueMessages.ts';
import { readMessage, requestMessage } from '../../../impl/rsl/client/messages.ts';
import {
  type Content,
  type Message,
  marshal,
  marshalContent,
  type Request,
} from '../../../impl/sht/messages.ts';

/** What all requests of a measurement have in common. */
export interface Asked {
  readonly operation: 'get' | 'set';
  readonly valueBytes: number;
}

const NOTHING = Buffer.alloc(0);

export abstract class Speaker {
  /** The next requests, but for their number and key. */
  protected request: Buffer = NOTHING;

  /** Chooses the next requests. None may be in flight. */
  abstract prepare(asked: Asked): void;

  /** How many bytes a request takes at most. */
  get room(): number {
    return this.request.length;
  }

  /** Writes a request for the key with this number, where there is room; gives where it ends. */
  write(into: Buffer, at: number, _key: number): number {
    return at + this.request.copy(into, at);
  }

  /** How many requests these bytes answer. Throws if they are no answers. */
  abstract answered(chunk: Buffer): number;

  /** Acknowledges the last replies when all requests have been answered, where the protocol has that. */
  finalAck(): Buffer | undefined {
    return undefined;
  }
}

/** Where a frame has the number of its message: behind the frame's length and the message's type. */
const NUMBER = 16;

/**
 * Speaks to a replica of the key-value store, which must lead, as the first one in a fresh service does. All
 * requests set one key. Requests and replies are numbered from 1.
 */
export class KvSpeaker extends Speaker {
  /** The number of the latest reply. */
  #latest = 0;
  #sent = 0;
  readonly #frames = new FrameReader();

  prepare({ operation, valueBytes }: Asked): void {
    // The client library's workload checks that values of this key begin with AAAA.
    const message =
      operation === 'get'
        ? readMessage(requestMessage(keyValueGet('aaa')))
        : requestMessage(keyValueSet('aaa', Buffer.alloc(valueBytes, 'A')));
    this.request = Buffer.from(encodeFrame(message));
  }

  override write(into: Buffer, at: number, key: number): number {
    const end = super.write(into, at, key);
    into.writeUInt32BE(++this.#sent, at + NUMBER + 4);
    return end;
  }

  answered(chunk: Buffer): number {
    const before = this.#latest;
    this.#frames.feed(chunk);
    for (let bytes = this.#frames.next(); bytes; bytes = this.#frames.next()) {
      if (isHello(bytes)) continue;
      const number = u64.read({ bytes, at: NUMBER - 8 }) ?? 0;
      // A reply may come again, if its acknowledgement was slow.
      if (number <= this.#latest) continue;
      if (number !== this.#latest + 1) throw new Error(`reply ${number} after ${this.#latest}`);
      this.#latest = number;
    }
    return this.#latest - before;
  }
}

const frameOf = (message: Message): Buffer => Buffer.from(encodeFrame(marshal(message)));

/** The frame of an `ask` without requests, and where it has the two other numbers. */
const ASK = frameOf({ type: 'ask', seqno: 0, arrived: 0, requests: [] });
const ARRIVED = NUMBER + 8;
const COUNT = NUMBER + 16;

const ANSWER = marshal({ type: 'answer', seqno: 0, contents: [] });

const shtRequest = ({ operation, valueBytes }: Asked): Request =>
  operation === 'get'
    ? { type: 'get', key: 0n }
    : { type: 'set', key: 0n, value: 'a'.repeat(valueBytes) };

const shtAnswer = ({ operation, valueBytes }: Asked): Content =>
  operation === 'get'
    ? { type: 'reply', key: 0n, value: 'a'.repeat(valueBytes) }
    : { type: 'done' };

/** Of a key by its number: keys are spread evenly over all that there are. */
const highHalf = (key: number, keys: number): number => Math.floor((key / keys) * 2 ** 32);

/** The key that has this number. */
export const keyWithNumber = (key: number, keys: number): bigint =>
  (BigInt(highHalf(key, keys)) << 32n) | BigInt(key);

/**
 * Speaks to a host of the hash table. Requests that are written one behind the other from the beginning of a buffer
 * are one `ask`. Values must have the length that is asked for.
 */
export class ShtSpeaker extends Speaker {
  readonly #keys: number;
  readonly #frames = new FrameReader();
  /** One answer, but for its key. */
  #answer: Uint8Array = NOTHING;
  /** How many requests have been written, answered, and told to be answered. */
  #asked = 0;
  #answered = 0;
  #acknowledged = 0;

  /** `keys` is how many keys there are in all. */
  constructor(keys: number) {
    super();
    this.#keys = keys;
  }

  prepare(asked: Asked): void {
    this.request = Buffer.from(marshalContent(shtRequest(asked)));
    this.#answer = marshalContent(shtAnswer(asked));
  }

  override get room(): number {
    return ASK.length + this.request.length;
  }

  override write(into: Buffer, at: number, key: number): number {
    const start = at === 0 ? this.#begin(into) : at;
    const end = super.write(into, start, key);
    into.writeUInt32BE(highHalf(key, this.#keys), start + 8);
    into.writeUInt32BE(key, start + 12);
    into.writeUInt32BE(end - 8, 4);
    into.writeUInt32BE(into.readUInt32BE(COUNT + 4) + 1, COUNT + 4);
    this.#asked++;
    return end;
  }

  #begin(into: Buffer): number {
    ASK.copy(into);
    into.writeUInt32BE(this.#asked + 1, NUMBER + 4);
    into.writeUInt32BE(this.#answered, ARRIVED + 4);
    this.#acknowledged = this.#answered;
    return ASK.length;
  }

  answered(chunk: Buffer): number {
    const before = this.#answered;
    this.#frames.feed(chunk);
    for (let bytes = this.#frames.next(); bytes; bytes = this.#frames.next()) {
      const input = { bytes, at: 8 };
      const number = u64.read(input) ?? 0;
      const count = u64.read(input) ?? 0;
      const isExpected =
        bytes[7] === ANSWER[7]
        && bytes[input.at + 7] === this.#answer[7]
        && bytes.length === ANSWER.length + count * this.#answer.length;
      if (!isExpected) throw new Error('a host sent a message that is not the expected answer');
      if (number !== this.#answered + 1) {
        throw new Error(`answer ${number} after ${this.#answered}`);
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

/** All its replies are as long, and begin with the same two bytes. */
abstract class UniformSpeaker extends Speaker {
  protected reply: Buffer = NOTHING;
  /** How many bytes of the next reply have come. */
  #pending = 0;

  answered(chunk: Buffer): number {
    const { length, 0: first, 1: second = 0 } = this.reply;
    for (let at = this.#pending && length - this.#pending; at < chunk.length; at += length) {
      if (chunk[at] === first && (chunk[at + 1] ?? second) === second) continue;
      throw new Error(`unexpected reply: ${chunk.toString('latin1', at, at + 80)}`);
    }
    this.#pending += chunk.length;
    const count = Math.floor(this.#pending / length);
    this.#pending %= length;
    return count;
  }
}

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

/** Speaks to Redis, of the keys that `redis-benchmark` uses. They must have values of the length that is asked for. */
export class RedisSpeaker extends UniformSpeaker {
  /** Where the digits of the key end. */
  #digits = 0;

  prepare({ operation, valueBytes }: Asked): void {
    const value = 'a'.repeat(valueBytes);
    const words = [operation.toUpperCase(), 'key:000000000000'];
    if (operation === 'set') words.push(value);
    this.request = Buffer.from(`*${words.length}\r\n${words.map(bulk).join('')}`);
    this.#digits = this.request.indexOf('key:') + 16;
    this.reply = Buffer.from(operation === 'set' ? '+OK\r\n' : bulk(value));
  }

  override write(into: Buffer, at: number, key: number): number {
    const end = super.write(into, at, key);
    let digit = at + this.#digits;
    for (let rest = key; rest > 0; rest = Math.floor(rest / 10)) into[--digit] = 48 + (rest % 10);
    return end;
  }
}

/**
 * Speaks to the bare echo, in messages that say nothing but how long they and their replies are. They are as
 * long as those of the hash table for one request, or have a length of their own.
 */
export class EchoSpeaker extends UniformSpeaker {
  readonly #frameBytes: number | undefined;

  constructor(frameBytes?: number) {
    super();
    this.#frameBytes = frameBytes;
  }

  prepare(asked: Asked): void {
    const request = frameOf({ type: 'ask', seqno: 0, arrived: 0, requests: [shtRequest(asked)] });
    const reply = frameOf({ type: 'answer', seqno: 0, contents: [shtAnswer(asked)] });
    this.request = Buffer.alloc(this.#frameBytes ?? request.length);
    this.reply = Buffer.alloc(this.#frameBytes ?? reply.length);
    this.request.writeUInt32BE(this.request.length, 0);
    this.request.writeUInt32BE(this.reply.length, 4);
  }
}
