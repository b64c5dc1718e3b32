/**
 * # A peer
 *
 * Manages the connections and outgoing messages for one server or client in `peerTable.ts`. `send` queues messages, and
 * `flush` writes them together to the newest connection, whichever side opened it. If a server has no connection, it is
 * dialled while the messages wait. A message is dropped after three failed attempts.
 *
 * `attach` adds a connection, which reports its events through the methods of {@link ConnectionListener}. `onHello`
 * checks the peer's *hello*, its announcement of parameters and capabilities. A server with different parameters is
 * rejected. It is still dialled occasionally, but is sent no messages until its hello has the right parameters.
 *
 * Only one process of a server is accepted at a time; see `serverProcesses.ts`.
 *
 * Between servers that take *signals*, the frames for flow control (`signals.ts`), each connection also has a *send
 * queue* (`sendQueue.ts`). *Long* messages are sent in chunks: they are those that `#transfers` accepts.
 *
 * Follows Common/Native/IoFramework.cs of IronFleet. Unlike there, queues are bounded, and a connection that appears
 * stalled is replaced.
 */

import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { ChunkFrame, ChunkReceiver } from '../../framework/chunkedTransfer.ts';
import type { ChunkedMessage, TransferStatus } from '../../framework/io.ts';
import type { Traffic } from '../../framework/traffic.ts';
import type { ServerIdentity } from '../../identity/identity.ts';
import type { FileSender } from '../addresses/serverAddresses.ts';
import { type ConnectionListener, PeerConnection } from '../connection/connection.ts';
import { Dialler, type DiallerOwner } from '../connection/dialler.ts';
import { type Gate, NO_PROOF } from '../connection/gate.ts';
import type { Handshake } from '../connection/handshake.ts';
import type { HelloExchange } from '../connection/helloExchange.ts';
import type { HandshakeFailure, IdentifiedSocket } from '../connection/pendingConnection.ts';
import type { Inboxes, PeerRole } from '../flow/inboxes.ts';
import { type MessageClassifier, SendQueue } from '../flow/sendQueue.ts';
import type { SocketWriter } from '../flow/socketWriter.ts';
import type { UnreadReplies } from '../flow/unreadReplies.ts';
import {
  FRAME_OVERHEAD,
  OUTBOX_BYTES,
  perClient,
  type TransportCounters,
  type TransportLimits,
} from '../transportLimits.ts';
import { encodeHello, type Hello } from '../wire/hello.ts';
import { FailureDetector, type FailureDetectorTimes, PROBE_BYTES } from './failureDetector.ts';
import { PeerTransfers } from './peerTransfers.ts';
import type { Relay } from './relay.ts';
import type { ServerClients } from './serverClients.ts';
import { ServerProcesses } from './serverProcesses.ts';

/** State and callbacks shared by all peers of a transport. */
export interface PeerContext {
  readonly limits: TransportLimits;
  readonly counters: TransportCounters;
  readonly silenceTimes: FailureDetectorTimes;
  readonly inboxes: Inboxes;
  readonly chunks: ChunkReceiver;
  readonly relay: Relay;
  readonly handshake: Handshake;
  /** If absent, no hellos are sent and incoming ones are ignored. */
  readonly helloExchange: HelloExchange | undefined;
  readonly serverClients?: ServerClients;
  /** Rejects clients and filters their messages. */
  readonly gate?: Gate | undefined;
  readonly hasClientKeys: boolean;
  /** Counts and logs the rejection of a client that needs a key and has none. Returns the reason. */
  refuseKeyless(client: TransportPeer): string;
  /** Returns false for a client's message that must be dropped. */
  readonly isFromClientValid?: ((message: Uint8Array) => boolean) | undefined;
  /** True if this server was removed from the service, so silence from the others is expected. */
  readonly isRemoved: boolean;
  /** A connection was dialled, and is now open. */
  opened(connection: IdentifiedSocket): void;
  /**
   * A server was unreachable or failed the handshake. `isRepeat` is true unless this was the first attempt since it
   * last sent data.
   */
  dialFailed(failure: HandshakeFailure, isRepeat: boolean): void;
  /** The peer sent a service file, which may be newer than the local one. */
  hearMembers(peer: TransportPeer, file: string, sender?: FileSender): void;
  /** True for a server that the newest service file has removed, and the host's log has not. */
  isLeaving?(server: EndPoint): boolean;
  /** The peer's last connection has closed. */
  abandoned(peer: TransportPeer): void;
  /**
   * Reserves `bytes` of the send capacity shared by all clients, for a client that has used up its own quota. Returns
   * false if none is left.
   */
  takeSpareRoom(bytes: number): boolean;
  readonly unreadReplies?: UnreadReplies;
  /** The peer exceeded a limit, and its connection was closed. */
  exceededLimit(peer: TransportPeer, reason: string): void;
  readonly classifier?: MessageClassifier & Pick<Traffic, 'prefersLossToDelay' | 'carriesRequest'>;
  /** Bulk data is in transit on a connection, or it is not being read. */
  delayed?(): void;
  /** A client no longer waits for its requests below this sequence number. */
  requestsAbandoned?(client: EndPoint, below: number): void;
  /** A member has sent a `compare` signal. */
  onCodeReport?(server: EndPoint, message: Uint8Array): void;
  onLogEndMessage?(server: EndPoint, message: Uint8Array): void;
  onComparison?(server: EndPoint, message: Uint8Array): void;
  /** A server's reachability may have changed. */
  reachChanged(): void;
}

/** How often a hello that waits for a full queue is retried. */
const HELLO_RETRY_MS = 100;

/** A message that has waited this long for a connection is stale; see {@link Traffic.prefersLossToDelay}. */
const STALE_MS = 2000;

interface PendingMessage {
  readonly bytes: Uint8Array;
  readonly queuedAt: number;
  /** Attempts to connect that have failed while it waited. */
  tries: number;
}

export class TransportPeer implements ConnectionListener, DiallerOwner {
  readonly endPoint: EndPoint;
  /** The server to dial, or `undefined` for a client. */
  readonly server: ServerIdentity | undefined;
  readonly #context: PeerContext;
  /** The limit on the bytes queued for this peer. It applies separately to short and to long messages. */
  readonly #limit: number;
  /** Whether to keep a connection at all times, and not only when there is something to send. */
  readonly #eager: boolean;
  /** Newest first. */
  readonly #connections: PeerConnection[] = [];
  /** Sent since the last flush. */
  #outbox: Uint8Array[] = [];
  /** Flushed while there was no connection. */
  #waiting: PendingMessage[] = [];
  /** Size of `#outbox` and `#waiting`, including frame overhead, but without long messages. */
  #queuedBytes = 0;
  #hasLongInOutbox = false;
  /** Missing for clients, and for servers that were removed. */
  #dialler: Dialler | undefined;
  readonly #failureDetector: FailureDetector;
  /** Why the peer's last hello was rejected. */
  #rejection: string | undefined;
  /** Lifts the rejection if the peer reconnects and sends no hello. */
  #rejectionTimer: NodeJS.Timeout | undefined;
  #helloTimer: NodeJS.Timeout | undefined;
  #closed = false;
  /** How many connections the peer has had. */
  connectionsOpened = 0;
  #isGone = false;
  /** A server's latest hello. Empty if it sent a message first. */
  #hello: Hello | undefined;
  /** Whether a client wants to be relayed, and whether that has begun; see `relay.ts`. */
  relaying: 'wanted' | 'begun' | undefined;
  readonly #transfers: PeerTransfers;
  /** Only for a server. */
  readonly #processes: ServerProcesses | undefined;

  constructor(
    endPoint: EndPoint,
    server: ServerIdentity | undefined,
    context: PeerContext,
    eager: boolean,
  ) {
    this.endPoint = endPoint;
    this.server = server;
    this.#context = context;
    this.#limit = server
      ? context.limits.outboxBytes
      : perClient(context.limits.clientOutboxBytes, context.limits);
    this.#eager = eager;
    this.#dialler = server && new Dialler(server, context, this);
    this.#processes = server && new ServerProcesses(this, context.limits.silenceMs);
    this.#failureDetector = new FailureDetector(context.silenceTimes);
    this.#transfers = new PeerTransfers(endPoint, context, () => this.#writableConnection());
  }

  get standing(): PeerRole {
    return this.server ? 'server' : 'client';
  }

  /** True if the peer is a current member of the service. */
  get isMember(): boolean {
    return this.#dialler !== undefined;
  }

  /** A removed server may still take part in the protocol, but it does not speak for clients. */
  get #hasMemberRights(): boolean {
    return this.isMember && this.#context.isLeaving?.(this.endPoint) !== true;
  }

  /** Bytes queued for the peer, including the socket's backlog, but without long messages. */
  get queued(): number {
    const connection = this.#newestConnection;
    return (
      this.#queuedBytes + (connection?.backlog ?? 0) + (connection?.flow.queue?.shortBytes ?? 0)
    );
  }

  get #newestConnection(): PeerConnection | undefined {
    for (const connection of this.#connections) if (!connection.isMuted) return connection;
    return undefined;
  }

  /** Newest first. */
  get connections(): readonly PeerConnection[] {
    return this.#connections;
  }

  get takesSignals(): boolean {
    return this.#context.helloExchange?.initiates === true;
  }

  /** The send window, in bytes: 0 without a connection, and unlimited for a server that takes no signals. */
  get windowBytes(): number {
    const connection = this.#writableConnection();
    const window = connection?.flow.queue?.window;
    window?.restartIfIdle(performance.now());
    return connection === undefined ? 0 : (window?.size ?? Infinity);
  }

  get transfer(): TransferStatus {
    const flows = this.#connections.map(({ flow }) => flow);
    return {
      isSending: flows.some(({ isSending }) => isSending),
      isReceiving: flows.some(({ isReceiving }) => isReceiving),
      bytes: flows.reduce((sum, { transferredBytes }) => sum + transferredBytes, 0),
    };
  }

  /** Why the peer is rejected, or `undefined` if it is accepted. */
  get rejection(): string | undefined {
    return this.#rejection;
  }

  /** A server's latest hello. */
  get hello(): Hello | undefined {
    return this.#hello;
  }

  /** Whether something waits for a connection, or there must always be one. */
  get wantsConnection(): boolean {
    const isEmpty = this.#waiting.length === 0 && !this.#transfers.isSendingLong;
    return !isEmpty || (this.#eager && this.#connections.length === 0);
  }

  /** True if the peer was connected and now refuses connections, which means that its process has exited. */
  get isGone(): boolean {
    return this.#isGone;
  }

  /** The connection for relayed messages, if the server accepts them. */
  get relayConnection(): PeerConnection | undefined {
    const acceptsRelayed = this.#hello?.takesRelayed === true && this.#rejection === undefined;
    return acceptsRelayed ? this.#writableConnection() : undefined;
  }

  /** True if a connection carries messages in both directions. */
  get isReached(): boolean {
    const isResponsive = this.#rejection === undefined && !this.#failureDetector.isSilent;
    return isResponsive && this.#writableConnection()?.hasReceivedFrame === true;
  }

  /**
   * Returns true if the peer is connected and accepted. Dials if there is no usable connection. A peer that stays
   * silent for the hello timeout is assumed not to send hellos.
   */
  connect(): boolean {
    const connection = this.#rejection === undefined ? this.#writableConnection() : undefined;
    if (connection === undefined) {
      this.dial();
      return false;
    }
    if (this.#context.helloExchange === undefined) return true;
    const age = performance.now() - connection.openedAt;
    return connection.hasReceivedFrame || age >= this.#context.limits.helloTimeoutMs;
  }

  /**
   * Queues a message, or drops it if the queue is at its limit. Below the limit any size is accepted, so that a busy
   * queue cannot starve long messages. Returns true for the first message since the last flush.
   */
  send(bytes: Uint8Array): boolean {
    if (this.#rejection !== undefined) {
      this.#context.counters.droppedRefused++;
      return false;
    }
    if (this.#transfers.accepts(bytes)) return this.#sendLong(bytes);
    const cost = bytes.length + FRAME_OVERHEAD;
    if (this.queued >= this.#limit && !this.#mayExceedLimit(bytes, cost)) {
      OUTBOX_BYTES.hitIf(this.server !== undefined);
      this.#context.counters.droppedQueueFull++;
      return false;
    }
    this.#queuedBytes += cost;
    return this.#outbox.push(bytes) === 1;
  }

  /** A client may use the capacity that all share. An urgent message to a server bypasses the send queue. */
  #mayExceedLimit(bytes: Uint8Array, cost: number): boolean {
    if (this.server === undefined) return this.#context.takeSpareRoom(cost);
    const bypassedBytes = this.#newestConnection?.flow.queue?.shortBytes ?? 0;
    const isUrgent = this.#context.classifier?.priorityOf?.(bytes) === 'urgent';
    return isUrgent && this.queued - bypassedBytes < this.#limit;
  }

  /** Long messages have a limit of their own, so that they do not displace short ones. */
  #sendLong(bytes: Uint8Array): boolean {
    const queued =
      this.#transfers.queuedBytes + (this.#newestConnection?.flow.queue?.longBytes ?? 0);
    if (OUTBOX_BYTES.hitIf(queued >= this.#limit)) {
      this.#context.counters.droppedQueueFull++;
      return false;
    }
    this.#hasLongInOutbox = true;
    return this.#outbox.push(bytes) === 1;
  }

  /**
   * Sends the likely body of a future message, and calls back when it is delivered or abandoned. Returns a function
   * that discards the body if unused, or `undefined` if the peer cannot accept it.
   */
  sendAhead(bytes: Uint8Array, onDelivered: () => void): (() => void) | undefined {
    const { takesLong } = this.#transfers;
    return takesLong && this.isReached ? this.#transfers.sendAhead(bytes, onDelivered) : undefined;
  }

  /**
   * Sends a chunked message, or returns false if the peer does not support them. The message is dropped if another is
   * in flight.
   */
  sendChunked(begin: () => ChunkedMessage): boolean {
    if (!this.#transfers.acceptsChunks) return false;
    if (this.#rejection !== undefined) this.#context.counters.droppedRefused++;
    else this.#transfers.send(begin);
    return true;
  }

  onChunk(connection: PeerConnection, chunk: ChunkFrame): void {
    if (this.server !== undefined) this.#transfers.onChunk(connection, chunk);
  }

  hearMessages(from: PeerConnection, received: readonly Uint8Array[]): readonly Uint8Array[] {
    if (this.server !== undefined) return this.#filterServerMessages(from, received);
    const { gate, relay, isFromClientValid, classifier, limits } = this.#context;
    if (this.#lacksKey(from)) {
      const rejection = this.#context.refuseKeyless(this);
      from.reject(limits, from.hasReceivedHello ? encodeHello({ refusal: rejection }) : []);
      return [];
    }
    const valid = isFromClientValid ? received.filter(isFromClientValid) : received;
    // A removed server returns as a client, under a key whose proposals the host would still accept.
    const messages = (gate?.pass(this.endPoint, valid, false) ?? valid).filter(
      (bytes) => classifier?.carriesRequest?.(bytes) !== false,
    );
    return this.relaying && messages.length > 0 ? relay.forward(this, from, messages) : messages;
  }

  #lacksKey({ needsKey }: PeerConnection): boolean {
    return needsKey && this.#context.gate?.hasKey(this.endPoint) !== true;
  }

  #filterServerMessages(from: PeerConnection, messages: readonly Uint8Array[]) {
    // These have overtaken the hello that reports the server's data. The next connection begins with that.
    if (this.#processes?.isOpening(from)) from.destroy();
    if (from.isMuted || this.#processes?.isOpening(from)) return [];
    if (this.#hasMemberRights) return messages;
    return messages.filter((bytes) => this.#context.classifier?.carriesRequest?.(bytes) !== true);
  }

  hearRelayed(frame: Uint8Array): void {
    if (this.#hasMemberRights) this.#context.relay.onFrame(this.endPoint, frame);
  }

  /** Writes the queued messages. Without a connection, keeps them for a member and drops them otherwise. */
  flush(): void {
    const connection = this.#writableConnection();
    if (this.#hasLongInOutbox && connection?.flow.queue === undefined) this.#beginLongMessages();
    this.#hasLongInOutbox = false;
    if (connection) {
      if (this.#waiting.length > 0) connection.write(this.#freshMessages());
      const unread = this.server ? undefined : this.#context.unreadReplies;
      unread?.update(connection);
      if (this.#outbox.length > 0) connection.write(this.#outbox);
      unread?.update(connection);
      this.#waiting = [];
      this.#outbox = [];
      this.#queuedBytes = 0;
      const isStalled = this.server !== undefined && this.#failureDetector.onSent(connection);
      if (isStalled && !this.#context.isRemoved) this.dial();
      return;
    }
    if (!this.isMember) {
      this.#context.counters.droppedUnroutable += this.#outbox.length;
      this.#queuedBytes = 0;
    } else {
      const queuedAt = performance.now();
      for (const bytes of this.#outbox) this.#waiting.push({ bytes, queuedAt, tries: 0 });
      if (this.wantsConnection) this.dial();
    }
    this.#outbox = [];
  }

  /** The waiting messages that are still worth sending. */
  #freshMessages(): readonly Uint8Array[] {
    const oldest = this.#dropsStaleMessages ? performance.now() - STALE_MS : -Infinity;
    const fresh = this.#waiting.filter(({ queuedAt }) => queuedAt >= oldest);
    this.#context.counters.droppedAfterRetries += this.#waiting.length - fresh.length;
    return fresh.map(({ bytes }) => bytes);
  }

  /** Without a send queue, the transfers of long messages begin at once. */
  #beginLongMessages(): void {
    const messages = this.#outbox;
    this.#outbox = [];
    for (const bytes of messages) {
      if (this.#transfers.accepts(bytes)) this.#transfers.sendLong(bytes);
      else this.#outbox.push(bytes);
    }
  }

  /** Adds a new connection and uses it for all further sends. */
  attach(opened: IdentifiedSocket, needsKey: boolean): void {
    const { inboxes, counters, limits, helloExchange } = this.#context;
    opened.reader.limit = this.server
      ? Math.max(limits.payloadBytes, PROBE_BYTES)
      : limits.clientPayloadBytes;
    const connection = new PeerConnection(opened, inboxes, counters, this);
    connection.needsKey = needsKey;
    const tookSignals = this.#hello?.takesSignals === true && this.#rejection === undefined;
    if (this.takesSignals && tookSignals) connection.flow.expectSignals();
    this.#connections.unshift(connection);
    this.connectionsOpened++;
    this.#isGone = false;
    this.#surplusConnection()?.retire(limits);
    if (this.server && helloExchange?.initiates) connection.sendHello(helloExchange.helloFor(this));
    if (this.#rejection !== undefined) {
      this.#rejectionTimer ??= setTimeout(
        () => this.#setRejection(undefined),
        limits.helloTimeoutMs,
      );
    }
    this.flush();
    this.#transfers.resume();
    connection.start();
  }

  /** The connection to close if there are too many. A clone must not evict those of its original. */
  #surplusConnection(): PeerConnection | undefined {
    const oldest = this.#connections[this.#context.limits.connectionsPerPeer];
    const muted = oldest && this.#connections.findLast(({ isMuted, isOpen }) => isMuted && isOpen);
    return muted ?? oldest;
  }

  /** Connects to the peer, if it is a server of the service. */
  dial(): void {
    this.#dialler?.dial();
  }

  /** Drops unwritten messages, and closes all connections after their pending writes. */
  close(): void {
    this.#stop();
    for (const connection of this.#connections) connection.end(this.#context.limits);
  }

  /** Closes this peer because its end point has a new role. */
  closeForReplacement(): void {
    this.#stop();
    for (const connection of this.#connections) connection.retire(this.#context.limits);
  }

  #stop(): void {
    this.#closed = true;
    this.#transfers.close();
    this.#dialler?.stop();
  }

  /** Stops dialling a server that is no longer a member. Existing connections still carry messages both ways. */
  retire(): void {
    this.#dialler?.stop();
    this.#dialler = undefined;
  }

  get isConnected(): boolean {
    return this.#connections.length > 0;
  }

  /** Sends the current hello on each connection that has received one. Waits while the queue is full. */
  sendUpdatedHello(helloExchange: HelloExchange): void {
    clearTimeout(this.#helloTimer);
    if (this.#closed || !this.isConnected) return;
    if (this.queued >= this.#limit) {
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

  /** Closes all connections immediately. */
  destroy(): void {
    for (const connection of this.#connections) connection.destroy();
  }

  heard(): void {
    this.#dialler?.resetBackoff();
    if (this.#failureDetector.onReceived()) this.#context.reachChanged();
  }

  createQueue(writer: SocketWriter): SendQueue {
    return new SendQueue(writer, () => this.#context.classifier ?? {}, this.#transfers);
  }

  delayed(): void {
    this.#context.delayed?.();
  }

  /**
   * Called while a server does not respond on a connection. Dials again, unless a newer connection has replaced it.
   * If stale messages must be dropped, destroys a replaced or dead connection, so that it cannot deliver them later.
   */
  silent(connection: PeerConnection, isDead: boolean): void {
    if (connection.isMuted) return;
    const isReplaced = connection !== this.#writableConnection();
    if (!isReplaced && !this.#context.isRemoved) this.dial();
    if (!(isReplaced || isDead) || !this.#dropsStaleMessages) return;
    // The peer may write on an older connection. Its kernel retransmits even after a close, until this end is closed.
    const older = this.#connections.slice(this.#connections.indexOf(connection) + 1);
    for (const other of older) if (other.flow.quietMs >= STALE_MS) other.destroy();
    connection.destroy();
  }

  get #dropsStaleMessages(): boolean {
    return this.takesSignals && this.#context.classifier?.prefersLossToDelay === true;
  }

  abandoned(below: number): void {
    this.#context.requestsAbandoned?.(this.endPoint, below);
  }

  onComparison(message: Uint8Array): void {
    if (!this.#hasMemberRights) return;
    this.#context.onComparison?.(this.endPoint, message);
    this.#context.onCodeReport?.(this.endPoint, message);
    this.#context.onLogEndMessage?.(this.endPoint, message);
  }

  /** Writes a signal ahead of all queued messages. Drops it if the peer does not respond. */
  signal(frame: Uint8Array): void {
    if (this.isReached) this.#writableConnection()?.flow.signal(frame);
  }

  /** Checks whether a connected server still responds. */
  checkLiveness(): void {
    const connection = this.#writableConnection();
    if (connection === undefined) return;
    const canProbe = this.#hello?.takesQuestions === true;
    if (this.#failureDetector.check(connection, canProbe)) this.#context.reachChanged();
    if (this.#failureDetector.isSilent && !this.#context.isRemoved) this.dial();
    // The hello that the host waits for may be behind messages that fill its inbox. A new connection begins with it.
    const awaitsHello = this.#context.helloExchange?.awaitsHelloFrom(this.endPoint);
    if (awaitsHello && this.#connections.some(({ isReading }) => !isReading)) this.dial();
  }

  onHello(connection: PeerConnection, hello: Hello): void {
    const { helloExchange, limits, counters } = this.#context;
    if (helloExchange === undefined) return;
    const serverKind = hello.hasMoved ? 'moved' : 'vouching';
    if (hello.members !== undefined)
      this.#context.hearMembers(this, hello.members, this.server ? serverKind : 'other');
    if (this.#closed) return; // The new service file changed this peer's role.
    if (this.server === undefined) {
      const rejection = this.#clientRejection(connection, hello);
      if (rejection !== undefined) {
        connection.reject(limits, encodeHello({ refusal: rejection }));
        return;
      }
      connection.sendHello(helloExchange.helloFor(this, hello));
      if (hello.wantsRelay) this.relaying ??= 'wanted';
      if (hello.isServerClient) this.#context.serverClients?.add(this.endPoint);
      return;
    }
    if (hello.isOutdated && hello.refusal !== undefined) {
      // A process that may be outdated itself is not believed.
      if (!connection.isMuted) helloExchange.onRefusedAsOutdated(this.server, hello.refusal);
      this.#closeRefused(connection, `refuses this server, which ${hello.refusal}`);
      return;
    }
    const order = helloExchange.historyOrder(this.server, hello);
    if (this.#processes?.admit(connection, hello, order) === false) {
      if (order === 'earlier') this.#rejectUnlessConnected('may have outdated data');
      this.#transfers.resume();
      return;
    }
    const rejection = helloExchange.checkHello(this.server, hello);
    // A rejected server gets the hello too, so that it can make the same checks.
    connection.sendHello(helloExchange.helloFor(this, hello));
    this.#setRejection(rejection);
    this.#transfers.onHello(hello);
    this.#hello = hello;
    if (this.#rejection === undefined) return;
    this.#transfers.end();
    counters.refused.otherParameters++;
    counters.droppedRefused += connection.reject(limits);
  }

  /** Checks the hellos that arrived before this server had opened its data, and drops the messages of a refused one. */
  recheckHellos(): void {
    const hellos = this.#processes?.hellos ?? [];
    for (const [connection, hello] of hellos)
      if (connection.isOpen) this.onHello(connection, hello);
    if (hellos.length > 0) this.#discardUnlessConnected();
  }

  #discardUnlessConnected(): void {
    if (!this.#hasAcceptedProcess) this.#context.inboxes.discardWhile(this.endPoint, () => true);
  }

  get #hasAcceptedProcess(): boolean {
    return this.#connections.some((each) => each.isOpen && each.hasReceivedHello && !each.isMuted);
  }

  refuseProcess(connection: PeerConnection, reason: string): void {
    const { helloExchange, counters } = this.#context;
    if (helloExchange === undefined || this.server === undefined) return;
    counters.refused.otherParameters++;
    connection.sendHello(helloExchange.helloFor(this));
    this.#closeRefused(connection, reason, helloExchange.refuseProcess(this.server, reason));
  }

  #closeRefused(connection: PeerConnection, reason: string, finalFrames?: readonly Uint8Array[]) {
    connection.reject(this.#context.limits, finalFrames);
    this.#rejectUnlessConnected(reason);
  }

  /** Another process of the server keeps its connections. */
  #rejectUnlessConnected(reason: string): void {
    if (!this.#hasAcceptedProcess) this.#setRejection(reason);
  }

  /** Returns and counts the reason for rejecting a client, if there is one. */
  #clientRejection(connection: PeerConnection, hello: Hello): string | undefined {
    const { gate, helloExchange, counters, hasClientKeys } = this.#context;
    if (hello.proof === NO_PROOF && this.#lacksKey(connection))
      return this.#context.refuseKeyless(this);
    // In a service without client keys, a key adds nothing to an allowed address.
    const checksKey = hasClientKeys || connection.needsKey;
    const gateRejection = checksKey ? gate?.rejectionOf(this.endPoint, hello) : undefined;
    if (gateRejection !== undefined) {
      counters.refused.unknownKey++;
      return gateRejection;
    }
    const conflict = helloExchange?.checkClientHello(hello);
    if (conflict !== undefined) counters.refused.otherParameters++;
    return conflict;
  }

  onMissingHello(): void {
    if (this.server === undefined) return;
    this.#context.helloExchange?.onMissingHello(this.server);
    this.#transfers.onHello({});
    this.#hello = {};
    this.#transfers.end();
    this.#setRejection(undefined);
  }

  /** Sends a rejection on each connection that supports hellos, and closes it. */
  reject(finalFrames: readonly Uint8Array[]): void {
    for (const connection of this.#connections) {
      if (!connection.hasReceivedHello || !connection.isOpen) continue;
      connection.reject(this.#context.limits, finalFrames);
    }
  }

  closeWithReason(connection: PeerConnection, reason: string): boolean {
    const { helloExchange, limits } = this.#context;
    if (this.server !== undefined || helloExchange === undefined) return false;
    connection.reject(limits, helloExchange.closingHello(reason));
    return true;
  }

  closed(connection: PeerConnection, reason: string | undefined): void {
    this.#connections.splice(this.#connections.indexOf(connection), 1);
    this.#processes?.closed(connection);
    this.#context.unreadReplies?.delete(connection);
    // The sender of these messages can no longer be checked.
    if (this.server && this.#context.helloExchange?.isOpening) this.#discardUnlessConnected();
    this.#context.reachChanged();
    if (reason !== undefined) this.#context.exceededLimit(this, reason);
    this.#transfers.resume();
    if (this.#connections.length > 0) return;
    this.#cancelRejectionTimer();
    this.#context.abandoned(this);
    if (this.#eager) this.dial();
  }

  opened(connection: IdentifiedSocket): void {
    this.#context.opened(connection);
  }

  dialFailed(failure: HandshakeFailure, isRepeat: boolean): void {
    this.#context.counters.dialsFailed++;
    this.#context.helloExchange?.tableConflicts.delete(this.endPoint);
    this.#context.dialFailed(failure, isRepeat);
    if (failure.isRefused && this.connectionsOpened > 0 && !this.isConnected && !this.#isGone) {
      this.#isGone = true;
      this.#context.inboxes.onWaiting(); // Wakes the host, so that it notices.
    }
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const message of waiting) {
      if (++message.tries < this.#context.limits.tries) {
        this.#waiting.push(message);
      } else {
        this.#context.counters.droppedAfterRetries++;
        this.#queuedBytes -= message.bytes.length + FRAME_OVERHEAD;
      }
    }
    if (this.wantsConnection) this.dial();
  }

  /** Called after the peer's hello, or once it appears not to send one. */
  #setRejection(rejection: string | undefined): void {
    this.#rejection = rejection;
    this.#cancelRejectionTimer();
    this.#context.reachChanged();
  }

  #cancelRejectionTimer(): void {
    clearTimeout(this.#rejectionTimer);
    this.#rejectionTimer = undefined;
  }

  /** Returns the newest writable connection. */
  #writableConnection(): PeerConnection | undefined {
    for (const connection of this.#connections)
      if (connection.isOpen && !connection.isMuted) return connection;
    return undefined;
  }
}
