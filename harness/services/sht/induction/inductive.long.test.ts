import { describe, expect, test } from 'vitest';
import { mutationsNamed } from '../../../search/campaign/mutation.ts';
import { type Claim, fullClaim, Induction } from '../../../search/induction/induction.ts';
import { search } from '../../../search/induction/search.ts';
import { breaksInvariant } from '../../../testing/breaksInvariant.ts';
import { MUTATIONS } from '../mistakes.ts';
import { type ShtModel, SMALL_CONFIGS, shtModel } from './model.ts';

const MODELS = SMALL_CONFIGS.map((config) => shtModel(config));

const look = (models: readonly ShtModel[], claim: typeof fullClaim, states: number, seed = 1) =>
  search(models, claim, { seed, states, enough: 1, strange: 2 });

describe('the invariants of the hash table', () => {
  test('are inductive, as far as is seen here', () => {
    const found = look(MODELS, fullClaim, 200);
    expect(found.counterexamples).toEqual([]);
    expect(found.states).toBe(200);
    expect(found.distinct).toBeGreaterThan(190);
    const taken = Object.entries(found.actions).filter(([, { changing }]) => changing > 0);
    expect(taken.length).toBeGreaterThan(12);
  });

  test('are all that there are, but B4, of which scenes do not tell', () => {
    const { invariantNames: numbers, invariants: laws } = new Induction(MODELS[0] as ShtModel);
    expect(numbers).toEqual(laws.names.filter((number) => number !== 'B4'));
    expect(numbers.slice(0, 3)).toEqual(['S1', 'S2', 'S3']);
    expect(numbers.length).toBeGreaterThan(25);
  });

  test.each([
    ['S4', 'S26', 'accept'],
    ['S7', 'S21', 'set', 7],
    ['S10', 'S11', 'acceptAgain'],
    ['S18', 'S4', 'delegate'],
  ])('are not without %s: then %s is broken by %s', (missing, broken, action, seed = 1) => {
    const others = (all: readonly string[]) => all.filter((other) => other !== missing);
    const claim: Claim = (all) => ({ hypothesis: others(all), conclusion: others(all) });
    const options = { seed, states: 150, enough: 1, strange: 0 };
    const [found] = search(MODELS, claim, options).counterexamples;
    expect([found?.counterexample.law, found?.counterexample.event.action]).toEqual([
      broken,
      action,
    ]);
  });
});

/** One for most invariants, of those that few states show. */
const SHOWN_SOON = [
  'does not remember what it has accepted',
  'acknowledges what it has not accepted',
  'skips a number',
  'keeps only the last message that it has sent',
  'sends under another number than it keeps',
  'notes what it has not sent',
  'takes a range from a key to itself for one with keys',
  'loses a piece on the way',
  'still has what it hands on',
  'adopts a key less',
  'answers a set with what was there before',
  'refuses for another reason',
  'redirects to itself',
  'restart: forgets its table',
  'restart: counts its delegations anew',
];

describe('a protocol that is wrong is seen to be, within a step', () => {
  const isBroken = breaksInvariant(MODELS, 300);

  test.each(mutationsNamed(MUTATIONS, SHOWN_SOON))('if it $name', ({ change }) => {
    expect(isBroken(change)).toBe(true);
  });
});
