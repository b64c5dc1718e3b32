/**
 * # A TCP proxy that throttles or resets connections
 *
 * Forwards real connections to an address. The simulator does not model bandwidth, so behaviour that depends on it is
 * tested through this proxy.
 */
import { once } from 'node:events';
import { createServer, connect as dial, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SocketAddress } from '../../../impl/network/listenAddresses.ts';

/** An incoming connection and the matching connection to the target. */
interface SocketPair {
  readonly dialled: Socket;
  readonly accepted: Socket;
}

export class FaultyProxy {
  /** Counts both directions. */
  bytesForwarded = 0;
  readonly #server: Server;
  readonly #target: SocketAddress;
  readonly #pairs = new Set<SocketPair>();
  #bytesPerSecond = Number.POSITIVE_INFINITY;

  private constructor(server: Server, target: SocketAddress) {
    this.#server = server;
    this.#target = target;
    server.on('connection', (accepted) => this.#accept(accepted));
  }

  /** Listens on an ephemeral loopback port. */
  static async open(target: SocketAddress): Promise<FaultyProxy> {
    // A peer may have closed its sending side and still be reading.
    const server = createServer({ allowHalfOpen: true });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new FaultyProxy(server, target);
  }

  get port(): number {
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  /** Resets all open connections. New ones are still accepted. */
  reset(): void {
    for (const { accepted, dialled } of this.#pairs) {
      accepted.resetAndDestroy();
      dialled.resetAndDestroy();
    }
  }

  /** Limits the bandwidth of each connection, in each direction. */
  limit(bytesPerSecond: number): void {
    this.#bytesPerSecond = bytesPerSecond;
  }

  close(): void {
    this.#server.close();
    this.reset();
  }

  #accept(accepted: Socket): void {
    const dialled = dial({ ...this.#target, allowHalfOpen: true });
    const pair = { accepted, dialled };
    this.#pairs.add(pair);
    this.#forward(accepted, dialled);
    this.#forward(dialled, accepted);
    for (const socket of [accepted, dialled]) {
      socket.setNoDelay(true);
      socket.on('error', () => {}); // A 'close' event follows, which closes both sockets.
      socket.once('close', () => {
        this.#pairs.delete(pair);
        accepted.destroy();
        dialled.destroy();
      });
    }
  }

  #forward(from: Socket, to: Socket): void {
    from.on('data', (chunk) => {
      this.bytesForwarded += chunk.length;
      const canWriteMore = !to.writable || to.write(chunk);
      if (canWriteMore && this.#bytesPerSecond === Number.POSITIVE_INFINITY) return;
      from.pause();
      const delay = sleep((chunk.length * 1000) / this.#bytesPerSecond);
      void Promise.allSettled([delay, canWriteMore || once(to, 'drain')]).then(() => from.resume());
    });
    from.on('end', () => to.end());
  }
}
