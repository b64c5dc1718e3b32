/**
 * # Hosts and their IO
 *
 * A host does all its input and output through the {@link Io} that it is given. The network
 * transport, the simulator and the recorder are three implementations of it, so the very same host
 * runs in production, in a campaign and under a recorder.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';

/** An incoming packet. The transport authenticates `src`; `bytes` is untrusted. */
export interface ReceivedPacket {
  readonly src: EndPoint;
  readonly bytes: Uint8Array;
}

/**
 * A message that is serialised incrementally while it is sent. Its content is fixed at creation, even if the host's
 * state changes later.
 */
export interface ChunkedMessage {
  /** The chunks of the body, pulled in order. `return` is called if the message is abandoned. */
  readonly pieces: Iterator<Uint8Array>;
  /**
   * Precedes the chunks in the message, but is called after them, so it can include their length. Returns `undefined`
   * if the message cannot be sent after all.
   */
  header(): Uint8Array | undefined;
}

/** All input and output of a host. One step uses it in the order receive, then clock, then send. */
export interface Io {
  /** Returns the next queued packet, or `undefined` if there is none. Never blocks. */
  receive(): ReceivedPacket | undefined;
  /** Reads this host's local clock, in milliseconds. Only differences are meaningful. */
  readClock(): number;
  /**
   * Hands a packet to the network, which may lose it. The caller does not touch `bytes` afterwards.
   */
  send(dst: EndPoint, bytes: Uint8Array): void;
  /**
   * Sends a message that is slow to serialise. The network may pull its chunks after the step, and drops it if another
   * chunked message to `dst` is in flight. `begin` is called within the step, if at all. Use the function
   * `sendChunked`, which has a fallback if this method is absent.
   */
  sendInPieces?(dst: EndPoint, begin: () => ChunkedMessage): void;
  /** Sends a message that is lost at once. Only a trace needs its bytes. */
  lose?(dst: EndPoint, begin: () => ChunkedMessage): void;
}

/** The progress of bulk data between two servers: more data than their link carries at once. */
export interface TransferStatus {
  readonly isSending: boolean;
  readonly isReceiving: boolean;
  /** Total bytes that have arrived in either direction. Only differences are meaningful. */
  readonly bytes: number;
}

/**
 * How a message to another server is queued. An `urgent` one passes all others, and must be short. `ordered` ones keep
 * their order. A `background` one may be passed by later ones.
 */
export type Priority = 'urgent' | 'ordered' | 'background';

/**
 * A host's access to its transport, apart from a step's IO. `hold` and `release` pause reading from a client, with
 * immediate effect: its packets are only delayed, as they may be in any network. The optional members query and
 * control connections, long transfers and the membership.
 */
export interface FlowControl {
  /** Pauses delivery of this peer's packets until `release`. None is lost. */
  hold(src: EndPoint): void;
  /** Resumes delivery of this peer's packets. */
  release(src: EndPoint): void;
  /**
   * Returns the reason if another server is currently rejected for running with different parameters. No packets are
   * exchanged with it. Known shortly after the servers connect, which they do soon after startup.
   */
  refusal?(server: EndPoint): string | undefined;
  /**
   * Returns true if another server is connected, so that a message is likely to arrive. Otherwise starts a connection
   * attempt.
   */
  connect?(server: EndPoint): boolean;
  /**
   * True if another server's process appears to have exited: it was connected, and its address now refuses connections.
   * The host is woken when this happens.
   */
  isGone?(server: EndPoint): boolean;
  /**
   * Allows packets already sent to a server to be delayed a few milliseconds for batching. A later send to it cancels
   * the delay.
   */
  letWait?(server: EndPoint): void;
  /** Redelivers a packet that the host has received, as any network may. */
  deliverAgain?(packet: ReceivedPacket): void;
  /** True if part of a chunked message from another server arrived recently, or a complete one is being prepared. */
  readonly isReceivingLong?: boolean;
  /** The bulk data on the connections with another server. Absent if the network does not measure it. */
  transferOf?(server: EndPoint): TransferStatus | undefined;
  /** False if a client is not connected, or would have sent a ping if it still waited for replies. */
  isListening?(client: EndPoint): boolean;
  /** Drops the chunked message, if any, because the host no longer needs it. */
  losePieces?(): void;
  /**
   * Registers the service file of a decided configuration and connects to its new servers. Once it is in force, it is
   * announced to clients and other servers. Returns its servers by index, or `undefined` if the file cannot be trusted.
   * The first configuration has an empty file. Absent if the membership is fixed.
   */
  meet?(file: Uint8Array, isInForce: boolean): ReadonlyMap<number, EndPoint> | undefined;
  /**
   * Returns a server's index if a signed service file shows that the configuration with this number is outdated, and that
   * the server is a later member. Absent if the host knows all servers in advance.
   */
  laterMemberIndex?(server: EndPoint, configuration: number): number | undefined;
  /**
   * Sends a client the reason why it is rejected, and closes its connections. Has no effect on clients that would not
   * understand the rejection.
   */
  refuse?(client: EndPoint, reason: string): void;
}

/** For tests and simulations without floods. */
export const NO_FLOW_CONTROL: FlowControl = { hold() {}, release() {} };

/** Why a host is stepped: a packet is queued, or its deadline has passed. */
export type WakeReason = 'packet' | 'deadline';

/** A host's status, as a JSON-serialisable object. Each service adds its own fields. */
export interface HostStatus {
  /** If the membership can change: the indices of the voting servers. */
  readonly members?: { readonly voters: readonly number[] } | undefined;
}

/** A snapshot of a service. The caller pulls all chunks, between steps, or calls `return`. */
export interface ServiceState {
  readonly pieces: Iterator<Uint8Array>;
  /** Number of operations applied to this state. */
  readonly operation: number;
  /** True if the host is the leader, and so has executed every operation acknowledged to clients. */
  readonly leads: boolean;
}

/** One host of a service. */
export interface Host {
  /**
   * Takes exactly one protocol action and returns its name. A host that is woken by a packet
   * receives it. Only a busy host takes another action; the packet stays queued and wakes the host
   * again.
   */
  step(io: Io, wake: WakeReason): string;
  /**
   * Whether the host must take an action before it can receive a packet; one action is enough.
   * Absent if it can always receive.
   */
  readonly isBusy?: boolean;
  /** True if the due step is slow and may wait for packets and replies. A turn takes only one such step. */
  readonly isPatient?: boolean;
  /** Returns the local time at which to wake the host if no packet arrives: −∞ for immediately, ∞ for never. */
  nextDeadline(): number;
  /**
   * True if deadline steps should wait for packets that are about to arrive. Called whenever the queue has been
   * drained, and must eventually return false. Absent means false.
   */
  expectsMore?(): boolean;
  /**
   * Preprocesses a long message incrementally, between steps, before the host receives it. Must have no observable
   * effect. Absent if the host needs no preprocessing.
   */
  prepare?(packet: ReceivedPacket): Iterator<unknown> | undefined;
  /**
   * Returns the servers to which the host will forward the content of a long client message on receipt, so that it can
   * be sent ahead. Absent if the host never forwards.
   */
  destinations?(packet: ReceivedPacket): readonly EndPoint[];
  /** Classifies a message that this host sends to another server. Absent means `background`. */
  priorityOf?(message: Uint8Array): Priority;
  /**
   * Returns a deduplication key for a long message to another server; a retransmission has the same key. While the
   * network holds a message, it drops later ones with its key.
   */
  identityOf?(message: Uint8Array): string | undefined;
  /** True if its messages to a server should be lost rather than delivered after an outage of several seconds. */
  readonly prefersLossToDelay?: boolean;
  /**
   * The size of the requests that the host has received and must still send to other servers. While this backlog is
   * large for the links' send windows, the transport throttles clients that send much data.
   */
  readonly backlogBytes?: number;
  /** While this returns true, the host receives nothing from clients. They are notified that it is busy. */
  readonly isSaturated?: (() => boolean) | undefined;
  /** About the bytes that the reply to a client's message would need; see `impl/network/flow/replyPacer.ts`. */
  estimateReply?(message: Uint8Array): number;
  /** The sum of those estimates for the requests that the host has received and not answered. */
  readonly owedReplyBytes?: number;
  /**
   * True if requests of this client wait only for data in transit between servers. `isDelayed` is true if the network
   * holds some of them back.
   */
  isWaitingForData?(client: EndPoint, isDelayed: boolean): boolean;
  /** Returns the sequence number of a client's request, or `undefined` for any other message. */
  seqnoOf?(message: Uint8Array): number | undefined;
  /** Called when a client no longer waits for its requests below this sequence number. Later steps may drop them. */
  abandon?(client: EndPoint, below: number): void;
  /**
   * Called before a graceful stop. Takes one protocol action, like `step`, which saves the other hosts from having to
   * detect the failure. Absent if there is no such action.
   */
  leave?(io: Io): string;
  /** A step after `leave`, when all packets are sent. No other follows, so it may block on the disk. */
  readonly lastStep?: (() => string) | undefined;
  /** The names that its steps may return, so that their metrics can start at 0. */
  readonly actionNames?: readonly string[];
  /** Counters other than action counts, by name, since the host started. */
  readonly counters?: Readonly<Record<string, number>>;
  /** Gauges of current sizes and progress, by name. */
  readonly amounts?: Readonly<Record<string, number>>;
  /** The current leader, if any. Clients may be relayed to it; see `impl/network/peers/relay.ts`. */
  readonly leader?: EndPoint | undefined;
  /** True if only the leader needs this relayed request. */
  isForLeader?(request: Uint8Array): boolean;
  /** True for a client's request, direct or forwarded. A removed server may not send those, and a client nothing else. */
  carriesRequest?(message: Uint8Array): boolean;
  /** Returns why a request to this host would not be answered now. Absent if the host cannot tell. */
  readonly notReadyReason?: (() => string | undefined) | undefined;
  /** The servers with which the host exchanges no messages, in either direction or both. */
  readonly unreachable?: readonly EndPoint[];
  /** Makes another server the leader with one of the next steps. Returns the reason if that is not possible. */
  transferLeadership?(successor: EndPoint): string | undefined;
  /** The status reported to administrators. */
  status?(): HostStatus;
  /** A snapshot of the service. Present only if each host holds the complete state. */
  backup?(): ServiceState;
  /** Why the state must not be backed up now, if so. */
  backupRefusal?(): string | undefined;
  /** The state to record in a trace, as a JSON-serialisable object. */
  snapshot(): unknown;
}
