import { PassThrough } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { Notifications } from './notifications.ts';
import { WORD_COST } from './requestReader.ts';
import { Subscriptions } from './subscriptions.ts';

function fixture() {
  const changes = new PassThrough({ objectMode: true });
  const watch = vi.fn(() => changes);
  const notifications = new Notifications({ watch });
  const subscribe = (kind = 'patterns', name = '*') => {
    const subscriptions = new Subscriptions();
    subscriptions.add(kind, Buffer.from(name), 5);
    const subscriber = { session: { subscriptions }, notify: vi.fn(), close: vi.fn() };
    notifications.add(subscriber, 5);
    return subscriber;
  };
  const set = (revision, isTruncated = false) =>
    turn(changes.write({ type: 'set', key: Buffer.from('key'), revision, isTruncated }));
  return { changes, watch, notifications, subscribe, set };
}

test.for([
  ['channels', '__keyspace@0__:key', 1, 1],
  ['channels', '__keyspace@0__:keys', 0, 1],
  ['channels', '__keyevent@0__:set', 1, 1],
  ['channels', '__keyevent@0__:del', 0, 0],
  ['patterns', '__key*', 2, 1],
  ['patterns', '__keyspace@0__:other*', 0, 0],
])(
  '%s %s: %d messages for a later change, %d disconnections if its key is truncated',
  async ([kind, name, messages, closes]) => {
    const { subscribe, set } = fixture();
    const { notify, close } = subscribe(kind, name);
    await Promise.all([set(5), set(5, true), set(6), set(7, true), set(8, true)]);
    const sent = notify.mock.calls.map(([, { length }, cost]) => [length, cost / length]);
    expect(sent).toEqual(messages === 0 ? [] : [[messages, 'key'.length + 2 * WORD_COST]]);
    expect(close).toHaveBeenCalledTimes(closes);
  },
);

test.for(['yields', 'fails'])(
  'subscribers share a watch; once they are gone, it is ignored if it %s',
  async (event) => {
    const { changes, watch, notifications, subscribe, set } = fixture();
    const aborted = [subscribe(), subscribe()].flatMap((subscriber) => {
      notifications.remove(subscriber);
      return watch.mock.calls.map(([, signal]) => signal.aborted);
    });
    expect(aborted).toEqual([false, true]);
    const nextChanges = new PassThrough({ objectMode: true });
    watch.mockReturnValue(nextChanges);
    const { notify, close } = subscribe();
    await (event === 'yields' ? set(6) : turn(changes.destroy(new Error('aborted'))));
    expect([notify.mock.calls, close.mock.calls]).toEqual([[], []]);
    await turn(nextChanges.destroy(new Error('forgotten')));
    expect(close).toHaveBeenCalledOnce();
  },
);

test.for([
  ['channels', 2],
  ['patterns', 256],
])('each of the %s is charged once, and keeps its first revision', ([kind, perByte]) => {
  const [subscriptions, name] = [new Subscriptions(), Buffer.from('name')];
  for (const since of [1, 2]) subscriptions.add(kind, name, since);
  expect([subscriptions.bytes, subscriptions[kind].get('name').since]).toEqual([
    2 * WORD_COST + 4 * perByte,
    1,
  ]);
  subscriptions.remove(kind, name);
  subscriptions.remove(kind, name);
  expect([subscriptions.bytes, subscriptions.count]).toEqual([0, 0]);
  expect(subscriptions.hasCapacityFor(kind, [Buffer.alloc(2 ** 22 / perByte)])).toBe(false);
});
