import { expect, test } from 'vitest';
import { EmptyDisks } from '../dev/testing/models/emptyDisks.ts';
import { explore } from './engine/breadthFirst.ts';

test.each([
  [2, 1],
  [3, 1],
  [3, 2],
])('%i servers tolerate %i lost disks', (count, losses) => {
  const { complete, counterexample, coverage } = explore(new EmptyDisks(count, losses));
  expect(counterexample).toBeUndefined();
  expect(complete).toBe(true);
  expect(Object.values(coverage)).not.toContain(0);
});

class AdmitsImmediately extends EmptyDisks {
  override isAdmitted(): boolean {
    return true;
  }
}

class AdmitsByHalf extends EmptyDisks {
  override isAdmitted(store: number, others: readonly number[]): boolean {
    return 2 * others.filter((known) => known === store).length >= others.length;
  }
}

test.each([
  ['immediately', AdmitsImmediately, 14],
  ['by half of the others', AdmitsByHalf, 14],
])('a store must not be admitted %s', (_, Mutant, steps) => {
  const model = new Mutant(3, 1);
  const { counterexample } = explore(model);
  expect(model.checks).toContain(counterexample?.violation.failed);
  expect(counterexample?.behaviour.steps).toHaveLength(steps);
});
