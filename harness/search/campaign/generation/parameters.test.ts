import { expect, test } from 'vitest';
import { withNewerParameters } from './parameters.ts';

const TABLE = {
  window: { takes: 'count', about: '', default: 9 },
  viewsAhead: { takes: 'count', about: '', default: 1_000, since: '0.3' },
};
const BASE = { window: 9, viewsAhead: 1_000, compatible: false };

const sample = (parameters, fixed = {}) =>
  Array.from({ length: 200 }, (_, seed) => {
    const testCase = { config: { parameters }, plan: { seed } };
    return withNewerParameters(TABLE, fixed)(testCase).config.parameters;
  });

test('a newer parameter sometimes gets a low value, and other parameters are unchanged', () => {
  const values = sample(BASE);
  const low = values.filter(({ viewsAhead }) => viewsAhead < 6);
  expect(low.length).toBeGreaterThan(20);
  expect(low.length).toBeLessThan(80);
  expect(new Set(low.map(({ viewsAhead }) => viewsAhead))).toEqual(new Set([1, 2, 3, 4, 5]));
  expect(values.filter(({ window }) => window !== 9)).toEqual([]);
  expect(sample(BASE)).toEqual(values);
});

test('a newer parameter is unchanged if it is fixed, or in compatible mode', () => {
  const original = { ...BASE, compatible: true };
  const values = [...sample(BASE, { viewsAhead: 1_000 }), ...sample(original)];
  expect(values.filter(({ viewsAhead }) => viewsAhead !== 1_000)).toEqual([]);
});
