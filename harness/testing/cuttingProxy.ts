/**
 * # A link that is slow, or breaks
 *
 * Passes the bytes of real connections on to an address. The simulated world has no bandwidth, so what depends on that
 * is tested with this.
 */
import { once } from 'node:events';
import { createServer, connect as dial, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SocketAddress } from '../../impl/network/listener.ts';

/** A connection and its continuation. */
interface Pair {
  readonly dialled: Socket;
  readonly accepted: Socket;
}

export class CuttingProxy {
  /** How many bytes it has carried, both ways. */
  carried = 0;
  readonly #server: Server;
  readonly #target: SocketAddress;
  readonly #pairs = new Set<Pair>();
  #bytesPerSecond = Number.POSITIVE_INFINITY;

  private constructor(server: Server, target: SocketAddress) {
    this.#server = server;
    this.#target = target;
    server.on('connection', (accepted) => this.#accept(accepted));
  }

  /** A link from a port of loopback that the system chooses. */
  static async open(target: SocketAddress): Promise<CuttingProxy> {
    // A peer may have said its last word and still listen.
    const server = createServer({ allowHalfOpen: true });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new CuttingProxy(server, target);
  }

  get port(): number {
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  /** Breaks all connections, and takes new ones. */
  reset(): void {
    for (const { accepted, dialled } of this.#pairs) {
      accepted.resetAndDestroy();
      dialled.resetAndDestroy();
    }
  }

  /** From now on each direction of a connection carries no more. */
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
    this.#carry(accepted, dialled);
    this.#carry(dialled, accepted);
    for (const socket of [accepted, dialled]) {
      socket.setNoDelay(true);
      socket.on('error', () => {}); // It closes, and that is passed on.
      socket.once('close', () => {
        this.#pairs.delete(pair);
        accepted.destroy();
        dialled.destroy();
      });
    }
  }

  #carry(from: Socket, to: Socket): void {
    from.on('data', (chunk) => {
      this.carried += chunk.length;
      const isTaken = !to.writable || to.write(chunk);
      if (isTaken && this.#bytesPerSecond === Number.POSITIVE_INFINITY) return;
      from.pause();
      const paced = sleep((chunk.length * 1000) / this.#bytesPerSecond);
      void Promise.allSettled([paced, isTaken || once(to, 'drain')]).then(() => from.resume());
    });
    from.on('end', () => to.end());
  }
}
