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

/** For each property, calls that violate it if `bad` is true, and no property otherwise. */
const EXAMPLES = {
  'one holder at a time': (bad) => [lock(1, 0), isHeld(bad ? 30 : 10, true), lock(2, 20)],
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
  return Object.keys(PROPERTIES).filter((name) => [...PROPERTIES[name](timeline)].length > 0);
}

const exampleOf = (name) => Object.entries(EXAMPLES).find(([part]) => name.includes(part))[1];

test.for(Object.keys(PROPERTIES))('tells a violation from a near miss: %s', (name) => {
  expect(violatedBy(exampleOf(name)(true))).toEqual([name]);
  expect(violatedBy(exampleOf(name)(false))).toEqual([]);
});

test.for(Object.keys(TIMELINESS))(
  "a server's pause is an excuse, and its wall clock is none: %s",
  (name) => {
    const after = (kind) =>
      violatedBy(exampleOf(name)(true), [{ kind, program: 'server1', at: 0 }]);
    expect([after('pause'), after('jump')]).toEqual([[], [name]]);
  },
);
