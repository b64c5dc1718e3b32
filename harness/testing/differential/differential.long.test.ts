import { expect, test } from 'vitest';
import { gateOrSoak } from '../effort.ts';
import { compareCheckers } from './compare.ts';

const MIN_DESCRIPTIONS = gateOrSoak(100, 400);

/** Every kind of comparison must occur. */
const OUTCOMES = [
  'holds',
  'violated',
  'impure',
  'deadlock',
  'no packets',
  'liveness holds',
  'liveness violated',
  'liveness starves',
  'a campaign finds a violation of liveness',
  'a campaign finds a violation of a feature reported as unchecked',
];

test('the explorer agrees with a naive search and with campaigns on random descriptions', async () => {
  const seen = new Set<string>();
  for (let seed = 0; seed < 400; seed++) {
    if (seed >= MIN_DESCRIPTIONS && OUTCOMES.every((outcome) => seen.has(outcome))) break;
    const { outcomes, disagreement } = await compareCheckers(seed);
    expect(disagreement, `npm run differential -- --seed ${seed} --print`).toBeUndefined();
    for (const outcome of outcomes) seen.add(outcome);
  }
  expect([...seen]).toEqual(expect.arrayContaining(OUTCOMES));
});
