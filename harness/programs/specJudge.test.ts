import { expect, test } from 'vitest';
import { Queries } from './databases/queries.ts';
import { SpecJudge } from './specJudge.ts';

/** Judges a behaviour in which one program observes these numbers. */
function judge(description, numbers = [2, 1]): void {
  const deployment = {
    description: { name: 'orders', ...description },
    copies: () => [],
    queries: new Queries(description, {}),
  };
  const spec = new SpecJudge(deployment as never, { counts: {} } as never);
  for (const value of numbers) {
    spec.take({
      program: 'a',
      time: 0,
      output: [{ type: 'observed', name: 'paid', value }],
    } as never);
  }
  spec.finish();
}

const spec = { initial: [], next: { paid: (paid, order) => [...paid, order] } };

test('an invariant cannot sort the state for the next one', () => {
  const inOrder = (paid) => paid.length < 2 || paid[0] < paid[1];
  expect(() => judge({ spec, invariants: { inOrder } }, [1, 2])).not.toThrow();
  const sorts = (paid) => paid.sort().length < 3;
  expect(() => judge({ spec, invariants: { sorts, inOrder } })).toThrow(
    'cannot change their arguments',
  );
});

test('a record in a Map of the state cannot be changed', () => {
  const paid = (accounts) => {
    accounts.get('shop').sum++;
    return accounts;
  };
  const initial = new Map([['shop', { sum: 0 }]]);
  expect(() => judge({ spec: { initial, next: { paid } } })).toThrow(
    'cannot change their arguments',
  );
});

test('a specification that keeps state in its module is reported', () => {
  const seen = new Set();
  const paid = (count, order) => !seen.has(order) && seen.add(order) && count + 1;
  expect(() => judge({ spec: { initial: 0, next: { paid } } })).toThrow('has a different result');
});
