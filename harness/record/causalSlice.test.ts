import { expect, test } from 'vitest';
import { causalSlice, nearestSteps } from './causalSlice.ts';

test('the slice of a liveness violation includes all steps before the network healed', () => {
  const step = { dependsOn: [] };
  const record = { steps: Array.from({ length: 30 }, () => step), violation: {}, healed: 3 };
  expect(nearestSteps(causalSlice(record as never))).toEqual([0, 1, 2, 29]);
  expect(nearestSteps(causalSlice({ ...record, violation: { step: 29 } } as never))).toEqual([29]);
});

test('the slice follows the fields that guards read', () => {
  const steps = [[], [], [{ field: 'promises', steps: [0], onlyGuard: true }]].map((dependsOn) => ({
    dependsOn,
  }));
  expect(nearestSteps(causalSlice({ steps, violation: { step: 2 } } as never))).toEqual([0, 2]);
});
