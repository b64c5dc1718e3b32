// @module-tag deep
import { afterAll, describe, expect, test } from 'vitest';
import inductiveRing from '../../examples/inductiveRing.ts';
import { compile } from '../../models/compile/compile.ts';
import { openSolver } from '../smt/solver.ts';
import { proveParameterized } from './induction.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const prove = (parts: object, options = {}) =>
  proveParameterized(
    compile({
      name: 'flag',
      messages: { ping: { n: 'number' } },
      initial: () => ({ isBad: false, n: 0, seen: new Set() }),
      invariants: { 'no host is bad': ({ hosts }) => hosts.every(({ state }) => !state.isBad) },
      ...parts,
    } as never),
    {},
    { solver, ...options },
  );

/** A host becomes bad if the condition holds. It counts its steps, and remembers who has pinged it. */
const badIf = (isBad: (turn) => boolean, parts = {}) => ({
  actions: {
    check: (turn) => turn.update({ isBad: isBad(turn) }),
    call({ state, others, send, update }) {
      update({ n: state.n + 1 });
      send(others, { type: 'ping', n: state.n });
    },
  },
  on: { ping: ({ state, from, update }) => update({ seen: new Set(state.seen).add(from) }) },
  ...parts,
});

const last = (hosts: readonly string[]) =>
  hosts
    .map((name, index) => ({ name, index }))
    .reduce((best, each) => (each.index > best.index ? each : best));

test('a loop that only seems to keep the best element is not summarized', async () => {
  const isBad = ({ hosts }) => {
    let best = { index: -1, changes: 0 };
    for (const index of hosts.keys())
      if (index > best.index) best = { index, changes: best.changes + 1 };
    return best.changes > 8;
  };
  expect((await prove(badIf(isBad))).message).toContain('iterations depend on each other');
});

test.each([
  ['a name equals a string in the code', ({ me }) => me === 'a'],
  ['a name equals a longer one', ({ hosts }) => hosts.includes('nobody')],
  ['there are 100 hosts', ({ hosts }) => hosts.length === 100],
  ['a host has the index 7', ({ hosts, me }) => hosts.indexOf(me) === 7],
  ['there are 9 others', ({ others }) => others.length > 8],
  ['5 hosts were seen', ({ state }) => state.seen.size === 5],
  [
    '6 hosts were not seen',
    ({ state, hosts }) => hosts.filter((each) => !state.seen.has(each)).length === 6,
  ],
  ['a remainder is 11', ({ state, hosts }) => state.n % hosts.length === 11],
  ['4 names are lower', ({ me, hosts }) => hosts.filter((each) => each < me).length > 3],
  ['a Set has 7 names', ({ hosts }) => new Set(hosts).size === 7],
  ['the last of 8 is kept', ({ hosts }) => last(hosts).index === 7],
  ['the fifth host exists', ({ hosts, next }) => hosts[4] === next],
  [
    'one of 6 names is lower than two others',
    ({ hosts }) => hosts.length > 5 && hosts.some((a) => hosts.filter((b) => a < b).length > 1),
  ],
])('there is no proof of what is false only if %s', async (_, isBad) => {
  expect(await prove(badIf(isBad))).toMatchObject({
    cause: 'solver',
    message: expect.stringContaining('no proof of "no host is bad" for `check`'),
  });
});

test.each([
  ['a host is no host', ({ me, hosts }) => !hosts.includes(me)],
  ['a host is among the others', ({ me, others }) => others.includes(me)],
  ['more hosts were seen than exist', ({ state, hosts }) => state.seen.size > hosts.length],
  ['a loop misses the best', ({ hosts }) => last(hosts).name !== hosts.at(-1)],
  ['names repeat', ({ hosts }) => new Set(hosts).size !== hosts.length],
  [
    '`next` skips a host',
    ({ me, next, hosts }) => next !== hosts[(hosts.indexOf(me) + 1) % hosts.length],
  ],
  ['two names precede each other', ({ me, next }) => me < next && next < me],
  [
    'a Map of all hosts lacks one',
    ({ me, hosts }) => new Map(hosts.map((each) => [each, 1])).get(me) !== 1,
  ],
])('it is proved that it never happens that %s', async (_, isBad) => {
  const outcome = await prove(badIf(isBad));
  expect(outcome, outcome.message).toMatchObject({ verdict: 'proved', leastHosts: 1 });
});

function collectsFirst({ hosts }): boolean {
  const firsts = [];
  let isFirst = true;
  let highest = -1;
  for (const index of hosts.keys()) {
    if (isFirst) firsts.push(index);
    isFirst = false;
    if (index > highest) highest = index;
  }
  return firsts.length > 0;
}

function overwritesNext({ hosts }): boolean {
  const named = hosts.map((name) => ({ name }));
  const entries = named.slice(0, -1).flatMap(({ name }, index) => [
    [name, 'own'],
    [named[index + 1].name, 'next'],
  ]);
  return new Map(entries).get(named[2].name) === 'own';
}

function meetsZeroEarly({ hosts }): boolean {
  for (const each of new Set(hosts.flatMap((name) => [name, 0]))) {
    if (each === 0) return true;
    if (each === hosts[3]) return false;
  }
  return false;
}

function swapsElements({ hosts }): boolean {
  let best = { index: -1, pair: new Set([0, 1]) };
  for (const index of hosts.keys())
    if (index > best.index) best = { index, pair: new Set([...best.pair].reverse()) };
  return [...best.pair][0] === 0;
}

function swapsTwins({ hosts }): boolean {
  const [even, odd] = [{ n: 0 }, { n: 0 }];
  let best = { index: -1, twin: even };
  for (const index of hosts.keys())
    if (index > best.index) best = { index, twin: best.twin === even ? odd : even };
  return best.twin === even;
}

function swapsFields({ hosts }): boolean {
  let best: { index: number; n: number } | undefined;
  for (const index of hosts.keys()) {
    if (best === undefined) best = { index, n: 0 };
    else if (index > best.index) best = { n: 0, index };
  }
  return Object.keys(best)[0] === 'n';
}

test.each([
  ['each better element reorders a Set', swapsElements],
  ['each better element replaces an object by an equal one', swapsTwins],
  ['a better element has its fields in another order', swapsFields],
  ['a loop that finds a maximum also acts in its first iteration', collectsFirst],
  ['an iteration overwrites the entry that the one before has made', overwritesNext],
  ['a Set has names between its other elements', meetsZeroEarly],
])('there is no proof of what is false of 6 hosts because %s', async (_, holds) => {
  expect(holds({ hosts: [...'abcdef'] })).toBe(true);
  const isBad = (turn) => turn.hosts.length > 5 && holds(turn);
  expect(await prove(badIf(isBad))).toMatchObject({ verdict: 'undecided' });
});

test('a list that is made from a Set has no repeats', async () => {
  const isBad = ({ hosts }) => [...new Set(hosts.map(() => 0))].length < hosts.length - 5;
  expect(await prove(badIf(isBad))).toMatchObject({ verdict: 'undecided' });
});

test('provenance shows that a host has not seen itself, also for a fixed number', async () => {
  const system = badIf(({ state, me }) => state.seen.has(me));
  const parts = {
    ...system,
    packetInvariants: { 'no host pings itself': ({ src, dst }) => src !== dst },
  };
  expect(await prove(parts, { isBrief: true })).toMatchObject({ cause: 'solver' });
  expect(await prove(parts)).toMatchObject({ verdict: 'proved', leastHosts: 1 });
  expect(await prove(parts, { hosts: 3 })).toMatchObject({ verdict: 'proved' });
});

describe('an invariant that is derived', () => {
  /** Each number is sent on, increased by a step that may depend on the number of hosts. */
  const relay = (stepOf: (hosts: readonly string[]) => number, parts: object) => ({
    messages: { ping: { n: 'number', isBad: 'boolean' }, stop: { n: 'number' } },
    actions: {
      call: ({ me, send }) => send(me, { type: 'ping', n: 0, isBad: false }),
      halt: ({ me, send }) => send(me, { type: 'stop', n: 0 }),
    },
    on: {
      ping({ me, hosts, message: { n }, send }) {
        send(me, { type: 'ping', n: n + stepOf(hosts), isBad: hosts.length > 9 });
      },
      stop() {},
    },
    ...parts,
  });
  const isGood = ({ msg }) => msg.type !== 'ping' || !msg.isBad;

  test('does not follow from another that follows from it', async () => {
    const packetInvariants = { one: isGood, another: (packet) => isGood(packet) };
    const { message } = await prove(relay(() => 1, { packetInvariants }));
    expect(message).toContain('no proof of "another" for `ping`');
  });

  test.each([
    ['rises', () => 1],
    ['stays', () => 0],
    ['falls', (hosts) => (hosts.length > 9 ? -1 : 0)],
  ])('does not follow from itself if the measure %s', async (_, stepOf) => {
    const later = (a, b) => b.msg.type !== 'stop' || a.msg.n < b.msg.n - 5 || isGood(a);
    const greater = (a, b) => a.msg.n < b.msg.n || isGood(a);
    for (const holds of [later, greater])
      expect((await prove(relay(stepOf, { pairInvariants: { holds } }))).message).toContain(
        'no proof of "holds"',
      );
  });

  test('must still hold of the packets of strangers', async () => {
    const packetInvariants = { small: ({ msg }) => msg.type !== 'stop' || msg.n !== 123_456 };
    const parts = { packetInvariants, strangers: true, on: { ping() {}, stop() {} } };
    expect((await prove(relay(() => 1, parts))).message).toContain('no proof of "small"');
  });
});

test('a proof begins at the number of hosts that the code needs', async () => {
  const call = ({ others, choose, send }) => send(choose(others), { type: 'ping', n: 0 });
  expect(await prove({ actions: { call }, on: { ping: () => {} } })).toMatchObject({
    leastHosts: 2,
  });
});

test('a quorum that is valid only for few hosts is found to throw', async () => {
  const actions = {
    call: ({ hosts, send }) => send(hosts, { type: 'ping', n: 0 }),
    count: ({ hosts, quorum }) => void quorum(hosts.length < 9 ? 1 : 0, { type: 'ping' }),
  };
  expect((await prove({ actions, collects: ['ping'] })).message).toContain(
    '"no function throws" for `count`',
  );
});

test('a number that doubles from 1,000 on overflows', async () => {
  const grow = ({ state: { n }, update }) => update({ n: n < 1_000 ? n + 1 : 2 * n });
  expect(await prove({ actions: { grow } })).toMatchObject({ cause: 'overflow' });
});

test('a misspelt field is no proof', async () => {
  const invariants = { typo: ({ hosts }) => hosts.every(({ state }) => !state.isBadd) };
  expect(await prove(badIf(() => true, { invariants }))).toMatchObject({ cause: 'vacuous' });
});

test('a number of hosts without an initial state is not proved', async () => {
  const withIds = (optionsOf) =>
    badIf(() => false, {
      hosts: 3,
      initial: ({ hosts, choose }) => ({
        isBad: false,
        n: choose(optionsOf(hosts)),
        seen: new Set(),
      }),
      initially: ({ hosts }) =>
        hosts.every((a) => hosts.every((b) => a === b || a.state.n !== b.state.n)),
    });
  expect(await prove(withIds(() => [1, 2, 3, 4, 5]))).toMatchObject({
    cause: 'vacuous',
    message: '`initially` allows no state of 6 hosts.',
  });
  expect(await prove(withIds((hosts) => [...hosts.keys()]))).toMatchObject({ leastHosts: 1 });
});

test('a change of captured data is noticed', async () => {
  const limits = [1];
  const sometimes = { changes: () => limits.push(2) > 0 };
  const { message } = await prove(badIf(() => limits.length > 1, { sometimes }));
  expect(message).toContain('changing the captured value `limits`');
});

test('a network that depends on the number of hosts is refused', async () => {
  const network = ({ hosts }) => (hosts.length > 9 ? 'lossy' : 'reliable');
  expect((await prove(badIf(() => false, { network }))).message).toContain(
    '`network` that depends',
  );
});

test.each([
  ['in order', 'proved'],
  ['reliable', 'undecided'],
])('numbers arrive in order only on a network that is so: %s', async (network, verdict) => {
  const outcome = await prove(
    {
      network,
      initial: () => ({ isBad: false, n: 0, last: -1 }),
      actions: {
        call({ state, me, hosts, others, send, update }) {
          if (me !== hosts[0]) return;
          update({ n: state.n + 1 });
          send(others, { type: 'ping', n: state.n });
        },
      },
      on: {
        ping: ({ state, message, update }) =>
          update({ last: message.n, isBad: message.n > 500 && message.n <= state.last }),
      },
    },
    { inference: 'first' },
  );
  expect(outcome.verdict, outcome.message).toBe(verdict);
});

test('a count whose condition depends on it through a search is not summarized', async () => {
  const isBad = ({ hosts, others }) => {
    let count = 0;
    for (const _ of hosts) if (others.findIndex((__, index) => index >= count) >= 0) count++;
    return count > 4 && count < hosts.length;
  };
  expect((await prove(badIf(isBad))).message).toContain('iterations depend on each other');
});

const SUMMING = badIf(({ hosts }) => {
  let sum = 0;
  for (const index of hosts.keys()) sum += index;
  return sum < 0;
});

test('a sum is reported with its line before any search, and is proved for a fixed number', async () => {
  expect(await prove(SUMMING, { inference: 'first' })).toMatchObject({
    cause: 'unsupported',
    location: expect.stringContaining('induction.process.test'),
  });
  expect(await prove(SUMMING, { hosts: 3 })).toMatchObject({ verdict: 'proved' });
});

test('a missing invariant of the ring is inferred for a fixed number', async () => {
  const { description } = inductiveRing;
  const packetInvariants = Object.fromEntries(
    Object.entries(description.packetInvariants).slice(0, -1),
  );
  const compiled = compile({ ...description, packetInvariants });
  const options = { solver, hosts: 3, inference: 'first' } as const;
  const outcome = await proveParameterized(compiled, { wrong: 'none' }, options);
  expect(outcome.verdict).toBe('proved');
  expect(outcome.inferred).not.toEqual([]);
}, 300_000);

/** Ways to remember hosts: the empty value, how to add a name, and how to count. */
const COLLECTIONS = {
  'a list': [
    () => [],
    (all, name) => (all.includes(name) ? all : [...all, name]),
    (all) => all.length,
  ],
  'a sorted list': [
    () => [],
    (all, name) => [...new Set([...all, name])].sort(),
    (all) => all.length,
  ],
  'a list of records': [
    () => [],
    (all, name) => [...all.filter((each) => each.name !== name), { name }],
    (all) => all.length,
  ],
  'a record': [
    () => ({}),
    (all, name) => ({ ...all, [name]: 1 }),
    (all) => Object.keys(all).length,
  ],
  'a record of flags': [
    // biome-ignore lint/performance/noAccumulatingSpread: users write this
    ({ hosts }) => hosts.reduce((all, name) => ({ ...all, [name]: false }), {}),
    (all, name) => ({ ...all, [name]: true }),
    (all) => Object.values(all).reduce((count, flag) => count + (flag ? 1 : 0), 0),
  ],
};

test.each(Object.entries(COLLECTIONS))(
  '%s has at most all hosts, and may have 5',
  async (_, [empty, add, count]) => {
    const parts = {
      initial: (start) => ({ isBad: false, n: 0, seen: empty(start) }),
      on: { ping: ({ state, from, update }) => update({ seen: add(state.seen, from) }) },
    };
    const tooMany = badIf(({ state, hosts }) => count(state.seen) > hosts.length, parts);
    expect(await prove(tooMany)).toMatchObject({ verdict: 'proved' });
    const five = badIf(({ state }) => count(state.seen) === 5, parts);
    expect(await prove(five, { isBrief: true })).toMatchObject({ cause: 'solver' });
  },
);

test('a list whose names repeat only after many steps is not taken for a set', async () => {
  const parts = {
    initial: () => ({ isBad: false, n: 0, seen: [] }),
    on: {
      ping({ state, from, update }) {
        if (state.n > 1_000 || !state.seen.includes(from)) update({ seen: [...state.seen, from] });
      },
    },
  };
  const repeats = badIf(({ state, hosts }) => state.seen.length > hosts.length, parts);
  expect(await prove(repeats, { isBrief: true })).toMatchObject({ cause: 'solver' });
});

test("a ballot that is a multiple of the number of hosts plus an index is its host's", async () => {
  const isBad = ({ state, hosts, me }) =>
    (state.n * hosts.length + hosts.indexOf(me)) % hosts.length !== hosts.indexOf(me);
  const outcome = await prove(badIf(isBad));
  expect(outcome.verdict).toBe('proved');
  expect(outcome.scope.at(-1)).toContain('overflow up to 1024 hosts');
  const isLarge = ({ state, hosts }) => hosts.length > 2_000 && state.n * hosts.length > 0;
  expect(await prove(badIf(isLarge), { isBrief: true })).toMatchObject({ cause: 'solver' });
});

test('a maximum whose condition depends on it through a search is not summarized', async () => {
  // From 6 hosts on, the loop stops raising `high` before the last index.
  const isBad = ({ hosts }) => {
    let high = 0;
    for (const index of hosts.keys())
      if (hosts.findIndex((_, other) => other === 0 && high < 4) === 0 && index > high)
        high = index;
    return high > 0 && high < hosts.length - 1;
  };
  expect((await prove(badIf(isBad))).message).toContain('iterations depend on each other');
});

test('a product with a constant plus the number of hosts overflows', async () => {
  const isBad = ({ state, hosts }) => {
    const product = state.n * (hosts.length + 1_000_000_000);
    return product + 1 === product;
  };
  expect(isBad({ state: { n: 2 ** 24 }, hosts: ['a'] })).toBe(true);
  expect(await prove(badIf(isBad))).toMatchObject({ cause: 'overflow' });
});

/** Each host yields two or more elements, whatever the limit is. Only their total depends on it. */
const nestedList = (hosts, limit: number) =>
  hosts.flatMap(() => [...hosts.keys()].filter((index) => index < 2 || index >= limit));

function countStops({ hosts }): boolean {
  let count = 0;
  for (const _ of hosts) if (nestedList(hosts, count).length > 30) count++;
  return count === 3;
}

function maximumStops({ hosts }): boolean {
  let high = 0;
  for (const index of hosts.keys())
    if (nestedList(hosts, high).length > 30 && index > high) high = index;
  return high === 3;
}

test.each([
  ['count', countStops],
  ['maximum', maximumStops],
])('a %s that depends on itself through a nested list is not summarized', async (_, holds) => {
  expect(holds({ hosts: [...'abcdef'] })).toBe(true);
  const isBad = (turn) => turn.hosts.length > 5 && holds(turn);
  expect((await prove(badIf(isBad))).message).toContain('iterations depend on each other');
});

test('a length that a loop sends may not depend on its earlier iterations', async () => {
  const { message } = await prove({
    messages: { ping: { n: 'number', round: 'number' } },
    actions: {
      call({ hosts, me, state: { n: round }, send, update }) {
        update({ n: round + 1 });
        if (hosts.length <= 5) return send(me, { type: 'ping', round, n: 0 });
        let high = 0;
        for (const index of hosts.keys()) {
          send(me, { type: 'ping', round, n: nestedList(hosts, high).length });
          high = Math.max(high, index);
        }
      },
    },
    on: { ping() {} },
    packetInvariants: {
      old: ({ src, msg }, { hosts }) =>
        hosts.every(({ name, state }) => name !== src || msg.round < state.n),
    },
    pairInvariants: {
      same: (a, b) => a.src !== b.src || a.msg.round !== b.msg.round || a.msg.n === b.msg.n,
    },
  });
  expect(message).toContain('iterations depend on each other');
});
