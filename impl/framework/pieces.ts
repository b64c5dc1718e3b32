/**
 * # Messages in pieces
 *
 * A long message would take long to write, stop all others on its way, and have to begin again when
 * its connection breaks. Servers that both know how send it in pieces instead, each in a frame of
 * its own, with other messages in between. The receiver confirms each piece; the sender writes a
 * further one when not much is unconfirmed, and after a connection broke it goes on with what was
 * not confirmed. The host gets the message when it is whole.
 *
 * As with greetings, the frames begin with a mark that no message begins with:
 *
 *     mark (7 bytes), kind, the transfer's number (8), the piece's place or how many have come (8)
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { ChunkedMessage, Io, ReceivedPacket } from './io.ts';
import { nonce } from './nonce.ts';

/** Sends a message in pieces, or as a whole where the world takes no pieces. */
export function sendInPieces(
  io: Omit<Io, 'readClock'>,
  dst: EndPoint,
  begin: () => ChunkedMessage,
): void {
  if (io.sendInPieces !== undefined) {
    io.sendInPieces(dst, begin);
    return;
  }
  const whole = joinPieces(begin());
  if (whole !== undefined) io.send(dst, whole);
}

/** The whole message; nothing if it cannot be sent. */
export function joinPieces(message: ChunkedMessage): Uint8Array | undefined {
  const { pieces } = message;
  const rest: Uint8Array[] = [];
  for (let next = pieces.next(); !next.done; next = pieces.next()) rest.push(next.value);
  const first = message.header();
  return first && Buffer.concat([first, ...rest]);
}

/**
 * A piece; the header, which comes last; a confirmation; and that the transfer is given up. A long message
 * that is whole already has a beginning and an end of its own; see `impl/network/longMessage.ts`.
 */
export type PieceKind = 'piece' | 'header' | 'confirm' | 'cancel' | 'begin' | 'end';

export interface PieceFrame {
  readonly kind: PieceKind;
  readonly transfer: bigint;
  /** The place of a piece, or how many have come. */
  readonly place: number;
  readonly bytes: Uint8Array;
}

const MARK = new TextEncoder().encode('Pieces:');
const KINDS: readonly PieceKind[] = ['piece', 'header', 'confirm', 'cancel', 'begin', 'end'];
const HEADER = MARK.length + 17;

/** Whether a frame belongs to a message in pieces; messages do not begin like one. */
export function isPieceFrame(frame: Uint8Array): boolean {
  if (frame[0] !== MARK[0]) return false; // The answer for every message.
  return frame.length >= HEADER && MARK.every((byte, index) => frame[index] === byte);
}

/** What a frame has before the bytes that it carries. */
export function pieceHeader(kind: PieceKind, transfer: bigint, place: number): Uint8Array {
  const header = Buffer.allocUnsafe(HEADER);
  header.set(MARK);
  header[MARK.length] = KINDS.indexOf(kind);
  header.writeBigUInt64BE(transfer, MARK.length + 1);
  header.writeBigUInt64BE(BigInt(place), MARK.length + 9);
  return header;
}

/** The frame of these bytes, which come in parts. */
export const encodePiece = (
  kind: PieceKind,
  transfer: bigint,
  place: number,
  parts: readonly Uint8Array[] = [],
): Uint8Array => Buffer.concat([pieceHeader(kind, transfer, place), ...parts]);

/** What a frame that {@link isPieceFrame} says; nothing if it is of a kind that is unknown here. */
export function decodePiece(frame: Uint8Array): PieceFrame | undefined {
  const kind = KINDS[frame[MARK.length] as number];
  const { buffer, byteOffset } = frame;
  const view = new DataView(buffer, byteOffset);
  const place = Number(view.getBigUint64(MARK.length + 9));
  const transfer = view.getBigUint64(MARK.length + 1);
  return kind && { kind, transfer, place, bytes: frame.subarray(HEADER) };
}

/**
 * How much is unconfirmed, in bytes. Other messages wait behind it, so it grows from the first to the second
 * only while the transfer gets faster by that, and frames do not have to wait for long themselves.
 */
const WINDOW = [512 * 1024, 16 * 1024 * 1024] as const;

/** From which change on a transfer has become faster, or slower. */
const CHANGE = 1.25;

/** How much longer a frame may take than the fastest did before less is on its way, in milliseconds. */
const LATE_MS = 20;

/** How much goes into one frame, of one piece or of several short ones; in bytes. */
const IN_FRAME = 64 * 1024;

/** For how long pieces are written or read in one go, in milliseconds; then other work has its turn. */
const TURN_MS = 1;

/** A message of which nothing was confirmed for so long is given up, in milliseconds. */
const STALLED_MS = 30_000;

/** What carries frames in their order, as long as it lasts. */
export interface Channel {
  /** Writes frames, each of these parts. */
  writeFrames(frames: readonly (readonly Uint8Array[])[]): void;
}

/** A frame of a transfer. One of the kind `cancel` gives it up. */
export interface TransferFrame {
  readonly kind: PieceKind;
  readonly parts: readonly Uint8Array[];
  readonly isLast?: boolean;
}

/** What is sent, a frame after the other. */
export interface Transfer {
  /** The next frame, asked for when there is room for it; nothing if it is not known yet. */
  next(): TransferFrame | undefined;
  /** The receiver has all frames that were asked for. */
  arrived?(): void;
  /** No more is asked for. */
  end(): void;
}

/**
 * Sending messages in pieces. One message at a time to each server. A piece is asked for when there is room for it
 * and everything else that was due has had its turn, so the host goes on working while a large message is sent.
 */
export class PieceSender {
  /** The connection that is to be used now. */
  readonly #channel: () => Channel | undefined;
  #sent: Transfer | undefined;
  #transfer = 0n;
  /** Frames that have been written and not confirmed, and how many bytes they have. */
  #unconfirmed: (readonly Uint8Array[])[] = [];
  #bytes = 0;
  #confirmed = 0;
  #window: number = WINDOW[0];
  /** When each of them was written, how long the latest took that was confirmed, and the fastest. */
  #writtenAt: number[] = [];
  #tookMs = 0;
  #leastMs = Number.POSITIVE_INFINITY;
  /** How many bytes were confirmed since when, and how many a millisecond before that. */
  #moved = 0;
  #movedSince = 0;
  #rate = 0;
  #isComplete = false;
  #isGivenUp = false;
  /** The connection over which all that is unconfirmed was written. */
  #used: Channel | undefined;
  /** Whether it has asked for a turn to write. */
  #isInLine = false;
  /** Calls back when all others have had their turn. */
  readonly #afterOthers: (write: () => void) => void;
  readonly #now: () => number;
  #stalled: NodeJS.Timeout | undefined;

  constructor(
    channel: () => Channel | undefined,
    afterOthers: (write: () => void) => void = setImmediate,
    now = () => performance.now(),
  ) {
    this.#channel = channel;
    this.#afterOthers = afterOthers;
    this.#now = now;
  }

  /** Whether a message is on its way. */
  get isBusy(): boolean {
    return this.#sent !== undefined;
  }

  /** Sends a message, if none is on its way. */
  send(message: ChunkedMessage): void {
    this.begin(new PiecesOfMessage(message));
  }

  begin(sent: Transfer): void {
    this.#sent = sent;
    this.#transfer = nonce();
    this.#stalled = setTimeout(() => this.end(), STALLED_MS).unref();
    this.#window = WINDOW[0];
    this.#moved = 0;
    this.#movedSince = this.#now();
    this.#rate = 0;
    this.resume();
  }

  /** The receiver has answered. */
  hear({ kind, transfer, place }: PieceFrame): void {
    if (!this.isBusy || transfer !== this.#transfer) return;
    if (kind === 'cancel') {
      this.end();
      return;
    }
    const news = place - this.#confirmed;
    if (!(news > 0 && news <= this.#unconfirmed.length)) return;
    const before = this.#bytes;
    for (const frame of this.#unconfirmed.splice(0, news)) this.#bytes -= lengthOf(frame);
    this.#confirmed = place;
    this.#tookMs = this.#now() - (this.#writtenAt.splice(0, news).at(-1) ?? 0);
    this.#leastMs = Math.min(this.#leastMs, this.#tookMs);
    this.#moved += before - this.#bytes;
    if (this.#moved >= this.#window) this.#adaptWindow();
    this.#stalled?.refresh();
    if (this.#unconfirmed.length === 0) this.#sent?.arrived?.();
    if (this.#isComplete && this.#unconfirmed.length === 0) this.end();
    else this.resume();
  }

  /** Goes on: there is room, or another connection. */
  resume(): void {
    if (!this.isBusy || this.#isInLine) return;
    this.#isInLine = true;
    this.#afterOthers(this.#write);
  }

  /** Has the receiver forget what has come of the message, too. */
  cancel(): void {
    this.#channel()?.writeFrames([[pieceHeader('cancel', this.#transfer, 0)]]);
    this.end();
  }

  /** Forgets the message, sent or not. */
  end(): void {
    clearTimeout(this.#stalled);
    const sent = this.#sent;
    this.#sent = undefined;
    this.#unconfirmed = [];
    this.#writtenAt = [];
    this.#bytes = 0;
    this.#confirmed = 0;
    this.#isComplete = false;
    this.#isGivenUp = false;
    this.#used = undefined;
    sent?.end();
  }

  /** All that was unconfirmed at one moment has been confirmed. */
  #adaptWindow(): void {
    const now = this.#now();
    const rate = this.#moved / (now - this.#movedSince);
    const isLate = this.#tookMs > this.#leastMs + LATE_MS;
    if (isLate || CHANGE * rate < this.#rate) this.#window = Math.max(this.#window / 2, WINDOW[0]);
    else if (rate > CHANGE * this.#rate) this.#window = Math.min(2 * this.#window, WINDOW[1]);
    this.#rate = rate;
    this.#moved = 0;
    this.#movedSince = now;
  }

  readonly #write = (): void => {
    this.#isInLine = false;
    const channel = this.isBusy ? this.#channel() : undefined;
    if (channel === undefined) return;
    if (channel !== this.#used) {
      this.#used = channel;
      channel.writeFrames(this.#unconfirmed);
    }
    const frames = this.#nextFrames();
    if (frames.length > 0) channel.writeFrames(frames);
    if (this.#isGivenUp) this.end();
  };

  /** As many as there is room for and may be made in one go. */
  #nextFrames(): readonly (readonly Uint8Array[])[] {
    const frames: (readonly Uint8Array[])[] = [];
    const end = this.#now() + TURN_MS;
    while (!this.#isComplete && this.#bytes < this.#window) {
      const next = this.#sent?.next();
      if (next === undefined) break;
      const place = this.#confirmed + this.#unconfirmed.length;
      const frame = [pieceHeader(next.kind, this.#transfer, place), ...next.parts];
      frames.push(frame);
      this.#isGivenUp = next.kind === 'cancel';
      if (this.#isGivenUp) break;
      this.#isComplete = next.isLast === true;
      this.#unconfirmed.push(frame);
      this.#writtenAt.push(this.#now());
      this.#bytes += lengthOf(frame);
      if (this.#now() < end) continue;
      this.resume();
      break;
    }
    return frames;
  }
}

const lengthOf = (frame: readonly Uint8Array[]): number =>
  frame.reduce((sum, { length }) => sum + length, 0);

/** A message that is written while it is sent. */
class PiecesOfMessage implements Transfer {
  readonly #message: ChunkedMessage;
  /** What did not fit into the frame any more that a piece began in. */
  #rest: Uint8Array | undefined;
  #isWritten = false;

  constructor(message: ChunkedMessage) {
    this.#message = message;
  }

  next(): TransferFrame {
    const parts = this.#nextParts();
    if (parts.length > 0) return { kind: 'piece', parts };
    this.#isWritten = true;
    const header = this.#message.header();
    if (header === undefined) return { kind: 'cancel', parts };
    return { kind: 'header', parts: [header], isLast: true };
  }

  end(): void {
    if (!this.#isWritten) this.#message.pieces.return?.();
  }

  /** What the next frame has; nothing if there are no more pieces. */
  #nextParts(): readonly Uint8Array[] {
    const parts: Uint8Array[] = [];
    for (let room = IN_FRAME; room > 0; ) {
      const next = this.#rest ?? this.#nextPiece();
      if (next === undefined) break;
      this.#rest = next.length > room ? next.subarray(room) : undefined;
      parts.push(next.subarray(0, room));
      room -= next.length;
    }
    return parts;
  }

  #nextPiece(): Uint8Array | undefined {
    const next = this.#message.pieces.next();
    return next.done ? undefined : next.value;
  }
}

/** After how long without a piece a message is no longer taken to be arriving, in milliseconds. */
const SILENT_MS = 5000;

/** After how long it is forgotten, in milliseconds: longer than its sender tries to go on. */
const FORGOTTEN_MS = 60_000;

interface Arriving {
  readonly src: EndPoint;
  readonly transfer: bigint;
  readonly pieces: Uint8Array[];
  bytes: number;
  at: number;
  /** Whether all pieces have come. */
  isWhole: boolean;
}

/**
 * Receiving messages in pieces. One message at a time from all servers together, so that memory holds one that is not
 * whole at most. The one that was begun last counts; the sender of the other is told to give it up.
 *
 * When all pieces have come, there may be seconds of work before the host can receive the message. It is done a
 * little at a time, and the host goes on meanwhile.
 */
export class PieceReceiver {
  /** The longest message that is taken, in bytes. */
  readonly #longest: number;
  readonly #now: () => number;
  /** Calls back when all others have had their turn. */
  readonly #afterOthers: (work: () => void) => void;
  #arriving: Arriving | undefined;
  #forgetting: NodeJS.Timeout | undefined;
  /** Work to be done before a message is delivered, in steps. */
  prepare: (packet: ReceivedPacket) => Iterator<unknown> | undefined = () => undefined;
  deliver: (packet: ReceivedPacket) => void = () => {};

  constructor(
    longest: number,
    afterOthers: (work: () => void) => void = setImmediate,
    now = () => performance.now(),
  ) {
    this.#longest = longest;
    this.#afterOthers = afterOthers;
    this.#now = now;
  }

  /** Whether a message is arriving, or being prepared. */
  get isReceiving(): boolean {
    const arriving = this.#arriving;
    return arriving !== undefined && (arriving.isWhole || this.#now() - arriving.at < SILENT_MS);
  }

  /** Forgets what has come of a message. Its sender is told with the next piece. */
  forget(): void {
    clearTimeout(this.#forgetting);
    this.#arriving = undefined;
  }

  /** Takes a piece, a header, or the word that no more will come. Gives what the sender is told. */
  take(src: EndPoint, { kind, transfer, place, bytes }: PieceFrame): Uint8Array | undefined {
    const isKnown = this.#arriving?.transfer === transfer && this.#arriving.src === src;
    if (kind === 'cancel') {
      if (isKnown) this.forget();
      return undefined;
    }
    if (!isKnown && place === 0) {
      this.forget();
      this.#forgetting = setTimeout(() => this.forget(), FORGOTTEN_MS).unref();
      this.#arriving = { src, transfer, pieces: [], bytes: 0, at: 0, isWhole: false };
    }
    const arriving = isKnown || place === 0 ? this.#arriving : undefined;
    if (arriving === undefined) return encodePiece('cancel', transfer, 0);
    const { pieces } = arriving;
    // Whatever was confirmed, and is sent again over another connection, is known.
    if (place === pieces.length && !arriving.isWhole) {
      arriving.bytes += bytes.length;
      if (arriving.bytes > this.#longest) {
        this.forget();
        return encodePiece('cancel', transfer, 0);
      }
      pieces.push(bytes);
      if (kind === 'header') this.#finish(arriving);
    }
    arriving.at = this.#now();
    if (!arriving.isWhole) this.#forgetting?.refresh();
    return encodePiece('confirm', transfer, pieces.length);
  }

  /** All pieces have come. */
  #finish(arriving: Arriving): void {
    arriving.isWhole = true;
    clearTimeout(this.#forgetting);
    const steps = this.#stepsFor(arriving);
    const work = (): void => {
      const end = this.#now() + TURN_MS;
      while (this.#arriving === arriving) {
        if (steps.next().done || this.#now() < end) continue;
        this.#afterOthers(work);
        return;
      }
    };
    this.#afterOthers(work);
  }

  /** Puts a message together, has it prepared, and delivers it. */
  *#stepsFor({ src, pieces, bytes: length }: Arriving): Generator<void> {
    const bytes = Buffer.allocUnsafeSlow(length);
    const header = pieces.at(-1) ?? NOTHING;
    bytes.set(header);
    let at = header.length;
    for (let place = 0; place < pieces.length - 1; place++) {
      const piece = pieces[place] ?? NOTHING;
      bytes.set(piece, at);
      at += piece.length;
      pieces[place] = NOTHING;
      yield;
    }
    const packet = { src, bytes };
    const preparing = this.prepare(packet);
    while (preparing?.next().done === false) yield;
    this.forget();
    this.deliver(packet);
  }
}

const NOTHING = new Uint8Array(0);
