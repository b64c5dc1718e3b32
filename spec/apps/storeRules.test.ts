import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ENTRY_BYTES } from './keyValue.ts';
import { storeWithLimits } from './store.ts';
import {
  decodeManagementReply,
  decodeReply,
  encodeManagement,
  encodeRequest,
  LATEST_VERSION,
  MANAGEMENT,
  MAX_TTL,
} from './storeMessages.ts';
import { accessTo, isAllowed } from './storeUsers.ts';

const LIMITS = {
  keys: 9,
  keyBytes: 9,
  valueBytes: 9,
  repliesBytes: 99,
  rangeEntries: 9,
  rangeBytes: 999,
};

/** Creates a store, and returns a function that executes a request on it and returns the reply. */
function createStore(limits = {}, version = 2) {
  const store = storeWithLimits({ ...LIMITS, ...limits });
  let state = store.initial;
  const request = (type, fields = {}) => {
    const isManagement = type in MANAGEMENT;
    const handled = store.handle(
      state,
      (isManagement ? encodeManagement : encodeRequest)({ type, ...fields }),
    );
    // Every state must survive serialization.
    state = store.deserialize(store.serialize(handled.state));
    return (isManagement ? decodeManagementReply : decodeReply)(handled.reply);
  };
  request('upgrade', { version });
  return request;
}

const K = { key: 'k' };
const SET = { ...K, value: '1' };

test('new requests are invalid until the upgrade, also inside old ones', () => {
  const request = createStore({}, 1);
  request('set', SET);
  const nested = { conditions: [], operations: [], otherwise: [{ type: 'persist', ...K }] };
  const replies = () => [
    request('status'),
    request('transaction', nested),
    request('users', { name: '' }),
  ];
  expect(replies().map(({ type }) => type)).toEqual(['invalid', 'invalid', 'invalid']);
  expect(request('upgrade', { version: LATEST_VERSION + 1 }).type).toBe('invalid');
  expect(request('upgrade', { version: 2 }).type).toBe('stored');
  expect(replies()).toMatchObject([{ revision: 0, keys: 1 }, { type: 'committed' }, { users: [] }]);
  expect(request('upgrade', { version: 1 }).type).toBe('invalid');
});

describe('a time to live', () => {
  const storeWithTtl = (limits) => {
    const request = createStore(limits);
    request('set', SET);
    request('expire', { ...K, ttl: 10 });
    return request;
  };

  test('starts with the first tick that has seen it, and expires after its last millisecond', () => {
    const request = storeWithTtl();
    const ttlAfterTick = (from, to, seen) =>
      request('tick', { from, to, seen }) && request('ttl', K).number;
    expect(ttlAfterTick(0, 500, 0)).toBe(10n);
    expect(ttlAfterTick(500, 600, 1)).toBe(10n);
    expect(ttlAfterTick(600, 610, 1)).toBe(0n);
    expect(ttlAfterTick(610, 611, 1)).toBe(undefined);
    expect(request('changes', { prefix: '', since: 1 }).changes).toEqual([
      { type: 'expired', revision: 2, ...K },
    ]);
  });

  test.for([
    { from: 0, to: 99, seen: 1 },
    { from: 5, to: 5, seen: 1 },
    { from: 5, to: 99, seen: 2 },
    { from: 5, to: Number.MAX_SAFE_INTEGER, seen: 1 },
  ])('is not affected by the stale tick %j', (tick) => {
    const request = storeWithTtl();
    request('tick', { from: 0, to: 5, seen: 1 });
    expect([request('tick', tick).type, request('ttl', K).number]).toEqual(['stale', 10n]);
  });

  test.for([
    ['set', SET, -1n],
    ['persist', K, -1n],
    ['replace', SET, 10n],
    ['append', SET, 10n],
    ['add', { ...K, amount: 1n }, 10n],
    ['expire', { ...K, ttl: 0 }, 10n],
    ['expire', { ...K, ttl: MAX_TTL + 1 }, 10n],
    ['expire', { ...K, ttl: 7 }, 7n],
  ])('after %s %o is %s', ([type, fields, ttl]) => {
    const request = storeWithTtl();
    request(type, fields);
    expect(request('ttl', K).number).toBe(ttl);
  });

  test('counts against the budget', () => {
    expect(storeWithTtl({ stateBytes: 2 * ENTRY_BYTES })('ttl', K).number).toBe(-1n);
  });

  test('expires for a limited number of keys per tick, earliest first', () => {
    const request = storeWithTtl({ expiredAtOnce: 1 });
    request('set', { key: 'z', value: '' });
    request('expire', { key: 'z', ttl: 5 });
    request('tick', { from: 0, to: 1, seen: 2 });
    request('tick', { from: 1, to: 99, seen: 2 });
    expect([request('get', K).type, request('get', { key: 'z' }).type]).toEqual([
      'found',
      'notFound',
    ]);
  });
});

describe('changes', () => {
  const storeWithChanges = (limits) => {
    const request = createStore(limits);
    for (const key of ['a', 'b', 'ab']) request('set', { key, value: key });
    request('delete', { key: 'a' });
    return request;
  };
  const read = (request, prefix, since) => {
    const { type, revision, changes = [] } = request('changes', { prefix, since });
    return [type, revision, ...changes.map((each) => `${each.revision} ${each.type} ${each.key}`)];
  };

  test('are read by prefix, in pages, and without long values', () => {
    const request = storeWithChanges({ rangeEntries: 2, changedValueBytes: 1 });
    expect(read(request, 'a', 0)).toEqual(['changed', 3, '1 set a', '3 setLong ab']);
    expect(read(request, 'a', 3)).toEqual(['changed', 4, '4 deleted a']);
    expect(read(request, 'c', 1)).toEqual(['changed', 4]);
    expect(read(request, '', 7)).toEqual(['changed', 7]);
  });

  test('are reported as forgotten once they exceed the budget', () => {
    const request = storeWithChanges({ changesBytes: 3 * ENTRY_BYTES });
    expect(read(request, 'b', 1)).toEqual(['forgotten', 2]);
    expect(read(request, 'b', 2)).toEqual(['changed', 4]);
  });

  test('abort a batch if they touch a watched key or are forgotten', () => {
    const request = storeWithChanges({ changesBytes: 3 * ENTRY_BYTES });
    const holds = (key, since) =>
      request('batch', { watched: [{ type: 'unchanged', key, since }], requests: [] }).holds;
    expect([holds('ab', 2), holds('ab', 3), holds('c', 2), holds('c', 1)]).toEqual([
      false,
      true,
      true,
      false,
    ]);
  });

  test('are not recorded for an aborted transaction, and the batch continues', () => {
    const operations = [
      { type: 'set', ...SET },
      { type: 'add', key: 'b', amount: 1n },
    ];
    const requests = [
      { type: 'transaction', conditions: [], operations, otherwise: [] },
      { type: 'status' },
    ];
    expect(storeWithChanges()('batch', { watched: [], requests }).replies).toMatchObject([
      { type: 'aborted' },
      { revision: 4 },
    ]);
  });
});

describe('a revision bump', () => {
  const storeOf = (version) => createStore({}, version);
  const bump = (request, backup, revision) => request('bumpRevision', { backup, revision }).type;

  test('forgets all changes, and keeps the values', () => {
    const request = storeOf(3);
    request('set', SET);
    expect(bump(request, 'monday', 100)).toBe('stored');
    request('set', { key: 'other', value: '' });
    const watched = [{ type: 'unchanged', ...K, since: 99 }];
    expect([
      request('changes', { prefix: '', since: 99 }),
      request('changes', { prefix: '', since: 100 }),
      request('batch', { watched, requests: [] }),
      request('get', K),
    ]).toMatchObject([
      { type: 'forgotten', revision: 100 },
      { changes: [{ revision: 101, key: 'other' }] },
      { holds: false },
      { value: '1' },
    ]);
  });

  test('needs version 3, happens once per backup, and never lowers the revision', () => {
    expect(bump(storeOf(2), 'monday', 100)).toBe('invalid');
    const request = storeOf(3);
    expect([
      bump(request, 'monday', 100),
      bump(request, 'monday', 200),
      bump(request, 'tuesday', 100),
      bump(request, 'tuesday', 101),
    ]).toEqual(['stored', 'stale', 'stale', 'stored']);
  });
});

describe('a user', () => {
  const ANN = { type: 'user', name: 'ann', key: 'A', password: '', rights: [] };

  test('has the access of the longest matching prefix, until it is removed', () => {
    const request = createStore();
    request('addUser', { user: ANN });
    const grant = (type, prefix) => request('grant', { name: 'ann', rights: [{ type, prefix }] });
    const isPermitted = (inner) => request('as', { user: 'A', request: inner }).type !== 'denied';
    const rights = () => [isPermitted({ type: 'get', ...K }), isPermitted({ type: 'set', ...SET })];
    expect(rights()).toEqual([false, false]);
    expect(grant('write', '') && rights()).toEqual([true, true]);
    expect(grant('none', 'k') && rights()).toEqual([false, false]);
    expect(grant('read', 'k') && rights()).toEqual([true, false]);
    const otherwise = [{ type: 'delete', ...K }];
    const transaction = { type: 'transaction', conditions: [], operations: [], otherwise };
    expect(isPermitted({ type: 'batch', watched: [], requests: [transaction] })).toBe(false);
    expect(request('revoke', { name: 'ann', prefix: 'k' }) && rights()).toEqual([true, true]);
    expect(request('removeUser', { name: 'ann' }) && rights()).toEqual([false, false]);
  });

  test('cannot observe an inaccessible key through a condition or a watch', () => {
    const restricted = {
      ...ANN,
      rights: [
        { type: 'none', prefix: 'k' },
        { type: 'read', prefix: '' },
      ],
    };
    const requests = [
      {
        type: 'transaction',
        conditions: [{ type: 'exists', ...K }],
        operations: [],
        otherwise: [],
      },
      { type: 'batch', watched: [{ type: 'unchanged', ...K, since: 0 }], requests: [] },
      { type: 'changes', prefix: '', since: 0 },
    ];
    expect(requests.filter((request) => isAllowed(restricted, request))).toEqual([]);
  });

  test('may list a range exactly if it may read all keys in it', async () => {
    const letters = ['\0', 'a', 'b', 'c', '\xff'];
    const extend = (keys) => ['', ...keys.flatMap((key) => letters.map((letter) => key + letter))];
    const keys = extend(extend(extend([''])));
    const key = fc.string({ unit: fc.constantFrom('a', 'b', '\xff'), maxLength: 2 });
    const rights = fc.uniqueArray(
      fc.record({ type: fc.constantFrom('none', 'read'), prefix: key }),
      { selector: ({ prefix }) => prefix },
    );
    await fc.assert(
      fc.property(rights, key, key, (userRights, from, to) => {
        fc.pre(to === '' || from < to);
        const user = { ...ANN, rights: userRights };
        const inRange = keys.filter((each) => from <= each && (to === '' || each < to));
        expect(isAllowed(user, { type: 'range', from, to })).toBe(
          inRange.every((each) => accessTo(user, each) !== 'none'),
        );
      }),
      { numRuns: 500 },
    );
  });

  test('in a restored backup gets the key from the new service file, but no new rights', () => {
    const request = createStore();
    request('enrol', { service: 'lost', users: [ANN] });
    request('enrol', {
      service: 'new',
      users: [{ ...ANN, key: 'B', rights: [{ type: 'write', prefix: '' }] }],
    });
    expect(request('users', { name: '' }).users).toEqual([{ ...ANN, key: 'B' }]);
  });

  test('from the service file is not enrolled again after removal', () => {
    const request = createStore();
    request('enrol', { service: 's', users: [ANN] });
    expect(request('addUser', { user: { ...ANN, key: 'B' } }).type).toBe('taken');
    request('removeUser', { name: 'ann' });
    request('enrol', { service: 's', users: [ANN] });
    expect(request('users', { name: '' }).users).toEqual([]);
  });
});

describe('the revision of a key', () => {
  const stamp = (request) => request('revisionOf', K);
  const setIf = (request, revision) =>
    request('transaction', {
      conditions: [{ type: 'revision', ...K, revision }],
      operations: [{ type: 'set', ...SET }],
      otherwise: [],
    }).holds;

  test('is that of its last change, even if the value returns', () => {
    const request = createStore({}, 6);
    request('set', SET);
    request('set', { key: 'other', value: '' });
    expect(request('read', K)).toEqual({ type: 'entry', value: '1', revision: 1 });
    request('delete', K);
    expect([setIf(request, 1), setIf(request, 0)]).toEqual([false, false]);
    request('set', SET);
    expect([setIf(request, 1), setIf(request, 4), setIf(request, 4)]).toEqual([false, true, false]);
  });

  test('is that of the upgrade for older keys', () => {
    const request = createStore({}, 5);
    request('set', SET);
    request('set', { key: 'other', value: '' });
    expect(stamp(request).type).toBe('invalid');
    request('upgrade', { version: 6 });
    request('set', { key: 'other', value: '' });
    expect([stamp(request).revision, setIf(request, 1), setIf(request, 2)]).toEqual([
      2,
      false,
      true,
    ]);
  });

  test('stays when its time to live is changed, which a batch can still notice', () => {
    const request = createStore({}, 6);
    const expire = { type: 'expire', ...K, ttl: 10 };
    const operations = [{ type: 'set', ...SET }, expire];
    request('transaction', { conditions: [], operations, otherwise: [] });
    expect(stamp(request)).toMatchObject({ revision: 1, timerChanges: 0 });
    request('persist', K);
    const watched = [{ ...stamp(request), type: 'untouched', ...K }];
    const isUntouched = () => request('batch', { watched, requests: [] }).holds;
    request('persist', K);
    expect(isUntouched()).toBe(true);
    request('expire', expire);
    request('persist', K);
    expect([isUntouched(), stamp(request).revision]).toEqual([false, 1]);
  });
});

describe('a commit', () => {
  const set = (key) => ({ type: 'set', key, value: '' });
  const commits = (request, since, selection = {}) => {
    const reply = request('commits', { prefix: '', isKey: false, since, ...selection });
    return (
      reply.commits?.map(
        ({ first, last, changes }) => `${first}-${last}: ${changes.map(({ key }) => key)}`,
      ) ?? reply
    );
  };

  test('has the changes of one request, and of the handovers that it causes', () => {
    const request = createStore({}, 6);
    request('batch', { watched: [], requests: [set('a'), set('ab')] });
    request('enqueue', { key: 'a', value: 'waiter', ttl: 9 });
    const requests = [{ type: 'deletePrefix', prefix: 'a' }, set('b')].map(encodeRequest);
    request('each', { readOnly: false, maxReplyBytes: 99, requests });
    expect(commits(request, 0)).toEqual(['1-2: a,ab', '3-5: a,ab,a', '6-6: b']);
    expect(commits(request, 3, { prefix: 'a', isKey: true })).toEqual(['3-5: a']);
  });

  test('is unknown before the upgrade, and has no first revision once that is forgotten', () => {
    const request = createStore({ changesBytes: 2 * ENTRY_BYTES + 2 }, 5);
    request('set', SET);
    request('upgrade', { version: 6 });
    expect(commits(request, 0)).toEqual({ type: 'forgotten', revision: 1 });
    request('batch', { watched: [], requests: [...'abc'].map(set) });
    expect(commits(request, 2)).toEqual(['0-4: b,c']);
  });
});

test('deleting a prefix needs the right to write all of it, and is undone with its transaction', () => {
  const request = createStore({}, 6);
  for (const key of ['a', 'ab', 'b']) request('set', { key, value: 'x' });
  const deletion = { type: 'deletePrefix', prefix: 'a' };
  const operations = [deletion, { type: 'add', key: 'b', amount: 1n }];
  expect(request('transaction', { conditions: [], operations, otherwise: [] }).type).toBe(
    'aborted',
  );
  expect([request('deletePrefix', deletion).number, request('status').keys]).toEqual([2n, 1]);
  const rights = [
    { type: 'write', prefix: 'a' },
    { type: 'read', prefix: 'abc' },
  ];
  expect(
    ['a', 'ab', 'ac', ''].map((prefix) => isAllowed({ rights }, { ...deletion, prefix })),
  ).toEqual([false, false, true, false]);
});

test('a key with a deadline expires by the wall clock, however little time the store has counted', () => {
  const request = createStore({}, 6);
  request('set', SET);
  request('expireAt', { ...K, ttl: 100, deadline: 1_100 });
  const ttlAt = (to, wall) =>
    request('wallTick', { from: to - 1, to, seen: 1, wall }) && request('ttl', K).number;
  expect([ttlAt(1, 1_000), ttlAt(2, 1_090), ttlAt(3, 1_100), ttlAt(4, 1_101)]).toEqual([
    100n,
    10n,
    0n,
    undefined,
  ]);
  request('set', SET);
  request('expireAt', { ...K, ttl: 100, deadline: 1_200 });
  request('expire', { ...K, ttl: 50 });
  expect(ttlAt(5, 9_999)).toBe(50n);
});

test('of the keys that a tick has left, a server can have some expired first', () => {
  const request = createStore({ expiredAtOnce: 1 }, 6);
  const keys = [...'abcd'];
  for (const key of keys) {
    request('set', { ...SET, key });
    request('expireAt', { key, ttl: 100, deadline: key === 'd' ? 10 : 9 });
  }
  request('wallTick', { from: 0, to: 1, seen: 0, wall: 10 });
  request('expireOverdue', { keys: [...'accd'] });
  expect(keys.filter((key) => request('get', { key }).type === 'found')).toEqual(['b', 'd']);
  expect(request('status', {}).revision).toBe(keys.length + 2);
});

test('a part of a later version counts by its length, like any that is malformed', () => {
  const requests = Array(2).fill(encodeRequest({ type: 'read', ...K }));
  const repliesAt = (version) =>
    createStore({ eachWork: 8 }, version)('each', { readOnly: true, maxReplyBytes: 99, requests })
      .replies;
  expect([repliesAt(5).length, repliesAt(6).length]).toEqual([1, 2]);
});
