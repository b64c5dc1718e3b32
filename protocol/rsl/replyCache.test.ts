import { describe, expect, test } from 'vitest';
import { COMPATIBLE, PARAMETERS, request } from '../../harness/testing/rslReplicas.ts';
import { MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { CachedReply } from './messages.ts';
import { keptAfter, remember, told, waysToForget } from './replyCache.ts';

const cacheOf = (...clients: readonly string[]): Map<string, CachedReply> =>
  new Map(clients.map((client) => [client, { seqno: 3, reply: client }]));

test('the reply cache forgets nobody on its own in the compatible preset', () => {
  const cache = cacheOf('x', 'y');
  remember(cache, 'z', { seqno: 9, reply: 'new' }, COMPATIBLE);
  expect([...cache.keys()]).toEqual(['x', 'y', 'z']);
});

test('of a reply that is too long to be sent only the length is told', () => {
  const longest = 'x'.repeat(MAX_REPLY_BYTES);
  expect(told(longest, PARAMETERS)).toBe(longest);
  expect(told(`${longest}x`, PARAMETERS)).toBe(MAX_REPLY_BYTES + 1);
  expect(told(`${longest}x`, COMPATIBLE)).toHaveLength(MAX_REPLY_BYTES + 1);
});

describe('in the compatible preset clients may be forgotten', () => {
  const batch = [request('y', 4), request('z', 4), request('z', 5)];

  test('each of them, where one must be', () => {
    const ways = waysToForget(cacheOf('x', 'y'), batch, COMPATIBLE);
    expect(ways).toEqual([{ forget: ['x'] }, { forget: ['y'] }, { forget: ['z'] }]);
  });

  test('in as many ways as there are clients, so that not too many are kept', () => {
    const parameters = { ...COMPATIBLE, maxCachedReplies: 1 };
    const ways = waysToForget(cacheOf('x', 'y'), batch, parameters);
    expect(ways).toHaveLength(3);
    for (const way of ways) expect(keptAfter(cacheOf('x', 'y'), batch, way)).toBe(1);
  });

  test.each([
    ['where there is room', COMPATIBLE, []],
    ['where all are known', COMPATIBLE, [request('x', 4), request('x', 5), request('y', 4)]],
    ['where none is forgotten at will', PARAMETERS, batch],
  ])('but nobody is %s', (_, parameters, executed) => {
    expect(waysToForget(cacheOf('x', 'y'), executed, parameters)).toEqual([{ forget: [] }]);
  });
});
