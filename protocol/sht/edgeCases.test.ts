import { describe, expect, test } from 'vitest';
import {
  localGuard,
  packetGuard,
  receive,
  take,
} from '../../harness/dev/testing/checkers/singleSteps.ts';
import {
  COMPATIBLE,
  host,
  PARAMETERS,
  peer,
  single,
  table,
  waiting,
} from '../../harness/dev/testing/sht/shtHosts.ts';
import { REPORT_MISSING } from '../../spec/sht/parameters.ts';
import { serve } from './batchedRequests.ts';
import { evictClientsIfFull, SEQNO_GAP } from './forgetting.ts';
import { mayDelegate, peerAt } from './host.ts';
import { MAX_STATUS_RANGES } from './messages.ts';
import { delegate, rejectionReason, shard } from './moving.ts';
import { accept, ignore } from './receiving.ts';
import { discard, sht } from './sht.ts';
import { peerOf } from './singleDelivery.ts';
import { refuse, sendStatus } from './status.ts';

// Cases that campaigns seldom or never reach: long values, exhausted sequence numbers, and hosts at their limits. All
// other steps are covered by comparison with a running host.

/** Keys 3 to 8 are b's. */
const MAP = [
  { low: 0n, owner: 'a' },
  { low: 3n, owner: 'b' },
  { low: 9n, owner: 'c' },
];
const GET = { type: 'get', key: 3n };
const batch = (seqno, ...requests) => ({ type: 'ask', seqno, arrived: 0, requests });
const answers = (...numbers) =>
  numbers.map((seqno) => single(seqno, { type: 'reply', key: 3n, value: 'v' }, 'x'));
const command = (low, high, recipient = 'c') => ({ range: { low, high }, recipient });

describe('a client that sends a batch', () => {
  const serveBatch = (h, msg) => receive(serve, h, 'x', msg);

  test('gets answers with long values in several messages', () => {
    const [long, longer] = ['v'.repeat(200 * 1024), 'w'.repeat(300 * 1024)];
    const limits = { maxValueBytes: 2 ** 20, maxUnackedBytes: 2 ** 24, maxUnacked: 9 };
    const parts = { delegationMap: MAP, table: table([3n, long], [4n, longer], [5n, '']) };
    const keys = [5n, 3n, 3n, 5n, 4n, 5n];
    const gets = keys.map((key) => ({ type: 'get', key }));
    const { sends } = serveBatch(host(parts, { ...PARAMETERS, ...limits }), batch(1, ...gets));
    const sentKeys = sends.map(({ msg }) => [msg.seqno, msg.contents.map(({ key }) => key)]);
    expect(sentKeys).toEqual([
      [1, [5n, 3n]],
      [3, [3n, 5n]],
      [5, [4n]],
      [6, [5n]],
    ]);
  });

  test.each([
    ['deletes a missing key', 'reply', REPORT_MISSING, 4n, undefined],
    ['deletes a missing key, and requests no report', 'done', 0, 4n, undefined],
    ['deletes a key that has a value', 'done', REPORT_MISSING, 3n, undefined],
    ['sets a missing key', 'done', REPORT_MISSING, 4n, 'v'],
    ['deletes a key of another host', 'redirect', REPORT_MISSING, 9n, undefined],
  ])('and %s is answered with `%s`', (_, type, arrived, key, value) => {
    const h = host({ delegationMap: MAP, table: table([3n, '']) });
    const { sends } = serveBatch(h, { ...batch(1, { type: 'set', key, value }), arrived });
    expect(sends).toMatchObject([{ msg: { contents: [{ type }] } }]);
  });

  test('may read a missing key in a batch that requests reports', () => {
    const msg = { ...batch(1, GET), arrived: REPORT_MISSING };
    const { sends } = serveBatch(host({ delegationMap: MAP }), msg);
    expect(sends[0].msg.contents).toEqual([{ type: 'reply', key: 3n, value: undefined }]);
  });

  test('gets no more answers than it may leave unacknowledged', () => {
    const h = host({ delegationMap: MAP, peers: new Map([['x', peer(2, 0, answers(1, 2))]]) });
    expect(serveBatch(h, batch(3, GET, GET, GET, GET)).state.peers.get('x')?.accepted).toBe(4);
    expect(packetGuard(serve, h, 'x', batch(4, GET))).toEqual({
      failed: 'no request before it is missing',
    });
  });
});

describe('a host at its peer limit', () => {
  const clients = ['x', 'y', 'z', 'v', 'w'].map((id) => [id, peer(0)]);
  const unresponsive = { ...peer(0, 0, answers(1, 2, 3, 4)), unackedBytes: 99 };

  test.each([
    ['a known client', 'x', peer(0), undefined],
    ['a stranger', 'u', undefined, 'its sender is known, or there is room for a new one'],
    ['a host that acknowledges nothing', 'c', unresponsive, undefined],
    [
      'a client that leaves long answers unacknowledged',
      'x',
      { ...peer(0), unackedBytes: 12 },
      'few replies to its sender are unacknowledged',
    ],
  ])('decides whether to accept a message from %s', (_, src, knownPeer, because) => {
    const h = host({ peers: new Map([...clients, ...(knownPeer ? [[src, knownPeer]] : [])]) });
    const violation = packetGuard(accept, h, src, single(1, GET));
    expect(violation).toEqual(because && { failed: because });
  });

  test('applies the forgotten sequence number to clients, but not to hosts', () => {
    const h = host({ forgotten: 9 });
    expect(['a', 'x'].map((id) => peerAt(h, id).accepted)).toEqual([0, 9]);
    expect(peerOf(h.peers, 'a')).toEqual(peer(0));
  });

  const fullHost = (changes) =>
    host({ peers: new Map(clients) }, { ...PARAMETERS, maxSeqno: SEQNO_GAP + 1, ...changes });

  test.each([
    [accept, (seqno) => single(seqno, GET)],
    [serve, (seqno) => batch(seqno, GET)],
  ])('evicts clients for a new client, but not for a known one', (action, msg) => {
    const forgotten = ['u', 'x'].map(
      (src) => receive(action, fullHost({}), src, msg(1)).state.forgotten,
    );
    expect(forgotten).toEqual([SEQNO_GAP, 0]);
  });

  test.each([
    ['it is compatible', { compatible: true }],
    ['eviction is off, as in the first release', { forgetsClients: false }],
    ['no sequence numbers would be left', { maxSeqno: SEQNO_GAP }],
  ])('evicts no client if %s', (_, changes) => {
    const h = fullHost(changes);
    expect(evictClientsIfFull(h)).toBe(h);
  });
});

describe('a host that moves keys', () => {
  const TABLE = table([3n, 'v3'], [4n, 'v4'], [5n, 'v5'], [6n, 'v6'], [8n, 'v8']);
  const ownerParts = { delegationMap: MAP, table: TABLE };

  test('stops two delegations before the limit', () => {
    const allowed = [17, 18].map((numDelegations) => mayDelegate(host({ numDelegations })));
    expect(allowed).toEqual([true, false]);
  });

  test.each([
    ['keys', {}, 6n],
    ['bytes', { maxDelegationBytes: 4 }, 5n],
    ['bytes, but at least one key', { maxDelegationBytes: 1 }, 4n],
  ])('limits the size of a delegation in %s', (_, limits, high) => {
    const h = host({ ...ownerParts, orders: [command(3n, 9n)] }, { ...PARAMETERS, ...limits });
    expect(take(delegate, h).state.orders).toEqual([command(high, 9n)]);
  });

  test.each([
    ['commands', { ...PARAMETERS, maxOrders: 1 }],
    ['ranges', { ...PARAMETERS, maxRanges: 3 }],
    ['keys for one message in compatible mode', COMPATIBLE],
  ])('rejects a command if there would be too many %s', (_, parameters) => {
    const h = host({ ...ownerParts, orders: [command(3n, 4n)] }, parameters);
    expect(rejectionReason(h, command(4n, 9n), 'x')).toBe('there are too many orders');
  });

  test('accepts a command for the range before all keys, as the original does', () => {
    expect(rejectionReason(host(ownerParts, COMPATIBLE), command(-1n, 0n), 'x')).toBeUndefined();
  });

  test('may skip a command and execute a later one', () => {
    const h = host({ ...ownerParts, orders: [command(3n, 4n), command(4n, 9n, 'a')] });
    expect([...delegate.choices(h, 0)]).toEqual([undefined, 1]);
    expect(take(delegate, h, 0, 1).sends.map(({ dst }) => dst)).toEqual(['a']);
  });

  test('keeps the keys if no sequence number is left; compatible mode still counts a delegation', () => {
    const peers = new Map([['c', peer(0, 50)]]);
    const h = host({ ...ownerParts, peers, orders: [command(3n, 5n)] });
    expect(localGuard(delegate, h)).toEqual({ failed: 'the recipient of an order has room' });
    const received = waiting('x', { type: 'shard', ...command(3n, 6n) });
    const original = host({ ...ownerParts, peers, received }, COMPATIBLE);
    expect(take(shard, original)).toEqual({
      state: { ...original, received: undefined, numDelegations: 2 },
      sends: [],
    });
  });
});

test('a status has a limited number of ranges, and the bound at which the next one starts', () => {
  const delegationMap = Array.from({ length: MAX_STATUS_RANGES + 2 }, (_, index) => ({
    low: BigInt(index),
    owner: index % 2 === 0 ? 'a' : 'b',
  }));
  const received = waiting('x', { type: 'statusRequest', from: 1n, samples: 0 });
  const [status] = take(sendStatus, host({ delegationMap, received })).sends;
  expect(status?.msg.content).toMatchObject({
    ranges: delegationMap.slice(1, -1),
    until: BigInt(MAX_STATUS_RANGES + 1),
  });
});

test.each([
  [
    'a value that exceeds the budget, for a key of another host',
    { type: 'set', key: 0n, value: 'v' },
    'the request must be refused',
  ],
  [
    'a command after the last delegation',
    { type: 'shard', ...command(3n, 3n) },
    'the number of delegations is within the limit',
  ],
  ['a value that is too long', { type: 'set', key: 3n, value: '123456789' }, undefined],
])('a host at its limits decides whether to reject %s', (_, content, because) => {
  const parts = { delegationMap: MAP, numDelegations: 18, received: waiting('x', content) };
  const violation = localGuard(refuse, host(parts, { ...PARAMETERS, maxStoreBytes: 1 }));
  expect(violation).toEqual(because && { failed: because });
});

describe('a compatible host ignores', () => {
  test.each([
    ['a batch', batch(1, GET)],
    ['a request for numbers', { type: 'numbersRequest' }],
  ])('%s', (_, msg) => {
    expect(packetGuard(ignore, host({}, COMPATIBLE), 'x', msg)).toBeUndefined();
  });

  test.each([
    ['a request for its status', { type: 'statusRequest', from: 0n, samples: 0 }],
    ['a value that is too long', { type: 'set', key: 3n, value: '123456789' }],
  ])('%s', (_, content) => {
    const h = host({ delegationMap: MAP, received: waiting('x', content) }, COMPATIBLE);
    expect(localGuard(discard, h)).toBeUndefined();
  });
});

test.each([
  ['the next message', 'x', single(3, GET)],
  ['a message that it has accepted', 'x', single(2, GET)],
  ['a message of a client that it may have forgotten', 'y', single(2, GET)],
  ['a new acknowledgement', 'x', { type: 'ack', seqno: 1 }],
  ['a request for numbers', 'x', { type: 'numbersRequest' }],
  ['a batch', 'x', batch(3, GET)],
])('a host may not ignore %s', (_, src, msg) => {
  const h = host({ forgotten: 9, peers: new Map([['x', peer(2, 0, answers(1))]]) });
  expect(packetGuard(ignore, h, src, msg)).toBeDefined();
});

test('a protocol needs hosts, and only durable ones restart', () => {
  expect(() => sht({ hosts: [] }, PARAMETERS)).toThrow('there must be at least one host');
  expect(sht({ hosts: ['a'] }, PARAMETERS).restart).toBeUndefined();
  expect(sht({ hosts: ['a'], durable: true }, PARAMETERS).restart).toBeDefined();
});
