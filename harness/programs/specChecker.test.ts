import { expect, test } from 'vitest';
import { Queries } from './databases/queries.ts';
import { SpecChecker } from './specChecker.ts';

/** Checks a behaviour in which one program observes these numbers. */
function check(description, numbers = [2, 1]): void {
  const deployment = {
    description: { name: 'orders', ...description },
    copies: () => [],
    queries: new Queries(description, {}),
  };
  const checker = new SpecChecker(deployment as never, { counts: {} } as never);
  for (const value of numbers) {
    checker.checkStep({
      program: 'a',
      time: 0,
      output: [{ type: 'observed', name: 'paid', value }],
    } as never);
  }
  checker.finish();
}

const spec = { initial: [], next: { paid: (paid, order) => [...paid, order] } };

test('an invariant cannot mutate the state that the next invariant sees', () => {
  const inOrder = (paid) => paid.length < 2 || paid[0] < paid[1];
  expect(() => check({ spec, invariants: { inOrder } }, [1, 2])).not.toThrow();
  const sorts = (paid) => paid.sort().length < 3;
  expect(() => check({ spec, invariants: { sorts, inOrder } })).toThrow(
    'cannot change their arguments',
  );
});

test('a record in a Map of the state cannot be changed', () => {
  const paid = (accounts) => {
    accounts.get('shop').sum++;
    return accounts;
  };
  const initial = new Map([['shop', { sum: 0 }]]);
  expect(() => check({ spec: { initial, next: { paid } } })).toThrow(
    'cannot change their arguments',
  );
});

test('a specification that keeps state in its module is reported', () => {
  const seen = new Set();
  const paid = (count, order) => !seen.has(order) && seen.add(order) && count + 1;
  expect(() => check({ spec: { initial: 0, next: { paid } } })).toThrow('has a different result');
});
