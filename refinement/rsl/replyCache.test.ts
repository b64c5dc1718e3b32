import { expect, test } from 'vitest';
import { PARAMETERS, replica } from '../../harness/dev/testing/rsl/rslReplicas.ts';
import { execute } from '../../protocol/rsl/executor.ts';
import { counter, INCREMENT } from '../../spec/apps/counter.ts';
import { executeBatch, initialState } from './history.ts';

test.each([
  [3n, 'uvw', 'uvw'],
  [4n, 'uvw', 'vw'],
  [3n, 'uvwux', 'vwx'],
  [4n, 'uvwux', 'wux'],
])(
  'if the cache grows to three clients at request %d, requests of %s leave %s',
  (from, clients, cached) => {
    const application = { ...counter, minCachedReplies: (count: bigint) => (count < from ? 0 : 3) };
    const batch = [...clients].map((client) => ({ client, seqno: 1, request: INCREMENT }));
    const before = replica({ executor: { decided: { batch, ballot: { seqno: 1, proposer: 0 } } } });
    const { executor } = execute(application).step(before, { choice: { forget: [] } }).state;
    const options = {
      application,
      sessions: PARAMETERS.maxCachedReplies,
      replyBytes: PARAMETERS.maxCachedBytes,
    };
    const { fold } = executeBatch(initialState(options), batch, options, 0);
    expect([...executor.replyCache.keys()].join('')).toBe(cached);
    expect([...fold.latest]).toEqual([...executor.replyCache]);
  },
);
