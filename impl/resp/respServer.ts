/**
 * # Serving Redis clients
 *
 * With `resp=` a server takes commands of Redis on a port of its own, and has its service execute them. Any server
 * does: it need not lead, or have the key.
 */
import { createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { UsageError } from '../commandLine/usageError.ts';
import { VERSION } from '../commandLine/version.ts';
import { listenAt } from '../server/extraPort.ts';
import {
  type Certificate,
  type CertificateFiles,
  certificateIn,
  LOOK_MS,
  type Renewals,
  watchCertificate,
} from './certificate.ts';
import { type ConnectionOwner, RespConnection } from './connection.ts';
import { type ClientState, type Info, REDIS_VERSION } from './connectionCommands.ts';
import type { KeyspaceOwner, StoreFeatures } from './keyspace.ts';
import { Logins } from './logins.ts';
import { Notifications } from './notifications.ts';
import type { RespSettings } from './options.ts';
import { Password } from './password.ts';
import { Failure } from './replies.ts';
import { Scans } from './scans.ts';

const LIMITS = {
  /** Connected clients. */
  clients: 1000,
  /** How long a handshake may take, in milliseconds. */
  handshakeMs: 10_000,
  /** After how long a client that sends nothing is asked whether it is still there, in milliseconds. */
  silentMs: 300_000,
  /** How long requests may take to be answered once the server stops, in milliseconds. */
  closingMs: 1000,
  /** What all connections together may hold, in bytes. The service has copies of some of it. */
  heldBytes: 256 * 1024 * 1024,
};

const LOADING = new Failure('LOADING Redis is loading the dataset in memory');

const FULL = '-ERR max number of clients reached\r\n';

export class RespServer implements ConnectionOwner {
  readonly password: Password | undefined;
  readonly store: StoreFeatures | undefined;
  readonly logins: Logins | undefined;
  readonly notifications: Notifications | undefined;
  readonly scans = new Scans();
  readonly counters = { connections: 0, commands: 0 };
  /** Until the server serves. */
  unready: Failure | undefined = LOADING;
  readonly #settings: RespSettings;
  readonly #keys: KeyspaceOwner;
  readonly #server: Server;
  /** Oldest first. */
  readonly #connections = new Map<Socket, RespConnection>();
  /** Also those of handshakes that are not finished. */
  readonly #sockets = new Set<Socket>();
  #held = 0;

  private constructor(settings: RespSettings, keys: KeyspaceOwner, renewals: Renewals) {
    const { password, tls } = settings;
    const { store } = keys;
    if (store?.login !== undefined && password !== undefined) {
      throw new UsageError(
        'resppassword= cannot be used, because this service has users. Remove it: Redis clients log in with AUTH USER PASSWORD',
      );
    }
    this.store = store;
    this.logins = store?.login && new Logins(store.login);
    this.notifications = store && new Notifications(store);
    this.#settings = settings;
    this.#keys = keys;
    this.password = password === undefined ? undefined : new Password(password);
    this.#server = listenerOf(tls, renewals, (socket) => this.#accept(socket));
    // Those that have yet to finish a handshake count, too.
    this.#server.maxConnections = 2 * LIMITS.clients;
    this.#server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
  }

  /** Throws a {@link UsageError} if it cannot listen, or the certificate or the password cannot be used. */
  static async open(
    settings: RespSettings,
    keys: KeyspaceOwner,
    warn: (line: string) => void,
    lookMs = LOOK_MS,
  ): Promise<RespServer> {
    const { address, password } = settings;
    try {
      const server = new RespServer(settings, keys, { warn, lookMs });
      await listenAt(server.#server, address, { option: 'resp', what: 'Redis clients' });
      const isOpen = password === undefined && server.logins === undefined;
      if (isOpen && !/^(?:127\.|::1$|localhost$)/.test(address.host)) {
        warn(
          'WARNING - Everyone who reaches resp= can read and change all keys: set resppassword=',
        );
      }
      return server;
    } catch (error) {
      keys.close();
      throw error;
    }
  }

  /** The server serves from now on. */
  serves(): void {
    this.unready = undefined;
  }

  /** How many clients are connected. */
  get connected(): number {
    return this.#connections.size;
  }

  get clients(): readonly ClientState[] {
    return [...this.#connections.values()];
  }

  /** How many bytes all connections hold. */
  get held(): number {
    return this.#held;
  }

  charge(bytes: number): boolean {
    this.#held += bytes;
    return this.#held <= LIMITS.heldBytes;
  }

  info(): Info {
    return {
      Server: {
        redis_version: REDIS_VERSION,
        redis_mode: 'standalone',
        ironfleet_version: VERSION,
        process_id: process.pid,
        tcp_port: this.#settings.address.port,
        uptime_in_seconds: Math.floor(process.uptime()),
      },
      Clients: { connected_clients: this.connected, maxclients: LIMITS.clients },
      Memory: { used_memory: process.memoryUsage.rss(), maxmemory_policy: 'noeviction' },
      Persistence: { loading: this.unready === undefined ? 0 : 1 },
      Stats: {
        total_connections_received: this.counters.connections,
        total_commands_processed: this.counters.commands,
      },
      Replication: { role: 'master', connected_slaves: 0 },
    };
  }

  /** Takes no more requests. Those that are under way may still be answered, if that takes but a moment. */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => void this.#server.close(() => resolve()));
    for (const connection of this.#connections.values()) connection.close();
    const timers = [
      setTimeout(() => this.#keys.close(), LIMITS.closingMs),
      setTimeout(() => {
        for (const socket of this.#sockets) socket.destroy();
      }, 2 * LIMITS.closingMs),
    ];
    await closed;
    timers.forEach(clearTimeout);
    this.#keys.close();
  }

  #accept(socket: Socket): void {
    if (this.connected >= LIMITS.clients && !this.#makeRoom()) {
      socket.on('error', () => {});
      socket.end(FULL, () => socket.destroy());
      return;
    }
    const connection = new RespConnection(
      socket,
      ++this.counters.connections,
      this,
      this.#keys.connect(),
    );
    this.#connections.set(socket, connection);
    socket.once('close', () => this.#connections.delete(socket));
  }

  /** Closes the oldest connection whose client has not given the password; says whether there was one. */
  #makeRoom(): boolean {
    for (const [socket, { session }] of this.#connections) {
      if (session.isAuthenticated) continue;
      this.#connections.delete(socket);
      socket.destroy();
      return true;
    }
    return false;
  }
}

/** Over TLS if there are files with a certificate. Throws a {@link UsageError} if that cannot be used. */
function listenerOf(
  files: CertificateFiles | undefined,
  renewals: Renewals,
  accept: (socket: Socket) => void,
): Server {
  const options = {
    allowHalfOpen: true,
    keepAlive: true,
    keepAliveInitialDelay: LIMITS.silentMs,
  };
  if (files === undefined) return createServer(options, accept);
  const used = certificateIn(files);
  const { handshakeMs: handshakeTimeout } = LIMITS;
  const server = createTlsServer({ ...options, ...used, handshakeTimeout }, accept);
  const use = (certificate: Certificate): void => server.setSecureContext(certificate);
  server.once('close', watchCertificate(files, used, use, renewals));
  return server;
}
