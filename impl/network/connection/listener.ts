/**
 * # The listener
 *
 * Accepts connections and runs their handshakes concurrently, so a silent peer blocks no others. The number of pending
 * handshakes is bounded. At the limit the oldest is dropped, since a well-behaved peer needs only milliseconds once it
 * has its turn; see handshakeQueue.ts.
 */
import { once } from 'node:events';
import { createServer, isIP, type Server, type Socket } from 'node:net';
import { GAUGES } from '../../framework/probes.ts';
import { hostAndPort } from '../../identity/hostAddress.ts';
import { TransientUsageError, UsageError } from '../../support/usageError.ts';
import {
  bindHost,
  isTransientListenError,
  listenAddresses,
  outboundAddress,
  type Routes,
  type SocketAddress,
} from '../addresses/listenAddresses.ts';
import type { TransportLimits } from '../transportLimits.ts';
import type { Access } from './gate.ts';
import type {
  HandshakeListener,
  IdentifiedSocket,
  PendingConnection,
} from './pendingConnection.ts';

/**
 * Interval between checks for more addresses to listen on. When all machines of a site boot together, names and
 * addresses become available late.
 */
const RETRY_MS = 5000;

/** Where one server of a service listens. */
export interface ListenOptions extends SocketAddress {
  /** Addresses of the other servers. */
  readonly others: readonly SocketAddress[];
  /** Defaults to the operating system's. */
  readonly routes?: Routes;
  readonly access?: Access | undefined;
}

/** Callbacks for incoming connections. */
export interface ListenerOwner extends HandshakeListener {
  /** Starts the handshake on an accepted connection. */
  accept(socket: Socket, listener: HandshakeListener): PendingConnection;
  /** A connection could not be accepted because resources are exhausted. */
  exhausted(error: Error): void;
}

interface ListenFailure {
  readonly error: NodeJS.ErrnoException;
  readonly address: string;
}

export class TcpListener {
  /** Listening sockets, by address. */
  readonly #servers = new Map<string, Server>();
  readonly #options: ListenOptions;
  readonly #limits: TransportLimits;
  readonly #owner: ListenerOwner;
  readonly #warn: (line: string) => void;
  #lastWarning: string | undefined;
  #retryTimer: NodeJS.Timeout | undefined;
  /** Oldest first. */
  readonly #handshakes = new Set<PendingConnection>();
  #closing = false;

  private constructor(
    options: ListenOptions,
    limits: TransportLimits,
    owner: ListenerOwner,
    warn: (line: string) => void,
  ) {
    this.#options = options;
    this.#limits = limits;
    this.#owner = owner;
    this.#warn = warn;
    GAUGES.emit(() => ({ 'unfinished handshakes': this.#handshakes.size }));
  }

  /**
   * Starts listening, and warns if other servers may be unable to reach this one. Throws a {@link UsageError} on
   * failure, or a {@link TransientUsageError} if a retry may succeed.
   */
  static async open(
    options: ListenOptions,
    limits: TransportLimits,
    owner: ListenerOwner,
    warn: (line: string) => void = () => {},
  ): Promise<TcpListener> {
    const listener = new TcpListener(options, limits, owner, warn);
    try {
      await listener.#listen();
    } catch (error) {
      await listener.close();
      throw error;
    }
    return listener;
  }

  /** The port, which is the same on all addresses. */
  get port(): number {
    const [first] = this.#servers.values();
    const address = first?.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  /** Stops listening and aborts pending handshakes. */
  async close(): Promise<void> {
    this.#closing = true;
    clearTimeout(this.#retryTimer);
    const servers = [...this.#servers.values()];
    const closed = servers.map((server) => new Promise((done) => server.close(done)));
    for (const handshake of this.#handshakes) {
      handshake.fail('brokenHandshake', 'the transport is closed');
    }
    await Promise.all(closed);
  }

  /** Listens on all currently available addresses, and schedules a retry for the rest. */
  async #listen(): Promise<void> {
    const { host, others, routes, access } = this.#options;
    const { addresses, warning, mayGrow } = await listenAddresses(host, others, routes);
    for (const address of addresses) access?.checkListenAddress(address);
    let failure: ListenFailure | undefined;
    for (const address of addresses) {
      if (this.#servers.has(address)) continue;
      try {
        await this.#listenOn(address);
      } catch (error) {
        failure = { error: error as NodeJS.ErrnoException, address };
        if (!isAddressUnavailable(failure.error.code)) throw await this.#errorFor(failure);
      }
    }
    if (this.#servers.size === 0 && failure !== undefined) throw await this.#errorFor(failure);
    if (warning !== undefined) this.#warnOnce(warning);
    if ((failure !== undefined || mayGrow) && !this.#closing) this.#scheduleRetry();
  }

  /** May wait for look-ups of the other servers, so call it only for a failure that is reported. */
  async #errorFor({ error, address }: ListenFailure): Promise<Error> {
    const reason = await explainListenError(error, this.#options, address);
    const text = `Cannot listen on ${hostAndPort(this.#options)}: ${reason}`;
    return isTransientListenError(error.code)
      ? new TransientUsageError(text)
      : new UsageError(text);
  }

  #scheduleRetry(): void {
    this.#retryTimer = setTimeout(() => {
      this.#listen().catch((error: Error) => {
        if (this.#closing) return;
        this.#warnOnce(`WARNING - Others may not reach this server yet. ${error.message}`);
        this.#scheduleRetry();
      });
    }, RETRY_MS).unref();
  }

  #warnOnce(line: string): void {
    if (line !== this.#lastWarning) this.#warn(line);
    this.#lastWarning = line;
  }

  async #listenOn(address: string): Promise<void> {
    const server = createServer((socket) => this.#accept(socket));
    server.listen({ host: bindHost(address), port: this.port || this.#options.port });
    await once(server, 'listening');
    server.on('error', (error) => this.#owner.exhausted(error));
    this.#servers.set(address, server);
    if (this.#closing) server.close();
  }

  #accept(socket: Socket): void {
    const [oldest] = this.#handshakes;
    if (oldest && this.#handshakes.size >= this.#limits.openings) {
      oldest.fail(
        'crowdedOut',
        `the limit of ${this.#limits.openings} pending handshakes is reached`,
      );
    }
    const handshake = this.#owner.accept(socket, {
      // Move it to the back: having waited longest for its turn, it would be the next to be evicted.
      started: () => {
        if (this.#handshakes.delete(handshake)) this.#handshakes.add(handshake);
      },
      opened: (connection: IdentifiedSocket) => {
        this.#handshakes.delete(handshake);
        this.#owner.opened(connection);
      },
      failed: (failure) => {
        this.#handshakes.delete(handshake);
        if (!this.#closing) this.#owner.failed(failure);
      },
    });
    this.#handshakes.add(handshake);
  }
}

/** Whether the machine lacks the address, or addresses of its family. */
const isAddressUnavailable = (code: string | undefined): boolean =>
  code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT';

async function explainListenError(
  error: NodeJS.ErrnoException,
  { host, others, routes }: ListenOptions,
  address: string,
): Promise<string> {
  switch (error.code) {
    case 'EADDRINUSE':
      return 'the port is in use; end the program that uses it, or give another with port=';
    case 'EADDRNOTAVAIL': {
      // In many clouds, a machine's public address is not assigned to any of its interfaces.
      const localAddress = await outboundAddress(others, routes);
      const problem =
        isIP(host) > 0
          ? 'the address is not one of this machine'
          : `the name leads to ${address}, which is not an address of this machine`;
      const example = localAddress === undefined ? '' : `, such as addr=${localAddress}`;
      return `${problem}; give one that is with addr=${example}`;
    }
    case 'EACCES':
      return 'this user may not use that port; give one above 1023 with port=';
    default:
      return error.message;
  }
}
