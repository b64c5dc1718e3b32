/**
 * # The IO of a host
 *
 * A host does all its input and output through the {@link Io} that it is given. The network
 * transport, the simulator and the recorder are three implementations of it, so the very same host
 * runs in production, in a campaign and under a recorder.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { RepeatFinder } from './repeats.ts';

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
  readonly chunks: Iterator<Uint8Array>;
  /**
   * Precedes the chunks in the message, but is called after them, so it can include their length. Returns `undefined`
   * if the message cannot be sent after all.
   */
  header(): Uint8Array | undefined;
  /** Finds the bytes that need not be sent twice. If it is used, it is called with each chunk right after that is pulled. */
  readonly findRepeats?: RepeatFinder;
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
  sendChunked?(dst: EndPoint, begin: () => ChunkedMessage): void;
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
  rejectionOf?(server: EndPoint): string | undefined;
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
  dropChunked?(): void;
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
  reject?(client: EndPoint, reason: string): void;
}

/** For tests and simulations without floods. */
export const NO_FLOW_CONTROL: FlowControl = { hold() {}, release() {} };

/** Why a host is stepped: a packet is queued, or its deadline has passed. */
export type WakeReason = 'packet' | 'deadline';
