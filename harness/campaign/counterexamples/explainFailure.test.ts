import { expect, test } from 'vitest';
import { defineSystem } from '../../models/defineSystem.ts';
import { campaignAt } from '../../models/system.ts';
import { behaviourData } from '../../reports/report/behaviourData.ts';
import { runBatch } from '../batch.ts';
import { explainFailure, markIfFlaky } from './explainFailure.ts';

/** Outside state that an invariant wrongly reads. It is constant within a thread but differs between threads. */
let limit = 3;

const tickets = defineSystem({
  name: 'tickets',
  hosts: 1,
  messages: {},
  initial: () => ({ given: 0 }),
  actions: { give: ({ state, update }) => update({ given: Math.min(state.given + 1, 9) }) },
  on: {},
  invariants: {
    'few tickets are given': ({ hosts: [host] }) => host.state.given < limit,
  },
});

test('reports a violation that does not recur, with possible causes', () => {
  const campaign = campaignAt(tickets);
  const { failure } = runBatch(campaign, { options: { steps: 5 }, seed: 1, runs: 50 });
  if (failure === undefined) throw new Error('expected a violation');
  expect(markIfFlaky(campaign, failure)).toBe(failure);
  // Simulate a rerun in another thread or process.
  limit = 40;
  const flaky = markIfFlaky(campaign, failure);
  expect(flaky.repeats).toBe(false);
  const { text, violation } = explainFailure(campaign, flaky);
  expect(violation).toBeUndefined();
  expect(text).toContain('did not recur when it was rerun');
  expect(text).toContain('✗ few tickets are given');
  expect(text).toContain('state that outlives a behaviour');
});

test('a counterexample shows the values that were chosen', () => {
  const coin = defineSystem({
    name: 'coin',
    hosts: 1,
    messages: {},
    initial: () => ({ shows: 'nothing' }),
    actions: {
      flip: ({ state, choose, update }) => {
        if (state.shows === 'nothing') update({ shows: choose(['heads', 'tails']) });
      },
    },
    invariants: { 'tails never wins': ({ hosts: [host] }) => host?.state.shows !== 'tails' },
  });
  const campaign = campaignAt(coin);
  const { failure } = runBatch(campaign, { options: { steps: 5 }, seed: 1, runs: 50 });
  if (failure === undefined) throw new Error('expected a violation');
  const { text, record } = explainFailure(campaign, failure);
  expect(text).toMatch(/A flip +chooses "tails"/);
  expect(behaviourData(record, []).steps[0]?.choice).toBe('tails');
});
