/**
 * # Hosts of the hash table for tests
 *
 * Builds hosts in any given state. They are deeply frozen, to catch actions that mutate their input.
 */
import {
  DEFAULT,
  type Parameters,
  type ShtConfiguration,
} from '../../../../protocol/sht/configuration.ts';
import { type Host, initHost } from '../../../../protocol/sht/host.ts';
import type { Value } from '../../../../protocol/sht/keys.ts';
import type { Content, SingleMessage } from '../../../../protocol/sht/messages.ts';
import type { Peer } from '../../../../protocol/sht/singleDelivery.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { OrderedMap } from '../../../../spec/framework/orderedMap.ts';
import { deepFreeze } from '../../../../spec/framework/support/deepFreeze.ts';

export const HOSTS: readonly EndPoint[] = ['a', 'b', 'c'];

/** Small values, nearly all distinct. */
export const SMALL_LIMITS = {
  maxValueBytes: 8,
  maxDelegationKeys: 3,
  maxDelegationBytes: 10,
  maxDelegationsUnderWay: 2,
  maxRanges: 6,
  maxUnacked: 4,
  maxUnackedBytes: 12,
  maxPeers: 5,
  resendPeriod: 100,
  maxResent: 2,
};

export const PARAMETERS: Parameters = {
  ...DEFAULT,
  ...SMALL_LIMITS,
  maxOrders: 3,
  maxSeqno: 50,
  maxDelegations: 20,
};

export const COMPATIBLE: Parameters = {
  ...PARAMETERS,
  maxDelegationBytes: Number.MAX_SAFE_INTEGER,
  maxDelegationsUnderWay: Number.MAX_SAFE_INTEGER,
  maxRanges: Number.MAX_SAFE_INTEGER,
  compatible: true,
};

/** The fields in which a host differs from the initial state. */
export type HostOverrides = Partial<Omit<Host, 'constants'>>;

/** Builds a host. The default is b, which initially owns no keys. */
export const host = (
  parts: HostOverrides = {},
  parameters: Parameters = PARAMETERS,
  configuration: Partial<ShtConfiguration> = {},
  me: EndPoint = 'b',
): Host =>
  deepFreeze({ ...initHost({ hosts: HOSTS, ...configuration, me, parameters }), ...parts });

export const table = (...entries: readonly (readonly [bigint, Value])[]): OrderedMap<Value> =>
  OrderedMap.of(...entries);

export const single = (seqno: number, content: Content, dst: EndPoint = 'b'): SingleMessage =>
  deepFreeze({ type: 'single', seqno, dst, content });

/** Builds a host's state for one peer: messages accepted from it, and acknowledged and unacknowledged by it. */
export const peer = (accepted: number, acked = 0, unacked: readonly SingleMessage[] = []): Peer =>
  deepFreeze({ accepted, acked, unacked, unackedBytes: 0 });

/** Builds the packet that host b has accepted but not yet processed. */
export const waiting = (src: EndPoint, content: Content, seqno = 1): Packet<SingleMessage> =>
  deepFreeze({ src, dst: 'b', msg: single(seqno, content) });
