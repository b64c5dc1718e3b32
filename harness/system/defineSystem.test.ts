import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { runBatch } from '../search/campaign/batch.ts';
import { vacuityOf } from '../search/campaign/coverage.ts';
import { exploreInstance } from '../search/explorer/exploreInstance.ts';
import { defineSystem } from './defineSystem.ts';

/** Two hosts that count together; `changes` makes it another system. */
const counting = (changes = {}) => ({
  name: 'counting',
  hosts: 2,
  messages: { count: { n: 'number' } },
  initial: () => ({ n: 0, seen: new Set() }),
  actions: {
    countOn({ state, next, send, update }) {
      if (state.n === 9) return;
      send(next, { type: 'count', n: state.n + 1 });
      update({ n: state.n + 1 });
    },
  },
  on: {
    count({ state, message, update }) {
      if (message.n > state.n) update({ n: message.n, seen: new Set([...state.seen, message.n]) });
    },
  },
  spec: {
    view: ({ hosts }) => Math.max(...hosts.map(({ state }) => state.n)),
    next: { 'the highest number grows': (before, after) => after > before },
  },
  sometimes: {
    'all have counted to nine': ({ hosts }) => hosts.every(({ state }) => state.n === 9),
  },
  ...changes,
});

const run = (description, runs = 30) => {
  const [campaign] = defineSystem(description).campaigns;
  return runBatch(campaign, { options: {}, seed: 1, runs });
};
const refusalOf = (changes) => run(counting(changes)).failure?.refusal.message;
/** An action in place of the one that counts. */
const acting = (countOn) => refusalOf({ actions: { countOn } });

test('a right system passes, and what should happen sometimes is counted', () => {
  const { tally, failure } = run(counting());
  expect(failure).toBeUndefined();
  expect(tally.behaviours).toBe(30);
  expect(tally.specSteps).toBeGreaterThan(100);
  expect(tally.sometimes['all have counted to nine']).toBeGreaterThan(0);
  expect(tally.actions.count).toBeGreaterThan(0);
});

describe('what a description says must be true is checked:', () => {
  test.each([
    [
      'how the view changes',
      { spec: { ...counting().spec, next: { 'it is even': (_, n) => n % 2 === 0 } } },
      'it is even',
    ],
    [
      'how the view begins',
      { spec: { ...counting().spec, initial: { 'it is one': (n) => n === 1 } } },
      'it is one',
    ],
    [
      'what packets say',
      { spec: { ...counting().spec, packets: { 'none is five': ({ msg }) => msg.n !== 5 } } },
      'none is five',
    ],
    [
      'invariants',
      { invariants: { 'all are low': ({ hosts }) => hosts[0].state.n < 4 } },
      'all are low',
    ],
    [
      'progress',
      { eventually: { 'ten comes': ({ hosts }) => hosts[0].state.n === 10 } },
      'ten comes',
    ],
  ])('%s', (_, changes, sentence) => {
    expect(refusalOf(changes)).toContain(sentence);
  });
});

describe('only true and false are answers:', () => {
  const view = ({ hosts }) => hosts[0].state.n;
  test.each([
    ['`async`', async () => true],
    ['a list', () => []],
    ['a number', () => 1],
    ['nothing', () => {}],
  ])('%s', (_, answer) => {
    const here = { here: answer };
    for (const changes of [
      { invariants: here },
      { packetInvariants: here },
      { sometimes: here },
      { eventually: here },
      { spec: { view, next: here } },
      { spec: { view, next: {}, initial: here } },
      { spec: { view, next: {}, packets: here } },
    ]) {
      expect(refusalOf(changes)).toMatch(/here.*it gives .*, and must return true or false/s);
    }
  });

  test('also in the explorer', async () => {
    const explored = async (changes) => {
      const [instance] = (await defineSystem(counting(changes)).exploration()).instances({});
      return exploreInstance(instance, { maxStates: 1_000 });
    };
    const list = () => [];
    await expect(explored({ exploreWhile: list })).rejects.toThrow(
      'counting cannot be explored: `exploreWhile`: it gives [], and must return true or false',
    );
    await expect(explored({ sometimes: { here: list } })).rejects.toThrow('here: it gives []');
  });
});

describe('a mistake in a handler is told in its own words:', () => {
  test.each([
    [
      'it throws',
      () => {
        throw new RangeError('too high');
      },
      /it throws RangeError: too high, at .*defineSystem.test.ts:\d+/,
    ],
    [
      'a field that is none',
      ({ update }) => update({ m: 1 }),
      /it updates `m`, which `initial` does not give/,
    ],
    [
      'a host that is none',
      ({ send }) => send('zoe', { type: 'count', n: 1 }),
      /it sends `count` to zoe, and there is no such host: a, b/,
    ],
    [
      'a state changed in place',
      ({ state }) => {
        state.seen.add(1);
      },
      /this map or set is frozen/,
    ],
    [
      'a message without a field',
      ({ send }) => send('b', { type: 'count' }),
      /it sends `count` without `n`/,
    ],
    ['a promise', async () => {}, /a handler returns nothing, not even a promise/],
    [
      'nothing to choose from',
      ({ choose }) => {
        choose([]);
      },
      /it chooses from no options/,
    ],
  ])('%s', (_, action, words) => {
    expect(acting(action)).toMatch(words);
  });

  test('a view that throws', () => {
    const spec = { ...counting().spec, view: () => null.x };
    expect(refusalOf({ spec })).toContain('it throws TypeError');
  });
});

test('every option is tried where something is left open', () => {
  const actions = {
    draw({ state, choose, update }) {
      if (state.n === 0) update({ n: choose([1, 2, 3]) + choose([0, 5]) });
    },
  };
  const spec = {
    view: ({ hosts }) => hosts[0].state.n,
    next: { 'it is not eight': (_, n) => n !== 8 },
  };
  expect(run(counting({ actions, spec })).failure?.refusal.message).toContain('it is not eight');
});

test('of very many combinations of choices, a campaign draws one', async () => {
  const bytes = Array.from({ length: 256 }, (_, value) => value);
  const drawn = new Set();
  const actions = {
    draw({ state, choose, update }) {
      if (state.n !== 0) return;
      const id = (choose(bytes) * 256 + choose(bytes)) * 256 + choose(bytes);
      // Not all choices do something.
      if (id % 2 === 1) update({ n: id });
    },
  };
  const view = ({ hosts }) => hosts.map(({ state }) => state.n);
  const next = {
    'identifiers are odd': (_, ids) =>
      ids.every((id) => id === 0 || (drawn.add(id) && id % 2 === 1)),
  };
  expect(run(counting({ actions, spec: { view, next }, sometimes: {} })).failure).toBeUndefined();
  expect(drawn.size).toBeGreaterThan(10);
  const [instance] = (await defineSystem(counting({ actions })).exploration()).instances({});
  expect(() => exploreInstance(instance, {})).toThrow('16,777,216 combinations open at once');
});

test('a system may have one host that sends nothing', () => {
  const silent = { hosts: 1, messages: {}, on: {}, sometimes: {} };
  const actions = { add: ({ state, update }) => void update({ n: Math.min(state.n + 1, 3) }) };
  const { tally, failure } = run(counting({ ...silent, actions }));
  expect(failure).toBeUndefined();
  expect(vacuityOf(tally)).toBeUndefined();
});

test('a system may have many hosts', () => {
  const { tally, failure } = run(counting({ hosts: 50 }), 3);
  expect(failure).toBeUndefined();
  expect(tally.actions.count).toBeGreaterThan(0);
});

test('what `initial` throws is refused', () => {
  expect(refusalOf({ initial: () => null.x })).toContain('`initial`: it throws TypeError');
});

test('a host that crashes keeps its durable fields only', () => {
  const spec = { ...counting().spec, next: {} };
  expect(run(counting({ spec, durable: ['n'] })).tally.actions.restart).toBeGreaterThan(0);
  const invariants = {
    'nobody forgets': ({ hosts }) => hosts.every(({ state }) => state.n >= state.seen.size),
  };
  expect(run(counting({ spec, invariants, durable: ['n'] })).failure).toBeUndefined();
  expect(run(counting({ spec, invariants, durable: ['seen'] })).failure).toBeDefined();
});

describe('in a test suite', () => {
  const wrong = { invariants: { 'all are low': ({ hosts }) => hosts[0].state.n < 4 } };

  test('a check tells the shrunk behaviour', () => {
    defineSystem(counting()).check({ runs: 20 });
    const said = /counting's protocol in 4 events.*a countOn.*all are low/s;
    expect(() => defineSystem(counting(wrong)).check()).toThrow(said);
  });

  test('a check tells what never happened', () => {
    const sometimes = { 'all count to ten': ({ hosts }) => hosts[0].state.n === 10 };
    expect(() => defineSystem(counting({ sometimes })).check({ runs: 5 })).toThrow(
      /never happened:\n {2}all count to ten/,
    );
  });

  test('fast-check draws behaviours', () => {
    const property = (system) =>
      fc.property(system.behaviours({ hosts: 2 }), (each) => each.check());
    fc.assert(property(defineSystem(counting())), { numRuns: 20 });
    const { errorInstance, numShrinks } = fc.check(property(defineSystem(counting(wrong))));
    expect(errorInstance.message).toContain('all are low');
    expect(numShrinks).toBe(0);
  });
});
