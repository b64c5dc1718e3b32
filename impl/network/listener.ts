/**
 * # The listener
 *
 * Accepts connections where a server should listen and opens them side by side: a silent peer keeps
 * nobody waiting. How many may be in the middle of their handshake is bounded; when one more comes,
 * the oldest has to go, for a peer in good faith needs only milliseconds.
 */
import { once } from 'node:events';
import { createServer, isIP, type Server, type Socket } from 'node:net';
import { TransientUsageError, UsageError } from '../commandLine/usageError.ts';
import { hostAndPort } from '../identity/hostAddress.ts';
import {
  bindingTo,
  listenAddresses,
  mayPass,
  outerAddress,
  type Routes,
} from './listenAddresses.ts';
import type { Opened, Opening, OpeningListener } from './opening.ts';
import type { TransportLimits } from './transportLimits.ts';

/**
 * After how long it is seen again whether there are more addresses to listen on, in milliseconds: when all
 * machines of a site start at once, names and addresses come late.
 */
const LOOK_AGAIN_MS = 5000;

/** Where to listen: a name or an address, and a port. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Where one server of a service listens. */
export interface ListenerPlace extends Address {
  /** Where the others are. */
  readonly others: readonly Address[];
  /** The system's, unless this says otherwise. */
  readonly routes?: Routes;
}

/** Who wants to know what comes in. */
export interface ListenerOwner extends OpeningListener {
  /** Starts the handshake on an accepted connection. */
  accept(socket: Socket, listener: OpeningListener): Opening;
  /** A connection could not be accepted, for want of resources. */
  exhausted(error: Error): void;
}

export class Listener {
  /** By their addresses. */
  readonly #servers = new Map<string, Server>();
  readonly #place: ListenerPlace;
  readonly #limits: TransportLimits;
  readonly #owner: ListenerOwner;
  readonly #warn: (line: string) => void;
  #warned: string | undefined;
  #next: NodeJS.Timeout | undefined;
  /** Oldest first. */
  readonly #openings = new Set<Opening>();
  #closing = false;

  private constructor(
    place: ListenerPlace,
    limits: TransportLimits,
    owner: ListenerOwner,
    warn: (line: string) => void,
  ) {
    this.#place = place;
    this.#limits = limits;
    this.#owner = owner;
    this.#warn = warn;
  }

  /**
   * Listens where the others look for the server, and warns if they may not find it. Throws a
   * {@link UsageError} if it cannot, which is a {@link TransientUsageError} if it may be able to later.
   */
  static async open(
    place: ListenerPlace,
    limits: TransportLimits,
    owner: ListenerOwner,
    warn: (line: string) => void = () => {},
  ): Promise<Listener> {
    const listener = new Listener(place, limits, owner, warn);
    try {
      await listener.#listen();
    } catch (error) {
      await listener.close();
      throw error;
    }
    return listener;
  }

  /** The same on all addresses. */
  get port(): number {
    const [first] = this.#servers.values();
    const address = first?.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  /** Stops listening, and refuses those whose handshake is not complete. */
  async close(): Promise<void> {
    this.#closing = true;
    clearTimeout(this.#next);
    const servers = [...this.#servers.values()];
    const closed = servers.map((server) => new Promise((done) => server.close(done)));
    for (const opening of this.#openings) {
      opening.fail('brokenHandshake', 'the transport is closed');
    }
    await Promise.all(closed);
  }

  /** Listens on all addresses that there are now. Those that the machine does not have yet may come later. */
  async #listen(): Promise<void> {
    const { host, others, routes } = this.#place;
    const { addresses, warning, mayGrow } = await listenAddresses(host, others, routes);
    let problem: Error | undefined;
    for (const address of addresses) {
      if (this.#servers.has(address)) continue;
      try {
        await this.#listenOn(address);
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        const why = await explain(error as NodeJS.ErrnoException, this.#place, address);
        const text = `Cannot listen on ${hostAndPort(this.#place)}: ${why}`;
        problem = mayPass(code) ? new TransientUsageError(text) : new UsageError(text);
        if (!isMissing(code)) throw problem;
      }
    }
    if (this.#servers.size === 0 && problem !== undefined) throw problem;
    if (warning !== undefined) this.#warnOnce(warning);
    if ((problem !== undefined || mayGrow) && !this.#closing) this.#lookAgain();
  }

  #lookAgain(): void {
    this.#next = setTimeout(() => {
      this.#listen().catch((error: Error) => {
        if (this.#closing) return;
        this.#warnOnce(`WARNING - Others may not reach this server yet. ${error.message}`);
        this.#lookAgain();
      });
    }, LOOK_AGAIN_MS).unref();
  }

  #warnOnce(line: string): void {
    if (line !== this.#warned) this.#warn(line);
    this.#warned = line;
  }

  async #listenOn(address: string): Promise<void> {
    const server = createServer((socket) => this.#accept(socket));
    server.listen({ host: bindingTo(address), port: this.port || this.#place.port });
    await once(server, 'listening');
    server.on('error', (error) => this.#owner.exhausted(error));
    this.#servers.set(address, server);
    if (this.#closing) server.close();
  }

  #accept(socket: Socket): void {
    const [oldest] = this.#openings;
    if (oldest && this.#openings.size >= this.#limits.openings) {
      oldest.fail('crowdedOut', 'too many others had not said who they are either');
    }
    const opening = this.#owner.accept(socket, {
      opened: (connection: Opened) => {
        this.#openings.delete(opening);
        this.#owner.opened(connection);
      },
      failed: (failure) => {
        this.#openings.delete(opening);
        if (!this.#closing) this.#owner.failed(failure);
      },
    });
    this.#openings.add(opening);
  }
}

/** Whether the machine lacks the address, or addresses of its family. */
const isMissing = (code: string | undefined): boolean =>
  code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT';

async function explain(
  error: NodeJS.ErrnoException,
  { host, others, routes }: ListenerPlace,
  address: string,
): Promise<string> {
  switch (error.code) {
    case 'EADDRINUSE':
      return 'the port is in use; end the program that uses it, or give another with port=';
    case 'EADDRNOTAVAIL': {
      // In many clouds a machine does not have the public address that its name leads to.
      const here = await outerAddress(others, routes);
      const what =
        isIP(host) > 0
          ? 'the address is not one of this machine'
          : `the name leads to ${address}, which is not an address of this machine`;
      const such = here === undefined ? '' : `, such as addr=${here}`;
      return `${what}; give one that is with addr=${such}`;
    }
    case 'EACCES':
      return 'this user may not use that port; give one above 1023 with port=';
    default:
      return error.message;
  }
}
