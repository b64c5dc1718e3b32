/**
 * # Simulated connections whose messages arrive in virtual time
 *
 * One client's connections with the servers of a service. The test says when they break and when they
 * are full.
 */
import type { TransferProgress } from '../../impl/network/socketWriter.ts';
import { type HelloOf, SimulatedConnections } from '../simulation/connections.ts';
import type { Random } from '../simulation/random.ts';
import type { VirtualTimers } from '../simulation/virtualTimers.ts';

export interface Timing {
  readonly timers: VirtualTimers;
  readonly random: Random;
  /** How long a message takes at most, in milliseconds. */
  readonly delay: number;
}

/** What servers do about the messages of the client. */
interface Servers {
  readonly names: readonly string[];
  /** How many of them the client knows at first, if not all. */
  readonly founders?: number;
  readonly greetingOf?: HelloOf;
  /** A message is handed to the connection with a server. */
  sent(server: number, message: Uint8Array): void;
  arrived(server: number, message: Uint8Array): void;
}

const SAYS_NOTHING: HelloOf = () => undefined;

export class TimedConnections extends SimulatedConnections {
  /** How often the client asked for a new connection in place of another. */
  renewals = 0;
  readonly #timing: Timing;
  readonly #servers: Servers;
  readonly #full = new Set<number>();
  readonly #movements: TransferProgress[] = [];
  /** When the latest message arrives at each server, and from it. */
  readonly #arrivals = new Map<string, number>();

  constructor(timing: Timing, servers: Servers) {
    super(servers.names, servers.founders, servers.greetingOf ?? SAYS_NOTHING);
    this.#timing = timing;
    this.#servers = servers;
  }

  override send(server: number, message: Uint8Array): boolean {
    if (!this.open.includes(server)) {
      throw new Error('nothing can be sent where there is no connection');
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

  /** What the client has sent still arrives. */
  override close(): void {
    this.listener = undefined;
  }

  /** Whether there is no room on a connection. */
  fill(server: number, isFull: boolean): void {
    const isDrained = this.#full.delete(server) && !isFull && this.open.includes(server);
    if (isFull) this.#full.add(server);
    if (isDrained) this.listener?.drained(server);
  }

  /** Bytes of a long message move now on the connection with this server. */
  move(server: number): void {
    this.#movements[server] = { at: this.#timing.timers.now(), msPerByte: 0 };
  }

  /** Sends the client any bytes at all, which arrive at once. */
  babble(server: number, message: Uint8Array): void {
    if (this.open.includes(server)) this.listener?.received(server, message);
  }

  /** Sends the client a message; `arrives` is called before the client gets it. */
  answer(server: number, message: Uint8Array, arrives = (): void => {}): void {
    this.#deliver(server, 'from', () => {
      arrives();
      this.listener?.received(server, message);
    });
  }

  /** Has a message arrive a little later than the one before it, unless the connection breaks. */
  #deliver(server: number, way: 'to' | 'from', arrive: () => void): void {
    const { timers, random, delay } = this.#timing;
    const now = timers.now();
    const at = Math.max(this.#arrivals.get(`${way} ${server}`) ?? 0, now + random.below(delay + 1));
    this.#arrivals.set(`${way} ${server}`, at);
    const connection = this.generationOf(server);
    timers.after(at - now, () => {
      if (connection !== undefined && this.generationOf(server) === connection) arrive();
    });
  }
}
