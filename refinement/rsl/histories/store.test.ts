import { describe, expect, test } from 'vitest';
import {
  check,
  type HistoryRow,
  historyOf,
  violationMessage,
} from '../../../harness/dev/testing/checkers/knownHistories.ts';
import * as store from '../../../spec/apps/storeMessages.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { CallHistory } from '../../framework/linearizability.ts';
import { StoreCalls } from './store.ts';

describe('a store history', () => {
  const request = (message: store.StoreRequest): Bytes => store.encodeRequest(message);
  const reply = (message: store.StoreReply): Bytes => store.encodeReply(message);
  const setKey = (key: string, value: string): Bytes => request({ type: 'set', key, value });
  const list = (from: string): Bytes =>
    request({ type: 'range', from, to: '', limit: 9, keysOnly: true });
  const listed = (...keys: string[]): Bytes =>
    reply({ type: 'entries', more: false, entries: keys.map((key) => [key, '']) });
  const stored = reply({ type: 'stored' });
  const full = reply({ type: 'full' });
  /** Sets `key` if it and all the other keys are missing. */
  const setIfMissing = (key: string, ...others: string[]): Bytes =>
    request({
      type: 'transaction',
      conditions: [key, ...others].map((each) => ({ type: 'missing', key: each })),
      operations: [{ type: 'set', key, value: '1' }],
      otherwise: [],
    });
  const wasSet = reply({ type: 'committed', holds: true, replies: [{ type: 'stored' }] });

  test.each([
    [[stored], ['x'], 'linearizable'],
    [undefined, ['x', 'y'], 'linearizable'],
    [[stored], ['x', 'y'], 'refused'],
    [[stored, stored], ['x'], 'refused'],
  ])(
    'checks the parts of an each with the replies %j against the keys %j',
    (replies, keys, verdict) => {
      const requests = [setKey('x', '1'), setKey('y', '1')];
      const each = request({ type: 'each', readOnly: false, maxReplyBytes: 0, requests });
      const lines = [
        ['a', 0, replies && 1, each, replies && reply({ type: 'replies', replies })],
        ['b', 2, 3, list(''), listed(...keys)],
      ];
      expect(check(new StoreCalls(), lines).verdict).toBe(verdict);
    },
  );

  test.each<[string, ...HistoryRow[]]>([
    [
      'if a list has a key that is being set',
      ['a', 0, 9, setKey('x', '1'), stored],
      ['b', 1, 2, list('w'), listed('x')],
    ],
    [
      'if two clients claim different keys',
      ['a', 0, 5, setIfMissing('x'), wasSet],
      ['b', 0, 5, setIfMissing('y'), wasSet],
    ],
    [
      'if the store is too full for a longer value',
      ['a', 0, 1, setKey('x', '1'), stored],
      ['b', 2, 3, setKey('x', '22'), full],
    ],
  ])('is linearizable %s', (_, ...lines) => {
    expect(check(new StoreCalls(), lines)).toEqual({ verdict: 'linearizable' });
  });

  test.each<[string, string, ...HistoryRow[]]>([
    [
      'if two listings imply different orders of two writes',
      'the history is linearizable',
      ['a', 0, 9, setKey('x', '1'), stored],
      ['a', 0, 9, setKey('y', '1'), stored],
      ['b', 1, 2, list(''), listed('x')],
      ['c', 3, 4, list('x'), listed('y')],
    ],
    [
      'if two mutually exclusive transactions both succeed',
      'the history is linearizable',
      ['a', 0, 5, setIfMissing('x', 'y'), wasSet],
      ['b', 0, 5, setIfMissing('y', 'x'), wasSet],
    ],
    [
      'if the store is too full for a value of the same length',
      'the history is linearizable',
      ['a', 0, 1, setKey('x', '1'), stored],
      ['b', 2, 3, setKey('x', '2'), full],
    ],
    [
      'if a listing receives the reply to a set',
      'a reply answers its request',
      ['a', 0, 1, list(''), stored],
    ],
  ])('is not linearizable %s', (_, message, ...lines) => {
    expect(violationMessage(new StoreCalls(), lines)).toContain(message);
  });

  test('has one partition per key, unless a call involves several keys', () => {
    const partitionsOf = (...lines: HistoryRow[]): number => {
      const history = new CallHistory(new StoreCalls());
      for (const call of historyOf(lines)) history.add(call);
      history.check();
      return history.partitions;
    };
    const sets = ['w', 'x', 'y'].map(
      (key, index): HistoryRow => ['a', index, index, setKey(key, '1'), stored],
    );
    expect(partitionsOf(...sets)).toBe(3);
    expect(partitionsOf(['b', 0, 9, setIfMissing('z', 'x'), wasSet], ...sets)).toBe(3);
    expect(partitionsOf(['b', 0, 9, list('x'), listed('x')], ...sets)).toBe(2);
  });
});

describe('with time and revisions', () => {
  const call = (client: string, from: number, to: number, request, reply?): HistoryRow =>
    reply === undefined
      ? [client, from, to, store.encodeRequest(request)]
      : [client, from, to, store.encodeRequest(request), store.encodeReply(reply)];
  const [key, STORED, NOT_FOUND] = ['k', { type: 'stored' }, { type: 'notFound' }];
  const transaction = (conditions, ...operations) => ({
    type: 'transaction',
    conditions,
    operations,
    otherwise: [],
  });
  const committed = (holds, ...replies) => ({ type: 'committed', holds, replies });
  const setOperation = (value) => ({ type: 'set', key, value });
  const expireOperation = { type: 'expire', key, ttl: 100 };
  const set = (time, value) => call('w', time, time + 1, setOperation(value), STORED);
  /** Sets `k` to `a` at time 10, with a time to live of 100 ms. */
  const leased = call(
    'w',
    10,
    11,
    transaction([], setOperation('a'), expireOperation),
    committed(true, STORED, STORED),
  );
  const get = (time, value?) =>
    call('r', time, time + 1, { type: 'get', key }, value ? { type: 'found', value } : NOT_FOUND);
  const ttl = (time, remaining) =>
    call('r', time, time, { type: 'ttl', key }, { type: 'number', number: remaining });
  const setIfTtl = (type, reply?) =>
    call('w', 20, 21, transaction([{ type, key, ttl: 50 }], setOperation('b')), reply);
  const statusOf = (revision) => ({ type: 'status', revision, keys: 0, expiring: 0 });
  const status = (time, revision) =>
    call('r', time, time + 1, { type: 'status' }, statusOf(revision));
  /** Each change is a revision with either a one-letter value or a change type, such as `expired`. */
  const watch = (client, time, since, ...changes): HistoryRow =>
    call(
      client,
      0,
      time,
      { type: 'changes', prefix: key, since },
      {
        type: 'changed',
        revision: changes.at(-1)[0],
        changes: changes.map(([revision, change]) =>
          change.length > 1
            ? { type: change, revision, key }
            : { ...setOperation(change), revision },
        ),
      },
    );
  const batch = (watched, ...requests) => ({ type: 'batch', watched, requests });
  const batched = (holds, ...replies) => ({ type: 'batched', holds, replies });
  const acquireBatch = batch(
    [],
    transaction([{ type: 'missing', key }], setOperation('a'), expireOperation),
    transaction([{ type: 'is', key, value: 'a' }], expireOperation),
    { type: 'status' },
  );
  const acquires = (client, time, token) =>
    call(
      client,
      time,
      time + 1,
      acquireBatch,
      batched(true, committed(true, STORED, STORED), committed(true, STORED), statusOf(token)),
    );
  const receivesToken = (client, time, token) =>
    call(
      client,
      time,
      time + 2,
      { type: 'as', user: `lock ${key}`, request: { type: 'status' } },
      statusOf(token),
    );
  const wrongToken = (client, expected, actual) =>
    `the fencing token that ${client} got for lock "k"\n    expected  ${expected}\n    actual    ${actual}\n`;
  const isHeld = (client, time, since) =>
    call(client, time, time, batch([{ type: 'unchanged', key, since }]), batched(true));

  test.each<[string, ...HistoryRow[]]>([
    ['a key expires late', leased, get(500, 'a'), get(600)],
    ['an unanswered expire takes effect', set(0, 'a'), call('w', 10, 0, expireOperation), get(109)],
    ['time has passed', leased, ttl(20, 95n), setIfTtl('expiresWithin', committed(true, STORED))],
    ['a condition on time fails', leased, setIfTtl('outlasts', committed(false))],
    ['a condition on time may have held', leased, setIfTtl('expiresWithin'), get(30, 'b')],
    [
      'version 1 rejects a newer request type',
      set(0, 'a'),
      call('w', 2, 3, expireOperation, { type: 'invalid' }),
    ],
    ['a user is denied', call('w', 0, 1, setOperation('a'), { type: 'denied' }), get(2)],
    [
      'a batch has failed in part',
      call('w', 0, 0, batch([], setOperation('a'), setOperation('b'))),
      get(5, 'a'),
    ],
    [
      'a write of version 1 has no revision',
      set(0, 'a'),
      set(10, 'b'),
      watch('x', 20, 0, [1, 'b']),
      status(30, 1),
    ],
    ['a watcher sees an expiry', leased, watch('x', 109, 0, [1, 'a'], [2, 'expired']), get(120)],
    [
      'a lock passes to another client',
      acquires('a', 0, 1),
      receivesToken('a', 0, 1),
      isHeld('a', 90, 1),
      acquires('b', 100, 3),
      isHeld('b', 150, 3),
    ],
  ])('allowed: %s', (_, ...lines) => {
    expect(check(new StoreCalls(1), lines)).toEqual({ verdict: 'linearizable' });
  });

  const LINEARIZABLE = 'the history is linearizable';
  test.each<[string, string, ...HistoryRow[]]>([
    ['a key expires early', LINEARIZABLE, leased, get(107)],
    ['an expired key reappears', LINEARIZABLE, leased, get(200), get(300, 'a')],
    ['a set does not clear the timer', LINEARIZABLE, leased, set(20, 'b'), get(200)],
    [
      'a renewal is ignored',
      LINEARIZABLE,
      leased,
      call('w', 50, 51, expireOperation, STORED),
      get(140),
    ],
    ['the remaining time exceeds the time to live', LINEARIZABLE, leased, ttl(20, 101n)],
    ['a timer is forgotten', LINEARIZABLE, leased, ttl(20, -1n)],
    [
      'a key without a timer expires soon',
      LINEARIZABLE,
      set(0, 'a'),
      setIfTtl('expiresWithin', committed(true, STORED)),
    ],
    [
      'a watcher sees an early expiry',
      'expiry of "k"',
      leased,
      watch('x', 108, 0, [1, 'a'], [2, 'expired']),
    ],
    [
      'a batch has too few replies',
      'a reply answers',
      call('w', 0, 1, acquireBatch, batched(true)),
    ],
    ['a change is delivered twice', 'once, and in order', set(0, 'a'), watch('x', 5, 1, [1, 'a'])],
    [
      'one write appears as two changes',
      'another write',
      set(0, 'a'),
      watch('x', 5, 0, [1, 'a'], [2, 'a']),
    ],
    [
      'a change is delivered before its write',
      'another write',
      set(9, 'a'),
      watch('x', 5, 0, [1, 'a']),
    ],
    [
      'watchers disagree',
      'agree',
      set(0, 'a'),
      set(0, 'b'),
      watch('x', 5, 0, [1, 'a']),
      watch('y', 5, 0, [1, 'b']),
    ],
    [
      'one watcher misses a change',
      'misses no',
      set(0, 'a'),
      set(2, 'b'),
      watch('x', 5, 0, [1, 'a']),
      watch('y', 5, 0, [2, 'b']),
    ],
    [
      'all watchers miss a write',
      'every acknowledged',
      status(0, 0),
      set(2, 'a'),
      set(4, 'b'),
      watch('x', 9, 0, [2, 'b']),
    ],
    [
      'changes are in the wrong order',
      'in real time',
      set(0, 'a'),
      set(2, 'b'),
      watch('x', 5, 0, [1, 'b'], [2, 'a']),
    ],
    ['a token does not grow', 'in real time', acquires('a', 0, 1), acquires('b', 200, 1)],
    [
      'a token is too low',
      wrongToken('b', '2 or higher', 1),
      acquires('a', 0, 1),
      acquires('b', 200, 1),
    ],
    [
      'a watcher saw a revision that differs from the token',
      wrongToken('a', 1, 2),
      acquires('a', 0, 2),
      watch('x', 5, 0, [1, 'a']),
    ],
    [
      'a program gets a token that the store did not issue',
      wrongToken('a', 1, 2),
      acquires('a', 0, 1),
      receivesToken('a', 0, 2),
    ],
    [
      'a wrong token is reported at the lock call of the program',
      'a lock "k"\n  ✗ the fencing token',
      acquires('a', 0, 1),
      receivesToken('a', 0, 2),
    ],
    [
      'a program relies on a token that it was not given',
      `a isHeld of lock "k" with token 0\n  ✗ the fencing token`,
      acquires('a', 0, 1),
      isHeld('a', 5, 0),
    ],
    [
      'two clients believe that they hold the lock',
      'a lock is held',
      acquires('a', 0, 1),
      acquires('b', 100, 3),
      isHeld('a', 102, 1),
    ],
  ])('violation: %s', (_, message, ...lines) => {
    expect(violationMessage(new StoreCalls(1), lines)).toContain(message);
  });
});

describe('whether a reply observes the state', () => {
  const set = { type: 'set', key: 'k', value: '1' } as const;
  const get = { type: 'get', key: 'k' } as const;
  const expire = { type: 'expire', key: 'k', ttl: 5 } as const;
  const stored = { type: 'stored' } as const;
  const transaction = {
    type: 'transaction',
    conditions: [],
    operations: [set, expire],
    otherwise: [],
  } as const;
  const committed = { type: 'committed', holds: true, replies: [stored, stored] } as const;
  const batch = { type: 'batch', watched: [], requests: [set] } as const;
  const batched = { type: 'batched', holds: true, replies: [stored] } as const;

  test.each<[boolean, store.StoreRequest, store.StoreReply | undefined]>([
    [false, set, stored],
    [false, { ...set, type: 'replace' }, stored],
    [false, transaction, committed],
    [false, batch, batched],
    [false, get, undefined],
    [false, get, { type: 'denied' }],
    [true, get, { type: 'notFound' }],
    [true, set, { type: 'full' }],
    [true, expire, stored],
    [true, { ...transaction, conditions: [{ type: 'missing', key: 'k' }] }, committed],
    [true, { ...batch, watched: [{ type: 'unchanged', key: 'k', since: 0 }] }, batched],
    [
      true,
      { type: 'changes', prefix: '', since: 0 },
      { type: 'changed', revision: 0, changes: [] },
    ],
  ])('is %s for %j with %j', (expected, request, reply) => {
    const model = new StoreCalls();
    model.read(store.encodeRequest(request), reply && store.encodeReply(reply));
    expect(model.hasObservation).toBe(expected);
  });
});
