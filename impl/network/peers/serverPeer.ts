/**
 * # Another server as a peer
 *
 * If the server has no connection, it is dialled while its messages wait. A message is dropped after three failed
 * attempts. Unlike in IronFleet, a connection that appears stalled is replaced.
 *
 * `onHello` checks the server's *hello*, its announcement of parameters and capabilities. A server with different
 * parameters is rejected. It is still dialled occasionally, but is sent no messages until its hello has the right
 * parameters. Only one process of a server is accepted at a time; see `serverProcesses.ts`.
 *
 * Between servers that take *signals*, the frames for flow control (`../wire/signals.ts`), each connection also has a
 * *send queue* (`../flow/sendQueue.ts`). *Long* messages are sent in chunks: they are those that `#transfers` accepts.
 */

import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { ChunkFrame, ChunkReceiver } from '../../framework/chunkedTransfer.ts';
import type { ChunkedMessage } from '../../framework/io.ts';
import type { ServerIdentity } from '../../identity/identity.ts';
import { type ConnectionListener, PeerConnection } from '../connection/connection.ts';
import { Dialler, type DiallerOwner } from '../connection/dialler.ts';
import type { Handshake } from '../connection/handshake.ts';
import type { HandshakeFailure, IdentifiedSocket } from '../connection/pendingConnection.ts';
import { SendQueue } from '../flow/sendQueue.ts';
import type { SocketWriter } from '../flow/socketWriter.ts';
import { OUTBOX_BYTES } from '../transportLimits.ts';
import type { Hello } from '../wire/hello.ts';
import { FailureDetector, type FailureDetectorTimes, PROBE_BYTES } from './failureDetector.ts';
import { Peer, type PeerContext } from './peer.ts';
import { PeerTransfers } from './peerTransfers.ts';
import { ServerProcesses } from './serverProcesses.ts';

export interface ServerContext extends PeerContext {
  readonly silenceTimes: FailureDetectorTimes;
  readonly chunks: ChunkReceiver;
  readonly handshake: Handshake;
  /** True if this server was removed from the service, so silence from the others is expected. */
  readonly isRemoved: boolean;
  /** True for a server that the newest service file has removed, and the host's log has not. */
  isLeaving(server: EndPoint): boolean;
  /** A connection was dialled, and is now open. */
  opened(connection: IdentifiedSocket): void;
  /**
   * A server was unreachable or failed the handshake. `isRepeat` is true unless this was the first attempt since it
   * last sent data.
   */
  dialFailed(failure: HandshakeFailure, isRepeat: boolean): void;
  /** A member has sent a `compare` signal. */
  onComparison(server: EndPoint, message: Uint8Array): void;
}

/** A message that has waited this long for a connection is stale; see `Traffic.prefersLossToDelay`. */
const STALE_MS = 2000;

export class ServerPeer extends Peer<ServerContext> implements ConnectionListener, DiallerOwner {
  readonly role = 'server';
  readonly server: ServerIdentity;
  /** How many connections the server has had. */
  connectionsOpened = 0;
  /** Whether to keep a connection at all times, and not only when there is something to send. */
  readonly #eager: boolean;
  /** Missing if the server was removed. */
  #dialler: Dialler | undefined;
  readonly #processes: ServerProcesses;
  readonly #failureDetector: FailureDetector;
  readonly #transfers: PeerTransfers;
  #hasLongInOutbox = false;
  #hello: Hello | undefined;
  #rejection: string | undefined;
  /** Lifts the rejection if the server reconnects and sends no hello. */
  #rejectionTimer: NodeJS.Timeout | undefined;
  #isDown = false;

  constructor(server: ServerIdentity, context: ServerContext, eager: boolean) {
    super(server.endPoint, context, context.limits.outboxBytes);
    this.server = server;
    this.#eager = eager;
    this.#dialler = new Dialler(server, context, this);
    this.#processes = new ServerProcesses(this, context.limits.silenceMs);
    this.#failureDetector = new FailureDetector(context.silenceTimes);
    this.#transfers = new PeerTransfers(server.endPoint, context, () => this.writableConnection());
  }

  get isMember(): boolean {
    return this.#dialler !== undefined;
  }

  /** The server's latest hello. Empty if it sent a message first. */
  get hello(): Hello | undefined {
    return this.#hello;
  }

  /** Why the server is rejected, or `undefined` if it is accepted. */
  get rejection(): string | undefined {
    return this.#rejection;
  }

  /** True if the server was connected and now refuses connections, which means that its process has exited. */
  get isGone(): boolean {
    return this.#isDown && this.connectionsOpened > 0;
  }

  /** True if the server refuses connections, which means that it has no process. */
  get isDown(): boolean {
    return this.#isDown;
  }

  /** True if a connection carries messages in both directions. */
  get isReached(): boolean {
    const isResponsive = this.#rejection === undefined && !this.#failureDetector.isSilent;
    return isResponsive && this.writableConnection()?.hasReceivedFrame === true;
  }

  /** The send window, in bytes: 0 without a connection, and unlimited for a server that takes no signals. */
  get windowBytes(): number {
    const connection = this.writableConnection();
    const window = connection?.flow.queue?.window;
    window?.restartIfIdle(performance.now());
    return connection === undefined ? 0 : (window?.size ?? Infinity);
  }

  /** The connection for relayed messages, if the server accepts them. */
  get relayConnection(): PeerConnection | undefined {
    const acceptsRelayed = this.#hello?.takesRelayed === true && this.#rejection === undefined;
    return acceptsRelayed ? this.writableConnection() : undefined;
  }

  // Sending.

  send(bytes: Uint8Array): boolean {
    if (this.#rejection !== undefined) {
      this.context.counters.droppedRefused++;
      return false;
    }
    if (this.#transfers.accepts(bytes)) return this.#sendLong(bytes);
    if (this.queued >= this.limit && !this.#mayExceedLimit(bytes)) {
      OUTBOX_BYTES.hit();
      this.context.counters.droppedQueueFull++;
      return false;
    }
    return this.outbox.add(bytes);
  }

  /** An urgent message bypasses the send queue. */
  #mayExceedLimit(bytes: Uint8Array): boolean {
    const bypassedBytes = this.newestConnection()?.flow.queue?.shortBytes ?? 0;
    const isUrgent = this.context.traffic.priorityOf?.(bytes) === 'urgent';
    return isUrgent && this.queued - bypassedBytes < this.limit;
  }

  /** Long messages have a limit of their own, so that they do not displace short ones. */
  #sendLong(bytes: Uint8Array): boolean {
    const queued =
      this.#transfers.queuedBytes + (this.newestConnection()?.flow.queue?.longBytes ?? 0);
    if (OUTBOX_BYTES.hitIf(queued >= this.limit)) {
      this.context.counters.droppedQueueFull++;
      return false;
    }
    this.#hasLongInOutbox = true;
    return this.outbox.addLong(bytes);
  }

  /**
   * Sends the likely body of a future message, and calls back when it is delivered or abandoned. Returns a function
   * that discards the body if unused, or `undefined` if the server cannot accept it.
   */
  sendAhead(bytes: Uint8Array, onDelivered: () => void): (() => void) | undefined {
    const { takesLong } = this.#transfers;
    return takesLong && this.isReached ? this.#transfers.sendAhead(bytes, onDelivered) : undefined;
  }

  /**
   * Sends a chunked message, or returns false if the server does not support them. The message is dropped if another is
   * in flight.
   */
  sendChunked(begin: () => ChunkedMessage): boolean {
    if (!this.#transfers.acceptsChunks) return false;
    if (this.#rejection !== undefined) this.context.counters.droppedRefused++;
    else this.#transfers.send(begin);
    return true;
  }

  /** Writes a signal ahead of all queued messages. Drops it if the server does not respond. */
  signal(frame: Uint8Array): void {
    if (this.isReached) this.writableConnection()?.flow.signal(frame);
  }

  flush(): void {
    const { outbox } = this;
    const connection = this.writableConnection();
    // Without a send queue, the transfers of long messages begin at once.
    if (this.#hasLongInOutbox && connection?.flow.queue === undefined)
      outbox.beginLong(this.#transfers);
    this.#hasLongInOutbox = false;
    if (connection) {
      const dropsStale = outbox.isWaiting && this.#dropsStaleMessages;
      outbox.writeTo(connection, dropsStale ? performance.now() - STALE_MS : -Infinity);
      const isStalled = this.#failureDetector.onSent(connection);
      if (isStalled && !this.context.isRemoved) this.dial();
    } else if (this.isMember) {
      outbox.keep();
      if (this.wantsConnection) this.dial();
    } else {
      outbox.drop();
    }
  }

  get #dropsStaleMessages(): boolean {
    return this.takesSignals && this.context.traffic.prefersLossToDelay === true;
  }

  // Connecting.

  /** Whether something waits for a connection, or there must always be one. */
  get wantsConnection(): boolean {
    const isWaiting = this.outbox.isWaiting || this.#transfers.isSendingLong;
    return isWaiting || (this.#eager && !this.isConnected);
  }

  /** Connects to the server, unless it was removed. */
  dial(): void {
    this.#dialler?.dial();
  }

  /**
   * Returns true if the server is connected and accepted. Dials if there is no usable connection. A server that stays
   * silent for the hello timeout is assumed not to send hellos.
   */
  connect(): boolean {
    const connection = this.#rejection === undefined ? this.writableConnection() : undefined;
    if (connection === undefined) {
      this.dial();
      return false;
    }
    if (this.context.helloExchange === undefined) return true;
    const age = performance.now() - connection.openedAt;
    return connection.hasReceivedFrame || age >= this.context.limits.helloTimeoutMs;
  }

  opened(connection: IdentifiedSocket): void {
    this.context.opened(connection);
  }

  dialFailed(failure: HandshakeFailure, isRepeat: boolean): void {
    const { context } = this;
    context.counters.dialsFailed++;
    context.helloExchange?.tableConflicts.delete(this.endPoint);
    context.dialFailed(failure, isRepeat);
    if (failure.isRefused && !this.isConnected && !this.#isDown) {
      this.#isDown = true;
      // Wakes the host, or a server that waits for its admission, so that it notices.
      if (this.isGone) context.inboxes.onWaiting();
      context.helloExchange?.onServerDown();
    }
    this.outbox.onDialFailed(context.limits.tries);
    if (this.wantsConnection) this.dial();
  }

  attach(opened: IdentifiedSocket): void {
    const { inboxes, counters, limits, helloExchange } = this.context;
    opened.reader.limit = Math.max(limits.payloadBytes, PROBE_BYTES);
    opened.reader.isTrusted = true;
    const connection = new PeerConnection(opened, inboxes, counters, this);
    const tookSignals = this.#hello?.takesSignals === true && this.#rejection === undefined;
    if (this.takesSignals && tookSignals) connection.flow.expectSignals();
    this.connectionsOpened++;
    this.#isDown = false;
    this.addConnection(connection);
    if (helloExchange?.initiates) connection.sendHello(helloExchange.helloFor(this));
    if (this.#rejection !== undefined) {
      const lift = (): void => this.#setRejection(undefined);
      this.#rejectionTimer ??= setTimeout(lift, limits.helloTimeoutMs);
    }
    this.flush();
    this.#transfers.resume();
    connection.start();
  }

  /** Checks whether a connected server still responds. */
  checkLiveness(): void {
    const connection = this.writableConnection();
    if (connection === undefined) return;
    const canProbe = this.#hello?.takesQuestions === true;
    if (this.#failureDetector.check(connection, canProbe)) this.context.reachChanged();
    if (this.#failureDetector.isSilent && !this.context.isRemoved) this.dial();
    // The hello that the host waits for may be behind messages that fill its inbox. A new connection begins with it.
    const awaitsHello = this.context.helloExchange?.awaitsHelloFrom(this.endPoint);
    if (awaitsHello && this.connections.some(({ isReading }) => !isReading)) this.dial();
  }

  /** Stops dialling a server that is no longer a member. Existing connections still carry messages both ways. */
  retire(): void {
    this.#dialler?.stop();
    this.#dialler = undefined;
  }

  protected override stop(): void {
    super.stop();
    this.#transfers.close();
    this.#dialler?.stop();
  }

  // The events of its connections.

  onData(): void {
    this.#dialler?.resetBackoff();
    if (this.#failureDetector.onReceived()) this.context.reachChanged();
  }

  filterMessages(from: PeerConnection, messages: readonly Uint8Array[]): readonly Uint8Array[] {
    // The server has not yet reported which data it has, so its messages cannot be trusted. They have overtaken that
    // hello, and a new connection begins with it.
    if (this.#processes.isOpening(from)) from.destroy();
    if (from.isMuted || this.#processes.isOpening(from)) return [];
    if (this.#hasMemberRights) return messages;
    return messages.filter((bytes) => this.context.traffic.carriesRequest?.(bytes) !== true);
  }

  onChunk(connection: PeerConnection, chunk: ChunkFrame): void {
    this.#transfers.onChunk(connection, chunk);
  }

  onRelayed(frame: Uint8Array): void {
    if (this.#hasMemberRights) this.context.relay.onFrame(this.endPoint, frame);
  }

  onComparison(message: Uint8Array): void {
    if (this.#hasMemberRights) this.context.onComparison(this.endPoint, message);
  }

  /** False for a removed server. It may still take part in the protocol, but may not pass on clients' requests. */
  get #hasMemberRights(): boolean {
    return this.isMember && !this.context.isLeaving(this.endPoint);
  }

  createQueue(writer: SocketWriter): SendQueue {
    return new SendQueue(writer, () => this.context.traffic, this.#transfers);
  }

  /**
   * Dials again, unless a newer connection has replaced the silent one. If stale messages must be dropped, destroys a
   * replaced or dead connection, so that it cannot deliver them later.
   */
  silent(connection: PeerConnection, isDead: boolean): void {
    if (connection.isMuted) return;
    const isReplaced = connection !== this.writableConnection();
    if (!isReplaced && !this.context.isRemoved) this.dial();
    if (!(isReplaced || isDead) || !this.#dropsStaleMessages) return;
    // The peer may write on an older connection. Its kernel retransmits even after a close, until this end is closed.
    const older = this.connections.slice(this.connections.indexOf(connection) + 1);
    for (const other of older) if (other.flow.quietMs >= STALE_MS) other.destroy();
    connection.destroy();
  }

  closed(connection: PeerConnection, reason: string | undefined): void {
    this.removeConnection(connection);
    this.#processes.closed(connection);
    // Hellos are rechecked once this server has opened its data. That is impossible for a closed connection, so its
    // queued messages are dropped.
    if (this.context.helloExchange?.isOpening) this.#discardUnlessConnected();
    this.context.reachChanged();
    if (reason !== undefined) this.context.exceededLimit(this, reason);
    this.#transfers.resume();
    if (this.isConnected) return;
    this.#cancelRejectionTimer();
    this.context.disconnected(this);
    if (this.#eager) this.dial();
  }

  // Hellos and rejections.

  onHello(connection: PeerConnection, hello: Hello): void {
    const { helloExchange, limits, counters } = this.context;
    if (helloExchange === undefined) return;
    const sender = hello.hasMoved ? 'moved' : 'vouching';
    if (hello.members !== undefined)
      this.context.onServiceFile(this.endPoint, hello.members, sender);
    if (this.isClosed) return; // The new service file changed this peer's role.
    if (hello.isOutdated && hello.refusal !== undefined) {
      // A process that may be outdated itself is not believed.
      if (!connection.isMuted) helloExchange.onRefusedAsOutdated(this.server, hello.refusal);
      this.#closeRejected(connection, `refuses this server, which ${hello.refusal}`);
      return;
    }
    const order = helloExchange.historyOrder(this.server, hello);
    if (!this.#processes.admit(connection, hello, order)) {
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

  onMissingHello(): void {
    this.context.helloExchange?.onMissingHello(this.server);
    this.#transfers.onHello({});
    this.#hello = {};
    this.#transfers.end();
    this.#setRejection(undefined);
  }

  /** Checks the hellos that arrived before this server had opened its data, and drops the messages of a rejected one. */
  recheckHellos(): void {
    const { hellos } = this.#processes;
    for (const [connection, hello] of hellos)
      if (connection.isOpen) this.onHello(connection, hello);
    if (hellos.length > 0) this.#discardUnlessConnected();
  }

  refuseProcess(connection: PeerConnection, reason: string): void {
    const { helloExchange, counters } = this.context;
    if (helloExchange === undefined) return;
    counters.refused.otherParameters++;
    connection.sendHello(helloExchange.helloFor(this));
    this.#closeRejected(connection, reason, helloExchange.refuseProcess(this.server, reason));
  }

  #closeRejected(connection: PeerConnection, reason: string, finalFrames?: readonly Uint8Array[]) {
    connection.reject(this.context.limits, finalFrames);
    this.#rejectUnlessConnected(reason);
  }

  /** Marks the server as rejected, unless another of its processes has an accepted connection. */
  #rejectUnlessConnected(reason: string): void {
    if (!this.#hasAcceptedProcess) this.#setRejection(reason);
  }

  #discardUnlessConnected(): void {
    if (!this.#hasAcceptedProcess) this.context.inboxes.discardWhile(this.endPoint, () => true);
  }

  get #hasAcceptedProcess(): boolean {
    return this.connections.some((each) => each.isOpen && each.hasReceivedHello && !each.isMuted);
  }

  /** Called after the server's hello, or once it appears not to send one. */
  #setRejection(rejection: string | undefined): void {
    this.#rejection = rejection;
    this.#cancelRejectionTimer();
    this.context.reachChanged();
  }

  #cancelRejectionTimer(): void {
    clearTimeout(this.#rejectionTimer);
    this.#rejectionTimer = undefined;
  }
}
