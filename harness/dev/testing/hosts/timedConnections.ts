/**
 * # Simulated connections whose messages arrive in virtual time
 *
 * One client's connections to the servers of a service. The test controls when they break and when their send buffers
 * are full.
 */
import type { TransferProgress } from '../../../../impl/network/flow/socketWriter.ts';
import { type HelloOf, SimulatedConnections } from '../../../simulator/clients/connections.ts';
import type { VirtualTimers } from '../../../simulator/clients/virtualTimers.ts';
import type { Random } from '../../../simulator/random.ts';

export interface Timing {
  readonly timers: VirtualTimers;
  readonly random: Random;
  /** The maximum message delay, in milliseconds. */
  readonly delay: number;
}

/** The server side of the connections. */
interface ServerHooks {
  readonly names: readonly string[];
  /** The number of servers that the client initially knows. Defaults to all. */
  readonly founders?: number;
  readonly helloOf?: HelloOf;
  /** Called when the client writes a message to a connection. */
  sent(server: number, message: Uint8Array): void;
  arrived(server: number, message: Uint8Array): void;
}

const NO_HELLO: HelloOf = () => undefined;

export class TimedConnections extends SimulatedConnections {
  /** The number of times that the client has requested a reconnect. */
  renewals = 0;
  readonly #timing: Timing;
  readonly #servers: ServerHooks;
  readonly #full = new Set<number>();
  readonly #movements: TransferProgress[] = [];
  /** The arrival time of the latest message to and from each server. */
  readonly #arrivals = new Map<string, number>();

  constructor(timing: Timing, servers: ServerHooks) {
    super(servers.names, servers.founders, servers.helloOf ?? NO_HELLO);
    this.#timing = timing;
    this.#servers = servers;
  }

  override send(server: number, message: Uint8Array): boolean {
    if (!this.open.includes(server)) {
      throw new Error('cannot send: the server is not connected');
    }
    this.#servers.sent(server, message);
    this.#deliver(server, 'to', () => this.#servers.arrived(server, message));
    return !this.#full.has(server);
  }

  override renew(server: number): void {
    this.renewals++;
    this.#timing.timers.after(0, () => {
      if (!this.open.includes(server)) return;
      this.disconnect(server);
      this.connect(server);
    });
  }

  movement(server: number): TransferProgress | undefined {
    return this.#movements[server];
  }

  /** Messages that the client has already sent still arrive. */
  override close(): void {
    this.listener = undefined;
  }

  /** Marks a connection's send buffer as full or drained. */
  setFull(server: number, isFull: boolean): void {
    const isDrained = this.#full.delete(server) && !isFull && this.open.includes(server);
    if (isFull) this.#full.add(server);
    if (isDrained) this.listener?.drained(server);
  }

  /** Simulates progress of a long message on the connection to this server. */
  recordProgress(server: number): void {
    this.#movements[server] = { at: this.#timing.timers.now(), msPerByte: 0 };
  }

  /** Delivers arbitrary bytes to the client immediately. */
  inject(server: number, message: Uint8Array): void {
    if (this.open.includes(server)) this.listener?.received(server, message);
  }

  /** Sends the client a message. `onArrival` is called just before the client receives it. */
  reply(server: number, message: Uint8Array, onArrival = (): void => {}): void {
    this.#deliver(server, 'from', () => {
      onArrival();
      this.listener?.received(server, message);
    });
  }

  /** Delivers a message after a random delay and in FIFO order, unless the connection breaks first. */
  #deliver(server: number, direction: 'to' | 'from', arrive: () => void): void {
    const { timers, random, delay } = this.#timing;
    const now = timers.now();
    const arrivalTime = Math.max(
      this.#arrivals.get(`${direction} ${server}`) ?? 0,
      now + random.below(delay + 1),
    );
    this.#arrivals.set(`${direction} ${server}`, arrivalTime);
    const connection = this.generationOf(server);
    timers.after(arrivalTime - now, () => {
      if (connection !== undefined && this.generationOf(server) === connection) arrive();
    });
  }
}
