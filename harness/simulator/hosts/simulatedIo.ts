/**
 * # Simulated I/O for one host
 *
 * Supplies at most one packet and a fixed clock reading per step, and records every operation. Sent bytes are framed
 * immediately, so if the host modifies them afterwards, they differ from the frame.
 *
 * A chunked message is serialised twice: immediately, which is the copy that is sent, and chunk by chunk over later
 * steps, as a real server does. The two must be identical, although the host's state has changed in between.
 */

import { joinChunks } from '../../../impl/framework/chunkedTransfer.ts';
import type { Host } from '../../../impl/framework/host.ts';
import type { ChunkedMessage, Io, ReceivedPacket, WakeReason } from '../../../impl/framework/io.ts';
import { joinFrames } from '../../../impl/network/wire/frame.ts';
import type { ObservedIo } from '../../../refinement/framework/hostStep.ts';
import {
  BoundaryViolation,
  HostViolation,
  type StepLocation,
  WireViolation,
} from '../../../refinement/framework/violation.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { MACHINE_STOPPED } from './machine.ts';

/** A chunked message that is still being serialised. */
interface PendingWrite {
  readonly src: EndPoint;
  readonly message: ChunkedMessage;
  /** The complete message, as serialised when it was sent. */
  readonly sent: Uint8Array;
  /** The chunks serialised so far. */
  readonly chunks: Uint8Array[];
}

const STEPS_PER_CHUNK = 50;

export class SimulatedIo implements Io {
  /** The host's I/O operations in this step. */
  operations: ObservedIo[] = [];
  /** The frames that it has sent in this step. */
  frames: Uint8Array[] = [];
  /** Called when the host receives its packet. */
  onReceive: () => void = () => {};
  #lastSent: Uint8Array | undefined;
  #packet: ReceivedPacket | undefined;
  #clock = 0;
  /** The host that takes the step. */
  #host: EndPoint = '';
  readonly #pendingWrites = new Set<PendingWrite>();
  #stepsUntilChunk = STEPS_PER_CHUNK;

  /** Begins a step. */
  begin(packet: ReceivedPacket | undefined, clock: number, host: EndPoint): void {
    this.#host = host;
    this.operations = [];
    this.frames = [];
    this.#lastSent = undefined;
    this.#packet = packet;
    this.#clock = clock;
  }

  /** Whether the packet that woke the host is still queued. */
  get hasQueuedPacket(): boolean {
    return this.#packet !== undefined;
  }

  receive(): ReceivedPacket | undefined {
    const packet = this.#packet;
    this.#packet = undefined;
    if (packet === undefined) this.operations.push({ type: 'timeout' });
    else {
      this.operations.push({ type: 'receive', src: packet.src, bytes: packet.bytes });
      this.onReceive();
    }
    return packet;
  }

  readClock(): number {
    this.operations.push({ type: 'clock', now: this.#clock });
    return this.#clock;
  }

  send(dst: EndPoint, bytes: Uint8Array): void {
    this.operations.push({ type: 'send', dst, bytes });
    const { frames } = this;
    // A broadcast sends the same array repeatedly, so its frame is reused.
    frames.push(bytes === this.#lastSent ? (frames.at(-1) as Uint8Array) : frameOf(bytes));
    this.#lastSent = bytes;
  }

  sendChunked(dst: EndPoint, begin: () => ChunkedMessage): void {
    const now = begin();
    const later = begin();
    const sent = joinChunks(now);
    if (sent === undefined) return;
    this.send(dst, sent);
    this.#pendingWrites.add({ src: this.#host, message: later, sent, chunks: [] });
  }

  /** True if a chunked message is still being serialised. */
  get isWriting(): boolean {
    return this.#pendingWrites.size > 0;
  }

  /** Called at the start of a step. Writes the next chunks every `STEPS_PER_CHUNK` steps. */
  writeInStep(step: number): void {
    if (--this.#stepsUntilChunk > 0) return;
    this.#stepsUntilChunk = STEPS_PER_CHUNK;
    this.#writeNextChunks(step);
  }

  /** Writes all remaining chunks. */
  finishWriting(step: number): void {
    while (this.isWriting) this.#writeNextChunks(step);
  }

  /** Writes the next chunk of each pending message, and checks the messages that are complete. */
  #writeNextChunks(step: number): void {
    for (const pending of this.#pendingWrites) {
      const { src: host, message, sent, chunks } = pending;
      const { done, value } = message.chunks.next();
      if (!done) {
        chunks.push(value);
        continue;
      }
      this.#pendingWrites.delete(pending);
      const written = Buffer.concat([message.header() ?? new Uint8Array(0), ...chunks]);
      if (written.equals(sent)) continue;
      const failed = 'a message in pieces is that of the step in which it was sent';
      const difference = { path: 'the bytes', expected: sent, actual: written };
      throw new WireViolation({ host, step, action: 'sends a chunk' }, { failed }, difference);
    }
  }
}

/** Frames a message for a stream. */
export function frameOf(bytes: Uint8Array): Uint8Array {
  const parts = joinFrames([bytes]);
  const [first] = parts;
  // A frame that shares its bytes with the message would change with it.
  return parts.length === 1 && first ? first : Buffer.concat(parts);
}

/**
 * Runs one step of a host and returns the name of its action. Throws a B1 violation if the step throws, or if it does
 * not receive the packet that woke the host, unless the host was busy and no longer is.
 */
export function takeStep(
  impl: Host,
  io: SimulatedIo,
  packet: ReceivedPacket | undefined,
  context: StepContext,
): string {
  io.begin(packet, context.clock, context.host);
  if (io.isWriting) io.writeInStep(context.step);
  const wasBusy = impl.isBusy;
  const action = runStep(impl, io, packet === undefined ? 'deadline' : 'packet', context);
  if (!io.hasQueuedPacket || (wasBusy && !impl.isBusy)) return action;
  const failed = 'a host that is woken by a packet receives it';
  throw new HostViolation(locationOf(context, action), { failed });
}

/** The location of a step, and the host's clock reading. */
export interface StepContext extends Omit<StepLocation, 'action'> {
  readonly clock: number;
  /** True if the host is notified of a shutdown in this step. */
  readonly isToStop?: boolean;
}

const locationOf = ({ host, step }: StepContext, action: string): StepLocation => ({
  host,
  step,
  action,
});

function runStep(impl: Host, io: SimulatedIo, wake: WakeReason, context: StepContext): string {
  try {
    return (context.isToStop ? impl.scheduling?.leave?.(io) : undefined) ?? impl.step(io, wake);
  } catch (error) {
    if (error === MACHINE_STOPPED) throw error;
    const violation = findViolation(error);
    if (violation !== undefined) throw violation;
    const because = [{ failed: String(error) }];
    throw new HostViolation(locationOf(context, 'throws'), {
      failed: 'a step ends without an exception',
      because,
    });
  }
}

/** Returns the first violation in an error's chain of causes. */
function findViolation(error: unknown): BoundaryViolation | undefined {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (cause instanceof BoundaryViolation) return cause;
  }
  return undefined;
}
