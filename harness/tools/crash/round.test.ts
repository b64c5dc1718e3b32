import { expect, test } from 'vitest';
import { Random } from '../../simulator/random.ts';
import { killsOf, nextCrash } from './round.ts';

const crashes = (seed: number, servers: number, maxKills?: number) => {
  const random = new Random(seed);
  return Array.from({ length: 200 }, () => nextCrash(random, servers, maxKills));
};

test('the same seed kills the same servers at the same times', () => {
  expect(crashes(7, 3)).toEqual(crashes(7, 3));
  expect(crashes(7, 3)).not.toEqual(crashes(8, 3));
});

test.each([1, 2, 3, 4])(
  'a cycle has up to %i kills, if no more restarts are allowed',
  (maxKills) => {
    const plans = crashes(1, 3, maxKills);
    expect(Math.max(...plans.map(killsOf))).toBe(maxKills);
    expect(new Set(plans.flatMap(({ victims }) => victims))).toEqual(new Set([0, 1, 2]));
  },
);

test('servers are killed alone, with others, all at once, and while they start', () => {
  const plans = crashes(1, 3);
  const victims = new Set(plans.map(({ victims: indexes }) => indexes.join()));
  expect([...victims].sort()).toEqual(['0', '0,1', '0,1,2', '0,2', '1', '1,2', '2']);
  expect(plans.some(({ again }) => again !== undefined)).toBe(true);
  expect(plans.some(({ down }) => down === 0)).toBe(true);
  expect(new Set(crashes(1, 1).map(({ victims: indexes }) => indexes.join()))).toEqual(
    new Set('0'),
  );
});
