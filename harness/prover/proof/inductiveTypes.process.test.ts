// @module-tag deep
import { afterAll, expect, test } from 'vitest';
import { proveDescription } from '../../dev/testing/prover/counter.ts';
import { openSolver } from '../smt/solver.ts';

const solver = await openSolver({ program: 'z3' });
afterAll(() => solver.close());

/** Only the formulas reach the steps after this many. */
const FAR = 1_000;

const prove = (parts: object, holds: (state: never) => boolean) =>
  proveDescription(
    {
      name: 'lists',
      hosts: 3,
      messages: { pick: { of: { list: 'number', max: 4 } }, hello: {} },
      initial: ({ hosts }) => ({ n: 0, chain: hosts, numbers: [] }),
      invariants: { safe: ({ hosts }) => hosts.every(({ state }) => holds(state as never)) },
      ...parts,
    } as never,
    solver,
  );

const tick = ({ state, update }) => update({ n: state.n + 1 });

const chainActions = (mayRepeat: boolean) => ({
  tick,
  drop({ state, hosts, choose, update }) {
    const dropped = choose(hosts);
    update({ chain: state.chain.filter((host) => host !== dropped) });
  },
  join({ state: { n, chain }, hosts, choose, update }) {
    const joined = choose(hosts);
    if (!chain.includes(joined) || (mayRepeat && n > FAR)) update({ chain: [...chain, joined] });
  },
});

const isShort = ({ chain }) => chain.toSorted().length <= 3;

test('a list of distinct hosts can be filtered, sorted and counted', async () => {
  const outcome = await prove({ actions: chainActions(false) }, isShort);
  expect(outcome, JSON.stringify(outcome)).toMatchObject({ verdict: 'proved' });
  expect(Object(outcome).types[0]).toContain('(distinct)');
});

test('a bound that holds only in the random behaviours is not assumed', async () => {
  const outcome = await prove({ actions: chainActions(true) }, isShort);
  expect(outcome, JSON.stringify(outcome)).toMatchObject({ verdict: 'counterexample' });
});

test('a list that outgrows every bound is unsupported', async () => {
  const add = ({ state: { n, numbers }, update }) =>
    update({ numbers: n > FAR ? [...numbers, n] : [n] });
  const outcome = await prove(
    { actions: { tick, add } },
    ({ numbers }) => numbers.toSorted((a, b) => a - b).length >= 0,
  );
  expect(outcome).toMatchObject({ cause: 'unsupported', message: expect.stringContaining('sort') });
});

const sorting = (order: 1 | -1) => ({
  strangers: true,
  actions: { tick },
  on: {
    pick({ state, message: { of }, update }) {
      if (!of.every((each) => Number.isSafeInteger(each) && each >= 0 && each < 9)) return;
      const isWrong = order < 0 && of.length === 4 && state.n > FAR;
      update({ numbers: of.toSorted((a, b) => (isWrong ? b - a : a - b)) });
    },
  },
});

const ascends = ({ numbers }) => numbers.every((each) => numbers[0] <= each);

test.each([
  [1, 'proved'],
  [-1, 'counterexample'],
] as const)('a field with `max` is sorted at every length: %i', async (order, verdict) => {
  const outcome = await prove({ ...sorting(order), hosts: 1 }, ascends);
  expect(outcome, JSON.stringify(outcome)).toMatchObject({ verdict });
});

test.each([
  [0, 'proved'],
  [1, 'counterexample'],
])('a loop over a list of hosts sends, with `pairInvariants`: %i', async (bug, verdict) => {
  function greet({ state: { n, chain }, me, send }) {
    let position = 0;
    for (const host of chain.filter((each) => each !== me)) {
      position++;
      send(host, { type: 'pick', of: [position + (n > FAR ? bug : 0)] });
    }
  }
  const pairInvariants = { 'two others': ({ msg }, second) => msg.of[0] + second.msg.of[0] <= 4 };
  const actions = { ...chainActions(false), greet };
  const outcome = await prove({ actions, on: { pick() {} }, pairInvariants }, () => true);
  expect(outcome, JSON.stringify(outcome)).toMatchObject({ verdict });
});

test.each([
  [0, 'proved'],
  [1, 'counterexample'],
])('a majority is counted in lists that have no bound: %i', async (bug, verdict) => {
  // Each host adds only numbers that are its index modulo 3, and each of them once.
  function add({ state: { n, numbers }, me, hosts, update }) {
    const number = 3 * n + (n > FAR && bug ? 0 : hosts.indexOf(me));
    update({ n: n + 1, numbers: numbers.includes(number) ? numbers : [...numbers, number] });
  }
  const invariants = {
    'no number has a majority': ({ hosts }) => {
      const all = hosts.flatMap(({ state }) => state.numbers);
      return all.every(
        (number) => 2 * all.filter((each) => each === number).length <= hosts.length,
      );
    },
    'numbers are those of their host': ({ hosts }) =>
      hosts.every(({ state }, index) => state.numbers.every((each) => each % 3 === index)),
  };
  const outcome = await prove({ actions: { add }, invariants }, () => true);
  expect(outcome, JSON.stringify(outcome)).toMatchObject({ verdict });
});
