/**
 * # The real sockets between the simulator and a database server
 *
 * A *link* is one such socket, and its *channel* is the number by which a *task* (a process or thread of the server)
 * waits for it. Input is forwarded only while a task waits for it, one chunk at a time and in arrival order.
 */
import { readSync, writeSync } from 'node:fs';
import { LISTENER } from './records.ts';
import type { Scheduler } from './scheduler.ts';
import type { RealSocket, ServerHost } from './serverHost.ts';

export interface DatabaseLink {
  readonly channel: number;
  readonly socket: RealSocket;
  /** Called without bytes when the link closes. */
  readonly receive: (bytes?: Buffer) => void;
}

export interface PeerAddress {
  readonly ip: string;
  readonly port: number;
}

/** A socket's buffer is charged about this much for each write, besides its bytes. */
const WRITE_OVERHEAD = 1_024;
/** After this much output in a turn, the task may be waiting for space in the buffer. */
const MAYBE_FULL_BYTES = 8_192;

const readBuffer = Buffer.alloc(256 * 1_024);

/** Returns the number of bytes, 0 if the peer is gone, or undefined if the call would block. */
function transfer(call: () => number): number | undefined {
  try {
    return call();
  } catch (error) {
    return Object(error).code === 'EAGAIN' ? undefined : 0;
  }
}

export class DatabaseLinks {
  readonly #host: ServerHost;
  readonly #scheduler: Scheduler;
  readonly #links = new Map<number, DatabaseLink>();
  /** Connections that the server has not accepted yet. */
  readonly #backlog: { readonly link: DatabaseLink; readonly from: PeerAddress }[] = [];
  #input: { readonly link: DatabaseLink; bytes: Buffer | 'end' }[] = [];
  /** The writes and closes on each link during the current turn. */
  readonly #changes = new Map<DatabaseLink, { written: number; mayBeClosed: boolean }>();
  #lastChannel = LISTENER;

  constructor(host: ServerHost, scheduler: Scheduler) {
    this.#host = host;
    this.#scheduler = scheduler;
  }

  #add(socket: RealSocket, receive: DatabaseLink['receive']): DatabaseLink {
    const link = { channel: ++this.#lastChannel, socket, receive };
    this.#links.set(link.channel, link);
    return link;
  }

  connect(from: PeerAddress, receive: DatabaseLink['receive']): DatabaseLink {
    const link = this.#add(this.#host.connect('listener'), receive);
    this.#backlog.push({ link, from });
    this.#scheduler.wake(LISTENER);
    return link;
  }

  accept(): { readonly link: DatabaseLink; readonly from: PeerAddress } | undefined {
    return this.#backlog.shift();
  }

  /** Completes a `connect` of the server. */
  addOutgoing(receive: DatabaseLink['receive']): DatabaseLink {
    return this.#add(this.#host.connect('outgoing'), receive);
  }

  send(link: DatabaseLink, bytes: Buffer | 'end'): void {
    if (this.#links.has(link.channel)) this.#input.push({ link, bytes });
  }

  /** Forwards the oldest input that a task is waiting for. Returns false if there is none. */
  feed(onlyLink?: DatabaseLink): boolean {
    const blocked = new Set<DatabaseLink>();
    for (const [index, part] of this.#input.entries()) {
      const { link, bytes } = part;
      if ((onlyLink && link !== onlyLink) || blocked.has(link)) continue;
      blocked.add(link);
      if (this.#scheduler.watcherOf(link.channel) === undefined) continue;
      const count = bytes === 'end' ? 0 : transfer(() => writeSync(link.socket.fd, bytes));
      if (count === undefined) continue;
      if (bytes === 'end') this.#remove(link);
      else if (count === 0 || count === bytes.length) this.#input.splice(index, 1);
      else part.bytes = bytes.subarray(count);
      this.#scheduler.wake(link.channel);
      return true;
    }
    return false;
  }

  /** Records that a task wrote to a link, or closed one of its descriptors. */
  recordChange(channel: number, written: number | 'close'): void {
    const link = this.#links.get(channel);
    if (link === undefined) return;
    const change = this.#changes.get(link) ?? { written: 0, mayBeClosed: false };
    if (written === 'close') change.mayBeClosed = true;
    else change.written += written + WRITE_OVERHEAD;
    this.#changes.set(link, change);
  }

  recordExit(): void {
    for (const channel of this.#links.keys()) this.recordChange(channel, 'close');
  }

  /** Returns the server's output from the last turn. `undefined` instead of bytes means that the link has closed. */
  takeOutput(): readonly (readonly [DatabaseLink, Buffer | undefined])[] {
    const output: [DatabaseLink, Buffer | undefined][] = [];
    for (const [link, { written, mayBeClosed }] of this.#changes) {
      if (written > MAYBE_FULL_BYTES) this.#scheduler.wake(link.channel);
      for (let hasMore = this.#links.has(link.channel); hasMore;) {
        const count = transfer(() => readSync(link.socket.fd, readBuffer));
        if (count === 0) this.#remove(link);
        if (count !== undefined)
          output.push([link, count > 0 ? Buffer.from(readBuffer.subarray(0, count)) : undefined]);
        hasMore = Boolean(count) && (mayBeClosed || count === readBuffer.length);
      }
    }
    this.#changes.clear();
    return output;
  }

  #remove(link: DatabaseLink): void {
    this.#links.delete(link.channel);
    this.#input = this.#input.filter((part) => part.link !== link);
    link.socket.close();
  }

  close(): void {
    for (const link of this.#links.values()) this.#remove(link);
  }
}
