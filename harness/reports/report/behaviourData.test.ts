import { expect, test } from 'vitest';
import { Log } from '../../../spec/framework/log.ts';
import { diffValues, toPageValue } from './behaviourData.ts';

test('values of all kinds become JSON', () => {
  const value = {
    map: new Map([[{ n: 1 }, new Set([2n])]]),
    log: Log.of(1, Number.NaN),
    bytes: '\0\xff',
    none: undefined,
  };
  expect(toPageValue(value)).toEqual({
    map: { '{n: 1}': ['2n'] },
    log: [1, 'NaN'],
    bytes: '2 bytes 00ff',
  });
});

test('a large value is truncated with a marker', () => {
  const list = toPageValue(Array.from({ length: 1_000 }, () => 0));
  expect(list).toHaveLength(501);
  expect(list).toContain('… 500 more');
  expect(toPageValue('x'.repeat(1e6))).toMatch(/^x{500}… 1000000 characters$/);
});

test('changes are reported at the deepest possible path', () => {
  const before = { votes: new Map([['a', { ballot: 1 }]]), log: Log.of('x'), list: [1, 2] };
  const after = { votes: new Map([['a', { ballot: 2 }]]), log: Log.of('x', 'y'), list: [2] };
  expect(diffValues(before, after)).toEqual([
    { path: ['votes', 'a', 'ballot'], before: 1, after: 2 },
    { path: ['log', '1'], after: 'y' },
    { path: ['list'], before: [1, 2], after: [2] },
  ]);
  expect(diffValues(before, { ...before, log: Log.of('x') })).toEqual([]);
});
