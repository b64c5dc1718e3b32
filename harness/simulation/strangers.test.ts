import { expect, test } from 'vitest';
import { tampered } from './atLimits.ts';
import { Random } from './random.ts';
import { malformedBytes } from './strangers.ts';

test.each([
  ['malformed bytes', malformedBytes],
  ['almost a message', tampered],
])('what a stranger makes of a message leaves that as it was: %s', (_, make) => {
  const random = new Random(1);
  const message = Buffer.alloc(24, 7);
  for (let count = 0; count < 100; count++) make(random, [message]);
  expect(message).toEqual(Buffer.alloc(24, 7));
});
