import { expect, test } from 'vitest';
import { UsageError } from '../../impl/commandLine/usageError.ts';
import { isOfClass } from './sameClass.ts';

test('an error of another copy of a class is of that class, also if it extends it', () => {
  const Copy = { UsageError: class UsageError extends Error {} }.UsageError;
  const Narrower = class extends Copy {};
  for (const error of [new UsageError('a'), new Copy('b'), new Narrower('c')])
    expect(isOfClass(error, UsageError)).toBe(true);
  for (const other of [new RangeError('d'), new Error('UsageError'), { name: 'UsageError' }, null])
    expect(isOfClass(other, UsageError)).toBe(false);
});
