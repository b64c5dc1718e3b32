import { expect, test } from 'vitest';
import { withPatchedServers } from '../../../dist/harness/dev/mutants/patchedServers.js';
import { run } from '../../programs/behaviour.ts';
import { REPLICA_STORES } from '../../services/rsl/stores.ts';
import { REPLICA_TRACES } from '../../services/rsl/trace.ts';
import { serverPrograms } from './campaign.ts';
import { scenario } from './scenario.ts';

const redis = (slot, text) => ({
  type: 'redis',
  slot,
  server: 0,
  login: ['AUTH', 'bob', 'one'],
  isPipelined: true,
  commands: text.split(';').map((command) => command.split(' ')),
});

const SCENARIO = scenario.parse({
  latency: 1,
  healsAt: 1_500,
  faults: [],
  setup: {
    servers: 1,
    tls: true,
    data: false,
    trace: false,
    option: 'window=8',
    limits: {},
    sessions: { login: 'users', respTls: false },
  },
  calls: [
    ['admin', 0, { type: 'setPassword', name: 'bob', password: 'one' }],
    ['admin', 0, { type: 'changes', prefix: '', back: 0 }],
    ['bob2', 700, redis(0, 'PSUBSCRIBE __keyspace@0__:*')],
    ['bob2', 1_000, redis(1, 'WATCH a;MULTI;INCR a;PING;PSETEX b 30 1;EXEC')],
    ['admin', 1_400, { type: 'grant', name: 'bob', prefix: 'a', access: 'none' }],
    ['admin', 1_400, { type: 'set', key: 'a', value: 'secret' }],
    ['bob2', 1_499, redis(1, 'GET a')],
  ].map(([client, at, action], id) => ({ client, at, action, id, op: 'session' })),
});

const CHECKERS = { traces: REPLICA_TRACES, stores: REPLICA_STORES };
const violationOf = (mainModules) =>
  run(serverPrograms('store', CHECKERS, mainModules), SCENARIO, 1, undefined).violation?.message;

test('a transaction, a watch and a subscription pass while a right is revoked', () => {
  expect(violationOf()).toBeUndefined();
});

test('detects a server that notifies without the rights of the user', async () => {
  const patch = {
    file: 'impl/resp/connection.ts',
    find: 'onReply, user.key)',
    replace: 'onReply)',
  };
  expect(await withPatchedServers([patch], violationOf)).toMatch(
    /B7[\s\S]*__keyspace@0__:a set\s+but +bob may not read "a"/,
  );
});
