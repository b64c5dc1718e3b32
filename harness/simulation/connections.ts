/**
 * # Simulated connections
 *
 * They take the place of sockets: a client library has one connection with each host. Messages arrive in
 * order, and none is lost as long as the connection lasts. When it breaks, all messages in flight are
 * lost, in both directions: requests that no host has received, and replies to requests that were executed.
 */
import type { ClientNetwork, NetworkListener } from '../../impl/client/network.ts';
import type { Hello } from '../../impl/network/hello.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Envelope } from './cluster.ts';

/** The members of a service, as its hosts tell them to clients. */
export interface Members {
  /** Each change of the members has the next number. */
  readonly number: number;
  readonly hosts: readonly number[];
}

/** The number of messages to a host that fit into a connection. */
const ROOM = 3;

interface Connection {
  isOpen: boolean;
  /** Messages in flight, the oldest first. */
  readonly toHost: Envelope[];
  readonly toClient: Envelope[];
  isFull: boolean;
  /** Whether the client has asked for another connection in its place. */
  isStuck: boolean;
  greeting: Hello | undefined;
  /** How often it was made. */
  times: number;
}

/** What a host tells a client that connects for the `times`-th time; nothing if it says what it said before. */
export type GreetingOf = (host: number, times: number) => Hello | undefined;

/** A message that the client has sent in the present step. */
export interface Sent {
  readonly host: number;
  readonly message: Uint8Array;
  /** As the client knew when it sent. That may be before its step, when a host's restart broke a connection. */
  readonly isToMember: boolean;
}

const isDrained = ({ isFull, toHost }: Connection): boolean => isFull && toHost.length === 0;

export class Connections implements ClientNetwork {
  readonly names: EndPoint[];
  /** The client, from when it has taken its {@link network} until it is closed. */
  protected listener: NetworkListener | undefined;
  readonly #connections: readonly Connection[];
  readonly #hosts: readonly EndPoint[];
  /** As far as the client was told. */
  #members: Members;
  readonly #greetingOf: GreetingOf;
  #sent: Sent[] = [];

  /** At first the client knows as many hosts as the service began with. */
  constructor(
    hosts: readonly EndPoint[],
    founders = hosts.length,
    greetingOf: GreetingOf = () => ({ takesReads: true }),
  ) {
    this.#hosts = hosts;
    this.#greetingOf = greetingOf;
    this.names = hosts.slice(0, founders);
    this.#members = { number: 0, hosts: [...this.names.keys()] };
    this.#connections = hosts.map(() => ({
      isOpen: false,
      toHost: [],
      toClient: [],
      isFull: false,
      isStuck: false,
      greeting: undefined,
      times: 0,
    }));
  }

  // What the client library uses.

  /** The network of the client; there is only one. */
  readonly network = (listener: NetworkListener): ClientNetwork => {
    this.listener = listener;
    return this;
  };

  send(host: number, message: Uint8Array): boolean {
    const connection = this.#at(host);
    if (!connection.isOpen) return true;
    this.#sent.push({ host, message, isToMember: this.isMember(host) });
    const sent = this.#sent.filter((each) => each.host === host).length;
    connection.isFull = connection.toHost.length + sent >= ROOM;
    return !connection.isFull;
  }

  isMember(host: number): boolean {
    return this.#members.hosts.includes(host);
  }

  renew(host: number): void {
    this.#at(host).isStuck = true;
  }

  trouble(host: number): string | undefined {
    const { isOpen, greeting } = this.#at(host);
    return isOpen ? undefined : (greeting?.refusal ?? 'it is down');
  }

  greeting(host: number): Hello | undefined {
    return this.#at(host).greeting;
  }

  get isRefused(): boolean {
    return this.#members.hosts.every((host) => {
      const { isOpen, greeting } = this.#at(host);
      return !isOpen && greeting?.refusal !== undefined;
    });
  }

  close(): void {
    for (const host of this.#connections.keys()) this.#drop(host);
  }

  // What the simulator does to the connections.

  /** The hosts whose connection is open. */
  get open(): readonly number[] {
    return [...this.#connections.keys()].filter((host) => this.#at(host).isOpen);
  }

  /** Tells connections with the same host apart; nothing where none is open. */
  connectionWith(host: number): number | undefined {
    const { isOpen, times } = this.#at(host);
    return isOpen ? times : undefined;
  }

  /** The members to which there is no connection. Others are not connected again. */
  get broken(): readonly number[] {
    return this.#members.hosts.filter((host) => !this.#at(host).isOpen);
  }

  /** Whether the client was told that the members have changed. */
  get hasOtherMembers(): boolean {
    return this.#members.number > 0;
  }

  /** Whether these members are newer than those that the client knows. */
  isOlderThan({ number }: Members): boolean {
    return this.#members.number < number;
  }

  /** A host tells the client of newer members. */
  changeMembers(members: Members): void {
    this.#members = members;
    const known = Math.max(this.names.length, ...members.hosts.map((host) => host + 1));
    this.names.push(...this.#hosts.slice(this.names.length, known));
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
    const greeting = this.#greetingOf(host, ++connection.times);
    if (greeting !== undefined) this.greet(host, greeting);
    this.listener?.connected(host);
  }

  disconnect(host: number): void {
    if (!this.#at(host).isOpen) return;
    this.#drop(host);
    this.listener?.disconnected(host);
  }

  /** A host tells the client about itself; if it refuses the client, their connection breaks. */
  greet(host: number, greeting: Hello): void {
    this.#at(host).greeting = greeting;
    const isRefusal = greeting.refusal !== undefined;
    if (isRefusal) this.disconnect(host);
    this.listener?.greeted?.(host);
    if (isRefusal && this.isRefused) this.listener?.refused?.();
  }

  /** Takes what the client has sent. */
  takeSent(): readonly Sent[] {
    const sent = this.#sent;
    this.#sent = [];
    return sent;
  }

  /** A message is in flight now, unless the connection has broken meanwhile. */
  carryToHost(host: number, message: Envelope): void {
    const { isOpen, toHost } = this.#at(host);
    if (isOpen) toHost.push(message);
  }

  carryToClient(host: number, message: Envelope): void {
    const { isOpen, toClient } = this.#at(host);
    if (isOpen) toClient.push(message);
  }

  /** The messages in flight to a host, the oldest first. */
  toHost(host: number): readonly Envelope[] {
    return this.#at(host).toHost;
  }

  toClient(host: number): readonly Envelope[] {
    return this.#at(host).toClient;
  }

  /** The oldest message to a host has arrived. */
  arrivedAtHost(host: number): void {
    this.#at(host).toHost.shift();
  }

  /** The oldest message of a host arrives. */
  arriveAtClient(host: number): void {
    const message = this.#at(host).toClient.shift();
    if (message !== undefined) this.listener?.received(host, message.msg);
  }

  /** Whether the client is to be told that a connection has room again. */
  get areDrained(): boolean {
    return this.#connections.some(isDrained);
  }

  drain(): void {
    for (const [host, connection] of this.#connections.entries()) {
      if (!isDrained(connection)) continue;
      connection.isFull = false;
      this.listener?.drained(host);
    }
  }

  #at(host: number): Connection {
    return this.#connections[host] as Connection;
  }

  #drop(host: number): void {
    const connection = this.#at(host);
    Object.assign(connection, { isOpen: false, isFull: false, isStuck: false });
    connection.toHost.length = 0;
    connection.toClient.length = 0;
    this.#sent = this.#sent.filter((each) => each.host !== host);
  }
}
