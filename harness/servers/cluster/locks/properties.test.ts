import { expect, test } from 'vitest';
import { DENIED, FORGOTTEN, IDLE_PREFIX, OUTAGE_MS, SMALL_CHANGES_BYTES } from './calls.ts';
import { RESILIENCE, SAFETY, TIMELINESS } from './properties.ts';
import { Timeline } from './timeline.ts';

const call = (op, key, start, rest = {}) => ({
  client: 'client1',
  op,
  key,
  start,
  end: start + 5,
  isAnswered: true,
  ...rest,
});
const lock = (id, start, rest = {}) =>
  call('lock', 'lock/1', start, { id, reply: id, value: `v${id}`, ttl: 400, ...rest });
const isHeld = (start, reply) => call('isHeld', 'lock/1', start, { id: 1, reply });
const grant = (access) => call('grant', 'a/', 0, { client: 'admin', user: 'client1', access });
const SET = call('set', 'a/1', 100, { client: 'client2', value: 'v', ttl: 50 });
const see = (start) => call('see', 'a/1', start, { id: 1, value: 'v' });
const look = (start, revision, entries, caughtUpTo?) =>
  call('look', 'a/', start, { id: 1, state: { revision, entries, caughtUpTo } });

/** A lock is taken and expires, with a write of its holder before and after. Then a transaction sets two keys. */
const CHANGES = [
  ['set', 'lock/1'],
  ['set', 'lock/1.data', 'early'],
  ['expired', 'lock/1'],
  ['set', 'lock/1.data', 'late'],
  ['set', 'a/1', 'v'],
  ['set', 'a/2', 'v', true],
];
const BOTH = [
  ['a/1', 'v', 5],
  ['a/2', 'v', 6],
];

/** For each property, calls that violate it if `bad` is true, and no property otherwise. */
const EXAMPLES = {
  'one holder at a time': (bad) => [lock(1, 0), isHeld(bad ? 30 : 10, true), lock(2, 20)],
  'only while the lock is held': (bad) => [
    lock(1, 0),
    call('fence', 'lock/1', 10, { id: 1, value: bad ? 'late' : 'early' }),
  ],
  'only states': (bad) => [look(0, 6, bad ? BOTH.slice(0, 1) : BOTH)],
  'never goes back': (bad) => [look(0, 6, BOTH), bad ? look(10, 4, []) : look(10, 6, BOTH)],
  'has caught up': (bad) => [look(0, 1, [], bad ? 5 : 4)],
  'all changes of a request': (bad) => [
    call('commit', 'a/', 0, { commit: { revision: 6, changes: bad ? [6] : [5, 6] } }),
  ],
  'the value of the holder': (bad) => [
    lock(1, 0),
    call('holder', 'lock/1', 10, { reply: bad ? undefined : 'v1' }),
    isHeld(20, true),
  ],
  'succeeds only if': (bad) => [grant('read'), call('set', 'a/1', bad ? 10 : 3)],
  'is denied only if': (bad) => [
    grant(bad ? 'read' : 'none'),
    call('get', 'a/1', 10, { reply: DENIED }),
  ],
  'sees no value': (bad) => [grant(bad ? 'none' : 'read'), SET, see(110)],
  'a watch fails only if': (bad) => [
    call('watch', bad ? IDLE_PREFIX : 'a/', 0, { reply: FORGOTTEN }),
  ],
  'is answered promptly': (bad) => [call('get', 'a/1', 0, { end: bad ? 200 : 20 })],
  'sees a write promptly': (bad) => [
    call('watch', 'a/', 0, { id: 1, end: 900 }),
    SET,
    see(bad ? 300 : 110),
  ],
  'expires promptly': (bad) => [SET, call('get', 'a/1', bad ? 300 : 160, { reply: 'v' })],
  'deadline has passed': (bad) => [
    SET,
    call('expireAt', 'a/1', 110, { ttl: 1, reply: true }),
    call('get', 'a/1', bad ? 115 : 112, { reply: 'v' }),
  ],
  decreases: (bad) => [{ ...SET, ttl: 900 }, call('ttl', 'a/1', 600, { reply: bad ? 800 : 400 })],
  'order of arrival': (bad) => [
    lock(1, 0, { end: 300, reply: undefined }),
    lock(2, bad ? 200 : 20),
  ],
  'few packets': (bad) => [call('watch', 'a/', 0, { client: bad ? 'busy' : 'client1' })],
  'signal is aborted': (bad) => [call('watch', 'a/', 0, { timeout: 30, end: bad ? 300 : 30 })],
  'one server is cut off': (bad) => [call('get', 'a/1', 2_000, { end: bad ? 12_000 : 4_000 })],
  'keeps its lock': (bad) => [lock(1, 0), isHeld(10, !bad)],
  'gets the lock promptly': (bad) => [
    lock(1, 0),
    lock(2, 10, { end: bad ? 300 : 110 }),
    call('release', 'lock/1', 100, { id: 1 }),
  ],
};

const PROPERTIES = { ...SAFETY, ...TIMELINESS, ...RESILIENCE };

function violatedBy(
  calls,
  faults = [{ kind: 'partition', program: 'server1', at: 1_000, for: OUTAGE_MS }],
) {
  const scenario = {
    latency: 1,
    setup: { relayed: [], limits: { changesBytes: SMALL_CHANGES_BYTES } },
  };
  const timeline = Object.assign(new Timeline(scenario, true), {
    calls,
    faults,
    now: Math.max(900, ...calls.map(({ end }) => end)),
    packets: new Map([['busy', 500]]),
  });
  for (const [index, [type, key, value, isLater]] of CHANGES.entries())
    timeline.log.add({
      type: 'executed',
      change: { revision: index + 1, type, key },
      value,
      isLater,
    });
  return Object.keys(PROPERTIES).filter((name) => [...PROPERTIES[name](timeline)].length > 0);
}

const exampleOf = (name) => Object.entries(EXAMPLES).find(([part]) => name.includes(part))[1];

test.for(Object.keys(PROPERTIES))('tells a violation from a near miss: %s', (name) => {
  expect(violatedBy(exampleOf(name)(true))).toEqual([name]);
  expect(violatedBy(exampleOf(name)(false))).toEqual([]);
});

test.for([
  ['half of a transaction at its own revision', look(0, 5, BOTH.slice(0, 1))],
  ['a later state than its revision', look(0, 4, BOTH)],
  ['a wrong value', look(0, 6, BOTH.with(1, ['a/2', 'w', 6]))],
  ['a wrong revision', look(0, 6, BOTH.with(1, ['a/2', 'v', 5]))],
])('a cache must not show %s', ([, shown]) => {
  expect(violatedBy([shown])).toEqual(['a cache shows only states that the store has had']);
});

test.for(Object.keys(TIMELINESS))(
  "a server's pause is an excuse, and its wall clock only for deadlines: %s",
  (name) => {
    const after = (kind) =>
      violatedBy(exampleOf(name)(true), [{ kind, program: 'server1', at: 0 }]);
    expect([after('pause'), after('jump')]).toEqual([[], name.includes('deadline') ? [] : [name]]);
  },
);
