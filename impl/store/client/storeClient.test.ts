import { getEventListeners } from 'node:events';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { LIMITS } from '../../../spec/apps/store.ts';
import { LATEST_VERSION, MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import { storeServiceWithLimits } from '../../apps/store.ts';
import { encodeReply } from '../../apps/storeMessages.ts';
import {
  FateUnknownError,
  ReplyUnavailableError,
  ServersOutdatedError,
  UnexpectedReplyError,
} from '../../client/errors.ts';
import { systemTimers } from '../../framework/timers.ts';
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
    lacking: () => ['old'],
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
  await store.ready();
  expect(submit.mock.calls.map(([, options]) => options?.reads === true)).toEqual([
    false,
    true,
    false,
  ]);
});

test('a new request waits for the upgrade, unless a later write has overtaken it', async () => {
  const { store, machine } = fixture(1);
  const results = Promise.allSettled([
    store.set('k', 'a', { ttl: 5 }),
    store.set('k', 'b', { ttl: 5 }),
    store.get('k'),
  ]);
  await vi.advanceTimersByTimeAsync(2_950);
  machine.version = LATEST_VERSION;
  await vi.advanceTimersByTimeAsync(50);
  expect((await results).map(({ reason }) => reason?.fate)).toEqual([
    'not executed',
    undefined,
    undefined,
  ]);
  expect(`${await store.get('k')}`).toBe('b');
  expect(getEventListeners(store.client.closed, 'abort')).toEqual([]);
});

test('the wait for an upgrade ends after three seconds', async () => {
  const failed = vi.fn();
  fixture(1).store.ready().catch(failed);
  await vi.advanceTimersByTimeAsync(3_000);
  expect(failed).toHaveBeenCalledWith(expect.any(ServersOutdatedError));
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

/** The version before queues, whose waiters watch the key. */
const WITHOUT_QUEUES = 2;

test.for([WITHOUT_QUEUES, LATEST_VERSION])(
  'in version %d, a waiter whose polls are rejected reads ten times a second',
  async (version) => {
    const { store, submit } = fixture(version);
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
  },
);

test.for([WITHOUT_QUEUES, LATEST_VERSION])(
  'in version %d, a lock call that fails gives back what it acquired',
  async (version) => {
    const { store, machine, submit } = fixture(version);
    await (await store.lock('lock')).release();
    submit.mockImplementationOnce(async (request) => {
      machine.handleRequest(request);
      throw new Error('broken');
    });
    await expect(store.lock('lock')).rejects.toThrow('broken');
    await vi.advanceTimersByTimeAsync(0);
    expect(await store.holder('lock')).toBeUndefined();
  },
);
