import { expect, test } from 'vitest';
import { causalSlice, nearestSteps } from './causalSlice.ts';

test('the slice of a liveness violation includes all steps before the network healed', () => {
  const step = { dependsOn: [] };
  const record = { steps: Array.from({ length: 30 }, () => step), violation: {}, healed: 3 };
  expect(nearestSteps(causalSlice(record as never))).toEqual([0, 1, 2, 29]);
  expect(nearestSteps(causalSlice({ ...record, violation: { step: 29 } } as never))).toEqual([29]);
});
