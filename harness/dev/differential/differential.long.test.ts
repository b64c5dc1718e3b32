// @module-tag scaled
import { expect, test } from 'vitest';
import { LIVENESS_PARTS } from '../../models/compile/compiledSystem.ts';
import { byTier } from '../testing/tiers.ts';
import { compareCheckers } from './compare.ts';
import { compareVariants } from './metamorphic.ts';

const MIN_DESCRIPTIONS = byTier({ gate: 20, deep: 100, soak: 400 });

const ALL_OUTCOMES = [
  'holds',
  'violated',
  'impure',
  'deadlock',
  'no packets',
  'liveness holds',
  'liveness violated',
  'liveness starves',
  ...LIVENESS_PARTS.flatMap((part) => [
    `${part} holds with deaths`,
    `${part} violated with deaths`,
  ]),
  'a campaign finds a violation of liveness',
  'a campaign finds a violation of a feature reported as unchecked',
];

/** The kinds of comparison that must occur. */
const OUTCOMES = byTier({ gate: ['holds', 'violated'], deep: ALL_OUTCOMES });

test('verdicts depend neither on names nor on the kind of a table, and more options remove no violation', {
  tags: 'deep',
}, async () => {
  const seen = new Set<string>();
  for (let seed = 0; seed < byTier({ gate: 90, soak: 300 }); seed++) {
    const { outcomes, disagreement } = await compareVariants(seed);
    expect(
      disagreement,
      `npm run differential -- --variants --seed ${seed} --print`,
    ).toBeUndefined();
    for (const outcome of outcomes) seen.add(outcome);
  }
  for (const relation of ['other names', 'fewer options', 'a Map for a record']) {
    for (const verdict of ['holds', 'violated', 'liveness violated'])
      expect(seen).toContain(`${relation}: ${verdict}`);
  }
});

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
