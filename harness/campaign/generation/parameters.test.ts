import { expect, test } from 'vitest';
import { isUnreleased, withNewerParameters, withUnreleasedParameters } from './parameters.ts';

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

test.each([
  [undefined, '0.7.0-dev', false],
  ['0.6', '0.7.0-dev', false],
  ['0.7', '0.7.0-dev', true],
  ['0.7', '0.7.0', false],
  ['0.7', '0.7.1-dev', false],
  ['0.7.1', '0.7.1-dev', true],
  ['0.10', '0.9.0', true],
])('a parameter since %s is unreleased in %s: %s', (since, version, expected) => {
  expect(isUnreleased({ since }, version)).toBe(expected);
});

test.each([
  ['released', '0.3', BASE, {}],
  ['fixed', '99.0', BASE, { viewsAhead: 1_000 }],
  ['in compatible mode', '99.0', { ...BASE, compatible: true }, {}],
  ['varied already', '99.0', { ...BASE, viewsAhead: 70 }, {}],
])('a parameter is not varied as unreleased if it is %s', (_, since, parameters, fixed) => {
  const vary = withUnreleasedParameters({ viewsAhead: { ...TABLE.viewsAhead, since } }, fixed);
  const testCases = Array.from({ length: 20 }, (_, seed) => ({
    config: { parameters },
    plan: { seed },
  }));
  expect(testCases.map(vary)).toEqual(testCases);
});
