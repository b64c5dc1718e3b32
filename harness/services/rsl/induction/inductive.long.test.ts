// @module-tag deep
import { describe, expect, test } from 'vitest';
import { mutationsNamed } from '../../../campaign/generation/mutation.ts';
import { breaksInvariant } from '../../../dev/testing/checkers/breaksInvariant.ts';
import { type Claim, fullClaim, Induction, relativeClaim } from '../../../induction/induction.ts';
import { formatCounterexample } from '../../../induction/report.ts';
import { search } from '../../../induction/search.ts';
import { shrink } from '../../../induction/shrink.ts';
import { supportingInvariants } from '../../../induction/supportingInvariants.ts';
import { MUTATIONS } from '../mistakes.ts';
import { MEMBERSHIP_CONFIG, type RslInductionModel, rslModel, SMALL_CONFIGS } from './model.ts';

const MODELS = SMALL_CONFIGS.map((config) => rslModel(config));

const searchModels = (
  models: readonly RslInductionModel[],
  claim: typeof fullClaim,
  states: number,
  seed = 1,
) => search(models, claim, { seed, states, enough: 1, strange: 2 });

describe('the invariants of the replicated service', () => {
  test('are inductive in the sampled states', () => {
    const found = searchModels(MODELS, fullClaim, 120);
    expect(found.counterexamples).toEqual([]);
    expect(found.states).toBe(120);
    expect(found.distinct).toBeGreaterThan(110);
    const taken = Object.entries(found.actions).filter(([, { changing }]) => changing > 0);
    expect(taken.length).toBeGreaterThan(25);
  });

  test('are inductive in sampled states with membership changes', () => {
    const configurationNumbers: number[] = [];
    const model = rslModel(MEMBERSHIP_CONFIG);
    const { ghostOf } = model;
    const instrumented = {
      ...model,
      ghostOf: (...args: Parameters<typeof ghostOf>) => {
        const ghost = ghostOf(...args);
        configurationNumbers.push(ghost.history.configurationOf(ghost.history.length)?.number ?? 0);
        return ghost;
      },
    };
    expect(searchModels([instrumented], fullClaim, 150).counterexamples).toEqual([]);
    expect(Math.max(...configurationNumbers)).toBeGreaterThan(0);
  });

  test('are checked in states that the seed determines', () => {
    const statistics = (seed: number) => {
      const { steps, changing, actions } = searchModels(MODELS, fullClaim, 12, seed);
      return { steps, changing, actions };
    };
    expect(statistics(3)).toEqual(statistics(3));
    expect(statistics(4)).not.toEqual(statistics(3));
  });

  test.each([
    ['R3', 'R8', 'vote'],
    ['R4', 'R5', 'repeat2a'],
    ['R18', 'R19', 'promise'],
    ['R21', 'R5', 'proposeVoted'],
    ['R23', 'R24', 'decide'],
    ['R24', 'B4', 'execute'],
    ['R25', 'B4', 'answerFromCache'],
  ])('are not inductive without %s: %s is then broken by %s', (missing, broken, action) => {
    const others = (all: readonly string[]) => all.filter((other) => other !== missing);
    const claim: Claim = (all) => ({ hypothesis: others(all), conclusion: others(all) });
    const options = { seed: 3, states: 5_000, enough: 1, strange: 0 };
    const [found] = search(MODELS, claim, options).counterexamples;
    expect([found?.counterexample.invariant, found?.counterexample.event.action]).toEqual([
      broken,
      action,
    ]);
  });
});

describe('a counterexample', () => {
  test('remains a counterexample after shrinking', () => {
    const claim = relativeClaim('R24');
    const [found] = searchModels(MODELS, claim, 500).counterexamples;
    if (found === undefined) throw new Error('expected a counterexample');
    const model = MODELS[found.model] as RslInductionModel;
    const induction = new Induction(model, claim);
    const shrunk = shrink(induction, found.counterexample);
    expect(shrunk.state.sent.length).toBeLessThan(2);
    expect(induction.distance(shrunk.state)).toBe(0);
    expect(induction.violationAfter(induction.view(shrunk.state), shrunk.event)?.invariant).toBe(
      'R24',
    );
    const report = formatCounterexample(MODELS, { ...found, counterexample: shrunk }).join('\n');
    expect(report).toMatch(/is in its initial state[\s\S]* takes .*, and R24 no longer holds:/);
  });
});

describe('supportingInvariants', () => {
  const { names } = new Induction(MODELS[0] as RslInductionModel).invariants;
  const options = { seed: 2, states: 600, strange: 1, enough: 1 };

  test('finds none for an invariant that is inductive on its own', () => {
    expect(supportingInvariants(MODELS, 'R17', names, { ...options, states: 60 })).toMatchObject({
      needs: [],
      remaining: undefined,
    });
  });

  test('finds each with a counterexample that only it excludes', () => {
    const { needs, because, remaining } = supportingInvariants(MODELS, 'R24', names, options);
    expect(needs).toEqual(expect.arrayContaining(['R23', 'R38']));
    expect([[...because.keys()], remaining]).toEqual([needs, undefined]);
  });

  test('returns the counterexample that no invariant excludes', () => {
    const rest = names.filter((number) => number !== 'R31');
    const { remaining } = supportingInvariants(MODELS, 'R29', rest, options);
    expect(remaining?.counterexample.invariant).toBe('R29');
  });
});

/** Mutations that a few states expose, roughly one per invariant. */
const QUICKLY_KILLED = [
  'votes and does not raise its promise',
  'keeps no votes',
  'says that it has voted for nothing',
  'proposes an invented request',
  'proposes twice for an operation',
  'counts a vote for each replica',
  'counts a promise that comes twice as two',
  'decides when one fewer than a quorum has voted',
  'does not keep what the application has become',
  'answers under the next number',
  'says that it is one operation further',
  'goes back to an earlier view',
  'doubles an epoch each time that it suspects a leader',
  'restart: an acceptor forgets its promise',
  'restart: a proposer forgets which ballots it has led',
];

describe('a mutant breaks an invariant from a generated state', () => {
  const isBroken = breaksInvariant(MODELS, 400);

  test.each(mutationsNamed(MUTATIONS, QUICKLY_KILLED))('$name', ({ change }) => {
    expect(isBroken(change)).toBe(true);
  });
});
