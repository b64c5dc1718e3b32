/**
 * # Client-side message encoding
 *
 * The wire format is the same as the hosts'. But clients keep gets, sets and replies in the original's encoding, so
 * that a value is copied only once:
 *
 *     get     u64 0, u64 key
 *     set     u64 1, u64 key, optional value
 *     reply   u64 2, u64 key, optional value
 */

import type { EndPoint } from '../../../spec/framework/environment.ts';
import { type ReadCursor, u64, u64Exact } from '../../framework/marshal.ts';
import { Limit } from '../../framework/probes.ts';
import {
  type Bound,
  CONTENT,
  type Content,
  KEY_INF,
  KEY_ZERO,
  type KeyRange,
  MAX_BATCH_REQUESTS,
  type Message,
  marshalContent,
  parse,
} from '../messages.ts';

/** The tags that identify a payload, in its first word. */
export const KIND = { get: 0, set: 1, reply: 2, shard: 4, statusRequest: 6, done: 9 } as const;

/** The tags that identify a message, in its first word. */
const MESSAGE_TAG = { single: 0, batch: 5, answer: 6 } as const;

/** The answer to a get or a set that has taken effect. */
export type ShtReply = ReplyBytes | Extract<Content, { readonly type: 'done' }>;

export type ShtAnswer =
  ShtReply | Extract<Content, { readonly type: 'redirect' | 'status' | 'refusal' }>;

/** The answers in one message, numbered from `seqno`. */
export interface AnswerBatch {
  readonly type: 'answers';
  readonly seqno: number;
  /** Never empty. An unparsable answer is `undefined`. */
  readonly answers: readonly (ShtAnswer | undefined)[];
}

/** A message from a host to a client. */
export type HostMessage =
  AnswerBatch | Extract<Message, { readonly type: 'ack' | 'numbers' | 'beginAfter' }>;

const CONTROL_TYPES: ReadonlySet<string> = new Set(['ack', 'numbers', 'beginAfter']);

/** Where the key of a get, set or reply ends, and an optional value begins. */
const KEY_END = 16;

export function getRequest(key: bigint): Uint8Array {
  const content = Buffer.allocUnsafe(KEY_END);
  writeKey(content, KIND.get, key);
  return content;
}

/** The value is copied; without one the key is deleted. */
export function setRequest(key: bigint, value: Uint8Array | undefined): Uint8Array {
  const content = Buffer.allocUnsafe(value === undefined ? 24 : 32 + value.length);
  writeKey(content, KIND.set, key);
  u64.write(value === undefined ? 1 : 0, content, KEY_END);
  if (value === undefined) return content;
  u64.write(value.length, content, 24);
  content.set(value, 32);
  return content;
}

/** Encodes the command to delegate a range to `recipient`. */
export const shardCommand = ({ low, high }: KeyRange, recipient: EndPoint): Uint8Array =>
  marshalContent({
    type: 'shard',
    range: { low: clampBound(low), high: clampBound(high) },
    recipient,
  });

export const statusRequest = (from: Bound, samples: number): Uint8Array =>
  marshalContent({ type: 'statusRequest', from, samples });

/** Wraps a payload in a single message for the end point `dst`. */
export function singleMessage(seqno: number, dst: Uint8Array, content: Uint8Array): Uint8Array {
  const message = Buffer.allocUnsafe(24 + dst.length + content.length);
  u64.write(MESSAGE_TAG.single, message, 0);
  u64.write(seqno, message, 8);
  u64.write(dst.length, message, 16);
  message.set(dst, 24);
  message.set(content, 24 + dst.length);
  return message;
}

/**
 * Encodes a batch of gets and sets, numbered from `seqno`, that also acknowledges all answers up to `arrived`. `bytes`
 * is the total size of `requests`.
 */
export function batchMessage(
  seqno: number,
  arrived: number,
  requests: readonly Uint8Array[],
  bytes: number,
): Uint8Array {
  const message = Buffer.allocUnsafe(32 + bytes);
  u64.write(MESSAGE_TAG.batch, message, 0);
  u64.write(seqno, message, 8);
  u64.write(arrived, message, 16);
  u64.write(requests.length, message, 24);
  let offset = 32;
  for (const request of requests) {
    message.set(request, offset);
    offset += request.length;
  }
  return message;
}

export const kindOf = (content: Uint8Array): number | undefined =>
  u64.read({ bytes: content, at: 0 });

/** The key of a get, set or reply. */
export const keyOf = (content: Uint8Array): bigint =>
  u64Exact.read({ bytes: content, at: 8 }) ?? 0n;

/** Parses a message from a host. Returns `undefined` for anything else. The result does not refer to `bytes`. */
export function readMessage(bytes: Uint8Array): HostMessage | undefined {
  const input = { bytes, at: 0 };
  const tag = u64.read(input);
  if (tag === MESSAGE_TAG.answer) return readAnswers(input);
  if (tag !== MESSAGE_TAG.single) {
    const msg = parse(bytes, false);
    return msg !== undefined && CONTROL_TYPES.has(msg.type) ? (msg as HostMessage) : undefined;
  }
  const seqno = u64.read(input);
  const length = u64.read(input);
  if (seqno === undefined || length === undefined || length > bytes.length - input.at) {
    return undefined;
  }
  const answer = readAnswer(bytes.subarray(input.at + length));
  return { type: 'answers', seqno, answers: [answer] };
}

/** One unparsable answer invalidates the batch, because the start of the next one is unknown. */
function readAnswers(input: ReadCursor): AnswerBatch | undefined {
  const seqno = u64.read(input);
  const count = u64.read(input);
  if (seqno === undefined || !count || count > MAX_BATCH_REQUESTS) return undefined;
  const answers: ShtAnswer[] = [];
  const copier = new ReplyCopier(input.bytes);
  while (answers.length < count) {
    const answer = readNext(input, copier);
    if (answer === undefined) return undefined;
    answers.push(answer);
  }
  return input.at === input.bytes.length ? { type: 'answers', seqno, answers } : undefined;
}

/** Parses the payload of a single message. Returns `undefined` if it is not an answer. */
export function readAnswer(content: Uint8Array): ShtAnswer | undefined {
  const input = { bytes: content, at: 0 };
  const answer = readNext(input, new ReplyCopier(content));
  return input.at === content.length ? answer : undefined;
}

const DONE: ShtAnswer = { type: 'done' };

function readNext(input: ReadCursor, copier: ReplyCopier): ShtAnswer | undefined {
  const { bytes, at: offset } = input;
  const kind = u64.read(input);
  if (kind === KIND.done) return DONE;
  if (kind === KIND.reply) {
    input.at = endOfOptional(bytes, offset + KEY_END);
    return input.at > bytes.length ? undefined : copier.take(offset, input.at);
  }
  input.at = offset;
  const content = CONTENT.read(input);
  const { type } = content ?? {};
  return type === 'redirect' || type === 'status' || type === 'refusal'
    ? (content as ShtAnswer)
    : undefined;
}

/** Returns the reply to `request` in the original's encoding. */
export function replyTo(request: Uint8Array, answer: ShtReply): Uint8Array {
  if (answer.type === 'reply') return answer.content;
  const { buffer, byteOffset, length } = Buffer.from(request);
  const reply = new Uint8Array(buffer, byteOffset, length); // The reply equals the set, except for the tag.
  reply[7] = KIND.reply;
  return reply;
}

/** Returns a view of the value in a well-formed set or reply, or `undefined` if it has none. */
export function valueIn(content: Uint8Array): Uint8Array | undefined {
  return content.length === 24 ? undefined : content.subarray(32);
}

/** Whether a key is followed by an optional value, and nothing else. */
export const hasOptional = (content: Uint8Array): boolean =>
  endOfOptional(content, KEY_END) === content.length;

/** Returns the end of the optional value at `offset`, or Infinity if it is malformed. */
function endOfOptional(bytes: Uint8Array, offset: number): number {
  const input = { bytes, at: offset };
  const absent = u64.read(input);
  if (absent === 1) return input.at;
  const length = absent === 0 ? u64.read(input) : undefined;
  return length === undefined ? Number.POSITIVE_INFINITY : input.at + length;
}

function writeKey(content: Uint8Array, kind: number, key: bigint): void {
  u64.write(kind, content, 0);
  u64Exact.size(key);
  u64Exact.write(key, content, 8);
}

/** Callers may pass any number below or above the key space. */
const clampBound = (value: Bound): Bound =>
  value < 0n ? KEY_ZERO : value > KEY_INF ? KEY_INF : value;

// Replies are copied out of their message, so that a caller that keeps one does not retain the entire receive buffer.
// Short replies share one copy, which is much faster.

/** Small enough for Node to allocate the copy from its buffer pool. */
const MAX_SHARED_COPY_BYTES = new Limit(4000, {
  name: 'sharedCopyBytes',
  scope: 'tableServer',
  small: [0, 10],
  goal: 'a client copies the answers of one message in several parts',
});

/** Offsets within a request or a reply. */
const KEY_OFFSET = 8;
const VALUE_OFFSET = 32;

/** An encoded reply. The key is followed by the optional value that was set or read. */
export class ReplyBytes {
  readonly type = 'reply';
  readonly length: number;
  readonly #bytes: Uint8Array;
  readonly #from: number;

  constructor(bytes: Uint8Array, from: number, length: number) {
    this.#bytes = bytes;
    this.#from = from;
    this.length = length;
  }

  get content(): Uint8Array {
    return this.#viewFrom(0);
  }

  get value(): Uint8Array | undefined {
    return this.length < VALUE_OFFSET ? undefined : this.#viewFrom(VALUE_OFFSET);
  }

  /** Compares bytes, which is faster than decoding both keys. */
  hasKeyOf(request: Uint8Array): boolean {
    for (let offset = KEY_OFFSET; offset < KEY_END; offset++) {
      if (this.#bytes[this.#from + offset] !== request[offset]) return false;
    }
    return true;
  }

  #viewFrom(offset: number): Uint8Array {
    const { buffer, byteOffset } = this.#bytes;
    return new Uint8Array(buffer, byteOffset + this.#from + offset, this.length - offset);
  }
}

/** Copies the replies of one message, in their order. */
export class ReplyCopier {
  readonly #message: Uint8Array;
  #copy: Uint8Array | undefined;
  /** Where the copy begins and ends in the message. */
  #from = 0;
  #to = 0;

  constructor(message: Uint8Array) {
    this.#message = message;
  }

  take(from: number, to: number): ReplyBytes {
    if (this.#copy === undefined || to > this.#to) {
      MAX_SHARED_COPY_BYTES.hitIf(this.#copy !== undefined);
      this.#from = from;
      this.#to = Math.max(to, Math.min(from + MAX_SHARED_COPY_BYTES.value, this.#message.length));
      this.#copy = Buffer.allocUnsafe(this.#to - from);
      this.#copy.set(this.#message.subarray(from, this.#to));
    }
    return new ReplyBytes(this.#copy, from - this.#from, to - from);
  }
}
