import { expect, test } from 'vitest';
import { withPatchedServers } from '../../../../dist/harness/dev/mutants/patchedServers.js';
import { SILENT_BUGS } from '../../../dev/testing/serverBugs.ts';
import { run } from '../../../programs/behaviour.ts';
import { serverPrograms } from '../campaign.ts';
import { scenario } from '../scenario.ts';
import { SERVER_WAIVERS } from '../waivers.ts';

const SERVERS = ['server1', 'server2', 'server3'];
const call = (client, at, op, key) => ({ client, at, op, key });
const fault = (kind, program, at, duration, peer) => ({
  kind,
  program,
  peer,
  at,
  for: duration,
  by: 0,
});

function runOf(
  { service = 'store', calls, faults = [], healsAt = 1_000, setup, seed = 1 },
  modules,
) {
  const config = scenario.parse({
    latency: 2,
    healsAt,
    faults,
    calls: calls.map((each, id) => ({ ...each, id })),
    setup: {
      servers: 3,
      tls: false,
      data: false,
      trace: false,
      option: 'window=8',
      audit: { idleMs: 1_500 },
      ...setup,
    },
  });
  return run(serverPrograms(service, { traces: {}, stores: {} }, modules), config, seed, undefined);
}

const CLIENTS = {
  setup: { servers: 1 },
  calls: [
    call('library1', 100, 'watch'),
    ...[200, 220, 240].map((at) => call('redis1', at, 'set', '1')),
    { ...call('library1', 300, 'set', '14'), ttl: 100 },
  ],
};
const WRITE = { service: 'kv', calls: [call('library1', 500, 'set', '1')] };
const LEAD = {
  service: 'kv',
  setup: { tls: true },
  calls: [call('operator', 500, 'lead', 'server2')],
};
const TRANSFER = {
  setup: { servers: 1 },
  calls: [...CLIENTS.calls, call('operator', 500, 'transfer')],
};

const BULK = {
  setup: { servers: 1, data: true, bulk: { keys: 600, lengths: [8, 100, 1_000] } },
  calls: [call('bulk', 0, 'fill')],
};

/** For each bug, a behaviour that reaches it, and the expected violation. */
const REPRODUCTIONS = {
  'a backup reuses a buffer that is not sent yet': [
    { ...BULK, calls: [...BULK.calls, call('operator', 500, 'backups')] },
    /error +an attempt has failed: .* is damaged or cut off/,
  ],
  'a cancelled attempt counts as still connecting': [
    {
      service: 'sht',
      setup: { option: 'delegationkeys=1', resetsAgain: true },
      calls: [call('library1', 100, 'set', '1'), ...WRITE.calls],
      faults: SERVERS.map((server) => fault('cut', server, 450, 3_000)),
      healsAt: 4_000,
    },
    /A client on library1 has no connection with server/,
  ],
  'each attempt extends the back-off of a name': [
    {
      ...WRITE,
      faults: [
        ...SERVERS.map((server) => ({ ...fault('dns', server, 600, 3_000), by: 10_000 })),
        fault('reset', 'server1', 600, 0),
      ],
      healsAt: 3_600,
    },
    /has no connection with server/,
  ],
  'an abandoned login keeps its slot': [
    {
      setup: { servers: 1, tls: true, sessions: { login: 'users', respTls: false } },
      calls: [500, 600, 700, 800].map((at) => call('stranger', at, 'get')),
    },
    /server1 still has pending logins/,
  ],
  'a reply does not restart the timeout of a half-closed connection': [
    {
      ...BULK,
      setup: { bulk: { keys: 24, lengths: [8] }, limits: { withdrawalMs: 60, respInFlight: 1 } },
    },
    /read through a pipe\s+✗ every call ends/,
  ],
  'a send queue keeps counting the overhead of a frame': [
    { ...WRITE, setup: { lastWrite: { client: 'library1', bytes: 300_000 } } },
    /server\d still has peers with queued bytes/,
  ],
  'a client keeps counting the bytes of an answered request': [
    WRITE,
    /library1 still has bytes in flight/,
  ],
  'a page that is split loses an entry': [BULK, /a key with one writer[\s\S]*has no value/],
  'all states have the same checksum': [WRITE, /every member names a replica that has diverged/],
  'followers lose their keys': [
    // Otherwise the servers would notice it before the audit.
    { ...WRITE, setup: { option: 'checksums=false' } },
    /server1 and server2 differ in the state of the service/,
  ],
  'one follower drops all packets': [
    WRITE,
    /every member catches up[\s\S]*server3 has executed \d+ operations?, and server1 \d/,
  ],
  'a Redis client counts against maxclients after it has left': [
    CLIENTS,
    /server1 still has entries in the admission of Redis clients/,
  ],
  'an answered poll is still charged to its client': [
    CLIENTS,
    /server1 still has polls that are charged/,
  ],
  'each Redis command leaves a timer': [CLIENTS, /server1 has \d+ timers, of .*1000000/],
  'a store without timers gets ticks': [CLIENTS, /server1 keeps taking the action execute/],
  'a server polls its capacity in a busy loop': [
    CLIENTS,
    /become idle\s+They have run \d+ callbacks/,
  ],
  'keys in transit count as moved': [
    {
      service: 'sht',
      setup: { option: 'delegationkeys=1' },
      calls: [call('operator', 400, 'move', '1')],
      faults: [fault('cut', 'server1', 400, 600, 'server2')],
    },
    /It prints "Done[\s\S]*The keys from 1 on belong to no host/,
  ],
  'members count as changed before the change is in force': [
    {
      service: 'kv',
      setup: { tls: true, option: 'window=128' },
      calls: [call('operator', 300, 'replace')],
    },
    /The voters in force are server1, server2, server3,/,
  ],
  'rsl-admin does not wait for the new leader': [
    LEAD,
    /server2 has not led since the command began/,
  ],
  'a backup has the state of the first one': [
    {
      setup: { servers: 1, data: true },
      calls: [...CLIENTS.calls, call('operator', 150, 'backups')],
    },
    /The backup differs from the state of server1/,
  ],
  'an import overwrites a key that has a time to live': [TRANSFER, /`kv import` stores the keys/],
  'an export reports another revision': [TRANSFER, /It prints "Exported[\s\S]*The file has/],
};

/** Some bugs need a race. */
const MAX_SEEDS = 8;

test.for(Object.keys(SILENT_BUGS))('detects the bug: %s', { tags: 'deep' }, (name) =>
  withPatchedServers([SILENT_BUGS[name]], (modules) => {
    const [behaviour, expected] = REPRODUCTIONS[name];
    for (let seed = 1; seed <= MAX_SEEDS; seed++) {
      const { violation } = runOf({ ...behaviour, seed }, modules);
      if (violation === undefined) continue;
      expect(violation.message).toMatch(expected);
      expect(runOf({ ...behaviour, seed }).violation?.message).toBeUndefined();
      return;
    }
    expect.unreachable('no behaviour had a violation');
  }),
);

test('a half-open connection is counted as a waiver, and the server releases it after a reset', () => {
  const { violation, checker } = runOf({
    ...CLIENTS,
    faults: [fault('halfOpen', 'redis1', 500, 0)],
  });
  expect(violation?.message).toBeUndefined();
  expect(checker.summary().waived).toContain(SERVER_WAIVERS.halfOpen);
});

test('rsl-admin does not report that a deposed leader leads', () => {
  const faults = SERVERS.slice(1).flatMap((peer) => [
    fault('cut', 'server1', 300, 4_000, peer),
    fault('cut', peer, 300, 4_000, 'server1'),
  ]);
  const calls = [call('library1', 400, 'set', '1'), call('operator', 3_000, 'lead', 'server1')];
  expect(runOf({ ...LEAD, faults, calls, healsAt: 4_300 }).violation?.message).toBeUndefined();
});
