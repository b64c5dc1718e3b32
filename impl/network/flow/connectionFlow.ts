/**
 * # The flow control of one connection
 *
 * Each `PeerConnection` writes its messages through this class, and passes it the *signals* that arrive: control frames
 * such as pings (`../wire/signals.ts`). If both ends support those, it answers pings and reassembles split messages.
 * Messages to a server then pass through a send queue, and the connection is watched for silence. Otherwise all is
 * written directly.
 */
import { systemTimers } from '../../framework/timers.ts';
import { decodeSignal, encodeSignal, PartReader, type Signal } from '../wire/signals.ts';
import { ConnectionWatch, PING_TIMEOUT_MS } from './connectionWatch.ts';
import type { SendQueue } from './sendQueue.ts';
import type { SocketWriter } from './socketWriter.ts';

/** A transfer that has made no progress for this long has ended or stalled. Allows for one retransmission by TCP. */
const TRANSFER_GAP_MS = 500;

/** Unless bulk data is arriving, a pong to a server waits this long for a message whose write it can share. */
const PONG_DELAY_MS = 10;

/** A client with this much unread data gets no signals, so that they cannot pile up. */
const MAX_SIGNAL_BACKLOG_BYTES = 64 * 1024;

/** What flow control needs of its connection. */
export interface FlowOwner {
  readonly isFromServer: boolean;
  isReading(): boolean;
  /** The longest message that the peer may send. */
  maxBytes(): number;
  createQueue(): SendQueue | undefined;
  /** Bulk data is in transit. */
  onDelayed(): void;
  /** A server does not respond. Called repeatedly. */
  onSilent(isDead: boolean): void;
  /** A message has arrived in parts. */
  onMessage(message: Uint8Array): void;
  onAbandoned(below: number): void;
  onComparison(message: Uint8Array): void;
  onInvalid(reason: string): void;
}

export class ConnectionFlow {
  readonly #writer: SocketWriter;
  readonly #owner: FlowOwner;
  #takesSignals = false;
  /** Only for a server that takes signals, or is expected to. */
  #queue: SendQueue | undefined;
  #watch: ConnectionWatch | undefined;
  readonly #parts = new PartReader();
  #delayedPong: { readonly value: number; readonly timer: NodeJS.Timeout } | undefined;
  #receivedBytes = 0;
  #receivedAt = performance.now();
  /** When bytes of a large message last arrived. */
  #bulkReceivedAt = Number.NEGATIVE_INFINITY;
  /** When the latest challenge that the peer has responded to was sent. */
  aliveAt = Number.NEGATIVE_INFINITY;

  constructor(writer: SocketWriter, owner: FlowOwner) {
    this.#writer = writer;
    this.#owner = owner;
  }

  /** True once both ends have announced that they take signals. */
  get takesSignals(): boolean {
    return this.#takesSignals;
  }

  get queue(): Pick<SendQueue, 'window' | 'shortBytes' | 'longBytes'> | undefined {
    return this.#queue;
  }

  /** The bytes received of a message whose parts are still arriving. */
  get incomplete(): number {
    return this.#parts.incomplete;
  }

  /** False if the peer would have sent a ping by now if it waited for a reply. */
  get isListening(): boolean {
    return !this.#takesSignals || this.quietMs < PING_TIMEOUT_MS;
  }

  /** The time since data last arrived, or 0 while reading is paused. */
  get quietMs(): number {
    return this.#owner.isReading() ? performance.now() - this.#receivedAt : 0;
  }

  get isSending(): boolean {
    return performance.now() - (this.#queue?.progressAt ?? -Infinity) < TRANSFER_GAP_MS;
  }

  get isReceiving(): boolean {
    return performance.now() - this.#bulkReceivedAt < TRANSFER_GAP_MS;
  }

  /** The bytes that have arrived in either direction. */
  get transferredBytes(): number {
    return this.#receivedBytes + (this.#queue?.window.acknowledged ?? 0);
  }

  /** Queues messages to a server from now on. They wait until its hello confirms that it takes signals. */
  expectSignals(): void {
    this.#queue ??= this.#owner.createQueue();
    this.#watch ??= new ConnectionWatch(systemTimers, {
      isWaiting: () => this.#queue?.isEmpty === false,
      isReading: () => this.#owner.isReading(),
      ping: () => this.#queue?.ping(),
      onSilent: () => this.#owner.onSilent(this.#watch?.isDead === true),
    });
  }

  /** Call for the peer's first frame, which shows whether signals can be used. */
  begin(takesSignals: boolean): void {
    this.#takesSignals = takesSignals;
    if (takesSignals && this.#owner.isFromServer && this.#writer.isOpen) {
      this.expectSignals();
      this.#queue?.open();
    } else {
      this.drain();
    }
  }

  write(payloads: readonly Uint8Array[]): void {
    if (this.#queue === undefined) this.#writer.write(payloads);
    else this.#queue.push(payloads, this.#takeDelayedPong());
    this.#onSent();
  }

  writeChunks(frames: readonly (readonly Uint8Array[])[]): void {
    if (this.#queue === undefined) this.#writer.writeInParts(frames);
    else this.#queue.pushChunks(frames);
    this.#onSent();
  }

  #onSent(): void {
    this.#watch?.onSent();
    if (this.#queue?.isEmpty === false) this.#owner.onDelayed();
  }

  /** Writes a signal if the peer takes them. */
  signal(frame: Uint8Array): void {
    const writer = this.#writer;
    const isBlocked = !this.#owner.isFromServer && writer.backlog >= MAX_SIGNAL_BACKLOG_BYTES;
    if (this.#takesSignals && writer.isOpen && !isBlocked) writer.write([frame]);
  }

  /** Requests proof that the peer is running now; see {@link aliveAt}. */
  challenge(): void {
    this.signal(encodeSignal('challenge', Math.floor(performance.now())));
  }

  onReceived(bytes: number): void {
    this.#receivedBytes += bytes;
    this.#receivedAt = performance.now();
    this.#watch?.onReceived();
  }

  /** Call if the bytes just received belong to a large message. */
  onBulkReceived(): void {
    this.#bulkReceivedAt = this.#receivedAt;
    this.#owner.onDelayed();
  }

  onSignal(frame: Uint8Array): void {
    const signal = decodeSignal(frame);
    const { isFromServer } = this.#owner;
    if (signal?.kind === 'ping') this.#onPing(signal.value);
    else if (signal?.kind === 'pong') this.#queue?.onPong(signal.value);
    else if (signal?.kind === 'part' && isFromServer) this.#onPart(signal);
    else if (signal?.kind === 'abandon' && !isFromServer) this.#owner.onAbandoned(signal.value);
    else if (signal?.kind === 'compare') this.#owner.onComparison(signal.payload);
    else if (signal?.kind === 'challenge') this.signal(encodeSignal('response', signal.value));
    else if (signal?.kind === 'response') this.aliveAt = signal.value;
  }

  /** A pong also answers all earlier pings. */
  #onPing(value: number): void {
    const isSecond = this.#takeDelayedPong() !== undefined;
    if (this.#queue === undefined || isSecond || this.isReceiving) {
      this.signal(encodeSignal('pong', value));
      return;
    }
    const timer = setTimeout(() => {
      this.#delayedPong = undefined;
      this.signal(encodeSignal('pong', value));
    }, PONG_DELAY_MS);
    this.#delayedPong = { value, timer: timer.unref() };
  }

  #takeDelayedPong(): Uint8Array | undefined {
    const pong = this.#delayedPong;
    if (pong === undefined) return undefined;
    this.#delayedPong = undefined;
    clearTimeout(pong.timer);
    return encodeSignal('pong', pong.value);
  }

  #onPart(part: Signal): void {
    if (!this.#parts.accepts(part, this.#owner.maxBytes())) {
      this.#owner.onInvalid('it sends a part of a message that is too long, or was not begun');
      return;
    }
    this.onBulkReceived();
    const message = this.#parts.add(part);
    if (message !== undefined) this.#owner.onMessage(message);
  }

  /** Writes all that is queued, and from then on writes directly. */
  drain(): void {
    this.#queue?.drain();
    this.#queue = undefined;
    this.#watch?.stop();
    this.#watch = undefined;
  }

  /** Call when no more input will be read. */
  stop(): void {
    this.#watch?.stop();
    this.#parts.discard();
  }
}
