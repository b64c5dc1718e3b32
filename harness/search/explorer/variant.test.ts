import { expect, test } from 'vitest';
import { defineSystem } from '../../system/defineSystem.ts';
import { exploreInstance } from './exploreInstance.ts';

/** A host that counts on, though an invariant forbids it. */
const counter = (promises = {}) =>
  defineSystem({
    name: 'counter',
    hosts: 1,
    messages: { ask: { id: 'number' }, tell: { id: 'number', n: 'number' } },
    initial: () => ({ n: 0 }),
    actions: {
      count({ state, update }) {
        if (state.n < 3) update({ n: state.n + 1 });
      },
    },
    on: {
      ask({ state, message: { id }, from, send }) {
        send(from, { type: 'tell', id, n: state.n });
      },
    },
    invariants: { 'it stays at 0': ({ hosts }) => hosts[0].state.n === 0 },
    ...promises,
  });

const refusalOf = async (system, options) => {
  const [instance] = (await system.exploration()).instances({});
  const { counterexample } = exploreInstance(instance, options).found;
  return counterexample && JSON.stringify(counterexample.refusal);
};
const ONLY_PROMISED = { invariants: false };

const grows = (most) => ({
  spec: {
    view: ({ hosts }) => hosts[0].state.n,
    next: { 'it grows': (_, after) => after <= most },
  },
});
const clients = {
  clients: {
    sends: ['ask'],
    request: ({ id }) => ({ type: 'ask', id }),
    answers: (message, { id }) => message.type === 'tell' && message.id === id,
    machine: {
      initial: 0,
      handle: (state, { id }) => ({ state, reply: { type: 'tell', id, n: 0 } }),
    },
  },
};

test('without invariants the specification is still checked', async () => {
  expect(await refusalOf(counter(grows(2)))).toContain('it stays at 0');
  expect(await refusalOf(counter(grows(2)), ONLY_PROMISED)).toContain('it grows');
  expect(await refusalOf(counter(grows(3)), ONLY_PROMISED)).toBeUndefined();
});

test('and what clients see', async () => {
  expect(await refusalOf(counter(clients), ONLY_PROMISED)).toContain(
    'one machine could have given',
  );
});

test('a system without a specification promises its invariants', async () => {
  expect(await refusalOf(counter(), ONLY_PROMISED)).toContain('it stays at 0');
});
