/**
 * # The peer table
 *
 * Holds all servers of the service, connected or not, and all connected clients. Admits or rejects new connections, and
 * logs the rejections. Peers call it through {@link ServerContext} and {@link ClientContext}, and the TCP listener
 * through {@link ListenerOwner}. Those interfaces document the callbacks.
 *
 * The membership may change at run time; see `impl/identity/signedService.ts`. A new server is dialled, and the state
 * and connections that it had as a client are discarded. A removed server is a peer until the host's log removes it, then
 * while it stays connected, and is an ordinary client afterwards. Every peer that sends a hello receives the newest
 * service file, and later updates.
 */
import type { Socket } from 'node:net';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { ChunkReceiver } from '../../framework/chunkedTransfer.ts';
import { BACKLOGS, GAUGES, type Gauges } from '../../framework/probes.ts';
import type { Traffic } from '../../framework/traffic.ts';
import { describeEndPoint, type ServerIdentity } from '../../identity/identity.ts';
import type { RateLimitedLog } from '../../support/rateLimitedLog.ts';
import type { KnownService } from '../addresses/knownService.ts';
import type { FileSender } from '../addresses/serverAddresses.ts';
import { type Access, type Gate, KEY_REQUIRED, notAllowed } from '../connection/gate.ts';
import type { Handshake, HandshakeRejection } from '../connection/handshake.ts';
import type { HelloExchange } from '../connection/helloExchange.ts';
import type { ListenerOwner } from '../connection/listener.ts';
import {
  type HandshakeFailure,
  type HandshakeListener,
  type IdentifiedSocket,
  type PendingConnection,
  RejectedConnections,
} from '../connection/pendingConnection.ts';
import type { Inboxes } from '../flow/inboxes.ts';
import { ReplyPacer } from '../flow/replyPacer.ts';
import { UnreadReplies } from '../flow/unreadReplies.ts';
import type { LimitWarner } from '../limitWarner.ts';
import type { ClientLimit, TransportCounters, TransportLimits } from '../transportLimits.ts';
import { type ClientContext, ClientPeer } from './clientPeer.ts';
import type { FailureDetectorTimes } from './failureDetector.ts';
import type { InProcessClient } from './inProcessClient.ts';
import type { Peer } from './peer.ts';
import { ProgressReports } from './progressReports.ts';
import { Relay } from './relay.ts';
import { ServerClients } from './serverClients.ts';
import { type ServerContext, ServerPeer } from './serverPeer.ts';

/** Minimum interval between announcements of membership changes. */
const ANNOUNCE_INTERVAL_MS = 100;

export class PeerTable implements ServerContext, ClientContext, ListenerOwner {
  readonly limits: TransportLimits;
  readonly counters: TransportCounters;
  readonly silenceTimes: FailureDetectorTimes;
  readonly inboxes: Inboxes;
  /** Reassembles chunked messages, such as snapshots. */
  readonly chunks: ChunkReceiver;
  readonly relay: Relay;
  readonly handshake: Handshake;
  /** Builds and checks hellos. Its `initiates` is false with `compatible=true`. */
  readonly helloExchange: HelloExchange | undefined;
  readonly known: KnownService;
  /** The clients in this process, which are no peers. */
  readonly localClients = new Map<EndPoint, InProcessClient>();
  readonly serverClients = new ServerClients((client) => this.#peers.has(client));
  readonly reports: ProgressReports;
  readonly unreadReplies: UnreadReplies;
  readonly pacer = new ReplyPacer(this, () => this.inboxes.onWaiting());
  gate: Gate | undefined;
  access: Access | undefined;
  isFromClientValid: ((message: Uint8Array) => boolean) | undefined;
  traffic: Traffic = {};
  /** Called when the servers or their reachability may have changed. */
  reachChanged: () => void = () => {};
  onComparison: (server: EndPoint, message: Uint8Array) => void = () => {};
  onLimit: LimitWarner | undefined;
  clientLimit = (): ClientLimit => this.limits;
  readonly #rejectedConnections: RejectedConnections;
  readonly #me: EndPoint;
  readonly #acceptClients: boolean;
  /** Whether to keep a connection with every other server at all times. */
  readonly #eager: boolean;
  readonly #log: RateLimitedLog;
  readonly #peers = new Map<EndPoint, ServerPeer | ClientPeer>();
  /** The servers among the peers, so that finding them does not scan the clients. */
  readonly #servers = new Map<EndPoint, ServerPeer>();
  /** Total bytes queued for clients. Computed on demand. */
  #queuedForClients: number | undefined;
  #announceTimer: NodeJS.Timeout | undefined;
  #announcedAt = Number.NEGATIVE_INFINITY;
  #livenessTimer: NodeJS.Timeout | undefined;
  #closed = false;
  /** Called when the transport is closed and no connection is left. */
  #onEmpty = (): void => {};

  constructor(
    shared: Pick<ServerContext, 'limits' | 'counters' | 'inboxes' | 'handshake' | 'helloExchange'>,
    known: KnownService,
    options: {
      readonly me: EndPoint;
      readonly acceptClients: boolean;
      readonly eager: boolean;
      readonly heartbeatMs?: number | undefined;
    },
    log: RateLimitedLog,
  ) {
    this.limits = shared.limits;
    this.counters = shared.counters;
    this.unreadReplies = new UnreadReplies(shared.limits.clientsOutboxBytes, (text) =>
      this.onLimit?.(text),
    );
    this.inboxes = shared.inboxes;
    const { silenceMs } = shared.limits;
    this.silenceTimes = { silenceMs, checkMs: silenceMs / 2, heartbeatMs: options.heartbeatMs };
    this.chunks = new ChunkReceiver(shared.limits.payloadBytes);
    this.relay = new Relay(shared, this.#peers);
    this.reports = new ProgressReports(this.#peers, shared.inboxes);
    this.reports.localClients = this.localClients;
    this.reports.pacer = this.pacer;
    this.inboxes.pacer = this.pacer;
    this.handshake = shared.handshake;
    this.helloExchange = shared.helloExchange;
    this.#rejectedConnections = new RejectedConnections(shared.limits);
    this.#me = options.me;
    this.known = known;
    this.#acceptClients = options.acceptClients;
    this.#eager = options.eager;
    this.#log = log;
    for (const server of known.servers.values()) this.#addServer(server);
    known.onChanged = () => this.#serversChanged();
    GAUGES.emit(() => ({
      'disconnected clients in the table of peers': [...this.#peers.values()].filter(
        ({ server, isConnected }) => !server && !isConnected,
      ).length,
    }));
    BACKLOGS.emit(() => this.#backlogs());
  }

  get(endPoint: EndPoint): ServerPeer | ClientPeer | undefined {
    return this.#peers.get(endPoint);
  }

  getServer(endPoint: EndPoint): ServerPeer | undefined {
    return this.#servers.get(endPoint);
  }

  isServerClient(client: EndPoint): boolean {
    return this.localClients.has(client) || this.serverClients.has(client);
  }

  reserveShared(bytes: number): boolean {
    const queued = this.#queuedForClients ?? this.#sumForClients();
    this.#queuedForClients = queued;
    if (queued >= this.limits.clientsOutboxBytes) {
      this.onLimit?.(
        `Unread replies exceed the limit of ${this.limits.clientsOutboxBytes} bytes: replies to slow clients are dropped`,
      );
      return false;
    }
    this.#queuedForClients = queued + bytes;
    return true;
  }

  /** Invalidates the cached queue size after a flush. */
  flushed(): void {
    this.#queuedForClients = undefined;
  }

  get clients(): readonly EndPoint[] {
    return [...this.#peers.values()].flatMap(({ server, endPoint }) => (server ? [] : endPoint));
  }

  /** Dials every other server. */
  dialAll(): void {
    for (const peer of this.others()) peer.dial();
  }

  /** Starts checking periodically whether the other servers still respond. */
  startLivenessChecks(): void {
    const check = (): void => {
      for (const peer of this.others()) peer.checkLiveness();
    };
    // If the event loop was blocked, read pending input before checking.
    this.#livenessTimer = setInterval(() => setImmediate(check), this.silenceTimes.checkMs).unref();
  }

  get isRemoved(): boolean {
    return this.known.hasRemoved(this.#me);
  }

  isLeaving(server: EndPoint): boolean {
    return this.known.isLeaving(server);
  }

  onServiceFile(peer: EndPoint, file: string, sender: FileSender): void {
    if (this.#closed || this.helloExchange?.initiates !== true) return;
    const problem = this.known.receiveFile(file, sender);
    if (problem === undefined) return;
    this.#log.line(`Ignored a service file from ${this.#nameOf(peer)}: it ${problem}`);
  }

  delayed(): void {
    this.reports.start();
  }

  /** Drops the client's queued requests below this sequence number. Notifies the host, which may have others. */
  requestsAbandoned(client: EndPoint, below: number): void {
    const { traffic } = this;
    this.inboxes.discardWhile(client, (bytes) => (traffic.seqnoOf?.(bytes) ?? Infinity) < below);
    this.#notifyAbandoned(client, below);
  }

  /** Requests sent just before closing are still delivered, but not those that would be delivered much later. */
  #onClientGone(client: EndPoint): void {
    if (this.inboxes.isDelayed(client)) this.requestsAbandoned(client, Infinity);
    else this.#notifyAbandoned(client, Infinity);
  }

  #notifyAbandoned(client: EndPoint, below: number): void {
    if (this.traffic.abandon === undefined) return;
    this.traffic.abandon(client, below);
    this.inboxes.onWaiting(); // Wakes the host.
  }

  /** The smallest send window, in bytes, in the faster half of the other servers. With this one they are a majority. */
  get majorityWindowBytes(): number {
    const windows = this.others().map(({ windowBytes }) => windowBytes);
    return windows.sort((a, b) => b - a)[Math.ceil(windows.length / 2) - 1] ?? Infinity;
  }

  /** Closes all connections gracefully, and destroys any that remain after a timeout. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#rejectedConnections.close();
    this.helloExchange?.close();
    clearTimeout(this.#announceTimer);
    clearInterval(this.#livenessTimer);
    this.reports.stop();
    for (const peer of this.#peers.values()) peer.close();
    const timer = setTimeout(() => {
      for (const peer of this.#peers.values()) peer.destroy();
    }, this.limits.closingMs);
    await new Promise<void>((resolve) => {
      this.#onEmpty = resolve;
      this.#checkEmpty();
    });
    clearTimeout(timer);
  }

  accept(socket: Socket, listener: HandshakeListener): PendingConnection {
    return this.handshake.accept(socket, listener);
  }

  opened(connection: IdentifiedSocket): void {
    const known = this.#peers.get(connection.peer);
    const needsKey = this.access?.needsKey(connection.socket.remoteAddress ?? '') === true;
    if (needsKey && !this.known.service.useSsl) {
      this.#rejectAddress(connection);
      return;
    }
    const rejection = known ? undefined : this.#checkNewClient(connection.peer);
    if (rejection) {
      this.#rejectedConnections.reject(connection, rejection.detail, (hello) => {
        if (hello.isServerClient) this.serverClients.add(connection.peer);
        // It may be a server that joined while this one was away. Its next connection is then admitted.
        if (hello.members !== undefined)
          this.onServiceFile(connection.peer, hello.members, 'other');
      });
      this.failed({ ...rejection, address: connection.address });
      return;
    }
    const peer = known ?? new ClientPeer(connection.peer, this);
    this.#peers.set(connection.peer, peer);
    peer.attach(connection, needsKey);
  }

  /**
   * Without TLS, anyone can claim to be a server. A dialled one is rejected too, so that a rolling restart with too
   * narrow an `allow=` stops at its first server.
   */
  #rejectAddress(connection: IdentifiedSocket): void {
    const server = this.#servers.get(connection.peer);
    const warning = server && 'A server is rejected, because the service has no TLS';
    const reason = this.rejectKeyless(connection.socket.remoteAddress ?? '', warning);
    this.#rejectedConnections.reject(connection, reason);
    if (server?.wantsConnection) server.dial();
  }

  get hasClientKeys(): boolean {
    return this.known.service.clients !== undefined;
  }

  /** It warns, because clients change to another server silently, and those of the original cannot show the reason. */
  rejectKeyless(address: string, warning = 'A client without a key is rejected'): string {
    const detail = this.hasClientKeys ? KEY_REQUIRED : notAllowed(address);
    this.failed({ reason: 'unknownKey', detail, address });
    // A socket that its peer has reset has no address.
    if (address !== '') this.onLimit?.(warning, notAllowed(address));
    return detail;
  }

  failed({ reason, detail, address }: HandshakeFailure): void {
    if (reason === 'unreachable') return;
    this.counters.refused[reason]++;
    if (reason === 'crowdedOut')
      this.onLimit?.(`This server closes the oldest unidentified connections: ${detail}`);
    this.#log.line(`Refused ${address}: ${detail}`);
  }

  dialFailed(failure: HandshakeFailure, isRepeat: boolean): void {
    this.failed(failure);
    if (failure.reason !== 'unreachable' || isRepeat) return;
    this.#log.line(
      `Cannot reach ${failure.address} (${failure.detail}); will try again when needed`,
    );
  }

  disconnected(peer: Peer): void {
    if (!peer.isMember) this.#remove(peer);
    this.gate?.noteGone(peer.endPoint);
    if (peer.server === undefined) this.#onClientGone(peer.endPoint);
    if (this.#closed) this.#checkEmpty();
  }

  exceededLimit(peer: Peer, reason: string): void {
    this.#log.line(`Closed the connection with ${this.#nameOf(peer.endPoint)}: ${reason}`);
  }

  exhausted(error: Error): void {
    this.#log.line(`Could not accept a connection: ${error.message}`);
  }

  /** Returns the reason for rejecting a new client, or `undefined` to admit it. */
  #checkNewClient(client: EndPoint): HandshakeRejection | undefined {
    if (!this.#acceptClients) {
      return { reason: 'unknownKey', detail: 'its key is none of those in the service file' };
    }
    const clients = this.#peers.size - this.#servers.size - this.serverClients.allowanceFor(client);
    const { clients: limit, reason = 'maxclients=' } = this.clientLimit();
    // Administrators are exempt: they are few, and a full service still needs them.
    if (clients < limit || this.known.isAdministrator(client)) return undefined;
    return {
      reason: 'tooManyClients',
      detail: `the limit of ${limit} clients is reached (${reason})`,
    };
  }

  /** Returns the other servers, including joining ones. */
  others(): ServerPeer[] {
    return [...this.#servers.values()].filter(
      ({ isMember, endPoint }) => isMember && endPoint !== this.#me,
    );
  }

  #addServer(server: ServerIdentity): ServerPeer {
    const eager = this.#eager && server.endPoint !== this.#me;
    const peer = new ServerPeer(server, this, eager);
    this.#peers.set(server.endPoint, peer);
    this.#servers.set(server.endPoint, peer);
    return peer;
  }

  /** Removes a peer, unless it has already been replaced. */
  #remove(peer: Peer): void {
    if (this.#peers.get(peer.endPoint) !== peer) return;
    this.#peers.delete(peer.endPoint);
    this.serverClients.delete(peer.endPoint);
    this.#servers.delete(peer.endPoint);
    // A removed server can return only as a client, so its transfers will never resume.
    if (peer.server !== undefined) peer.close();
  }

  /** The service file has been replaced by a newer one. */
  #serversChanged(): void {
    if (this.#closed) return;
    const { servers } = this.known;
    for (const peer of this.#peers.values()) {
      if (!peer.isMember || servers.has(peer.endPoint)) continue;
      peer.retire();
      if (!peer.isConnected) this.#remove(peer);
    }
    for (const server of servers.values()) {
      const known = this.#peers.get(server.endPoint);
      if (known?.isMember) continue;
      known?.closeForReplacement();
      const peer = this.#addServer(server);
      if (this.#eager && server.endPoint !== this.#me) peer.dial();
    }
    this.reachChanged();
    for (const client of this.localClients.values())
      client.announceMembers(this.known.fileForClients);
    this.helloExchange?.refresh();
    this.#announceTimer ??= setTimeout(
      () => this.announce(),
      Math.max(0, this.#announcedAt + ANNOUNCE_INTERVAL_MS - performance.now()),
    );
  }

  /** Sends every peer the current hello. */
  announce(): void {
    clearTimeout(this.#announceTimer);
    this.#announceTimer = undefined;
    this.#announcedAt = performance.now();
    const { helloExchange } = this;
    if (helloExchange === undefined) return;
    for (const peer of this.#peers.values()) peer.sendUpdatedHello(helloExchange);
  }

  #nameOf(endPoint: EndPoint): string {
    return describeEndPoint(this.known.service, endPoint);
  }

  #sumForClients(): number {
    let sum = 0;
    for (const peer of this.#peers.values()) if (peer.server === undefined) sum += peer.queued;
    return sum;
  }

  #checkEmpty(): void {
    const { connectionsOpened, connectionsClosed } = this.counters;
    if (connectionsOpened === connectionsClosed) this.#onEmpty();
  }

  #backlogs(): Gauges {
    const connected = [...this.#peers.values()].filter(({ isConnected }) => isConnected);
    const queues = connected.flatMap(({ connections }) => connections[0]?.flow.queue ?? []);
    return {
      'peers with queued bytes': connected.filter(({ queued }) => queued !== 0).length,
      'send queues with long messages': queues.filter(({ longBytes }) => longBytes !== 0).length,
    };
  }
}
