import { expect, test } from 'vitest';
import { defineSystem } from '../models/defineSystem.ts';
import { exploreInstance } from './exploreInstance.ts';

/** A host that increments its counter, although an invariant forbids it. */
const counter = (overrides = {}) =>
  defineSystem({
    name: 'counter',
    hosts: 1,
    messages: { query: { id: 'number' }, result: { id: 'number', n: 'number' } },
    initial: () => ({ n: 0 }),
    actions: {
      count({ state, update }) {
        if (state.n < 3) update({ n: state.n + 1 });
      },
    },
    on: {
      query({ state, message: { id }, from, send }) {
        send(from, { type: 'result', id, n: state.n });
      },
    },
    invariants: { 'it stays at 0': ({ hosts }) => hosts[0].state.n === 0 },
    ...overrides,
  });

const violationOf = async (system, options) => {
  const [instance] = (await system.exploration()).instances({});
  const { counterexample } = exploreInstance(instance, options).found;
  return counterexample && JSON.stringify(counterexample.violation);
};
const SPEC_ONLY = { invariants: false };

const grows = (max) => ({
  spec: {
    view: ({ hosts }) => hosts[0].state.n,
    next: { 'it grows': (_, after) => after <= max },
  },
});
const clients = {
  clients: {
    sends: ['query'],
    request: ({ id }) => ({ type: 'query', id }),
    answers: (message, { id }) => message.type === 'result' && message.id === id,
    machine: {
      initial: 0,
      handle: (state, { id }) => ({ state, reply: { type: 'result', id, n: 0 } }),
    },
  },
};

test('without invariants the specification is still checked', async () => {
  expect(await violationOf(counter(grows(2)))).toContain('it stays at 0');
  expect(await violationOf(counter(grows(2)), SPEC_ONLY)).toContain('it grows');
  expect(await violationOf(counter(grows(3)), SPEC_ONLY)).toBeUndefined();
});

test('without invariants the clients’ history is still checked', async () => {
  expect(await violationOf(counter(clients), SPEC_ONLY)).toContain('one machine could have given');
});

test('a system without a specification keeps its invariants', async () => {
  expect(await violationOf(counter(), SPEC_ONLY)).toContain('it stays at 0');
});
