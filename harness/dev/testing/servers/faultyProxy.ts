/**
 * # A TCP proxy that throttles, delays, holds or resets connections
 *
 * Forwards real connections to an address. The simulator does not model bandwidth, so behaviour that depends on it is
 * tested through this proxy.
 */
import { once } from 'node:events';
import { createServer, connect as dial, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SocketAddress } from '../../../../impl/network/addresses/listenAddresses.ts';

/** An incoming connection and the matching connection to the target. */
interface SocketPair {
  readonly dialled: Socket;
  readonly accepted: Socket;
}

/** The state of a link, which may change at any time. */
export interface LinkConditions {
  /** Like TCP over a link that drops packets, a cut holds data back and closes nothing. */
  isCut(): boolean;
  /** In each direction. */
  delayMs(): number;
}

/** Returns the conditions of a connection, given the first bytes from its client. */
type ConditionsOf = (firstBytes: Buffer) => LinkConditions;

/** How often held data checks whether the cut has ended. */
const CUT_POLL_MS = 20;

export class FaultyProxy {
  /** Counts both directions. */
  bytesForwarded = 0;
  readonly #server: Server;
  #target: SocketAddress;
  readonly #conditionsOf: ConditionsOf | undefined;
  readonly #pairs = new Set<SocketPair>();
  #bytesPerSecond = Number.POSITIVE_INFINITY;

  private constructor(server: Server, target: SocketAddress, conditionsOf?: ConditionsOf) {
    this.#conditionsOf = conditionsOf;
    this.#server = server;
    this.#target = target;
    server.on('connection', (accepted) => this.#accept(accepted));
  }

  /** Listens on an ephemeral loopback port. */
  static async open(
    { host, port }: SocketAddress,
    conditionsOf?: ConditionsOf,
  ): Promise<FaultyProxy> {
    // A peer may have closed its sending side and still be reading.
    const server = createServer({ allowHalfOpen: true });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new FaultyProxy(server, { host, port }, conditionsOf);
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

  /** Forwards new connections to another address. Open ones stay as they are. */
  redirect(target: SocketAddress): void {
    this.#target = target;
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
    const conditionsOf = this.#conditionsOf;
    if (conditionsOf === undefined) {
      this.#forward(accepted, dialled);
      this.#forward(dialled, accepted);
    } else {
      accepted.once('data', (firstBytes: Buffer) => {
        const conditions = conditionsOf(firstBytes);
        accepted.pause().unshift(firstBytes);
        forwardUnder(conditions, accepted, dialled);
        forwardUnder(conditions, dialled, accepted);
      });
    }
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

/** Forwards data in order, each chunk after the link's delay and once the link is not cut. */
function forwardUnder(conditions: LinkConditions, from: Socket, to: Socket): void {
  let last: Promise<void> = Promise.resolve();
  const later = (action: () => void): void => {
    const due = performance.now() + conditions.delayMs();
    last = last.then(async () => {
      if (due > performance.now()) await sleep(due - performance.now());
      while (conditions.isCut() && !to.destroyed) await sleep(CUT_POLL_MS);
      if (to.writable) action();
    });
  };
  from.on('data', (chunk) => later(() => to.write(chunk)));
  from.on('end', () => later(() => to.end()));
  from.resume();
}
