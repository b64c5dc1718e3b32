/**
 * # A connection during its handshake
 *
 * Tracks a socket from creation until its peer is identified or rejected. Exactly one of the two happens, within a
 * timeout.
 *
 * The original's servers stop listening permanently if a connection closes in mid-handshake. So a handshake that this
 * side started is completed before closing, even if the connection is no longer needed. A busy server may take a long
 * time. A process that is ready to exit waits too, but with a shorter timeout.
 */

import type { Socket } from 'node:net';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { PeerRejectionReason, TransportLimits } from '../transportLimits.ts';
import { FrameReader, joinFrames } from '../wire/frame.ts';
import { encodeHello, type Hello, HelloReader, isHello, MAX_HELLO_FRAME } from '../wire/hello.ts';
import { closeGracefully } from './gracefulClose.ts';
import { isOutOfDescriptors, raiseLimitAdvice } from './openFiles.ts';
import { UNFINISHED_HANDSHAKES } from './unfinishedHandshakes.ts';

/** A socket whose peer is known. Any bytes already read from it are in `reader`. */
export interface IdentifiedSocket {
  readonly socket: Socket;
  /** The peer's address, for display. */
  readonly address: string;
  readonly peer: EndPoint;
  readonly reader: FrameReader;
}

/** Callbacks for the outcome of a handshake. */
export interface HandshakeListener {
  /** If true, `opened` is also called for a server with an unexpected key. */
  readonly hearsStrangers?: boolean;
  /** True if the server is known not to be the original's, so the process may exit in mid-handshake. */
  readonly survivesBrokenHandshakes?: boolean;
  /** An incoming TLS handshake has got its turn. */
  started?(): void;
  opened(connection: IdentifiedSocket): void;
  /** The socket is closed, or will be as soon as the handshake is over. */
  failed(failure: HandshakeFailure): void;
}

export interface HandshakeFailure {
  /** A server that could not even be reached is `unreachable`. */
  readonly reason: PeerRejectionReason | 'unreachable';
  readonly detail: string;
  readonly address: string;
  /** True if the TCP connection was refused: the machine is up, but no process is listening. */
  readonly isRefused?: boolean;
}

/**
 * How long an abandoned handshake may continue (`finishMs`), and how long it keeps the process alive (`holdMs`). This
 * project's servers are robust: they would only count a rejected peer.
 */
const ORIGINAL_TIMEOUTS = { finishMs: 300_000, holdMs: 30_000 };
const ROBUST_TIMEOUTS = { finishMs: 3000, holdMs: 0 };

/**
 * How long an abandoned TCP connect may continue. The kernel may already have connected, and the peer may have seen
 * that.
 */
const CONNECT_GRACE_MS = 50;

/** Describes a connection error, for each address if several were tried. */
function describeError(error: Error): string {
  if (isOutOfDescriptors(error))
    return `this process has too many files open; ${raiseLimitAdvice()}`;
  return error instanceof AggregateError
    ? error.errors.map(describeError).join('; ')
    : error.message;
}

/** This machine cannot use the address, as with IPv6 on an IPv4 network. That says nothing about the server. */
const UNUSABLE_ADDRESS_CODES = ['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'];

function isConnectionRefused(error: Error): boolean {
  const errors: NodeJS.ErrnoException[] = error instanceof AggregateError ? error.errors : [error];
  const tried = errors.filter(({ code = '' }) => !UNUSABLE_ADDRESS_CODES.includes(code));
  return tried.length > 0 && tried.every(({ code }) => code === 'ECONNREFUSED');
}

export class PendingConnection {
  #socket: Socket;
  readonly #limits: TransportLimits;
  readonly #address: string;
  readonly #listener: HandshakeListener;
  readonly #timer: NodeJS.Timeout;
  /** The event that completes the handshake, if this side started it. */
  readonly #completionEvent: 'connect' | 'secureConnect' | undefined;
  #isFinished = false;
  #isConnected: boolean;
  #settled = false;
  #detail = 'the connection was closed during the handshake';
  #isRefused = false;

  constructor(
    socket: Socket,
    limits: TransportLimits,
    listener: HandshakeListener,
    address: string,
    completionEvent?: 'connect' | 'secureConnect',
  ) {
    this.#socket = socket;
    this.#limits = limits;
    this.#completionEvent = completionEvent;
    this.#address = address;
    this.#listener = listener;
    this.#isConnected = !socket.connecting;
    this.#timer = setTimeout(() => {
      const problem = this.#isConnected ? 'it did not identify itself' : 'there was no answer';
      this.fail('tooSlow', `${problem} within ${limits.openingMs} ms`);
    }, limits.openingMs);
    socket.once('connect', () => {
      this.#isConnected = true;
    });
    if (completionEvent !== undefined) {
      socket.once(completionEvent, () => {
        this.#isFinished = true;
      });
    }
    this.#addListeners();
  }

  /** Continues with the TLS socket that wraps an accepted one. */
  upgrade(socket: Socket): void {
    this.#removeListeners();
    this.#socket = socket;
    this.#addListeners();
    this.#listener.started?.();
  }

  /** True once TCP has connected. */
  get isConnected(): boolean {
    return this.#isConnected;
  }

  /** Reports the identified peer. `reader` holds any bytes that were read beyond the handshake. */
  succeed(peer: EndPoint, reader = new FrameReader()): void {
    if (!this.#settle()) return;
    this.#listener.opened({ socket: this.#socket, address: this.#address, peer, reader });
  }

  fail(reason: PeerRejectionReason, detail: string): void {
    if (!this.#settle()) return;
    this.#socket.on('error', () => {}); // Errors no longer matter.
    // If the peer has closed the socket, there is no handshake left to finish.
    if (this.#completionEvent === undefined || this.#socket.destroyed) this.#socket.destroy();
    else if (this.#isFinished) closeGracefully(this.#socket, this.#limits);
    else this.#closeAfterHandshake(this.#completionEvent);
    const failure = this.#isConnected ? reason : 'unreachable';
    const address = this.#address;
    const isRefused = this.#isRefused;
    this.#listener.failed({ reason: failure, detail, address, isRefused });
  }

  /** Closes the connection when the handshake completes or times out. */
  #closeAfterHandshake(completionEvent: 'connect' | 'secureConnect'): void {
    const socket = this.#socket;
    const giveUp = (): void => {
      if (socket.connecting) socket.destroy();
    };
    const { finishMs, holdMs } = this.#listener.survivesBrokenHandshakes
      ? ROBUST_TIMEOUTS
      : ORIGINAL_TIMEOUTS;
    const release = (): void => {
      socket.unref();
      UNFINISHED_HANDSHAKES.value.delete(socket);
    };
    UNFINISHED_HANDSHAKES.value.add(socket);
    const timers = [
      setTimeout(() => socket.destroy(), finishMs).unref(),
      setTimeout(release, holdMs),
      // On a busy machine the timer may fire before Node has polled its sockets, so let it poll first.
      setTimeout(() => setImmediate(giveUp), CONNECT_GRACE_MS),
    ];
    socket.once(completionEvent, () => closeGracefully(socket, this.#limits));
    socket.once('close', () => {
      timers.forEach(clearTimeout);
      UNFINISHED_HANDSHAKES.value.delete(socket);
    });
  }

  #settle(): boolean {
    if (this.#settled) return false;
    this.#settled = true;
    clearTimeout(this.#timer);
    this.#removeListeners();
    return true;
  }

  #addListeners(): void {
    this.#socket.on('error', this.#onError);
    // The cause of a failed TLS handshake is reported only through this internal event.
    this.#socket.on('_tlsError', this.#onError);
    this.#socket.once('close', this.#onClose);
  }

  #removeListeners(): void {
    this.#socket.off('error', this.#onError);
    this.#socket.off('_tlsError', this.#onError);
    this.#socket.off('close', this.#onClose);
  }

  readonly #onError = (error: Error): void => {
    this.#detail = describeError(error);
    this.#isRefused = isConnectionRefused(error);
  };

  readonly #onClose = (): void => {
    this.fail('brokenHandshake', this.#detail);
  };
}

/** Keeps rejected peers connected briefly, so that any that send a hello can be sent the reason. */
export class RejectedConnections {
  readonly #limits: TransportLimits;
  readonly #sockets = new Set<Socket>();

  constructor(limits: TransportLimits) {
    this.#limits = limits;
  }

  /** Closes the connection. If the peer sends a hello in time, replies with the reason first. */
  reject(
    { socket, reader }: IdentifiedSocket,
    reason: string,
    onHello?: (hello: Hello) => void,
  ): void {
    socket.on('error', () => {}); // Errors no longer matter.
    if (this.#sockets.size >= this.#limits.rejectedClients) {
      socket.destroy();
      return;
    }
    this.#sockets.add(socket);
    const timer = setTimeout(() => socket.destroy(), this.#limits.helloTimeoutMs);
    socket.once('close', () => {
      clearTimeout(timer);
      this.#sockets.delete(socket);
    });
    const helloReader = new HelloReader();
    const read = (): void => {
      for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
        if (!isHello(frame)) {
          socket.destroy();
          return;
        }
        const hello = helloReader.read(frame);
        if (hello === undefined) continue;
        onHello?.(hello);
        socket.off('data', onData);
        for (const buffer of joinFrames(encodeHello({ refusal: reason }))) socket.write(buffer);
        closeGracefully(socket, this.#limits);
        return;
      }
      if (reader.failure !== undefined) socket.destroy();
    };
    const onData = (chunk: Uint8Array): void => {
      reader.feed(chunk);
      read();
    };
    reader.limit = MAX_HELLO_FRAME;
    socket.on('data', onData);
    read(); // Frames may have arrived with the handshake.
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
