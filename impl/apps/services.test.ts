import { describe, expect, test } from 'vitest';
import { keyValue } from '../../spec/apps/keyValue.ts';
import { StoreService } from '../store/machine/store.ts';
import { encodeRequest } from '../store/machine/storeMessages.ts';
import { CounterService } from './counter.ts';
import { KeyValueService } from './keyValue.ts';
import type { ServiceClass } from './service.ts';
import { StateTooLargeError } from './snapshots.ts';

const bytes = (hex: string): Uint8Array =>
  new Uint8Array(Buffer.from(hex.replaceAll(' ', ''), 'hex'));
const hex = (reply: Uint8Array): string => Buffer.from(reply).toString('hex');

const SET_K = '00000002 00000001 6b 00000002 7631';
const GET_K = '00000001 00000001 6b';
const DELETE_K = '00000003 00000001 6b';

describe('KeyValueService', () => {
  test.each<[string, readonly string[], string]>([
    ['returns a value that was set', [SET_K, GET_K], '00000001000000027631'],
    ['acknowledges a set', [SET_K], '00000003'],
    ['does not find a key that was never set', [GET_K], '00000002'],
    ['deletes an existing key', [SET_K, DELETE_K], '00000005'],
    ['does not delete a key twice', [SET_K, DELETE_K, DELETE_K], '00000006'],
    ['rejects an empty request', [''], '00000007'],
    ['rejects a type without a length', ['00000001'], '00000007'],
    ['rejects a truncated key length', ['000000010000'], '00000007'],
    ['rejects a truncated value length', ['00000002 00000001 6b 0000'], '00000007'],
    ['rejects a negative length', ['00000001 ffffffff'], '00000007'],
    ['rejects a huge length', ['00000001 7fffffff 6b'], '00000007'],
    ['rejects a trailing byte', [`${GET_K}00`], '00000007'],
    ['rejects an unknown type', ['00000009 00000001 6b'], '00000007'],
  ])('%s', (_, requests, lastReply) => {
    const service = KeyValueService.initialize();
    const replies = requests.map((request) => hex(service.handleRequest(bytes(request))));
    expect(replies.at(-1)).toBe(lastReply);
  });

  test.each([
    [GET_K, true],
    [SET_K, false],
    [DELETE_K, false],
    [`${GET_K}00`, false],
    ['00000001', false],
    ['', false],
  ])('detects whether a request is read-only: %s', (request, reads) => {
    const service = KeyValueService.initialize();
    expect(service.reads(bytes(request))).toBe(reads);
    expect(keyValue.reads?.(String.fromCharCode(...bytes(request)))).toBe(reads);
  });

  test('does not retain its input buffers', () => {
    const service = KeyValueService.initialize();
    const chunk = new Uint8Array(65_536);
    const request = bytes(SET_K);
    chunk.set(request, 1_000);
    service.handleRequest(chunk.subarray(1_000, 1_000 + request.length));
    const state = hex(service.serialize());
    chunk.fill(0xff);
    expect(hex(service.serialize())).toBe(state);
    const restored = bytes(state);
    const copy = KeyValueService.deserialize(restored);
    restored.fill(0xff);
    expect(hex(copy.serialize())).toBe(state);
  });
});

describe.each<[string, ServiceClass, string, readonly string[]]>([
  ['KV', KeyValueService, '000000016b000000027631', ['00', '000000016b', '00000001ff00000000']],
  ['Store', StoreService, '000000016b000000027631', ['00', '000000016b', '00000001ff00000001']],
  ['Counter', CounterService, '0000000000000029', ['', '00', '000000000000000029']],
])('the %s service class', (name, serviceClass, state, invalidStates) => {
  test('has the name used in its service type', () => {
    expect(serviceClass.serviceName).toBe(name);
  });

  test('restores a serialised state and rejects malformed ones', () => {
    expect(hex(serviceClass.deserialize(bytes(state)).serialize())).toBe(state);
    for (const invalid of invalidStates)
      expect(() => serviceClass.deserialize(bytes(invalid))).toThrow(RangeError);
  });

  test('restores from a view into a larger array', () => {
    const padded = Buffer.concat([Buffer.alloc(7, 1), bytes(state), Buffer.alloc(7, 1)]);
    const part = padded.subarray(7, padded.length - 7);
    expect(hex(serviceClass.deserialize(part).serialize())).toBe(state);
  });
});

test('StoreService loads the state of KeyValueService, although their key order differs', () => {
  const keyValueStore = KeyValueService.initialize();
  const store = StoreService.initialize();
  for (const key of ['\u{1f512}', '\uff21']) {
    const set = encodeRequest({ type: 'set', key, value: 'value' });
    for (const service of [keyValueStore, store]) service.handleRequest(set);
  }
  expect(hex(keyValueStore.serialize())).not.toBe(hex(store.serialize()));
  expect(hex(StoreService.deserialize(keyValueStore.serialize()).serialize())).toBe(
    hex(store.serialize()),
  );
});

test.each<[string, ServiceClass]>([
  ['key-value store', KeyValueService],
  ['store', StoreService],
])('a %s that exceeds its budget reports the size it needs', (_, serviceClass) => {
  const service = serviceClass.initialize();
  for (const key of ['a', 'b', 'c']) {
    service.handleRequest(encodeRequest({ type: 'set', key, value: 'value' }));
  }
  const state = service.serialize();
  const bytes = 3 * (100 + 'a'.length + 'value'.length);
  const restored = (budget: number) =>
    serviceClass.limitedTo?.(budget).deserialize(state).serialize();
  expect(restored(bytes)).toEqual(state);
  for (const budget of [bytes - 1, 1]) {
    expect(() => restored(budget)).toThrow(new StateTooLargeError(bytes));
  }
});

test.each<[string, ServiceClass]>([
  ['key-value store', KeyValueService],
  ['store', StoreService],
])('a snapshot of a %s does not copy a long value', (_, serviceClass) => {
  const service = serviceClass.initialize();
  const request = encodeRequest({ type: 'set', key: 'long', value: Buffer.alloc(2 ** 20, 'x') });
  service.handleRequest(encodeRequest({ type: 'set', key: 'short', value: 'y' }));
  service.handleRequest(request);
  const chunks = [...{ [Symbol.iterator]: () => service.snapshot?.() as Iterator<Uint8Array> }];
  expect(chunks.filter(({ buffer }) => buffer === request.buffer)).toHaveLength(1);
  expect(hex(serviceClass.restore?.(chunks).serialize() as Uint8Array)).toBe(
    hex(service.serialize()),
  );
});
