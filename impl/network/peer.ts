/**
 * # A peer
 *
 * Everything that goes to one end point. Messages wait until they are flushed, all in one write,
 * over the newest connection, whoever opened it. If there is none and the peer is a server, it is
 * dialled, and they wait for that; a message that has waited for three attempts in vain is dropped.
 *
 * A server that runs with other parameters is refused. It is still dialled now and then, but until it
 * greets with the right ones nothing else is sent to it.
 *
 * Follows Common/Native/IoFramework.cs of IronFleet; departs from it in that what waits is bounded,
 * and in that a connection that seems stuck is not relied upon.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { type ChunkFrame, ChunkSender } from '../framework/chunkedTransfer.ts';
import type { ChunkedMessage } from '../framework/io.ts';
import type { ServerIdentity } from '../identity/identity.ts';
import { type ConnectionListener, PeerConnection } from './connection.ts';
import { Dialler, type DiallerOwner } from './dialler.ts';
import { encodeHello, type Hello } from './hello.ts';
import type { HelloExchange } from './helloExchange.ts';
import type { PeerRole } from './inboxes.ts';
import { isLong, LongReceiver, LongSender } from './longMessage.ts';
import type { PeerContext } from './peerContext.ts';
import type { HandshakeFailure, IdentifiedSocket } from './pendingConnection.ts';
import { isRelayFrame } from './relay.ts';
import { QUESTION_BYTES, Silence } from './silence.ts';
import { FRAME_OVERHEAD } from './transportLimits.ts';

interface Waiting {
  readonly bytes: Uint8Array;
  /** Attempts to connect that have failed while it waited. */
  tries: number;
}

export class Peer implements ConnectionListener, DiallerOwner {
  readonly endPoint: EndPoint;
  /** Where to dial it; unknown of clients. */
  readonly server: ServerIdentity | undefined;
  readonly #context: PeerContext;
  readonly #limit: number;
  /** Whether to keep a connection at all times, and not only when there is something to send. */
  readonly #eager: boolean;
  /** Newest first. */
  readonly #connections: PeerConnection[] = [];
  /** Sent since the last flush. */
  #outbox: Uint8Array[] = [];
  /** Flushed while there was no connection. */
  #waiting: Waiting[] = [];
  /** What the messages in both cost. */
  #cost = 0;
  /** Missing for clients, and for servers that were removed. */
  #dialler: Dialler | undefined;
  readonly #silence: Silence;
  /** Why the peer is refused, by its last greeting. */
  #refusal: string | undefined;
  /** Ends the refusal if the peer is connected again and does not greet. */
  #pardon: NodeJS.Timeout | undefined;
  #closed = false;
  #wasConnected = false;
  #isGone = false;
  /** What a server has told last; nothing is in it if a message came first. */
  #told: Hello | undefined;
  /** Whether a client wants to be relayed, and whether that has begun; see `relay.ts`. */
  relaying: 'wanted' | 'begun' | undefined;
  readonly #pieces: PeerPieces;

  constructor(
    endPoint: EndPoint,
    server: ServerIdentity | undefined,
    context: PeerContext,
    eager: boolean,
  ) {
    this.endPoint = endPoint;
    this.server = server;
    this.#context = context;
    this.#limit = server ? context.limits.outboxBytes : context.limits.clientOutboxBytes;
    this.#eager = eager;
    this.#dialler = server && new Dialler(server, context, this);
    this.#silence = new Silence(context.silenceTimes);
    this.#pieces = new PeerPieces(endPoint, context, () => this.#openConnection());
  }

  get standing(): PeerRole {
    return this.server ? 'server' : 'client';
  }

  /** Whether it is one of the service's present servers. */
  get isMember(): boolean {
    return this.#dialler !== undefined;
  }

  /** What is on its way to the peer, in bytes. */
  get queued(): number {
    return this.#cost + (this.#connections[0]?.backlog ?? 0);
  }

  /** Why the peer is refused, if it is. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  /** What a server has told last. */
  get told(): Hello | undefined {
    return this.#told;
  }

  /** Whether something waits for a connection, or there must always be one. */
  get wantsConnection(): boolean {
    const isEmpty = this.#waiting.length === 0 && !this.#pieces.isSendingLong;
    return !isEmpty || (this.#eager && this.#connections.length === 0);
  }

  /** Whether it was connected, and has refused connections since: its process has ended. */
  get isGone(): boolean {
    return this.#isGone;
  }

  /** Whether the peer takes proposals that say what is chosen, as far as it has told. */
  get takesChosen(): boolean {
    return this.#told === undefined || this.#told.takesChosen === true;
  }

  /** The connection over which relayed messages go to a server, if it takes them. */
  get relayConnection(): PeerConnection | undefined {
    const isTaking = this.#told?.takesRelayed === true && this.#refusal === undefined;
    return isTaking ? this.#openConnection() : undefined;
  }

  /** Whether there is a connection that carries messages, and not only in one direction. */
  get isReached(): boolean {
    const isHeard = this.#refusal === undefined && !this.#silence.isSilent;
    return isHeard && this.#openConnection()?.hasReceivedFrame === true;
  }

  /**
   * Whether there is a connection on which the peer is not refused; if there is none, dials. A peer
   * that says nothing for a while does not greet.
   */
  connect(): boolean {
    const connection = this.#refusal === undefined ? this.#openConnection() : undefined;
    if (connection === undefined) {
      this.dial();
      return false;
    }
    if (this.#context.greeter === undefined) return true;
    const age = performance.now() - connection.openedAt;
    return connection.hasReceivedFrame || age >= this.#context.limits.greetingMs;
  }

  /**
   * Queues a message. It is dropped if what is queued reaches the limit; below that there is room
   * for a message of any size, lest a long one never gets a place in a queue that is always busy.
   * Says whether it is the first since the last flush.
   */
  send(bytes: Uint8Array): boolean {
    if (this.#refusal !== undefined) {
      this.#context.counters.droppedRefused++;
      return false;
    }
    if (this.#pieces.takesLong && isLong(bytes) && !isRelayFrame(bytes)) {
      return this.#pieces.sendLong(bytes);
    }
    const cost = bytes.length + FRAME_OVERHEAD;
    const hasSpareRoom = () => this.server === undefined && this.#context.takeSpareRoom(cost);
    if (this.queued >= this.#limit && !hasSpareRoom()) {
      this.#context.counters.droppedQueueFull++;
      return false;
    }
    this.#cost += cost;
    return this.#outbox.push(bytes) === 1;
  }

  /**
   * Sends bytes that a message to the peer is likely to have, and calls back when it has them, or will not.
   * Gives a function that forgets them unless there is such a message; nothing if the peer takes no such bytes.
   */
  sendAhead(bytes: Uint8Array, onKnown: () => void): (() => void) | undefined {
    const { takesLong } = this.#pieces;
    return takesLong && this.isReached ? this.#pieces.sendAhead(bytes, onKnown) : undefined;
  }

  /**
   * Sends a message in pieces, if the peer takes it so; says whether it does. It is lost if another
   * is on its way.
   */
  sendInPieces(begin: () => ChunkedMessage): boolean {
    if (!this.#pieces.isTaking) return false;
    if (this.#refusal !== undefined) this.#context.counters.droppedRefused++;
    else this.#pieces.send(begin);
    return true;
  }

  hearPiece(connection: PeerConnection, piece: ChunkFrame): void {
    if (this.server !== undefined) this.#pieces.hear(connection, piece);
  }

  hearMessages(from: PeerConnection, heard: readonly Uint8Array[]): readonly Uint8Array[] {
    const { gate, relay } = this.#context;
    const messages = gate && !this.server ? gate.pass(this.endPoint, heard, false) : heard;
    return this.relaying && messages.length > 0 ? relay.pass(this, from, messages) : messages;
  }

  hearRelayed(frame: Uint8Array): void {
    if (this.isMember) this.#context.relay.hear(this.endPoint, frame);
  }

  /** Writes what has been sent, or has it wait for a connection if there can be one. */
  flush(): void {
    this.#pieces.flush();
    const connection = this.#openConnection();
    if (connection) {
      if (this.#waiting.length > 0) connection.write(this.#waiting.map(({ bytes }) => bytes));
      if (this.#outbox.length > 0) connection.write(this.#outbox);
      this.#waiting = [];
      this.#outbox = [];
      this.#cost = 0;
      if (this.server && this.#silence.sent(connection) && !this.#context.isRemoved) this.dial();
      return;
    }
    if (!this.isMember) {
      this.#context.counters.droppedUnroutable += this.#outbox.length;
      this.#cost = 0;
    } else {
      for (const bytes of this.#outbox) this.#waiting.push({ bytes, tries: 0 });
      if (this.wantsConnection) this.dial();
    }
    this.#outbox = [];
  }

  /** From now on this connection, the newest, is the one to send over. */
  attach(opened: IdentifiedSocket): void {
    const { inboxes, counters, limits, greeter } = this.#context;
    opened.reader.limit = this.server
      ? Math.max(limits.payloadBytes, QUESTION_BYTES)
      : limits.clientPayloadBytes;
    const connection = new PeerConnection(opened, inboxes, counters, this);
    this.#connections.unshift(connection);
    this.#wasConnected = true;
    this.#isGone = false;
    this.#connections[limits.connectionsPerPeer]?.retire(limits);
    if (this.server && greeter?.initiates) connection.sendHello(greeter.helloFor(this));
    if (this.#refusal !== undefined) {
      this.#pardon ??= setTimeout(() => this.#setRefusal(undefined), limits.greetingMs);
    }
    this.flush();
    this.#pieces.resume();
    connection.start();
  }

  /** Connects to the peer, if it is a server of the service. */
  dial(): void {
    this.#dialler?.dial();
  }

  /** Forgets what has not been written, and ends all connections as soon as what has been is. */
  close(): void {
    this.#stop();
    for (const connection of this.#connections) connection.end(this.#context.limits);
  }

  /** Makes room for a peer of another kind with the same end point. */
  makeWay(): void {
    this.#stop();
    for (const connection of this.#connections) connection.retire(this.#context.limits);
  }

  #stop(): void {
    this.#closed = true;
    this.#pieces.close();
    this.#dialler?.stop();
  }

  /**
   * The server is none of the service any more. It is not dialled from now on, but as long as it is
   * connected, messages go both ways.
   */
  retire(): void {
    this.#dialler?.stop();
    this.#dialler = undefined;
  }

  /** Whether it has a connection. */
  get isConnected(): boolean {
    return this.#connections.length > 0;
  }

  /** Tells the peer what is new, if it has greeted and takes what it is sent. */
  tellNews(greeter: HelloExchange): void {
    if (this.queued >= this.#limit) return;
    for (const connection of this.#connections) {
      if (connection.hasReceivedHello && connection.isOpen)
        connection.sendHello(greeter.helloFor(this));
    }
  }

  /** Ends all connections at once. */
  destroy(): void {
    for (const connection of this.#connections) connection.destroy();
  }

  heard(): void {
    this.#dialler?.resetBackoff();
    if (this.#silence.heard()) this.#context.reachChanged();
  }

  /** Sees whether a connected server still answers. */
  checkSilence(): void {
    const connection = this.#openConnection();
    if (connection === undefined) return;
    const mayAsk = this.#told?.takesQuestions === true;
    if (this.#silence.check(connection, mayAsk)) this.#context.reachChanged();
    if (this.#silence.isSilent && !this.#context.isRemoved) this.dial();
  }

  greeted(connection: PeerConnection, greeting: Hello): void {
    const { greeter, limits, counters } = this.#context;
    if (greeter === undefined) return;
    if (greeting.members !== undefined) this.#context.hearMembers(this, greeting.members);
    if (this.#closed) return; // That made it a peer of another kind.
    const objection = this.server
      ? undefined
      : this.#context.gate?.objectionTo(this.endPoint, greeting);
    if (objection !== undefined) {
      counters.refused.unknownKey++;
      connection.reject(limits, encodeHello({ refusal: objection }));
      return;
    }
    const refusal = this.server && greeter.checkHello(this.server, greeting);
    connection.sendHello(greeter.helloFor(this));
    if (this.server === undefined && greeting.wantsRelay) this.relaying ??= 'wanted';
    if (this.server === undefined) return;
    this.#setRefusal(refusal);
    this.#pieces.greeted(greeting);
    this.#told = greeting;
    if (this.#refusal === undefined) return;
    this.#pieces.end();
    counters.refused.otherParameters++;
    counters.droppedRefused += connection.reject(limits);
  }

  omittedGreeting(): void {
    if (this.server === undefined) return;
    this.#context.greeter?.onMissingHello(this.server);
    this.#pieces.greeted({});
    this.#told = {};
    this.#pieces.end();
    this.#setRefusal(undefined);
  }

  /** Tells a client why it is refused, if it understands, and then ends its connections. */
  refuse(farewell: readonly Uint8Array[]): void {
    for (const connection of this.#connections) {
      if (!connection.hasReceivedHello || !connection.isOpen) continue;
      connection.reject(this.#context.limits, farewell);
    }
  }

  closed(connection: PeerConnection, trouble: string | undefined): void {
    this.#connections.splice(this.#connections.indexOf(connection), 1);
    this.#context.reachChanged();
    if (trouble !== undefined) this.#context.troubled(this, trouble);
    this.#pieces.resume();
    if (this.#connections.length > 0) return;
    this.#endWait();
    this.#context.abandoned(this);
    if (this.#eager) this.dial();
  }

  opened(connection: IdentifiedSocket): void {
    this.#context.opened(connection);
  }

  dialFailed(failure: HandshakeFailure, again: boolean): void {
    this.#context.counters.dialsFailed++;
    this.#context.dialFailed(failure, again);
    if (failure.isRefused && this.#wasConnected && !this.isConnected && !this.#isGone) {
      this.#isGone = true;
      this.#context.inboxes.onWaiting();
    }
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const message of waiting) {
      if (++message.tries < this.#context.limits.tries) {
        this.#waiting.push(message);
      } else {
        this.#context.counters.droppedAfterRetries++;
        this.#cost -= message.bytes.length + FRAME_OVERHEAD;
      }
    }
    if (this.wantsConnection) this.dial();
  }

  /** The peer has greeted, or seems not to do that. */
  #setRefusal(refusal: string | undefined): void {
    this.#refusal = refusal;
    this.#endWait();
    this.#context.reachChanged();
  }

  #endWait(): void {
    clearTimeout(this.#pardon);
    this.#pardon = undefined;
  }

  /** The newest that something can be written to. */
  #openConnection(): PeerConnection | undefined {
    for (const connection of this.#connections) if (connection.isOpen) return connection;
    return undefined;
  }
}

/**
 * What a server is sent and sends in pieces. Messages that are written while they are sent, one at a time, and long
 * ones; see `impl/framework/chunkedTransfer.ts` and `longMessage.ts`.
 */
export class PeerPieces {
  /** Whether the server takes messages in pieces, by its last greeting. */
  isTaking = false;
  /** Whether it takes every long message so. */
  takesLong = false;
  readonly #endPoint: EndPoint;
  readonly #context: PeerContext;
  readonly #written: ChunkSender;
  readonly #long: LongSender;
  /** Long messages since the last flush. */
  #longOutbox: Uint8Array[] = [];
  readonly #arriving: LongReceiver;

  constructor(
    endPoint: EndPoint,
    context: PeerContext,
    openConnection: () => PeerConnection | undefined,
  ) {
    this.#endPoint = endPoint;
    this.#context = context;
    this.#written = new ChunkSender(openConnection);
    this.#long = new LongSender(openConnection);
    const { inboxes, limits } = context;
    this.#arriving = new LongReceiver(endPoint, inboxes, limits.payloadBytes, (frame) =>
      openConnection()?.write([frame]),
    );
  }

  /** Whether a long message is on its way. */
  get isSendingLong(): boolean {
    return this.#long.isBusy;
  }

  greeted({ takesPieces, takesLong }: Hello): void {
    this.isTaking = takesPieces === true;
    this.takesLong = takesLong === true;
  }

  /** Sends a message that is written meanwhile. It is lost if another is on its way. */
  send(begin: () => ChunkedMessage): void {
    if (this.#written.isBusy) this.#context.counters.droppedQueueFull++;
    else this.#written.send(begin());
  }

  /**
   * Queues a long message; says whether it is the first since the last flush. Others pass it, so it does not
   * count with them, but with those that wait behind it.
   */
  sendLong(bytes: Uint8Array): boolean {
    if (this.#long.queuedBytes < this.#context.limits.outboxBytes) {
      return this.#longOutbox.push(bytes) === 1;
    }
    this.#context.counters.droppedQueueFull++;
    return false;
  }

  /** See {@link Peer.sendAhead}. */
  sendAhead(bytes: Uint8Array, onKnown: () => void): () => void {
    return this.#long.sendAhead(bytes, onKnown);
  }

  hear(connection: PeerConnection, piece: ChunkFrame): void {
    this.#written.onReply(piece);
    this.#long.onReply(piece);
    if (piece.kind === 'confirm') return;
    if (this.#arriving.accepts(piece)) {
      this.#arriving.receive(piece);
      return;
    }
    const answer = this.#context.pieces.receive(this.#endPoint, piece);
    if (answer !== undefined) connection.write([answer]);
  }

  flush(): void {
    for (const bytes of this.#longOutbox) this.#long.send(bytes);
    this.#longOutbox = [];
  }

  /** Goes on over another connection. */
  resume(): void {
    this.#written.resume();
    this.#long.resume();
  }

  /** Forgets what is on its way to the server. */
  end(): void {
    this.#written.end();
    this.#long.end();
  }

  /** Forgets what is on its way from it as well. */
  close(): void {
    this.end();
    this.#arriving.discard();
  }
}
