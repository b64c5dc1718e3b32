/**
 * # The peer table
 *
 * Holds all servers of the service, connected or not, and all connected clients. Admits or rejects new connections, and
 * logs the rejections. Peers call it through {@link PeerContext}, and the TCP listener through {@link ListenerOwner}.
 * Those interfaces document the callbacks.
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
import type { PeerStores } from '../../storage/peerStores.ts';
import type { RateLimitedLog } from '../../support/rateLimitedLog.ts';
import type { KnownService } from '../addresses/knownService.ts';
import type { FileSender } from '../addresses/serverAddresses.ts';
import { type Access, type Gate, KEY_REQUIRED, NOT_ALLOWED } from '../connection/gate.ts';
import type { Handshake, HandshakeRejection } from '../connection/handshake.ts';
import type { HelloExchange, RequestVersions } from '../connection/helloExchange.ts';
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
import type { ClientLimit, TransportCounters, TransportLimits } from '../transportLimits.ts';
import { encodeHello, type TrackingTerms } from '../wire/hello.ts';
import type { FailureDetectorTimes } from './failureDetector.ts';
import { type PeerContext, TransportPeer } from './peer.ts';
import { ProgressReports } from './progressReports.ts';
import { Relay } from './relay.ts';
import { ServerClients } from './serverClients.ts';

/** Minimum interval between announcements of membership changes. */
const ANNOUNCE_INTERVAL_MS = 100;

export class PeerTable implements PeerContext, ListenerOwner {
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
  readonly serverClients = new ServerClients((client) => this.#peers.has(client));
  readonly reports: ProgressReports;
  readonly unreadReplies: UnreadReplies;
  readonly pacer = new ReplyPacer(this, () => this.inboxes.onWaiting());
  gate: Gate | undefined;
  access: Access | undefined;
  isFromClientValid: ((message: Uint8Array) => boolean) | undefined;
  /** The receiving host. */
  classifier: Pick<
    Traffic,
    'priorityOf' | 'identityOf' | 'prefersLossToDelay' | 'seqnoOf' | 'abandon' | 'carriesRequest'
  > = {};
  /** Called when {@link reached} or the servers themselves may have changed. */
  onReachChanged: () => void = () => {};
  onCodeReport: (server: EndPoint, message: Uint8Array) => void = () => {};
  onLogEndMessage: (server: EndPoint, message: Uint8Array) => void = () => {};
  onComparison: (server: EndPoint, message: Uint8Array) => void = () => {};
  onServersChanged: () => void = () => {};
  onLimit: ((text: string) => void) | undefined;
  clientLimit = (): ClientLimit => this.limits;
  readonly #rejectedConnections: RejectedConnections;
  readonly #me: EndPoint;
  readonly #known: KnownService;
  readonly #acceptClients: boolean;
  /** Whether to keep a connection with every other server at all times. */
  readonly #eager: boolean;
  readonly #log: RateLimitedLog;
  readonly #peers = new Map<EndPoint, TransportPeer>();
  /** The servers among the peers, so that finding them does not scan the clients. */
  readonly #servers = new Map<EndPoint, TransportPeer>();
  /** Total bytes queued for clients. Computed on demand. */
  #queuedForClients: number | undefined;
  #announceTimer: NodeJS.Timeout | undefined;
  #announcedAt = Number.NEGATIVE_INFINITY;
  #livenessTimer: NodeJS.Timeout | undefined;
  #closed = false;
  /** Called when the transport is closed and no connection is left. */
  #onEmpty = (): void => {};

  constructor(
    shared: Pick<PeerContext, 'limits' | 'counters' | 'inboxes' | 'handshake' | 'helloExchange'>,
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
    this.reports.pacer = this.pacer;
    this.inboxes.pacer = this.pacer;
    this.handshake = shared.handshake;
    this.helloExchange = shared.helloExchange;
    this.#rejectedConnections = new RejectedConnections(shared.limits);
    this.#me = options.me;
    this.#known = known;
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

  get(endPoint: EndPoint): TransportPeer | undefined {
    return this.#peers.get(endPoint);
  }

  takeSpareRoom(bytes: number): boolean {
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

  /** Sends the store ids to the other servers, before any other message. */
  announceStores(stores: PeerStores): void {
    if (this.helloExchange === undefined) return;
    this.helloExchange.stores = stores;
    this.#announce();
    for (const peer of this.others()) peer.recheckHellos();
  }

  /** Sends all peers the request versions that this server supports and requires. */
  announceVersions(versions: RequestVersions): void {
    if (this.helloExchange === undefined) return;
    this.helloExchange.versions = versions;
    this.helloExchange.refresh();
    this.#announce();
  }

  /** Sends all clients the ids of the server's latest starts. */
  announceStarts(starts: readonly string[]): void {
    if (this.helloExchange === undefined) return;
    this.helloExchange.starts = starts;
    this.helloExchange.refresh();
    this.#announce();
  }

  /** Sends all peers the new terms. A later stage may reject a server that is connected. */
  announceTracking(terms: TrackingTerms): void {
    if (this.helloExchange === undefined) return;
    const isNewStage = terms.tracking !== this.helloExchange.tracking.tracking;
    this.helloExchange.tracking = terms;
    this.helloExchange.refresh();
    this.#announce();
    if (isNewStage) for (const peer of this.others()) peer.recheckHellos();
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

  /** The other servers with which messages can be exchanged. */
  get reached(): ReadonlySet<EndPoint> {
    const reached = this.others().filter((peer) => peer.isReached);
    return new Set(reached.map(({ endPoint }) => endPoint));
  }

  get isRemoved(): boolean {
    return this.#known.hasRemoved(this.#me);
  }

  isLeaving(server: EndPoint): boolean {
    return this.#known.isLeaving(server);
  }

  hearMembers(
    peer: Pick<TransportPeer, 'endPoint'>,
    file: string,
    sender: FileSender = 'other',
  ): void {
    if (this.#closed || this.helloExchange?.initiates !== true) return;
    const problem = this.#known.receiveFile(file, sender);
    if (problem === undefined) return;
    this.#log.line(`Ignored a service file from ${this.#nameOf(peer)}: it ${problem}`);
  }

  delayed(): void {
    this.reports.start();
  }

  /** Drops the client's queued requests below this sequence number. Notifies the host, which may have others. */
  requestsAbandoned(client: EndPoint, below: number): void {
    const host = this.classifier;
    this.inboxes.discardWhile(client, (bytes) => (host.seqnoOf?.(bytes) ?? Infinity) < below);
    this.#notifyAbandoned(client, below);
  }

  /** Requests sent just before closing are still delivered, but not those that would be delivered much later. */
  #onClientGone(client: EndPoint): void {
    if (this.inboxes.isDelayed(client)) this.requestsAbandoned(client, Infinity);
    else this.#notifyAbandoned(client, Infinity);
  }

  #notifyAbandoned(client: EndPoint, below: number): void {
    if (this.classifier.abandon === undefined) return;
    this.classifier.abandon(client, below);
    this.inboxes.onWaiting(); // Wakes the host.
  }

  /** The smallest send window, in bytes, in the faster half of the other servers. With this one they are a majority. */
  get majorityWindowBytes(): number {
    const windows = this.others().map(({ windowBytes }) => windowBytes);
    return windows.sort((a, b) => b - a)[Math.ceil(windows.length / 2) - 1] ?? Infinity;
  }

  reachChanged(): void {
    this.onReachChanged();
  }

  /** Sends a client the reason and disconnects it, if it supports hellos. */
  reject(client: EndPoint, reason: string): void {
    const peer = this.#peers.get(client);
    if (peer?.server === undefined) peer?.reject(encodeHello({ refusal: reason }));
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
    if (needsKey && !this.#known.service.useSsl) {
      this.#rejectAddress(connection, known);
      return;
    }
    const rejection = known ? undefined : this.#checkNewClient(connection.peer);
    if (rejection) {
      this.#rejectedConnections.reject(connection, rejection.detail, (hello) => {
        if (hello.isServerClient) this.serverClients.add(connection.peer);
        // It may be a server that joined while this one was away. Its next connection is then admitted.
        if (hello.members !== undefined)
          this.hearMembers({ endPoint: connection.peer }, hello.members);
      });
      this.failed({ ...rejection, address: connection.address });
      return;
    }
    const peer = known ?? new TransportPeer(connection.peer, undefined, this, false);
    this.#peers.set(connection.peer, peer);
    peer.attach(connection, needsKey);
  }

  /**
   * Without TLS, anyone can claim to be a server. A dialled one is rejected too, so that a rolling restart with too
   * narrow an `allow=` stops at its first server.
   */
  #rejectAddress(connection: IdentifiedSocket, known: TransportPeer | undefined): void {
    this.#rejectedConnections.reject(connection, NOT_ALLOWED);
    this.failed({ reason: 'unknownKey', detail: NOT_ALLOWED, address: connection.address });
    if (known?.server === undefined) return;
    this.onLimit?.(
      'A server is refused, because the service has no TLS: allow= must include the addresses of all servers',
    );
    if (known.wantsConnection) known.dial();
  }

  get hasClientKeys(): boolean {
    return this.#known.service.clients !== undefined;
  }

  refuseKeyless(client: TransportPeer): string {
    const detail = this.hasClientKeys ? KEY_REQUIRED : NOT_ALLOWED;
    this.failed({ reason: 'unknownKey', detail, address: this.#nameOf(client) });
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

  abandoned(peer: TransportPeer): void {
    if (!peer.isMember) this.#remove(peer);
    this.gate?.noteGone(peer.endPoint);
    if (peer.server === undefined) this.#onClientGone(peer.endPoint);
    if (this.#closed) this.#checkEmpty();
  }

  exceededLimit(peer: TransportPeer, reason: string): void {
    this.#log.line(`Closed the connection with ${this.#nameOf(peer)}: ${reason}`);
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
    if (clients < limit || this.#known.isAdministrator(client)) return undefined;
    return {
      reason: 'tooManyClients',
      detail: `the limit of ${limit} clients is reached (${reason})`,
    };
  }

  /** Returns the other servers, including joining ones. */
  others(): TransportPeer[] {
    return [...this.#servers.values()].filter(
      ({ isMember, endPoint }) => isMember && endPoint !== this.#me,
    );
  }

  #addServer(server: ServerIdentity): TransportPeer {
    const eager = this.#eager && server.endPoint !== this.#me;
    const peer = new TransportPeer(server.endPoint, server, this, eager);
    this.#peers.set(server.endPoint, peer);
    this.#servers.set(server.endPoint, peer);
    return peer;
  }

  /** Removes a peer, unless it has already been replaced. */
  #remove(peer: TransportPeer): void {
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
    const { servers } = this.#known;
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
    this.onReachChanged();
    this.onServersChanged();
    this.helloExchange?.refresh();
    this.#announceTimer ??= setTimeout(
      () => this.#announce(),
      Math.max(0, this.#announcedAt + ANNOUNCE_INTERVAL_MS - performance.now()),
    );
  }

  #announce(): void {
    clearTimeout(this.#announceTimer);
    this.#announceTimer = undefined;
    this.#announcedAt = performance.now();
    const { helloExchange } = this;
    if (helloExchange === undefined) return;
    for (const peer of this.#peers.values()) peer.sendUpdatedHello(helloExchange);
  }

  #nameOf({ endPoint }: Pick<TransportPeer, 'endPoint'>): string {
    return describeEndPoint(this.#known.service, endPoint);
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
