// @module-tag scaled
import { expect, test } from 'vitest';
import { byTier } from '../testing/tiers.ts';
import { compile } from './compile.ts';
import { composeExample, composeGenerated, EXAMPLES } from './compose.ts';
import { generateWhole } from './generate.ts';
import { ALL_PARTS, partsIn } from './parts.ts';

/** The minimum. More follow until all of `OUTCOMES` have occurred. */
const DESCRIPTIONS = byTier({ gate: 12, deep: 150, soak: 600 });
/** The outcomes occur soon after this seed. */
const FIRST_SEED = 24;
const MAX_EXTRA_DESCRIPTIONS = 60;
const COMPARED_EXAMPLES = byTier({
  gate: ['chain', 'lease', 'twoPhase', 'viewstamped'],
  deep: EXAMPLES,
});
const SEEDS_OF_EXAMPLES = byTier({ gate: [2], deep: [0, 1], soak: [0, 1, 3, 4, 5] });

/** The comparisons that must occur. */
const OUTCOMES = [
  'a green behaviour of the impl is a scenario',
  'a green behaviour of the protocol is a scenario',
  'a violating behaviour of the impl is a scenario',
  'a violating behaviour of the protocol is a scenario',
  'the stepper repeats a green behaviour',
  'the stepper repeats a violating behaviour',
  'the stepper repeats a path of the explorer, with ticks',
  'the simulator repeats a violation of the explorer',
  'the deep search finds no violation',
  'a trace is legal',
  'a trace is legal, with restarts',
];

test('the generated descriptions have every part that a description may have', () => {
  const seeds = Array.from(
    { length: byTier({ gate: 150, soak: DESCRIPTIONS }) },
    (_, seed) => seed,
  );
  const seen = new Set(seeds.flatMap((seed) => [...partsIn(compile(generateWhole(seed).source))]));
  expect(ALL_PARTS.filter((part) => !seen.has(part))).toEqual([]);
});

test('all tools agree on random descriptions', async () => {
  const seen = new Set<string>();
  for (let count = 0; count < DESCRIPTIONS + MAX_EXTRA_DESCRIPTIONS; count++) {
    if (count >= DESCRIPTIONS && OUTCOMES.every((outcome) => seen.has(outcome))) break;
    const seed = FIRST_SEED + count;
    const { outcomes, disagreement } = await composeGenerated(seed);
    expect(disagreement, `npm run differential -- --tools --seed ${seed} --print`).toBeUndefined();
    for (const outcome of outcomes) seen.add(outcome);
  }
  expect([...seen]).toEqual(expect.arrayContaining(OUTCOMES));
}, 900_000);

test.each(COMPARED_EXAMPLES)('all tools agree on the example %s', async (name) => {
  for (const seed of SEEDS_OF_EXAMPLES)
    expect((await composeExample(name, seed)).disagreement).toBeUndefined();
});

test.each([
  ['a violating restart is replayed in the stepper', 'provedFencing', 3208837],
  ['a scenario omits the initial choices of hosts that shrinking has removed', 'chain', 3208835],
])('%s', async (_, name, seed) => {
  expect((await composeExample(name, seed)).disagreement).toBeUndefined();
});
