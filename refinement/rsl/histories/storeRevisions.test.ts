import { describe, expect, test } from 'vitest';
import { observedHistory } from '../../../harness/dev/testing/checkers/histories.ts';
import { check, violationMessage } from '../../../harness/dev/testing/checkers/knownHistories.ts';
import { storeRequests } from '../../../harness/services/apps/storeRequests.ts';
import { Random } from '../../../harness/simulator/random.ts';
import { LIMITS, storeWithLimits } from '../../../spec/apps/store.ts';
import * as messages from '../../../spec/apps/storeMessages.ts';
import { checkHistory } from '../../framework/linearizability.ts';
import { StoreCalls } from './store.ts';

const { decodeRequest, encodeManagement, encodeReply, encodeRequest, LATEST_VERSION } = messages;

/** A call from `time` to `until`. Without a reply, its outcome is unknown. */
const call = (time, request, reply?, until = time + 1) => [
  `c${time}`,
  time,
  until,
  encodeRequest(request),
  reply && encodeReply(reply),
];
const STORED = { type: 'stored' };
const committed = (holds, ...replies) => ({ type: 'committed', holds, replies });
const transaction = (conditions, ...operations) => ({
  type: 'transaction',
  conditions,
  operations,
  otherwise: [],
});
const setting = (key, value) => ({ type: 'set', key, value });
const set = (time, key, value) => call(time, setting(key, value), STORED);
const setBoth = (time, value) =>
  call(
    time,
    transaction([], setting('a', value), setting('b', value)),
    committed(true, STORED, STORED),
  );
const read = (time, key, value, revision) =>
  call(time, { type: 'read', key }, { type: 'entry', value, revision });
const missing = (time, key) => call(time, { type: 'read', key }, { type: 'notFound' });
const stamp = (time, revision, timerChanges) =>
  call(time, { type: 'revisionOf', key: 'a' }, { type: 'stamp', revision, timerChanges });
const setIf = (revision, value) =>
  transaction([{ type: 'revision', key: 'a', revision }], setting('a', value));
const swap = (time, revision, value, until?) =>
  call(time, setIf(revision, value), committed(true, STORED), until);
const EXPIRE = { type: 'expire', key: 'a', ttl: 1_000 };
const untouched = (time, revision, timerChanges, ...requests) =>
  call(
    time,
    { type: 'batch', watched: [{ type: 'untouched', key: 'a', revision, timerChanges }], requests },
    { type: 'batched', holds: true, replies: requests.map(() => STORED) },
  );
const deleteAll = (time, number?) =>
  call(time, { type: 'deletePrefix', prefix: '' }, number && { type: 'number', number });
const status = (time, revision) =>
  call(time, { type: 'status' }, { type: 'status', revision, keys: 0, expiring: 0 });
const list = (time, ...entries) =>
  call(
    time,
    { type: 'readRange', from: '', to: '', limit: 9, keysOnly: false },
    {
      type: 'readEntries',
      more: false,
      entries: entries.map(([key, value, revision]) => ({ type: 'entry', key, value, revision })),
    },
  );

/** A change is its revision, its key, and its value unless it is a deletion. */
const commit = (first, last, ...changes) => ({
  type: 'commit',
  first,
  last,
  changes: changes.map(([revision, key, value]) =>
    value ? { ...setting(key, value), revision } : { type: 'deleted', revision, key },
  ),
});
const watch = (time, { prefix = '', isKey = false, since = 0, revision }, ...commits) =>
  call(time, { type: 'commits', prefix, isKey, since }, { type: 'commits', revision, commits });

/** The watch shows that the store has revisions of keys, so the key is not older data. */
const FIRST = [watch(-5, { revision: 0 }), set(0, 'a', '1')];

test.each([
  [
    'keys of older data have the same revision',
    setBoth(0, '1'),
    list(5, ['a', '1', 2], ['b', '1', 2]),
  ],
  [
    "an older key has the revision of another key's change",
    ...[set(0, 'a', '1'), set(2, 'b', '2'), read(4, 'a', '1', 2)],
    call(
      6,
      { type: 'changes', prefix: 'b', since: 0 },
      { type: 'changed', revision: 2, changes: commit(2, 2, [2, 'b', '2']).changes },
    ),
  ],
  [
    'an unanswered write requires a revision',
    ...FIRST,
    call(2, setIf(1, '2')),
    read(4, 'a', '2', 2),
  ],
  ['its condition may have failed', ...FIRST, call(2, setIf(7, '2')), read(4, 'a', '1', 1)],
  ['an unanswered call deletes a prefix', setBoth(0, '1'), deleteAll(2), missing(4, 'a')],
  [
    'a key with a deadline expires at once',
    ...[
      set(0, 'a', '1'),
      call(2, { ...EXPIRE, type: 'expireAt', deadline: 9 }, STORED),
      missing(4, 'a'),
    ],
  ],
  [
    'a timer is changed meanwhile',
    ...FIRST,
    stamp(2, 1, 0),
    call(4, EXPIRE, STORED, 9),
    untouched(6, 1, 0),
  ],
  [
    'a watch of a key skips longer keys',
    ...[...FIRST, set(2, 'aa', '2'), read(4, 'aa', '2', 2)],
    watch(6, { prefix: 'a', isKey: true, revision: 2 }, commit(1, 1, [1, 'a', '1'])),
  ],
  [
    'a reply ends within a commit',
    ...[setBoth(0, '1'), watch(2, { revision: 1 }, commit(1, 2, [1, 'a', '1']))],
    watch(4, { since: 1, revision: 2 }, commit(0, 2, [2, 'b', '1'])),
  ],
])('allowed: %s', (_, ...calls) => {
  expect(check(new StoreCalls(1), calls)).toEqual({ verdict: 'linearizable' });
});

const LINEARIZABLE = 'the history is linearizable';
const LATEST = 'a key has the revision of its last change';
const UNTOUCHED = 'a key is untouched only until';

test.each([
  ['a stale value', LINEARIZABLE, set(0, 'a', '1'), set(2, 'a', '2'), read(4, 'a', '1', 1)],
  ['a stale listing', LINEARIZABLE, setBoth(0, '1'), list(2, ['a', '1', 1])],
  [
    'a revision that survives a write',
    LATEST,
    ...FIRST,
    read(2, 'a', '1', 1),
    set(4, 'a', '1'),
    read(6, 'a', '1', 1),
  ],
  ['a revision that goes back', LATEST, ...FIRST, set(0, 'a', '1'), stamp(2, 2, 0), stamp(4, 1, 0)],
  [
    'two values at a revision',
    'one value at each',
    set(0, 'a', '1'),
    set(0, 'a', '2'),
    read(0, 'a', '1', 1),
    read(0, 'a', '2', 1),
  ],
  [
    'two new keys at a revision',
    'all clients agree',
    ...FIRST,
    set(2, 'b', '2'),
    list(4, ['a', '1', 2], ['b', '2', 2]),
  ],
  [
    'a revision that disagrees with a watcher',
    'all clients agree',
    ...[...FIRST, set(2, 'b', '2'), read(4, 'b', '2', 1)],
    watch(6, { revision: 1 }, commit(1, 1, [1, 'a', '1'])),
  ],
  ['a revision that is not reached', 'in real time', ...FIRST, stamp(2, 5, 0), status(4, 1)],
  [
    'two writes that required one revision',
    'only one call',
    ...FIRST,
    swap(2, 1, '2', 9),
    swap(3, 1, '3', 9),
  ],
  [
    'a write that required an old revision',
    LATEST,
    ...FIRST,
    stamp(2, 1, 0),
    set(4, 'a', '2'),
    swap(6, 1, '3'),
  ],
  ['a revision of a missing key', LINEARIZABLE, swap(0, 0, '1')],
  [
    'a condition that should hold',
    'fails only if',
    ...FIRST,
    stamp(2, 1, 0),
    call(4, setIf(1, '2'), committed(false)),
    stamp(6, 1, 0),
  ],
  [
    'an untouched key with a new timer',
    UNTOUCHED,
    ...FIRST,
    stamp(2, 1, 0),
    call(4, EXPIRE, STORED),
    untouched(6, 1, 0),
  ],
  [
    'a count of timer changes that goes back',
    UNTOUCHED,
    ...FIRST,
    call(2, EXPIRE),
    stamp(4, 1, 1),
    stamp(6, 1, 0),
  ],
  [
    'two timers for an untouched key',
    'only one call',
    ...FIRST,
    untouched(2, 1, 0, EXPIRE),
    untouched(2, 1, 0, EXPIRE),
  ],
  [
    'a deadline that outlives its timer',
    LINEARIZABLE,
    set(0, 'a', '1'),
    call(2, { ...EXPIRE, type: 'expireAt', deadline: 9 }, STORED),
    call(4, EXPIRE, STORED),
    missing(6, 'a'),
  ],
  [
    'a key that survives its prefix',
    LINEARIZABLE,
    setBoth(0, '1'),
    deleteAll(2, 2n),
    read(4, 'b', '1', 2),
  ],
  ['a wrong count of deleted keys', LINEARIZABLE, setBoth(0, '1'), deleteAll(2, 1n)],
  [
    'an unanswered call that deletes a part',
    LINEARIZABLE,
    setBoth(0, '1'),
    deleteAll(2),
    missing(4, 'a'),
    read(6, 'b', '1', 2),
  ],
  [
    'a watcher that gets a part of a deletion',
    'every acknowledged write',
    ...[setBoth(0, '1'), status(2, 2), deleteAll(4, 2n), status(6, 3)],
    watch(8, { since: 2, revision: 3 }, commit(3, 3, [3, 'a'])),
  ],
  [
    'a split transaction',
    'all changes of its request',
    setBoth(0, '1'),
    watch(2, { prefix: 'a', revision: 2 }, commit(1, 1, [1, 'a', '1'])),
  ],
  [
    'a split deletion',
    'all changes of its request',
    ...[setBoth(0, '1'), deleteAll(2, 2n)],
    watch(4, { since: 2, revision: 4 }, commit(0, 3, [3, 'a']), commit(0, 4, [4, 'b'])),
  ],
  [
    'merged writes',
    'the changes of one request',
    ...[set(0, 'a', '1'), set(0, 'b', '2')],
    watch(2, { revision: 2 }, commit(1, 2, [1, 'a', '1'], [2, 'b', '2'])),
  ],
  [
    'watchers that disagree on a commit',
    'the revisions of a commit',
    ...[setBoth(0, '1'), setBoth(0, '1')],
    watch(2, { prefix: 'a', revision: 1 }, commit(1, 2, [1, 'a', '1'])),
    watch(2, { prefix: 'b', revision: 2 }, commit(2, 3, [2, 'b', '1'])),
  ],
  [
    'a change outside its commit',
    'within its revisions',
    set(0, 'a', '1'),
    watch(2, { revision: 1 }, commit(2, 2, [1, 'a', '1'])),
  ],
])('refused: %s', (_, message, ...calls) => {
  expect(violationMessage(new StoreCalls(1), calls)).toContain(message);
});

describe('generated histories', () => {
  const SMALL = { rangeEntries: 2, changedValueBytes: 2 };
  const ALL_TYPES = Object.keys({
    ...messages.USER_REQUESTS,
    ...messages.CONDITIONS,
    ...messages.WATCHED,
  });
  const VOCABULARY = {
    keys: ['a', 'a', 'ab', 'b'],
    values: ['1', '2', 'x', 'long'],
    lengths: [0, 1, 1, 2, 2],
    types: [...ALL_TYPES, 'tick', 'wallTick', 'expireOverdue'],
    weights: {
      set: 14,
      read: 6,
      revisionOf: 6,
      commits: 16,
      revision: 12,
      untouched: 12,
      each: 2,
      batch: 8,
      tick: 6,
    },
  };
  const CALLS = 40;

  /** The store starts at a random version, and is upgraded among the calls. `wrap` may add a bug to `handle`. */
  function verdictOf(seed, wrap = (handle) => handle) {
    const random = new Random(seed);
    const limits = random.happens(0.3) ? SMALL : {};
    const correct = storeWithLimits({ ...LIMITS, ...limits });
    const initial = { ...correct.initial, version: random.pick([1, 5, LATEST_VERSION]) };
    const application = { ...correct, initial, handle: wrap(correct.handle) };
    const upgradeAt = random.below(CALLS / 3);
    const next = storeRequests(VOCABULARY, random);
    let state = initial;
    const calls = Array.from({ length: CALLS }, (_, index) => {
      const isUpgrade = index === upgradeAt;
      const request = isUpgrade
        ? encodeManagement({ type: 'upgrade', version: LATEST_VERSION })
        : next(state);
      const fate =
        isUpgrade || random.happens(0.9) ? 'answered' : random.pick(['effective', 'lost']);
      if (fate !== 'lost') ({ state } = application.handle(state, request));
      const effectDelay = random.below(4);
      return {
        request,
        invokedAt: 2 * index - effectDelay,
        effectDelay,
        replyDelay: random.below(4),
        fate,
      };
    });
    return checkHistory(new StoreCalls(0, limits), observedHistory(application, calls));
  }

  test('of the specification are linearizable', () => {
    for (let seed = 0; seed < 150; seed++) {
      const { verdict, violation } = verdictOf(seed);
      expect([seed, violation?.message ?? verdict]).toEqual([seed, 'linearizable']);
    }
  });

  const withState = (change) => (handle) => (before, request) => {
    const { state, reply } = handle(before, request);
    return {
      state: state.version < LATEST_VERSION ? state : { ...state, ...change(state, before) },
      reply,
    };
  };
  const withStamps = (change) =>
    withState(({ revisions }, before) => {
      const stamps = [...revisions.stamps].map(([key, each]) => [
        key,
        change(each, before.revisions.stamps.get(key)),
      ]);
      return { revisions: { ...revisions, stamps: new Map(stamps) } };
    });
  const withCommits = (isLater) =>
    withState(({ changes, revisions }) => {
      const kept = [...changes.kept].map(([name, each]) => [
        name,
        { ...each, isLater: isLater && each.revision > revisions.base + 1 },
      ]);
      return { changes: { ...changes, kept: new Map(kept) } };
    });
  const withRequest = (change) => (handle) => (state, bytes) => {
    const request = decodeRequest(bytes, state.version);
    return handle(state, request ? encodeRequest(change(request, state)) : bytes);
  };
  const withoutRevision = (each) =>
    each.type === 'revision' ? { type: 'exists', key: each.key } : each;

  test.each([
    [
      'keeps the first revision of a key',
      withStamps((each, before) => before ?? each),
      /last change|one value/,
    ],
    [
      'gives a key the previous revision',
      withStamps((each, before) =>
        each === before ? each : { ...each, revision: each.revision - 1 },
      ),
      /agree/,
    ],
    ['counts no timer changes', withStamps((each) => ({ ...each, timerChanges: 0 })), /untouched/],
    ['splits commits', withCommits(false), /all changes of its request/],
    ['merges commits', withCommits(true), /one request|revisions of a commit/],
    [
      'ignores the revision in a condition',
      withRequest((request) => ({
        ...request,
        conditions: request.conditions?.map(withoutRevision),
      })),
      /last change|agree|in real time/,
    ],
    [
      'deletes a prefix in part',
      withRequest((request) =>
        request.type === 'deletePrefix' ? { ...request, prefix: `${request.prefix}a` } : request,
      ),
      /linearizable/,
    ],
  ])('of a store that %s are refused', (_, wrap, clause) => {
    const isRefused = (seed) => clause.test(verdictOf(seed, wrap).violation?.clause ?? '');
    expect(Array(1_000).keys().some(isRefused)).toBe(true);
  });
});
