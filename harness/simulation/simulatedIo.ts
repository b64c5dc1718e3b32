/**
 * # One host's simulated world
 *
 * It hands out one packet at most, tells the time that it is told, and writes everything down. What
 * is sent becomes a frame at once: if the host touches the bytes afterwards, the two differ.
 *
 * A message in pieces is written twice: at once, which is what is sent, and piece by piece some steps
 * later, as the network of a server does it. By then the host's state has changed, and both must be the
 * same.
 */

import type {
  ChunkedMessage,
  Host,
  Io,
  ReceivedPacket,
  WakeReason,
} from '../../impl/framework/io.ts';
import { joinPieces } from '../../impl/framework/pieces.ts';
import { joinFrames } from '../../impl/network/frame.ts';
import type { ObservedIo } from '../../refinement/framework/hostStep.ts';
import {
  BoundaryViolation,
  HostViolation,
  type StepLocation,
  WireViolation,
} from '../../refinement/framework/violation.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { STOPS } from './machine.ts';

/** A message in pieces that is being written. */
interface Unfinished {
  readonly src: EndPoint;
  readonly message: ChunkedMessage;
  /** The whole message as it was when it was sent. */
  readonly sent: Uint8Array;
  /** What has been written of it. */
  readonly pieces: Uint8Array[];
}

/** The number of steps between two pieces of a message. */
const STEPS_PER_PIECE = 50;

export class SimulatedIo implements Io {
  /** What the host has done in this step. */
  done: ObservedIo[] = [];
  /** What it has sent in this step, as it travels on a stream. */
  frames: Uint8Array[] = [];
  /** Called when the host receives its packet. */
  onReceive: () => void = () => {};
  #latest: Uint8Array | undefined;
  #packet: ReceivedPacket | undefined;
  #clock = 0;
  /** The host that takes the step. */
  #host: EndPoint = '';
  readonly #unfinished = new Set<Unfinished>();
  #stepsUntilPiece = STEPS_PER_PIECE;

  /** Begins a step. */
  begin(packet: ReceivedPacket | undefined, clock: number, host: EndPoint): void {
    this.#host = host;
    this.done = [];
    this.frames = [];
    this.#latest = undefined;
    this.#packet = packet;
    this.#clock = clock;
  }

  /** Whether the packet that woke the host is still queued. */
  get waiting(): boolean {
    return this.#packet !== undefined;
  }

  receive(): ReceivedPacket | undefined {
    const packet = this.#packet;
    this.#packet = undefined;
    if (packet === undefined) this.done.push({ type: 'timeout' });
    else {
      this.done.push({ type: 'receive', src: packet.src, bytes: packet.bytes });
      this.onReceive();
    }
    return packet;
  }

  readClock(): number {
    this.done.push({ type: 'clock', now: this.#clock });
    return this.#clock;
  }

  send(dst: EndPoint, bytes: Uint8Array): void {
    this.done.push({ type: 'send', dst, bytes });
    const { frames } = this;
    // What goes to many is one array of bytes.
    frames.push(bytes === this.#latest ? (frames.at(-1) as Uint8Array) : frameOf(bytes));
    this.#latest = bytes;
  }

  sendInPieces(dst: EndPoint, begin: () => ChunkedMessage): void {
    const [now, later] = [begin(), begin()];
    const sent = joinPieces(now);
    if (sent === undefined) return;
    this.send(dst, sent);
    this.#unfinished.add({ src: this.#host, message: later, sent, pieces: [] });
  }

  /** Whether a message in pieces is still being written. */
  get isWriting(): boolean {
    return this.#unfinished.size > 0;
  }

  /** A step begins: now and then a further piece is written. */
  writeInStep(step: number): void {
    if (--this.#stepsUntilPiece > 0) return;
    this.#stepsUntilPiece = STEPS_PER_PIECE;
    this.#writeFurther(step);
  }

  /** Writes all messages to their ends. */
  finishWriting(step: number): void {
    while (this.isWriting) this.#writeFurther(step);
  }

  /** Writes a further piece of each message that is being written, and checks what is whole. */
  #writeFurther(step: number): void {
    for (const unfinished of this.#unfinished) {
      const { src: host, message, sent, pieces } = unfinished;
      const { done, value } = message.pieces.next();
      if (!done) {
        pieces.push(value);
        continue;
      }
      this.#unfinished.delete(unfinished);
      const written = Buffer.concat([message.header() ?? new Uint8Array(0), ...pieces]);
      if (written.equals(sent)) continue;
      const failed = 'a message in pieces is that of the step in which it was sent';
      const found = { path: 'the bytes', expected: sent, actual: written };
      throw new WireViolation({ host, step, action: 'sends a piece' }, { failed }, found);
    }
  }
}

/** A message as it travels on a stream. */
export function frameOf(bytes: Uint8Array): Uint8Array {
  const pieces = joinFrames([bytes]);
  const [first] = pieces;
  // A frame that shares its bytes with the message would change with it.
  return pieces.length === 1 && first ? first : Buffer.concat(pieces);
}

/**
 * Lets a host take one step; gives the name of its action. Refused (B1) is a step that throws, and one
 * that does not receive the packet that woke the host, unless the host was busy and no longer is.
 */
export function takeStep(
  impl: Host,
  io: SimulatedIo,
  packet: ReceivedPacket | undefined,
  place: StepPlace,
): string {
  io.begin(packet, place.clock, place.host);
  if (io.isWriting) io.writeInStep(place.step);
  const wasBusy = impl.isBusy;
  const action = stepOf(impl, io, packet === undefined ? 'deadline' : 'packet', place);
  if (!io.waiting || (wasBusy && !impl.isBusy)) return action;
  const failed = 'a host that is woken by a packet receives it';
  throw new HostViolation(placeOf(place, action), { failed });
}

/** Where a step is taken, and what the clock of the host reads. */
export interface StepPlace extends Omit<StepLocation, 'action'> {
  readonly clock: number;
  /** Whether the host is told that it will stop. */
  readonly isToStop?: boolean;
}

const placeOf = ({ host, step }: StepPlace, action: string): StepLocation => ({
  host,
  step,
  action,
});

function stepOf(impl: Host, io: SimulatedIo, wake: WakeReason, place: StepPlace): string {
  try {
    return (place.isToStop ? impl.leave?.(io) : undefined) ?? impl.step(io, wake);
  } catch (error) {
    if (error === STOPS) throw error;
    const refusal = refusalBehind(error);
    if (refusal !== undefined) throw refusal;
    const because = [{ failed: String(error) }];
    throw new HostViolation(placeOf(place, 'breaks down'), {
      failed: 'a step ends without an exception',
      because,
    });
  }
}

/** The refusal that an error is, or that caused it. */
function refusalBehind(error: unknown): BoundaryViolation | undefined {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (cause instanceof BoundaryViolation) return cause;
  }
  return undefined;
}
