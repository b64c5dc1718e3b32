/**
 * # A peer
 *
 * The connections and the outbox of one server (`serverPeer.ts`) or client (`clientPeer.ts`) in `peerTable.ts`. `send`
 * queues messages, and `flush` writes them together to the newest connection, whichever side opened it. `attach` adds
 * a connection, which reports its events to the peer as its `ConnectionListener`.
 *
 * Follows Common/Native/IoFramework.cs of IronFleet. Unlike there, queues are bounded.
 */

import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { TransferStatus } from '../../framework/io.ts';
import type { Traffic } from '../../framework/traffic.ts';
import type { ServerIdentity } from '../../identity/identity.ts';
import type { FileSender } from '../addresses/serverAddresses.ts';
import type { PeerConnection } from '../connection/connection.ts';
import type { HelloExchange } from '../connection/helloExchange.ts';
import type { IdentifiedSocket } from '../connection/pendingConnection.ts';
import type { Inboxes } from '../flow/inboxes.ts';
import type { TransportCounters, TransportLimits } from '../transportLimits.ts';
import { Outbox } from './outbox.ts';
import type { Relay } from './relay.ts';

/** State and callbacks shared by all peers of a transport. */
export interface PeerContext {
  readonly limits: TransportLimits;
  readonly counters: TransportCounters;
  readonly inboxes: Inboxes;
  readonly relay: Relay;
  /** If absent, no hellos are sent and incoming ones are ignored. */
  readonly helloExchange: HelloExchange | undefined;
  /** What the host knows about its messages. */
  readonly traffic: Traffic;
  /** The peer sent a service file, which may be newer than the local one. */
  onServiceFile(peer: EndPoint, file: string, sender: FileSender): void;
  /** The peer's last connection has closed. */
  disconnected(peer: Peer): void;
  /** The peer exceeded a limit, and its connection was closed. */
  exceededLimit(peer: Peer, reason: string): void;
  /** Bulk data is in transit on a connection, or it is not being read. */
  delayed(): void;
  /** A server's reachability may have changed. */
  reachChanged(): void;
}

/** How often a hello that waits for a full queue is retried. */
const HELLO_RETRY_MS = 100;

export abstract class Peer<Context extends PeerContext = PeerContext> {
  readonly endPoint: EndPoint;
  /** The server to dial, or `undefined` for a client. */
  abstract readonly server: ServerIdentity | undefined;
  /** True if the peer is a current member of the service. */
  abstract readonly isMember: boolean;
  protected readonly context: Context;
  protected readonly outbox: Outbox;
  /** The limit on the bytes queued for this peer. It applies separately to short and to long messages. */
  protected readonly limit: number;
  protected isClosed = false;
  readonly #connections: PeerConnection[] = [];
  #helloTimer: NodeJS.Timeout | undefined;

  constructor(endPoint: EndPoint, context: Context, limit: number) {
    this.endPoint = endPoint;
    this.context = context;
    this.outbox = new Outbox(context.counters);
    this.limit = limit;
  }

  /**
   * Queues a message, or drops it if the queue is at its limit. Below the limit any size is accepted, so that a busy
   * queue cannot starve long messages. Returns true for the first message since the last flush.
   */
  abstract send(bytes: Uint8Array): boolean;

  /** Writes the queued messages. Without a connection, keeps them for a member and drops them otherwise. */
  abstract flush(): void;

  /** Adds a new connection and uses it for all further sends. `needsKey` applies only to a client. */
  abstract attach(opened: IdentifiedSocket, needsKey: boolean): void;

  /** Newest first. */
  get connections(): readonly PeerConnection[] {
    return this.#connections;
  }

  get isConnected(): boolean {
    return this.#connections.length > 0;
  }

  /** Bytes queued for the peer, including the socket's backlog, but without long messages. */
  get queued(): number {
    const connection = this.newestConnection();
    return (
      this.outbox.bytes + (connection?.backlog ?? 0) + (connection?.flow.queue?.shortBytes ?? 0)
    );
  }

  get transfer(): TransferStatus {
    const flows = this.#connections.map(({ flow }) => flow);
    return {
      isSending: flows.some(({ isSending }) => isSending),
      isReceiving: flows.some(({ isReceiving }) => isReceiving),
      bytes: flows.reduce((sum, { transferredBytes }) => sum + transferredBytes, 0),
    };
  }

  get takesSignals(): boolean {
    return this.context.helloExchange?.initiates === true;
  }

  delayed(): void {
    this.context.delayed();
  }

  /** Sends the current hello on each connection that has received one. Waits while the queue is full. */
  sendUpdatedHello(helloExchange: HelloExchange): void {
    clearTimeout(this.#helloTimer);
    if (this.isClosed || !this.isConnected) return;
    if (this.queued >= this.limit) {
      // Unlike a reply, a change of members is never requested again.
      this.#helloTimer = setTimeout(
        () => this.sendUpdatedHello(helloExchange),
        HELLO_RETRY_MS,
      ).unref();
      return;
    }
    for (const connection of this.#connections) {
      if (connection.hasReceivedHello && connection.isOpen)
        connection.sendHello(helloExchange.helloFor(this));
    }
  }

  /** Drops unwritten messages, and closes all connections after their pending writes. */
  close(): void {
    this.stop();
    for (const connection of this.#connections) connection.end(this.context.limits);
  }

  /** Closes this peer because its end point has a new role. */
  closeForReplacement(): void {
    this.stop();
    for (const connection of this.#connections) connection.retire(this.context.limits);
  }

  /** Closes all connections immediately. */
  destroy(): void {
    for (const connection of this.#connections) connection.destroy();
  }

  protected stop(): void {
    this.isClosed = true;
  }

  /** If there are too many connections, closes the oldest. A clone must not evict those of its original. */
  protected addConnection(connection: PeerConnection): void {
    const { limits } = this.context;
    this.#connections.unshift(connection);
    const oldest = this.#connections[limits.connectionsPerPeer];
    const muted = oldest && this.#connections.findLast(({ isMuted, isOpen }) => isMuted && isOpen);
    (muted ?? oldest)?.retire(limits);
  }

  protected removeConnection(connection: PeerConnection): void {
    this.#connections.splice(this.#connections.indexOf(connection), 1);
  }

  protected newestConnection(): PeerConnection | undefined {
    for (const connection of this.#connections) if (!connection.isMuted) return connection;
    return undefined;
  }

  /** Returns the newest writable connection. */
  protected writableConnection(): PeerConnection | undefined {
    for (const connection of this.#connections)
      if (connection.isOpen && !connection.isMuted) return connection;
    return undefined;
  }
}
