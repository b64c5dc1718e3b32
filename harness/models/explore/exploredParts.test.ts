import { expect, test } from 'vitest';
import { exploreDescription } from '../../dev/testing/checkers/exploreDescription.ts';

const door = (overrides = {}) => ({
  messages: { open: {} },
  initial: () => ({ isOpen: false }),
  on: { open: ({ update }) => update({ isOpen: true }) },
  invariants: { 'the door stays shut': ({ hosts }) => hosts.every(({ state }) => !state.isOpen) },
  ...overrides,
});

const clients = {
  sends: [],
  request: () => ({ type: 'open' }),
  answers: () => true,
  machine: { initial: 0, handle: (state, reply) => ({ state, reply }) },
};

test('the search is exhaustive if the explorer understands every part of the description', async () => {
  const { verdict, notChecked } = await exploreDescription(door({ strangers: false }));
  expect([verdict, notChecked]).toEqual([
    'No violation was found, and the search was complete.',
    [],
  ]);
});

test.each([
  [{ strangers: true }, 'messages that `strangers` forge'],
  [{ within: 500, eventually: { done: () => true } }, 'the deadline of 500 ms'],
  [{ clocks: { jump: 10 } }, 'clocks that are set'],
  [{ clocks: () => ({ drift: 0 }) }, 'hosts that start at different times'],
  [{ implementation: { create() {}, state() {} } }, 'the `implementation`'],
  [
    { on: {}, clients: { ...clients, sends: ['open'] }, eventually: { done: () => true } },
    'that `clients` get answers',
  ],
])('the verdict reports the gap caused by %j', async (overrides, gap) => {
  const { verdict, report } = await exploreDescription(door(overrides));
  expect(verdict).toContain('but the search was incomplete');
  expect(verdict).toContain(gap);
  expect(report).not.toContain('The search was exhaustive');
});

test('the verdict reports that clocks hide deadlocks', async () => {
  const { verdict } = await exploreDescription(door({ clocks: {} }), { checkDeadlock: true });
  expect(verdict).toContain('deadlocks, because with `clocks`');
});

test('the verdict reports a handler that compares objects by identity', async () => {
  const pick = ({ state, update }) => update({ isOpen: !state.jobs.includes(state.current) });
  const initial = (_, job = { id: 1 }) => ({ isOpen: false, jobs: [job], current: job });
  const { verdict } = await exploreDescription(door({ initial, actions: { pick } }));
  expect(verdict).toContain('the identity of objects, which the handler `pick` compares');
});

test('the verdict reports a comparison by identity that the explored states never satisfy', async () => {
  const { verdict } = await exploreDescription({
    hosts: 1,
    initial: () => ({ mine: { id: 1 }, best: { id: 0 } }),
    actions: {
      pick: ({ state, choose, update }) => update({ best: choose([{ id: 1 }, state.mine]) }),
    },
    invariants: { apart: ({ hosts: [{ state }] }) => state.best !== state.mine },
  });
  expect(verdict).toContain('the identity of objects, which "apart" of `invariants` compares');
});

test.each([
  [[undefined, undefined], Array(2)],
  [Array(2), [undefined, undefined]],
])('a hole in an array is not taken for `undefined`: %#', async (first, second) => {
  const countOf = (votes) => votes.filter(() => true).length;
  const { found } = await exploreDescription({
    hosts: 1,
    initial: () => ({ votes: first, round: 0 }),
    actions: { go: ({ choose, update }) => update({ votes: choose([first, second]), round: 1 }) },
    invariants: { same: ({ hosts }) => countOf(hosts[0].state.votes) === countOf(first) },
  });
  expect(found.counterexample).toBeDefined();
});

test.each([
  ['isOpen', []],
  ['isOpne', ['`spec.view` changes']],
])('a view of the field %s leaves the goals %j unmet', async (field, goals) => {
  const { unmet } = await exploreDescription({
    initial: () => ({ isOpen: false }),
    actions: { open: ({ update }) => update({ isOpen: true }) },
    spec: { view: ({ hosts }) => hosts[0].state[field], next: { opens: (_, isOpen) => isOpen } },
  });
  expect(unmet).toEqual(goals);
});

test('the verdict reports that invariants were turned off', async () => {
  expect((await exploreDescription(door(), { invariants: false })).verdict).toContain(
    '--no-invariants',
  );
});
