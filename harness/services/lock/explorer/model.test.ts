import { describe, expect, test } from 'vitest';
import { explore } from '../../../explorer/engine/breadthFirst.ts';
import { checkLiveness } from '../../../explorer/liveness/liveness.ts';
import {
  instanceRefinement,
  type LockInstance,
  type LockInstanceRefinement,
  lockCirculates,
  lockModel,
} from './model.ts';

const withoutActions = (
  refinement: LockInstanceRefinement,
  ...names: string[]
): LockInstanceRefinement => ({
  ...refinement,
  protocol: {
    ...refinement.protocol,
    actions: refinement.protocol.actions.filter(({ name }) => !names.includes(name)),
  },
});

const livenessOf = (
  instance: LockInstance,
  refinement = instanceRefinement(instance),
  fair = true,
) => {
  const model = lockModel(instance, { refinement, separate: true });
  const property = lockCirculates(instance, model);
  const { holds, lasso } = checkLiveness(
    model,
    fair ? property : { ...property, asksFor: () => [] },
  );
  return {
    holds,
    stem: lasso?.stem.steps.map(({ label }) => model.showLabel(label)),
    cycle: lasso?.cycle.map(({ label }) => model.showLabel(label)),
  };
};

const INSTANCES: readonly LockInstance[] = [
  { hosts: 1, epochs: 3, compatible: false },
  { hosts: 2, epochs: 5, compatible: false },
  { hosts: 3, epochs: 7, compatible: false },
  { hosts: 5, epochs: 6, compatible: false },
  { hosts: 3, epochs: 7, compatible: false, durable: true },
];

describe('the lock protocol', () => {
  test.each([
    ...INSTANCES,
    ...INSTANCES.map((instance) => ({ ...instance, compatible: true, durable: false })),
  ])('satisfies every invariant in every state and step: %o', (instance) => {
    const result = explore(lockModel(instance), { checkDeadlock: true });
    expect(result.counterexample).toBeUndefined();
    expect(result.complete).toBe(true);
    expect(result.coverage['accept']).toBeGreaterThan(0);
    expect(result.coverage['ignore']).toBeGreaterThan(0);
  });

  test('takes every action', () => {
    const { coverage } = explore(lockModel({ hosts: 3, epochs: 7, compatible: false }));
    expect(Object.keys(coverage)).toHaveLength(6);
    expect(Math.min(...Object.values(coverage))).toBeGreaterThan(0);
  });

  test('has one state per epoch and one per transfer without retries', () => {
    for (const epochs of [1, 2, 9]) {
      const { distinctStates } = explore(lockModel({ hosts: 3, epochs, compatible: true }));
      expect(distinctStates).toBe(2 * epochs - 1);
    }
  });
});

describe('liveness of the lock', () => {
  test.each(INSTANCES)('holds because offers are repeated: %o', (instance) => {
    expect(livenessOf(instance).holds).toBe(true);
  });

  test('fails in the original after a lost transfer', () => {
    expect(livenessOf({ hosts: 3, epochs: 4, compatible: true })).toEqual({
      holds: false,
      stem: ['a grant → b: transfer(2)'],
      cycle: [],
    });
  });

  test('fails if an unanswered offer is not repeated', () => {
    const instance = { hosts: 3, epochs: 4, compatible: false };
    const { holds, stem } = livenessOf(
      instance,
      withoutActions(instanceRefinement(instance), 'offer'),
    );
    expect(holds).toBe(false);
    expect(stem).toEqual(['a grant → b: transfer(2)']);
  });

  test('fails on a network that never delivers', () => {
    const instance = { hosts: 3, epochs: 4, compatible: false };
    expect(livenessOf(instance, instanceRefinement(instance), false)).toEqual({
      holds: false,
      stem: ['a grant → b: transfer(2)'],
      cycle: ['a offer → b: transfer(2)'],
    });
  });
});
