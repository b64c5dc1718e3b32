/**
 * # Admission of Redis clients
 *
 * A connection counts against `maxclients=` from its first byte. Until then it is pending, and the oldest pending
 * connection gives way to a new one. So silent connections cannot keep a client out, however many there are.
 */
import type { Socket } from 'node:net';
import { GAUGES } from '../framework/probes.ts';
import type { RespConnection } from './connection.ts';
import { ErrorReply } from './replies.ts';

/** Connections beyond the limit of clients: silent, in their handshake, or being rejected. */
export const SPARE_CONNECTIONS = 1000;

/** After this time, a client with an incomplete first command gives way to a new one. */
const FIRST_COMMAND_MS = 10_000;

/** Identifies a TCP connection. A TLS socket has the same key as the socket that it wraps. */
const keyOf = ({ localAddress, remoteAddress, remotePort }: Socket): string =>
  `${localAddress} ${remoteAddress} ${remotePort}`;

export class RespAdmission {
  readonly #maxClients: number;
  readonly #onLimit: (text: string) => void;
  readonly #full: ErrorReply;
  /** The callback that closes each pending connection, oldest first. */
  readonly #pending = new Map<string, () => void>();
  readonly #admitted = new Set<RespConnection>();
  /** Admitted clients that may still lack a command or a login, oldest first. */
  readonly #unproven = new Set<RespConnection>();

  constructor(maxClients: number, onLimit: (text: string) => void) {
    this.#maxClients = maxClients;
    this.#onLimit = onLimit;
    GAUGES.emit(() => ({
      'entries in the admission of Redis clients':
        this.#pending.size + this.#admitted.size + this.#unproven.size,
    }));
    this.#full = new ErrorReply(`ERR max number of clients reached (maxclients=${maxClients})`);
  }

  /** Adds a socket whose TLS handshake is unfinished. */
  addHandshake(socket: Socket): void {
    this.#addPending(socket, () => socket.destroy());
  }

  add(socket: Socket, connection: RespConnection): void {
    const key = this.#addPending(socket, () => connection.evict(this.#full));
    socket.once('close', () => this.#remove(connection));
    if (this.#isFull && this.#findUnused() === undefined) this.#reject(connection);
    else socket.prependOnceListener('data', () => this.#admit(key, connection));
  }

  get #isFull(): boolean {
    return this.#admitted.size >= this.#maxClients;
  }

  #addPending(socket: Socket, evict: () => void): string {
    const key = keyOf(socket);
    this.#pending.set(key, evict);
    socket.once('close', () => {
      if (this.#pending.get(key) === evict) this.#pending.delete(key);
    });
    for (const [oldest, evictOldest] of this.#pending) {
      if (this.#pending.size + this.#admitted.size <= this.#maxClients + SPARE_CONNECTIONS) break;
      this.#onLimit(
        `resp= closes the oldest silent connections: ${SPARE_CONNECTIONS} more than maxclients=${this.#maxClients} are open`,
      );
      this.#pending.delete(oldest);
      evictOldest();
    }
    return key;
  }

  #admit(key: string, connection: RespConnection): void {
    if (this.#isFull) {
      const unused = this.#findUnused();
      if (unused === undefined) {
        this.#reject(connection);
        return;
      }
      this.#warnFull();
      this.#remove(unused);
      unused.evict(this.#full);
    }
    this.#pending.delete(key);
    this.#admitted.add(connection);
    this.#unproven.add(connection);
  }

  /** Returns the oldest client that has not logged in, or is overdue with its first command. */
  #findUnused(): RespConnection | undefined {
    const overdueBefore = performance.now() - FIRST_COMMAND_MS;
    for (const connection of this.#unproven) {
      if (!connection.session.isAuthenticated) return connection;
      if (connection.hasSentCommand) this.#unproven.delete(connection);
      else return connection.peer.connectedAtMs <= overdueBefore ? connection : undefined;
    }
    return undefined;
  }

  /** The connection stays pending until it closes, which bounds the number of rejected ones. */
  #reject(connection: RespConnection): void {
    this.#warnFull();
    connection.reject(this.#full);
  }

  #warnFull(): void {
    this.#onLimit(
      `resp= rejects clients because it has reached maxclients=${this.#maxClients}: close idle clients, or raise it`,
    );
  }

  #remove(connection: RespConnection): void {
    this.#admitted.delete(connection);
    this.#unproven.delete(connection);
  }
}
