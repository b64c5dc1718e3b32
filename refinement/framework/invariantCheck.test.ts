import { expect, test } from 'vitest';
import { clause } from '../../spec/framework/verdict.ts';
import { findViolation, invariantCheck, withCheck } from './invariantCheck.ts';

const evaluated: string[] = [];
const invariant = (number: string, holds: (n: number, limit: number) => boolean) => {
  return (n: number, limit: number) => {
    evaluated.push(number);
    return clause(`${number} holds`, holds(n, limit));
  };
};
const CHECK = invariantCheck({
  X1: invariant('X1', (n) => n > 0),
  X2: invariant('X2', (n, limit) => n < limit),
  X3: invariant('X3', (n) => n % 2 === 0),
});

test.each([
  [4, undefined, ['X1', 'X2', 'X3']],
  [7, 'X3', ['X1', 'X2', 'X3']],
  [11, 'X2', ['X1', 'X2']],
  [-1, 'X1', ['X1']],
])(
  'for %i, the first violated invariant is %s, and no later one is evaluated',
  (n, number, expected) => {
    evaluated.length = 0;
    const because = number === undefined ? undefined : [{ failed: `${number} holds` }];
    expect(findViolation(CHECK, n, 10)).toEqual(because && { failed: number, because });
    expect(evaluated).toEqual(expected);
  },
);

test('a registered fast check is used for its own table only', () => {
  const violation = { failed: 'X1', because: [{ failed: 'no' }] };
  const table = withCheck({ X1: (n: number) => clause('no', n > 0) }, (n) =>
    n > 0 ? undefined : violation,
  );
  expect(findViolation(invariantCheck(table), 0)).toBe(violation);
  expect(findViolation(invariantCheck({ ...table }), 0)).toEqual(violation);
});
