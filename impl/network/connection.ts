/**
 * # A connection
 *
 * A socket whose peer is known. Frames that arrive go to an inbox; when that is full, the
 * connection stops reading until the host has emptied it, so that the peer has to wait. Frames go
 * out as one write for all that is sent at once. Greetings and pieces are no messages: the
 * connection's owner gets them.
 */
import type { Socket } from 'node:net';
import { type ChunkFrame, decodeChunk, isChunkFrame } from '../framework/chunkedTransfer.ts';
import { endGently } from './farewell.ts';
import type { FrameReader } from './frame.ts';
import { GreetingReader, type Hello, isGreeting } from './hello.ts';
import type { Inbox, Inboxes, InboxOwner, Standing } from './inboxes.ts';
import type { Opened } from './opening.ts';
import { isRelayFrame } from './relay.ts';
import { SocketWriter } from './socketWriter.ts';
import type { TransportCounters, TransportLimits } from './transportLimits.ts';

/** How many greetings may come over one connection, and in how many milliseconds. */
const GREETINGS = 32;
const GREETINGS_MS = 1000;

/** Who wants to know what becomes of a connection. */
export interface ConnectionListener {
  /** What the peer is to the service. */
  readonly standing: Standing;
  /** The peer has sent something. */
  heard(): void;
  /** The peer has told about itself, or has news. */
  greeted(connection: Connection, greeting: Hello): void;
  /** The peer's first frame was a message, and no greeting. */
  omittedGreeting(): void;
  /** A piece of a message, or an answer to one, has come. */
  hearPiece(connection: Connection, piece: ChunkFrame): void;
  /** Messages have come; gives those that the host is to receive. */
  hearMessages(connection: Connection, messages: readonly Uint8Array[]): readonly Uint8Array[];
  /** A frame with relayed messages has come. */
  hearRelayed(frame: Uint8Array): void;
  /** The socket is gone. `trouble` says what the peer did wrong, if it did. */
  closed(connection: Connection, trouble: string | undefined): void;
}

export class Connection implements InboxOwner {
  /** When it was opened, by `performance.now()`. */
  readonly openedAt = performance.now();
  readonly #socket: Socket;
  readonly #reader: FrameReader;
  readonly #writer: SocketWriter;
  readonly #inboxes: Inboxes;
  readonly #inbox: Inbox;
  readonly #counters: TransportCounters;
  readonly #listener: ConnectionListener;
  /** What one chunk brought: the same array again and again, for most chunks bring one frame. */
  readonly #frames: Uint8Array[] = [];
  readonly #greetings = new GreetingReader();
  /** How many greetings have come, and how many of them since when. */
  #greeted = 0;
  #greetedLately = 0;
  #greetedSince = 0;
  /** Whether the peer may be greeted again. */
  #takesNews = false;
  /** The greeting that was sent last. */
  #told: readonly Uint8Array[] | undefined;
  /** Whether a frame has come. */
  #hasBegun = false;
  #isRefused = false;
  /** How many messages have been written. */
  #written = 0;
  #isPaused = false;
  #isHeld = false;
  #trouble: string | undefined;

  constructor(
    opened: Opened,
    inboxes: Inboxes,
    counters: TransportCounters,
    listener: ConnectionListener,
  ) {
    this.#socket = opened.socket;
    this.#reader = opened.reader;
    this.#writer = new SocketWriter(opened.socket, () => performance.now());
    this.#inboxes = inboxes;
    this.#inbox = inboxes.open(opened.peer, listener.standing, this);
    this.#counters = counters;
    this.#listener = listener;
    counters.connectionsOpened++;
    // Whatever the error, the socket closes, and that is what counts.
    opened.socket.on('error', () => {});
    opened.socket.once('close', () => this.#onClose());
  }

  /** Starts to read. Whoever owns the connection must be ready for what comes, answers included. */
  start(): void {
    this.#socket.on('data', (chunk: Uint8Array) => {
      if (this.#isRefused) return;
      this.#listener.heard();
      this.#reader.feed(chunk);
      this.#deliver();
    });
    this.#deliver(); // What came together with the handshake.
  }

  /** Whether something written now has a chance to arrive. */
  get isOpen(): boolean {
    return this.#writer.isOpen;
  }

  /** The bytes that have been written and not yet been taken by the system. */
  get backlog(): number {
    return this.#writer.backlog;
  }

  /** When the system last took a piece of a long message. */
  get movedAt(): number {
    return this.#writer.movement.at;
  }

  /** Whether what the peer sends is read, and does not wait for room. */
  get isReading(): boolean {
    return !this.#isPaused && !this.#isHeld;
  }

  /** Whether the peer has sent anything. */
  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /** Whether a peer that understands greetings is at the other end. */
  get isGreeted(): boolean {
    return this.#greeted > 0;
  }

  write(payloads: readonly Uint8Array[]): void {
    this.#counters.framesOut += payloads.length;
    this.#written += payloads.length;
    this.#writer.write(payloads);
  }

  /** Writes frames, each of these parts. */
  writeFrames(frames: readonly (readonly Uint8Array[])[]): void {
    this.#counters.framesOut += frames.length;
    this.#written += frames.length;
    this.#writer.writeInParts(frames);
  }

  /** Writes a frame that is no message. */
  tell(frame: Uint8Array): void {
    this.#writer.write([frame]);
  }

  /** Tells the peer about this program, unless it has been told the same, or takes no news. */
  greet(frames: readonly Uint8Array[]): void {
    if (this.#told === frames || (this.#told !== undefined && !this.#takesNews)) return;
    this.#told = frames;
    this.#writer.write(frames);
  }

  /**
   * Ends the connection once what has been written is with the peer, and passes on nothing more that
   * comes. Gives how many messages have been written, none of which counts as received.
   */
  refuse(limits: TransportLimits, farewell: readonly Uint8Array[] = []): number {
    this.#isRefused = true;
    this.#writer.write(farewell);
    const end = (): void => void this.#socket.end();
    endGently(this.#socket, limits, () => this.#writer.end(end));
    return this.#written;
  }

  drained(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    if (!this.#isHeld) this.#socket.resume();
  }

  /** Nothing more is read until the connection is released, whatever room its inbox has. */
  hold(): void {
    this.#isHeld = true;
    this.#socket.pause();
  }

  release(): void {
    this.#isHeld = false;
    if (!this.#isPaused) this.#socket.resume();
  }

  overdrawn(): void {
    this.#fail('all connections together hold too much, and this peer had to make room');
  }

  /**
   * Ends the connection once what has been written is with the system. A peer that has not sent
   * anything may still be busy with the end of the handshake, which must not fail.
   */
  end(limits: TransportLimits): void {
    if (this.#hasBegun) this.#writer.end();
    else endGently(this.#socket, limits, () => this.#writer.end(() => void this.#socket.end()));
  }

  /** Makes room for a newer connection. */
  retire(limits: TransportLimits): void {
    if (this.#hasBegun) this.destroy();
    else this.end(limits);
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /** Moves the frames that have come to the inbox. */
  #deliver(): void {
    const frames = this.#frames;
    for (let frame = this.#reader.next(); frame; frame = this.#reader.next()) {
      if (isChunkFrame(frame) && this.isGreeted) this.#hearPiece(frame);
      else if (isRelayFrame(frame) && this.#listener.standing === 'server') {
        this.#listener.hearRelayed(frame);
      } else if (!isGreeting(frame)) frames.push(frame);
      else if (!this.#hearGreeting(frame)) break;
    }
    if (!this.#hasBegun && frames.length > 0) {
      this.#hasBegun = true;
      this.#listener.omittedGreeting();
    }
    const received = frames.length > 0 ? this.#listener.hearMessages(this, frames) : frames;
    this.#inboxes.put(this.#inbox, received, this.#reader.incomplete);
    frames.length = 0;
    if (this.#isRefused) return;
    if (this.#reader.failure !== undefined) {
      this.#counters.droppedOversized++;
      this.#fail(this.#reader.failure);
    } else if (this.#inboxes.isFull(this.#inbox)) {
      this.#isPaused = true;
      this.#socket.pause();
    }
  }

  #hearPiece(frame: Uint8Array): void {
    const piece = decodeChunk(frame);
    if (piece !== undefined) this.#listener.hearPiece(this, piece);
  }

  /** Says whether to go on. */
  #hearGreeting(frame: Uint8Array): boolean {
    this.#hasBegun = true;
    const greeting = this.#greetings.read(frame);
    if (greeting === undefined) return true;
    const now = performance.now();
    if (now - this.#greetedSince >= GREETINGS_MS) {
      this.#greetedSince = now;
      this.#greetedLately = 0;
    }
    if (++this.#greetedLately > GREETINGS) {
      this.#fail('it greets too often');
      return false;
    }
    this.#greeted++;
    // Clients have always taken news.
    this.#takesNews = greeting.takesNews === true || this.#listener.standing === 'client';
    this.#listener.greeted(this, greeting);
    return !this.#isRefused;
  }

  #fail(trouble: string): void {
    this.#trouble = trouble;
    this.#socket.destroy();
  }

  #onClose(): void {
    this.#counters.connectionsClosed++;
    if (this.#reader.incomplete > 0) this.#counters.droppedTruncated++;
    this.#inboxes.close(this.#inbox);
    this.#listener.closed(this, this.#trouble);
  }
}
