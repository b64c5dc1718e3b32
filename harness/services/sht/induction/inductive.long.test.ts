// @module-tag deep
import { describe, expect, test } from 'vitest';
import { mutationsNamed } from '../../../campaign/generation/mutation.ts';
import { breaksInvariant } from '../../../dev/testing/checkers/breaksInvariant.ts';
import { type Claim, fullClaim, Induction } from '../../../induction/induction.ts';
import { search } from '../../../induction/search.ts';
import { MUTATIONS } from '../mistakes.ts';
import { type ShtInductionModel, SMALL_CONFIGS, shtModel } from './model.ts';

const MODELS = SMALL_CONFIGS.map((config) => shtModel(config));

const searchStates = (
  models: readonly ShtInductionModel[],
  claim: typeof fullClaim,
  states: number,
  seed = 1,
) => search(models, claim, { seed, states, enough: 1, strange: 2 });

describe('the invariants of the hash table', () => {
  test('are inductive on a sample of states', () => {
    const result = searchStates(MODELS, fullClaim, 200);
    expect(result.counterexamples).toEqual([]);
    expect(result.states).toBe(200);
    expect(result.distinct).toBeGreaterThan(190);
    const taken = Object.entries(result.actions).filter(([, { changing }]) => changing > 0);
    expect(taken.length).toBeGreaterThan(12);
  });

  test('are all checked, except B4, which generated states do not determine', () => {
    const { invariantNames, invariants } = new Induction(MODELS[0] as ShtInductionModel);
    expect(invariantNames).toEqual(invariants.names.filter((number) => number !== 'B4'));
    expect(invariantNames.slice(0, 3)).toEqual(['S1', 'S2', 'S3']);
    expect(invariantNames.length).toBeGreaterThan(25);
  });

  test.each([
    ['S4', 'S26', 'accept'],
    ['S7', 'S16', 'refuse', 7],
    ['S10', 'S11', 'acceptAgain'],
    ['S18', 'S4', 'delegate'],
  ])(
    'are not inductive without %s: then %s is violated by %s',
    (missing, broken, action, seed = 1) => {
      const others = (all: readonly string[]) => all.filter((other) => other !== missing);
      const claim: Claim = (all) => ({ hypothesis: others(all), conclusion: [broken] });
      const options = { seed, states: 150, enough: 1, strange: 0 };
      const [result] = search(MODELS, claim, options).counterexamples;
      expect([result?.counterexample.invariant, result?.counterexample.event.action]).toEqual([
        broken,
        action,
      ]);
    },
  );
});

/** Mutations that few states suffice to kill; roughly one for each invariant. */
const QUICKLY_KILLED = [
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

describe('a mutated protocol violates an invariant within one step', () => {
  const isBroken = breaksInvariant(MODELS, 300);

  test.each(mutationsNamed(MUTATIONS, QUICKLY_KILLED))('if it $name', ({ change }) => {
    expect(isBroken(change)).toBe(true);
  });
});
