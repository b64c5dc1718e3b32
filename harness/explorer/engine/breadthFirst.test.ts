import { describe, expect, test } from 'vitest';
import { clause } from '../../../spec/framework/verdict.ts';
import { dieHard, type Jugs } from '../../dev/testing/models/dieHard.ts';
import { peterson } from '../../dev/testing/models/peterson.ts';
import { readersWriters } from '../../dev/testing/models/readersWriters.ts';
import { twoPhase } from '../../dev/testing/models/twoPhase.ts';
import { type ExploreOptions, explore } from './breadthFirst.ts';
import { invariants, type Model } from './model.ts';

/** The published figures count initial states as generated, and number levels from 1. */
const count = (model: Model<never, never>, options?: ExploreOptions) => {
  const result = explore(model, options);
  return {
    states: result.distinctStates,
    generated: result.transitions + 1,
    levels: result.depth + 1,
    complete: result.complete,
    violation: result.counterexample?.violation,
  };
};

describe('the explorer reproduces published counts', () => {
  test.each<[string, Model<never, never>, number, number | undefined, number | undefined]>([
    ['Die Hard', dieHard as never, 16, 97, undefined],
    ['Peterson', peterson as never, 42, 77, 11],
    ['two-phase commit, 3', twoPhase(3) as never, 288, 1146, 11],
    ['two-phase commit, 5', twoPhase(5) as never, 8832, undefined, undefined],
    ['readers and writers', readersWriters(3) as never, 21527, 59674, 13],
  ])('%s: %#', (_, model, states, generated, levels) => {
    const counted = count(model);
    expect(counted.states).toBe(states);
    if (generated !== undefined) expect(counted.generated).toBe(generated);
    if (levels !== undefined) expect(counted.levels).toBe(levels);
    expect(counted.complete).toBe(true);
    expect(counted.violation).toBeUndefined();
  });
});

const wants4: Model<Jugs> = {
  ...dieHard,
  checkState: invariants({
    'not 4': ({ big }) => clause('the big jug does not hold 4 gallons', big !== 4),
  }),
};

describe('a counterexample', () => {
  test('is a shortest one: six steps to four gallons', () => {
    const { counterexample, complete, bounds } = explore(wants4);
    expect(counterexample?.violation).toEqual({
      failed: 'not 4',
      because: [{ failed: 'the big jug does not hold 4 gallons' }],
    });
    expect(counterexample?.behaviour.initial).toEqual({ small: 0, big: 0 });
    expect(counterexample?.behaviour.steps.map(({ action, state }) => [action, state])).toEqual([
      ['fill the big jug', { small: 0, big: 5 }],
      ['pour from big to small', { small: 3, big: 2 }],
      ['empty the small jug', { small: 0, big: 2 }],
      ['pour from big to small', { small: 2, big: 0 }],
      ['fill the big jug', { small: 2, big: 5 }],
      ['pour from big to small', { small: 3, big: 4 }],
    ]);
    expect(complete).toBe(false);
    expect(bounds).toEqual([]);
  });

  test('ends with the violating step, even if that leads to a known state', () => {
    const { counterexample } = explore({
      ...dieHard,
      checkStep: (s, action) =>
        clause('no full jug is emptied', !(action === 'empty the big jug' && s.big === 5)),
    });
    expect(counterexample?.violation.failed).toBe('no full jug is emptied');
    expect(counterexample?.behaviour.steps.map(({ action }) => action)).toEqual([
      'fill the big jug',
      'empty the big jug',
    ]);
  });

  test('may be an initial state', () => {
    const { counterexample, distinctStates } = explore({
      ...wants4,
      initial: () => [
        { small: 0, big: 0 },
        { small: 0, big: 4 },
      ],
    });
    expect(counterexample?.behaviour).toEqual({ initial: { small: 0, big: 4 }, steps: [] });
    expect(distinctStates).toBe(2);
  });

  test('may be a deadlock', () => {
    const counting: Model<number> = {
      name: 'counting to 3',
      initial: () => [0],
      successors: (s, visit) => {
        if (s < 3) visit('count', s + 1);
      },
    };
    expect(explore(counting)).toMatchObject({ deadlocks: 1, complete: true, distinctStates: 4 });
    const { counterexample } = explore(counting, { checkDeadlock: true });
    expect(counterexample?.violation.failed).toBe('some step is possible');
    expect(counterexample?.behaviour.steps).toHaveLength(3);
  });

  test('cannot be rebuilt for an impure model', () => {
    let calls = 0;
    const impure: Model<number> = {
      name: 'impure',
      initial: () => [0],
      successors: (s, visit) => {
        if (calls++ < 3) visit('count', s + 1);
      },
      checkState: invariants({ small: (s) => clause('s < 3', s < 3) }),
    };
    expect(() => explore(impure)).toThrow('different successors');
  });
});

describe('the explorer reports the limit that it reached', () => {
  test('a bound on states', () => {
    const result = explore(twoPhase(3), { maxStates: 100 });
    expect(result.complete).toBe(false);
    expect(result.distinctStates).toBeGreaterThanOrEqual(100);
    expect(result.distinctStates).toBeLessThan(110);
    expect(result.bounds).toEqual([{ bound: 'maxStates', unexpanded: expect.any(Number) }]);
    expect(result.bounds[0]?.unexpanded).toBeGreaterThan(0);
  });

  test('a bound on depth, with the number of unexpanded states', () => {
    const result = explore(dieHard, { maxDepth: 1 });
    expect(result).toMatchObject({ complete: false, depth: 1, distinctStates: 3 });
    expect(result.bounds).toEqual([{ bound: 'maxDepth', unexpanded: 2 }]);
    expect(explore(dieHard, { maxDepth: 8 })).toMatchObject({ complete: true, bounds: [] });
  });

  test('a bound on time', () => {
    let seconds = 0;
    const result = explore(twoPhase(5), { maxSeconds: 3, clock: () => seconds++ });
    expect(result.complete).toBe(false);
    expect(result.bounds).toEqual([{ bound: 'maxSeconds', unexpanded: expect.any(Number) }]);
  });

  test('a constraint, though states that break it are still checked', () => {
    const constrained = { ...wants4, constraint: ({ big }: Jugs) => big !== 2 };
    const result = explore(constrained);
    expect(result.complete).toBe(false);
    expect(result.bounds).toEqual([{ bound: 'constraint', unexpanded: expect.any(Number) }]);
    expect(explore({ ...wants4, constraint: ({ big }: Jugs) => big !== 4 })).toMatchObject({
      counterexample: { violation: { failed: 'not 4' } },
    });
  });

  test('the action counts add up to the transitions under any bound', () => {
    for (let maxDepth = 0; maxDepth < 12; maxDepth++) {
      const result = explore(twoPhase(3), { maxDepth });
      const taken = Object.values(result.coverage).reduce((sum, times) => sum + times, 0);
      expect(taken).toBe(result.transitions);
      expect(result.complete).toBe(result.bounds.length === 0);
    }
  });
});

describe('the explorer reports', () => {
  test('how often each action was taken, and which never was', () => {
    const { coverage, transitions } = explore({ ...dieHard, actions: ['break a jug'] });
    expect(coverage['break a jug']).toBe(0);
    expect(coverage['fill the big jug']).toBe(16);
    expect(transitions).toBe(96);
  });

  test('its progress', () => {
    const progress: number[] = [];
    let seconds = 0;
    explore(twoPhase(5), {
      clock: () => seconds++,
      progressEvery: 2,
      onProgress: ({ distinctStates }) => progress.push(distinctStates),
    });
    expect(progress.length).toBeGreaterThan(3);
    expect(progress).toEqual([...progress].sort((a, b) => a - b));
  });

  test('the probability of a fingerprint collision', () => {
    const { collisionProbability } = explore(twoPhase(3));
    expect(collisionProbability).toBeGreaterThan(0);
    expect(collisionProbability).toBeLessThan(1e-14);
  });

  test('equivalent steps with their multiplicity', () => {
    const result = explore<number>({
      name: 'alike',
      initial: () => [0],
      successors: (s, visit) => visit('stay', s, 7),
    });
    expect(result).toMatchObject({ transitions: 7, distinctStates: 1, deadlocks: 0 });
    expect(result.coverage).toEqual({ stay: 7 });
  });
});
