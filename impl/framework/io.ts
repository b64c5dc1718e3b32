/**
 * # What a host may do to the world, and what a host is
 *
 * A host does all its input and output through the {@link Io} that it is given. The network
 * transport, the simulator and the recorder are three implementations of it, so the very same host
 * runs in production, in a campaign and under a recorder.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';

/**
 * A packet as it arrives: who sent it, which the transport vouches for, and its bytes, which nobody
 * does.
 */
export interface Received {
  readonly src: EndPoint;
  readonly bytes: Uint8Array;
}

/**
 * A message that is written while it is sent. What it says is fixed when it is begun, however the host
 * changes afterwards.
 */
export interface ChunkedMessage {
  /** All but the header, asked for one after the other; `return` is called if not all are wanted. */
  readonly pieces: Iterator<Uint8Array>;
  /**
   * Comes before the pieces and is asked for after them, so it can tell how long they are. Nothing if
   * the message cannot be sent after all.
   */
  header(): Uint8Array | undefined;
}

/** All input and output of a host. One step uses it in the order receive, then clock, then send. */
export interface Io {
  /** The next packet that has arrived, or nothing if none is waiting. Never blocks. */
  receive(): Received | undefined;
  /** Milliseconds of a clock that only this host reads; only differences mean anything. */
  readClock(): number;
  /**
   * Hands a packet to the network, which may lose it. The caller does not touch `bytes` afterwards.
   */
  send(dst: EndPoint, bytes: Uint8Array): void;
  /**
   * Sends a message that takes long to write. The network may ask for the pieces after the step, and
   * loses the message if another is still on its way there. `begin` is called within the step, if at
   * all. Use the function `sendInPieces`, which also does it where this is missing.
   */
  sendInPieces?(dst: EndPoint, begin: () => ChunkedMessage): void;
}

/**
 * Flow control: a host can stop reading from a client for a time. This takes effect at once and is
 * not part of a step's IO: the client's packets only arrive later, as they may in any network.
 */
export interface Flow {
  /** No packet of this peer is delivered until it is released. None is lost. */
  hold(src: EndPoint): void;
  /** Packets of this peer are delivered again. */
  release(src: EndPoint): void;
  /**
   * Why another server of the service is refused now, if it is: it runs with other parameters. No
   * packet reaches it, and none of it arrives here. Known a moment after the servers are connected,
   * which they are soon after their start.
   */
  refusal?(server: EndPoint): string | undefined;
  /**
   * Whether there is a connection with another server, over which a message is likely to arrive. If
   * there is none, one is tried.
   */
  connect?(server: EndPoint): boolean;
  /**
   * Whether the process of another server has ended, as far as the network can tell: it was connected, and
   * is now refused. The host is woken when that is so.
   */
  isGone?(server: EndPoint): boolean;
  /** Whether another server takes proposals that say what is chosen; see `impl/rsl/proposer.ts`. */
  takesChosen?(server: EndPoint): boolean;
  /**
   * What has been sent to another server may wait a few milliseconds for more, unless something else is sent there
   * after this call.
   */
  letWait?(server: EndPoint): void;
  /** Delivers a packet once more that the host has received, as any network may. */
  deliverAgain?(packet: Received): void;
  /**
   * Whether another server is sending long messages, of which a part has come a moment ago, or one that
   * has come is being prepared.
   */
  readonly isReceivingLong?: boolean;
  /** Loses that message, if there is one: the host needs it no longer. */
  losePieces?(): void;
  /**
   * Takes the service file of a configuration that the service has decided on. Its new servers are known
   * and connected from now on; once it is in force, clients and other servers are told of it. Gives its
   * servers by their places; nothing if the file is not to be believed. The first configuration has an
   * empty file. Missing where all servers are known from the start.
   */
  meet?(file: Uint8Array, isInForce: boolean): ReadonlyMap<number, EndPoint> | undefined;
  /**
   * Tells a client why it is not served, and closes its connections. Clients that would not
   * understand stay as they are.
   */
  refuse?(client: EndPoint, reason: string): void;
}

/** No flow control, for tests and simulations without floods. */
export const FREE_FLOW: Flow = { hold() {}, release() {} };

/** Why a host is asked to step: a packet is waiting for it, or its deadline has passed. */
export type Wake = 'packet' | 'deadline';

/** How a host is doing: a plain object that JSON can carry. What else is in it, its service says. */
export interface HostStatus {
  /** Where the servers can change: the places of those of which a majority decides. */
  readonly members?: { readonly voters: readonly number[] } | undefined;
}

/** The state of a service as it is now. All pieces are asked for, between steps, or `return` is called. */
export interface ServiceState {
  readonly pieces: Iterator<Uint8Array>;
  /** How many operations have led to it. */
  readonly operation: number;
  /** Whether the host leads, and so has executed all that clients were told. */
  readonly leads: boolean;
}

/** One host of a service. */
export interface Host {
  /**
   * Takes exactly one protocol action and returns its name. A host that is woken by a packet
   * receives it. Only a busy host takes another action; the packet stays queued and wakes the host
   * again.
   */
  step(io: Io, wake: Wake): string;
  /**
   * Whether the host must take an action before it can receive a packet; one action is enough.
   * Absent if it can always receive.
   */
  readonly isBusy?: boolean;
  /** Whether what is due takes long and may wait for packets and answers: a turn has one such step. */
  readonly isPatient?: boolean;
  /**
   * The reading of its clock at which it next wants to be woken if no packet comes: −∞ for at
   * once, ∞ for never.
   */
  nextDeadline(): number;
  /**
   * Whether more packets are about to come that it had better receive before it does what is due. Asked each time that
   * it has received all there are, and must not always be so. Absent if it never is.
   */
  expectsMore?(): boolean;
  /**
   * Work on a long message that has arrived: it is done in steps, between all others, before the host
   * receives the message. It changes nothing that can be seen. Absent if there is none.
   */
  prepare?(packet: Received): Iterator<unknown> | undefined;
  /**
   * The other servers that the host sends the content of a long message of a client, as soon as it has
   * received it: so they may get it first. Absent if there are never any.
   */
  destinations?(packet: Received): readonly EndPoint[];
  /**
   * Called when the host is about to stop. Takes one protocol action, as `step` does, after which others need not
   * notice first that the host is gone. Absent if there is no such action.
   */
  leave?(io: Io): string;
  /** What else it counts besides its actions, by name; from the start of the host. */
  readonly counters?: Readonly<Record<string, number>>;
  /** How much it holds now, by name, and how far it is. */
  readonly amounts?: Readonly<Record<string, number>>;
  /** The server that leads, if one does. Clients may be relayed to it; see `impl/network/relay.ts`. */
  readonly leader?: EndPoint | undefined;
  /** Whether a relayed request is of use to the leader only. */
  isForLeader?(request: Uint8Array): boolean;
  /** What a server tells administrators of the service. */
  status?(): HostStatus;
  /** The whole state of the service, if each host has it. */
  backup?(): ServiceState;
  /** What a trace keeps of its state: a plain object that JSON can carry. */
  snapshot(): unknown;
}
