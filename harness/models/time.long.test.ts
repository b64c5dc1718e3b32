// @module-tag deep
import { describe, expect, test } from 'vitest';
import lease from '../examples/lease.ts';
import { exploreInstance } from '../explorer/exploreInstance.ts';
import { defineSystem } from './defineSystem.ts';

/** One host that counts how often its timer `tick` fires. */
const ticking = (overrides) =>
  defineSystem({
    name: 'ticking',
    hosts: 1,
    clocks: { drift: 0.01, skew: 0 },
    messages: {},
    initial: ({ set }) => {
      set('tick', 100);
      return { ticks: 0, at: 0 };
    },
    timers: {
      tick({ state, now, set, update }) {
        set('tick', 100);
        update({ ticks: state.ticks + 1, at: now });
      },
    },
    invariants: { 'there is a time': ({ time }) => time >= 0 },
    ...overrides,
  });

const checkInvariant = (sentence, invariant, overrides) => () =>
  ticking({ invariants: { [sentence]: invariant }, ...overrides }).check({ runs: 20, steps: 60 });

describe('timers', () => {
  test('fire once, after their delay', () => {
    expect(
      checkInvariant('no tick is early', ({ hosts: [{ state }] }) => state.at >= 100 * state.ticks),
    ).not.toThrow();
    expect(checkInvariant('ticks stop', ({ hosts: [{ state }] }) => state.ticks < 5)).toThrow(
      'ticks stop',
    );
  });

  test('are not reset by other state changes', () => {
    const busy = { actions: { work: { after: 30, do: ({ update, now }) => update({ at: now }) } } };
    const hasFewTicks = ({ hosts: [{ state }] }) => state.ticks < 3;
    expect(checkInvariant('there are few ticks', hasFewTicks, busy)).toThrow('there are few ticks');
  });

  test('do not fire after they are cancelled', () => {
    const once = {
      timers: {
        tick({ state, set, cancel, update }) {
          set('tick', 100);
          if (state.ticks === 1) cancel('tick');
          update({ ticks: state.ticks + 1 });
        },
      },
    };
    expect(
      checkInvariant('it ticks twice', ({ hosts: [{ state }] }) => state.ticks < 3, once),
    ).not.toThrow();
  });

  test('have an independent random delay on each host', () => {
    const race = defineSystem({
      name: 'race',
      hosts: 2,
      messages: { first: {} },
      initial: ({ set }) => {
        set('go', [100, 300]);
        return { won: 0 };
      },
      timers: {
        go({ state, others, set, send, update }) {
          set('go', [100, 300]);
          update({ won: state.won + 1 });
          send(others, { type: 'first' });
        },
      },
      on: {
        first({ set }) {
          set('go', [100, 300]);
        },
      },
      invariants: { 'a race is won': () => true },
      sometimes: {
        'the first wins': ({ hosts: [a, b] }) => a.state.won > b.state.won,
        'the second wins': ({ hosts: [a, b] }) => b.state.won > a.state.won,
      },
    });
    expect(() => race.check({ runs: 20 })).not.toThrow();
  });

  test('without a handler are reported by name', () => {
    const wrong = { actions: { begin: ({ set }) => set('tock', 100) } };
    expect(checkInvariant('it begins', () => true, wrong)).toThrow(
      'it sets the timer `tock`, which `timers` does not handle: there are tick',
    );
  });
});

describe('clocks', () => {
  const isAccurate = ({ hosts: [{ state }], time }) => Math.abs(time - state.at) <= 0.01 * time + 5;

  test('deviate from real time within the declared bounds', () => {
    // Time also passes between ticks, so the host reads its clock continually.
    // Only the simulator takes that action promptly.
    const polling = {
      actions: { readClock: ({ now, update }) => update({ at: now }) },
      exploreWhile: () => false,
    };
    expect(checkInvariant('the clock is right', isAccurate, polling)).not.toThrow();
    const wrong = { ...polling, clocks: { drift: 0.2, skew: 0 } };
    expect(checkInvariant('the clock is right', isAccurate, wrong)).toThrow('the clock is right');
  });

  test('can be read only if the description declares their error bounds', () => {
    expect(checkInvariant('it ticks', () => true, { clocks: undefined })).toThrow(
      'it reads `now`, and the description does not bound the clock error',
    );
  });

  test('may drift too far for a lease, which the explorer finds', async () => {
    const counterexampleWith = async (settings) => {
      const [instance] = (await lease.exploration()).instances({ hosts: 2, ...settings });
      return exploreInstance(instance, { maxStates: 20_000 }).found.counterexample;
    };
    expect(await counterexampleWith({})).toBeUndefined();
    const { violation, behaviour } = await counterexampleWith({ wrong: 'drift' });
    expect(JSON.stringify(violation)).toContain('only the holder of the latest lease writes');
    expect(behaviour.steps).toHaveLength(10);
  });
});

/** Two hosts choose numbers until they differ. */
const differing = (options) =>
  defineSystem({
    name: 'differing',
    hosts: 2,
    messages: { has: { number: 'number' } },
    initial: () => ({ number: 0 }),
    actions: {
      announce: {
        after: 50,
        do: ({ state, others, send }) => send(others, { type: 'has', number: state.number }),
      },
    },
    on: {
      has({ state, message: { number }, choose, update }) {
        if (number === state.number) update({ number: choose(options) });
      },
    },
    invariants: {
      'numbers are known': ({ hosts }) =>
        hosts.every(({ state }) => options.includes(state.number)),
    },
    eventually: { 'the numbers differ': ({ hosts: [a, b] }) => a.state.number !== b.state.number },
  });

describe('progress', () => {
  test('is made when hosts must break symmetry at random', () => {
    expect(() => differing([0, 1, 2]).check({ runs: 50, steps: 20 })).not.toThrow();
  });

  test('failures name the goal and the actions of each host', () => {
    const check = () => differing([0]).check({ runs: 5, steps: 20 });
    expect(check).toThrow(/✗ the numbers differ\n/);
    expect(check).toThrow(/ {4}b +took announce \d+ times.*; waits for a message/);
  });
});
