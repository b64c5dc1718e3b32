/**
 * # The queue of incoming TLS handshakes
 *
 * A handshake blocks the event loop for 3 to 10 ms. A hundred at once would delay requests, heartbeats and the renewal
 * of locks by a second. So a process starts them one at a time, on all its ports, and serves its other sockets
 * between any two. It does not pause between them: that would cap the rate at which a busy server admits clients.
 *
 * A connection joins the queue with its first bytes, so silent ones delay no others. Each port limits its own pending
 * connections, which bounds the queue.
 */
import type { Socket } from 'node:net';
import { GAUGES, ProcessLocal } from '../../framework/probes.ts';

/** Far more than the first message of TLS. */
const MAX_BUFFERED_BYTES = 16 * 1024;

export class HandshakeQueue {
  /** Oldest first. */
  readonly #waiting = new Set<() => void>();
  #isScheduled = false;

  constructor() {
    GAUGES.emit(() => ({ 'queued handshakes': this.#waiting.size }));
  }

  /** Calls `start` in its turn. */
  add(start: () => void): void {
    this.#waiting.add(start);
    if (!this.#isScheduled) this.#startOldest();
  }

  remove(start: () => void): void {
    this.#waiting.delete(start);
  }

  readonly #startOldest = (): void => {
    const [start] = this.#waiting;
    this.#isScheduled = start !== undefined;
    if (start === undefined) return;
    this.#waiting.delete(start);
    setImmediate(this.#startOldest);
    start();
  };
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
