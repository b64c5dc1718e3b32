/**
 * # The queue of incoming TLS handshakes
 *
 * A handshake blocks the event loop for 3 to 10 ms. A hundred at once would delay requests, heartbeats and the renewal
 * of locks by a second. So a process starts them one at a time, on all its ports, and serves its other sockets
 * between any two.
 *
 * That is not enough on a machine that is short of processors: a request needs several turns of each server's loop, and
 * every turn would contain handshakes. So the queue measures these turns, and pauses within a burst if they are slow.
 * Pauses only spread a burst. They must not cap the rate at which a server admits clients, so they end for a connection
 * that arrives alone, and for a burst too large to spread.
 *
 * A connection joins the queue with its first bytes, so silent ones delay no others. Each port limits its own pending
 * connections, which bounds the queue.
 */
import type { Socket } from 'node:net';
import { GAUGES, ProcessLocal } from '../../framework/probes.ts';

/** Far more than the first message of TLS. */
const MAX_BUFFERED_BYTES = 16 * 1024;

/** The interval between two handshakes is a multiple of the delay that exceeds the tolerance. */
const INTERVAL_FACTOR = 2;
const TOLERATED_DELAY_MS = 2;

/** The share of the measured delay that remains after each handshake. */
const DELAY_DECAY = 0.9;

/** Together these keep a wait below the 3 s after which a client dials again. */
const MAX_INTERVAL_MS = 25;
const MAX_BURST = 110;

/** A connection that arrives this long after the last arrival or handshake is not part of a burst. */
const BURST_GAP_MS = 5;

export class HandshakeQueue {
  /** Oldest first. */
  readonly #waiting = new Set<() => void>();
  #isScheduled = false;
  #pauseTimer: NodeJS.Timeout | undefined;
  /** The longest recent turn of the loop that started a handshake. */
  #delayMs = 0;
  #nextStartAt = 0;
  /** The time of the last arrival, or the end of the last turn that started a handshake. */
  #activeAt = 0;
  /** True from when more than `MAX_BURST` handshakes wait, until none does. */
  #isOverloaded = false;

  constructor() {
    GAUGES.emit(() => ({ 'queued handshakes': this.#waiting.size }));
  }

  /** Calls `start` in its turn, from an immediate. */
  add(start: () => void): void {
    const now = performance.now();
    if (now - this.#activeAt > BURST_GAP_MS) this.#nextStartAt = now;
    this.#activeAt = now;
    this.#waiting.add(start);
    this.#isOverloaded ||= this.#waiting.size > MAX_BURST;
    this.#schedule();
  }

  remove(start: () => void): void {
    this.#waiting.delete(start);
  }

  readonly #schedule = (): void => {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    clearTimeout(this.#pauseTimer);
    setImmediate(this.#startOldest);
  };

  readonly #startOldest = (): void => {
    const [start] = this.#waiting;
    const now = performance.now();
    const pauseMs = this.#isOverloaded ? 0 : this.#nextStartAt - now;
    this.#isScheduled = start !== undefined && pauseMs < 1;
    if (start === undefined) {
      this.#isOverloaded = false;
    } else if (pauseMs >= 1) {
      this.#pauseTimer = setTimeout(this.#schedule, pauseMs);
    } else {
      this.#waiting.delete(start);
      setImmediate(() => this.#endTurn(now));
      start();
    }
  };

  #endTurn(startedAt: number): void {
    this.#activeAt = performance.now();
    const turnMs = Math.min(this.#activeAt - startedAt, MAX_INTERVAL_MS);
    this.#delayMs = Math.max(turnMs, DELAY_DECAY * this.#delayMs);
    const intervalMs = INTERVAL_FACTOR * (this.#delayMs - TOLERATED_DELAY_MS);
    this.#nextStartAt = startedAt + Math.min(intervalMs, MAX_INTERVAL_MS);
    this.#startOldest();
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
    // The socket is polled once more before its turn. Its peer may have left while it was in the kernel's backlog.
    if (chunks.length === 1) setImmediate(() => socket.destroyed || queue.add(start));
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
