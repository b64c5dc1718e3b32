/**
 * # Applications
 *
 * A replicated service replicates an application: a deterministic state machine that has one initial state and handles
 * requests one at a time. A request may change the state. An application is unaware of clients, replicas and time. The
 * same requests in the same order always lead to the same state and the same replies, which is all that replication
 * needs.
 *
 * Requests, replies and serialized states are byte strings. A running application may keep its state as any plain data,
 * which is never mutated.
 *
 * Follows `Services/RSL/AppStateMachine.s.dfy` of IronFleet.
 */
import type { Bytes } from '../framework/bytes.ts';

/** Plain data that is opaque outside its application. */
export type AppState = unknown;

/** The maximum size of a request and of a reply: 128 MiB. */
export const MAX_REQUEST_BYTES = 0x800_0000;
export const MAX_REPLY_BYTES = 0x800_0000;

/** A client gets only the length of a longer reply. This length is reserved: it means that the service has thrown. */
export const FAILURE_REPLY_BYTES = 0x800_fa11;

/** A deterministic state machine. All its functions are pure. */
export interface Application<State = AppState> {
  readonly name: string;
  readonly initial: State;

  /** Returns the next state and the reply. Must accept any bytes as a request. */
  handle(state: State, request: Bytes): HandleResult<State>;

  /**
   * True if a request is read-only: it changes no state, so it may be answered without a log entry. Absent if all
   * requests go through the log.
   */
  reads?(request: Bytes): boolean;

  /**
   * The minimum number of clients whose latest reply the replicas cache in this state. No request may lower it. Absent
   * if the replicas' parameter alone sets that number.
   */
  minCachedReplies?(state: State): number;

  /** The state as bytes. Equal states have equal bytes. */
  serialize(state: State): Bytes;

  /**
   * Restores a state, or returns `undefined` if the bytes are malformed. May accept encodings that `serialize` does not
   * produce.
   */
  deserialize(bytes: Bytes): State | undefined;

  /**
   * Returns this application with a limit on the size of its state. A request that would exceed `stateBytes` changes
   * nothing and gets an error reply. The application decides how bytes are counted. Absent if the size of the state is
   * constant or unlimited.
   */
  limitedTo?(stateBytes: number): Application;

  /** Decoders, which return `undefined` for malformed bytes. Checkers use them only to print a violation. */
  decodeRequest?(request: Bytes): unknown;
  decodeReply?(reply: Bytes): unknown;
}

/** The result of handling one request. */
export interface HandleResult<State = AppState> {
  readonly state: State;
  readonly reply: Bytes;
}

/** Erases the state type. This is safe because generic code passes an application only states that it produced. */
export const application = <State>(typed: Application<State>): Application => typed;
