import { describe, expect, test } from 'vitest';
import { disabledByClauseKey } from '../../simulator/hosts/actionScheduler.ts';
import { emptyTally } from '../batch.ts';
import type { CampaignFailure } from '../behaviour/failure.ts';
import { verdictOf } from '../verdict.ts';
import {
  addCoverage,
  type Coverage,
  disabledKey,
  emptyCoverage,
  neverHappened,
} from './coverage.ts';

const COLD = disabledByClauseKey('sing', 'it is warm');

const COVERAGE: Coverage = {
  actions: { dance: 2, sing: 0 },
  disabled: { dance: 0, sing: 5 },
  clauses: { [COLD]: 0, [disabledByClauseKey('sing', 'it is day')]: 5 },
  faults: { 'it rained': 1, 'it snowed': 0 },
  sometimes: { 'all were happy': 0 },
};

const covered = (...never: readonly string[]): Coverage => {
  const all = emptyCoverage();
  addCoverage(all, COVERAGE, never);
  addCoverage(all, COVERAGE, never);
  return all;
};

describe('campaign coverage', () => {
  test('sums counts and lists the items that never happened', () => {
    expect(covered()).toMatchObject({ actions: { dance: 4, sing: 0 }, disabled: { sing: 10 } });
    expect(neverHappened(covered())).toEqual([
      'a host takes sing',
      'dance is not allowed',
      'sing is not allowed, because this is false: it is warm',
      'it snowed',
      'all were happy',
    ]);
  });

  test('omits impossible items, unless they are possible in another behaviour', () => {
    const impossible = ['sing', disabledKey('dance'), COLD, 'it snowed', 'all were happy'];
    expect(neverHappened(covered(...impossible))).toEqual([]);
    const both = covered(...impossible);
    addCoverage(both, COVERAGE, []);
    expect(neverHappened(both)).toHaveLength(5);
  });

  test('includes optional goals only if they are met', () => {
    const all = emptyCoverage();
    const met = { ...COVERAGE, sometimes: { 'all were happy': 1, 'it was late': 0 } };
    addCoverage(all, met, Object.keys(met.sometimes));
    expect(all.sometimes).toEqual({ 'all were happy': 1 });
  });

  test('distinguishes an action that is never taken from one that is never disabled', () => {
    expect(neverHappened(covered('dance'))).toContain('dance is not allowed');
    expect(neverHappened(covered(disabledKey('sing')))).toContain('a host takes sing');
  });
});

describe('the verdict', () => {
  const refusal = { boundary: 'B3', clause: 'an invariant', message: 'refused' } as const;
  const failure = { refusal } as CampaignFailure;
  const stepped = { ...emptyTally(), specSteps: 1 };
  const [missing, strict, lax] = [['rain'], { requireCoverage: true }, { requireCoverage: false }];
  const passing = { failure: undefined, never: [], tally: stepped };
  const defaults = { ...lax, usualRuns: 100, options: { hosts: undefined, settings: {} } };
  const restarts = (count: number) => ({ 'a host was started again': count });
  const resultAfter = (behaviours: number) => ({ ...passing, tally: { ...stepped, behaviours } });

  test.each([
    ['green', lax, { failure: undefined, never: [], tally: stepped }],
    ['green', strict, { failure: undefined, never: [], tally: stepped }],
    ['green', lax, { failure: undefined, never: missing, tally: stepped }],
    ['incomplete', strict, { failure: undefined, never: missing, tally: stepped }],
    ['green', lax, { failure: undefined, never: [], tally: { ...stepped, undecided: 7 } }],
    ['incomplete', strict, { failure: undefined, never: [], tally: { ...stepped, undecided: 7 } }],
    [
      'incomplete',
      strict,
      { failure: undefined, never: [], tally: { ...stepped, kept: 98, undecided: 2 } },
    ],
    [
      'green',
      strict,
      { failure: undefined, never: [], tally: { ...stepped, kept: 99, undecided: 1 } },
    ],
    ['green', defaults, { ...resultAfter(99), never: missing }],
    ['incomplete', defaults, { ...resultAfter(100), never: missing }],
    ['green', defaults, resultAfter(100)],
    ['green', { ...defaults, options: { hosts: 2 } }, { ...resultAfter(100), never: missing }],
    [
      'green',
      { ...defaults, options: { settings: { keys: 2 } } },
      { ...resultAfter(100), never: missing },
    ],
    ['incomplete', lax, { ...passing, stoppedBy: 'signal' }],
    ['green', lax, { ...passing, stoppedBy: 'time' }],
    ['refused', lax, { ...passing, failure, stoppedBy: 'signal' }],
    ['green', lax, { ...passing, tally: { ...stepped, checked: { B1: 1, B7: 1 } } }],
    ['vacuous', lax, { ...passing, tally: { ...stepped, checked: { B1: 1, B7: 0 } } }],
    ['vacuous', lax, { ...passing, tally: { ...stepped, checked: { B7: 5 + Number.NaN } } }],
    [
      'vacuous',
      lax,
      { ...passing, tally: { ...stepped, checked: { B5: 0 }, faults: restarts(1) } },
    ],
    ['green', lax, { ...passing, tally: { ...stepped, checked: { B5: 0 }, faults: restarts(0) } }],
    ['vacuous', lax, { failure: undefined, never: [], tally: emptyTally() }],
    ['vacuous', strict, { failure: undefined, never: missing, tally: emptyTally() }],
    ['incomplete', { namedGoals: missing }, { ...passing, never: missing }],
    ['green', { namedGoals: ['snow'] }, { ...passing, never: missing }],
    ['green', { strict: true }, { ...passing, never: missing }],
    ['green', { namedGoals: missing, strict: false }, { ...passing, never: missing }],
    [
      'incomplete',
      { namedGoals: [] },
      { ...passing, tally: { ...stepped, kept: 999, undecided: 1 } },
    ],
    [
      'incomplete',
      { namedGoals: [] },
      { ...passing, tally: { ...stepped, histories: 999, unclear: 1 } },
    ],
    ['incomplete', {}, { ...passing, tally: { ...stepped, exercised: { expected: { a: 0 } } } }],
    ['vacuous', {}, { ...passing, tally: { ...stepped, exercised: { required: { a: 0 } } } }],
    ['green', { strict: false }, { ...passing, tally: emptyTally() }],
    ['incomplete', { strict: false }, { ...passing, stoppedBy: 'signal' }],
    ['refused', { strict: false }, { ...passing, failure }],
    ['refused', lax, { failure, never: [], tally: stepped }],
    ['refused', strict, { failure, never: missing, tally: emptyTally() }],
  ] as const)('is %s, given %j and %j', (verdict, request, result) => {
    expect(verdictOf(request, result)).toBe(verdict);
  });
});
