/**
 * # The connection with one server
 *
 * It is dialled again whenever it breaks, with a pause between attempts that grows. Nothing outlives
 * its connection: what was in flight on a broken one is lost, and the client is told that it broke.
 *
 * A server of this project greets first. The client is told of the connection once the greeting has
 * come, because it says whether the server accepts the client, and how long its requests may be. An
 * earlier server or one of the original sends none, so the wait is short.
 *
 * What is sent while a program runs on goes out in one write at the end of it.
 */
import type { Socket } from 'node:net';
import type { RateLimitedLog } from '../commandLine/rateLimitedLog.ts';
import type { Timers } from '../framework/timers.ts';
import { describe, type ServerIdentity } from '../identity/identity.ts';
import { endGently } from '../network/farewell.ts';
import { encodeFrame } from '../network/frame.ts';
import type { Handshake } from '../network/handshake.ts';
import {
  encodeHello,
  GreetingReader,
  type Hello,
  isGreeting,
  MAX_GREETING_FRAME,
} from '../network/hello.ts';
import type { Opened, Opening, OpeningFailure, OpeningListener } from '../network/opening.ts';
import { type Movement, SocketWriter } from '../network/socketWriter.ts';
import { DEFAULT_LIMITS } from '../network/transportLimits.ts';
import type { NetworkListener } from './network.ts';

/** The longest message that a server may send, in bytes: a reply of 128 MiB with its header. */
export const MAX_MESSAGE = 24 + 0x800_0000;

/** A connection that has this many bytes still to send is full. */
const ROOM = 1024 * 1024;

/** A connection that lasted this long was a good one, in milliseconds. */
const GOOD_MS = 5000;

/** The longest pause before a server is dialled again that has refused the client, in milliseconds. */
const REFUSED_MS = 5000;

/**
 * How long a greeting is waited for, in milliseconds; or as long as the handshake took, for that is
 * longer than a message and its answer take.
 */
const GREETING_MS = 250;

/** How long the length of a message is, in bytes. */
const LENGTH_BYTES = 8;

/**
 * A server of the original writes the length of a message by itself. Its system keeps the rest until ours has
 * acknowledged that: after 40 ms, or together with anything that is sent. Such a server ignores greetings.
 */
const DRAWING = encodeHello({});

/** The trouble before the first attempt has ended. */
export const STILL_CONNECTING = 'still connecting';

/** What all links of a client share. */
export interface LinkContext {
  readonly handshake: Handshake;
  readonly timers: Timers;
  readonly listener: NetworkListener;
  readonly log: RateLimitedLog;
  /** What the client tells. */
  readonly greeting: Hello;
  /** An attempt to connect has failed. */
  failed(): void;
  /** Whether a server with another key may tell of a service file, too. */
  readonly hearsStrangers: boolean;
  /** Whether the service is known to have no servers of the original. */
  readonly survivesBrokenHandshakes: () => boolean;
  /** A server told of a service file, which may be newer. */
  readonly told: (members: string) => void;
}

interface Connection {
  readonly socket: Socket;
  readonly writer: SocketWriter;
  readonly openedAt: number;
  /** Whether the client knows of it. */
  isReady: boolean;
  /** Whether the server has sent anything. */
  isHeard: boolean;
  /** When a piece of a message came last that was not whole by then. */
  receivedAt: number;
}

export class ServerLink implements OpeningListener {
  readonly hearsStrangers: boolean;
  /** What the server told when it was connected last. */
  greeting: Hello | undefined;
  /** Whether an attempt to connect has failed since the server was last connected. */
  hasFailed = false;
  readonly #server: ServerIdentity;
  readonly #index: number;
  readonly #context: LinkContext;
  #trouble = STILL_CONNECTING;
  #connection: Connection | undefined;
  #outbox: Uint8Array[] = [];
  #outboxBytes = 0;
  #opening: Pick<Opening, 'fail'> | undefined;
  #dialledAt = 0;
  #cancelRedial: (() => void) | undefined;
  /** Whether the server sent no greeting in time. */
  #isSilent = false;
  #cancelWait = (): void => {};
  /** Failed attempts since the last good connection. */
  #fruitless = 0;
  #closed = false;
  #isRetired = false;

  constructor(server: ServerIdentity, index: number, context: LinkContext) {
    this.#server = server;
    this.#index = index;
    this.#context = context;
    this.hearsStrangers = context.hearsStrangers;
    this.dial();
  }

  get survivesBrokenHandshakes(): boolean {
    return this.#context.survivesBrokenHandshakes();
  }

  get trouble(): string | undefined {
    return this.#connection?.isReady ? undefined : this.#trouble;
  }

  get movement(): Movement | undefined {
    if (this.#connection === undefined) return undefined;
    const { writer, receivedAt } = this.#connection;
    const { at, msPerByte } = writer.movement;
    return { at: Math.max(at, receivedAt), msPerByte };
  }

  send(message: Uint8Array): boolean {
    const connection = this.#connection;
    if (!connection?.isReady) return true; // It breaks this moment, and that will be told.
    if (this.#outbox.length === 0) queueMicrotask(() => this.#flush());
    this.#outbox.push(message);
    this.#outboxBytes += message.length;
    return this.#outboxBytes + connection.writer.backlog < ROOM;
  }

  /** The server is a member no more: it is not dialled again. A connection that there is stays. */
  retire(): void {
    this.#isRetired = true;
    this.#cancelRedial?.();
  }

  /** Asks a connected server to greet again; says whether it is connected. */
  greet(): boolean {
    const connection = this.#connection;
    if (!connection?.isReady) return false;
    connection.writer.write(encodeHello(this.#context.greeting));
    return true;
  }

  /** Tries to connect now, unless an attempt is under way. A connection that there is stays. */
  dial(): void {
    if (this.#closed || this.#isRetired || this.#opening !== undefined) return;
    this.#cancelRedial?.();
    this.#cancelRedial = undefined;
    this.#dialledAt = this.#context.timers.now();
    this.#opening = this.#context.handshake.dial(this.#server, this);
  }

  opened(opened: Opened): void {
    const { listener, timers, told, greeting } = this.#context;
    if (opened.peer !== this.#server.endPoint) {
      this.#opening = new Stranger(opened, timers, told, (failure) => this.failed(failure));
      return;
    }
    this.#opening = undefined;
    const { socket, reader } = opened;
    this.#drop();
    const drained = (): void => {
      if (this.#connection === connection && connection.writer.backlog === 0) {
        listener.drained(this.#index);
      }
    };
    const connection: Connection = {
      socket,
      writer: new SocketWriter(socket, timers.now, drained),
      openedAt: timers.now(),
      isReady: false,
      isHeard: false,
      receivedAt: Number.NEGATIVE_INFINITY,
    };
    this.#connection = connection;
    reader.limit = MAX_MESSAGE;
    connection.writer.write(encodeHello(greeting));
    const greetings = new GreetingReader();
    const receive = (): void => {
      for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
        if (this.#connection !== connection) return;
        if (isGreeting(frame)) {
          this.#greeted(greetings.read(frame));
        } else {
          this.#ready();
          listener.received(this.#index, frame);
        }
      }
      if (reader.failure !== undefined) socket.destroy(new Error(reader.failure));
      else if (reader.incomplete > 0) connection.receivedAt = timers.now();
      if (reader.incomplete === LENGTH_BYTES && this.#isSilent) connection.writer.write(DRAWING);
    };
    let trouble = 'the server closed the connection';
    socket.on('error', (error) => {
      trouble = error.message;
    });
    socket.once('close', () => {
      if (this.#connection === connection) this.#broken(trouble);
    });
    socket.on('drain', drained);
    socket.on('data', (chunk: Uint8Array) => {
      connection.isHeard = true;
      if (this.#connection !== connection) return;
      reader.feed(chunk);
      receive();
    });
    const wait = this.#isSilent ? 0 : Math.max(GREETING_MS, timers.now() - this.#dialledAt);
    this.#cancelWait = timers.after(wait, () => {
      this.#isSilent = true;
      this.greeting = undefined;
      this.#ready();
    });
    receive(); // What came together with the handshake.
  }

  failed({ reason, detail, address }: OpeningFailure): void {
    this.#opening = undefined;
    if (this.#closed) return;
    this.#trouble = detail;
    this.greeting = undefined;
    const what = reason === 'unreachable' ? 'Cannot reach' : 'Refused';
    // One line tells of a server that is away; it need not be repeated.
    if (reason !== 'unreachable' || this.#fruitless === 0) {
      this.#context.log.line(`${what} ${address}: ${detail}`);
    }
    if (this.#connection !== undefined) return;
    this.#dialLater();
    this.#noteFailure();
  }

  close(): void {
    this.#closed = true;
    this.#cancelRedial?.();
    this.#cancelWait();
    this.#opening?.fail('brokenHandshake', 'the client is closed');
    this.#flush();
    const connection = this.#connection;
    this.#connection = undefined;
    if (connection === undefined) return;
    const { socket, writer, isHeard } = connection;
    // A server that has not sent anything may still be busy with the end of the handshake, and ends
    // the connection when that is over.
    if (isHeard) writer.end();
    else writer.end(() => void socket.end());
    // A server that does not take what was written must not keep the program from ending.
    const cancel = this.#context.timers.after(DEFAULT_LIMITS.closingMs, () => socket.destroy());
    socket.once('close', cancel);
  }

  #greeted(greeting: Hello | undefined): void {
    if (greeting === undefined) return; // There is more of it to come.
    const before = this.greeting?.refusal;
    const { refusal } = greeting;
    this.greeting = greeting;
    this.#isSilent = false;
    if (greeting.members !== undefined) this.#context.told(greeting.members);
    if (refusal === undefined) {
      this.#context.listener.greeted?.(this.#index);
      this.#ready();
      return;
    }
    this.#trouble = refusal;
    if (refusal !== before) {
      this.#context.log.line(`${describe(this.#server)} refuses this client: ${refusal}`);
    }
    this.#drop();
    this.#dialLater(REFUSED_MS);
    this.#context.listener.greeted?.(this.#index);
    this.#noteFailure();
  }

  /** The client may use the connection. */
  #ready(): void {
    const connection = this.#connection;
    if (connection === undefined || connection.isReady) return;
    this.#cancelWait();
    connection.isReady = true;
    this.hasFailed = false;
    this.#context.listener.connected(this.#index);
  }

  #noteFailure(): void {
    this.hasFailed = true;
    this.#context.failed();
  }

  #broken(trouble: string): void {
    this.#trouble = trouble;
    this.#context.log.line(`Lost the connection with ${describe(this.#server)}: ${trouble}`);
    const { openedAt = 0, isReady = false } = this.#connection ?? {};
    if (this.#context.timers.now() - openedAt >= GOOD_MS) this.#fruitless = 0;
    this.#drop();
    this.#dialLater();
    if (!isReady) this.#noteFailure();
  }

  /** Forgets the connection, if there is one. */
  #drop(): void {
    const connection = this.#connection;
    if (connection === undefined) return;
    this.#connection = undefined;
    this.#cancelWait();
    this.#outbox = [];
    this.#outboxBytes = 0;
    connection.socket.destroy();
    if (connection.isReady) this.#context.listener.disconnected(this.#index);
  }

  #dialLater(most = DEFAULT_LIMITS.redialMs[1]): void {
    if (this.#isRetired || this.#opening !== undefined) return;
    const pause = Math.min(DEFAULT_LIMITS.redialMs[0] * 2 ** this.#fruitless++, most);
    this.#cancelRedial = this.#context.timers.after(pause, () => this.dial());
  }

  #flush(): void {
    const messages = this.#outbox;
    this.#outbox = [];
    this.#outboxBytes = 0;
    this.#connection?.writer.write(messages);
  }
}

/** How long its greeting is waited for, in milliseconds. */
const STRANGER_GREETING_MS = 1000;

const WRONG_KEY = 'its key is not the one in the service file';

/**
 * A server that is not the expected one. Where a server has been replaced by a new one at the same address, an old
 * service file leads to a server with another key. Requests are not for it. But it may tell of the newest service
 * file, which an administrator has signed, so it can be trusted from any server.
 */
export class Stranger {
  readonly #opened: Opened;
  readonly #failed: (failure: OpeningFailure) => void;
  readonly #cancel: () => void;
  #isOver = false;

  /** `told` hears of a service file; `failed` is called once, when the connection is over. */
  constructor(
    opened: Opened,
    timers: Timers,
    told: (members: string) => void,
    failed: (failure: OpeningFailure) => void,
  ) {
    this.#opened = opened;
    this.#failed = failed;
    const { socket, reader } = opened;
    const greetings = new GreetingReader();
    const end = (): void => this.fail('wrongKey', WRONG_KEY);
    this.#cancel = timers.after(STRANGER_GREETING_MS, end);
    reader.limit = MAX_GREETING_FRAME;
    socket.on('error', () => {}); // It closes next.
    socket.once('close', end);
    const read = (): void => {
      for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
        const greeting = isGreeting(frame) ? greetings.read(frame) : {};
        if (greeting === undefined) continue; // There is more of it to come.
        if (greeting.members !== undefined && !this.#isOver) told(greeting.members);
        end();
      }
      if (reader.failure !== undefined) end();
    };
    socket.on('data', (chunk: Uint8Array) => {
      reader.feed(chunk);
      read();
    });
    for (const frame of encodeHello({})) socket.write(encodeFrame(frame));
    read(); // What came together with the handshake.
  }

  fail(reason: OpeningFailure['reason'], detail: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#cancel();
    endGently(this.#opened.socket, DEFAULT_LIMITS);
    this.#failed({ reason, detail, address: this.#opened.address });
  }
}
