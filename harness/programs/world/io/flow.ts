/**
 * # One direction of a connection, over links with a bandwidth
 *
 * Each machine has one full-duplex link, which its connections share. A segment occupies the sender's egress and the
 * receiver's ingress, and each serves its queue in order. As with congestion control, a connection keeps only a few
 * segments in these queues. The rest waits in its send buffer, and delays only that connection.
 */
import type { ProgramWorld, WorldMachine } from '../core/simProgram.ts';

const KIB = 1024;

/** A segment has the bytes that the slower link carries in this time, like a burst of TCP segmentation offload. */
const SEGMENT_MS = 16;
const MIN_SEGMENT_BYTES = 1_448;
const MAX_SEGMENT_BYTES = 64 * KIB;
const MAX_QUEUED_SEGMENTS = 3;

/** Linux tunes a send buffer within about this range. */
const MIN_BUFFER_BYTES = 85 * KIB;
const MAX_BUFFER_BYTES = 4_096 * KIB;
/** Linux wakes a writer when this share of the buffer is free. */
const WRITABLE_SHARE = 1 / 3;

interface Segment {
  readonly bytes: number;
  onTransmitted(): void;
}

const clamp = (value: number, min: number, max: number): number =>
  Math.floor(Math.min(Math.max(value, min), max));

export class Flow {
  readonly #world: ProgramWorld;
  readonly #from: WorldMachine;
  readonly #to: WorldMachine;
  /** The segments that wait in the send buffer, and those in the links' queues. */
  #waiting: Segment[] = [];
  #queued: Segment[] = [];
  /** Bytes that the kernel has accepted, and that have not reached the peer's kernel. */
  unacknowledged = 0;

  constructor(world: ProgramWorld, from: WorldMachine, to: WorldMachine) {
    this.#world = world;
    this.#from = from;
    this.#to = to;
  }

  get #bytesPerMs(): number {
    return Math.min(this.#from.link.bytesPerMs, this.#to.link.bytesPerMs);
  }

  get #bufferBytes(): number {
    const ms = this.#world.config.sendBufferMs ?? 0;
    return clamp(this.#bytesPerMs * ms, MIN_BUFFER_BYTES, MAX_BUFFER_BYTES);
  }

  get segmentBytes(): number {
    return clamp(this.#bytesPerMs * SEGMENT_MS, MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES);
  }

  get freeBytes(): number {
    return Math.max(0, this.#bufferBytes - this.unacknowledged);
  }

  get isWritable(): boolean {
    return this.freeBytes >= this.#bufferBytes * WRITABLE_SHARE;
  }

  /** Calls back, in order, when a segment has passed both links. */
  send(bytes: number, onTransmitted: () => void): void {
    this.#waiting.push({ bytes, onTransmitted });
    this.#fillQueues();
  }

  /** Discards the segments that have not been transmitted. */
  clear(): void {
    this.#waiting = [];
    this.#queued = [];
  }

  #fillQueues(): void {
    const { time } = this.#world;
    const { link: sender } = this.#from;
    const { link: receiver } = this.#to;
    for (const segment of this.#waiting.splice(0, MAX_QUEUED_SEGMENTS - this.#queued.length)) {
      const { bytes } = segment;
      sender.egressFreeAt = Math.max(sender.egressFreeAt, time) + bytes / sender.bytesPerMs;
      receiver.ingressFreeAt = Math.max(receiver.ingressFreeAt, time) + bytes / receiver.bytesPerMs;
      const doneAt = Math.max(sender.egressFreeAt, receiver.ingressFreeAt);
      this.#queued.push(segment);
      this.#world.runAfter(doneAt - time, () => this.#complete(segment));
    }
  }

  #complete(segment: Segment): void {
    // A segment that was cleared has the index -1.
    const done = this.#queued.splice(0, this.#queued.indexOf(segment) + 1);
    for (const { onTransmitted } of done) onTransmitted();
    this.#fillQueues();
  }
}
