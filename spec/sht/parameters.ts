/**
 * # Parameters of the hash table
 *
 * All hosts of a service must have the same parameters. Protocol and implementation both take them from here, so
 * campaigns and checkers run with the values of real servers.
 *
 * ## Departures from IronFleet
 *
 * Follows `Impl/SHT/Parameters.i.dfy`. `COMPATIBLE` has its limits, for services that include IronFleet's hosts. The
 * parameter `compatible` restricts a host to their behaviour. All other limits are new.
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

const MEBIBYTE = 1024 * 1024;

/** The bytes that each remembered client and each unacknowledged answer count, in addition to values. */
export const CLIENT_COST = { client: 384, answer: 160 } as const;

const MIN_CLIENT_BUDGET = 16 * MEBIBYTE;

export const PARAMETERS = {
  maxValueBytes: bytes('bytes of a value, at most', MEBIBYTE, {
    name: 'valueBytes',
    least: 0,
    most: 64 * MEBIBYTE,
    original: 1_023,
    originalRule: "the original's values have at most 1023 bytes",
  }),
  maxStoreBytes: bytes(
    "maximum bytes of a host's table; a full host rejects values that do\nnot fit, and serves all other requests",
    256 * MEBIBYTE,
    { name: 'storeBytes', most: 2 ** 40 },
  ),
  /** The maximum number of keys in a delegation, the message that moves keys to another host. */
  maxDelegationKeys: count('keys in one message when a range moves', 1_000, {
    name: 'delegationKeys',
    most: 1_000_000,
    original: 61,
    originalRule: 'the original moves at most 61 keys at a time',
  }),
  /** The maximum total size of the values in a delegation. A single value may exceed it. */
  maxDelegationBytes: bytes('bytes of values in it, unless one value has more', 256 * 1024, {
    name: 'delegationBytes',
    most: 64 * MEBIBYTE,
    original: NO_LIMIT,
  }),
  /** How many delegations to one host may be unacknowledged before the next must wait. */
  maxDelegationsUnderWay: count('such messages in flight to one host, up to 8 MiB', 4, {
    name: 'underWay',
    most: 1_000_000,
    original: NO_LIMIT,
  }),
  /** The maximum number of unfinished shard commands at a host. */
  maxOrders: count('ranges that may be moving concurrently', 64, {
    name: 'orders',
    most: 1_000_000,
    original: 1,
    originalWords: 'in one message',
  }),
  /** A host whose delegation map has this many ranges accepts no more shard commands. */
  maxRanges: count('ranges in the map, beyond which none are moved', 65_536, {
    name: 'ranges',
    most: 1_000_000,
    original: NO_LIMIT,
  }),
  /** How many messages to a client may be unacknowledged before the host accepts no more requests of this client. */
  maxUnacked: count('answers that a client may leave unacknowledged', 1_024, {
    name: 'unacked',
    most: 1_000_000,
  }),
  maxUnackedBytes: bytes('bytes of values in these answers', 8 * MEBIBYTE, {
    name: 'unackedBytes',
    most: 64 * MEBIBYTE,
  }),
  maxPeers: count(
    'maximum number of remembered clients and hosts; then a new client makes\n'
      + 'the host forget the other clients, which recover unless they are the\n'
      + "original's: those get no answer from then on. A lower value than\n"
      + 'the number of hosts is raised to it',
    1_000_000,
    { name: 'peers', most: 1_000_000 },
  ),
  resendPeriod: ms('time before unacknowledged messages to a host are resent', 1_000, {
    name: 'resend',
    isTunable: true,
  }),
  maxResent: count(
    'messages that are sent again to a client at a time;\nwith compatible=true, to a host as well',
    64,
    { name: 'resent', most: 1_000_000 },
  ),
  maxSeqno: count('the maximum sequence number', NO_LIMIT, { isForTests: true }),
  /** A host stops moving keys two delegations before this number. By default it is out of reach. */
  maxDelegations: count('how many delegations a host takes part in, at most', NO_LIMIT, {
    isForTests: true,
  }),
} satisfies ParameterTable;

type NumericParameters = { readonly [Name in keyof typeof PARAMETERS]: number };

export interface Parameters extends NumericParameters {
  /**
   * If true, a host with `maxPeers` peers forgets its clients when a new one arrives. Otherwise it rejects the new one,
   * as IronFleet and the first release do. The traces of that release do not have this parameter.
   */
  readonly forgetsClients: boolean;
  /**
   * If true, a host resends all its unacknowledged delegations. Otherwise it resends the first `maxResent`, as releases
   * up to 0.4 do, and the others never reach a full host. Compatible hosts ignore it, since they acknowledge everything.
   */
  readonly resendsAll: boolean;
  /** Lowers the budget for clients. Only tests and campaigns set it. */
  readonly maxClientBytes: number;
  /** Restricts hosts to IronFleet's behaviour. */
  readonly compatible: boolean;
}

/**
 * A sentinel for a batch's `arrived`, which normally acknowledges answers. It acknowledges nothing, and requests that
 * the deletion of a missing key be answered with `reply` instead of `done`. A host without this feature ignores it.
 */
export const REPORT_MISSING = Number.MAX_SAFE_INTEGER;

/** How many bytes a host keeps for all its clients before it may forget them. */
export function clientBudget({
  maxStoreBytes,
  maxUnackedBytes,
  maxClientBytes,
}: Parameters): number {
  const bytes = Math.max(Math.floor(maxStoreBytes / 2), 2 * maxUnackedBytes, MIN_CLIENT_BUDGET);
  return maxClientBytes < bytes ? maxClientBytes : bytes;
}

/** For services that include IronFleet's hosts. */
export const COMPATIBLE: Parameters = {
  ...originalsOf(PARAMETERS),
  forgetsClients: false,
  resendsAll: false,
  maxClientBytes: NO_LIMIT,
  compatible: true,
};

/** The default, for services that run only this implementation. */
export const DEFAULT: Parameters = {
  ...defaultsOf(PARAMETERS),
  forgetsClients: true,
  resendsAll: true,
  maxClientBytes: NO_LIMIT,
  compatible: false,
};
