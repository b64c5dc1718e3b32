// @module-tag deep
import { afterAll, describe, expect, test } from 'vitest';
import { EVASIONS } from '../../dev/testing/prover/liveness/evasions.ts';
import {
  absurdBy,
  INVALID_PROOFS,
  isHigh,
  isLow,
  rise,
} from '../../dev/testing/prover/liveness/invalidProofs.ts';
import { rejectionsOf } from '../../dev/testing/prover/liveness/solve.ts';
import { subjectOf, type ToyClaim } from '../../dev/testing/prover/liveness/toy.ts';
import { proveLayered } from '../proveLayered.ts';
import { openSolver } from '../smt/solver.ts';

const solver = await openSolver();
afterAll(() => solver.close());

describe('a false theorem is not proved', () => {
  test.each([...Object.entries(INVALID_PROOFS), ...Object.entries(EVASIONS)])(
    'by %s',
    async (_, claim) => {
      expect(await rejectionsOf(claim, solver)).toEqual([expect.stringContaining(claim.rejection)]);
    },
  );
});

describe('assumptions', () => {
  const prove = (assumes: NonNullable<ToyClaim['assumes']>) =>
    proveLayered(
      subjectOf({
        moves: { rise, take: { receives: 1 } },
        assumes,
        goal: { at: 'a', state: isHigh },
        proof: { absurd: absurdBy('rise') },
      }),
      { solver },
    );

  test('that can hold are accepted', async () => {
    const late = { at: 'b', state: isHigh, receives: () => true } as const;
    expect(await prove({ late })).toMatchObject({ verdict: 'proved' });
  });

  test.each<[string, NonNullable<ToyClaim['assumes']>]>([
    ['all states of a host', { high: { at: 'b', state: isHigh }, low: { at: 'b', state: isLow } }],
    ['the initial state', { high: { at: 'b', state: isHigh, always: true } }],
    ['an assumed packet', { requests: { receives: () => false } }],
    ['a fair step', { never: { step: ({ action }) => action !== 'rise' } }],
    ['what fairness leads to', { low: { at: 'a', state: isLow } }],
  ])('that exclude %s are contradictory', async (_, assumes) => {
    expect(await prove(assumes)).toMatchObject({ cause: 'contradiction' });
  });
});
