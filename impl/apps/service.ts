/**
 * # Services
 *
 * Implement these interfaces to have a service replicated. All replicas execute the same requests in the same order and
 * must reach the same replies and states. A service must therefore be deterministic: no clock, no random numbers, and
 * no input other than the requests.
 *
 * Follows Services/RSL/AppStateMachine.s.dfy of IronFleet and the Service class of its servers.
 */
import type { RepeatFinder } from '../framework/repeats.ts';

/**
 * An instance of a replicated state machine. It must be deterministic: no clock, no random numbers, and no input other
 * than the requests. See the example of {@link defineServer}.
 *
 * A request and a reply may each be up to 128 MiB. The leader sends a long request to the other replicas in chunks
 * before it proposes it, so that other clients hardly wait. They do wait until replicas have written it.
 *
 * Replicas keep each client's latest reply, up to 128 MiB altogether (`cachedbytes=`). If a client repeats a request
 * whose reply is larger or was evicted, it gets a ReplyUnavailableError: the request was executed.
 */
export interface Service {
  /** Returns the complete state, in bytes that are not modified later. Equal states should produce equal bytes. */
  serialize(): Uint8Array;
  /**
   * Returns the current state in chunks, whose concatenation `deserialize` can read. Useful for a state of more than a
   * few megabytes, which takes long to serialise in one call. The first chunk is read immediately and the others later,
   * between requests, which must not affect them. The caller reads all chunks or calls `return`. Several snapshots may
   * be read concurrently. {@link KeyValueService} implements it.
   */
  snapshot?(): Iterator<Uint8Array>;
  /**
   * Computes an unsigned 32-bit checksum of the current state, by which replicas detect that they have diverged. The
   * first step is taken immediately and the others later, between requests, which must not affect the result. The
   * default is the CRC-32 of the snapshot, so you need this method only if equal states can have different snapshots.
   */
  checksumInSteps?(): Iterator<unknown, number>;
  /**
   * Executes a request of arbitrary bytes and returns the reply, which may be at most 128 MiB.
   *
   * If it throws, the call fails with a {@link ServiceError}, and has no effect: the replica restores a snapshot, and
   * repeats the writes since. That is slow for a large state, so return expected errors as replies.
   * `request` is part of a message that was voted for, so it must not be modified, and any part that is retained must be
   * copied unless it is the bulk of a request over 1 MiB. The method must be synchronous: the next request is executed as
   * soon as it returns.
   */
  handleRequest(request: Uint8Array): Uint8Array;
  /**
   * Returns true if the request is read-only: `handleRequest` does not change the state. If the client declares that
   * too, with `submit(request, { reads: true })`, the leader alone answers it, and the reply is as up to date as any
   * other. The result must depend only on the request. Without this method, all replicas execute all requests.
   */
  reads?(request: Uint8Array): boolean;
  /** @internal About the bytes that the reply to a request would need now; see `impl/network/flow/replyPacer.ts`. */
  estimateReply?(request: Uint8Array): number;
  /** @internal Returns a finder for the chunks of a `snapshot` that begins now; see `impl/framework/repeats.ts`. */
  repeatFinder?(): RepeatFinder;
  /** The bytes of the `limitedTo` budget in use. Servers report it, and warn when the state is nearly full. */
  readonly usedBytes?: number;
  /** The number of requests rejected so far for exceeding the budget. Servers report it to operators. */
  readonly requestsRefused?: number;
  /** The number of operations executed so far, if a request may have many. Snapshots then bound their replay. */
  readonly operationsExecuted?: number;
  /** Overrides a smaller `cachedreplies=`. It must depend only on the state, and never decrease. */
  readonly minCachedReplies?: number;
}

/** The default budget of a state, where there is enough memory. */
export const DEFAULT_STATE_BYTES = 256 * 2 ** 20;

/**
 * Creates and restores the instances of a service. In a class, these are the static members. See the example of
 * {@link defineServer}.
 */
export interface ServiceClass<S extends Service = Service> {
  /** The service type is `IronRSL` followed by this name. It may have letters, digits, dots, `_` and `-`. */
  readonly serviceName: string;
  /**
   * The version of the set of supported requests. Defaults to 1; increment it in each release that adds requests or
   * changes the format of the state. Servers with different versions work together until all have the new one, and reject
   * a lower one from then on. Clients must specify the version that a new request needs, so that it is not sent earlier;
   * see {@link SubmitOptions}. Code refuses a data folder with requests or a state of a higher version.
   */
  readonly requestsVersion?: number;
  /**
   * Identifies whatever decides the replies apart from the modules that are loaded at the start, such as a file of prices.
   * Servers treat another value as changed code.
   */
  readonly codeVersion?: string;
  /** Returns the service in its initial state. */
  initialize(): S;
  /**
   * Restores a service from its serialised state. Throws if the state is malformed. `state` may be a view into a
   * message, and retaining any part of it retains the entire message, so copy the data that you keep.
   */
  deserialize(state: Uint8Array): S;
  /**
   * Like `deserialize`, but incremental: the last step returns the service. A replica that receives a large state can
   * continue its work between the steps.
   */
  deserializeInSteps?(state: Uint8Array): Iterator<unknown, S>;
  /**
   * Restores a service from exactly the chunks that `snapshot` produced, in the same order. Throws if they are
   * malformed. Without this method, the chunks are concatenated and passed to `deserialize`.
   */
  restore?(chunks: Iterable<Uint8Array>): S;
  /**
   * Returns a variant of this class whose state never exceeds `stateBytes`. If a request would need more, the service
   * replies that it is full and continues with other requests. Servers pass the value of `storebytes=`, which is the
   * same on all replicas. The service decides how to count bytes, but all replicas must count identically, so the count
   * cannot depend on free memory.
   *
   * Without this method, clients can exhaust the memory of all replicas. These then crash within seconds of each other,
   * and the state is lost. Without a budget, also keep the state below 384 MiB, or a replica that falls behind cannot
   * catch up.
   */
  limitedTo?(stateBytes: number): ServiceClass<S>;
}

/**
 * A checker that loads a program installs a global function under this symbol. `defineServer` passes the class to that
 * function, and starts no server. The program and the checker may use different copies of this package.
 */
export const COLLECTOR = Symbol.for('ironfleet.defineServer');
