import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { scriptedStore } from '../../../harness/dev/testing/servers/scriptedStore.ts';
import { RequestTimeoutError } from '../../client/errors.ts';
import { StoreClient } from './storeClient.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const [TICKET, DENIED, SILENT] = [{ type: 'ticket', ticket: 1 }, { type: 'denied' }, undefined];
const STATUS = { type: 'status', revision: 5, keys: 0, expiring: 0 };
const batched = (...replies) => ({ type: 'batched', holds: true, replies });
const committed = (holds) => ({ type: 'committed', holds, replies: [] });
const [QUEUED, HELD] = [
  batched(TICKET, committed(false), STATUS),
  batched(committed(true), STATUS),
];

test.for([
  ['keeps its poll while it renews', [QUEUED, 1e6, SILENT, QUEUED], 'poll batch@5000 batch@10000'],
  [
    'looks for the leader after four seconds',
    [QUEUED, 3_999, TICKET, 1, TICKET, TICKET, 1, TICKET],
    'poll poll@3999 turn@4000 poll@4000 poll@4001 batch@5000',
  ],
  ['reads after a silent poll', [QUEUED, SILENT, TICKET], 'poll turn poll batch@5000'],
  [
    'renews on time during a pause',
    [QUEUED, 4_950, { type: 'full' }, TICKET],
    'poll turn@4950 batch@5000',
  ],
  ['withdraws when it loses its right', [QUEUED, DENIED, DENIED], 'poll turn batch denied'],
  ['needs the right to write', [DENIED], 'batch denied'],
  ['rejects a reply without a renewal', [batched(STATUS, STATUS)], 'batch invalid'],
  ['rejects a reply without a revision', [batched(committed(true), TICKET)], 'batch invalid'],
  ['does not rely on a late reply', [18_000, HELD], 'batch@18000'],
  [
    'repeats a renewal that timed out',
    [HELD, new RequestTimeoutError(1, [], [])],
    'held batch@5000 batch@5001',
  ],
  ['stays lost after a late renewal', [HELD, 13_000, HELD], 'held batch@5000 lost'],
])('a lock with a time to live of 20 s %s', async ([, script, expected]) => {
  const { client, sent } = scriptedStore(script);
  new StoreClient(client).lock('k', { ttl: 20_000 }).then(
    ({ signal }) => {
      sent.push('held');
      signal.addEventListener('abort', () => sent.push('lost'));
    },
    ({ failure }) => sent.push(failure),
  );
  await vi.advanceTimersByTimeAsync(20_000);
  expect(sent.join(' ')).toBe(`batch ${expected}`);
});

test.for([
  ['lock', Infinity],
  ['tryLock', undefined],
])(
  '%s has the timeout %s, and relies on 90 percent of the time to live',
  async ([method, timeout]) => {
    const { client } = scriptedStore([899, HELD]);
    const submit = vi.spyOn(client, 'submit');
    const lock = new StoreClient(client)[method]('k', { ttl: 1_000 });
    await vi.advanceTimersByTimeAsync(899);
    expect([submit.mock.calls[0][1].timeout, (await lock).isHeld]).toEqual([timeout, true]);
  },
);

test('a waiter passes its signal to its poll, and needs no read to learn of another holder', async () => {
  const { client, sent } = scriptedStore([QUEUED, { type: 'holder', revision: 6, value: 'other' }]);
  const [poll, { signal }] = [vi.spyOn(client, 'poll'), new AbortController()];
  void new StoreClient(client).lock('k', { signal });
  await vi.advanceTimersByTimeAsync(0);
  expect([sent.join(' '), poll.mock.lastCall[1]]).toEqual(['batch poll batch', signal]);
});

test('a lock stays lost if its renewal is confirmed too late, even if the holder did not look', async () => {
  const { client, sent } = scriptedStore([HELD, 700, HELD]);
  const lock = await new StoreClient(client).lock('k', { ttl: 1_000 });
  await vi.advanceTimersByTimeAsync(950);
  expect([lock.isHeld, sent]).toEqual([false, ['batch', 'batch@250']]);
});

test('a released lock is not renewed', async () => {
  const { client, sent } = scriptedStore([HELD, committed(true)]);
  await (await new StoreClient(client).lock('k')).release();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(sent).toEqual(['batch', 'transaction']);
});

test('a waiter that drops out of the queue does not hold the lock', async () => {
  const other = { type: 'holder', revision: 6, value: 'other' };
  const { client } = scriptedStore([QUEUED, other, batched(committed(false), STATUS)]);
  const acquired = vi.fn();
  void new StoreClient(client).lock('k').then(acquired);
  await vi.advanceTimersByTimeAsync(100);
  expect(acquired).not.toHaveBeenCalled();
});
