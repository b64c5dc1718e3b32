import { expect, test } from 'vitest';
import { CopyOnWrite } from './copyOnWrite.ts';

test('a write is visible only to the writer, and costs one copy', () => {
  let copies = 0;
  const first = new CopyOnWrite(['a'], (value) => {
    copies++;
    return value.slice();
  });
  first.mutable().push('b');
  const second = first.share();
  const third = second.share();
  expect(copies).toBe(0);
  first.mutable().push('c');
  first.mutable().push('d');
  second.replace(['x']).push('y');
  expect([first.value, second.value, third.value]).toEqual([
    ['a', 'b', 'c', 'd'],
    ['x', 'y'],
    ['a', 'b'],
  ]);
  expect(copies).toBe(1);
});
