/**
 * # The network of a durable host
 *
 * What the runner of a durable host takes for the network: packets come once what the host must
 * remember of them is on disk. Between the host's turns it writes whole states, in small pieces.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { sendChunked } from '../framework/chunkedTransfer.ts';
import type { DurableHost } from '../framework/durable.ts';
import type { HostNetwork } from '../framework/hostRunner.ts';
import type { ChunkedMessage, ReceivedPacket } from '../framework/io.ts';
import type { DurableStore } from './durableStore.ts';
import { WriteAhead } from './writeAhead.ts';

/** How much of a whole state is written at once. */
const PIECES_BYTES = 256 * 1024;

/**
 * After each flush of a whole state the disk is left to the records for this many times as long as
 * the flush took, but not for longer than that, in milliseconds.
 */
const PAUSE = 2;
const LONGEST_PAUSE = 100;

/** What records the steps of the host. */
export interface WriteTrace {
  noteWrite(batch: number, packets: readonly ReceivedPacket[]): void;
}

export class DurableNetwork implements HostNetwork {
  readonly #network: HostNetwork;
  readonly #store: DurableStore;
  readonly #queue: WriteAhead;
  #failure: Error | undefined;
  /** When pieces of a whole state were last written, and when the next will be. */
  #wrotePieces = 0;
  #timer: NodeJS.Timeout | undefined;
  onWaiting: () => void = () => {};

  /** `trace` is told which packets' records are about to be written, and as which batch. */
  constructor(network: HostNetwork, host: DurableHost, store: DurableStore, trace?: WriteTrace) {
    this.#network = network;
    this.#store = store;
    this.#queue = new WriteAhead(host, store);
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
      const pause = PAUSE * (performance.now() - this.#wrotePieces);
      this.#writeLater(Math.min(pause, LONGEST_PAUSE));
    };
  }

  /**
   * How many packets the host may receive; some, if any has arrived that need not wait. Throws if the
   * disk has failed: then the host takes no further step, and nothing more is sent.
   */
  get waiting(): number {
    if (this.#failure !== undefined) throw this.#failure;
    this.#take();
    return this.#queue.ready;
  }

  receive(): ReceivedPacket | undefined {
    return this.#queue.shift();
  }

  send(dst: EndPoint, bytes: Uint8Array): void {
    this.#network.send(dst, bytes);
  }

  sendInPieces(dst: EndPoint, begin: () => ChunkedMessage): void {
    sendChunked(this.#network, dst, begin);
  }

  flush(): void {
    if (this.#failure !== undefined) throw this.#failure;
    this.#network.flush();
    this.#take(); // What the host has sent itself.
    this.#queue.write();
  }

  /** Writes nothing: between two batches the host may find the store quiet. */
  flushEarly(): void {
    if (this.#failure !== undefined) throw this.#failure;
    this.#network.flush();
  }

  /** Writes nothing more of a whole state. */
  close(): void {
    this.#store.onWork = () => {};
    clearTimeout(this.#timer);
  }

  /** Takes packets until the host may receive one. The others stay where their senders are held up. */
  #take(): void {
    while (this.#queue.ready === 0 && this.#network.waiting > 0 && !this.#queue.isFull) {
      const packet = this.#network.receive();
      if (packet !== undefined) this.#queue.push(packet);
    }
  }

  #writeLater(pause: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#wrotePieces = performance.now();
      if (this.#store.work(PIECES_BYTES)) this.#writeLater(0);
    }, pause);
  }
}
