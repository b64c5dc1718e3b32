import { describe, expect, test } from 'vitest';
import { NOW, packetGuard, receive, take } from '../../harness/dev/testing/checkers/singleSteps.ts';
import {
  ballot,
  COMPATIBLE,
  PARAMETERS,
  replica,
  request,
} from '../../harness/dev/testing/rsl/rslReplicas.ts';
import { MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import { counter } from '../../spec/apps/counter.ts';
import { FIRST_TRACKED_SEQNO } from '../../spec/replication/seqnos.ts';
import { answerFromCache, receiveRequest } from './clients.ts';
import { execute } from './executor.ts';
import type { CachedReply } from './messages.ts';
import {
  cacheReply,
  cacheSizeAfter,
  evictionChoices,
  forgottenAfter,
  isForgotten,
  replyOrLength,
} from './replyCache.ts';
import { adoptState, supplyState } from './stateTransfer.ts';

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

describe('a forgotten request', () => {
  const FORGOTTEN = FIRST_TRACKED_SEQNO + 5;
  const cached = (seqnos) =>
    new Map(Object.entries(seqnos).map(([client, seqno]) => [client, { seqno, reply: '' }]));
  const executor = {
    operationsComplete: 3,
    replyCache: cached({ tracked: FIRST_TRACKED_SEQNO, untracked: 7 }),
    forgotten: FORGOTTEN,
  };

  test.each([
    ['unknown', FORGOTTEN, true],
    ['unknown', FORGOTTEN + 1, false],
    ['unknown', 1, false],
    ['untracked', FORGOTTEN, true],
    ['tracked', FORGOTTEN, false],
  ])('may be that of the %s client with number %i: %s', (client, seqno, expected) => {
    expect(isForgotten(executor, client, seqno)).toBe(expected);
  });

  test.each([
    ['an evicted tracked number', { x: FORGOTTEN + 1 }, {}, FORGOTTEN + 1],
    ['no lower number', { x: FORGOTTEN - 1 }, {}, FORGOTTEN],
    ['no number that is still cached', { x: FORGOTTEN + 1 }, { x: FORGOTTEN + 1 }, FORGOTTEN],
  ])('is bounded by %s', (_, before, after, expected) => {
    expect(forgottenAfter(FORGOTTEN, cached(before), cached(after))).toBe(expected);
  });

  test('is never an untracked one', () => {
    expect(forgottenAfter(0, cached({ x: 7 }), cached({}))).toBe(0);
  });

  test('is refused, and not queued', () => {
    const r = replica({ executor });
    const msg = { type: 'request', seqno: FORGOTTEN - 1, request: '' };
    expect(receive(answerFromCache, r, 'x', msg).sends).toMatchObject([
      { dst: 'x', msg: { type: 'forgotten', seqno: FORGOTTEN } },
    ]);
    expect(packetGuard(receiveRequest, r, 'x', msg)).toBeDefined();
  });

  test('is skipped, even if its own batch has evicted its client', () => {
    const batch = ['x', 'y', 'z', 'x'].map((client) => request(client, FORGOTTEN));
    const r = replica({ executor: { decided: { batch, ballot: ballot(1, 1) } } });
    const { state } = take(execute(counter), r, NOW, { forget: [] });
    expect(state.executor).toMatchObject({ app: 3n, forgotten: FORGOTTEN });
  });

  test.each([
    [FORGOTTEN, FORGOTTEN],
    [0, undefined],
  ])('up to %i is in a snapshot as %s, and is adopted', (forgotten, expected) => {
    const r = replica({ executor: { ...executor, forgotten } });
    const msg = { type: 'appStateRequest', ballot: ballot(1, 0), operation: 1 };
    const [{ msg: supply }] = receive(supplyState, r, 'a', msg).sends;
    expect(supply.forgotten).toBe(expected);
    expect(receive(adoptState, replica(), 'a', supply).state.executor.forgotten).toBe(forgotten);
  });
});
