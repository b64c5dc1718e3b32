import { expect, test } from 'vitest';
import { GRANTER, ROOT } from '../cluster/locks/calls.ts';
import { earlierScenario } from './earlierScenario.ts';

test('reads a lock scenario of an earlier release', () => {
  const faults = [{ kind: 'crash', program: 'client2', at: 964, for: 1_000, by: 0 }];
  const lock = { op: 'lock', key: 'lock/1', ttl: 400, holdMs: 20 };
  const set = { op: 'set', key: 'bulk', bytes: 4_000 };
  const scenario = earlierScenario.parse({
    latency: 1,
    healsAt: 1_964,
    faults,
    calls: [
      { client: 'client2', at: 300, id: 0, ...lock },
      { client: 'admin', at: 310, id: 1, ...set },
    ],
    coordination: { hasUsers: true, hasData: true, relayed: ['client2'], limits: { logs: 2 } },
  });
  expect(scenario).toMatchObject({
    faults,
    setup: { data: true, relayed: ['client2'], limits: { logs: 2 }, sessions: { login: 'users' } },
    calls: [
      { client: 'client2', at: 300, op: 'library', library: { ...lock, key: `${ROOT}lock/1` } },
      { client: GRANTER, at: 310, op: 'library', library: { ...set, key: `${ROOT}bulk` } },
    ],
  });
});
