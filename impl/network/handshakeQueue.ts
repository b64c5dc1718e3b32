/**
 * # The queue of incoming TLS handshakes
 *
 * A handshake blocks the event loop for 3 to 10 ms. A hundred at once would delay requests, heartbeats and the renewal
 * of locks by a second. So a process starts them one at a time, on all its ports, and pauses between them until the
 * event loop has been idle for a while.
 *
 * A connection joins the queue with its first bytes, so silent ones delay no others. Each port limits its own pending
 * connections, which bounds the queue.
 */
import type { Socket } from 'node:net';
import { GAUGES, ProcessLocal } from '../framework/probes.ts';

/** This many handshakes start without a pause in any second. A server that has restarted needs its peers at once. */
const BURST = { handshakes: 4, periodMs: 1000 };

/** A pause ends when the loop has been idle this many times as long as it was busy, since the last handshake began. */
const IDLE_FACTOR = 2;

/** The longest interval between two handshakes. A server under full load is never idle, but must admit clients. */
const MAX_INTERVAL_MS = 50;

/** The intervals shrink so that no connection waits longer than this. After 3 s its client would dial a second time. */
const MAX_WAIT_MS = 2500;

/** Far more than the first message of TLS. */
const MAX_BUFFERED_BYTES = 16 * 1024;

/** How long the event loop has been idle and busy in total, in milliseconds. */
interface LoopTimes {
  readonly idle: number;
  readonly active: number;
}

export class HandshakeQueue {
  readonly #loopTimes: () => LoopTimes;
  /** When each handshake was added, oldest first. */
  readonly #waiting = new Map<() => void, number>();
  /** When the latest handshakes began, oldest first. */
  readonly #startedAt = Array<number>(BURST.handshakes).fill(Number.NEGATIVE_INFINITY);
  #lastStart: LoopTimes = { idle: 0, active: 0 };
  #isScheduled = false;

  constructor(loopTimes: () => LoopTimes = () => performance.eventLoopUtilization()) {
    this.#loopTimes = loopTimes;
    GAUGES.emit(() => ({ 'queued handshakes': this.#waiting.size }));
  }

  /** Calls `start` in its turn. */
  add(start: () => void): void {
    this.#waiting.set(start, performance.now());
    if (!this.#isScheduled) this.#advance();
  }

  remove(start: () => void): void {
    this.#waiting.delete(start);
  }

  readonly #advance = (): void => {
    this.#isScheduled = this.#waiting.size > 0;
    if (!this.#isScheduled) return;
    const pauseMs = this.#remainingPauseMs();
    if (pauseMs >= 1) {
      setTimeout(this.#advance, pauseMs);
      return;
    }
    setImmediate(this.#advance); // Even without a pause, the loop first serves its other sockets.
    this.#startOldest();
  };

  #remainingPauseMs(): number {
    const now = performance.now();
    if (this.#startedAt.some((at) => at <= now - BURST.periodMs)) return 0;
    const { idle, active } = this.#loopTimes();
    const idleMs = idle - this.#lastStart.idle;
    const busyMs = active - this.#lastStart.active;
    const elapsedMs = idleMs + busyMs;
    const startedAt = now - elapsedMs;
    const intervalMs = [...this.#waiting.values()].reduce(
      (ms, addedAt, index) => Math.min(ms, (addedAt + MAX_WAIT_MS - startedAt) / (index + 1)),
      MAX_INTERVAL_MS,
    );
    return Math.min(IDLE_FACTOR * busyMs - idleMs, intervalMs - elapsedMs);
  }

  #startOldest(): void {
    const [start] = this.#waiting.keys();
    if (start === undefined) return;
    this.#waiting.delete(start);
    this.#startedAt.shift();
    this.#startedAt.push(performance.now());
    this.#lastStart = this.#loopTimes();
    start();
  }
}

const QUEUE = new ProcessLocal(() => new HandshakeQueue());

/**
 * Calls `startTls` when an accepted socket has received data and it is its turn, unless it closes before. The data is
 * then still unread.
 */
export function queueHandshake(socket: Socket, startTls: () => void): void {
  const queue = QUEUE.value;
  const chunks: Buffer[] = [];
  const onData = (chunk: Buffer): void => {
    chunks.push(chunk);
    if (socket.bytesRead > MAX_BUFFERED_BYTES) socket.pause();
    if (chunks.length === 1) queue.add(start);
  };
  // A peer that has stopped sending cannot finish a handshake.
  const onEnd = (): void => void socket.destroy();
  const start = (): void => {
    if (socket.destroyed) return;
    socket.off('data', onData).off('end', onEnd).pause();
    socket.unshift(Buffer.concat(chunks.splice(0)));
    startTls();
  };
  socket.on('data', onData).once('end', onEnd);
  socket.once('close', () => queue.remove(start));
}
