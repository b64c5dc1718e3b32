import { expect, test } from 'vitest';
import { defineMessages, defineSystem } from '../../index.ts';
import { compile } from '../../models/compile/compile.ts';
import { SystemInstance } from '../../models/simulate/instance.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import { shrink } from './shrink.ts';

/** A host counts every 500 ms, and has a shorter timer of its own. `next` computes the host's count. */
function shrunkWith(next, extra = () => 0) {
  const { description } = defineSystem({
    name: 'counter',
    hosts: 2,
    messages: defineMessages({}),
    initial({ set }) {
      set('count', 500);
      return { n: 0 };
    },
    durable: ['n'],
    timers: {
      count({ state, set, update }) {
        set('count', 500);
        update({ n: state.n + 1 });
      },
    },
    invariants: { 'counts are natural': ({ hosts }) => hosts[0].state.n >= 0 },
    implementation: {
      create: (_, recovered) => ({
        n: recovered?.n ?? 0,
        start(world) {
          world.set('count', 500);
          world.set('poll', 30);
        },
        timer(name, world) {
          world.set(name, name === 'count' ? 500 : 30);
          if (name === 'count') this.n = next(this.n, recovered !== undefined);
        },
        receive() {},
      }),
      state: ({ n }) => ({ n, extra: extra(n) }),
      toModel: ({ n }) => ({ n }),
      durable: ['n', 'extra'],
    },
  });
  const behaviours = new SystemInstance(compile(description), 2, {}).behaviours('impl');
  const plan = { seed: 1, steps: 600, faults: { ...NO_FAULTS, restart: 0.05, skew: 100_000 } };
  const { violation, schedule, faults } = behaviours.run(plan, { schedule: true });
  expect([violation.boundary, faults['a host was started again'] > 0]).toEqual(['B1', true]);
  const shrunk = shrink(behaviours, schedule, violation).schedule;
  expect(behaviours.replay(shrunk).violation.clause).toBe(violation.clause);
  // Restarts have set the clocks back.
  const clocks = shrunk.events.flatMap(({ clock }) => clock ?? []);
  expect(clocks.filter((clock) => clock < 0 || clock % 100 !== 0)).toEqual([]);
  return shrunk.events;
}

const restartsIn = (events) => events.filter((event) => 'restart' in event).length;

test("a wrong step needs no restart, and its host's clock starts at 0", () => {
  const events = shrunkWith((n) => (n === 3 ? 0 : n + 1));
  expect([events.length, restartsIn(events), events[0].clock]).toEqual([9, 0, 0]);
});

test('a restart stays if the wrong step needs it', () => {
  const events = shrunkWith((n, hasRestarted) => (hasRestarted ? n + 0.5 : n + 1));
  expect([events.length, restartsIn(events)]).toEqual([5, 1]);
});

test('a step that fails only with a disk is shrunk', () => {
  const unstorable = (n) => (n === 4 ? () => {} : 0);
  expect(shrunkWith((n) => n + 1, unstorable)).toHaveLength(9);
});
