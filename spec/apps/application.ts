/**
 * # Applications
 *
 * A replicated service replicates an application: a deterministic machine that starts in one state and answers
 * requests one after another. A request may change the state. An application knows nothing of clients, replicas or
 * time. The same requests in the same order always lead to the same state and the same replies, and replication needs
 * nothing else.
 *
 * Requests, replies and serialized states are byte strings. A running application may keep its state as any plain
 * data, which is never changed in place.
 *
 * Follows `Services/RSL/AppStateMachine.s.dfy` of IronFleet.
 */
import type { Bytes } from '../framework/bytes.ts';

/** Plain data, known only to its application. */
export type AppState = unknown;

/** The longest request that may be executed, and the longest reply: 128 MiB. */
export const MAX_REQUEST_BYTES = 0x800_0000;
export const MAX_REPLY_BYTES = 0x800_0000;

/** A deterministic machine. All its functions are pure. */
export interface Application<State = AppState> {
  readonly name: string;
  readonly initial: State;

  /** The state after a request, and the reply. Any bytes may be a request. */
  handle(state: State, request: Bytes): Handled<State>;

  /**
   * Whether a request only reads: it changes no state, and its reply may be given without a place
   * in the log. Absent if all requests go through the log.
   */
  reads?(request: Bytes): boolean;

  /** The state as bytes. Equal states have equal bytes. */
  serialize(state: State): Bytes;

  /**
   * The state with these bytes; nothing if there is none. An application may accept other bytes
   * than it writes.
   */
  deserialize(bytes: Bytes): State | undefined;

  /**
   * The same application with a limit on the size of its state. A request that would need more than
   * `stateBytes` changes nothing, and its reply says so. How the bytes are counted is up to the
   * application. Absent if the size of the state is constant or has no limit.
   */
  limitedTo?(stateBytes: number): Application;

  /** A request and a reply as values; undefined if the bytes are none. Checkers use them only to show a refusal. */
  decodeRequest?(request: Bytes): unknown;
  decodeReply?(reply: Bytes): unknown;
}

/** What one request does. */
export interface Handled<State = AppState> {
  readonly state: State;
  readonly reply: Bytes;
}

/** Hides the type of the state from generic code, which only gives an application states that came from it. */
export const application = <State>(typed: Application<State>): Application => typed;
