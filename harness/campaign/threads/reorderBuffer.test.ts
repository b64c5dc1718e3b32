import { expect, test } from 'vitest';
import { ReorderBuffer } from './reorderBuffer.ts';

test('delivers each result as soon as all earlier ones have arrived', () => {
  const delivered: string[] = [];
  const results = new ReorderBuffer<{ readonly name: string }>(({ name }, index) => {
    delivered.push(`${index} ${name}`);
  });
  results.add(2, { name: 'c' });
  results.add(0, { name: 'a' });
  expect(delivered).toEqual(['0 a']);
  results.add(1, { name: 'b' });
  expect(delivered).toEqual(['0 a', '1 b', '2 c']);
});
