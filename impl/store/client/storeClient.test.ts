import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { LIMITS } from '../../../spec/apps/store.ts';
import { LATEST_VERSION, MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import {
  FateUnknownError,
  ReplyUnavailableError,
  ServersOutdatedError,
  UnexpectedReplyError,
} from '../../client/errors.ts';
import { systemTimers } from '../../framework/timers.ts';
import { storeServiceWithLimits } from '../machine/store.ts';
import { encodeReply } from '../machine/storeMessages.ts';
import { StoreClient } from './storeClient.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A client whose requests go straight to a state machine, which lists two entries at a time. */
function fixture(version = LATEST_VERSION) {
  const limits = { ...LIMITS, rangeEntries: 2, stateBytes: 2_000 };
  const machine = Object.assign(storeServiceWithLimits(limits).initialize(), { version });
  const submit = vi.fn(async (request) => machine.handleRequest(request));
  const closing = new AbortController();
  const store = new StoreClient({
    submit,
    timers: systemTimers,
    closed: closing.signal,
    close: () => closing.abort(),
    request: (request, { resolve, reject }, options) =>
      submit(request, options).then(resolve, reject),
    storeVersion: version,
    lacking: () => ['old'],
    awaitsUpgradeTo: () => false,
  });
  return { store, machine, submit };
}

test.for([
  [{}, 'a=1 b=1 b\0=1 b1=1 c=1'],
  [{ prefix: 'b', from: 'a', to: 'd', keysOnly: true }, 'b= b\0= b1='],
  [{ prefix: 'b', from: 'b\0', to: 'b1' }, 'b\0=1'],
  [{ limit: 3 }, 'a=1 b=1 b\0=1'],
])('lists %j with as few pages as possible', async ([range, expected]) => {
  const { store, submit } = fixture();
  for (const key of ['a', 'b', 'b\0', 'b1', 'c']) await store.set(key, '1');
  submit.mockClear();
  const entries = [];
  for await (const entry of store.list(range)) entries.push(entry.join('='));
  expect([entries.join(' '), submit.mock.calls.length]).toEqual([
    expected,
    Math.ceil(entries.length / 2),
  ]);
});

test('a listing ends at an empty page, which names no key to continue from', async () => {
  const { store, submit } = fixture();
  submit.mockResolvedValue(encodeReply({ type: 'entries', more: true, entries: [] }));
  expect(await store.list().next()).toEqual({ done: true, value: undefined });
});

test('conditions choose the branch, and a failure names its operation', async () => {
  const { store } = fixture();
  expect(await store.compareAndSet('k', undefined, 'a', { ttl: MAX_TTL })).toBe(true);
  expect([await store.compareAndSet('k', 'b', 'c'), await store.ttl('k')]).toEqual([
    false,
    MAX_TTL,
  ]);
  const [get, add] = [
    { type: 'get', key: 'k' },
    { type: 'add', key: 'k', amount: 1n },
  ];
  const transaction = {
    conditions: [{ type: 'missing', key: 'k' }],
    operations: [],
    otherwise: [get],
  };
  expect(await store.transaction(transaction)).toEqual({
    holds: false,
    results: [Buffer.from('a')],
  });
  await expect(store.transaction({ operations: [get, add] })).rejects.toMatchObject({ index: 1 });
  await expect(store.execute(add)).rejects.toMatchObject({ index: 0 });
});

test.for([
  Buffer.of(9),
  encodeReply({ type: 'stored' }),
  encodeReply({ type: 'committed', holds: true, replies: [] }),
])('rejects a reply that does not fit its request: %#', async (reply) => {
  const { store, submit } = fixture();
  submit.mockResolvedValue(reply);
  await expect(store.get('k')).rejects.toThrow(UnexpectedReplyError);
  await expect(store.compareAndSet('k', 'a', 'b')).rejects.toThrow(UnexpectedReplyError);
});

test('only a read bypasses the log', async () => {
  const { store, submit } = fixture();
  await store.set('k', 'v');
  await store.get('k');
  await store.ready();
  expect(submit.mock.calls.map(([, options]) => options.reads)).toEqual([false, true, true]);
});

test('a store that stays at version 1 names its servers, but only for a later request', async () => {
  const { store } = fixture(1);
  const error = await store.set('k', 'a', { ttl: 5 }).catch((error) => error);
  expect(error).toBeInstanceOf(ServersOutdatedError);
  expect(error).toMatchObject({ fate: 'not executed', servers: ['old'] });
  await expect(
    store.transaction({ operations: Array(20_000).fill({ type: 'get', key: 'k' }) }),
  ).rejects.toMatchObject({ failure: 'invalid' });
});

test.for([
  ['its key is gone', ({ store }) => store.delete('lock')],
  ['the client is closed', ({ store }) => store.close()],
  ['it was not renewed in time', () => vi.setSystemTime(Date.now() + 900)],
  ['broken', ({ submit }) => submit.mockRejectedValue(new Error('broken'))],
])(
  'a holder renews four times in a time to live, and stops with the reason: %s',
  async ([reason, act]) => {
    const { store, submit } = fixture();
    const { signal } = await store.tryLock('lock', { ttl: 1_000 });
    await vi.advanceTimersByTimeAsync(1_000);
    expect([signal.aborted, submit.mock.calls.length]).toEqual([false, 5]);
    await act({ store, submit });
    await vi.advanceTimersByTimeAsync(250);
    expect([signal.reason.message, vi.getTimerCount()]).toEqual([
      expect.stringContaining(reason),
      0,
    ]);
  },
);

test.for([
  ['of unknown fate', () => Promise.reject(new FateUnknownError()), true],
  ['with a lost reply', () => Promise.reject(new ReplyUnavailableError(1, 2)), true],
  ['that fails', () => Promise.reject(new Error('broken')), false],
  ['with a late reply', () => vi.advanceTimersByTime(9_000), false],
])(
  'after an attempt %s, the store and the caller agree on who has the lock',
  async ([, disturb, isHeld]) => {
    const { store, machine, submit } = fixture();
    submit.mockImplementationOnce(async (request) => {
      const reply = machine.handleRequest(request);
      await disturb();
      return reply;
    });
    const lock = await store.tryLock('lock').catch(() => {});
    expect([lock !== undefined, (await store.holder('lock')) !== undefined]).toEqual([
      isHeld,
      isHeld,
    ]);
    await lock?.release();
    expect(vi.getTimerCount()).toBe(0);
  },
);

test('a lock that does not fit into the store fails', async () => {
  await expect(fixture().store.tryLock('lock', { value: 'x'.repeat(2_000) })).rejects.toMatchObject(
    { failure: 'full' },
  );
});

test('a waiter whose polls are rejected reads ten times a second', async () => {
  const { store, submit } = fixture();
  store.client.poll = async () => encodeReply({ type: 'full' });
  const [holder, acquired] = [await store.lock('lock'), vi.fn()];
  store.lock('lock').then(acquired);
  await vi.advanceTimersByTimeAsync(50);
  submit.mockClear().mockRejectedValueOnce(new ReplyUnavailableError(1, 2));
  await vi.advanceTimersByTimeAsync(1_000);
  expect([submit.mock.calls.length, acquired.mock.calls.length]).toEqual([10, 0]);
  await holder.release();
  await vi.advanceTimersByTimeAsync(100);
  expect(acquired.mock.calls[0][0].token).toBeGreaterThan(holder.token);
});

test('a lock call that fails releases what it acquired', async () => {
  const { store, machine, submit } = fixture();
  await (await store.lock('lock')).release();
  submit.mockImplementationOnce(async (request) => {
    machine.handleRequest(request);
    throw new Error('broken');
  });
  await expect(store.lock('lock')).rejects.toThrow('broken');
  await vi.advanceTimersByTimeAsync(0);
  expect(await store.holder('lock')).toBeUndefined();
});

test.for([
  ['alone', 100, () => {}, 0],
  ['before a read', 100, (store) => store.get('k'), 'ServersOutdatedError'],
  ['before a write', 100, (store) => store.set('k', ''), 'ServersOutdatedError'],
  ['in vain', 6_000, () => {}, 'ServersOutdatedError'],
])('a new write that waits %s for an imminent upgrade', async ([, upgradeMs, later, expected]) => {
  const { store, machine } = fixture(LATEST_VERSION - 1);
  const { client } = store;
  client.awaitsUpgradeTo = (version) => client.storeVersion < version;
  setTimeout(() => {
    machine.version = LATEST_VERSION;
    client.storeVersion = LATEST_VERSION;
  }, upgradeMs);
  const result = store.deletePrefix('k').catch(({ name }) => name);
  later(store);
  await vi.runAllTimersAsync();
  expect(await result).toBe(expected);
});
