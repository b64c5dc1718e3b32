// @module-tag deep
import { afterAll, expect, test } from 'vitest';
import { summaryOf } from '../../dev/testing/prover/layered/flawedToys.ts';
import { EVASIONS, statedToy } from '../../dev/testing/prover/layered/statedToys.ts';
import { proveLayered } from '../proveLayered.ts';
import { openSolver } from '../smt/solver.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const prove = async (attempt: Parameters<typeof statedToy>[0]) =>
  summaryOf(await proveLayered(statedToy(attempt), { solver, effort: 0.02 }));

test('a true statement is proved', async () => {
  expect(await prove({})).toBe('proved');
});

test.each(Object.entries(EVASIONS))('a false statement is not proved by %s', async (_, attempt) => {
  expect(await prove(attempt)).toMatch(attempt.expected);
});
