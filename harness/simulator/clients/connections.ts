/**
 * # Simulated connections
 *
 * A replacement for sockets: a client library has one connection to each host. Messages arrive in order, and none is
 * lost while the connection lasts. When it breaks, all messages in flight are lost in both directions: requests that no
 * host has received, and replies to requests that were executed.
 */

import type { ClientNetwork, NetworkListener } from '../../../impl/client/network.ts';
import type { Hello } from '../../../impl/network/wire/hello.ts';
import { showCount } from '../../../impl/support/counts.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { FramedPacket } from '../worldEvent.ts';

/** The membership of a service, as its hosts announce it to clients. */
export interface AnnouncedMembers {
  /** Incremented by each membership change. */
  readonly number: number;
  readonly hosts: readonly number[];
}

/** The number of messages to a host that fit into a connection. */
const CAPACITY = 3;

const MAX_SHOWN_EVENTS = 4;

interface Connection {
  isOpen: boolean;
  /** Messages in flight, the oldest first. */
  readonly toHost: FramedPacket[];
  readonly toClient: FramedPacket[];
  isFull: boolean;
  /** True if the client has requested a replacement for this connection. */
  isStuck: boolean;
  /** True if the connection stays open but delivers nothing. */
  isSilent: boolean;
  hello: Hello | undefined;
  /** The number of times it has been opened. */
  generation: number;
  /** When each kind of event last happened, in that order. */
  readonly events: Map<string, number>;
}

/** Returns a host's hello for the client's `generation`-th connection, or `undefined` if it is unchanged. */
export type HelloOf = (host: number, generation: number) => Hello | undefined;

/** A message that the client has sent in the current step. */
export interface ClientSend {
  readonly host: number;
  readonly message: Uint8Array;
  /** By the client's knowledge when it sent. That may be before its step, if a host's restart broke a connection. */
  readonly isToMember: boolean;
}

const isDrained = ({ isFull, toHost }: Connection): boolean => isFull && toHost.length === 0;

export class SimulatedConnections implements ClientNetwork {
  readonly names: EndPoint[];
  /** The client's listener, registered through {@link network}. */
  protected listener: NetworkListener | undefined;
  /** The client's clock. */
  now: () => number = () => 0;
  /** The hosts that have stopped for ever. */
  deadHosts: readonly number[] = [];
  readonly #connections: readonly Connection[];
  readonly #hosts: readonly EndPoint[];
  /** The latest membership announced to the client. */
  #members: AnnouncedMembers;
  readonly #helloOf: HelloOf;
  #sent: ClientSend[] = [];

  /** At first the client knows only the service's initial members. */
  constructor(
    hosts: readonly EndPoint[],
    initialMemberCount = hosts.length,
    helloOf: HelloOf = () => ({ takesReads: true }),
  ) {
    this.#hosts = hosts;
    this.#helloOf = helloOf;
    this.names = hosts.slice(0, initialMemberCount);
    this.#members = { number: 0, hosts: [...this.names.keys()] };
    this.#connections = hosts.map(() => ({
      isOpen: false,
      toHost: [],
      toClient: [],
      isFull: false,
      isStuck: false,
      isSilent: false,
      hello: undefined,
      generation: 0,
      events: new Map(),
    }));
  }

  // Methods for the client library.

  /** The network factory for the client. Supports only one client. */
  readonly network = (listener: NetworkListener): ClientNetwork => {
    this.listener = listener;
    return this;
  };

  send(host: number, message: Uint8Array): boolean {
    const connection = this.#at(host);
    if (!connection.isOpen) return true;
    this.#sent.push({ host, message, isToMember: this.isMember(host) });
    const sent = this.#sent.filter((each) => each.host === host).length;
    connection.isFull ||= connection.toHost.length + sent >= CAPACITY;
    this.#note(host, connection.isFull ? 'a message filled its buffer' : 'a message was sent');
    return !connection.isFull;
  }

  isMember(host: number): boolean {
    return this.#members.hosts.includes(host);
  }

  renew(host: number): void {
    this.#at(host).isStuck = true;
  }

  connectionError(host: number): string | undefined {
    const { isOpen, hello } = this.#at(host);
    return isOpen ? undefined : (hello?.refusal ?? 'it is down');
  }

  helloOf(host: number): Hello | undefined {
    return this.#at(host).hello;
  }

  get isRefused(): boolean {
    return this.#members.hosts.every((host) => {
      const { isOpen, hello } = this.#at(host);
      return !isOpen && hello?.refusal !== undefined;
    });
  }

  close(): void {
    for (const host of this.#connections.keys()) this.#drop(host);
  }

  // Methods for the simulator.

  /** The hosts whose connection is open. */
  get open(): readonly number[] {
    return [...this.#connections.keys()].filter((host) => this.#at(host).isOpen);
  }

  /** Distinguishes successive connections to a host. Returns `undefined` if none is open. */
  generationOf(host: number): number | undefined {
    const { isOpen, generation } = this.#at(host);
    return isOpen ? generation : undefined;
  }

  /** The members with no open connection. Former members are not reconnected. */
  get broken(): readonly number[] {
    return this.#members.hosts.filter((host) => !this.#at(host).isOpen);
  }

  /** True if the client has been notified of a membership change. */
  get hasMembershipChanged(): boolean {
    return this.#members.number > 0;
  }

  /** True if the membership that the client knows is older than the given one. */
  isOlderThan({ number }: AnnouncedMembers): boolean {
    return this.#members.number < number;
  }

  /** Notifies the client of a newer membership. */
  changeMembers(members: AnnouncedMembers): void {
    this.#members = members;
    const knownCount = Math.max(this.names.length, ...members.hosts.map((host) => host + 1));
    this.names.push(...this.#hosts.slice(this.names.length, knownCount));
    this.listener?.membersChanged?.();
  }

  /** A host whose connection the client wants to have replaced, if there is one. */
  get stuck(): number | undefined {
    const host = this.#connections.findIndex(({ isStuck, isOpen }) => isStuck && isOpen);
    return host < 0 ? undefined : host;
  }

  connect(host: number): void {
    const connection = this.#at(host);
    if (connection.isOpen) return;
    connection.isOpen = true;
    this.#note(host, 'it was opened');
    const hello = this.#helloOf(host, ++connection.generation);
    if (hello !== undefined) this.deliverHello(host, hello);
    this.listener?.connected(host);
  }

  disconnect(host: number, event = 'it broke'): void {
    if (!this.#at(host).isOpen) return;
    this.#note(host, event);
    this.#drop(host);
    this.listener?.disconnected(host);
  }

  /** Stops all delivery over the connection to a host, without notifying the client. */
  silence(host: number): void {
    const connection = this.#at(host);
    connection.isSilent = true;
    connection.toHost.length = 0;
    connection.toClient.length = 0;
  }

  /** Delivers a host's hello. If it rejects the client, the connection is closed. */
  deliverHello(host: number, hello: Hello): void {
    this.#at(host).hello = hello;
    const isRejection = hello.refusal !== undefined;
    if (isRejection) this.disconnect(host);
    this.listener?.onHello?.(host);
    if (isRejection && this.isRefused) this.listener?.refused?.();
  }

  /** Returns and clears the messages that the client has sent. */
  takeSent(): readonly ClientSend[] {
    const sent = this.#sent;
    this.#sent = [];
    return sent;
  }

  /** Puts a message in flight, unless the connection has broken meanwhile. */
  enqueueToHost(host: number, message: FramedPacket): void {
    const { isOpen, isSilent, toHost } = this.#at(host);
    if (isOpen && !isSilent) toHost.push(message);
  }

  enqueueToClient(host: number, message: FramedPacket): void {
    const { isOpen, isSilent, toClient } = this.#at(host);
    if (isOpen && !isSilent) toClient.push(message);
  }

  /** The messages in flight to a host, the oldest first. */
  toHost(host: number): readonly FramedPacket[] {
    return this.#at(host).toHost;
  }

  toClient(host: number): readonly FramedPacket[] {
    return this.#at(host).toClient;
  }

  /** Messages to dead hosts do not count. */
  get hasMessagesInFlight(): boolean {
    return this.#connections.some(
      ({ toHost, toClient }, host) =>
        !this.deadHosts.includes(host) && toHost.length + toClient.length > 0,
    );
  }

  /** Removes the oldest message to a host, once the host has received it. */
  dequeueAtHost(host: number): void {
    this.#at(host).toHost.shift();
  }

  /** Delivers the oldest message from a host. */
  deliverToClient(host: number): void {
    const message = this.#at(host).toClient.shift();
    if (message === undefined) return;
    this.#note(host, 'a message arrived');
    this.listener?.received(host, message.msg);
  }

  /** True if a full connection has emptied and the client has not been notified yet. */
  get hasDrained(): boolean {
    return this.#connections.some(isDrained);
  }

  drain(): void {
    for (const [host, connection] of this.#connections.entries()) {
      if (!isDrained(connection)) continue;
      connection.isFull = false;
      this.#note(host, 'its buffer drained');
      this.listener?.drained(host);
    }
  }

  /** A line for each host that the client has connected to, with the latest events of that connection. */
  formatEvents(): readonly string[] {
    return this.#connections.flatMap(({ events }, host) => {
      const latest = [...events].slice(-MAX_SHOWN_EVENTS);
      const texts = latest.map(([event, time]) => `${event} at ${showCount(time)} ms`);
      return texts.length > 0 ? `    link      to ${this.#hosts[host]}: ${texts.join(', ')}` : [];
    });
  }

  #note(host: number, event: string): void {
    const { events } = this.#at(host);
    events.delete(event);
    events.set(event, this.now());
  }

  #at(host: number): Connection {
    return this.#connections[host] as Connection;
  }

  #drop(host: number): void {
    const connection = this.#at(host);
    Object.assign(connection, { isOpen: false, isFull: false, isStuck: false, isSilent: false });
    connection.toHost.length = 0;
    connection.toClient.length = 0;
    this.#sent = this.#sent.filter((each) => each.host !== host);
  }
}
