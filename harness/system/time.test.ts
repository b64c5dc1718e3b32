import { describe, expect, test } from 'vitest';
import lease from '../examples/lease.ts';
import { exploreInstance } from '../search/explorer/exploreInstance.ts';
import { defineSystem } from './defineSystem.ts';

/** One host with a timer `tick`, which counts how often it went off. */
const ticking = (changes) =>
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
    ...changes,
  });

const holds = (sentence, invariant, changes) => () =>
  ticking({ invariants: { [sentence]: invariant }, ...changes }).check({ runs: 20, steps: 60 });

describe('timers', () => {
  test('go off once, after the time that they are set to', () => {
    expect(
      holds('no tick is early', ({ hosts: [{ state }] }) => state.at >= 100 * state.ticks),
    ).not.toThrow();
    expect(holds('ticks stop', ({ hosts: [{ state }] }) => state.ticks < 5)).toThrow('ticks stop');
  });

  test('are not set anew by other changes', () => {
    const busy = { actions: { work: { after: 30, do: ({ update, now }) => update({ at: now }) } } };
    const rarely = ({ hosts: [{ state }] }) => state.ticks < 3;
    expect(holds('there are few ticks', rarely, busy)).toThrow('there are few ticks');
  });

  test('do not go off once they are cancelled', () => {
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
      holds('it ticks twice', ({ hosts: [{ state }] }) => state.ticks < 3, once),
    ).not.toThrow();
  });

  test('run for a random time, at each host for itself', () => {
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

  test('that nothing handles are told by name', () => {
    const wrong = { actions: { begin: ({ set }) => set('tock', 100) } };
    expect(holds('it begins', () => true, wrong)).toThrow(
      'it sets the timer `tock`, which `timers` does not handle: there are tick',
    );
  });
});

describe('clocks', () => {
  const late = ({ hosts: [{ state }], time }) => Math.abs(time - state.at) <= 0.01 * time + 5;

  test('are as wrong as the description says, beside the time of the world', () => {
    // Between two ticks time goes on, so the host looks at its clock all the time.
    const looking = { actions: { look: ({ now, update }) => update({ at: now }) } };
    expect(holds('the clock is right', late, looking)).not.toThrow();
    const wrong = { ...looking, clocks: { drift: 0.2, skew: 0 } };
    expect(holds('the clock is right', late, wrong)).toThrow('the clock is right');
  });

  test('are read only if the description says how wrong they can be', () => {
    expect(holds('it ticks', () => true, { clocks: undefined })).toThrow(
      'it reads `now`, and the description does not bound the clock error',
    );
  });

  test('may drift too far for a lease, which the explorer finds', async () => {
    const explored = async (settings) => {
      const [instance] = (await lease.exploration()).instances({ hosts: 2, ...settings });
      return exploreInstance(instance, { maxStates: 20_000 }).found.counterexample;
    };
    expect(await explored({})).toBeUndefined();
    const { refusal, behaviour } = await explored({ wrong: 'drift' });
    expect(JSON.stringify(refusal)).toContain('only the holder of the latest lease writes');
    expect(behaviour.steps).toHaveLength(10);
  });
});

/** Hosts take numbers until these differ. */
const differing = (options) =>
  defineSystem({
    name: 'differing',
    hosts: 2,
    messages: { has: { number: 'number' } },
    initial: () => ({ number: 0 }),
    actions: {
      tell: {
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
  test('comes by chance, where hosts must choose differently', () => {
    expect(() => differing([0, 1, 2]).check({ runs: 50, steps: 20 })).not.toThrow();
  });

  test('that does not come is told by its name, with what each host did', () => {
    const check = () => differing([0]).check({ runs: 5, steps: 20 });
    expect(check).toThrow(/✗ the numbers differ\n/);
    expect(check).toThrow(/ {4}b +took tell \d+ times.*; waits for a message/);
  });
});
