/**
 * # What a client and a host of the hash table say to each other
 *
 * Messages are those of hosts. But clients keep gets, sets and their replies as bytes, as the original
 * has them, so that a value is copied once:
 *
 *     get     u64 0, u64 key
 *     set     u64 1, u64 key, optional value
 *     reply   u64 2, u64 key, optional value
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { type Input, u64, u64Exact } from '../../framework/marshal.ts';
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
  REASONS,
  type Reason,
  type Status,
} from '../messages.ts';

export type { Bound, KeyRange, Reason, Status };
export { KEY_INF, KEY_ZERO, REASONS };

/** The first number of a content says what it is. */
export const KIND = { get: 0, set: 1, reply: 2, shard: 4, statusRequest: 6, done: 9 } as const;

/** The first number of a message does, too. */
const CASE = { single: 0, ask: 5, answer: 6 } as const;

/** What a host answers to a get or a set that has taken effect. */
export type Reply = ReplyBytes | Extract<Content, { readonly type: 'done' }>;

/** What a host answers. */
export type Answer = Reply | Extract<Content, { readonly type: 'redirect' | 'status' | 'refusal' }>;

/** Answers, numbered from `seqno` on, that came in one message. */
export interface Answers {
  readonly type: 'answers';
  readonly seqno: number;
  /** At least one; in place of one that cannot be read there is nothing. */
  readonly answers: readonly (Answer | undefined)[];
}

/** What a host sends a client. */
export type HostMessage =
  | Answers
  | Extract<Message, { readonly type: 'ack' | 'numbers' | 'beginAfter' }>;

const HEARD: ReadonlySet<string> = new Set(['ack', 'numbers', 'beginAfter']);

/** Where the key of a get, set or reply ends, and an optional value begins. */
const AFTER_KEY = 16;

export function getRequest(key: bigint): Uint8Array {
  const content = Buffer.allocUnsafe(AFTER_KEY);
  writeKey(content, KIND.get, key);
  return content;
}

/** The value is copied; without one the key is deleted. */
export function setRequest(key: bigint, value: Uint8Array | undefined): Uint8Array {
  const content = Buffer.allocUnsafe(value === undefined ? 24 : 32 + value.length);
  writeKey(content, KIND.set, key);
  u64.write(value === undefined ? 1 : 0, content, AFTER_KEY);
  if (value === undefined) return content;
  u64.write(value.length, content, 24);
  content.set(value, 32);
  return content;
}

/** The order to hand a range to a host. */
export const shardOrder = ({ low, high }: KeyRange, recipient: EndPoint): Uint8Array =>
  marshalContent({ type: 'shard', range: { low: bound(low), high: bound(high) }, recipient });

export const statusRequest = (from: Bound, samples: number): Uint8Array =>
  marshalContent({ type: 'statusRequest', from, samples });

/** A content with its number, for the host whose end point has these bytes. */
export function singleMessage(seqno: number, dst: Uint8Array, content: Uint8Array): Uint8Array {
  const message = Buffer.allocUnsafe(24 + dst.length + content.length);
  u64.write(CASE.single, message, 0);
  u64.write(seqno, message, 8);
  u64.write(dst.length, message, 16);
  message.set(dst, 24);
  message.set(content, 24 + dst.length);
  return message;
}

/**
 * Gets and sets with their numbers from `seqno` on, in one message; `bytes` is how many they have together.
 * All answers up to number `arrived` have come.
 */
export function askMessage(
  seqno: number,
  arrived: number,
  requests: readonly Uint8Array[],
  bytes: number,
): Uint8Array {
  const message = Buffer.allocUnsafe(32 + bytes);
  u64.write(CASE.ask, message, 0);
  u64.write(seqno, message, 8);
  u64.write(arrived, message, 16);
  u64.write(requests.length, message, 24);
  let at = 32;
  for (const request of requests) {
    message.set(request, at);
    at += request.length;
  }
  return message;
}

export const kindOf = (content: Uint8Array): number | undefined =>
  u64.read({ bytes: content, at: 0 });

/** The key of a get, set or reply. */
export const keyOf = (content: Uint8Array): bigint =>
  u64Exact.read({ bytes: content, at: 8 }) ?? 0n;

/** What a host has sent; nothing if it is anything else. Nothing of the message is kept. */
export function readMessage(bytes: Uint8Array): HostMessage | undefined {
  const input = { bytes, at: 0 };
  const number = u64.read(input);
  if (number === CASE.answer) return readAnswers(input);
  if (number !== CASE.single) {
    const msg = parse(bytes, false);
    return msg !== undefined && HEARD.has(msg.type) ? (msg as HostMessage) : undefined;
  }
  const seqno = u64.read(input);
  const length = u64.read(input);
  if (seqno === undefined || length === undefined || length > bytes.length - input.at) {
    return undefined;
  }
  const answer = readAnswer(bytes.subarray(input.at + length));
  return { type: 'answers', seqno, answers: [answer] };
}

/** Where one answer cannot be read, it is not known where the next one begins. */
function readAnswers(input: Input): Answers | undefined {
  const seqno = u64.read(input);
  const count = u64.read(input);
  if (seqno === undefined || !count || count > MAX_BATCH_REQUESTS) return undefined;
  const answers: Answer[] = [];
  const copier = new ReplyCopier(input.bytes);
  while (answers.length < count) {
    const answer = readNext(input, copier);
    if (answer === undefined) return undefined;
    answers.push(answer);
  }
  return input.at === input.bytes.length ? { type: 'answers', seqno, answers } : undefined;
}

/** What is in a single message of a host; nothing if it is no answer. */
export function readAnswer(content: Uint8Array): Answer | undefined {
  const input = { bytes: content, at: 0 };
  const answer = readNext(input, new ReplyCopier(content));
  return input.at === content.length ? answer : undefined;
}

const DONE: Answer = { type: 'done' };

function readNext(input: Input, copier: ReplyCopier): Answer | undefined {
  const { bytes, at } = input;
  const kind = u64.read(input);
  if (kind === KIND.done) return DONE;
  if (kind === KIND.reply) {
    input.at = endOfOptional(bytes, at + AFTER_KEY);
    return input.at > bytes.length ? undefined : copier.take(at, input.at);
  }
  input.at = at;
  const read = CONTENT.read(input);
  const { type } = read ?? {};
  return type === 'redirect' || type === 'status' || type === 'refusal'
    ? (read as Answer)
    : undefined;
}

/** The original's reply to a request that was answered like this. */
export function replyTo(request: Uint8Array, answer: Reply): Uint8Array {
  if (answer.type === 'reply') return answer.content;
  const { buffer, byteOffset, length } = Buffer.from(request);
  const reply = new Uint8Array(buffer, byteOffset, length); // It repeats the set, but for the first number.
  reply[7] = KIND.reply;
  return reply;
}

/** The value in a set or a reply that is well-formed; nothing where it is absent. A view. */
export function valueIn(content: Uint8Array): Uint8Array | undefined {
  return content.length === 24 ? undefined : content.subarray(32);
}

/** Whether a key is followed by an optional value, and nothing else. */
export const hasOptional = (content: Uint8Array): boolean =>
  endOfOptional(content, AFTER_KEY) === content.length;

/** Where the optional value ends that begins here; infinite if there is none. */
function endOfOptional(bytes: Uint8Array, at: number): number {
  const input = { bytes, at };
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

/** Users may give any number below or above all keys. */
const bound = (given: Bound): Bound => (given < 0n ? KEY_ZERO : given > KEY_INF ? KEY_INF : given);

// Replies. They are copied out of the message that brings them, for callers keep them, and should not keep with them
// all that came at the same time. Short ones are copied a few together, which takes much less time.

/** How many bytes are copied together, at most; of so few Node makes no memory of their own. */
const MOST_TOGETHER = 4000;

/** Where a key begins and ends in a request or a reply, and where a value begins. */
const KEY = 8;
const VALUE = 32;

/** The bytes of a reply. After the key they are a set's bytes after its key, or what a get brings. */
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
    return this.#after(0);
  }

  get value(): Uint8Array | undefined {
    return this.length < VALUE ? undefined : this.#after(VALUE);
  }

  /** Compares the bytes, which is faster than to read two keys. */
  hasKeyOf(request: Uint8Array): boolean {
    for (let at = KEY; at < AFTER_KEY; at++) {
      if (this.#bytes[this.#from + at] !== request[at]) return false;
    }
    return true;
  }

  #after(skipped: number): Uint8Array {
    const { buffer, byteOffset } = this.#bytes;
    return new Uint8Array(buffer, byteOffset + this.#from + skipped, this.length - skipped);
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
      this.#from = from;
      this.#to = Math.max(to, Math.min(from + MOST_TOGETHER, this.#message.length));
      this.#copy = Buffer.allocUnsafe(this.#to - from);
      this.#copy.set(this.#message.subarray(from, this.#to));
    }
    return new ReplyBytes(this.#copy, from - this.#from, to - from);
  }
}
