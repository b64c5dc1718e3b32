import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { VirtualTimers } from '../../../harness/simulation/virtualTimers.ts';
import { FakeReplicas } from '../../../harness/testing/fakeReplicas.ts';
import type { Application } from '../../../spec/apps/application.ts';
import { counter } from '../../../spec/apps/counter.ts';
import { keyValue, keyValueWithLimits } from '../../../spec/apps/keyValue.ts';
import { encodeReply, encodeRequest } from '../../../spec/apps/keyValueMessages.ts';
import { store as specifiedStore, storeWithLimits } from '../../../spec/apps/store.ts';
import { RequestRefusedError, UnexpectedReplyError } from '../../client/errors.ts';
import { RslClient } from './client.ts';
import { CounterClient } from './counterClient.ts';
import { KvClient } from './keyValueClient.ts';
import { deleteRequest, getRequest, readKeyValueReply, setRequest } from './keyValueMessages.ts';
import { OperationFailedError, StoreClient } from './storeClient.ts';

/** A client of replicas that run an application. */
function clientOf(application: Application) {
  const timers = new VirtualTimers();
  let state = application.initial;
  const answer = (request: string): string => {
    const handled = application.handle(state, request);
    state = handled.state;
    return handled.reply;
  };
  const replicas = new FakeReplicas({ servers: 3, allReply: false, delay: 5, answer }, timers, 1);
  const client = RslClient.over(replicas.network, timers);
  replicas.connect(0);
  /** What a call comes to once its request had time to be answered. */
  const done = <T>(call: Promise<T>): Promise<T> => {
    timers.pass(100);
    return call;
  };
  return { client, replicas, timers, done };
}

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');
/** Not of half surrogate pairs. */
const text = fc.string({ unit: 'grapheme' });

describe('messages of the key-value store', () => {
  test('are written as the specification writes them', () => {
    fc.assert(
      fc.property(text, text, (key, value) => {
        const utf8 = (each: string) => new TextEncoder().encode(each);
        expect(getRequest(key)).toEqual(bytes(encodeRequest({ type: 'get', key })));
        const set = bytes(encodeRequest({ type: 'set', key, value }));
        expect(setRequest(key, value)).toEqual(set);
        expect(setRequest(utf8(key), utf8(value))).toEqual(set);
        const remove = bytes(encodeRequest({ type: 'delete', key }));
        expect(deleteRequest(key)).toEqual(remove);
      }),
    );
  });

  test('are read as the specification writes them, and nothing else is read', () => {
    const types = [
      'getUnfound',
      'setSuccess',
      'setFailure',
      'deleteFound',
      'deleteUnfound',
      'invalidRequest',
    ] as const;
    const reply = fc.oneof(
      fc.constantFrom(...types.map((type) => ({ type }))),
      text.map((value) => ({ type: 'getFound' as const, value })),
    );
    fc.assert(
      fc.property(reply, fc.uint8Array({ minLength: 1, maxLength: 9 }), (written, more) => {
        const message = bytes(encodeReply(written));
        expect(readKeyValueReply(message)).toEqual(written);
        expect(readKeyValueReply(Buffer.concat([message, more]))).toBe(undefined);
        expect(readKeyValueReply(message.subarray(0, -1))).toBe(undefined);
      }),
    );
    expect(readKeyValueReply(Buffer.of(0, 0, 0, 0))).toBe(undefined);
    expect(readKeyValueReply(Buffer.of(0, 0, 0, 8))).toBe(undefined);
    expect(readKeyValueReply(Buffer.of(0xff, 0xff, 0xff, 0xff))).toBe(undefined);
  });

  test('are only of texts', () => {
    expect(() => getRequest('\ud800')).toThrow(TypeError);
    expect(() => setRequest('k', Buffer.of(0xff))).toThrow(TypeError);
    expect(() => setRequest('\ufeffk', '\u{1f512}')).not.toThrow();
    for (const value of [5, undefined, Buffer.from('text').buffer, new Uint16Array([0x6161])]) {
      expect(() => setRequest('k', value as never)).toThrow(/must be bytes in a Uint8Array, not/);
    }
  });

  test('are bytes for any other service', async () => {
    const { client, replicas } = clientOf(counter);
    for (const request of ['12345678', [0, 0], undefined]) {
      await expect(client.submit(request as never)).rejects.toThrow(/^A request must be bytes/);
    }
    expect(replicas.log).toEqual([]);
  });
});

describe('a client of the key-value store', () => {
  test('sets, gets and deletes', async () => {
    const { client, done } = clientOf(keyValue);
    const store = new KvClient(client);
    expect(await done(store.get('k'))).toBe(undefined);
    expect(await done(store.set('k', '\ufeffvälue'))).toBe(undefined);
    expect(await done(store.get(Buffer.from('k')))).toBe('\ufeffvälue');
    expect(await done(store.delete('k'))).toBe(true);
    expect(await done(store.delete('k'))).toBe(false);
  });

  test('fails where the store refuses', async () => {
    const limits = { keys: 1, keyLength: 3, valueLength: 3, reply: 100 };
    const { client, done } = clientOf(keyValueWithLimits(limits));
    const store = new KvClient(client);
    await done(store.set('a', '1'));
    await expect(done(store.set('b', '1'))).rejects.toThrow('The store is full');
    await expect(done(store.set('a', 'long'))).rejects.toThrow(RequestRefusedError);
    await expect(done(store.get('long'))).rejects.toThrow('too long');
  });

  test('fails where it is no key-value store that answers', async () => {
    const { client, done } = clientOf(counter);
    await expect(done(new KvClient(client).get('k'))).rejects.toThrow(UnexpectedReplyError);
  });

  test('asks again for a value whose reply is lost', async () => {
    const { client, replicas, timers } = clientOf(keyValue);
    const store = new KvClient(client);
    const [value, later] = [store.get('k'), store.set('k', 'v')];
    timers.pass(5);
    expect(replicas.log.length).toBe(2);
    replicas.disconnect(0);
    replicas.connect(0);
    timers.pass(500);
    await later;
    await Promise.resolve();
    expect(client.counters.overtaken).toBe(1);
    timers.pass(100);
    expect(await value).toBe('v');
  });
});

describe('a client of the store', () => {
  const begin = (application = specifiedStore) => {
    const { client, ...others } = clientOf(application);
    return { store: new StoreClient(client), ...others };
  };

  test('sets, gets and deletes any bytes', async () => {
    const { store, done } = begin();
    const [key, value] = [Buffer.of(0xff, 0), Buffer.of(0x80)];
    expect(await done(store.get(key))).toBe(undefined);
    await done(store.set(key, value));
    expect(await done(store.get(key))).toEqual(value);
    expect(await done(store.delete(key))).toBe(true);
    expect(await done(store.delete(key))).toBe(false);
  });

  test('sets a value only if it is what was seen', async () => {
    const { store, done } = begin();
    expect(await done(store.compareAndSet('k', 'a', 'b'))).toBe(false);
    expect(await done(store.compareAndSet('k', undefined, 'b'))).toBe(true);
    expect(await done(store.compareAndSet('k', undefined, 'c'))).toBe(false);
    expect(await done(store.compareAndSet('k', 'b', 'c'))).toBe(true);
    expect(`${await done(store.get('k'))}`).toBe('c');
  });

  test('executes transactions', async () => {
    const { store, done } = begin();
    const outcome = await done(
      store.transaction({
        conditions: [{ type: 'missing', key: 'n' }],
        operations: [
          { type: 'add', key: 'n', amount: 5n },
          { type: 'append', key: 'n', value: '0' },
          { type: 'length', key: 'n' },
          { type: 'get', key: 'n' },
          { type: 'delete', key: 'm' },
          { type: 'set', key: 'm', value: '' },
        ],
      }),
    );
    const results = [5n, 2, 2, Buffer.from('50'), false, undefined];
    expect(outcome).toEqual({ holds: true, results });
    const failed = store.transaction({
      operations: [
        { type: 'delete', key: 'n' },
        { type: 'add', key: 'm', amount: 1n },
      ],
    });
    await expect(done(failed)).rejects.toMatchObject({ failure: 'notNumber', index: 1 });
    expect(`${await done(store.get('n'))}`).toBe('50');
  });

  test('lists all entries of a range, however many', async () => {
    const limits = { keys: 99, keyBytes: 9, valueBytes: 9, repliesBytes: 99, rangeEntries: 3 };
    const { store, timers } = begin(storeWithLimits({ ...limits, rangeBytes: 99 }));
    const ticking = setInterval(() => timers.pass(10));
    const list = async (listed?: Parameters<StoreClient['list']>[0]) => {
      const found: string[] = [];
      for await (const [key] of store.list(listed)) found.push(`${key}`);
      return found;
    };
    const keys = ['a', 'ba', 'bb', 'bb\0', 'bc', 'b\u00ff', 'c'];
    for (const key of keys) await store.set(key, '1');
    expect(await list()).toEqual(keys);
    expect(await list({ prefix: 'b', keysOnly: true })).toEqual(keys.slice(1, -1));
    expect(await list({ from: 'bb', to: 'c', limit: 4 })).toEqual(keys.slice(2, 6));
    expect(await list({ prefix: 'b', from: 'a', to: 'bc' })).toEqual(keys.slice(1, 4));
    expect(await list({ prefix: 'b', from: 'bc', to: 'd' })).toEqual(keys.slice(4, 6));
    expect(await list({ prefix: Buffer.of(0xff) })).toEqual([]);
    clearInterval(ticking);
  });

  test('fails where the store refuses, or where it is another service that answers', async () => {
    const full = begin(specifiedStore.limitedTo?.(100));
    const error = await full.done(full.store.set('k', 'v')).catch((reason) => reason);
    expect(error).toBeInstanceOf(OperationFailedError);
    expect(error.message).toContain('The store is full');
    const other = begin(counter);
    await expect(other.done(other.store.get('k'))).rejects.toThrow(UnexpectedReplyError);
  });
});

describe('a client of the counter', () => {
  test('counts', async () => {
    const { client, done } = clientOf(counter);
    const counting = new CounterClient(client);
    const counts = [1, 2, 3].map(() => counting.increment());
    expect(await done(Promise.all(counts))).toEqual([1n, 2n, 3n]);
  });

  test('fails where it is no counter that answers', async () => {
    const { client, done } = clientOf(keyValue);
    await expect(done(new CounterClient(client).increment())).rejects.toThrow(UnexpectedReplyError);
  });
});
