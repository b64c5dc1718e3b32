import { expect, test } from 'vitest';
import { checkedService } from '../../../refinement/apps/checkedService.ts';
import { ofBytes, toBytes } from '../../../refinement/framework/byteStrings.ts';
import { LIMITS, storeWithLimits } from '../../../spec/apps/store.ts';
import * as messages from '../../../spec/apps/storeMessages.ts';
import { storeServiceWithLimits } from './store.ts';

const key = 'k';

/** The implementation, compared with the specification, while `holder` has the lock. */
function lockedStore(changedLimits = {}, version = 4) {
  const limits = { ...LIMITS, ...changedLimits };
  const [implementation, specification] = [storeServiceWithLimits(limits), storeWithLimits(limits)];
  const service = checkedService(implementation, specification, { every: 1_000 }).initialize();
  const handle = (bytes) => toBytes(service.handleRequest(ofBytes(bytes)));
  const request = (type, fields = {}) =>
    messages.decodeReply(handle(messages.encodeRequest({ type, key, ...fields })));
  handle(messages.encodeManagement({ type: 'upgrade', version }));
  request('set', { value: 'holder' });
  return {
    request,
    service,
    implementation,
    specification,
    enqueue: (value, ttl = 10) => request('enqueue', { value, ttl }),
    tick: (from, to, seen) => handle(messages.encodeManagement({ type: 'tick', from, to, seen })),
    release: () => request('delete') && request('get').value,
  };
}

test('waiters get the key in order of arrival, and a renewal keeps the position', () => {
  const { request, enqueue, release } = lockedStore();
  expect([...'cabcd'].map((value) => enqueue(value).ticket)).toEqual([1, 2, 3, 1, 5]);
  expect([1, 2].map(() => request('dequeue', { value: 'b' }).type)).toEqual(['ticket', 'notFound']);
  expect([release(), enqueue('c').type]).toEqual(['c', 'notFound']);
  expect([release(), release(), release()]).toEqual(['a', 'd', undefined]);
});

test('only the first ticket has its turn, and one that is not issued yet waits', () => {
  const { request, enqueue, release } = lockedStore();
  for (const value of 'ab') enqueue(value);
  release();
  expect([1, 2, 3].map((ticket) => request('turn', { ticket }))).toEqual([
    { type: 'holder', revision: 3, value: 'a' },
    { type: 'ticket', ticket: 2 },
    { type: 'ticket', ticket: 3 },
  ]);
});

test('scans, watchers and the status do not show waiters', () => {
  const { request, enqueue } = lockedStore();
  const all = { from: '', to: '', limit: 9, keysOnly: false, prefix: '', since: 0 };
  const overview = () => ['range', 'changes', 'status'].map((type) => request(type, all));
  const before = overview();
  enqueue('a');
  expect(overview()).toEqual(before);
});

test('a thousand dead waiters are gone after one time to live, and not before', () => {
  const { request, enqueue, tick, release } = lockedStore();
  for (let index = 0; index < 1_000; index++) enqueue(`${index}`);
  const { ticket } = enqueue('alive', 100);
  tick(0, 1, ticket);
  tick(1, 11, ticket);
  expect(release()).toBe('0');
  for (const now of [11, 12]) tick(now, now + 1, ticket);
  expect([request('get').value, request('ttl').number]).toEqual(['alive', 88n]);
});

test.for([{ waiters: 1 }, { stateBytes: 310 }])(
  'a store at the limit %o renews and hands over',
  (limits) => {
    const { enqueue, release } = lockedStore(limits);
    expect([...'aba'].map((value) => enqueue(value).type)).toEqual(['ticket', 'full', 'ticket']);
    expect(release()).toBe('a');
  },
);

test('a handover does not exceed the maximum number of keys', () => {
  const { request, enqueue } = lockedStore({ keys: 1 });
  for (const value of 'ab') enqueue(value);
  request('batch', {
    watched: [],
    requests: [
      { type: 'delete', key },
      { type: 'set', key: 'other', value: '' },
    ],
  });
  expect(request('turn', { ticket: 2 })).toMatchObject({ type: 'holder', value: '' });
});

test('logs and snapshots keep their encoding of queues', () => {
  const hex = (bytes) => Buffer.from(bytes, 'latin1').toString('hex');
  const [fields, k, v] = [{ key, value: 'v', ttl: 9, ticket: 9 }, '000000016b', '0000000176'];
  const [one, nine] = ['1', '9'].map((digit) => digit.padStart(16, '0'));
  expect(
    ['enqueue', 'dequeue', 'turn'].map((type) => hex(messages.encodeRequest({ type, ...fields }))),
  ).toEqual([`00000010${k}${v}${nine}`, `00000011${k}${v}`, `00000012${k}${nine}`]);
  const { enqueue, tick, service } = lockedStore();
  enqueue('v', 1);
  expect(hex(service.serialize())).toContain(`00000007${k}${v}${one}00000002${one}${one}`);
  tick(0, 8, 1);
  expect(hex(service.serialize())).toContain(`00000007${k}${v}${one}00000001${nine}`);
});

test.for([
  [{ key: 'long' }, 'invalid'],
  [{ key: 'max' }, 'notFound'],
  [{ value: 'too long' }, 'invalid'],
  [{ value: 'longest' }, 'ticket'],
])('a waiter with %o has the limits of an entry: %s', ([fields, expected]) => {
  const { request } = lockedStore({ keyBytes: 3, valueBytes: 7 });
  expect(request('enqueue', { value: 'a', ttl: 10, ...fields }).type).toBe(expected);
});

test('queues need version 4', () => {
  expect(lockedStore({}, 3).enqueue('a').type).toBe('invalid');
});

test.for([
  [true, {}],
  [false, {}, { waiters: 1 }],
  [false, {}, { stateBytes: 512 }],
  [false, { value: 'too long' }, { valueBytes: 7 }],
  [false, { key: 'missing' }],
  [false, { value: 'a' }],
  [false, { ticket: 1 }],
  [false, { ticket: 3 }],
  [false, { timer: { type: 'starting', ttl: messages.MAX_TTL + 1, number: 2 } }],
])('a snapshot is valid (%s) with a second waiter %o', ([isValid, fields, limits]) => {
  const { enqueue, service, implementation, specification } = lockedStore(limits);
  for (const value of 'aa') enqueue(value);
  const waiter = { key, value: 'b', ticket: 2, timer: { type: 'running', deadline: 5 }, ...fields };
  const bytes = toBytes(service.serialize()) + messages.markedRecord({ type: 'waiter', ...waiter });
  const restored = () => toBytes(implementation.deserialize(ofBytes(bytes)).serialize());
  expect(specification.deserialize(bytes) !== undefined).toBe(isValid);
  if (isValid) expect(restored()).toBe(bytes);
  else expect(restored).toThrow();
});

test('the next holder gets the remaining time of its waiter, and the budget is returned', () => {
  const { request, enqueue, tick, release, service } = lockedStore();
  const { ticket } = enqueue('a', 100);
  tick(0, 1, ticket);
  tick(1, 31, ticket);
  expect([release(), request('ttl').number]).toEqual(['a', 70n]);
  release();
  expect(service.service.usedBytes).toBe(0);
});

test('a tick removes a limited number of dead waiters', () => {
  const { enqueue, tick, release } = lockedStore({ expiredAtOnce: 2 });
  for (const value of 'abcd') enqueue(value);
  tick(0, 1, 4);
  tick(1, 12, 4);
  expect(release()).toBe('c');
});

test('a key is handed over between the parts of an each', () => {
  const { request, enqueue } = lockedStore({}, 5);
  enqueue('a');
  const requests = ['delete', 'get'].map((type) => messages.encodeRequest({ type, key }));
  const { replies } = request('each', { readOnly: false, maxReplyBytes: 99, requests });
  expect(messages.decodeReply(replies[1])).toEqual({ type: 'found', value: 'a' });
});

test('a key stays deleted if the same batch removes its last waiter', () => {
  const { request, enqueue } = lockedStore();
  enqueue('a');
  const requests = ['delete', 'dequeue'].map((type) => ({ type, key, value: 'a' }));
  request('batch', { watched: [], requests });
  expect(request('get').type).toBe('notFound');
});
