import { expect, test } from 'vitest';
import { compareCheckers } from './compare.ts';

test('the explorer agrees with a naive search and with campaigns on random descriptions', async () => {
  const seen = new Set<string>();
  for (let seed = 0; seed < 400; seed++) {
    const { outcomes, disagreement } = await compareCheckers(seed);
    expect(disagreement, `npm run differential -- --seed ${seed} --print`).toBeUndefined();
    for (const outcome of outcomes) seen.add(outcome);
  }
  // Every kind of comparison must have occurred.
  expect([...seen]).toEqual(
    expect.arrayContaining([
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
    ]),
  );
});
