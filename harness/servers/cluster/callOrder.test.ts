import { expect, test } from 'vitest';
import { findReordered } from './callOrder.ts';
import { DENIED, GAVE_UP } from './locks/calls.ts';

const pipeline = (text: string) =>
  text.split(', ').map((call) => {
    const [op, value, client = 'library1'] = call.split(' ');
    return { client, startStep: 1, endStep: 2, request: { op, key: 'k', value }, reply: value };
  });

test.each([
  ['set a, get a, set b, get b, get other', undefined],
  ['get a library2, set a', undefined],
  ['increment 1, increment 5', undefined],
  ['get a, set a', 2],
  ['set a, set b, get a', 3],
  ['set a, delete, get a', 3],
  ['increment 2, increment 1', 2],
])('the reordered calls in "%s": %s', (text, count) => {
  expect(findReordered(pipeline(text))?.length).toBe(count);
});

test.each([DENIED, GAVE_UP])('a write with the reply %s need not take effect', (reply) => {
  const [first, second, read] = pipeline('set a, set b, get a');
  expect(findReordered([first, { ...second, reply }, read])).toBeUndefined();
});
