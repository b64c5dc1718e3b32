import { afterEach, expect, test, vi } from 'vitest';
import { UsageError } from '../../../impl/support/usageError.ts';
import { writeResults } from './writeResults.ts';

afterEach(() => {
  vi.restoreAllMocks();
});

const failingWrite = (): void => {
  throw new UsageError('could not write a.html: the disk is full');
};

test.each([
  ['a violation keeps its exit code', 1, 1],
  ['success becomes exit code 2', 0, 2],
  ['a signal keeps its exit code', 130, 130],
])('a failed write is reported, and does not prevent later writes: %s', (_, code, expected) => {
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const nextWrite = vi.fn();
  expect(writeResults(code, failingWrite, nextWrite)).toBe(expected);
  expect(nextWrite).toHaveBeenCalledOnce();
  expect(stderr.mock.calls).toEqual([['ERROR - could not write a.html: the disk is full\n']]);
});

test('returns the exit code if all writes succeed, and rethrows unexpected errors', () => {
  expect(writeResults(0, () => {})).toBe(0);
  const broken = (): void => {
    throw new TypeError('a bug');
  };
  expect(() => writeResults(1, broken)).toThrow('a bug');
});
