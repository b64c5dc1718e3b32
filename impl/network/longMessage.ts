/**
 * # Long messages between servers
 *
 * A long message travels in pieces, as those that are written while they are sent; see
 * `impl/framework/chunkedTransfer.ts`. So others pass, and it goes on where its connection broke. The first frame
 * tells how long it is, and its bytes go straight to their places.
 *
 * Most long messages carry what a client has sent. Those bytes go *ahead*, before there is a message: the
 * other servers have them by the time the host sends it, and then it is a short frame with what the message
 * has around them.
 *
 *     begin   how many bytes follow that are known (8)
 *     piece   the next of them, from {@link EDGE} on
 *     end     how much of this frame comes before them (8), that, and what comes after them
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import { LONG_BYTES, PADDING_BYTES } from '../framework/allocate.ts';
import {
  type ChunkFrame,
  ChunkSender,
  encodeChunk,
  type FrameChannel,
  type Transfer,
  type TransferFrame,
} from '../framework/chunkedTransfer.ts';
import type { Inbox, Inboxes, InboxOwner } from './inboxes.ts';

/** So many bytes at the beginning of a client's message are not sent ahead: its header becomes another. */
export const EDGE = 64;

/** How much goes into one frame, in bytes: most frames arrive whole in one read, and are copied once. */
const IN_FRAME = 16 * 1024 - 32;

export const isLong = ({ length }: Uint8Array): boolean => length >= LONG_BYTES;

/** A message of which some bytes are known, and all sooner or later. */
class LongMessage implements Transfer {
  readonly known: Uint8Array;
  #onKnown: () => void;
  readonly #onEnd: (message: LongMessage) => void;
  #hasBegun = false;
  #at = EDGE;
  #whole: Uint8Array | undefined;

  constructor(known: Uint8Array, onKnown: () => void, onEnd: (message: LongMessage) => void) {
    this.known = known;
    this.#onKnown = onKnown;
    this.#onEnd = onEnd;
  }

  get isWhole(): boolean {
    return this.#whole !== undefined;
  }

  /** Whether this is the message in which the bytes are that are known. */
  becomes(whole: Uint8Array): boolean {
    const { buffer, byteOffset, length } = this.known;
    const before = byteOffset - whole.byteOffset;
    const after = whole.byteOffset + whole.length - (byteOffset + length);
    const isAround = whole.buffer === buffer && before > -EDGE && before <= PADDING_BYTES;
    if (this.#whole !== undefined || !isAround || after < 0 || after > PADDING_BYTES) return false;
    this.#whole = whole;
    return true;
  }

  next(): TransferFrame | undefined {
    const { buffer, byteOffset, length } = this.known;
    if (!this.#hasBegun) {
      this.#hasBegun = true;
      return { kind: 'begin', parts: [number(length)] };
    }
    if (this.#at < length) {
      const piece = this.known.subarray(this.#at, this.#at + IN_FRAME);
      this.#at += piece.length;
      return { kind: 'piece', parts: [piece] };
    }
    if (this.#whole === undefined) return undefined;
    const { byteOffset: from, length: size } = this.#whole;
    const [start, end] = [byteOffset + EDGE, byteOffset + length];
    const before = new Uint8Array(buffer, from, start - from);
    const after = new Uint8Array(buffer, end, from + size - end);
    return { kind: 'end', parts: [number(before.length), before, after], isLast: true };
  }

  arrived(): void {
    if (this.#at >= this.known.length) this.#tell();
  }

  end(): void {
    this.#tell();
    this.#onEnd(this);
  }

  #tell(): void {
    const tell = this.#onKnown;
    this.#onKnown = () => {};
    tell();
  }
}

function number(value: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}

/** Sends one server long messages, one after the other. */
export class LongSender {
  readonly #sender: ChunkSender;
  /** The first is on its way. */
  readonly #messages: LongMessage[] = [];

  constructor(channel: () => FrameChannel | undefined) {
    this.#sender = new ChunkSender(channel);
  }

  get isBusy(): boolean {
    return this.#messages.length > 0;
  }

  /** How many bytes wait behind the message that is on its way. */
  get waiting(): number {
    return this.#messages.slice(1).reduce((sum, { known }) => sum + known.length, 0);
  }

  send(message: Uint8Array): void {
    if (this.#messages.some((ahead) => ahead.becomes(message))) this.#sender.resume();
    else this.#add(message).becomes(message);
  }

  /**
   * Sends bytes that a message is likely to have. Calls back when the server has them, or will not; if no
   * message has come of it by the time that the returned function is called, they are forgotten.
   */
  sendAhead(bytes: Uint8Array, onKnown: () => void): () => void {
    const message = this.#add(bytes, onKnown);
    return () => {
      if (message.isWhole || !this.#messages.includes(message)) return;
      if (this.#messages[0] === message) this.#sender.cancel();
      else this.#messages.splice(this.#messages.indexOf(message), 1);
    };
  }

  hear(frame: ChunkFrame): void {
    this.#sender.onReply(frame);
  }

  /** There is another connection. */
  resume(): void {
    this.#sender.resume();
  }

  /** Forgets all messages, sent or not. */
  end(): void {
    for (const message of this.#messages.splice(1)) message.end();
    this.#sender.end();
  }

  #add(bytes: Uint8Array, onKnown = (): void => {}): LongMessage {
    const message = new LongMessage(bytes, onKnown, (ended) => this.#next(ended));
    this.#messages.push(message);
    if (this.#messages.length === 1) this.#sender.begin(message);
    return message;
  }

  #next(ended: LongMessage): void {
    if (this.#messages[0] !== ended) return;
    this.#messages.shift();
    const [next] = this.#messages;
    if (next !== undefined) this.#sender.begin(next);
  }
}

/** After so many bytes frames are confirmed: less than a sender has on its way. */
const CONFIRMED_BYTES = 128 * 1024;

/** After how long without a frame what has come is forgotten, in milliseconds: longer than its sender tries. */
const FORGOTTEN_MS = 60_000;

/**
 * Receiving long messages of a server. One at a time; see longMessage.ts. It waits for the host in an inbox of its
 * own, and what has come of it counts there. While the host has not received it, no other is confirmed.
 */
export class LongReceiver implements InboxOwner {
  readonly #src: EndPoint;
  readonly #inboxes: Inboxes;
  readonly #longest: number;
  readonly #answer: (frame: Uint8Array) => void;
  /** While something arrives or waits for the host. */
  #inbox: Inbox | undefined;
  #transfer: bigint | undefined;
  /** How many frames of it have come. */
  #count = 0;
  /** Room for the bytes that are known, with more around them; nothing once the message is whole. */
  #buffer: ArrayBuffer | undefined;
  #at = 0;
  /** Up to where they have been confirmed. */
  #confirmedAt = 0;
  /** The confirmation of a frame that came while the host had not received the message before. */
  #owed: Uint8Array | undefined;
  #forgetting: NodeJS.Timeout | undefined;

  /** `longest` is the longest message that is taken, in bytes. */
  constructor(
    src: EndPoint,
    inboxes: Inboxes,
    longest: number,
    answer: (frame: Uint8Array) => void,
  ) {
    this.#src = src;
    this.#inboxes = inboxes;
    this.#longest = longest;
    this.#answer = answer;
  }

  /** Whether a frame is for this receiver. */
  takes({ kind, transfer }: ChunkFrame): boolean {
    return kind === 'begin' || transfer === this.#transfer;
  }

  take({ kind, transfer, place, bytes }: ChunkFrame): void {
    if (kind === 'cancel') {
      this.forget();
      return;
    }
    if (transfer !== this.#transfer) this.#begin(transfer);
    const isNew = place === this.#count; // What is sent again over another connection is known.
    if (isNew) {
      if (!this.#add(kind, Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))) {
        this.forget();
        this.#answer(encodeChunk('cancel', transfer, 0));
        return;
      }
      this.#count++;
    }
    this.#forgetting?.refresh();
    const isMore = this.#buffer !== undefined && this.#at < this.#buffer.byteLength - PADDING_BYTES;
    if (isNew && isMore && this.#at - this.#confirmedAt < CONFIRMED_BYTES) return;
    this.#confirmedAt = this.#at;
    const confirmation = encodeChunk('confirm', transfer, this.#count);
    if (this.#inbox !== undefined && this.#inboxes.isFull(this.#inbox) && kind !== 'end') {
      this.#owed = confirmation;
    } else {
      this.#answer(confirmation);
    }
  }

  drained(): void {
    const owed = this.#owed;
    this.#owed = undefined;
    if (owed !== undefined) this.#answer(owed);
    else if (this.#buffer === undefined) this.#close();
  }

  /** The sender is told with the next frame. */
  overdrawn(): void {
    this.forget();
  }

  /** Forgets what has come of a message. One that is whole stays to be received. */
  forget(): void {
    clearTimeout(this.#forgetting);
    this.#transfer = undefined;
    this.#buffer = undefined;
    this.#owed = undefined;
    this.#close();
  }

  #begin(transfer: bigint): void {
    this.#transfer = transfer;
    this.#count = 0;
    this.#buffer = undefined;
    clearTimeout(this.#forgetting);
    this.#forgetting = setTimeout(() => this.forget(), FORGOTTEN_MS).unref();
    this.#inbox ??= this.#inboxes.open(this.#src, 'server', this);
  }

  /** Takes the next frame; says whether it is one. */
  #add(kind: ChunkFrame['kind'], bytes: Buffer): boolean {
    if (kind === 'begin') {
      if (this.#count > 0 || bytes.length !== 8) return false;
      const length = Number(bytes.readBigUInt64BE());
      if (length < EDGE || length > this.#longest) return false;
      this.#buffer = new ArrayBuffer(PADDING_BYTES + length + PADDING_BYTES);
      this.#at = PADDING_BYTES + EDGE;
      this.#confirmedAt = this.#at;
      return true;
    }
    if (this.#buffer === undefined || this.#inbox === undefined) return false;
    const end = this.#buffer.byteLength - PADDING_BYTES;
    if (kind === 'piece') {
      if (this.#at + bytes.length > end) return false;
      new Uint8Array(this.#buffer, this.#at).set(bytes);
      this.#at += bytes.length;
      this.#inboxes.put(this.#inbox, [], this.#at - PADDING_BYTES);
      return true;
    }
    const before = bytes.length < 8 ? Number.NaN : Number(bytes.readBigUInt64BE());
    const after = bytes.length - 8 - before;
    const from = PADDING_BYTES + EDGE - before;
    if (kind !== 'end' || this.#at !== end || !(from >= 0 && after >= 0 && after <= PADDING_BYTES))
      return false;
    const whole = new Uint8Array(this.#buffer, from, end + after - from);
    if (whole.length > this.#longest) return false;
    whole.set(bytes.subarray(8, 8 + before));
    whole.set(bytes.subarray(8 + before), end - from);
    this.#buffer = undefined;
    this.#inboxes.put(this.#inbox, [whole], 0);
    return true;
  }

  #close(): void {
    if (this.#inbox !== undefined) this.#inboxes.close(this.#inbox);
    this.#inbox = undefined;
  }
}
