import { expect, test } from 'vitest';
import { Random } from '../random.ts';
import { tamperedMessage } from './edgeCaseMessages.ts';
import { malformedBytes } from './strangers.ts';

test.each([
  ['malformed bytes', malformedBytes],
  ['a tampered message', tamperedMessage],
])('generating %s does not modify the captured message', (_, generate) => {
  const random = new Random(1);
  const message = Buffer.alloc(24, 7);
  for (let count = 0; count < 100; count++) generate(random, [message]);
  expect(message).toEqual(Buffer.alloc(24, 7));
});
