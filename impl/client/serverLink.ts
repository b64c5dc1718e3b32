/**
 * # A client's connection to one server
 *
 * The link redials with exponential back-off whenever the connection breaks. Messages in flight on a broken connection
 * are lost, and the client is notified.
 *
 * A connection passes `dial`, `opened`, `#onHello` and `#markReady`, which reports it to the client. It waits for the
 * *hello*, the first frame of this project's servers, because the hello states whether the client is accepted and how
 * long its requests may be. The original sends no hello, so the timeout is short.
 *
 * If the server supports *signals* (control frames such as pings), a connection that falls silent is replaced. It stays
 * in use until another one is open.
 *
 * Messages sent in one synchronous run of the program are coalesced into a single write.
 */

import type { Socket } from 'node:net';
import { BACKLOGS, Limit, Probe, Tap } from '../framework/probes.ts';
import type { Timers } from '../framework/timers.ts';
import { describe, type ServerIdentity } from '../identity/identity.ts';
import { closeGracefully } from '../network/connection/gracefulClose.ts';
import type { Handshake } from '../network/connection/handshake.ts';
import type {
  HandshakeFailure,
  HandshakeListener,
  IdentifiedSocket,
  PendingConnection,
} from '../network/connection/pendingConnection.ts';
import { SocketWriter, type TransferProgress } from '../network/flow/socketWriter.ts';
import { DEFAULT_LIMITS } from '../network/transportLimits.ts';
import { encodeFrame } from '../network/wire/frame.ts';
import {
  encodeHello,
  type Hello,
  HelloReader,
  isHello,
  MAX_HELLO_FRAME,
} from '../network/wire/hello.ts';
import { encodeSignal, isSignal } from '../network/wire/signals.ts';
import type { RateLimitedLog } from '../support/rateLimitedLog.ts';
import type { NetworkListener } from './network.ts';
import { SignalExchange } from './signalExchange.ts';

/** The longest message that a server may send, in bytes: a reply of 128 MiB with its header. */
export const MAX_MESSAGE = 24 + 0x800_0000;

/** `send` signals backpressure once this many bytes are unsent. */
const HIGH_WATER_MARK = new Limit(1024 * 1024, {
  name: 'highWaterMark',
  scope: 'server',
  small: [100, 1_000],
  goal: 'the outbox of a client library is full',
});

const CONNECTION_LOST = new Probe('server', 'a client library loses a connection');
const LOST_BEFORE_HELLO = new Probe(
  'server',
  'a client library loses a connection before its hello',
);
const HELLO_LATE = new Probe('server', 'a client library gets a hello after its timeout');
const PARTIAL_MESSAGE = new Probe('server', 'a client library has received a part of a message');

export const LINK_CREATED = new Tap<[host: string, isBroken: () => boolean]>('link');

const [MIN_REDIAL_MS, MAX_REDIAL_MS] = DEFAULT_LIMITS.redialMs;

/**
 * A connection that lasts this long resets the back-off. It must be short, because relays close healthy connections at
 * each change of leader, and a rolling restart has several.
 */
const STABLE_CONNECTION_MS = MAX_REDIAL_MS;

/** Maximum delay before redialling a server that has rejected the client. */
const MAX_REJECTED_REDIAL_MS = 5000;

/**
 * Minimum wait for a hello. If the handshake took longer, its duration is used instead, since it exceeds one round
 * trip.
 */
const HELLO_TIMEOUT_MS = 250;

/** Size of a message's length prefix. */
const LENGTH_BYTES = 8;

/**
 * The original's servers write the length prefix separately. Their kernel holds back the rest until ours acknowledges
 * it, which happens after 40 ms or with any outgoing data. They ignore hellos, so an empty one serves to trigger the
 * ACK.
 */
const ACK_TRIGGER = encodeHello({});

/** The connection error reported until the first attempt completes. */
export const STILL_CONNECTING = 'still connecting';

/** State and callbacks shared by all links of a client. */
export interface LinkContext {
  readonly handshake: Handshake;
  readonly timers: Timers;
  readonly listener: NetworkListener;
  readonly log: RateLimitedLog;
  /** The client's hello. */
  readonly hello: Hello;
  /** An attempt to connect has failed. */
  failed(): void;
  /** Whether to accept a service file from a server with an unexpected key. */
  readonly hearsStrangers: boolean;
  /** Whether the service is known to have no servers of the original. */
  readonly survivesBrokenHandshakes: () => boolean;
  /** Called with a service file that a server sent, which may be newer than the client's. */
  readonly told: (members: string, hasMoved?: boolean) => void;
}

interface Connection {
  readonly socket: Socket;
  readonly reader: IdentifiedSocket['reader'];
  readonly writer: SocketWriter;
  readonly openedAt: number;
  /** True once the connection has been reported to the client. */
  isReady: boolean;
  /** Whether the server has sent anything. */
  hasReceived: boolean;
  /** When bytes of a still incomplete message last arrived. */
  receivedAt: number;
  /** Present if the server takes signals, or did on its previous connection and has not sent its hello yet. */
  signals: SignalExchange | undefined;
}

export class ServerLink implements HandshakeListener {
  readonly hearsStrangers: boolean;
  /** The server's latest hello. */
  hello: Hello | undefined;
  /** Whether an attempt to connect has failed since the server was last connected. */
  hasFailed = false;
  readonly #server: ServerIdentity;
  readonly #index: number;
  readonly #context: LinkContext;
  #lastError = STILL_CONNECTING;
  #connection: Connection | undefined;
  #outbox: Uint8Array[] = [];
  #outboxBytes = 0;
  /** True if `send` has signalled backpressure for a message in the outbox. */
  #owesDrain = false;
  /** The attempt to connect that is in progress, if any. */
  #opening: Pick<PendingConnection, 'fail'> | undefined;
  #dialledAt = 0;
  #cancelRedial: (() => void) | undefined;
  /** True if the latest wait for a hello timed out. Later connections then do not wait for one. */
  #helloTimedOut = false;
  #cancelHelloTimeout = (): void => {};
  /** Counted since the last stable connection. */
  #failedAttempts = 0;
  #closed = false;
  /** True during `#cancelRenewal`, so that `failed` ignores the cancelled attempt. */
  #isCancelling = false;
  #isRetired = false;
  /** True if the server took signals when it last responded. */
  #takesSignals = false;

  /** Dials at once, unless the link `isDeferred` until `dial` is called. */
  constructor(server: ServerIdentity, index: number, context: LinkContext, isDeferred = false) {
    this.#server = server;
    this.#index = index;
    this.#context = context;
    this.hearsStrangers = context.hearsStrangers;
    if (!isDeferred) this.dial();
    LINK_CREATED.emit(server.host, () => !this.#closed && this.connectionError !== undefined);
    BACKLOGS.emit(() => ({
      'unsent bytes': this.#outboxBytes + (this.#connection?.writer.backlog ?? 0),
    }));
  }

  get survivesBrokenHandshakes(): boolean {
    return this.#context.survivesBrokenHandshakes();
  }

  /** Why the server is not connected, or `undefined` if it is. */
  get connectionError(): string | undefined {
    return this.#connection?.isReady ? undefined : this.#lastError;
  }

  /** When a long transfer last made progress: as the server reports by signals, or else as the writer measures. */
  get movement(): TransferProgress | undefined {
    if (this.#connection === undefined) return undefined;
    const { writer, receivedAt, signals } = this.#connection;
    if (signals)
      return { at: Math.max(signals.busyAt, receivedAt), msPerByte: 0, isReported: true };
    const { at, msPerByte } = writer.movement;
    return { at: Math.max(at, receivedAt), msPerByte };
  }

  /** True if the connection works, and holds much data that the server has not read yet. */
  get holdsData(): boolean {
    return this.#connection?.signals?.holdsData === true;
  }

  /** Queues a message. Returns false if the caller should wait for `drained` before it sends more. */
  send(message: Uint8Array): boolean {
    const connection = this.#connection;
    if (!connection?.isReady) return true; // The connection is breaking; the client will be notified.
    // Unlike `queueMicrotask`, a promise is not replaced by a test's fake timers.
    if (this.#outbox.length === 0) void Promise.resolve().then(() => this.flush());
    this.#outbox.push(message);
    this.#outboxBytes += message.length;
    const isFull = HIGH_WATER_MARK.isReachedBy(this.#outboxBytes + connection.writer.backlog);
    this.#owesDrain ||= isFull;
    return !isFull;
  }

  /** Notifies the server that the client no longer waits for its requests below this sequence number. */
  abandon(below: number): void {
    if (this.hello?.takesSignals) this.send(encodeSignal('abandon', below));
  }

  /** See {@link ServerConnections.catchUp}. A server that takes no signals cannot be pinged. */
  catchUp(): boolean {
    return this.#connection?.signals?.catchUp() ?? true;
  }

  /** Dials again because no server replies. That is not needed if pings show whether the connection works. */
  renew(): void {
    if (this.#connection?.signals === undefined) this.dial();
  }

  /** Stops redialling a server that is no longer a member. An existing connection stays open. */
  retire(): void {
    this.#isRetired = true;
    this.#cancelRedial?.();
  }

  /** Requests a new hello from the server. Returns false if it is not connected. */
  sendHello(request: Hello = {}): boolean {
    const connection = this.#connection;
    if (!connection?.isReady) return false;
    connection.writer.write(encodeHello({ ...this.#context.hello, ...request }));
    return true;
  }

  /** Dials now, unless an attempt is in progress. An existing connection stays open. */
  dial(): void {
    if (this.#closed || this.#isRetired || this.#opening !== undefined) return;
    this.#cancelRedial?.();
    this.#cancelRedial = undefined;
    this.#dialledAt = this.#context.timers.now();
    this.#opening = this.#context.handshake.dial(this.#server, this);
  }

  /**
   * Called when a handshake succeeds. Replaces the current connection, if any. Until its hello arrives, the server is
   * assumed to take signals if it did before. If it sends a message after the hello has timed out, it takes none.
   */
  opened(opened: IdentifiedSocket): void {
    const { listener, timers, told: onServiceFile, hello } = this.#context;
    if (opened.peer !== this.#server.endPoint) {
      this.#opening = new UnexpectedServer(opened, timers, onServiceFile, (failure) =>
        this.failed(failure),
      );
      return;
    }
    this.#opening = undefined;
    const { socket, reader } = opened;
    this.#drop(true);
    const drained = (): void => {
      if (this.#connection === connection && connection.writer.backlog === 0) {
        listener.drained(this.#index);
      }
    };
    const connection: Connection = {
      socket,
      reader,
      writer: new SocketWriter(socket, timers.now, drained),
      openedAt: timers.now(),
      isReady: false,
      hasReceived: false,
      receivedAt: Number.NEGATIVE_INFINITY,
      signals: undefined,
    };
    this.#connection = connection;
    this.#setTakesSignals(this.#takesSignals);
    connection.signals?.onSent(0); // Watches for silence, although no message has been sent.
    reader.limit = MAX_MESSAGE;
    connection.writer.write(encodeHello(hello));
    const helloReader = new HelloReader();
    const receive = (): void => {
      for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
        if (this.#connection !== connection) return;
        if (isHello(frame)) {
          this.#onHello(helloReader.read(frame));
        } else if (connection.signals !== undefined && isSignal(frame)) {
          connection.signals.onSignal(frame);
        } else {
          if (this.#helloTimedOut) this.#setTakesSignals(false);
          this.#markReady();
          listener.received(this.#index, frame);
        }
      }
      if (reader.failure !== undefined) socket.destroy(new Error(reader.failure));
      else if (PARTIAL_MESSAGE.hitIf(reader.incomplete > 0)) connection.receivedAt = timers.now();
      if (reader.incomplete === LENGTH_BYTES && this.#helloTimedOut)
        connection.writer.write(ACK_TRIGGER);
    };
    let reason = 'the server closed the connection';
    socket.on('error', (error) => {
      reason = error.message;
    });
    socket.once('close', () => {
      if (this.#connection === connection) this.#onConnectionLost(reason);
    });
    socket.on('drain', drained);
    socket.on('data', (chunk: Uint8Array) => {
      connection.hasReceived = true;
      if (this.#connection !== connection) return;
      if (connection.signals?.onReceived()) this.#cancelRenewal();
      reader.feed(chunk);
      receive();
    });
    const timeoutMs = this.#helloTimedOut
      ? 0
      : Math.max(HELLO_TIMEOUT_MS, timers.now() - this.#dialledAt);
    this.#cancelHelloTimeout = timers.after(timeoutMs, () => {
      this.#helloTimedOut = true;
      this.hello = undefined;
      this.#markReady();
    });
    receive(); // Frames may have arrived with the handshake.
  }

  failed({ reason, detail, address }: HandshakeFailure): void {
    this.#opening = undefined;
    if (this.#closed || this.#isCancelling) return;
    this.#lastError = detail;
    if (this.#connection === undefined) this.hello = undefined;
    const prefix = reason === 'unreachable' ? 'Cannot reach' : 'Refused';
    // Log an unreachable server only once.
    if (reason !== 'unreachable' || this.#failedAttempts === 0) {
      this.#context.log.line(`${prefix} ${address}: ${detail}`);
    }
    if (this.#connection !== undefined) return; // Only its replacement has failed.
    this.#dialLater();
    this.#reportFailure();
  }

  close(): void {
    this.#closed = true;
    this.#cancelRedial?.();
    this.#cancelHelloTimeout();
    this.#opening?.fail('brokenHandshake', 'the client is closed');
    this.flush();
    const connection = this.#connection;
    this.#connection = undefined;
    if (connection === undefined) return;
    const { socket, writer, hasReceived, signals } = connection;
    signals?.stop();
    // A server that has sent nothing may still be finishing the handshake. It closes the connection when it is done.
    if (hasReceived) writer.end();
    else writer.end(() => void socket.end());
    // A server that stops reading must not prevent the process from exiting.
    const cancel = this.#context.timers.after(DEFAULT_LIMITS.closingMs, () => socket.destroy());
    socket.once('close', cancel);
  }

  #onHello(hello: Hello | undefined): void {
    if (hello === undefined) return; // The hello is still incomplete.
    if (hello.closeReason !== undefined) {
      this.#onConnectionLost(`the server disconnected this client: ${hello.closeReason}`);
      return;
    }
    const previousRejection = this.hello?.refusal;
    const { refusal: rejection } = hello;
    this.hello = hello;
    HELLO_LATE.hitIf(this.#helloTimedOut);
    this.#helloTimedOut = false;
    this.#setTakesSignals(hello.takesSignals === true);
    if (hello.members !== undefined) this.#context.told(hello.members, hello.hasMoved);
    if (rejection === undefined) {
      this.#context.listener.onHello?.(this.#index);
      this.#markReady();
      return;
    }
    this.#lastError = rejection;
    if (rejection !== previousRejection) {
      this.#context.log.line(`${describe(this.#server)} rejects this client: ${rejection}`);
    }
    this.#drop();
    this.#dialLater(MAX_REJECTED_REDIAL_MS);
    this.#context.listener.onHello?.(this.#index);
    this.#reportFailure();
  }

  #setTakesSignals(takesSignals: boolean): void {
    this.#takesSignals = takesSignals;
    const connection = this.#connection;
    if (connection === undefined) return;
    if (!takesSignals) {
      connection.signals?.stop();
      connection.signals = undefined;
      return;
    }
    connection.signals ??= new SignalExchange(this.#context.timers, {
      write: (frame) => {
        if (this.hello?.takesSignals) connection.writer.write([frame]);
      },
      // Pings show the server that this client still reads, even if no call needs the message any more.
      isWaiting: () =>
        connection.reader.incomplete > 0
        || this.#context.listener.isWaitingFor?.(this.#index) === true,
      onSilent: () => this.dial(),
      onCaughtUp: () => this.#context.listener.caughtUp?.(this.#index),
    });
  }

  /** Called when a silent connection receives again. Stops its replacement, which would lose the replies in flight. */
  #cancelRenewal(): void {
    this.#isCancelling = true;
    this.#opening?.fail('brokenHandshake', 'it is no longer needed');
    this.#isCancelling = false;
  }

  /** Reports the connection to the client, once. */
  #markReady(): void {
    const connection = this.#connection;
    if (connection === undefined || connection.isReady) return;
    this.#cancelHelloTimeout();
    connection.isReady = true;
    this.hasFailed = false;
    this.#context.listener.connected(this.#index);
  }

  #reportFailure(): void {
    this.hasFailed = true;
    this.#context.failed();
  }

  #onConnectionLost(reason: string): void {
    this.#lastError = reason;
    this.#context.log.line(`Lost the connection with ${describe(this.#server)}: ${reason}`);
    const { openedAt = 0, isReady = false } = this.#connection ?? {};
    (isReady ? CONNECTION_LOST : LOST_BEFORE_HELLO).hit();
    if (this.#context.timers.now() - openedAt >= STABLE_CONNECTION_MS) this.#failedAttempts = 0;
    this.#drop();
    this.#dialLater();
    if (!isReady) this.#reportFailure();
  }

  /** Destroys the current connection, if any. */
  #drop(isReplaced = false): void {
    const connection = this.#connection;
    if (connection === undefined) return;
    this.#connection = undefined;
    this.#cancelHelloTimeout();
    this.#outbox = [];
    this.#outboxBytes = 0;
    this.#owesDrain = false;
    connection.signals?.stop();
    connection.socket.destroy();
    if (connection.isReady) this.#context.listener.disconnected(this.#index, isReplaced);
  }

  #dialLater(maxDelayMs = MAX_REDIAL_MS): void {
    if (this.#isRetired || this.#opening !== undefined) return;
    const delayMs = Math.min(MIN_REDIAL_MS * 2 ** this.#failedAttempts++, maxDelayMs);
    this.#cancelRedial = this.#context.timers.after(delayMs, () => this.dial());
  }

  flush(): void {
    const messages = this.#outbox;
    if (messages.length === 0) return;
    this.#connection?.signals?.onSent(this.#outboxBytes);
    this.#outbox = [];
    this.#outboxBytes = 0;
    if (this.#owesDrain) this.#connection?.writer.writeAndDrain(messages);
    else this.#connection?.writer.write(messages);
    this.#owesDrain = false;
  }
}

/** How long to wait for the hello of an {@link UnexpectedServer}. */
const UNEXPECTED_HELLO_TIMEOUT_MS = 1000;

const WRONG_KEY = 'its key is not the one in the service file';

/**
 * A connection to a server with an unexpected key. An old service file leads to one when a server has been replaced at
 * the same address. It is sent no requests. But its hello may carry the latest service file, which is signed by an
 * administrator and so can be trusted from any server.
 */
export class UnexpectedServer {
  readonly #opened: IdentifiedSocket;
  readonly #failed: (failure: HandshakeFailure) => void;
  readonly #cancel: () => void;
  #isClosed = false;

  /** `failed` is called once, when the connection is closed. */
  constructor(
    opened: IdentifiedSocket,
    timers: Timers,
    onServiceFile: (members: string, hasMoved?: boolean) => void,
    failed: (failure: HandshakeFailure) => void,
  ) {
    this.#opened = opened;
    this.#failed = failed;
    const { socket, reader } = opened;
    const helloReader = new HelloReader();
    const close = (): void => this.fail('wrongKey', WRONG_KEY);
    this.#cancel = timers.after(UNEXPECTED_HELLO_TIMEOUT_MS, close);
    reader.limit = MAX_HELLO_FRAME;
    socket.on('error', () => {}); // A `close` event follows.
    socket.once('close', close);
    const read = (): void => {
      for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
        const hello = isHello(frame) ? helloReader.read(frame) : {};
        if (hello === undefined) continue; // The hello is still incomplete.
        if (hello.members !== undefined && !this.#isClosed)
          onServiceFile(hello.members, hello.hasMoved);
        close();
      }
      if (reader.failure !== undefined) close();
    };
    socket.on('data', (chunk: Uint8Array) => {
      reader.feed(chunk);
      read();
    });
    for (const frame of encodeHello({})) socket.write(encodeFrame(frame));
    // Frames may have arrived with the handshake. The caller must hold this object before `failed` is called.
    queueMicrotask(read);
  }

  fail(reason: HandshakeFailure['reason'], detail: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancel();
    closeGracefully(this.#opened.socket, DEFAULT_LIMITS);
    this.#failed({ reason, detail, address: this.#opened.address });
  }
}
