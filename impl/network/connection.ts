/**
 * # A connection to an identified peer
 *
 * Incoming messages go to an inbox. When it is full, the connection stops reading until the host has drained it, which
 * applies backpressure to the peer. Outgoing frames are batched into one write. Hellos and chunks bypass the inbox and
 * go to the connection's listener.
 *
 * If the peer takes signals, its pings are answered here, and messages to a server pass through a send queue.
 */
import type { Socket } from 'node:net';
import { type ChunkFrame, decodeChunk, isChunkFrame } from '../framework/chunkedTransfer.ts';
import { systemTimers } from '../framework/timers.ts';
import { ConnectionWatch, PING_TIMEOUT_MS } from './connectionWatch.ts';
import type { FrameReader } from './frame.ts';
import { closeGracefully } from './gracefulClose.ts';
import { type Hello, HelloReader, isHello } from './hello.ts';
import type { Inbox, Inboxes, InboxOwner, PeerRole } from './inboxes.ts';
import type { IdentifiedSocket } from './pendingConnection.ts';
import { isRelayFrame } from './relayFrames.ts';
import type { SendQueue } from './sendQueue.ts';
import { decodeSignal, encodeSignal, isSignal, PartReader, type Signal } from './signals.ts';
import { SocketWriter } from './socketWriter.ts';
import { BULK_BYTES, type TransportCounters, type TransportLimits } from './transportLimits.ts';

/** Rate limit for hellos on one connection. */
const MAX_HELLOS = 32;
const HELLO_WINDOW_MS = 1000;

/** A transfer that has made no progress for this long has ended or stalled. Allows for one retransmission by TCP. */
const TRANSFER_GAP_MS = 500;

/** A client with this much unread data gets no signals, so that they cannot pile up. */
const MAX_SIGNAL_BACKLOG_BYTES = 64 * 1024;

/** Callbacks for a connection's events. */
export interface ConnectionListener {
  /** The peer's role in the service. */
  readonly standing: PeerRole;
  /** Bytes arrived from the peer. */
  heard(): void;
  /** The peer sent its first hello, or an updated one. */
  greeted(connection: PeerConnection, hello: Hello): void;
  /** The peer's first frame was a message instead of a hello. */
  omittedGreeting(): void;
  /** A chunk, or a reply to one, arrived. */
  hearPiece(connection: PeerConnection, chunk: ChunkFrame): void;
  /** Messages arrived. Returns the ones to deliver to the host. */
  hearMessages(connection: PeerConnection, messages: readonly Uint8Array[]): readonly Uint8Array[];
  /** A frame of relayed messages arrived. */
  hearRelayed(frame: Uint8Array): void;
  /** The peer exceeded a limit. Returns true if the listener has sent it the reason and is closing the connection. */
  closeWithReason?(connection: PeerConnection, reason: string): boolean;
  /** True if this side has announced that it takes signals. */
  readonly takesSignals?: boolean;
  /** Creates the send queue for a connection with a server. */
  createQueue?(writer: SocketWriter): SendQueue;
  /** Bulk data is in transit, or reading is paused. */
  delayed?(): void;
  /** A server does not respond on this connection. Called repeatedly. */
  silent?(connection: PeerConnection, isDead: boolean): void;
  /** A client no longer waits for its requests below this sequence number. */
  abandoned?(below: number): void;
  /** The socket closed. `reason` is set if the peer exceeded a limit. */
  closed(connection: PeerConnection, reason: string | undefined): void;
}

export class PeerConnection implements InboxOwner {
  /** When it was opened, by `performance.now()`. */
  readonly openedAt = performance.now();
  readonly #socket: Socket;
  readonly #reader: FrameReader;
  readonly #writer: SocketWriter;
  readonly #inboxes: Inboxes;
  readonly #inbox: Inbox;
  readonly #counters: TransportCounters;
  readonly #listener: ConnectionListener;
  readonly #helloReader: HelloReader;
  #helloCount = 0;
  #hellosInWindow = 0;
  #windowStartedAt = 0;
  /** True if the peer accepts further hellos on this connection. */
  #acceptsUpdates = false;
  #lastSentHello: readonly Uint8Array[] | undefined;
  #hasReceivedFrame = false;
  #isRejected = false;
  /** How many messages have been written. */
  #written = 0;
  #isPaused = false;
  #isHeld = false;
  #closeReason: string | undefined;
  #takesSignals = false;
  /** Only for a server that takes signals, or is expected to. */
  #queue: SendQueue | undefined;
  #watch: ConnectionWatch | undefined;
  readonly #parts = new PartReader();
  #receivedBytes = 0;
  #receivedAt = this.openedAt;
  /** When bytes of a large message that is still incomplete last arrived. */
  #bulkReceivedAt = Number.NEGATIVE_INFINITY;

  constructor(
    opened: IdentifiedSocket,
    inboxes: Inboxes,
    counters: TransportCounters,
    listener: ConnectionListener,
  ) {
    this.#socket = opened.socket;
    this.#reader = opened.reader;
    this.#writer = new SocketWriter(opened.socket, () => performance.now());
    this.#helloReader = new HelloReader(inboxes.onLimit);
    this.#inboxes = inboxes;
    this.#inbox = inboxes.open(opened.peer, listener.standing, this);
    this.#counters = counters;
    this.#listener = listener;
    counters.connectionsOpened++;
    // Every error is followed by `close`, which handles it.
    opened.socket.on('error', () => {});
    opened.socket.once('close', () => this.#onClose());
  }

  /** Starts reading. The listener must be ready to receive and reply immediately. */
  start(): void {
    this.#socket.on('data', (chunk: Uint8Array) => {
      if (this.#isRejected) return;
      this.#receivedBytes += chunk.length;
      this.#receivedAt = performance.now();
      this.#watch?.onReceived();
      this.#listener.heard();
      this.#reader.feed(chunk);
      this.#deliver();
    });
    this.#deliver(); // Frames may have arrived with the handshake.
  }

  /** Queues messages to a server from now on. They wait until its hello confirms that it takes signals. */
  expectSignals(): void {
    this.#queue ??= this.#listener.createQueue?.(this.#writer);
    this.#watch ??= new ConnectionWatch(systemTimers, {
      isWaiting: () => this.#queue?.isEmpty === false,
      isReading: () => this.isReading,
      ping: () => this.#queue?.ping(),
      onSilent: () => this.#listener.silent?.(this, this.#watch?.isDead === true),
    });
  }

  get standing(): PeerRole {
    return this.#listener.standing;
  }

  /** The send queue, if the connection has one. */
  get queue(): Pick<SendQueue, 'window' | 'shortBytes' | 'longBytes'> | undefined {
    return this.#queue;
  }

  /** False if the peer would have sent a ping by now if it waited for a reply. */
  get isListening(): boolean {
    if (!this.#takesSignals || !this.isReading) return true;
    return performance.now() - this.#receivedAt < PING_TIMEOUT_MS;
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

  /** True if the connection is still writable. */
  get isOpen(): boolean {
    return this.#writer.isOpen;
  }

  /** Bytes written but not yet accepted by the kernel. */
  get backlog(): number {
    return this.#writer.backlog;
  }

  /** When the kernel last accepted part of a long message. */
  get movedAt(): number {
    return this.#writer.movement.at;
  }

  /** False while reading is paused by backpressure. */
  get isReading(): boolean {
    return !this.#isPaused && !this.#isHeld;
  }

  get hasReceivedFrame(): boolean {
    return this.#hasReceivedFrame;
  }

  /** True once the peer has sent a hello, which shows that it understands them. */
  get hasReceivedHello(): boolean {
    return this.#helloCount > 0;
  }

  write(payloads: readonly Uint8Array[]): void {
    this.#counters.framesOut += payloads.length;
    this.#written += payloads.length;
    this.#watch?.onSent();
    if (this.#queue === undefined) this.#writer.write(payloads);
    else this.#queue.push(payloads);
    this.#reportQueued();
  }

  /** Writes frames, each given as a list of parts. */
  writeFrames(frames: readonly (readonly Uint8Array[])[]): void {
    this.#counters.framesOut += frames.length;
    this.#written += frames.length;
    this.#watch?.onSent();
    if (this.#queue === undefined) this.#writer.writeInParts(frames);
    else this.#queue.pushChunks(frames);
    this.#reportQueued();
  }

  #reportQueued(): void {
    if (this.#queue?.isEmpty === false) this.#listener.delayed?.();
  }

  /** Writes a signal if the peer takes them. */
  signal(frame: Uint8Array): void {
    const isBlocked = this.standing === 'client' && this.backlog >= MAX_SIGNAL_BACKLOG_BYTES;
    if (this.#takesSignals && this.isOpen && !isBlocked) this.tell(frame);
  }

  /** Writes a control frame, which is not counted as a message. */
  tell(frame: Uint8Array): void {
    this.#writer.write([frame]);
  }

  /** Sends a hello, unless it repeats the last one or the peer accepts no updates. */
  sendHello(frames: readonly Uint8Array[]): void {
    if (
      this.#lastSentHello === frames
      || (this.#lastSentHello !== undefined && !this.#acceptsUpdates)
    )
      return;
    this.#lastSentHello = frames;
    this.#writer.write(frames);
  }

  /**
   * Closes gracefully after `finalFrames`, and ignores further input. Returns the number of messages written, all of
   * which count as dropped.
   */
  reject(limits: TransportLimits, finalFrames: readonly Uint8Array[] = []): number {
    this.#isRejected = true;
    this.#watch?.stop();
    this.#writer.write(finalFrames);
    const end = (): void => void this.#socket.end();
    closeGracefully(this.#socket, limits, () => this.#writer.end(end));
    return this.#written;
  }

  drained(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    if (!this.#isHeld) this.#socket.resume();
  }

  /** Stops reading until `release`, even if the inbox has capacity. */
  hold(): void {
    this.#isHeld = true;
    this.#pause();
  }

  #pause(): void {
    this.#socket.pause();
    this.#listener.delayed?.();
  }

  release(): void {
    this.#isHeld = false;
    if (!this.#isPaused) this.#socket.resume();
  }

  overdrawn(): void {
    this.#fail(
      `all connections together hold too much (the limit is ${this.#inboxes.maxBytes} bytes), and this peer was evicted`,
    );
  }

  /**
   * Closes once the kernel has accepted all writes. A peer that has sent nothing may still be finishing its handshake,
   * which must not fail.
   */
  end(limits: TransportLimits): void {
    this.#removeQueue();
    if (this.#hasReceivedFrame) this.#writer.end();
    else
      closeGracefully(this.#socket, limits, () => this.#writer.end(() => void this.#socket.end()));
  }

  /** Closes the connection because a newer one replaces it. */
  retire(limits: TransportLimits): void {
    if (this.#hasReceivedFrame) this.destroy();
    else this.end(limits);
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /** Dispatches the complete frames, and queues the messages in the inbox. */
  #deliver(): void {
    const frames: Uint8Array[] = [];
    for (let frame = this.#reader.next(); frame; frame = this.#reader.next()) {
      if (isChunkFrame(frame) && this.hasReceivedHello) this.#handleChunk(frame);
      else if (this.#takesSignals && isSignal(frame)) this.#handleSignal(frame, frames);
      else if (!isHello(frame)) this.#collect(frame, frames);
      else if (!this.#handleHello(frame)) break;
    }
    if (!this.#hasReceivedFrame && frames.length > 0) {
      this.#hasReceivedFrame = true;
      this.#removeQueue();
      this.#listener.omittedGreeting();
    }
    this.#putInInbox(frames);
    if (this.#reader.incomplete >= 4 * BULK_BYTES.value) this.#onBulkReceived();
    if (this.#isRejected) return;
    if (this.#reader.failure !== undefined) {
      this.#counters.droppedOversized++;
      this.#inboxes.onLimit?.(
        `A message exceeds the limit of ${this.#reader.limit} bytes: its sender is disconnected`,
      );
      this.#fail(this.#reader.failure);
    } else if (this.#inboxes.isFull(this.#inbox)) {
      this.#isPaused = true;
      this.#pause();
    }
  }

  /** Dispatches a frame of relayed messages, or adds any other to `messages`. */
  #collect(frame: Uint8Array, messages: Uint8Array[]): void {
    if (isRelayFrame(frame) && this.standing === 'server') this.#listener.hearRelayed(frame);
    else messages.push(frame);
  }

  #putInInbox(messages: readonly Uint8Array[]): void {
    const received = messages.length > 0 ? this.#listener.hearMessages(this, messages) : messages;
    this.#inboxes.put(this.#inbox, received, this.#reader.incomplete + this.#parts.incomplete);
  }

  #onBulkReceived(): void {
    this.#bulkReceivedAt = this.#receivedAt;
    this.#listener.delayed?.();
  }

  /** `messages` are those that precede the signal, and are not in the inbox yet. */
  #handleSignal(frame: Uint8Array, messages: Uint8Array[]): void {
    const signal = decodeSignal(frame);
    const isFromServer = this.standing === 'server';
    if (signal?.kind === 'ping') this.signal(encodeSignal('pong', signal.value));
    else if (signal?.kind === 'pong') this.#queue?.onPong(signal.value);
    else if (signal?.kind === 'part' && isFromServer) this.#handlePart(signal, messages);
    else if (signal?.kind === 'abandon' && !isFromServer) {
      this.#putInInbox(messages.splice(0));
      this.#listener.abandoned?.(signal.value);
    }
  }

  #handlePart(part: Signal, messages: Uint8Array[]): void {
    if (!this.#parts.accepts(part, this.#reader.limit)) {
      this.#fail('it sends a part of a message that is too long, or was not begun');
      return;
    }
    this.#onBulkReceived();
    const message = this.#parts.add(part);
    if (message !== undefined) this.#collect(message, messages);
  }

  /** Writes all that is queued, and from then on writes directly. */
  #removeQueue(): void {
    this.#queue?.drain();
    this.#queue = undefined;
    this.#watch?.stop();
    this.#watch = undefined;
  }

  #handleChunk(frame: Uint8Array): void {
    const chunk = decodeChunk(frame);
    if (chunk === undefined) return;
    if (chunk.kind === 'chunk' && chunk.bytes.length > 0) this.#onBulkReceived();
    this.#listener.hearPiece(this, chunk);
  }

  /** Returns false if no more frames should be processed. */
  #handleHello(frame: Uint8Array): boolean {
    this.#hasReceivedFrame = true;
    const hello = this.#helloReader.read(frame);
    if (hello === undefined) return true;
    const now = performance.now();
    if (now - this.#windowStartedAt >= HELLO_WINDOW_MS) {
      this.#windowStartedAt = now;
      this.#hellosInWindow = 0;
    }
    if (++this.#hellosInWindow > MAX_HELLOS) {
      this.#inboxes.onLimit?.(
        `Hellos exceed the limit of ${MAX_HELLOS} in ${HELLO_WINDOW_MS} ms: their sender is disconnected`,
      );
      this.#fail(`it sends too many hellos: over ${MAX_HELLOS} in ${HELLO_WINDOW_MS} ms`);
      return false;
    }
    this.#helloCount++;
    // Clients of every release accept updated hellos.
    this.#acceptsUpdates = hello.takesNews === true || this.#listener.standing === 'client';
    this.#listener.greeted(this, hello);
    if (!this.#isRejected && this.#helloCount === 1) this.#negotiateSignals(hello);
    return !this.#isRejected;
  }

  #negotiateSignals({ takesSignals }: Hello): void {
    this.#takesSignals = takesSignals === true && this.#listener.takesSignals === true;
    if (this.#takesSignals && this.standing === 'server' && this.isOpen) {
      this.expectSignals();
      this.#queue?.open();
    } else {
      this.#removeQueue();
    }
  }

  #fail(reason: string): void {
    this.#closeReason = reason;
    if (this.#reader.incomplete > 0) this.#counters.droppedTruncated++;
    this.#reader.discard();
    this.#parts.discard();
    const canExplain = this.hasReceivedHello && this.isOpen && this.backlog === 0;
    if (!(canExplain && this.#listener.closeWithReason?.(this, reason))) this.#socket.destroy();
  }

  #onClose(): void {
    this.#counters.connectionsClosed++;
    this.#watch?.stop();
    if (this.#reader.incomplete > 0) this.#counters.droppedTruncated++;
    this.#inboxes.close(this.#inbox);
    this.#listener.closed(this, this.#closeReason);
  }
}
