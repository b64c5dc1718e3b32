import { expect, test } from 'vitest';
import { currentClientLimit, finalClientLimit } from './clientLimit.ts';

test.each([
  [10_000, { cachedreplies: 1024 }, 1000],
  [10_000, { cachedreplies: 19_999 }, 9999],
  [10_000, { cachedreplies: 20_000 }, 10_000],
  [10_000, {}, 10_000],
  [1000, { cachedreplies: 8 }, 1000],
])('maxclients=%d with %o admits %d', (maxclients, sharedOptions, clients) => {
  const settings = { maxclients, sharedOptions };
  const lines: string[] = [];
  const reason = clients < maxclients ? expect.stringContaining('cachedreplies=20000') : undefined;
  expect(finalClientLimit(settings, (line) => lines.push(line))).toBe(clients);
  expect(lines).toEqual(reason ? [reason] : []);
  expect(currentClientLimit(settings, undefined)).toEqual({ clients, reason });
});

test('a store admits more clients only once its reply cache has grown', () => {
  const settings = {
    maxclients: 10_000,
    sharedOptions: { cachedreplies: 1024 },
    minCachedReplies: 20_000,
  };
  const limited = {
    clients: 1000,
    reason: expect.stringContaining('once all servers are upgraded'),
  };
  expect(finalClientLimit(settings, expect.unreachable)).toBe(10_000);
  expect([undefined, 0, 20_000].map((replies) => currentClientLimit(settings, replies))).toEqual([
    limited,
    limited,
    { clients: 10_000 },
  ]);
});
