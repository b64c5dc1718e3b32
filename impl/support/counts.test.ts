import { expect, test } from 'vitest';
import { showCount } from './counts.ts';

test.for([
  [999.4, '999'],
  [999.5, '1,000'],
  [-123_456, '-123,456'],
  [1e21, '1,000,000,000,000,000,000,000'],
])('%d is shown as %s', ([count, text]) => {
  expect(showCount(count)).toBe(text);
});
