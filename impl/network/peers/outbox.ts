/**
 * # The outbox of a peer
 *
 * Collects the messages to one peer, so that a flush writes them together. Those that are flushed while a server has no
 * connection wait here for one.
 */
import type { PeerConnection } from '../connection/connection.ts';
import { FRAME_OVERHEAD, type TransportCounters } from '../transportLimits.ts';
import type { PeerTransfers } from './peerTransfers.ts';

interface WaitingMessage {
  readonly bytes: Uint8Array;
  readonly queuedAt: number;
  /** Attempts to connect that have failed while it waited. */
  tries: number;
}

export class Outbox {
  readonly #counters: TransportCounters;
  /** Added since the last flush. */
  #unflushed: Uint8Array[] = [];
  /** Flushed while there was no connection. */
  #waiting: WaitingMessage[] = [];
  #bytes = 0;

  constructor(counters: TransportCounters) {
    this.#counters = counters;
  }

  /** The size of all messages but long ones, including frame overhead. */
  get bytes(): number {
    return this.#bytes;
  }

  /** True if messages wait for a connection. */
  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** Returns true for the first message since the last flush. */
  add(message: Uint8Array): boolean {
    this.#bytes += message.length + FRAME_OVERHEAD;
    return this.#unflushed.push(message) === 1;
  }

  /** Like {@link add}, but the message does not count towards {@link bytes}. */
  addLong(message: Uint8Array): boolean {
    return this.#unflushed.push(message) === 1;
  }

  /** Removes the long messages, and begins their transfers. */
  beginLong(transfers: PeerTransfers): void {
    const messages = this.#unflushed;
    this.#unflushed = [];
    for (const message of messages) {
      if (transfers.accepts(message)) transfers.sendLong(message);
      else this.#unflushed.push(message);
    }
  }

  /** Writes all messages, except that it drops those that began to wait before `oldest`. */
  writeTo(connection: PeerConnection, oldest = Number.NEGATIVE_INFINITY): void {
    if (this.#waiting.length > 0) {
      const fresh = this.#waiting.filter(({ queuedAt }) => queuedAt >= oldest);
      this.#counters.droppedAfterRetries += this.#waiting.length - fresh.length;
      connection.write(fresh.map(({ bytes }) => bytes));
      this.#waiting = [];
    }
    if (this.#unflushed.length > 0) connection.write(this.#unflushed);
    this.#unflushed = [];
    this.#bytes = 0;
  }

  /** Lets the unflushed messages wait for a connection. */
  keep(): void {
    const queuedAt = performance.now();
    for (const bytes of this.#unflushed) this.#waiting.push({ bytes, queuedAt, tries: 0 });
    this.#unflushed = [];
  }

  /** Drops the unflushed messages, because the peer cannot be dialled. */
  drop(): void {
    this.#counters.droppedUnroutable += this.#unflushed.length;
    this.#unflushed = [];
    this.#bytes = 0;
  }

  /** Counts a failed attempt to connect, and drops the messages that have waited through `maxTries` of them. */
  onDialFailed(maxTries: number): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const message of waiting) {
      if (++message.tries < maxTries) {
        this.#waiting.push(message);
      } else {
        this.#counters.droppedAfterRetries++;
        this.#bytes -= message.bytes.length + FRAME_OVERHEAD;
      }
    }
  }
}
