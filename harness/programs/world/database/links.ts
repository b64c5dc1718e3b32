/**
 * # The real sockets between the simulator and a database server
 *
 * Input is passed on only while a task waits for it, one part at a time and in the order of its arrival.
 */
import { readSync, writeSync } from 'node:fs';
import { LISTENER } from './records.ts';
import type { Scheduler } from './scheduler.ts';
import type { RealSocket, ServerHost } from './serverHost.ts';

export interface Link {
  readonly channel: number;
  readonly socket: RealSocket;
  /** Called with nothing at the end. */
  readonly receive: (bytes?: Buffer) => void;
}

export interface Address {
  readonly ip: string;
  readonly port: number;
}

/** A socket's buffer is charged about this much for each write, besides its bytes. */
const WRITE_OVERHEAD = 1_024;
/** After this much output in a turn, the task may be waiting for space in the buffer. */
const MAY_BE_FULL = 8_192;

const chunk = Buffer.alloc(256 * 1_024);

/** Returns the number of bytes, 0 if the peer is gone, or undefined if the call would block. */
function transfer(call: () => number): number | undefined {
  try {
    return call();
  } catch (error) {
    return Object(error).code === 'EAGAIN' ? undefined : 0;
  }
}

export class Links {
  readonly #host: ServerHost;
  readonly #scheduler: Scheduler;
  readonly #links = new Map<number, Link>();
  /** Connections that the server has not accepted yet. */
  readonly #backlog: { readonly link: Link; readonly from: Address }[] = [];
  #input: { readonly link: Link; bytes: Buffer | 'end' }[] = [];
  /** What the current turn has done to each link. */
  readonly #changes = new Map<Link, { written: number; mayBeClosed: boolean }>();
  #lastChannel = LISTENER;

  constructor(host: ServerHost, scheduler: Scheduler) {
    [this.#host, this.#scheduler] = [host, scheduler];
  }

  #add(socket: RealSocket, receive: Link['receive']): Link {
    const link = { channel: ++this.#lastChannel, socket, receive };
    this.#links.set(link.channel, link);
    return link;
  }

  /** Connects to the server's port. */
  connect(from: Address, receive: Link['receive']): Link {
    const link = this.#add(this.#host.connect('listener'), receive);
    this.#backlog.push({ link, from });
    this.#scheduler.wake(LISTENER);
    return link;
  }

  accept(): { readonly link: Link; readonly from: Address } | undefined {
    return this.#backlog.shift();
  }

  /** Completes a `connect` of the server. */
  addOutgoing(receive: Link['receive']): Link {
    return this.#add(this.#host.connect('outgoing'), receive);
  }

  send(link: Link, bytes: Buffer | 'end'): void {
    if (this.#links.has(link.channel)) this.#input.push({ link, bytes });
  }

  /** Passes on the oldest input that a task waits for, and returns whether there was any. */
  feed(only?: Link): boolean {
    const blocked = new Set<Link>();
    for (const [index, part] of this.#input.entries()) {
      const { link, bytes } = part;
      if ((only && link !== only) || blocked.has(link)) continue;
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

  /** Notes that a task has written to a link, or has closed a descriptor of it. */
  noteChange(channel: number, written: number | 'close'): void {
    const link = this.#links.get(channel);
    if (link === undefined) return;
    const change = this.#changes.get(link) ?? { written: 0, mayBeClosed: false };
    if (written === 'close') change.mayBeClosed = true;
    else change.written += written + WRITE_OVERHEAD;
    this.#changes.set(link, change);
  }

  noteExit(): void {
    for (const channel of this.#links.keys()) this.noteChange(channel, 'close');
  }

  /** Returns what the server has sent in the last turn. No bytes stand for the end of a link. */
  takeOutput(): readonly (readonly [Link, Buffer | undefined])[] {
    const output: [Link, Buffer | undefined][] = [];
    for (const [link, { written, mayBeClosed }] of this.#changes) {
      if (written > MAY_BE_FULL) this.#scheduler.wake(link.channel);
      for (let hasMore = this.#links.has(link.channel); hasMore; ) {
        const count = transfer(() => readSync(link.socket.fd, chunk));
        if (count === 0) this.#remove(link);
        if (count !== undefined)
          output.push([link, count > 0 ? Buffer.from(chunk.subarray(0, count)) : undefined]);
        hasMore = Boolean(count) && (mayBeClosed || count === chunk.length);
      }
    }
    this.#changes.clear();
    return output;
  }

  #remove(link: Link): void {
    this.#links.delete(link.channel);
    this.#input = this.#input.filter((part) => part.link !== link);
    link.socket.close();
  }

  close(): void {
    for (const link of this.#links.values()) this.#remove(link);
  }
}
