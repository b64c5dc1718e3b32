import { describe, expect, test } from 'vitest';
import { COMPATIBLE, PARAMETERS, request } from '../../harness/dev/testing/rsl/rslReplicas.ts';
import { MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { CachedReply } from './messages.ts';
import { cacheReply, cacheSizeAfter, evictionChoices, replyOrLength } from './replyCache.ts';

const cacheOf = (...clients: readonly string[]): Map<string, CachedReply> =>
  new Map(clients.map((client) => [client, { seqno: 3, reply: client }]));

test('the reply cache does not evict automatically in the compatible preset', () => {
  const cache = cacheOf('x', 'y');
  cacheReply(cache, 'z', { seqno: 9, reply: 'new' }, COMPATIBLE);
  expect([...cache.keys()]).toEqual(['x', 'y', 'z']);
});

test('an oversized reply is replaced by its length', () => {
  const longest = 'x'.repeat(MAX_REPLY_BYTES);
  expect(replyOrLength(longest, PARAMETERS)).toBe(longest);
  expect(replyOrLength(`${longest}x`, PARAMETERS)).toBe(MAX_REPLY_BYTES + 1);
  expect(replyOrLength(`${longest}x`, COMPATIBLE)).toHaveLength(MAX_REPLY_BYTES + 1);
});

describe('eviction choices', () => {
  const batch = [request('y', 4), request('z', 4), request('z', 5)];

  test('include each client if one must be evicted', () => {
    const choices = evictionChoices(cacheOf('x', 'y'), batch, COMPATIBLE);
    expect(choices).toEqual([{ forget: ['x'] }, { forget: ['y'] }, { forget: ['z'] }]);
  });

  test('are one per client, and each brings the cache within its limit', () => {
    const parameters = { ...COMPATIBLE, maxCachedReplies: 1 };
    const choices = evictionChoices(cacheOf('x', 'y'), batch, parameters);
    expect(choices).toHaveLength(3);
    for (const choice of choices) expect(cacheSizeAfter(cacheOf('x', 'y'), batch, choice)).toBe(1);
  });

  test.each([
    ['if the cache has capacity', COMPATIBLE, []],
    [
      'if all clients are already cached',
      COMPATIBLE,
      [request('x', 4), request('x', 5), request('y', 4)],
    ],
    ['outside the compatible preset', PARAMETERS, batch],
  ])('evict no client %s', (_, parameters, executed) => {
    expect(evictionChoices(cacheOf('x', 'y'), executed, parameters)).toEqual([{ forget: [] }]);
  });
});
