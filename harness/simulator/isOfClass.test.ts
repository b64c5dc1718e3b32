import { expect, test } from 'vitest';
import { UsageError } from '../../impl/support/usageError.ts';
import { isOfClass } from './isOfClass.ts';

test('matches instances of another copy of the class, and of its subclasses', () => {
  const Copy = { UsageError: class UsageError extends Error {} }.UsageError;
  const Subclass = class extends Copy {};
  for (const error of [new UsageError('a'), new Copy('b'), new Subclass('c')])
    expect(isOfClass(error, UsageError)).toBe(true);
  for (const other of [new RangeError('d'), new Error('UsageError'), { name: 'UsageError' }, null])
    expect(isOfClass(other, UsageError)).toBe(false);
});
