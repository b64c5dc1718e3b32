import { describe, expect, test } from 'vitest';
import { clause } from '../../../../spec/framework/verdict.ts';
import { fullClaim } from '../../../induction/induction.ts';
import { search } from '../../../induction/search.ts';
import { MUTATIONS } from '../mistakes.ts';
import { lockModel } from './model.ts';

const searchModel = (model: ReturnType<typeof lockModel>, states: number) =>
  search([model], fullClaim, { seed: 1, states, enough: 1, strange: 3 });

describe('the lock', () => {
  test('has inductive invariants, and every action is tried', () => {
    const model = lockModel(['a', 'b', 'c']);
    const { counterexamples, actions, distinct } = searchModel(model, 200);
    expect(counterexamples).toEqual([]);
    expect(distinct).toBeGreaterThan(150);
    for (const { name } of model.refinement.protocol.actions) {
      if (name !== 'ignore') expect(actions[name]?.changing).toBeGreaterThan(0);
    }
  });

  // A host that has never held the lock could then offer the first epoch.
  test('has a counterexample to induction unless an offering host has held the lock (L7)', () => {
    const weaker = lockModel(['a', 'b', 'c'], (system) => ({
      ...system,
      hostInvariants: {
        ...system.hostInvariants,
        L7: ({ held, offeredAt }) =>
          clause('a host that offers the lock does not hold it', offeredAt === undefined || !held),
      },
    }));
    expect(searchModel(weaker, 1_000).counterexamples).toMatchObject([
      { counterexample: { invariant: 'L1', event: { action: 'offer', before: { epoch: 0 } } } },
    ]);
  });

  test('has a counterexample to induction without L8 (a former holder has granted the lock)', () => {
    const weaker = lockModel(['a', 'b'], (system) => ({
      ...system,
      hostInvariants: { ...system.hostInvariants, L8: () => undefined },
    }));
    expect(searchModel(weaker, 500).counterexamples).toHaveLength(1);
  });

  test('has a counterexample to induction if a host accepts any epoch', () => {
    const { change } = MUTATIONS.find(({ name }) => name === 'accepts any epoch');
    const mutant = lockModel(['a', 'b'], (system) => ({
      ...system,
      protocol: change(system.protocol),
    }));
    expect(searchModel(mutant, 500).counterexamples).toHaveLength(1);
  });
});
