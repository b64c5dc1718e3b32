import { expect, test } from 'vitest';
import { runBatch } from '../campaign/batch.ts';
import { neverHappened } from '../campaign/coverage/coverage.ts';
import ring from '../examples/inductiveRing.ts';
import { defineSystem } from './defineSystem.ts';

const { campaigns } = defineSystem({
  ...ring.description,
  invariants: {
    ...ring.description.invariants,
    'no round is negative': ({ hosts }) => hosts.every(({ state }) => state.round >= 0),
    'a tautology': ({ hosts }) => hosts.every(({ state }) => state.holds || !state.holds),
    'can only throw': ({ hosts }) => hosts.every(({ state }) => new Array(state.round) !== null),
  },
});

const tallyOf = (options) => runBatch(campaigns[0], { options, seed: 1, runs: 10 }).tally;

test('a campaign names the invariants that no wrong step violates, and no others', () => {
  const missed = neverHappened(tallyOf({ steps: 100, wrongSteps: true }));
  expect(missed.filter((goal) => goal.startsWith('a wrong step'))).toEqual([
    'a wrong step violates: a tautology',
    'a wrong step violates: can only throw',
  ]);
});

test('wrong steps change no behaviour', () => {
  const { sometimes, ...baseline } = tallyOf({ steps: 100 });
  expect(tallyOf({ steps: 100, wrongSteps: true })).toMatchObject({ ...baseline, sometimes });
  expect(Object.keys(sometimes).join()).not.toContain('wrong step');
});
