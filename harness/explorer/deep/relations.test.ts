import { expect, test } from 'vitest';
import { hasRegressed, relationOf } from './relations.ts';

test('a relation ignores the values themselves', () => {
  expect(relationOf(1, 2)).toBe(relationOf(7, 9));
  expect(relationOf([1], [1, 1])).toBe(relationOf([4, 5], [4, 5, 6, 7]));
  expect(relationOf([{ term: 1 }], [{ term: 2 }])).toBe(relationOf([3, 4], [3, 8]));
});

test('equal, prefix and diverged lists differ, each in both directions', () => {
  const pairs = [
    [[1], [1]],
    [[1], [1, 2]],
    [[1, 2], [1]],
    [[1], [2]],
    [[2], [1]],
    [[1, 1], [2]],
    [[1, 3], [2]],
  ];
  expect(new Set(pairs.map(([a, b]) => relationOf(a, b))).size).toBe(pairs.length);
});

test('Maps of the same size relate by their values', () => {
  const slots = (ballot: number) => new Map([[0, { ballot }]]);
  expect([1, 2, 3].map((ballot) => relationOf(slots(ballot), slots(2)))).toEqual([-1, 0, 1]);
});

test('a value regresses if it decreases, or is truncated or overwritten', () => {
  expect([hasRegressed(2, 1), hasRegressed([1, 2], [1]), hasRegressed([1], [2, 2])]).not.toContain(
    false,
  );
  expect([hasRegressed(1, 2), hasRegressed([1], [1, 2]), hasRegressed('b', 'a')]).not.toContain(
    true,
  );
});
