import { expect, test } from 'vitest';
import { lockSubjects } from './lock.ts';
import { lockNumbered } from './lockDerivations.ts';
import { hasPremise, statusOf } from './numberedInvariants.ts';
import { rslSubjects } from './rsl.ts';
import { rslNumbered } from './rslDerivations.ts';
import { shtSubjects } from './sht.ts';
import { shtNumbered } from './shtDerivations.ts';

test.each([
  ['lock', lockNumbered, lockSubjects],
  ['rsl', rslNumbered, rslSubjects],
  ['sht', shtNumbered, shtSubjects],
])('the derivations of %s name its invariants and conditions', (_, numbered, subjects) => {
  expect(numbered.numbers).toEqual(expect.arrayContaining(Object.keys(numbered.derivations)));
  const premises = Object.values(numbered.derivations).flatMap(({ from }) => from);
  for (const { proof } of subjects)
    expect(premises.filter((premise) => !hasPremise(proof, premise))).toEqual([]);
});

const [{ proof }] = rslSubjects;

test('an invariant is only tested once one proof lacks a premise, although a rule has its name', () => {
  expect(statusOf(rslNumbered, [proof]).proved).toContain('R3');
  const { tested } = statusOf(rslNumbered, [proof, { ...proof, lemmas: {} }]);
  expect(tested).toEqual(expect.arrayContaining(['R2', 'R3']));
  expect(tested).not.toContain('R11');
});

test('a new invariant is only tested, even if a condition has its number', () => {
  const mentioning = { ...proof, theorems: { R99: () => true } };
  expect(statusOf({ ...rslNumbered, numbers: ['R99'] }, [mentioning]).tested).toEqual(['R99']);
});
