/**
 * # Long messages between servers
 *
 * A long message is sent in chunks; see `impl/framework/chunkedTransfer.ts`. Other messages can overtake it, and it resumes
 * after a reconnect. The first frame has its length, so each chunk is copied straight to its final offset.
 *
 * A long message typically wraps a client's request. That body is sent *ahead*, before the message exists. By the time
 * the host sends the message, the other servers have the body and need only a short frame with the prefix and suffix.
 * The body of a retried request is never used, so messages have priority over bodies.
 *
 * - `begin`: the length of the body (8 bytes)
 * - `chunk`: the next bytes of the body, starting at {@link HEADER_RESERVE}
 * - `end`: the length of the prefix (8 bytes), the prefix, and the suffix
 *
 * The receiver's buffer has padding on both sides of the body, so that the message is completed without copying that:
 *
 *     buffer    | PADDING_BYTES | HEADER_RESERVE | chunks | PADDING_BYTES |
 *     message            |        prefix         | chunks | suffix |
 */

import type { EndPoint } from '../../../spec/framework/environment.ts';
import { PADDING_BYTES } from '../../framework/allocate.ts';
import {
  type ChunkFrame,
  ChunkSender,
  encodeChunk,
  type FrameChannel,
  type Transfer,
  type TransferFrame,
} from '../../framework/chunkedTransfer.ts';
import { Limit } from '../../framework/probes.ts';
import type { Inbox, Inboxes, InboxOwner } from './inboxes.ts';

/** This many leading bytes of a client's message are not sent ahead, because its header will be overwritten. */
export const HEADER_RESERVE = 64;

const LENGTH_BYTES = 8;

/** Small enough that a frame typically arrives in one read, and is copied only once. */
const FRAME_PAYLOAD_BYTES = new Limit(16 * 1024 - 32, {
  name: 'chunkBytes',
  scope: 'replicaServer',
  small: [300, 1_000],
  goal: 'a long message has several chunks',
});

/** How long a delivered body may block a message. That is enough for the host to send the body's own message. */
const MAX_BLOCKING_MS = 50;

/** A transfer whose body is known now, and whose enclosing message may be supplied later. */
class LongMessage implements Transfer {
  readonly body: Uint8Array;
  readonly #onDelivered: () => void;
  readonly #onEnd: (message: LongMessage) => void;
  #hasBegun = false;
  #isDelivered = false;
  #offset = HEADER_RESERVE;
  #message: Uint8Array | undefined;
  #onMessageEnd: (() => void) | undefined;

  constructor(body: Uint8Array, onDelivered: () => void, onEnd: (message: LongMessage) => void) {
    this.body = body;
    this.#onDelivered = onDelivered;
    this.#onEnd = onEnd;
  }

  /** True once the enclosing message is known. It may not have been sent yet. */
  get isComplete(): boolean {
    return this.#message !== undefined;
  }

  /** True if the receiver has the body, and the transfer only waits for its message. */
  get isIdle(): boolean {
    return this.#isDelivered && !this.isComplete;
  }

  /**
   * True if the transfer has no message yet, and this one encloses the body's chunks in the same buffer. As in the
   * diagram, it must start in the front padding or the header reserve, and end in the rear padding.
   */
  isBodyOf(message: Uint8Array): boolean {
    const { buffer, byteOffset, length } = this.body;
    const before = byteOffset - message.byteOffset;
    const after = message.byteOffset + message.length - (byteOffset + length);
    const isAround =
      message.buffer === buffer && before > -HEADER_RESERVE && before <= PADDING_BYTES;
    return this.#message === undefined && isAround && after >= 0 && after <= PADDING_BYTES;
  }

  complete(message: Uint8Array, onEnd: (() => void) | undefined): void {
    this.#message = message;
    this.#onMessageEnd = onEnd;
  }

  next(): TransferFrame | undefined {
    const { buffer, byteOffset, length } = this.body;
    if (!this.#hasBegun) {
      this.#hasBegun = true;
      return { kind: 'begin', parts: [encodeU64(length)] };
    }
    if (this.#offset < length) {
      FRAME_PAYLOAD_BYTES.hitIf(this.#offset > HEADER_RESERVE);
      const chunk = this.body.subarray(this.#offset, this.#offset + FRAME_PAYLOAD_BYTES.value);
      this.#offset += chunk.length;
      return { kind: 'chunk', parts: [chunk] };
    }
    if (this.#message === undefined) return undefined;
    const { byteOffset: from, length: size } = this.#message;
    const start = byteOffset + HEADER_RESERVE;
    const end = byteOffset + length;
    const prefix = new Uint8Array(buffer, from, start - from);
    const suffix = new Uint8Array(buffer, end, from + size - end);
    return { kind: 'end', parts: [encodeU64(prefix.length), prefix, suffix], isLast: true };
  }

  arrived(): void {
    if (this.#offset >= this.body.length) this.#notifyDelivered();
  }

  end(): void {
    this.#notifyDelivered();
    this.#onEnd(this);
    this.#onMessageEnd?.();
  }

  #notifyDelivered(): void {
    if (this.#isDelivered) return;
    this.#isDelivered = true;
    this.#onDelivered();
  }
}

function encodeU64(value: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(LENGTH_BYTES);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}

/** Sends long messages to one server, one at a time. */
export class LongSender {
  readonly #sender: ChunkSender;
  /** The first is in flight. */
  readonly #messages: LongMessage[] = [];

  constructor(channel: () => FrameChannel | undefined) {
    this.#sender = new ChunkSender(channel);
  }

  get isBusy(): boolean {
    return this.#messages.length > 0;
  }

  /** Bytes of the messages behind the one in flight. Bodies do not count, so that they displace no message. */
  get queuedBytes(): number {
    const queued = this.#messages.slice(1).filter(({ isComplete }) => isComplete);
    return queued.reduce((sum, { body }) => sum + body.length, 0);
  }

  hasBodyOf(message: Uint8Array): boolean {
    return this.#messages.some((ahead) => ahead.isBodyOf(message));
  }

  /** Queues a message. Calls `onEnd` when it has arrived or is abandoned. */
  send(message: Uint8Array, onEnd?: () => void): void {
    const transfer = this.#messages.find((ahead) => ahead.isBodyOf(message)) ?? this.#add(message);
    transfer.complete(message, onEnd);
    this.#sender.resume();
    // Bodies without a message move to the back of the queue, and an idle one at its front is cancelled.
    const bodies = this.#removeQueuedBodies();
    this.#messages.push(...bodies);
    if (this.#messages[0]?.isIdle) this.#sender.cancel();
  }

  /**
   * Sends the likely body of a future message. Calls back when it is delivered or abandoned. The returned function
   * discards the body unless a message has used it.
   */
  sendAhead(bytes: Uint8Array, onDelivered: () => void): () => void {
    const message = this.#add(bytes, () => {
      this.#cancelIfInTheWay(message);
      onDelivered();
    });
    return () => {
      if (message.isComplete || !this.#messages.includes(message)) return;
      // The next bodies may be retries too, and each would block the connection as long.
      if (message.isIdle) for (const body of this.#removeQueuedBodies()) body.end();
      if (this.#messages[0] === message) this.#sender.cancel();
      else this.#messages.splice(this.#messages.indexOf(message), 1);
    };
  }

  onReply(frame: ChunkFrame): void {
    this.#sender.onReply(frame);
  }

  /** Call when the connection has changed. */
  resume(): void {
    this.#sender.resume();
  }

  /** Drops all messages, in flight or queued. */
  end(): void {
    for (const message of this.#messages.splice(1)) message.end();
    this.#sender.end();
  }

  #add(bytes: Uint8Array, onDelivered = (): void => {}): LongMessage {
    const message = new LongMessage(bytes, onDelivered, (ended) => this.#startNext(ended));
    this.#messages.push(message);
    if (this.#messages.length === 1) this.#sender.begin(message);
    return message;
  }

  /** Call when a body is delivered. Messages that were queued behind it meanwhile wait only briefly for its own. */
  #cancelIfInTheWay(body: LongMessage): void {
    const isInTheWay = (): boolean =>
      this.#messages[0] === body && body.isIdle && this.#messages[1]?.isComplete === true;
    if (!isInTheWay()) return;
    setTimeout(() => {
      if (isInTheWay()) this.#sender.cancel();
    }, MAX_BLOCKING_MS).unref();
  }

  /** Removes and returns the queued transfers that have no message yet. */
  #removeQueuedBodies(): readonly LongMessage[] {
    const queued = this.#messages.splice(1);
    this.#messages.push(...queued.filter(({ isComplete }) => isComplete));
    return queued.filter(({ isComplete }) => !isComplete);
  }

  #startNext(ended: LongMessage): void {
    if (this.#messages[0] !== ended) return;
    this.#messages.shift();
    const [next] = this.#messages;
    if (next !== undefined) this.#sender.begin(next);
  }
}

/** A confirmation is sent after this many bytes, which is less than the sender's window. */
const CONFIRM_INTERVAL_BYTES = new Limit(128 * 1024, {
  name: 'confirmBytes',
  scope: 'replicaServer',
  small: [200],
  goal: 'a part of a long message is confirmed',
});

/** An incomplete message is discarded after this long without a frame. Exceeds the sender's stall timeout. */
const EXPIRY_MS = 60_000;

/**
 * Receives long messages from one server, one at a time. They have their own inbox, which also accounts for partial
 * data. The next message is not confirmed until the host has received the previous one.
 */
export class LongReceiver implements InboxOwner {
  readonly #src: EndPoint;
  readonly #inboxes: Inboxes;
  readonly #maxBytes: number;
  readonly #reply: (frame: Uint8Array) => void;
  /** Open while a message is arriving or queued for the host. */
  #inbox: Inbox | undefined;
  #transfer: bigint | undefined;
  /** Frames received in the current transfer. */
  #frameCount = 0;
  /** Padded buffer for the body. `undefined` once the message is complete. */
  #buffer: ArrayBuffer | undefined;
  #offset = 0;
  #confirmedOffset = 0;
  /** Withheld until the host has received the previous message. */
  #deferredConfirmation: Uint8Array | undefined;
  #expiryTimer: NodeJS.Timeout | undefined;

  constructor(
    src: EndPoint,
    inboxes: Inboxes,
    maxBytes: number,
    reply: (frame: Uint8Array) => void,
  ) {
    this.#src = src;
    this.#inboxes = inboxes;
    this.#maxBytes = maxBytes;
    this.#reply = reply;
  }

  /** Whether a frame is for this receiver. */
  accepts({ kind, transfer }: ChunkFrame): boolean {
    return kind === 'begin' || transfer === this.#transfer;
  }

  /** Applies a frame. Confirms at intervals, and whenever the frame is a duplicate or the body is complete. */
  receive({ kind, transfer, place: index, bytes }: ChunkFrame): void {
    if (kind === 'cancel') {
      this.discard();
      return;
    }
    if (transfer !== this.#transfer) this.#begin(transfer);
    const isNew = index === this.#frameCount; // Frames are resent after a reconnect.
    if (isNew) {
      if (!this.#add(kind, Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))) {
        this.discard();
        this.#reply(encodeChunk('cancel', transfer, 0));
        return;
      }
      this.#frameCount++;
    }
    this.#expiryTimer?.refresh();
    const expectsMore =
      this.#buffer !== undefined && this.#offset < this.#buffer.byteLength - PADDING_BYTES;
    const unconfirmed = this.#offset - this.#confirmedOffset;
    if (isNew && expectsMore && !CONFIRM_INTERVAL_BYTES.isReachedBy(unconfirmed)) return;
    this.#confirmedOffset = this.#offset;
    const confirmation = encodeChunk('confirm', transfer, this.#frameCount);
    // Backpressure: the sender waits for an earlier message to leave the inbox, but not for the one just ended.
    if (this.#inbox !== undefined && this.#inboxes.isFull(this.#inbox) && kind !== 'end') {
      this.#deferredConfirmation = confirmation;
    } else {
      this.#reply(confirmation);
    }
  }

  drained(): void {
    const confirmation = this.#deferredConfirmation;
    this.#deferredConfirmation = undefined;
    if (confirmation !== undefined) this.#reply(confirmation);
    else if (this.#buffer === undefined) this.#close();
  }

  /** The sender gets a cancellation in reply to its next frame. */
  overdrawn(): void {
    this.discard();
  }

  /** Discards a partial message. A complete one stays in the inbox. */
  discard(): void {
    clearTimeout(this.#expiryTimer);
    this.#transfer = undefined;
    this.#buffer = undefined;
    this.#deferredConfirmation = undefined;
    this.#close();
  }

  #begin(transfer: bigint): void {
    this.#transfer = transfer;
    this.#frameCount = 0;
    this.#buffer = undefined;
    clearTimeout(this.#expiryTimer);
    this.#expiryTimer = setTimeout(() => this.discard(), EXPIRY_MS).unref();
    this.#inbox ??= this.#inboxes.open(this.#src, 'server', this);
  }

  /** Applies the next frame. Returns false if it is invalid. */
  #add(kind: ChunkFrame['kind'], bytes: Buffer): boolean {
    if (kind === 'begin') {
      if (this.#frameCount > 0 || bytes.length !== LENGTH_BYTES) return false;
      const length = Number(bytes.readBigUInt64BE());
      if (length < HEADER_RESERVE || length > this.#maxBytes) return false;
      this.#buffer = new ArrayBuffer(PADDING_BYTES + length + PADDING_BYTES);
      this.#offset = PADDING_BYTES + HEADER_RESERVE;
      this.#confirmedOffset = this.#offset;
      return true;
    }
    if (this.#buffer === undefined || this.#inbox === undefined) return false;
    const end = this.#buffer.byteLength - PADDING_BYTES;
    if (kind === 'chunk') {
      if (this.#offset + bytes.length > end) return false;
      new Uint8Array(this.#buffer, this.#offset).set(bytes);
      this.#offset += bytes.length;
      this.#inboxes.put(this.#inbox, [], this.#offset - PADDING_BYTES);
      return true;
    }
    if (kind !== 'end' || this.#offset !== end || bytes.length < LENGTH_BYTES) return false;
    const prefixBytes = Number(bytes.readBigUInt64BE());
    const suffixBytes = bytes.length - LENGTH_BYTES - prefixBytes;
    const from = PADDING_BYTES + HEADER_RESERVE - prefixBytes;
    const fitsBuffer = from >= 0 && suffixBytes >= 0 && suffixBytes <= PADDING_BYTES;
    if (!fitsBuffer) return false;
    const message = new Uint8Array(this.#buffer, from, end + suffixBytes - from);
    if (message.length > this.#maxBytes) return false;
    message.set(bytes.subarray(LENGTH_BYTES, LENGTH_BYTES + prefixBytes));
    message.set(bytes.subarray(LENGTH_BYTES + prefixBytes), end - from);
    this.#buffer = undefined;
    this.#inboxes.put(this.#inbox, [message], 0);
    return true;
  }

  #close(): void {
    if (this.#inbox !== undefined) this.#inboxes.close(this.#inbox);
    this.#inbox = undefined;
  }
}
