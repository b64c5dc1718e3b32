import { expect, test } from 'vitest';
import { defineSystem } from '../models/defineSystem.ts';
import { campaignAt } from '../models/system.ts';
import { exploreForCampaign } from './campaignExploration.ts';

/** One host counts for ever, so the states form a line. `step` adds to its step. */
const counting = (step) =>
  defineSystem({
    name: 'counting',
    hosts: 1,
    messages: { count: { n: 'number' } },
    initial: () => ({ n: 0, log: [] }),
    actions: {
      add(turn) {
        turn.update({ n: turn.state.n + 1 });
        step(turn);
      },
    },
    on: { count() {} },
    invariants: { 'it counts': ({ hosts }) => hosts[0].state.n >= 0 },
  });

/** The number of explored states, of at most 4,000. */
async function statesOf(system) {
  const limits = { maxSeconds: 2, clock: () => 0 };
  const exploration = await system.exploration();
  const { explored } = exploreForCampaign(exploration, campaignAt(system), { options: {} }, limits);
  return explored[0].states;
}

test('cheap states are explored up to their limit', async () => {
  expect(await statesOf(counting(() => {}))).toBe(4_000);
});

const OPTIONS = Array.from({ length: 500 }, (_, index) => index);

test.each([
  ['log grows', ({ state, update }) => update({ log: [...state.log, state.n] })],
  ['network grows', ({ state: { n }, me, send }) => send(me, { type: 'count', n })],
  ['handler has many choices', ({ choose }) => choose(OPTIONS)],
])('fewer states are explored if the %s', async (_, step) => {
  const states = await statesOf(counting(step));
  expect(states).toBeGreaterThan(10);
  expect(states).toBeLessThan(3_000);
});
