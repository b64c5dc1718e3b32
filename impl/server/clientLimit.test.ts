import { expect, test } from 'vitest';
import { clientLimit } from './clientLimit.ts';

test.each([
  [10_000, { cachedreplies: 1024 }, 1000],
  [10_000, { cachedreplies: 19_999 }, 9999],
  [10_000, { cachedreplies: 20_000 }, 10_000],
  [10_000, {}, 10_000],
  [1000, { cachedreplies: 8 }, 1000],
])('maxclients=%d with %o admits %d', (wanted, parameters, admitted) => {
  const lines: string[] = [];
  expect(clientLimit(wanted, parameters, (line) => lines.push(line))).toBe(admitted);
  expect(lines).toEqual(admitted < wanted ? [expect.stringContaining('cachedreplies=20000')] : []);
});
