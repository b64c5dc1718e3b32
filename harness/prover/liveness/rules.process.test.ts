import { afterAll, describe, expect, test } from 'vitest';
import { byTier } from '../../testing/tiers.ts';
import { openSolver } from '../smt/solver.ts';
import { EVASIONS } from './testing/evasions.ts';
import { absurdBy, INVALID_PROOFS, isHigh, isLow, rise } from './testing/invalidProofs.ts';
import { derivationOf, objectionsTo, withSession } from './testing/solve.ts';
import { subjectOf, type ToyClaim } from './testing/toy.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const STRIDE = byTier({ gate: 12, deep: 1 });

describe('a false theorem is not proved', { tags: 'scaled' }, () => {
  const invalid = Object.entries(INVALID_PROOFS).filter(
    ([, { isInfinite }], index) => isInfinite || index % STRIDE === 0,
  );
  test.each([...invalid, ...Object.entries(EVASIONS)])('by %s', async (_, claim) => {
    expect(await objectionsTo(claim, solver)).toEqual([expect.stringContaining(claim.objection)]);
  });
});

describe('the probes', { tags: 'deep' }, () => {
  const claim: ToyClaim = {
    moves: { rise, take: { receives: 1 } },
    goal: { at: 'a', state: isHigh },
    proof: { absurd: absurdBy('rise') },
  };

  const areContradictory = (assumes: NonNullable<ToyClaim['assumes']>) =>
    withSession(subjectOf(claim), solver, async ({ proverOf }) => {
      const derivation = derivationOf({ ...claim, assumes });
      return (await Promise.all(derivation.probes.map(proverOf(derivation)))).includes(true);
    });

  test('accept assumptions that can hold', async () => {
    expect(await areContradictory({ late: { state: isHigh, receives: () => true } })).toBe(false);
  });

  test.each<[string, NonNullable<ToyClaim['assumes']>]>([
    ['all states of a host', { high: { at: 'b', state: isHigh }, low: { state: isLow } }],
    ['the initial state', { high: { at: 'b', state: isHigh, always: true } }],
    ['an assumed packet', { requests: { receives: () => false } }],
    ['a fair step', { never: { step: ({ action }) => action !== 'rise' } }],
  ])('find assumptions that exclude %s', async (_, assumes) => {
    expect(await areContradictory(assumes)).toBe(true);
  });
});
