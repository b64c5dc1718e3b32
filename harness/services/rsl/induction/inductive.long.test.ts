import { describe, expect, test } from 'vitest';
import { mutationsNamed } from '../../../search/campaign/mutation.ts';
import {
  aloneWith,
  type Claim,
  everything,
  Induction,
} from '../../../search/induction/induction.ts';
import { tellFound } from '../../../search/induction/report.ts';
import { search } from '../../../search/induction/search.ts';
import { shrink } from '../../../search/induction/shrink.ts';
import { supportingInvariants } from '../../../search/induction/supportingInvariants.ts';
import { breaksInvariant } from '../../../testing/drawnStates.ts';
import { MUTATIONS } from '../mistakes.ts';
import { CHANGING, type RslModel, rslModel, SMALL_CONFIGS } from './model.ts';

const MODELS = SMALL_CONFIGS.map((config) => rslModel(config));

const look = (models: readonly RslModel[], claim: typeof everything, states: number, seed = 1) =>
  search(models, claim, { seed, states, enough: 1, strange: 2 });

describe('the invariants of the replicated service', () => {
  test('are inductive, as far as is seen here', () => {
    const found = look(MODELS, everything, 120);
    expect(found.counterexamples).toEqual([]);
    expect(found.states).toBe(120);
    expect(found.distinct).toBeGreaterThan(110);
    const taken = Object.entries(found.actions).filter(([, { changing }]) => changing > 0);
    expect(taken.length).toBeGreaterThan(25);
  });

  test('are inductive where members change, as far as is seen here', () => {
    const known: number[] = [];
    const model = rslModel(CHANGING);
    const { ghostOf } = model;
    const watched = {
      ...model,
      ghostOf: (...scene: Parameters<typeof ghostOf>) => {
        const ghost = ghostOf(...scene);
        known.push(ghost.history.configurationOf(ghost.history.length)?.number ?? 0);
        return ghost;
      },
    };
    expect(look([watched], everything, 150).counterexamples).toEqual([]);
    expect(Math.max(...known)).toBeGreaterThan(0);
  });

  test('are tried the same from the same seed, and otherwise not', () => {
    const figures = (seed: number) => {
      const { steps, changing, actions } = look(MODELS, everything, 12, seed);
      return { steps, changing, actions };
    };
    expect(figures(3)).toEqual(figures(3));
    expect(figures(4)).not.toEqual(figures(3));
  });

  test.each([
    ['R3', 'R8', 'vote'],
    ['R4', 'R3', 'proposeBatch'],
    ['R18', 'R19', 'promise'],
    ['R21', 'R5', 'proposeBatch'],
    ['R23', 'R24', 'decide'],
    ['R24', 'R22', 'execute'],
    ['R25', 'B4', 'answerFromCache'],
  ])('are not without %s: then %s is broken by %s', (missing, broken, action) => {
    const others = (all: readonly string[]) => all.filter((other) => other !== missing);
    const claim: Claim = (all) => ({ hypothesis: others(all), conclusion: others(all) });
    const options = { seed: 1, states: 400, enough: 1, strange: 0 };
    const [found] = search(MODELS, claim, options).counterexamples;
    expect([found?.counterexample.law, found?.counterexample.event.action]).toEqual([
      broken,
      action,
    ]);
  });
});

describe('a counterexample', () => {
  test('is made simple, and stays one', () => {
    const claim = aloneWith('R24');
    const [found] = look(MODELS, claim, 500).counterexamples;
    if (found === undefined) throw new Error('there is one');
    const model = MODELS[found.model] as RslModel;
    const induction = new Induction(model, claim);
    const simple = shrink(induction, found.counterexample);
    expect(simple.state.sent.length).toBeLessThan(2);
    expect(induction.distance(simple.state)).toBe(0);
    expect(induction.broken(induction.view(simple.state), simple.event)?.law).toBe('R24');
    const told = tellFound(MODELS, { ...found, counterexample: simple }).join('\n');
    expect(told).toMatch(/as at the beginning[\s\S]* takes .*, and R24 no longer holds:/);
  });
});

describe('what a law needs', () => {
  const { numbers } = new Induction(MODELS[0] as RslModel).laws;
  const options = { seed: 2, states: 600, strange: 1, enough: 1 };

  test('is nothing, for one that is inductive on its own', () => {
    expect(supportingInvariants(MODELS, 'R17', numbers, { ...options, states: 60 })).toMatchObject({
      needs: [],
      remaining: undefined,
    });
  });

  test('is found, each with a counterexample that only it excludes', () => {
    const { needs, because, remaining } = supportingInvariants(MODELS, 'R24', numbers, options);
    expect(needs).toEqual(expect.arrayContaining(['R23', 'R38']));
    expect([[...because.keys()], remaining]).toEqual([needs, undefined]);
  });

  test('is not to be had, where nothing excludes a counterexample', () => {
    const rest = numbers.filter((number) => number !== 'R31');
    const { remaining } = supportingInvariants(MODELS, 'R29', rest, options);
    expect(remaining?.counterexample.law).toBe('R29');
  });
});

/** One for most invariants, of those that few states show. */
const SHOWN_SOON = [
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

describe('from a state that is drawn, a wrong service breaks an invariant: it', () => {
  const isBroken = breaksInvariant(MODELS, 400);

  test.each(mutationsNamed(MUTATIONS, SHOWN_SOON))('$name', ({ change }) => {
    expect(isBroken(change)).toBe(true);
  });
});
