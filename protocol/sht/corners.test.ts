import { describe, expect, test } from 'vitest';
import {
  COMPATIBLE,
  host,
  PARAMETERS,
  peer,
  single,
  table,
  waiting,
} from '../../harness/testing/shtHosts.ts';
import {
  guardOfReceiving,
  guardOfTaking,
  receive,
  take,
} from '../../harness/testing/singleSteps.ts';
import { serve } from './asking.ts';
import { LEFT_OUT, withRoom } from './forgetting.ts';
import { mayDelegate, peerAt } from './host.ts';
import { MAX_RANGES_TOLD } from './messages.ts';
import { delegate, objectionTo, shard } from './moving.ts';
import { accept, ignore } from './receiving.ts';
import { discard, sht } from './sht.ts';
import { peerOf } from './singleDelivery.ts';
import { refuse, tellStatus } from './telling.ts';

// What campaigns seldom or never come to: long values, the last numbers, and hosts with as much as they may have. Every
// other step is compared with that of a running host.

/** Keys 3 to 8 are b's. */
const MAP = [
  { low: 0n, owner: 'a' },
  { low: 3n, owner: 'b' },
  { low: 9n, owner: 'c' },
];
const GET = { type: 'get', key: 3n };
const ask = (seqno, ...requests) => ({ type: 'ask', seqno, arrived: 0, requests });
const answers = (...numbers) =>
  numbers.map((seqno) => single(seqno, { type: 'reply', key: 3n, value: 'v' }, 'x'));
const order = (low, high, recipient = 'c') => ({ range: { low, high }, recipient });

describe('a client that asks for several things', () => {
  const asked = (h, msg) => receive(serve, h, 'x', msg);

  test('gets answers with long values in several messages', () => {
    const [long, longer] = ['v'.repeat(200 * 1024), 'w'.repeat(300 * 1024)];
    const limits = { maxValueBytes: 2 ** 20, maxUnackedBytes: 2 ** 24, maxUnacked: 9 };
    const parts = { delegationMap: MAP, table: table([3n, long], [4n, longer], [5n, '']) };
    const keys = [5n, 3n, 3n, 5n, 4n, 5n];
    const gets = keys.map((key) => ({ type: 'get', key }));
    const { sends } = asked(host(parts, { ...PARAMETERS, ...limits }), ask(1, ...gets));
    const told = sends.map(({ msg }) => [msg.seqno, msg.contents.map(({ key }) => key)]);
    expect(told).toEqual([
      [1, [5n, 3n]],
      [3, [3n, 5n]],
      [5, [4n]],
      [6, [5n]],
    ]);
  });

  test('gets no more answers than it may leave unacknowledged', () => {
    const h = host({ delegationMap: MAP, peers: new Map([['x', peer(2, 0, answers(1, 2))]]) });
    expect(asked(h, ask(3, GET, GET, GET, GET)).state.peers.get('x')?.accepted).toBe(4);
    expect(guardOfReceiving(serve, h, 'x', ask(4, GET))).toEqual({
      failed: 'no request before it is missing',
    });
  });
});

describe('a host with as many clients as it may have', () => {
  const crowd = ['x', 'y', 'z', 'v', 'w'].map((id) => [id, peer(0)]);
  const silent = { ...peer(0, 0, answers(1, 2, 3, 4)), unackedBytes: 99 };

  test.each([
    ['a client that it knows', 'x', peer(0), undefined],
    ['a stranger', 'u', undefined, 'its sender is known, or there is room for a new one'],
    ['a host that acknowledges nothing', 'c', silent, undefined],
    [
      'a client that leaves long answers unacknowledged',
      'x',
      { ...peer(0), unackedBytes: 12 },
      'few replies to its sender are unacknowledged',
    ],
  ])('takes a message of %s, or says why not', (_, src, known, because) => {
    const h = host({ peers: new Map([...crowd, ...(known ? [[src, known]] : [])]) });
    const refusal = guardOfReceiving(accept, h, src, single(1, GET));
    expect(refusal).toEqual(because && { failed: because });
  });

  test('forgets clients, but no host: its numbers begin with 1', () => {
    const h = host({ forgotten: 9 });
    expect(['a', 'x'].map((id) => peerAt(h, id).accepted)).toEqual([0, 9]);
    expect(peerOf(h.peers, 'a')).toEqual(peer(0));
  });

  const full = (changes) =>
    host({ peers: new Map(crowd) }, { ...PARAMETERS, maxSeqno: LEFT_OUT + 1, ...changes });

  test.each([
    [accept, (seqno) => single(seqno, GET)],
    [serve, (seqno) => ask(seqno, GET)],
  ])('forgets clients for a new one, and not for one that it knows', (action, msg) => {
    const forgotten = ['u', 'x'].map(
      (src) => receive(action, full({}), src, msg(1)).state.forgotten,
    );
    expect(forgotten).toEqual([LEFT_OUT, 0]);
  });

  test.each([
    ['it is compatible', { compatible: true }],
    ['the first release ran, which did not do so', { forgetsClients: false }],
    ['no numbers would be left', { maxSeqno: LEFT_OUT }],
  ])('forgets no client if %s', (_, changes) => {
    const h = full(changes);
    expect(withRoom(h)).toBe(h);
  });
});

describe('a host that moves keys', () => {
  const TABLE = table([3n, 'v3'], [4n, 'v4'], [5n, 'v5'], [6n, 'v6'], [8n, 'v8']);
  const owning = { delegationMap: MAP, table: TABLE };

  test('does so until there were as many delegations as may be, less two', () => {
    const may = [17, 18].map((numDelegations) => mayDelegate(host({ numDelegations })));
    expect(may).toEqual([true, false]);
  });

  test.each([
    ['keys', {}, 6n],
    ['bytes', { maxDelegationBytes: 4 }, 5n],
    ['bytes, but at least one key', { maxDelegationBytes: 1 }, 4n],
  ])('hands on no more %s at a time than may be', (_, limits, high) => {
    const h = host({ ...owning, orders: [order(3n, 9n)] }, { ...PARAMETERS, ...limits });
    expect(take(delegate, h).state.orders).toEqual([order(high, 9n)]);
  });

  test.each([
    ['orders', { ...PARAMETERS, maxOrders: 1 }],
    ['ranges', { ...PARAMETERS, maxRanges: 3 }],
    ['keys for one message of the original', COMPATIBLE],
  ])('refuses an order if there would be too many %s', (_, parameters) => {
    const h = host({ ...owning, orders: [order(3n, 4n)] }, parameters);
    expect(objectionTo(h, order(4n, 9n), 'x')).toBe('there are too many orders');
  });

  test('takes an order for what is before all keys, as the original does', () => {
    expect(objectionTo(host(owning, COMPATIBLE), order(-1n, 0n), 'x')).toBeUndefined();
  });

  test('may keep the keys of an order, and carry out a later one', () => {
    const h = host({ ...owning, orders: [order(3n, 4n), order(4n, 9n, 'a')] });
    expect([...delegate.choices(h, 0)]).toEqual([undefined, 1]);
    expect(take(delegate, h, 0, 1).sends.map(({ dst }) => dst)).toEqual(['a']);
  });

  test('keeps them where no number is left for the message; the original counts it', () => {
    const peers = new Map([['c', peer(0, 50)]]);
    const h = host({ ...owning, peers, orders: [order(3n, 5n)] });
    expect(guardOfTaking(delegate, h)).toEqual({ failed: 'the recipient of an order has room' });
    const received = waiting('x', { type: 'shard', ...order(3n, 6n) });
    const original = host({ ...owning, peers, received }, COMPATIBLE);
    expect(take(shard, original)).toEqual({
      state: { ...original, received: undefined, numDelegations: 2 },
      sends: [],
    });
  });
});

test('a host tells of so many ranges, and where the next one begins', () => {
  const delegationMap = Array.from({ length: MAX_RANGES_TOLD + 2 }, (_, place) => ({
    low: BigInt(place),
    owner: place % 2 === 0 ? 'a' : 'b',
  }));
  const received = waiting('x', { type: 'statusRequest', from: 1n, samples: 0 });
  const [told] = take(tellStatus, host({ delegationMap, received })).sends;
  expect(told?.msg.content).toMatchObject({
    ranges: delegationMap.slice(1, -1),
    until: BigInt(MAX_RANGES_TOLD + 1),
  });
});

test.each([
  [
    'a value for which only the owner of the key may have no room',
    { type: 'set', key: 0n, value: 'v' },
    'the request must be refused',
  ],
  [
    'an order after the last delegation',
    { type: 'shard', ...order(3n, 3n) },
    'the number of delegations is within the limit',
  ],
  ['a value that is too long', { type: 'set', key: 3n, value: '123456789' }, undefined],
])('a host at its end refuses %s, or says why not', (_, content, because) => {
  const parts = { delegationMap: MAP, numDelegations: 18, received: waiting('x', content) };
  const refusal = guardOfTaking(refuse, host(parts, { ...PARAMETERS, maxStoreBytes: 1 }));
  expect(refusal).toEqual(because && { failed: because });
});

describe('a host of the original makes no use of', () => {
  test.each([
    ['several requests at once', ask(1, GET)],
    ['a request for numbers', { type: 'numbersRequest' }],
  ])('%s', (_, msg) => {
    expect(guardOfReceiving(ignore, host({}, COMPATIBLE), 'x', msg)).toBeUndefined();
  });

  test.each([
    ['a request for its status', { type: 'statusRequest', from: 0n, samples: 0 }],
    ['a value that is too long', { type: 'set', key: 3n, value: '123456789' }],
  ])('%s', (_, content) => {
    const h = host({ delegationMap: MAP, received: waiting('x', content) }, COMPATIBLE);
    expect(guardOfTaking(discard, h)).toBeUndefined();
  });
});

test.each([
  ['the next message', 'x', single(3, GET)],
  ['a message that it has accepted', 'x', single(2, GET)],
  ['a message of a client that it may have forgotten', 'y', single(2, GET)],
  ['a new acknowledgement', 'x', { type: 'ack', seqno: 1 }],
  ['a request for numbers', 'x', { type: 'numbersRequest' }],
  ['several requests at once', 'x', ask(3, GET)],
])('a host may not ignore %s', (_, src, msg) => {
  const h = host({ forgotten: 9, peers: new Map([['x', peer(2, 0, answers(1))]]) });
  expect(guardOfReceiving(ignore, h, src, msg)).toBeDefined();
});

test('a protocol needs hosts, and only durable ones restart', () => {
  expect(() => sht({ hosts: [] }, PARAMETERS)).toThrow('there must be at least one host');
  expect(sht({ hosts: ['a'] }, PARAMETERS).restart).toBeUndefined();
  expect(sht({ hosts: ['a'], durable: true }, PARAMETERS).restart).toBeDefined();
});
