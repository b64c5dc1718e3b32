import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { LIMITS } from '../../spec/apps/store.ts';
import { LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import { POLL_MS, readPoll } from '../rsl/pollFrames.ts';
import { storeServiceWithLimits } from './machine/store.ts';
import { decodeReply, encodeRequest, keyPoll } from './machine/storeMessages.ts';
import { Watchers } from './watchers.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const changes = (prefix, since = 0) => ({ type: 'changes', prefix, since });
const set = (key, value = '') => ({ type: 'set', key, value });
const LONG = 'k'.repeat(1_024);

/** Each function returns the replies that it caused, with their revision and a `+` if a stream continues. */
function fixture() {
  const store = storeServiceWithLimits({
    ...LIMITS,
    changesBytes: 4_000,
    rangeEntries: 2,
  }).initialize();
  store.version = LATEST_VERSION;
  const [unflushed, sent] = [[], []];
  const network = {
    send(_, frame) {
      const { message, isStream } = readPoll(frame);
      const { type, revision = '' } = decodeReply(message);
      unflushed.push(`${type}${revision}${isStream ? '+' : ''}`);
    },
    flush: () => sent.push(...unflushed.splice(0)),
    hasCapacityFor: () => true,
  };
  const watchers = new Watchers(network, () => store);
  const after = (ms) => vi.advanceTimersByTime(ms) && sent.splice(0).join(' ');
  const poll = (request, { user, isStream, count = 1 } = {}) => {
    const bytes = encodeRequest(request);
    for (let id = 0; id < count; id++) watchers.add('client', id, bytes, user, isStream);
    return after(0);
  };
  const write = (...requests) => {
    for (const request of requests) store.handleRequest(encodeRequest(request));
    watchers.check();
    return after(0);
  };
  return { store, network, watchers, after, poll, write };
}

test('a change answers only the polls for its key, and the others time out', () => {
  const { poll, write, after } = fixture();
  for (const request of [changes('a'), changes('b'), changes('c'), keyPoll('a', 0)])
    expect(poll(request)).toBe('');
  expect(['x', 'ab', 'b', 'a'].map((key) => write(set(key)))).toEqual([
    '',
    'changed2',
    'changed3',
    'batched',
  ]);
  expect([after(POLL_MS.value - 1), after(1), vi.getTimerCount()]).toEqual(['', 'changed4', 0]);
});

test('a release costs one read and one reply, however many wait for the lock', () => {
  const { store, poll, write } = fixture();
  write(set('k'));
  for (const value of 'abc') {
    const { ticket } = decodeReply(
      store.handleRequest(encodeRequest({ type: 'enqueue', key: 'k', value, ttl: 9 })),
    );
    expect(poll({ type: 'turn', key: 'k', ticket })).toBe('');
  }
  const requests = vi.spyOn(store, 'handleRequest');
  for (const revision of [3, 5, 7])
    expect(write({ type: 'delete', key: 'k' })).toBe(`holder${revision}`);
  expect(requests).toHaveBeenCalledTimes(3 * 2);
});

test.for([
  ['a write', set('k'), undefined, 'full'],
  ['too long', changes(LONG), undefined, 'full'],
  ['just short enough', changes(LONG.slice(encodeRequest(changes('')).length)), undefined, ''],
  ['by a removed user', changes(''), 'ann', 'denied'],
  ['for a key by a removed user', keyPoll('k', 0), 'ann', 'denied'],
  ['for a removed user', { type: 'as', user: 'ann', request: changes('') }, undefined, 'denied'],
  ['by one user for another', { type: 'as', user: 'ann', request: changes('') }, 'bob', 'full'],
])('a poll that is %s', ([, request, user, expected]) => {
  expect(fixture().poll(request, { user })).toBe(expected);
});

test('forgotten changes fail only their own watchers, and the others skip them at once', () => {
  const { poll, write } = fixture();
  for (const prefix of 'ab') poll(changes(prefix));
  expect(write(set('a', 'x'.repeat(4_000)))).toBe('forgotten1 changed1');
  expect(poll(changes(LONG))).toBe('changed1');
});

test('oversized polls share a budget of 16 MiB until they are answered', () => {
  const { poll, write } = fixture();
  write(set('a', 'x'.repeat(4_000)));
  const request = changes('k'.repeat(2 ** 21 - 100));
  expect(poll(request, { count: 8 })).toBe(`full${' changed1'.repeat(7)}`);
  expect(poll(request)).toBe('changed1');
});

test('a stream continues only after the latest change', () => {
  const { poll, write } = fixture();
  write(set('a'), set('a'), set('a'));
  expect([0, 2].map((since) => poll(changes('a', since), { isStream: true }))).toEqual([
    'changed2',
    'changed3+',
  ]);
});

test.for([true, false])(
  'a finished poll frees its share of the limit; the client reads: %s',
  (isReading) => {
    const { network, poll, write, after } = fixture();
    poll(changes('a'));
    network.hasCapacityFor = () => isReading;
    expect(write(set('a'))).toBe(isReading ? 'changed1' : '');
    expect([after(2 * POLL_MS.value + 10), vi.getTimerCount()]).toEqual(['', 0]);
    network.hasCapacityFor = () => true;
    expect(poll(changes('b'), { count: 10_001 })).toBe('full');
  },
);

test('a poll is answered as soon as its client has read the long replies before it', () => {
  const { network, poll, write, after } = fixture();
  poll(changes('a'));
  network.hasCapacityFor = () => false;
  expect([write(set('a')), write(set('b')), after(POLL_MS.value)]).toEqual(['', '', '']);
  network.hasCapacityFor = () => true;
  expect([after(2), vi.getTimerCount()]).toEqual(['changed2', 0]);
});

test('equal polls share a read, and slow answers yield to the replica', () => {
  const { store, network, poll, write, after } = fixture();
  const reads = vi.spyOn(store, 'handleRequest');
  poll(changes('a'), { count: 100 });
  expect(reads).toHaveBeenCalledOnce();
  const [send, flush] = [vi.spyOn(network, 'send'), vi.spyOn(network, 'flush')];
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => send.mock.calls.length);
  write(set('a'));
  after(100);
  clock.mockRestore();
  expect(send).toHaveBeenCalledTimes(100);
  expect(flush.mock.calls.length).toBeGreaterThan(1);
});

test('closing leaves no timer', () => {
  const { poll, watchers } = fixture();
  poll(changes('a'));
  watchers.add('client', 1, Buffer.of(), undefined);
  watchers.close();
  expect(vi.getTimerCount()).toBe(0);
});

test('a server without a store yet rejects polls', () => {
  const { network, after } = fixture();
  new Watchers(network, () => undefined).add('client', 0, encodeRequest(changes('')), undefined);
  expect(after(0)).toBe('full');
});

test('a held poll outlasts any number of other changes, which cost no flush', () => {
  const { network, poll, write } = fixture();
  poll(changes('a'));
  const flush = vi.spyOn(network, 'flush');
  write();
  for (let count = 0; count < 300; count++) write(set('b'));
  expect(flush).not.toHaveBeenCalled();
  expect(write(set('a'))).toBe('changed301');
});

test('waiters that poll at the same time get their own answers', () => {
  const { store, watchers, write, after } = fixture();
  write(set('k'));
  for (const value of 'ab') {
    const { ticket } = decodeReply(
      store.handleRequest(encodeRequest({ type: 'enqueue', key: 'k', value, ttl: 9 })),
    );
    watchers.add(value, 0, encodeRequest({ type: 'turn', key: 'k', ticket }), undefined);
  }
  expect([write({ type: 'delete', key: 'k' }), after(POLL_MS.value)]).toEqual([
    'holder3',
    'ticket',
  ]);
});

test('once all polls are answered, writes cost the watchers nothing', () => {
  const { store, network, after } = fixture();
  const currentStore = vi.fn(() => store);
  const watchers = new Watchers(network, currentStore);
  watchers.add('client', 0, encodeRequest(changes('')), undefined);
  after(POLL_MS.value);
  currentStore.mockClear();
  watchers.check();
  expect(currentStore).not.toHaveBeenCalled();
});
