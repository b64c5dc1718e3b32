import { describe, expect, test } from 'vitest';
import {
  check,
  type HistoryRow,
  historyOf,
  violationMessage,
} from '../../../harness/testing/knownHistories.ts';
import * as store from '../../../spec/apps/storeMessages.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { CallHistory } from '../../framework/linearizability.ts';
import { StoreCalls } from './store.ts';

describe('what clients of a store see', () => {
  const request = (asked: store.StoreRequest): Bytes => store.encodeRequest(asked);
  const reply = (answered: store.StoreReply): Bytes => store.encodeReply(answered);
  const setKey = (key: string, value: string): Bytes => request({ type: 'set', key, value });
  const list = (from: string): Bytes =>
    request({ type: 'range', from, to: '', limit: 9, keysOnly: true });
  const listed = (...keys: string[]): Bytes =>
    reply({ type: 'entries', more: false, entries: keys.map((key) => [key, '']) });
  const stored = reply({ type: 'stored' });
  const isFull = reply({ type: 'full' });
  /** If nobody has `key`, it is taken. */
  const take = (key: string, ...others: string[]): Bytes =>
    request({
      type: 'transaction',
      conditions: [key, ...others].map((each) => ({ type: 'missing', key: each })),
      operations: [{ type: 'set', key, value: '1' }],
      otherwise: [],
    });
  const taken = reply({ type: 'committed', holds: true, replies: [{ type: 'stored' }] });

  test.each<[string, ...HistoryRow[]]>([
    [
      'if a list has a key that is being set',
      ['a', 0, 9, setKey('x', '1'), stored],
      ['b', 1, 2, list('w'), listed('x')],
    ],
    [
      'if one takes a key and another takes another',
      ['a', 0, 5, take('x'), taken],
      ['b', 0, 5, take('y'), taken],
    ],
    [
      'if it has no room for a longer value',
      ['a', 0, 1, setKey('x', '1'), stored],
      ['b', 2, 3, setKey('x', '22'), isFull],
    ],
  ])('is linearizable %s', (_, ...lines) => {
    expect(check(new StoreCalls(), lines)).toEqual({ verdict: 'linearizable' });
  });

  test.each<[string, string, ...HistoryRow[]]>([
    [
      'if two lists have two keys in different orders',
      'the history is linearizable',
      ['a', 0, 9, setKey('x', '1'), stored],
      ['a', 0, 9, setKey('y', '1'), stored],
      ['b', 1, 2, list(''), listed('x')],
      ['c', 3, 4, list('x'), listed('y')],
    ],
    [
      'if two take a key of which each only takes it if the other has not',
      'the history is linearizable',
      ['a', 0, 5, take('x', 'y'), taken],
      ['b', 0, 5, take('y', 'x'), taken],
    ],
    [
      'if it has no room for a value that is as long as the one before',
      'the history is linearizable',
      ['a', 0, 1, setKey('x', '1'), stored],
      ['b', 2, 3, setKey('x', '2'), isFull],
    ],
    [
      'if a list is answered as a get is',
      'a reply answers its request',
      ['a', 0, 1, list(''), stored],
    ],
  ])('is refused %s', (_, message, ...lines) => {
    expect(violationMessage(new StoreCalls(), lines)).toContain(message);
  });

  test('is in one partition for each key, unless a call concerns several', () => {
    const partitionsOf = (...lines: HistoryRow[]): number => {
      const history = new CallHistory(new StoreCalls());
      for (const call of historyOf(lines)) history.add(call);
      history.check();
      return history.partitions;
    };
    const sets = ['w', 'x', 'y'].map(
      (key, at): HistoryRow => ['a', at, at, setKey(key, '1'), stored],
    );
    expect(partitionsOf(...sets)).toBe(3);
    expect(partitionsOf(['b', 0, 9, take('z', 'x'), taken], ...sets)).toBe(3);
    expect(partitionsOf(['b', 0, 9, list('x'), listed('x')], ...sets)).toBe(2);
  });
});

describe('with time and revisions', () => {
  const call = (who: string, from: number, to: number, request, reply?): HistoryRow =>
    reply === undefined
      ? [who, from, to, store.encodeRequest(request)]
      : [who, from, to, store.encodeRequest(request), store.encodeReply(reply)];
  const [key, STORED, NOT_FOUND] = ['k', { type: 'stored' }, { type: 'notFound' }];
  const transaction = (conditions, ...operations) => ({
    ...{ type: 'transaction', conditions, operations, otherwise: [] },
  });
  const committed = (holds, ...replies) => ({ type: 'committed', holds, replies });
  const setting = (value) => ({ type: 'set', key, value });
  const expiring = { type: 'expire', key, ttl: 100 };
  const set = (at, value) => call('w', at, at + 1, setting(value), STORED);
  /** `k` has the value `a` for 100 ms from 10 on. */
  const leased = call(
    'w',
    10,
    11,
    transaction([], setting('a'), expiring),
    committed(true, STORED, STORED),
  );
  const get = (at, value?) =>
    call('r', at, at + 1, { type: 'get', key }, value ? { type: 'found', value } : NOT_FOUND);
  const ttl = (at, left) =>
    call('r', at, at, { type: 'ttl', key }, { type: 'number', number: left });
  const ifTime = (type, reply?) =>
    call('w', 20, 21, transaction([{ type, key, ttl: 50 }], setting('b')), reply);
  const statusOf = (revision) => ({ type: 'status', revision, keys: 0, expiring: 0 });
  const status = (at, revision) => call('r', at, at + 1, { type: 'status' }, statusOf(revision));
  /** Each change is a revision and a value, or how the key has lost its value. */
  const saw = (who, at, since, ...changes): HistoryRow =>
    call(
      who,
      0,
      at,
      { type: 'changes', prefix: key, since },
      {
        type: 'changed',
        revision: changes.at(-1)[0],
        changes: changes.map(([revision, what]) =>
          what.length > 1 ? { type: what, revision, key } : { ...setting(what), revision },
        ),
      },
    );
  const batch = (watched, ...requests) => ({ type: 'batch', watched, requests });
  const batched = (holds, ...replies) => ({ type: 'batched', holds, replies });
  const taking = batch(
    [],
    transaction([{ type: 'missing', key }], setting('a'), expiring),
    transaction([{ type: 'is', key, value: 'a' }], expiring),
    { type: 'status' },
  );
  const takes = (who, at, token) =>
    call(
      who,
      at,
      at + 1,
      taking,
      batched(true, committed(true, STORED, STORED), committed(true, STORED), statusOf(token)),
    );
  const gets = (who, at, token) =>
    call(
      who,
      at,
      at + 2,
      { type: 'as', user: `lock ${key}`, request: { type: 'status' } },
      statusOf(token),
    );
  const wrongToken = (who, expected, actual) =>
    `the fencing token that ${who} got for lock "k"\n    expected  ${expected}\n    actual    ${actual}\n`;
  const believes = (who, at, since) =>
    call(who, at, at, batch([{ type: 'unchanged', key, since }]), batched(true));

  test.each<[string, ...HistoryRow[]]>([
    ['a key is gone after its time, or late', leased, get(500, 'a'), get(600)],
    ['a key without a reply expires', set(0, 'a'), call('w', 10, 0, expiring), get(109)],
    ['time has passed', leased, ttl(20, 95n), ifTime('expiresWithin', committed(true, STORED))],
    ['a condition on time fails', leased, ifTime('outlasts', committed(false))],
    ['a condition on time may have held', leased, ifTime('expiresWithin'), get(30, 'b')],
    [
      'version 1 refuses a new request',
      set(0, 'a'),
      call('w', 2, 3, expiring, { type: 'invalid' }),
    ],
    ['a user is denied', call('w', 0, 1, setting('a'), { type: 'denied' }), get(2)],
    [
      'a batch has failed in part',
      call('w', 0, 0, batch([], setting('a'), setting('b'))),
      get(5, 'a'),
    ],
    [
      'a write of version 1 has no revision',
      set(0, 'a'),
      set(10, 'b'),
      saw('x', 20, 0, [1, 'b']),
      status(30, 1),
    ],
    ['a watcher sees an expiry', leased, saw('x', 109, 0, [1, 'a'], [2, 'expired']), get(120)],
    [
      'a lock passes on',
      takes('a', 0, 1),
      gets('a', 0, 1),
      believes('a', 90, 1),
      takes('b', 100, 3),
      believes('b', 150, 3),
    ],
  ])('allowed: %s', (_, ...lines) => {
    expect(check(new StoreCalls(1), lines)).toEqual({ verdict: 'linearizable' });
  });

  const ORDER = 'the history is linearizable';
  test.each<[string, string, ...HistoryRow[]]>([
    ['a key is gone early', ORDER, leased, get(107)],
    ['a key comes back', ORDER, leased, get(200), get(300, 'a')],
    ['a set leaves the timer', ORDER, leased, set(20, 'b'), get(200)],
    ['a renewal does not count', ORDER, leased, call('w', 50, 51, expiring, STORED), get(140)],
    ['more time is left than was given', ORDER, leased, ttl(20, 101n)],
    ['a timer is forgotten', ORDER, leased, ttl(20, -1n)],
    [
      'a key without a timer expires soon',
      ORDER,
      set(0, 'a'),
      ifTime('expiresWithin', committed(true, STORED)),
    ],
    [
      'a watcher sees an early expiry',
      'expiry of "k"',
      leased,
      saw('x', 108, 0, [1, 'a'], [2, 'expired']),
    ],
    ['a batch has too few replies', 'a reply answers', call('w', 0, 1, taking, batched(true))],
    ['a change comes twice', 'once, and in order', set(0, 'a'), saw('x', 5, 1, [1, 'a'])],
    ['a write is two changes', 'another write', set(0, 'a'), saw('x', 5, 0, [1, 'a'], [2, 'a'])],
    ['a change comes before its write', 'another write', set(9, 'a'), saw('x', 5, 0, [1, 'a'])],
    [
      'watchers disagree',
      'agree',
      set(0, 'a'),
      set(0, 'b'),
      saw('x', 5, 0, [1, 'a']),
      saw('y', 5, 0, [1, 'b']),
    ],
    [
      'one watcher misses a change',
      'misses no',
      set(0, 'a'),
      set(2, 'b'),
      saw('x', 5, 0, [1, 'a']),
      saw('y', 5, 0, [2, 'b']),
    ],
    [
      'all watchers miss a write',
      'every acknowledged',
      status(0, 0),
      set(2, 'a'),
      set(4, 'b'),
      saw('x', 9, 0, [2, 'b']),
    ],
    [
      'changes are in the wrong order',
      'in real time',
      set(0, 'a'),
      set(2, 'b'),
      saw('x', 5, 0, [1, 'b'], [2, 'a']),
    ],
    ['a token does not grow', 'in real time', takes('a', 0, 1), takes('b', 200, 1)],
    ['a token is too low', wrongToken('b', '2 or higher', 1), takes('a', 0, 1), takes('b', 200, 1)],
    [
      'a watcher saw another revision than the token',
      wrongToken('a', 1, 2),
      takes('a', 0, 2),
      saw('x', 5, 0, [1, 'a']),
    ],
    [
      'a program gets another token than the store gave',
      wrongToken('a', 1, 2),
      takes('a', 0, 1),
      gets('a', 0, 2),
    ],
    [
      'the same, by the call of the program',
      'a lock "k"\n  ✗ the fencing token',
      takes('a', 0, 1),
      gets('a', 0, 2),
    ],
    [
      'a program relies on a token that it was not given',
      `a isHeld of lock "k" with token 0\n  ✗ the fencing token`,
      takes('a', 0, 1),
      believes('a', 5, 0),
    ],
    [
      'two believe that they hold',
      'a lock is held',
      takes('a', 0, 1),
      takes('b', 100, 3),
      believes('a', 102, 1),
    ],
  ])('refused: %s', (_, message, ...lines) => {
    expect(violationMessage(new StoreCalls(1), lines)).toContain(message);
  });
});
