import { expect, test } from 'vitest';
import { BOOLEAN, NATURAL, parametersLike, record } from './shorthands.ts';

test('parameters stand for all natural numbers and booleans', () => {
  const parameters = parametersLike({ window: 0, durable: true });
  expect(parameters).toEqual(record({ window: NATURAL, durable: BOOLEAN }));
});

test.each(['lease', undefined, -1, 0.5])('a parameter that may be %s is refused', (mode) => {
  expect(() => parametersLike({ mode })).toThrow('`mode` is no natural number or boolean');
});
