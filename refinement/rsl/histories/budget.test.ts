import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Moments, Steps, sumOf } from './budget.ts';

test('moments are the different times at which something began or ended, in their order', () => {
  const never = Number.POSITIVE_INFINITY;
  const moments = new Moments([
    { from: 30, to: never },
    { from: 10, to: 30 },
    { from: -never, to: 20 },
  ]);
  expect(moments.count).toBe(3);
  expect([-never, 10, 20, 25, 30, never].map((time) => moments.indexOf(time))).toEqual([
    0, 0, 1, 2, 2, 2,
  ]);
});

const MOMENTS = 12;

const INTERVALS = fc.array(
  fc
    .tuple(fc.nat(MOMENTS - 1), fc.nat(MOMENTS - 1), fc.integer({ min: 1, max: 9 }))
    .map(([a, b, value]) => ({ first: Math.min(a, b), last: Math.max(a, b), value })),
  { maxLength: 8 },
);

const EACH = Array.from({ length: MOMENTS }, (_, moment) => moment);

describe('a number that changes at some moments', () => {
  test('is the value of the first interval in which a moment lies', () => {
    fc.assert(
      fc.property(INTERVALS, (intervals) => {
        const steps = new Steps(intervals);
        const expected = EACH.map(
          (moment) =>
            intervals.find(({ first, last }) => first <= moment && moment <= last)?.value ?? 0,
        );
        expect(EACH.map((moment) => steps.at(moment))).toEqual(expected);
      }),
    );
  });

  test('is added to others moment by moment', () => {
    fc.assert(
      fc.property(fc.array(INTERVALS, { maxLength: 4 }), (all) => {
        const numbers = all.map((intervals) => new Steps(intervals));
        const sum = sumOf(numbers, MOMENTS);
        for (const moment of EACH) {
          expect(sum[moment]).toBe(numbers.reduce((total, steps) => total + steps.at(moment), 0));
        }
      }),
    );
  });
});
