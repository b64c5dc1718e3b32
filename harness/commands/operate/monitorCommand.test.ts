import { expect, test } from 'vitest';
import { memoryWarning } from './monitorCommand.ts';

test('the monitor warns before it has used up its memory', () => {
  const heapLimit = 1_000 * 2 ** 20;
  expect(memoryWarning(0.79 * heapLimit, heapLimit)).toBe(undefined);
  expect(memoryWarning(0.9 * heapLimit, heapLimit)).toMatch(
    /^uses 900 of 1,000 MiB of memory, and exits when/,
  );
  expect(memoryWarning(1)).toBe(undefined);
});
