import fc from 'fast-check';
import { expect, test } from 'vitest';
import { RecentPairs } from './systemChecks.ts';

test('pairs that were added lately are known, and no others ever are', () => {
  const number = fc.nat(2 ** 30);
  fc.assert(
    fc.property(fc.array(fc.tuple(number, number), { maxLength: 50 }), (added) => {
      const pairs = new RecentPairs();
      for (const [one, other] of added) {
        pairs.add(one, other);
        expect(pairs.has(one, other)).toBe(true);
      }
      const known = new Set(added.map(String));
      for (const [one, other] of added) {
        for (const pair of [
          [other, one],
          [one + 1, other],
          [one, other + 1],
        ] as const) {
          if (pairs.has(...pair)) expect(known).toContain(String(pair));
        }
      }
    }),
    { numRuns: 20 },
  );
});
