/**
 * # Parameters of the replicated service
 *
 * All replicas of a service must have the same parameters, except for the tunable ones. Protocol and implementation both
 * take them from here, so campaigns and checkers run with the values of real servers.
 *
 * ## Departures from IronFleet
 *
 * Follows `Impl/RSL/ParametersState.i.dfy`. `COMPATIBLE` has its values, for clusters that include IronFleet's
 * replicas. The parameter `compatible` restricts a replica to their behaviour. Byte limits are new.
 */
import {
  bytes,
  count,
  defaultsOf,
  ms,
  NO_LIMIT,
  originalsOf,
  type ParameterTable,
} from '../framework/parameter.ts';

/** The maximum number of requests in a batch on the wire. */
export const MAX_BATCH_ON_WIRE = 100;

/**
 * How the catch-up log is measured: the bytes that each decision and each request count in addition to their content,
 * and the number of messages in which a full log is sent.
 */
export const CATCH_UP_COST = { decision: 256, request: 64, messagesPerLog: 8 } as const;

/**
 * After a replica has sent a snapshot, its catch-up log may grow to `limit`, until it has executed `duration` more bytes.
 * Both are multiples of `maxCatchUpBytes`.
 */
export const SNAPSHOT_GRACE = { limit: 4, duration: 16 } as const;

export const PARAMETERS = {
  /** The window: how many operations may be proposed beyond those that a quorum has durably executed. */
  maxLogLength: count('maximum number of operations in flight', 256, {
    name: 'window',
    most: 65_536,
    original: 7,
    originalRule:
      "the original's window is at most 7, because its replicas drop promises with more votes",
    originalWords: '7 and no more',
  }),
  maxBatchSize: count('requests in one operation, 100 at most', 100, {
    name: 'batch',
    most: MAX_BATCH_ON_WIRE,
    original: 32,
  }),
  /** The maximum total size of the requests in a batch. A single request may exceed it. */
  maxBatchBytes: bytes('bytes of requests in one operation, if it has several', 1024 * 1024, {
    name: 'batchBytes',
    most: 64 * 1024 * 1024,
    original: NO_LIMIT,
    originalRule: 'the original does not count the bytes of a batch',
  }),
  maxBatchDelay: ms('how long a batch waits to fill while others are in flight', 10, {
    name: 'batchDelay',
    least: 0,
    isTunable: true,
  }),
  /**
   * About how long a request may wait before a replica suspects the leader, in milliseconds. It
   * doubles with each new leader, until one makes progress.
   */
  baselineViewTimeout: ms(
    'timeout for a leader to execute a request; a silent one is\nreplaced after three quarters of it',
    1_000,
    { name: 'viewTimeout', isTunable: true },
  ),
  heartbeatPeriod: ms('interval between heartbeats', 100, { name: 'heartbeat', isTunable: true }),
  retryPeriod: ms('time without progress before messages are resent', 100, {
    name: 'retry',
    originalWords: 'never',
    isTunable: true,
  }),
  maxCatchUpBytes: bytes(
    'bytes of executed operations kept for replicas that lag;\none that has missed more gets a snapshot, whose sender\nthen keeps four times as many',
    32 * 1024 * 1024,
    {
      name: 'catchUpBytes',
      least: 0,
      most: 1024 * 1024 * 1024,
      originalWords: 'none',
      since: '0.4',
      isTunable: true,
    },
  ),
  maxInteger: count('upper bound of all counters', NO_LIMIT, { isForTests: true }),
  maxCachedReplies: count(
    'clients whose latest reply is kept; an upgraded\nstore keeps at least 20000',
    1_024,
    {
      name: 'cachedReplies',
      most: 1_000_000,
      original: 255,
    },
  ),
  /** The maximum total size of cached replies. Beyond it, only their lengths are cached. */
  maxCachedBytes: bytes(
    'bytes of cached replies; after eviction, a retry reports\nonly that the request was executed',
    128 * 1024 * 1024,
    { name: 'cachedBytes', most: 256 * 1024 * 1024, original: NO_LIMIT },
  ),
} satisfies ParameterTable;

type NumericParameters = { readonly [Name in keyof typeof PARAMETERS]: number };

export interface Parameters extends NumericParameters {
  /** Restricts replicas to IronFleet's behaviour. */
  readonly compatible: boolean;
}

/** For clusters that include IronFleet's replicas. */
export const COMPATIBLE: Parameters = { ...originalsOf(PARAMETERS), compatible: true };

/** The default, for clusters that run only this implementation. */
export const DEFAULT: Parameters = { ...defaultsOf(PARAMETERS), compatible: false };
