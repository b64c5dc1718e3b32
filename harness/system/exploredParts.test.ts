import { expect, test } from 'vitest';
import { exploreDescription } from '../testing/checkers/exploreDescription.ts';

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
  [{ hosts: [2, 3, 5] }, 'systems of 3 or 5 hosts'],
  [{ within: 500, eventually: { done: () => true } }, 'the deadline of 500 ms'],
  [{ clocks: { jump: 10 } }, 'clocks that are set'],
  [{ clocks: () => ({ drift: 0 }) }, 'hosts that start at different times'],
  [{ implementation: { create() {}, state() {} } }, 'the `implementation`'],
  [
    { on: {}, clients: { ...clients, sends: ['open'] }, eventually: { done: () => true } },
    'that `clients` get answers',
  ],
  [{ fairness: 'strong' }, '`fairness`, which the explorer does not know'],
  [
    { spec: { view: () => 0, next: {}, temporal: {} } },
    '`spec.temporal`, which the explorer does not know',
  ],
  [{ actions: { go: { after: 1, do() {}, priority: 1 } } }, '`actions.go.priority`'],
])('the verdict reports the gap caused by %j', async (overrides, gap) => {
  const { verdict, report } = await exploreDescription(door(overrides));
  expect(verdict).toContain('but the search was incomplete');
  expect(verdict).toContain(gap);
  expect(report).not.toContain('The search was exhaustive');
});

test('the verdict reports that clocks hide deadlocks', async () => {
  const { verdict } = await exploreDescription(door({ clocks: {} }), { refuseDeadlocks: true });
  expect(verdict).toContain('deadlocks, because with `clocks`');
});

test('the verdict reports a handler that compares objects by identity', async () => {
  const pick = ({ state, update }) => update({ isOpen: !state.jobs.includes(state.current) });
  const initial = (_, job = { id: 1 }) => ({ isOpen: false, jobs: [job], current: job });
  const { verdict } = await exploreDescription(door({ initial, actions: { pick } }));
  expect(verdict).toContain('the identity of objects, which the handler `pick` compares');
});

test('the verdict reports that invariants were turned off', async () => {
  expect((await exploreDescription(door(), { invariants: false })).verdict).toContain(
    '--no-invariants',
  );
});
