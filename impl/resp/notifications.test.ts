import { once } from 'node:events';
import { Duplex, PassThrough } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { RespConnection } from './connection.ts';
import { Notifications } from './notifications.ts';
import { ErrorReply } from './replies.ts';
import { Subscriptions } from './subscriptions.ts';

test('a subscriber gets no notification after one whose rights could not be checked', async () => {
  const [written, checks] = [[], []];
  const socket = new Duplex({
    read() {},
    write: (chunk, _, done) => done(void written.push(chunk)),
  });
  Object.assign(socket, { setNoDelay() {}, setTimeout() {} });
  const keys = { execute: (_, done) => checks.push(done) };
  const owner = { charge: () => true, access: { needsLogin: () => false } };
  const connection = new RespConnection(socket, 1, owner, keys);
  connection.session.user = { name: 'bob', key: 'bob' };
  for (const key of ['a', 'b', 'c']) connection.notify(Buffer.from(key), [[key]], 1);
  for (const reply of [{ type: 'notFound' }, new ErrorReply('ERR timeout'), { type: 'notFound' }])
    checks.shift()(reply);
  await once(socket, 'finish');
  expect(written.join('')).toBe('*1\r\n$1\r\na\r\n');
});

function fixture() {
  const watches = [];
  const watch = () => watches[watches.push(new PassThrough({ objectMode: true })) - 1];
  const notifications = new Notifications({ watch });
  const subscribe = (name, since = 0) => {
    const subscriptions = new Subscriptions();
    subscriptions.add(name.includes('*') ? 'patterns' : 'channels', Buffer.from(name), since);
    const subscriber = { session: { subscriptions }, notify: vi.fn(), close: vi.fn() };
    notifications.add(subscriber, since);
    return subscriber;
  };
  return { notifications, watches, subscribe };
}

const CHANGE = { type: 'set', revision: 5, key: Buffer.from('ab') };
const calls = ({ notify, close }) => [notify.mock.calls.length, close.mock.calls.length];

test.for([
  ['__keyspace@0__:ab', 4, 1, 1],
  ['__keyspace@0__:ab', 5, 0, 0],
  ['__keyspace@0__:abc', 4, 0, 1],
  ['__keyspace@0__:a*', 4, 1, 1],
  ['__keyspace@0__:a*', 5, 0, 0],
  ['__keyspace@0__:b*', 4, 0, 0],
  ['__keyevent@0__:set', 4, 1, 1],
  ['__keyevent@0__:del', 4, 0, 0],
])(
  '%s since %d gets %d messages, and a truncated key closes it %d times',
  async ([name, since, ...expected]) => {
    const { watches, subscribe } = fixture();
    const subscriber = subscribe(name, since);
    for (const isTruncated of [false, true, true]) watches[0].write({ ...CHANGE, isTruncated });
    await turn();
    expect(calls(subscriber)).toEqual(expected);
  },
);

test.for([
  ['change', (watch) => watch.write(CHANGE), [1, 0]],
  ['failure', (watch) => watch.destroy(new Error('forgotten')), [0, 1]],
])('only a %s of the current watch reaches the subscribers', async ([, act, expected]) => {
  const { notifications, watches, subscribe } = fixture();
  notifications.remove(subscribe('*'));
  const subscriber = subscribe('*');
  notifications.remove(subscribe('*'));
  await turn(act(watches[0]));
  expect(calls(subscriber)).toEqual([0, 0]);
  await turn(act(watches[1]));
  expect(calls(subscriber)).toEqual(expected);
});
