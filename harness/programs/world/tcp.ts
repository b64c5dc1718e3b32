/**
 * # TCP, and Unix domain sockets
 *
 * Takes the place of Node's native handle of a socket. It is a native stream all the same, so TLS and the parsers of
 * HTTP and HTTP/2 work on it as they do on a real one. What a program writes in one step is one packet.
 */
import { resolve } from 'node:path';
import type { FaultKind } from '../scenario.ts';
import { Errno, type Inode, SOCKET } from './disk.ts';
import {
  describe,
  isLoopback,
  isTls,
  latencyOf,
  machineAt,
  simulateNames,
  whenLinked,
} from './network.ts';
import type { Handle, Program } from './program.ts';
import { builtIn, errno, internalBinding, refuseCalls, running } from './seams.ts';
import type { Machine } from './world.ts';

declare class NativeStream {
  readBuffer(bytes: Buffer): void;
  emitEOF(): void;
  finishWrite(request: object, status: number): void;
  finishShutdown(request: object, status: number): void;
}

const { JSStream } = internalBinding<{ JSStream: typeof NativeStream }>('js_stream');
const { owner_symbol: OWNER } = internalBinding<{ owner_symbol: symbol }>('symbols');
const { streamBaseState: state, ...places } = internalBinding<
  { streamBaseState: Int32Array } & Record<
    'kBytesWritten' | 'kLastWriteWasAsync' | 'kLastWriteErr',
    number
  >
>('stream_wrap');

interface Request {
  readonly writeStatus?: null;
  oncomplete?(status: number, ...more: unknown[]): void;
}

interface Address {
  readonly address: string;
  readonly port: number;
  readonly family: string;
}

type Packet = Buffer | 'end' | 'reset';

/** A writer waits while its peer has not read this many bytes. */
const WINDOW = 256 * 1024;
/** An address without a machine is given up after this time, in milliseconds. */
const UNREACHABLE_MS = 3_000;

export class Tcp extends JSStream {
  onconnection?: (status: number, accepted: Tcp) => void;
  readonly #program = running.program as Program;
  readonly #handle: Handle & Pick<Tcp, 'breakOff'>;
  #local: Address = { address: '0.0.0.0', port: 0, family: 'IPv4' };
  #remote: Address | undefined;
  /** The file of a Unix domain socket that listens. */
  #file: { readonly path: string; readonly inode: Inode } | undefined;
  #peer: Tcp | undefined;
  #state: 'new' | 'listening' | 'connecting' | 'open' | 'broken' | 'closed' = 'new';
  #isReferenced = true;
  #isReading = false;
  /** Whether the peer's end was read, and whether this one's was sent. */
  #hasEnded = false;
  #isShut = false;
  #isTls: boolean | undefined;
  #keepAliveMs: number | undefined;
  /** Written in this step; on its way, with the time of the last arrival; and not read yet. */
  #unsent: Buffer[] = [];
  readonly #inFlight: { readonly packet: Packet; readonly number: number | undefined }[] = [];
  #arrivesAt = 0;
  readonly #unread: Packet[] = [];
  /** Bytes that the peer has not read, and the write that waits for that. */
  #outstanding = 0;
  #blocked: (() => void) | undefined;

  constructor() {
    super();
    Object.defineProperty(this, 'bytesWritten', { value: 0, writable: true });
    this.#handle = {
      hasRef: () => this.#isReferenced && this.#isActive,
      release: (hasPower) => this.#release(hasPower),
      breakOff: (peer, kind) => this.breakOff(peer, kind),
    };
    this.#program.handles.add(this.#handle);
  }

  declare bytesWritten: number;

  get #isActive(): boolean {
    if (this.#state === 'listening' || this.#state === 'connecting') return true;
    return (this.#isReading && !this.#hasEnded) || this.#blocked !== undefined;
  }

  get #machine(): Machine {
    return this.#program.machine;
  }

  ref(): void {
    this.#isReferenced = true;
  }

  unref(): void {
    this.#isReferenced = false;
  }

  hasRef(): boolean {
    return this.#isReferenced;
  }

  setNoDelay = (): number => 0;

  setKeepAlive(isOn: boolean, seconds: number): number {
    this.#keepAliveMs = isOn ? (seconds || 7_200) * 1_000 : undefined;
    return 0;
  }

  getsockname(into: object): number {
    Object.assign(into, this.#local);
    return 0;
  }

  getpeername(into: object): number {
    Object.assign(into, this.#remote);
    return this.#remote ? 0 : errno('ENOTCONN');
  }

  bind(address: string, port: number): number {
    const family = address.includes(':') ? 'IPv6' : 'IPv4';
    this.#local = { address, port: port || ++this.#machine.port, family };
    return 0;
  }

  bind6 = this.bind;

  protected bindPath(path: string): number {
    try {
      if (this.#program.isOver) throw new Errno('EIO');
      this.#file = { path, inode: this.#machine.disk.create(path, SOCKET | 0o777) };
      return 0;
    } catch (error) {
      if (!(error instanceof Errno)) throw error;
      return errno(error.code === 'EEXIST' ? 'EADDRINUSE' : error.code);
    }
  }

  fchmod = (): number => 0;

  listen(): number {
    const { listeners, ports } = this.#machine;
    const place = this.#file?.inode ?? this.#local.port;
    if (listeners.has(place)) return errno('EADDRINUSE');
    this.#state = 'listening';
    if (this.#program.isOver) return 0;
    listeners.set(place, this);
    ports.add(this.#local.port);
    this.#program.world.startReady();
    return 0;
  }

  /** A Unix domain socket has a path, and no port. */
  connect(request: Request, address: string, port?: number): number {
    const { world, machine } = this.#program;
    const to = port === undefined ? machine : machineAt(this.#program, address, port);
    const place = port ?? machine.disk.find(resolve(address));
    if (place === undefined) return errno('ENOENT');
    this.#state = 'connecting';
    this.#remote = { address, port: port ?? 0, family: 'IPv4' };
    if (port !== undefined)
      this.bind(isLoopback(address) ? '127.0.0.1' : machine.address, this.#local.port);
    const complete = world.bind(() => {
      if (this.#state !== 'connecting') return;
      const code = to === undefined ? 'EHOSTUNREACH' : 'ECONNREFUSED';
      this.#state = this.#peer ? 'open' : 'broken';
      const text = `cannot connect to ${port === undefined ? address : `${to?.order.name ?? address}:${port}`}`;
      if (!this.#peer) this.#program.tell({ type: 'note', text });
      request.oncomplete?.(this.#peer ? 0 : errno(code), this, request, true, true);
      if (this.#unread.length > 0) setImmediate(() => this.#read());
    });
    const answer = (delay: number): void =>
      void world.schedule(this.#program, delay, 'connect', complete);
    if (to === undefined) answer(UNREACHABLE_MS);
    else if (!this.#program.isOver) {
      this.#travel(machine, to, () => {
        const listener = to.listeners.get(place);
        const isTaken = this.#state === 'connecting' && !world.faults.of(['refuse'], to, machine);
        if (listener && isTaken) listener.#accept(this);
        this.#travel(to, machine, () => answer(0));
      });
    }
    return 0;
  }

  connect6 = this.connect;

  #travel(from: Machine, to: Machine, arrive: () => void): void {
    const { world } = this.#program;
    world.at(latencyOf(world, from, to), () => whenLinked(world, from, to, arrive));
  }

  /** The operating system accepts a connection, also for a program that is paused. */
  #accept(client: Tcp): void {
    const before = running.program;
    running.program = this.#program;
    const socket = new Tcp();
    running.program = before;
    [socket.#peer, client.#peer, socket.#state] = [client, socket, 'open'];
    [socket.#local, socket.#remote] = [client.#remote as Address, client.#local];
    this.#program.world.schedule(this.#program, 0, 'accept', () => {
      if (this.#state === 'listening') this.onconnection?.(0, socket);
      else socket.reset();
    });
  }

  // Sockets write with these. A write is done at once unless the peer is far behind.

  writeBuffer = (request: Request | null, bytes: Uint8Array) =>
    this.#write(request, Buffer.from(bytes));
  writeUtf8String = this.#writer('utf8');
  writeLatin1String = this.#writer('latin1');
  writeAsciiString = this.#writer('ascii');
  writeUcs2String = this.#writer('ucs2');

  #writer(encoding: BufferEncoding) {
    return (request: Request | null, text: string) =>
      this.#write(request, Buffer.from(text, encoding));
  }

  /** Unless all are buffers, each chunk is followed by its encoding. */
  writev(request: Request | null, chunks: readonly (Buffer | string)[], areBuffers: boolean) {
    const buffers = chunks.flatMap((chunk, at) => {
      if (!areBuffers && at % 2 === 1) return [];
      return [
        typeof chunk === 'string' ? Buffer.from(chunk, chunks[at + 1] as BufferEncoding) : chunk,
      ];
    });
    return this.#write(request, Buffer.concat(buffers));
  }

  /** Newer versions of Node give no request, and get one if the write has to wait. */
  #write(given: Request | null, bytes: Buffer): number | Request {
    const request: Request = given ?? { writeStatus: null };
    const status = this.#queue(bytes, () => request.oncomplete?.(0));
    state[places.kBytesWritten] = bytes.length;
    state[places.kLastWriteWasAsync] = status === 'waits' ? 1 : 0;
    state[places.kLastWriteErr] = 0;
    if (status !== 'waits') return status;
    return given ? 0 : request;
  }

  /** Native code writes with this. */
  onwrite(request: object, buffers: readonly Buffer[]): number {
    const done = (): void => this.finishWrite(request, 0);
    const status = this.#queue(Buffer.concat(buffers), done);
    if (status === 0) process.nextTick(done);
    return status === 'waits' ? 0 : status;
  }

  #queue(bytes: Buffer, done: () => void): number | 'waits' {
    if (this.#state !== 'open') return errno('EPIPE');
    this.#unsent.push(bytes);
    this.#program.world.unsent.add(this);
    this.bytesWritten += bytes.length;
    this.#outstanding += bytes.length;
    if (this.#outstanding <= WINDOW) return 0;
    this.#blocked = this.#program.world.bind(done);
    return 'waits';
  }

  /** Sends what was written. */
  flush(): void {
    const { world, machine } = this.#program;
    const bytes = Buffer.concat(this.#unsent);
    this.#unsent = [];
    world.unsent.delete(this);
    if (bytes.length === 0 || this.#peer === undefined) return;
    this.#isTls ??= isTls(bytes);
    const split = !this.#isTls && world.faults.of(['split'], machine, this.#peer.#machine);
    const first = split ? Math.ceil((bytes.length * split.by) / 100) : bytes.length;
    this.#send(bytes.subarray(0, first));
    if (first < bytes.length) this.#send(bytes.subarray(first));
  }

  #send(packet: Packet): void {
    const { world, machine, isOver } = this.#program;
    const peer = this.#peer;
    if (peer === undefined || (isOver && packet !== 'reset')) return;
    const to = peer.#machine;
    // The operating system answers between steps.
    const number = world.step?.program === machine.order.name ? world.packets++ : undefined;
    if (number !== undefined) {
      const isSecret = this.#isTls || world.hasSecrets;
      const told =
        typeof packet === 'string' ? { text: NAMES[packet] } : describe(packet, isSecret);
      world.step?.sent.push({ to: to.order.name, ...told });
    }
    this.#inFlight.push({ packet, number });
    this.#arrivesAt = Math.max(this.#arrivesAt, world.time + latencyOf(world, machine, to));
    world.at(this.#arrivesAt - world.time, () =>
      whenLinked(world, machine, to, () => this.#deliver(peer)),
    );
  }

  /** The oldest packet in flight has reached the peer's machine. */
  #deliver(peer: Tcp): void {
    const { packet, number } = this.#inFlight.shift() ?? {};
    if (packet === undefined) return;
    if (peer.#state !== 'closed' && peer.#state !== 'broken') peer.#receive(packet, number);
    else if (typeof packet !== 'string') peer.#send('reset');
  }

  #receive(packet: Packet, number?: number): void {
    const action = number === undefined && packet === 'reset' ? 'connection reset' : 'receive';
    this.#program.world.schedule(this.#program, 0, action, () => {
      this.#unread.push(packet);
      this.#read();
    }).received = number;
  }

  #read(): void {
    while (this.#state === 'open' && this.#unread.length > 0) {
      const isWaiting = this.#hasEnded || this.#blocked !== undefined;
      if (!this.#isReading && !(isWaiting && this.#unread.includes('reset'))) return;
      const packet = this.#unread.shift() as Packet;
      if (packet === 'reset') this.#break();
      else if (packet === 'end') {
        this.#hasEnded = true;
        this.emitEOF();
      } else {
        (this.#peer as Tcp).#acknowledge(packet.length);
        this.readBuffer(packet);
      }
    }
  }

  #acknowledge(length: number): void {
    const done = this.#blocked;
    this.#outstanding -= length;
    if (done === undefined || this.#outstanding > WINDOW) return;
    const { world, machine } = this.#program;
    this.#blocked = undefined;
    this.#program.later(latencyOf(world, (this.#peer as Tcp).#machine, machine), 'drain', done);
  }

  /** After the peer's end a program learns of a reset only when it writes. */
  #break(): void {
    this.#state = 'broken';
    if (this.#hasEnded && this.#blocked === undefined) return;
    const code = 'ECONNRESET';
    const error = Object.assign(new Error(`read ${code}`), {
      errno: errno(code),
      code,
      syscall: 'read',
    });
    (Reflect.get(this, OWNER) as { destroy(error: Error): void } | undefined)?.destroy(error);
  }

  /**
   * A fault ends the connection here, and what is on its way to the peer is lost. The peer is told, or else learns it
   * when it sends, or by its keep-alive.
   */
  breakOff(name: string | undefined, kind: FaultKind): void {
    const peer = this.#peer;
    if (peer === undefined || this.#state !== 'open' || peer.#machine === this.#machine) return;
    if (name !== undefined && name !== peer.#machine.order.name) return;
    this.#inFlight.length = 0;
    this.#receive('reset');
    if (kind === 'reset') this.#send('reset');
    else this.#failKeepAlive(peer);
    this.#isShut = true;
  }

  #failKeepAlive(peer: Tcp): void {
    if (peer.#keepAliveMs !== undefined)
      this.#program.world.at(peer.#keepAliveMs, () => this.#send('reset'));
  }

  /** The program has ended. The file of a socket stays. */
  #release(hasPower: boolean): void {
    this.#stopListening();
    if (!hasPower) {
      this.flush();
      if (this.#peer && this.#state === 'open') this.#failKeepAlive(this.#peer);
      this.#state = 'closed';
    }
    this.#file = undefined;
    this.close();
  }

  #stopListening(): void {
    if (this.#state !== 'listening') return;
    this.#machine.listeners.delete(this.#file?.inode ?? this.#local.port);
    this.#state = 'closed';
  }

  onreadstart(): number {
    this.#isReading = true;
    if (this.#unread.length > 0) setImmediate(() => this.#read());
    return 0;
  }

  onreadstop(): number {
    this.#isReading = false;
    return 0;
  }

  onshutdown(request: object): number {
    this.#finish('end');
    process.nextTick(() => this.finishShutdown(request, 0));
    return 0;
  }

  isClosing(): boolean {
    return this.#state === 'closed';
  }

  #finish(last: 'end' | 'reset'): void {
    this.flush();
    if (this.#state !== 'broken' && (!this.#isShut || last === 'reset')) this.#send(last);
    this.#isShut = true;
  }

  close(
    done?: () => void,
    last: 'end' | 'reset' = this.#unread.some(Buffer.isBuffer) ? 'reset' : 'end',
  ): void {
    const { path, inode } = this.#file ?? {};
    const { disk } = this.#machine;
    if (path !== undefined && disk.find(path) === inode) disk.set(path, undefined);
    this.#stopListening();
    if (this.#state !== 'closed') this.#finish(last);
    this.#state = 'closed';
    this.#program.handles.delete(this.#handle);
    if (typeof done === 'function') setImmediate(done);
  }

  reset(done?: () => void): number {
    this.close(done, 'reset');
    return 0;
  }
}

/** Node takes the path for the address of a socket that cannot tell one. */
class Pipe extends Tcp {
  override bind(path: string): number {
    return this.bindPath(resolve(path));
  }
}
Object.assign(Pipe.prototype, { getsockname: undefined, getpeername: undefined });

const NAMES = { end: 'FIN', reset: 'RST' };

export function simulateNetwork(): void {
  Object.assign(internalBinding<object>('tcp_wrap'), { TCP: Tcp });
  Object.assign(internalBinding<object>('pipe_wrap'), { Pipe });
  simulateNames();
  refuseCalls(builtIn('node:dgram'), 'dgram.', ['createSocket', 'Socket']);
}
