import { expect, test } from 'vitest';
import { heapWarning } from './heapWatch.ts';

const MiB = 2 ** 20;
const HEAP_LIMIT = 128 * MiB;

test('a server warns when its heap is nearly full, and not before', () => {
  expect(heapWarning(89 * MiB, HEAP_LIMIT)).toBeUndefined();
  expect(heapWarning(90 * MiB, HEAP_LIMIT)).toMatch(/ keeps 90 MiB in a heap of 128 MiB\. /);
});
