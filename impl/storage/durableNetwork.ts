/**
 * # The network of a durable host
 *
 * Wraps the network so that a packet is delivered only once its record is on disk. Between the host's turns, it writes
 * snapshots in small chunks.
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import { sendChunked } from '../framework/chunkedTransfer.ts';
import type { DurableHost } from '../framework/durable.ts';
import type { HostNetwork } from '../framework/hostRunner.ts';
import type { ChunkedMessage, ReceivedPacket } from '../framework/io.ts';
import { Limit } from '../framework/probes.ts';
import type { DurableStore } from './durableStore.ts';
import { WriteAheadQueue } from './writeAhead.ts';

/** How much of a snapshot is written at a time. */
const SNAPSHOT_WRITE_BYTES = new Limit(256 * 1024, {
  name: 'snapshotWriteBytes',
  scope: 'disk',
  small: [20, 100, 1_000],
  goal: 'a snapshot is written between steps',
});

/** After each snapshot flush, the disk is left to the log for this multiple of the flush time, up to a maximum. */
const PAUSE_FACTOR = 2;
const MAX_PAUSE_MS = 100;

/** Records log writes in the host's trace. */
export interface WriteTrace {
  noteWrite(batch: number, packets: readonly ReceivedPacket[]): void;
}

export class DurableNetwork implements HostNetwork {
  readonly #network: HostNetwork;
  readonly #store: DurableStore;
  readonly #queue: WriteAheadQueue;
  #failure: Error | undefined;
  #lastSnapshotWriteAt = 0;
  #timer: NodeJS.Timeout | undefined;
  onWaiting: () => void = () => {};

  /** `trace` is notified before each batch is written, with its number and packets. */
  constructor(network: HostNetwork, host: DurableHost, store: DurableStore, trace?: WriteTrace) {
    this.#network = network;
    this.#store = store;
    this.#queue = new WriteAheadQueue(host, store);
    if (trace !== undefined) {
      this.#queue.onWrite = (packets) => trace.noteWrite(store.position + 1, packets);
    }
    this.#queue.onReady = () => this.onWaiting();
    network.onWaiting = () => this.onWaiting();
    store.onFailure = (error) => {
      this.#failure = error;
      this.onWaiting();
    };
    store.onWork = () => {
      const pause = PAUSE_FACTOR * (performance.now() - this.#lastSnapshotWriteAt);
      this.#scheduleSnapshotWrite(Math.max(Math.min(pause, MAX_PAUSE_MS), store.snapshotSlackMs));
    };
  }

  /**
   * The number of packets ready for the host: positive if any arrived packet need not wait. Throws if the disk has
   * failed, so that the host takes no further step and sends no more.
   */
  get waiting(): number {
    if (this.#failure !== undefined) throw this.#failure;
    this.#fillQueue();
    return this.#queue.ready;
  }

  receive(): ReceivedPacket | undefined {
    return this.#queue.shift();
  }

  send(dst: EndPoint, bytes: Uint8Array): void {
    this.#network.send(dst, bytes);
  }

  sendChunked(dst: EndPoint, begin: () => ChunkedMessage): void {
    sendChunked(this.#network, dst, begin);
  }

  flush(): void {
    if (this.#failure !== undefined) throw this.#failure;
    this.#network.flush();
    this.#fillQueue(); // Pick up packets that the host sent to itself.
    this.#queue.write();
  }

  /** Flushes the network but starts no batch, so that the host can find the store quiet between batches. */
  flushEarly(): void {
    if (this.#failure !== undefined) throw this.#failure;
    this.#network.flush();
  }

  /** Stops writing the snapshot. */
  close(): void {
    this.#store.onWork = () => {};
    clearTimeout(this.#timer);
  }

  /** Queues packets until one is ready. The rest stay in the network, which applies back-pressure to their senders. */
  #fillQueue(): void {
    while (this.#queue.ready === 0 && this.#network.waiting > 0 && !this.#queue.isFull) {
      const packet = this.#network.receive();
      if (packet !== undefined) this.#queue.push(packet);
    }
  }

  #scheduleSnapshotWrite(pause: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#lastSnapshotWriteAt = performance.now();
      const hasMore = this.#store.writeSnapshot(SNAPSHOT_WRITE_BYTES.value);
      if (SNAPSHOT_WRITE_BYTES.hitIf(hasMore)) this.#scheduleSnapshotWrite(0);
    }, pause);
  }
}
