/**
 * # All peers
 *
 * The servers of the service, whether connected or not, and whoever else is connected. Decides who
 * is let in, and says who is not.
 *
 * The servers may change while the service runs; see `impl/identity/signedService.ts`. A new one is dialled, and what it
 * has sent as a client before that is forgotten with its connections. One that was removed is a server as
 * long as it is connected, and then a client like any other. The newest service file is told to all who
 * greet, and to those who have, when it is new.
 */
import type { Socket } from 'node:net';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { RateLimitedLog } from '../commandLine/rateLimitedLog.ts';
import { ChunkReceiver } from '../framework/chunkedTransfer.ts';
import { describeEndPoint, type ServerIdentity } from '../identity/identity.ts';
import type { PeerStores } from '../storage/peerStores.ts';
import type { Gate } from './gate.ts';
import { RejectedConnections } from './gracefulClose.ts';
import type { Handshake, HandshakeRejection } from './handshake.ts';
import { encodeHello } from './hello.ts';
import type { HelloExchange, RequestVersions } from './helloExchange.ts';
import type { Inboxes } from './inboxes.ts';
import type { KnownService } from './knownService.ts';
import type { ListenerOwner } from './listener.ts';
import { Peer } from './peer.ts';
import type { PeerContext } from './peerContext.ts';
import type {
  HandshakeFailure,
  HandshakeListener,
  IdentifiedSocket,
  PendingConnection,
} from './pendingConnection.ts';
import { Relay } from './relay.ts';
import type { SilenceTimes } from './silence.ts';
import type { TransportCounters, TransportLimits } from './transportLimits.ts';

/** Between one time that news is told and the next, in milliseconds. */
const NEWS_MS = 100;

export class Peers implements PeerContext, ListenerOwner {
  readonly limits: TransportLimits;
  readonly counters: TransportCounters;
  readonly silenceTimes: SilenceTimes;
  readonly inboxes: Inboxes;
  readonly pieces: ChunkReceiver;
  readonly relay: Relay;
  readonly handshake: Handshake;
  readonly greeter: HelloExchange | undefined;
  gate: Gate | undefined;
  /** Called when {@link reached} or the servers themselves may have changed. */
  onReachChanged: () => void = () => {};
  readonly #farewells: RejectedConnections;
  readonly #me: EndPoint;
  readonly #known: KnownService;
  readonly #acceptClients: boolean;
  /** Whether to keep a connection with every other server at all times. */
  readonly #eager: boolean;
  readonly #log: RateLimitedLog;
  readonly #peers = new Map<EndPoint, Peer>();
  /** What is on its way to all clients, in bytes; unknown until somebody asks. */
  #queuedForClients: number | undefined;
  /** Tells what is new since it was told last. */
  #news: NodeJS.Timeout | undefined;
  #toldAt = Number.NEGATIVE_INFINITY;
  #watch: NodeJS.Timeout | undefined;
  #closed = false;
  /** Called when the transport is closed and no connection is left. */
  #onEmpty = (): void => {};

  constructor(
    shared: Pick<PeerContext, 'limits' | 'counters' | 'inboxes' | 'handshake' | 'greeter'>,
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
    this.inboxes = shared.inboxes;
    const { silenceMs } = shared.limits;
    this.silenceTimes = { silenceMs, checkMs: silenceMs / 2, heartbeatMs: options.heartbeatMs };
    this.pieces = new ChunkReceiver(shared.limits.payloadBytes);
    this.relay = new Relay(shared, this.#peers);
    this.handshake = shared.handshake;
    this.greeter = shared.greeter;
    this.#farewells = new RejectedConnections(shared.limits);
    this.#me = options.me;
    this.#known = known;
    this.#acceptClients = options.acceptClients;
    this.#eager = options.eager;
    this.#log = log;
    for (const server of known.servers.values()) this.#addServer(server);
    known.onChanged = () => this.#serversChanged();
  }

  get(endPoint: EndPoint): Peer | undefined {
    return this.#peers.get(endPoint);
  }

  takeSpareRoom(bytes: number): boolean {
    this.#queuedForClients ??= this.#sumForClients();
    if (this.#queuedForClients >= this.limits.clientsOutboxBytes) return false;
    this.#queuedForClients += bytes;
    return true;
  }

  /** What is on its way has been written, as far as it can be. */
  flushed(): void {
    this.#queuedForClients = undefined;
  }

  /** Tells the other servers which store this one has, before it sends them anything else. */
  tellStores(stores: PeerStores): void {
    if (this.greeter === undefined) return;
    this.greeter.stores = stores;
    this.#tellNews();
  }

  /** Tells all peers which versions of requests this server knows and requires. */
  tellVersions(versions: RequestVersions): void {
    if (this.greeter === undefined) return;
    this.greeter.versions = versions;
    this.greeter.refresh();
    this.#tellNews();
  }

  /** Sends all clients the ids of the server's latest starts. */
  announceStarts(starts: readonly string[]): void {
    if (this.greeter === undefined) return;
    this.greeter.starts = starts;
    this.greeter.refresh();
    this.#tellNews();
  }

  /** Dials every other server. */
  dialAll(): void {
    for (const peer of this.others()) peer.dial();
  }

  /** Sees from now on whether the other servers still answer. */
  watchSilence(): void {
    const check = (): void => {
      for (const peer of this.others()) peer.checkSilence();
    };
    // After a while without a turn, what has come meanwhile is read first.
    this.#watch = setInterval(() => setImmediate(check), this.silenceTimes.checkMs).unref();
  }

  /** The other servers with which messages can be exchanged. */
  get reached(): ReadonlySet<EndPoint> {
    const reached = this.others().filter((peer) => peer.isReached);
    return new Set(reached.map(({ endPoint }) => endPoint));
  }

  get isRemoved(): boolean {
    return this.#known.hasRemoved(this.#me);
  }

  hearMembers(peer: Peer, file: string): void {
    if (this.#closed || this.greeter?.initiates !== true) return;
    const problem = this.#known.receiveFile(file);
    if (problem === undefined) return;
    this.#log.line(`Ignored a service file from ${this.#nameOf(peer)}: it ${problem}`);
  }

  reachChanged(): void {
    this.onReachChanged();
  }

  /** Tells a client why it is refused, if it understands, and then ends its connections. */
  refuse(client: EndPoint, reason: string): void {
    const peer = this.#peers.get(client);
    if (peer?.server === undefined) peer?.refuse(encodeHello({ refusal: reason }));
  }

  /** Ends all connections: gently at first, and after a moment by force. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#farewells.close();
    this.greeter?.close();
    clearTimeout(this.#news);
    clearInterval(this.#watch);
    for (const peer of this.#peers.values()) peer.close();
    const timer = setTimeout(() => {
      for (const peer of this.#peers.values()) peer.destroy();
    }, this.limits.closingMs);
    await new Promise<void>((empty) => {
      this.#onEmpty = empty;
      this.#checkEmpty();
    });
    clearTimeout(timer);
  }

  accept(socket: Socket, listener: HandshakeListener): PendingConnection {
    return this.handshake.accept(socket, listener);
  }

  opened(connection: IdentifiedSocket): void {
    const known = this.#peers.get(connection.peer);
    const objection = known ? undefined : this.#objectionToStranger(connection.peer);
    if (objection) {
      this.#farewells.reject(connection, objection.detail);
      this.failed({ ...objection, address: connection.address });
      return;
    }
    const peer = known ?? new Peer(connection.peer, undefined, this, false);
    this.#peers.set(connection.peer, peer);
    peer.attach(connection);
  }

  failed({ reason, detail, address }: HandshakeFailure): void {
    if (reason === 'unreachable') return;
    this.counters.refused[reason]++;
    this.#log.line(`Refused ${address}: ${detail}`);
  }

  dialFailed(failure: HandshakeFailure, again: boolean): void {
    this.failed(failure);
    if (failure.reason !== 'unreachable' || again) return;
    this.#log.line(
      `Cannot reach ${failure.address} (${failure.detail}); will try again when needed`,
    );
  }

  abandoned(peer: Peer): void {
    if (!peer.isMember) this.#forget(peer);
    this.gate?.noteGone(peer.endPoint);
    if (this.#closed) this.#checkEmpty();
  }

  troubled(peer: Peer, trouble: string): void {
    this.#log.line(`Closed the connection with ${this.#nameOf(peer)}: ${trouble}`);
  }

  exhausted(error: Error): void {
    this.#log.line(`Could not accept a connection: ${error.message}`);
  }

  /** Why another peer that is no server may not connect, if it may not. */
  #objectionToStranger(stranger: EndPoint): HandshakeRejection | undefined {
    if (!this.#acceptClients) {
      return { reason: 'unknownKey', detail: 'its key is none of those in the service file' };
    }
    const clients = [...this.#peers.values()].filter(({ server }) => server === undefined).length;
    // There are few administrators, and a service that is in demand needs them, too.
    if (clients < this.limits.clients || this.#known.isAdministrator(stranger)) return undefined;
    return { reason: 'tooManyClients', detail: `the limit of ${clients} clients is reached` };
  }

  /** The other servers, also those that are joining. */
  others(): Peer[] {
    return [...this.#peers.values()].filter(
      ({ isMember, endPoint }) => isMember && endPoint !== this.#me,
    );
  }

  #addServer(server: ServerIdentity): Peer {
    const eager = this.#eager && server.endPoint !== this.#me;
    const peer = new Peer(server.endPoint, server, this, eager);
    this.#peers.set(server.endPoint, peer);
    return peer;
  }

  /** Unless another has taken its place. */
  #forget(peer: Peer): void {
    if (this.#peers.get(peer.endPoint) === peer) this.#peers.delete(peer.endPoint);
  }

  /** The service file has been replaced by a newer one. */
  #serversChanged(): void {
    if (this.#closed) return;
    const { servers } = this.#known;
    for (const peer of this.#peers.values()) {
      if (!peer.isMember || servers.has(peer.endPoint)) continue;
      peer.retire();
      if (!peer.isConnected) this.#forget(peer);
    }
    for (const server of servers.values()) {
      const known = this.#peers.get(server.endPoint);
      if (known?.isMember) continue;
      known?.makeWay();
      const peer = this.#addServer(server);
      if (this.#eager && server.endPoint !== this.#me) peer.dial();
    }
    this.onReachChanged();
    this.greeter?.refresh();
    this.#news ??= setTimeout(
      () => this.#tellNews(),
      Math.max(0, this.#toldAt + NEWS_MS - performance.now()),
    );
  }

  #tellNews(): void {
    clearTimeout(this.#news);
    this.#news = undefined;
    this.#toldAt = performance.now();
    const { greeter } = this;
    if (greeter === undefined) return;
    for (const peer of this.#peers.values()) peer.tellNews(greeter);
  }

  #nameOf({ endPoint }: Peer): string {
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
}
