import { expect, test } from 'vitest';
import { exploreDescription } from '../testing/exploreDescription.ts';

const door = (more = {}) => ({
  messages: { open: {} },
  initial: () => ({ isOpen: false }),
  on: { open: ({ update }) => update({ isOpen: true }) },
  invariants: { 'the door stays shut': ({ hosts }) => hosts.every(({ state }) => !state.isOpen) },
  ...more,
});

const clients = {
  sends: [],
  request: () => ({ type: 'open' }),
  answers: () => true,
  machine: { initial: 0, handle: (state, reply) => ({ state, reply }) },
};

test('all is known of a description whose parts the explorer understands', async () => {
  const { verdict, notChecked } = await exploreDescription(door({ strangers: false }));
  expect([verdict, notChecked]).toEqual([
    'Nothing was refused, and nothing was cut: all of it is known.',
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
])('the verdict names %j', async (more, gap) => {
  const { verdict, report } = await exploreDescription(door(more));
  expect(verdict).toContain('but this is not all of it');
  expect(verdict).toContain(gap);
  expect(report).not.toContain('This is all of it');
});

test('and that time hides deadlocks', async () => {
  const { verdict } = await exploreDescription(door({ clocks: {} }), { refuseDeadlocks: true });
  expect(verdict).toContain('deadlocks, because with `clocks`');
});

test('and that a handler compares objects of its state by identity', async () => {
  const pick = ({ state, update }) => update({ isOpen: !state.jobs.includes(state.current) });
  const initial = (_, job = { id: 1 }) => ({ isOpen: false, jobs: [job], current: job });
  const { verdict } = await exploreDescription(door({ initial, actions: { pick } }));
  expect(verdict).toContain('the identity of objects, which the handler `pick` compares');
});

test('and that invariants were turned off', async () => {
  expect((await exploreDescription(door(), { invariants: false })).verdict).toContain(
    '--no-invariants',
  );
});
