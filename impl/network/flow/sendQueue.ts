/**
 * # The send queue of a connection between servers
 *
 * Holds what does not fit into the send window (`sendWindow.ts`), so that urgent messages wait behind little data.
 * `push` queues messages, and `#write` writes what fits. The peer acknowledges bytes by answering pings, so `onPong`
 * writes more.
 *
 * - *Urgent* messages are written at once.
 * - *Ordered* messages are written in order, in parts if they are longer than the window allows. One that is sent as a
 *   chunked transfer (`longMessage.ts`) blocks the later ones until it has arrived.
 * - *Background* messages, the default, are treated as ordered, except that later ones may overtake a chunked transfer.
 *   A host that does not classify its messages may depend on that.
 * - The frames of chunked transfers share the window equally with ordered messages.
 *
 * A host may resend a message at any time. The queue drops the copy while the connection still holds the original, as
 * any network may.
 */
import { Fifo } from '../../framework/fifo.ts';
import { Knob, Probe } from '../../framework/probes.ts';
import type { Traffic } from '../../framework/traffic.ts';
import { BULK_BYTES, FRAME_OVERHEAD } from '../transportLimits.ts';
import { encodeSignal, SIGNAL_HEADER_BYTES } from '../wire/signals.ts';
import { SendWindow } from './sendWindow.ts';
import type { SocketWriter } from './socketWriter.ts';

const SPLIT = new Probe('server', 'a message is sent in parts');

/** A copy is also dropped for this long after the original has arrived, while the receiver writes that to its disk. */
const RESEND_GRACE_MS = new Knob(500, { name: 'resendGraceMs', scope: 'server', small: [0] });

/** A frame's payload, as parts to be concatenated. */
type Frame = readonly Uint8Array[];

/** Classifies messages. */
export type MessageClassifier = Pick<Traffic, 'priorityOf' | 'identityOf'>;

/** Sends long messages as chunked transfers. */
export interface LongMessages {
  accepts(message: Uint8Array): boolean;
  /** True if the body of this message is already being sent ahead. */
  hasBodyOf(message: Uint8Array): boolean;
  /** Calls `onEnd` when the message has arrived or is abandoned. */
  sendLong(message: Uint8Array, onEnd: () => void): void;
}

interface Entry {
  readonly message: Uint8Array;
  /** Equal for a message and its retransmissions. Short messages have none, and are never dropped as copies. */
  readonly identity: string | undefined;
  /** The bytes of the message that are written. */
  offset: number;
  /** The stage of its chunked transfer, if it has one. */
  transfer: 'waiting' | 'begun' | 'ended' | undefined;
}

/** A message that was written completely, and must not be written again yet. */
interface SentMessage {
  readonly identity: string;
  /** The bytes written up to its end. Used only in `#unacknowledged`. */
  readonly end: number;
  /** Set when it enters `#arrived`. */
  arrivedAt: number;
}

export class SendQueue {
  readonly window = new SendWindow();
  readonly #writer: Pick<SocketWriter, 'write' | 'writeInParts'>;
  readonly #classifier: () => MessageClassifier;
  readonly #long: LongMessages;
  readonly #now: () => number;
  readonly #ordered = new Fifo<Entry>();
  readonly #chunks = new Fifo<Frame>();
  #shortBytes = 0;
  #longBytes = 0;
  /** How many more bytes of ordered messages than of chunks were written while both waited. */
  #orderedLead = 0;
  /** The identities of the messages that are queued, unacknowledged, or have just arrived. */
  readonly #held = new Set<string>();
  readonly #unacknowledged = new Fifo<SentMessage>();
  readonly #arrived = new Fifo<SentMessage>();
  /** While `closed`, nothing is written. While `unlimited`, everything is, and no signals are added. */
  #mode: 'closed' | 'windowed' | 'unlimited' = 'closed';
  #isWriting = false;
  /** When something was last added to the empty queue. */
  #beganAt = Number.NEGATIVE_INFINITY;
  /** When a pong last arrived while something was queued. */
  #advancedAt = Number.NEGATIVE_INFINITY;

  constructor(
    writer: Pick<SocketWriter, 'write' | 'writeInParts'>,
    classifier: () => MessageClassifier,
    long: LongMessages,
    now = () => performance.now(),
  ) {
    this.#writer = writer;
    this.#classifier = classifier;
    this.#long = long;
    this.#now = now;
  }

  /** Queued bytes, without those of long messages. */
  get shortBytes(): number {
    return this.#shortBytes;
  }

  /** Bytes of long messages whose transfers have not begun. */
  get longBytes(): number {
    return this.#longBytes;
  }

  get isEmpty(): boolean {
    return this.#ordered.length === 0 && this.#chunks.length === 0;
  }

  /** When data that had to wait for the window last made progress, or began to wait. */
  get progressAt(): number {
    return this.isEmpty ? this.#advancedAt : Math.max(this.#advancedAt, this.#beganAt);
  }

  /** Starts writing. Call it once the peer is known to answer pings. */
  open(): void {
    if (this.#mode !== 'closed') return;
    this.#mode = 'windowed';
    this.#write();
  }

  /** Writes all that is queued, regardless of the window. */
  drain(): void {
    this.#mode = 'unlimited';
    this.#write();
  }

  /** `signal` is written at once, together with the messages if they fit. */
  push(messages: readonly Uint8Array[], signal?: Uint8Array): void {
    if (this.#writeAllIfShort(messages, signal)) return;
    const now = this.#now();
    this.window.restartIfIdle(now);
    this.#forgetArrived(now);
    if (this.isEmpty) this.#beganAt = now;
    const urgent: Frame[] = signal === undefined ? [] : [[signal]];
    for (const message of messages) {
      const priority = this.#classifier().priorityOf?.(message);
      if (priority === 'urgent') urgent.push([message]);
      else this.#enqueue(message, priority !== 'ordered');
    }
    this.#write(urgent);
  }

  /** Queues frames of chunked transfers. */
  pushChunks(frames: readonly Frame[]): void {
    const now = this.#now();
    this.window.restartIfIdle(now);
    if (this.isEmpty) this.#beganAt = now;
    for (const frame of frames) this.#chunks.push(frame);
    this.#write();
  }

  ping(): void {
    if (this.#mode === 'windowed') this.#writer.write([this.#nextPing()]);
  }

  onPong(value: number): void {
    const now = this.#now();
    if (!this.window.onPong(value, now)) return;
    const sent = this.#unacknowledged;
    for (let first = sent.first; first !== undefined && first.end <= value; first = sent.first) {
      sent.shift();
      first.arrivedAt = now;
      this.#arrived.push(first);
    }
    if (!this.isEmpty) this.#advancedAt = now;
    this.#write();
  }

  /** The fast path, for short messages on a connection that keeps up. */
  #writeAllIfShort(messages: readonly Uint8Array[], signal: Uint8Array | undefined): boolean {
    const { window } = this;
    if (this.#mode !== 'windowed' || !this.isEmpty) return false;
    let bytes = 0;
    for (const message of messages) {
      if (message.length >= BULK_BYTES.value || this.#long.accepts(message)) return false;
      bytes += message.length;
    }
    if (bytes > window.free) return false;
    window.onWritten(bytes);
    const needsPing = window.unpinged >= window.pingInterval;
    const frames = signal === undefined ? messages : [signal, ...messages];
    this.#writer.write(needsPing ? [...frames, this.#nextPing()] : frames);
    return true;
  }

  #enqueue(message: Uint8Array, mayBeOvertaken: boolean): void {
    const isBulk = message.length >= BULK_BYTES.value;
    const identity = isBulk ? this.#classifier().identityOf?.(message) : undefined;
    if (identity !== undefined && this.#held.has(identity)) {
      // Without a ping, the original might never be acknowledged.
      if (this.window.unpinged > 0) this.ping();
      return;
    }
    if (identity !== undefined) this.#held.add(identity);
    const entry: Entry = { message, identity, offset: 0, transfer: undefined };
    if (this.#long.accepts(message)) {
      entry.transfer = 'waiting';
      this.#longBytes += message.length;
      // An ordered transfer waits for its turn, unless its body is already being sent. Either way it blocks the queue.
      if (mayBeOvertaken || this.#long.hasBodyOf(message)) this.#beginTransfer(entry);
      if (mayBeOvertaken) return;
    } else {
      this.#shortBytes += message.length + FRAME_OVERHEAD;
    }
    this.#ordered.push(entry);
  }

  #beginTransfer(entry: Entry): void {
    entry.transfer = 'begun';
    this.#longBytes -= entry.message.length;
    this.#long.sendLong(entry.message, () => {
      entry.transfer = 'ended';
      const { identity } = entry;
      if (identity !== undefined) this.#arrived.push({ identity, end: 0, arrivedAt: this.#now() });
      this.#write();
    });
  }

  #forgetArrived(now: number): void {
    const arrived = this.#arrived;
    for (let first = arrived.first; first !== undefined; first = arrived.first) {
      if (now - first.arrivedAt < RESEND_GRACE_MS.value) return;
      arrived.shift();
      this.#held.delete(first.identity);
    }
  }

  /** Writes `frames`, followed by as many queued ones as the window allows. */
  #write(frames: Frame[] = []): void {
    // Beginning a transfer may queue frames, which this call then writes.
    if (this.#isWriting) return;
    this.#isWriting = true;
    if (this.#mode !== 'closed') this.#takeFrames(frames);
    this.#isWriting = false;
    if (frames.length === 0) return;
    const areAllSinglePart = frames.every((parts) => parts.length === 1);
    if (areAllSinglePart) this.#writer.write(frames.map(([whole]) => whole as Uint8Array));
    else this.#writer.writeInParts(frames.map(withShortFirstPart));
  }

  #takeFrames(frames: Frame[]): void {
    const { window } = this;
    const isWindowed = this.#mode === 'windowed';
    for (;;) {
      if (isWindowed && window.unpinged >= window.pingInterval) frames.push([this.#nextPing()]);
      const frame = this.isEmpty || (isWindowed && window.isFull) ? undefined : this.#nextFrame();
      if (frame === undefined) return;
      frames.push(frame);
    }
  }

  /** Takes the next frame from the ordered messages or from the chunks, whichever is behind by `#orderedLead`. */
  #nextFrame(): Frame | undefined {
    const entry = this.#nextEntry();
    const before = this.window.written;
    if (entry === undefined || this.#chunks.length === 0) this.#orderedLead = 0;
    if (entry !== undefined && this.#orderedLead <= 0) {
      const frame = this.#takeFrom(entry);
      this.#orderedLead += this.window.written - before;
      return frame;
    }
    const chunk = this.#chunks.shift();
    for (const { length } of chunk ?? []) this.window.onWritten(length);
    if (entry !== undefined) this.#orderedLead -= this.window.written - before;
    return chunk;
  }

  /** Returns the next ordered message, unless it must wait for a chunked transfer. */
  #nextEntry(): Entry | undefined {
    for (let entry = this.#ordered.first; entry !== undefined; entry = this.#ordered.first) {
      if (entry.transfer === undefined) return entry;
      if (entry.transfer === 'waiting') this.#beginTransfer(entry);
      if (entry.transfer === 'begun' && this.#mode === 'windowed') break;
      this.#ordered.shift();
    }
    return undefined;
  }

  /** Takes the rest of a message if it fits, or else its next part. */
  #takeFrom(entry: Entry): Frame {
    const { window } = this;
    const { message, offset, identity } = entry;
    const rest = message.length - offset;
    // With its header, a part is never longer than the message, so the receiver's limit allows it.
    const fits = rest <= Math.max(window.free, window.pingInterval) + SIGNAL_HEADER_BYTES;
    const length = fits || this.#mode === 'unlimited' ? rest : window.pingInterval;
    entry.offset += length;
    window.onWritten(length);
    this.#shortBytes -= length;
    if (length === rest) {
      this.#ordered.shift();
      this.#shortBytes -= FRAME_OVERHEAD;
      if (identity !== undefined) {
        this.#unacknowledged.push({ identity, end: window.written, arrivedAt: 0 });
      }
    }
    if (!SPLIT.hitIf(length < message.length)) return [message];
    return [encodeSignal('part', message.length), message.subarray(offset, offset + length)];
  }

  #nextPing(): Uint8Array {
    return encodeSignal('ping', this.window.onPing(this.#now()));
  }
}

/** The writer copies the first part of each frame. An empty first part avoids copying a whole message. */
const withShortFirstPart = (frame: Frame): Frame =>
  frame.length > 1 ? frame : [new Uint8Array(0), ...frame];
