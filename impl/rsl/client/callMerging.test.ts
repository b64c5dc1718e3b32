import { setImmediate as turn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { fc, test } from '@fast-check/vitest';
import { expect } from 'vitest';
import { FakeReplicas } from '../../../harness/dev/testing/rsl/fakeReplicas.ts';
import { VirtualTimers } from '../../../harness/simulator/clients/virtualTimers.ts';
import { encodeManagement } from '../../../spec/apps/storeMessages.ts';
import { DEFAULT_LIMITS } from '../../../spec/apps/storeState.ts';
import { u64 } from '../../../spec/framework/bytes.ts';
import { STORE_MERGER } from '../../store/client/mergedRequests.ts';
import { StoreClient } from '../../store/client/storeClient.ts';
import { storeServiceWithLimits } from '../../store/machine/store.ts';
import {
  decodeReply,
  decodeRequest,
  encodeRequest,
  isReadOnly,
} from '../../store/machine/storeMessages.ts';
import { StoreUsers } from '../../store/users.ts';
import { marshal } from '../messages.ts';
import { RslClient } from './client.ts';

const bytesOf = (text: string) => Buffer.from(text, 'latin1');

function newStore(version = 5) {
  const store = storeServiceWithLimits({ ...DEFAULT_LIMITS, repliesBytes: 15_000 }).initialize();
  const user = {
    type: 'user',
    name: 'ann',
    key: 'ann',
    password: '',
    rights: [{ type: 'write', prefix: 'a' }],
  };
  for (const request of [
    { type: 'upgrade', version },
    { type: 'addUser', user },
  ])
    store.handleRequest(bytesOf(encodeManagement(request)));
  return store;
}

function setUp(store = newStore(), clientOptions = {}) {
  const timers = new VirtualTimers();
  const answer = (request) => Buffer.from(store.handleRequest(bytesOf(request))).toString('latin1');
  const replicas = new FakeReplicas({ servers: 2, allReply: false, delay: 5, answer }, timers, 1);
  const helloOf = () => ({ executesRequests: store.version });
  const network = (listener) => Object.assign(replicas.network(listener), { helloOf });
  const client = RslClient.over(network, timers, clientOptions);
  for (const server of [0, 1]) replicas.connect(server);
  const merger = STORE_MERGER;
  const outcomes = [];
  /** Appends the reply, or the fate of the error, to `outcomes`. */
  const call = (request, { stream, ...options } = {}) => {
    const index = outcomes.push('pending') - 1;
    const settle = (outcome) => outcomes.splice(index, 1, outcome);
    client.request(
      encodeRequest(request),
      { resolve: (reply) => settle(decodeReply(reply)), reject: ({ fate }) => settle(fate) },
      { reads: isReadOnly(request), merging: { merger, stream }, ...options },
    );
  };
  /** The executed requests, each with the length of its list. */
  const log = () =>
    replicas.log.map(({ request }) => {
      const outer = decodeRequest(bytesOf(request));
      const { type, requests, operations = requests } = outer.request ?? outer;
      return `${type}${operations?.length ?? ''}`;
    });
  return { timers, replicas, client, call, outcomes, log };
}

const transaction = (operations, conditions = []) => ({
  type: 'transaction',
  conditions,
  operations,
  otherwise: [],
});
const batch = (requests) => ({ type: 'batch', watched: [], requests });
const asAnn = (request) => ({ type: 'as', user: 'ann', request });
const times = (count, ...requests) => Array(count).fill(requests).flat();
const GET = { type: 'get', key: 'a' };
const ADD = { type: 'add', key: 'a', amount: 1n };
const CREATE = transaction([ADD], [{ type: 'missing', key: 'a' }]);
const RELEASE = transaction([{ type: 'delete', key: 'a' }], [{ type: 'exists', key: 'a' }]);
const LONG = { type: 'set', key: 'a', value: 'x'.repeat(200_000) };
const sum = (number) => ({ type: 'number', number: BigInt(number) });

test.each([
  ['a lone call', [ADD], 'add'],
  ['reads', [GET, transaction([GET, GET]), { type: 'status' }], 'each3'],
  ['all kinds of writes', times(20, ADD, CREATE, batch([ADD, ADD])), 'each60'],
  ['long values', times(3, LONG), 'each2 set'],
  ['a lock that may pass on', [ADD, RELEASE, CREATE, GET], 'each4'],
  ['one denied call', [...times(7, ADD), { ...ADD, key: 'b' }].map(asAnn), 'each8'],
])('the requests to a store for %s', (_, requests, expected) => {
  const { call, timers, log } = setUp();
  for (const request of requests) call(request);
  timers.pass(200);
  expect(log().join(' ')).toBe(expected);
});

test('the replies to other calls never make a batch stop halfway', () => {
  for (let length = 14_950; length < 15_010; length++) {
    const { call, timers, outcomes } = setUp();
    const set = { type: 'set', key: 'b', value: 'x'.repeat(length) };
    for (const request of [set, { ...GET, key: 'b' }, batch([ADD, ADD])]) call(request);
    timers.pass(200);
    expect(outcomes[2].replies).toEqual([1, 2].map(sum));
  }
});

test('a store that has not announced version 5 gets calls singly', () => {
  const { call, timers, log } = setUp(newStore(4));
  for (const request of times(3, ADD)) call(request);
  timers.pass(200);
  expect(log()).toEqual(['add', 'add', 'add']);
});

test('calls pass only those of other streams', () => {
  const { call, timers, log, outcomes } = setUp();
  const [first, second] = [{}, {}];
  call(ADD, { stream: first });
  call({ ...LONG, value: LONG.value.repeat(3), key: 'b' }, { stream: second });
  call(ADD, { stream: second });
  call(ADD, { stream: first });
  timers.pass(200);
  expect([log(), outcomes]).toEqual([
    ['each2', 'set', 'add'],
    [sum(1), { type: 'stored' }, sum(3), sum(2)],
  ]);
});

test.each([
  ['sent', ({ replicas }) => replicas.setLeader(undefined), ['unknown', 'unknown', sum(3)]],
  [
    'unsent',
    ({ replicas }) => [0, 1].map((each) => replicas.disconnect(each)),
    ['never sent', 'never sent', sum(1)],
  ],
])('each call in a request that is %s has its own timeout and signal', (kind, block, expected) => {
  const fixture = setUp();
  const { call, timers, replicas, outcomes } = fixture;
  const stop = new AbortController();
  block(fixture);
  call(ADD, { timeout: 20 });
  call(ADD, { signal: stop.signal });
  call(ADD);
  timers.pass(20);
  expect(outcomes).toEqual([expected[0], 'pending', 'pending']);
  stop.abort();
  if (kind === 'sent') replicas.setLeader(0);
  else replicas.connect(0);
  timers.pass(2000);
  expect(outcomes).toEqual(expected);
});

test.each([
  ['merged', {}],
  ['plain', undefined],
])(
  'an overloaded client with %s calls gets successes, and sends few that time out',
  (_, merging) => {
    const { call, timers, replicas, outcomes } = setUp(newStore(), { inFlight: 1 });
    for (let time = 0; time < 2000; time++) {
      call(ADD, { timeout: 200, merging });
      timers.pass(1);
    }
    timers.pass(200);
    const successes = outcomes.filter(({ type }) => type).length;
    expect(successes).toBeGreaterThan(Math.max(250, 0.9 * replicas.log.length));
    expect(outcomes).not.toContain('pending');
  },
);

test('a call that times out in an outage sheds no other', () => {
  const { call, timers, replicas, outcomes } = setUp();
  replicas.setLeader(undefined);
  call(ADD, { timeout: 10_000 });
  timers.pass(3_000);
  call({ ...ADD, key: 'b' }, { timeout: 10_000 });
  timers.pass(7_100);
  replicas.setLeader(0);
  timers.pass(3_000);
  expect(outcomes).toEqual(['unknown', sum(1)]);
});

test.each([
  ['merged', { merger: STORE_MERGER }],
  ['plain', undefined],
])('an outage sheds no %s call, although many have timed out in the queue', (_, merging) => {
  const { call, timers, replicas, outcomes } = setUp(newStore(), { inFlight: 32 });
  call(ADD, { merging });
  timers.pass(100);
  replicas.setLeader(undefined);
  for (let count = 0; count < 180; count++) {
    call(ADD, { timeout: 10_000, merging });
    timers.pass(100);
  }
  replicas.setLeader(0);
  timers.pass(10_000);
  expect(outcomes.slice(-98).filter(({ type }) => !type)).toEqual([]);
});

test.each([
  ['merged', {}],
  ['plain', undefined],
])('an overload of %s calls that begins with an outage still has successes', (_, merging) => {
  const { call, timers, replicas, outcomes } = setUp(newStore(), { inFlight: 1 });
  for (let time = 0; time < 3000; time++) {
    if (time % 1000 === 0) replicas.setLeader(time === 0 ? undefined : 0);
    call(ADD, { timeout: 200, merging });
    timers.pass(1);
  }
  expect(outcomes.filter(({ type }) => type).length).toBeGreaterThan(250);
});

async function passTurns(timers, milliseconds) {
  for (let count = 0; count < 20; count++) {
    await turn();
    timers.pass(milliseconds / 20);
  }
}

test.each([
  ['lock', (store) => store.lock('lock')],
  ['watch', (store) => store.watch({ since: 0 }).next()],
  ['get', (store) => store.get('a', { timeout: Infinity })],
])('a write that has timed out is not resent for a %s', async (_, wait) => {
  const { client, timers, replicas, call, outcomes } = setUp();
  // The fake replicas take no polls.
  client.poll = async () => undefined;
  client.stream = client.poll;
  call({ ...ADD, key: 'b' });
  timers.pass(100);
  replicas.setLeader(undefined);
  call(ADD, { timeout: 2000 });
  const waited = wait(new StoreClient(client));
  await passTurns(timers, 3000);
  for (const server of [0, 1]) replicas.restart(server);
  replicas.setLeader(0);
  replicas.connect(0);
  call(GET);
  await passTurns(timers, 1000);
  await waited;
  client.close();
  expect(outcomes.slice(1)).toEqual(['unknown', { type: 'notFound' }]);
});

test.each([
  [ADD, 'unknown', 1],
  [GET, 'pending', 2],
])('only a read is repeated if its reply is unavailable: $type', (request, outcome, requests) => {
  const { timers, replicas, call, outcomes } = setUp();
  replicas.setLeader(undefined);
  call(request);
  timers.pass(10);
  replicas.inject(0, bytesOf([12, replicas.sent[0].number, 5].map(u64).join('')));
  timers.pass(10);
  const numbers = new Set(replicas.sent.map(({ number }) => number));
  expect([outcomes[0], numbers.size]).toEqual([outcome, requests]);
});

test('a read is not repeated after a later write that has timed out', () => {
  const { timers, replicas, call, outcomes } = setUp();
  replicas.setLeader(undefined);
  call(GET);
  call(ADD, { timeout: 2000 });
  timers.pass(3000);
  replicas.setLeader(0);
  timers.pass(100);
  expect(outcomes).toEqual([{ type: 'notFound' }, 'unknown']);
});

test.each([ADD, GET])('closing sends the writes that wait behind a $type', (first) => {
  const { client, timers, replicas, call, outcomes } = setUp();
  call(first);
  timers.pass(0);
  call(GET);
  call(RELEASE);
  client.close();
  const sent = replicas.sent.map(({ request }) => decodeRequest(bytesOf(request)).type);
  expect([sent, outcomes]).toEqual([
    [first.type, 'transaction'],
    ['unknown', 'never sent', 'unknown'],
  ]);
});

test.each([
  ['was sent before', [GET, ADD], 0],
  ['is sent by it', [...times(20, transaction([GET])), ADD], undefined],
])('closing loses no write behind long replies, if its request %s', (_, requests, sentAfterMs) => {
  const store = storeServiceWithLimits(DEFAULT_LIMITS).initialize();
  const execute = (request) => decodeReply(store.handleRequest(encodeRequest(request)));
  store.handleRequest(bytesOf(encodeManagement({ type: 'upgrade', version: 5 })));
  execute({ type: 'set', key: 'a', value: 'x'.repeat(1_100_000) });
  const { client, timers, replicas, call } = setUp(store);
  for (const request of requests) call(request === ADD ? { ...ADD, key: 'count' } : request);
  if (sentAfterMs !== undefined) timers.pass(sentAfterMs);
  client.close();
  expect(replicas.sent).toHaveLength(1);
  store.handleRequest(bytesOf(replicas.sent[0].request));
  expect(execute({ ...ADD, key: 'count' })).toEqual(sum(2));
});

test('calls that manage users, and plain requests, share a request with others', async () => {
  const { client, timers, log } = setUp();
  const store = new StoreClient(client, 'ann');
  const results = Promise.allSettled([
    store.set('b', '1'),
    new StoreUsers(client).grant('ann', 'b', 'write'),
    client.submit(encodeRequest(ADD), { reads: true }),
    store.set('b', '2'),
  ]);
  await passTurns(timers, 100);
  const failures = (await results).map(({ reason }) => reason?.failure ?? reason);
  expect([failures, log()]).toEqual([['denied', undefined, undefined, undefined], ['each4']]);
});

test('store clients on one connection share requests', async () => {
  const { client, timers, log } = setUp();
  const results = Promise.all([
    new StoreClient(client).execute(ADD),
    new StoreClient(client).get('a'),
  ]);
  await turn();
  timers.pass(50);
  expect([(await results).map(String), log()]).toEqual([['1', '1'], ['each2']]);
});

test('urgent calls overtake the waiting ones, in their own order', () => {
  const { call, timers, outcomes } = setUp();
  for (const isUrgent of [false, false, true, true, false, true])
    call(ADD, { merging: { merger: STORE_MERGER, isUrgent } });
  timers.pass(50);
  expect(outcomes).toEqual([4, 5, 1, 2, 6, 3].map(sum));
});

test("a lock outlasts a burst of its own client's writes", async () => {
  const { client, timers } = setUp(newStore(), { inFlightBytes: 1000 });
  const store = new StoreClient(client);
  const taken = store.lock('lock', { ttl: 2000 });
  await passTurns(timers, 100);
  const lock = await taken;
  const burst = Promise.all(times(400, 'x'.repeat(1000)).map((value) => store.set('a', value)));
  await passTurns(timers, 2500);
  expect([lock.isHeld, client.waiting > 0]).toEqual([true, true]);
  await passTurns(timers, 2500);
  await burst;
  client.close();
});

const key = fc.constantFrom('a', 'b');
const operation = fc.oneof(
  fc.record({ type: fc.constantFrom('get', 'get', 'delete', 'length'), key }),
  fc.record({
    type: fc.constant('set'),
    key,
    value: fc.constantFrom('7', 'é', 'x'.repeat(10_000)),
  }),
  fc.record({ type: fc.constant('add'), key, amount: fc.constant(1n) }),
  fc.record({ type: fc.constant('expire'), key, ttl: fc.nat(1) }),
);
const conditions = fc.array(fc.record({ type: fc.constant('exists'), key }), { maxLength: 1 });
const item = fc.oneof(
  { arbitrary: operation, weight: 4 },
  fc.tuple(fc.array(operation, { maxLength: 3 }), conditions).map((lists) => transaction(...lists)),
  fc.constant({ type: 'status' }),
);
const request = fc.oneof(
  { arbitrary: item, weight: 6 },
  fc.array(item, { maxLength: 3 }).map(batch),
  fc.tuple(item, key, fc.nat(5)).map(([only, key, since]) => ({
    ...batch([only]),
    watched: [{ type: 'unchanged', key, since }],
  })),
  fc.constant({ type: 'range', from: '', to: '', limit: 9, keysOnly: true }),
);
const burst = fc.record({
  requests: fc.array(request, { maxLength: 12 }),
  isAnn: fc.boolean(),
  pauseMs: fc.nat(12),
  failingServer: fc.option(fc.nat(1), { freq: 2 }),
});

test.prop([fc.constantFrom(1, 4, 5, 5), fc.array(burst)], { numRuns: 400 })(
  'whatever connections and leaders fail, calls have the replies and effects of a serial run',
  (version, bursts) => {
    const store = newStore(version);
    const serial = newStore(version);
    const { call, timers, replicas, outcomes } = setUp(store);
    const expected = [];
    for (const { requests, isAnn, pauseMs, failingServer } of bursts) {
      for (const each of isAnn ? requests.map(asAnn) : requests) {
        call(each);
        expected.push(decodeReply(serial.handleRequest(encodeRequest(each))));
      }
      timers.pass(pauseMs);
      if (failingServer === null) continue;
      replicas.restart(failingServer);
      replicas.setLeader(1 - failingServer);
      replicas.connect(failingServer);
    }
    timers.pass(20_000);
    expect(isDeepStrictEqual(outcomes, expected)).toBe(true);
    expect(Buffer.compare(store.serialize(), serial.serialize())).toBe(0);
  },
);

test.prop([
  fc.array(fc.tuple(request, fc.constantFrom('ann', 'bob', undefined)), {
    minLength: 1,
    size: 'medium',
  }),
])('any short calls of any users take one request', (calls) => {
  const { call, timers, log } = setUp();
  const short = calls.filter(([each]) => encodeRequest(each).length < 1000);
  for (const [each, user] of short) call(user ? { ...asAnn(each), user } : each);
  timers.pass(1000);
  expect(log()).toHaveLength(Math.sign(short.length));
});

test('if a request is forgotten, only the reads after its last write are repeated', async () => {
  const { timers, replicas, call, outcomes } = setUp();
  replicas.setLeader(undefined);
  for (const request of [GET, { type: 'append', key: 'a', value: 'x' }, GET]) call(request);
  await turn();
  timers.pass(50);
  for (const server of [0, 1]) replicas.restart(server);
  replicas.connect(0);
  replicas.enqueueToClient(0, { msg: marshal({ type: 'forgotten', seqno: 70 }) });
  replicas.deliverToClient(0);
  timers.pass(5_000);
  replicas.restart(0);
  replicas.connect(0);
  replicas.setLeader(0);
  await turn();
  timers.pass(5_000);
  expect(outcomes).toMatchObject(['unknown', 'unknown', { type: 'notFound' }]);
});
