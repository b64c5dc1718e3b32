import { expect, test } from 'vitest';
import {
  COMPATIBLE,
  type HostOverrides,
  host,
  PARAMETERS,
  table,
} from '../../../harness/dev/testing/sht/shtHosts.ts';
import {
  delegation,
  MOVING,
  peerWith,
  type ShtScene,
  singlePacket,
  testClauses,
  violationsIn,
  violationsOfStep,
  withHost,
  withPackets,
  withSent,
} from '../../../harness/dev/testing/sht/shtScenes.ts';
import { assign } from '../../../protocol/sht/delegationMap.ts';
import { clearPending, type Host } from '../../../protocol/sht/host.ts';
import { KEY_INF, KEY_ZERO } from '../../../protocol/sht/keys.ts';
import type { Content, ShardCommand } from '../../../protocol/sht/messages.ts';

const order = (low: bigint, high: bigint, recipient = 'b'): ShardCommand => ({
  range: { low, high },
  recipient,
});
const withOrders = (...orders: readonly ShardCommand[]): ShtScene =>
  withHost(MOVING, 'a', { orders });

/** Host a, which begins with all keys. */
const hostA = (parts: HostOverrides = {}): Host =>
  host(parts, PARAMETERS, { administrators: ['admin'], aliases: new Map([['bee', 'b']]) }, 'a');

/** Host a with this message waiting. */
const waiting = (content: Content, src = 'admin', parts: HostOverrides = {}): Host =>
  hostA({
    received: singlePacket(src, 'a', 1, content),
    peers: new Map([[src, peerWith(1, 0)]]),
    ...parts,
  });

/** Returns the host with a range reassigned to `recipient`. */
const afterDelegating = (h: Host, low: bigint, high: bigint, recipient = 'b'): Host => ({
  ...h,
  delegationMap: assign(h.delegationMap, { low, high }, recipient),
});

const SHARD: Content = { type: 'shard', ...order(10n, 20n) };
const ORDERED = hostA({ orders: [order(10n, 20n)] });
const acceptStep = (accepted: ShardCommand, src?: string): [Host, Host] => [
  waiting(SHARD, src),
  { ...clearPending(waiting(SHARD, src)), orders: [accepted] },
];

/** A delegation from host b that exceeds host a's limits on keys and value length. */
const TABLE = table([10n, 'far longer than here'], [11n, ''], [12n, ''], [13n, '']);
const ARRIVED = waiting({ type: 'delegate', range: { low: 10n, high: 20n }, table: TABLE }, 'b', {
  delegationMap: [{ low: 0n, owner: 'b' }],
});
const ADOPTED = afterDelegating({ ...clearPending(ARRIVED), table: TABLE }, 10n, 20n, 'a');

testClauses(new URL('./orders.ts', import.meta.url), [
  [
    'S18',
    'a compatible host keeps no orders',
    {
      ...MOVING,
      hosts: MOVING.hosts.map((h) => ({
        ...h,
        constants: { ...h.constants, parameters: COMPATIBLE },
      })),
    },
  ],
  [
    'S18',
    'there are not too many orders',
    withOrders(order(30n, 31n), order(31n, 32n), order(32n, 33n), order(33n, 34n)),
  ],
  ['S18', 'an order is for some keys', withOrders(order(40n, 40n))],
  ['S18', 'the recipient is a host', withOrders(order(30n, KEY_INF, 'x'))],
  ['S18', 'the recipient is another host', withOrders(order(30n, KEY_INF, 'a'))],
  ['S18', 'the host owns the keys of its orders', withOrders(order(KEY_ZERO, 11n))],
  ['S18', 'orders have no key in common', withOrders(order(30n, 40n), order(39n, KEY_INF, 'c'))],
  [
    'S21',
    'only clients ask',
    withPackets(MOVING, {
      src: 'a',
      dst: 'b',
      msg: { type: 'ask', seqno: 1, arrived: 0, requests: [] },
    }),
  ],
  [
    'S21',
    'hosts are sent nothing but delegations',
    withSent(MOVING, 'b', 'c', { type: 'reply', key: 1n, value: '' }),
  ],
  ['S21', 'keys are delegated to another host', withSent(MOVING, 'a', 'x', delegation(40n, 41n))],
  [
    'S21',
    'a redirect leads to another host',
    withSent(MOVING, 'c', 'y', { type: 'redirect', key: 1n, owner: 'c' }),
  ],
  ['S23', 'an order was given by an administrator', [hostA(), ORDERED]],
  ['S23', 'an order was given by an administrator', acceptStep(order(10n, 20n), 'x')],
  ['S23', 'an order was given by an administrator', acceptStep(order(10n, 21n))],
  ['S23', 'an order is dropped only when its recipient has the keys', [ORDERED, hostA()]],
  [
    'S23',
    'an order is dropped only when its recipient has the keys',
    [ORDERED, afterDelegating(hostA({ orders: [order(15n, 20n)] }), 10n, 14n)],
  ],
  ['S23', 'keys leave a host by order only', [hostA(), afterDelegating(hostA(), 1n, 2n)]],
  ['S23', 'keys leave a host by order only', [ORDERED, afterDelegating(ORDERED, 9n, 12n)]],
  ['S23', 'keys leave a host by order only', [ORDERED, afterDelegating(ORDERED, 10n, 12n, 'c')]],
  [
    'S29',
    'a host adopts the keys of a delegation that it acknowledged',
    [ARRIVED, afterDelegating({ ...clearPending(ARRIVED), table: TABLE }, 10n, 19n, 'a')],
  ],
  [
    'S29',
    'a host adopts the values of a delegation that it acknowledged',
    [ARRIVED, { ...ADOPTED, table: TABLE.without(11n) }],
  ],
]);

test('a host may have several orders, for different keys', () => {
  const several = withOrders(order(KEY_ZERO, 10n), order(30n, 31n, 'c'), order(31n, 32n));
  expect(violationsIn(several)).toEqual([]);
});

test('an order may be accepted, executed in chunks, and completed', () => {
  const halfDone = afterDelegating({ ...ORDERED, orders: [order(15n, 20n)] }, 10n, 15n);
  const aliased = waiting({ ...SHARD, recipient: 'bee' } as Content);
  for (const [before, after] of [
    acceptStep(order(10n, 20n)),
    [aliased, { ...clearPending(aliased), orders: [order(10n, 20n)] }],
    [ORDERED, halfDone],
    [halfDone, afterDelegating({ ...halfDone, orders: [] }, 15n, 20n)],
    [ORDERED, afterDelegating(hostA(), 10n, 20n)],
  ] as const) {
    expect(violationsOfStep(before, after)).toEqual([]);
  }
});

test('a host adopts what exceeds its limits, and discards what strangers delegate', () => {
  const forged = waiting(delegation(10n, 20n), 'x');
  expect(violationsOfStep(ARRIVED, ADOPTED)).toEqual([]);
  expect(violationsOfStep(ARRIVED, { ...ARRIVED, resentAt: 1 })).toEqual([]);
  expect(violationsOfStep(forged, clearPending(forged))).toEqual([]);
});
