import { expect, test } from 'vitest';
import { StoreService } from './store.ts';
import { decodeReply, encodeRequest } from './storeMessages.ts';

function storeWith(keys, valueBytes) {
  const store = Object.assign(StoreService.initialize(), { version: 5 });
  const value = Buffer.alloc(valueBytes);
  for (let key = 0; key < keys; key++)
    store.handleRequest(encodeRequest({ type: 'set', key: `${key}`, value }));
  const rights = [{ type: 'read', prefix: '' }];
  store.users.manage({
    type: 'addUser',
    user: { type: 'user', name: 'u', key: 'u', password: '', rights },
  });
  return store;
}

const GET = { type: 'get', key: '0' };
const RANGE = { type: 'range', from: '', to: '', limit: 10_000, keysOnly: false };
const gets = (count) => ({
  type: 'transaction',
  conditions: [],
  operations: Array(count).fill(GET),
  otherwise: [],
});
const each = (count, request, maxReplyBytes = 2 ** 30) => ({
  type: 'each',
  readOnly: false,
  maxReplyBytes,
  requests: Array(count).fill(encodeRequest(request)),
});

test.each([
  ['operations', gets(10_000), 3],
  ['invalid parts', gets(10_001), 2],
  ['entries', RANGE, 12],
  ['changes', { type: 'changes', prefix: 'none', since: 0 }, 12],
  [
    'changes after a watch',
    { type: 'batch', watched: [{ type: 'unchanged', key: 'k', since: 0 }], requests: [] },
    12,
  ],
])('an each stops after too many %s', (_, request, count) => {
  const reply = storeWith(10_000, 1).handleRequest(encodeRequest(each(20, request)));
  expect(decodeReply(reply).replies).toHaveLength(count);
});

test.each([
  GET,
  { type: 'turn', key: '0', ticket: 0 },
  gets(50),
  { ...gets(0), conditions: [{ type: 'missing', key: '0' }], otherwise: [GET] },
  { type: 'batch', watched: [], requests: [GET, gets(5)] },
  RANGE,
  { ...RANGE, limit: 3 },
  { ...RANGE, from: '5', to: '6' },
  { type: 'changes', prefix: '', since: 90 },
  each(50, GET),
  each(500, GET, 1_000_000),
  { type: 'as', user: 'u', request: each(5, gets(5)) },
])('the estimate of the reply to $type is about its length', (request) => {
  const store = storeWith(100, 20_000);
  const bytes = encodeRequest(request);
  expect(store.estimateReply(bytes) / store.handleRequest(bytes).length).toBeCloseTo(1, 1);
});

test.each([40, 1_000, 20_000])(
  'no get of %i bytes is underestimated, also after a restore',
  (length) => {
    const store = storeWith(100, 1);
    const request = encodeRequest({ type: 'get', key: '55' });
    store.handleRequest(encodeRequest({ type: 'set', key: '55', value: Buffer.alloc(length) }));
    for (const each of [store, StoreService.deserialize(store.serialize())]) {
      expect(each.estimateReply(request)).toBeGreaterThan(length);
      expect(each.estimateReply(request)).toBeLessThan(length + 2_200);
    }
  },
);
