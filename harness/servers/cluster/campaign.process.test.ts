import { expect, test } from 'vitest';
import { withPatchedServers } from '../../../dist/harness/dev/mutants/patchedServers.js';
import { DATA_BUGS, RARE_BUGS, SERVER_BUGS, STORE_BUGS } from '../../dev/testing/serverBugs.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { behavioursOf, run } from '../../programs/behaviour.ts';
import { REPLICA_STORES } from '../../services/rsl/stores.ts';
import { REPLICA_TRACES } from '../../services/rsl/trace.ts';
import { Random } from '../../simulator/random.ts';
import { serverPrograms } from './campaign.ts';
import { KEYS } from './deployments.ts';
import { withEvictedRetry, withMovedWrite } from './lostReplies.ts';
import { scenario } from './scenario.ts';

const CHECKERS = { traces: REPLICA_TRACES, stores: REPLICA_STORES };

const ALL_SERVERS = ['server1', 'server2', 'server3'];
const fault = (kind, program, at, duration, by = 0) => ({ kind, program, at, for: duration, by });
const call = (client, at, op, key) => ({ client, at, op, key });

/** For each bug, a behaviour of the store that reproduces it, and the expected violation. */
const REPRODUCTIONS = {
  'a server that waits for its lease takes SIGTERM for a failure': {
    trace: false,
    faults: [fault('powerCut', 'server1', 100, 100), fault('stop', 'server1', 1_000, 100)],
    expected: /after SIGTERM a server ends with exit code 0[\s\S]*its host failed: SIGTERM/,
  },
  'relayed requests count as those of the server that relays them': {
    healsAt: 1_000,
    calls: [100, 200].flatMap((at) =>
      ['relayed1', 'relayed2'].map((each) => call(each, at, 'set', '1')),
    ),
    expected: /B4.*receiveRequest[\s\S]*received only after it was sent/,
  },
  'a replica that is started again does without its backup': {
    trace: false,
    healsAt: 1_500,
    setup: { limits: {} },
    calls: [call('redis1', 100, 'set', '1'), call('operator', 200, 'restore')],
    // Crash after the server writes its first manifest and before its first snapshot.
    faults: ALL_SERVERS.map((server, index) => ({
      ...fault('crash', server, 200, 100),
      atWrite: 40 + 3 * index,
      fromStart: true,
    })),
    expected: /replicas differ in the state of the service[\s\S]*from its data or a backup/,
  },
  'a restored store goes on from the revision of its backup': {
    trace: false,
    healsAt: 3_000,
    calls: [
      call('operator', 1_000, 'restore'),
      ...[500, 1_200, 1_300, 1_400, 2_500, 3_000].map((at) => call('library1', at, 'watch')),
    ],
    expected: /B7[\s\S]*about +the revisions/,
  },
  'a scan skips keys that begin with the last one of a part': {
    trace: false,
    healsAt: 1_000,
    calls: [
      ...['1', '10', '100'].map((key) => call('redis1', 100, 'set', key)),
      call('redis1', 200, 'scan'),
    ],
    expected: /B7.*range[\s\S]*about +100/,
  },
  'a Redis command is submitted again when its reply is late': {
    calls: [call('redis1', 2_100, 'increment', '20')],
    faults: ALL_SERVERS.map((server) => fault('slowDisk', server, 2_000, 200, 1_200)),
    expected: /B7[\s\S]*as if redis1's increment 20 .* had been executed twice/,
  },
  'each attempt to connect has a look-up of its own': {
    trace: false,
    healsAt: 3_000,
    faults: [fault('dns', 'server1', 500, 2_500, 10_000), fault('crash', 'server3', 600, 2_000)],
    expected: /dead names leave the application a slot[\s\S]*another look-up of server3/,
  },
  'the disk does not wait for its flush': {
    calls: [call('library1', 600, 'set', '1')],
    faults: ALL_SERVERS.flatMap((server) => [
      fault('slowDisk', server, 500, 300, 1_000),
      fault('powerCut', server, 700, 100),
    ]),
    expected: /B5.*restart|The store is damaged/,
  },
  "a client's second and third read time out at once": {
    trace: false,
    healsAt: 1_000,
    calls: [400, 500, 600].map((at) => call('library1', at, 'get', '1')),
    // A follower's fault excuses nothing.
    faults: [fault('pause', 'server3', 450, 500)],
    expected: /a call succeeds while nothing is wrong[\s\S]*error +get 1: /,
  },
  'a client waits before it sends a call': {
    trace: false,
    healsAt: 1_500,
    calls: [1_000, 1_400].map((at) => call('library1', at, 'set', '1')),
    expected: /a call takes a few round trips and flushes while nothing is wrong/,
  },
  'a service without client keys serves everyone': {
    tls: true,
    trace: false,
    healsAt: 1_000,
    setup: { admits: 'networks' },
    calls: [call('stranger', 500, 'probe')],
    expected: /a stranger is not served[\s\S]*at the port of the service/,
  },
  'a Redis port without a login serves everyone': {
    trace: false,
    healsAt: 1_000,
    setup: { admits: 'networks' },
    calls: [call('stranger', 500, 'probe')],
    expected: /a stranger is not served[\s\S]*at the Redis port/,
  },
  'rsl-admin does not wait for servers that start': {
    tls: true,
    trace: false,
    calls: [call('operator', 1_000, 'replace')],
    faults: ALL_SERVERS.map((server) => fault('powerCut', server, 100, 100)),
    expected: /exit code 2: ERROR - The members of Main cannot change/,
  },
};

function scenarioOf({ faults = [], calls = [], healsAt = 6_000, ...options }) {
  const { tls = false, trace = true, option = 'window=8' } = options;
  return scenario.parse({
    latency: 1,
    healsAt,
    faults,
    calls: calls.map((each, id) => ({ ...each, id })),
    setup: { servers: 3, tls, data: true, trace, option, ...options.setup },
  });
}

function violationOf({ seed = 1, ...behaviour }, mainModules) {
  const programs = serverPrograms('store', CHECKERS, mainModules);
  return run(programs, scenarioOf(behaviour), seed, undefined).violation?.message;
}

const violationWithPatch = (patch, behaviour) =>
  withPatchedServers([patch], (modules) => violationOf(behaviour, modules));

test.for(Object.keys(SERVER_BUGS))('the servers do not have the bug: %s', (name) => {
  expect(violationOf(REPRODUCTIONS[name])).toBeUndefined();
});

test.for(Object.keys(SERVER_BUGS))('reports the bug: %s', { tags: 'deep' }, async (name) => {
  const behaviour = REPRODUCTIONS[name];
  expect(await violationWithPatch(SERVER_BUGS[name], behaviour)).toMatch(behaviour.expected);
});

test('refuses a backup of a server that is cut off', { tags: 'deep' }, async () => {
  const behaviour = {
    trace: false,
    healsAt: 3_000,
    faults: ['server1', 'server2'].map((peer) => ({
      ...fault('partition', 'server3', 500, 2_500),
      peer,
    })),
    calls: [call('library1', 700, 'set', '1'), call('operator', 1_500, 'restore')],
  };
  // The operator picks a server at random.
  const violations = (modules) =>
    [1, 2, 3, 4].flatMap((seed) => violationOf({ ...behaviour, seed }, modules) ?? []);
  expect(violations(undefined)).toEqual([]);
  const patches = DATA_BUGS['a backup is not confirmed by a majority'];
  expect((await withPatchedServers(patches, violations)).join()).toMatch(/B7/);
});

test('refuses servers that execute the retry of an evicted client', async () => {
  const patch = {
    file: 'impl/main/rsl/seqnoTracking.ts',
    find: 'firstSeqno,\n      isSeqnoPending:',
    replace: 'isSeqnoPending:',
  };
  const base = scenarioOf({ tls: true });
  const violationIn = (modules) => {
    const programs = serverPrograms('kv', CHECKERS, modules);
    return run(programs, withEvictedRetry(new Random(1), base), 1, undefined).violation?.message;
  };
  expect(violationIn()).toBeUndefined();
  expect(await withPatchedServers([patch], violationIn)).toMatch(
    /B7[\s\S]*as if library1's set .* had been executed twice/,
  );
});

test('a random behaviour without faults refuses reads that time out', {
  tags: 'deep',
}, async () => {
  const patch = SERVER_BUGS["a client's second and third read time out at once"];
  const violation = await withPatchedServers([patch], (modules) => {
    const programs = serverPrograms('kv', CHECKERS, modules);
    const generated = programs.generateScenario(new Random(1), [], { settings: { tasks: 'none' } });
    return run(programs, generated, 1, undefined).violation?.message;
  });
  expect(violation).toMatch(/a call succeeds while nothing is wrong/);
});

test('a write that is sent again to the new owner of its key is detected', async () => {
  const patch = {
    file: 'impl/sht/client/call.ts',
    find: 'get isMovable(): boolean {',
    replace: 'get isMovable() { return true;',
  };
  const base = scenarioOf({ healsAt: 2_500, trace: false, option: 'delegationkeys=1' });
  const violationIn = (modules) => {
    const programs = serverPrograms('sht', { traces: {}, stores: {} }, modules);
    return run(programs, withMovedWrite(new Random(1), base), 1, undefined).violation?.message;
  };
  expect(violationIn()).toBeUndefined();
  expect(await withPatchedServers([patch], violationIn)).toMatch(
    /library1's set .* executed twice/,
  );
});

test('rsl-admin replaces a server of an idle service whose leader is stopped during the change', () => {
  const faults = [fault('crash', 'server3', 400, 100), fault('stop', 'server1', 1_200, 100)];
  const calls = [call('operator', 300, 'replace')];
  const options = { tls: true, trace: false, seed: 9, option: 'window=256' };
  expect(violationOf({ ...options, faults, calls })).toBeUndefined();
});

test('the operator waits for a store that is unreachable for longer than a client tries to connect', () => {
  const faults = [fault('crash', 'server1', 100, 11_000)];
  const calls = [call('operator', 200, 'transfer')];
  const setup = { servers: 1, limits: {} };
  expect(violationOf({ trace: false, healsAt: 11_100, faults, calls, setup })).toBeUndefined();
});

/** A single behaviour that reproduces all bugs in expiry, watches and locks. */
const TIMED = {
  trace: false,
  healsAt: 1_500,
  calls: [
    call('library1', 0, 'watch'),
    call('library1', 100, 'tick'),
    { ...call('library1', 100, 'set', '14'), ttl: 1_300 },
    { ...call('library2', 400, 'set', '15'), ttl: 400 },
    { ...call('library2', 900, 'lock'), ttl: 200 },
    ...['1', '10'].map((key) => call('library2', 1_000, 'set', key)),
    call('library1', 1_500, 'watch'),
  ].sort((a, b) => a.at - b.at),
  faults: [
    fault('jump', 'server1', 380, 0, 5_000),
    fault('stop', 'server1', 600, 100),
    fault('partition', 'library1', 950, 100),
    fault('reset', 'library1', 1_040, 0),
    fault('pause', 'library2', 1_010, 400),
  ],
};

const [EARLY, LATE] = [/B7.*expiry of/, /a key is gone within 100 ms/];
const EXPECTED_VIOLATIONS = {
  // A wall clock may be ahead or behind.
  'time is taken from the wall clock': new RegExp(`${EARLY.source}|${LATE.source}`),
  'time is taken from a client': /has accepted a tick from a client/,
  'a new leader begins at 0': LATE,
  'a new leader counts time that it has not seen': EARLY,
  'a timer starts at the stale time': /B7/,
  'the leader ticks only once a second': LATE,
  'a watcher skips what came while it reconnected':
    /watchers get every acknowledged write[\s\S]*missed +the set of "1" by library2[\s\S]*library1 at 950 ms .*: is cut off/,
  'a watcher gets a change twice':
    /once, and in order[\s\S]*got +revision \d+[\s\S]*library1 last received .* from server\d/,
  'a server skips the change that wakes a poll':
    /(?:library1 watch\s+✗ every call ends|a watch goes on until)[\s\S]*library1 last sent .* to server\d/,
  'a holder that slept does not notice':
    /a lock is held[\s\S]*time to live of 200 ms\s+lost +the key expired[\s\S]*library2 at .*: is paused for 400 ms/,
  'a token does not grow':
    /the fencing token that \w+ got for lock "18"\s+expected +\d+\s+actual +1\n/,
};

test('times to live, a watch and a lock survive a leader change without a violation', () => {
  expect(violationOf(TIMED)).toBeUndefined();
});

test.for(Object.entries(STORE_BUGS))(
  'detects the bug: %s',
  { tags: 'deep' },
  async ([name, patch]) => {
    expect(await violationWithPatch(patch, TIMED)).toMatch(EXPECTED_VIOLATIONS[name]);
  },
);

/** The leader is killed at its first answer, and recovers from a snapshot. Then the operator makes backups. */
const SMALL = {
  healsAt: 1_000,
  setup: {
    servers: 1,
    cutsPower: true,
    limits: { longLogBytes: 200, snapshotWriteBytes: 20, changesBytes: 400, rangeEntries: 1 },
  },
  calls: [
    ...KEYS.flatMap((key) => [call('library1', 100, 'set', key), call('library1', 100, 'scan')]),
    call('redis1', 700, 'set', '1'),
    call('operator', 900, 'backups'),
  ],
  faults: [
    {
      ...fault('crash', 'server2', 0, 30),
      after: {
        name: 'an answer',
        event: '^redis1 reply',
        count: 1,
        delay: 0,
        victim: 'sends to redis1',
      },
    },
  ],
};

test('small limits, an aimed fault and a series of backups cause no violation', () => {
  expect(violationOf(SMALL)).toBeUndefined();
});

test.for([
  ['a snapshot that is written in parts loses a byte', /does not end by itself[\s\S]*damaged/],
  ['a restored store does not list its keys', /rebuilt from its snapshot[\s\S]*The replies to/],
  ['backup does not flush its folder', /survive a power cut[\s\S]*its folder was not flushed/],
  ['backup --keep deletes the backups of other servers', /backup --keep deletes exactly/],
])('detects the bug: %s', { tags: 'deep' }, async ([name, expected]) => {
  expect(await violationWithPatch(RARE_BUGS[name], SMALL)).toMatch(expected);
});

const TRANSFER = {
  trace: false,
  healsAt: 200,
  setup: { servers: 1, cutsPower: true, limits: {} },
  calls: [call('library1', 50, 'set', '1'), call('operator', 200, 'transfer')],
};

test('an export and an import cause no violation', () => {
  expect(violationOf(TRANSFER)).toBeUndefined();
});

test.for([
  {
    bug: 'an export does not flush its folder',
    file: 'harness/commands/operate/storeExportCommand.ts',
    find: 'flushDirectory(dirname(path));',
    replace: '',
    expected: /After `ironfleet kv export` and a power cut/,
  },
  {
    bug: 'an import writes wrong values',
    file: 'harness/tools/transfer/importer.ts',
    find: "'set', key, value }",
    replace: "'set', key, value: key }",
    expected: /`kv import.*` stores the keys[\s\S]*it should have/,
  },
  {
    bug: 'an import does not raise the revision',
    file: 'harness/commands/operate/storeImportCommand.ts',
    find: 'flags.keepRevision ?',
    replace: 'true ?',
    expected: /after an import, revisions continue above/,
  },
  {
    bug: 'a snapshot reads the reply cache late',
    file: 'impl/rsl/snapshot.ts',
    find: 'const replies = [...executor.replyCache];',
    replace: 'const replies = executor.replyCache;',
    expected: /a host that is rebuilt[\s\S]*differ in the reply cache/,
  },
])('detects the bug: $bug', { tags: 'deep' }, async ({ expected, ...patch }) => {
  expect(await violationWithPatch(patch, TRANSFER)).toMatch(expected);
});

const session = (client, at, action) => ({ client, at, op: 'session', action });
const bobSends = (at, ...lines) =>
  session('bob2', at, {
    type: 'redis',
    slot: 1,
    server: 0,
    login: ['AUTH', 'bob', 'one'],
    commands: lines.map((line) => line.split(' ')),
    isPipelined: false,
  });

/** A watched time to live changes before an `EXEC` that would read a forbidden key. */
const FORBIDDEN_EXEC = {
  tls: true,
  trace: false,
  healsAt: 1_500,
  setup: { servers: 1, sessions: { login: 'users', respTls: false } },
  calls: [
    session('admin', 0, { type: 'setPassword', name: 'bob', password: 'one' }),
    session('admin', 0, { type: 'grant', name: 'bob', prefix: 'b', access: 'none' }),
    bobSends(
      1_000,
      'SET a 1',
      'WATCH a',
      'EXPIRE a 31536000',
      'MULTI',
      'EXPIRE a 63072000 XX',
      'PTTL b',
      'EXEC',
    ),
  ],
};

test('EXEC reports a missing right before a changed time to live', () => {
  expect(violationOf(FORBIDDEN_EXEC)).toBeUndefined();
});

test('detects an EXEC that misses a changed time to live', { tags: 'deep' }, async () => {
  const patch = {
    file: 'impl/resp/transactions.ts',
    find: "reply.type === 'stamp' ?",
    replace: 'false ?',
  };
  const commands = [
    'SET a 1',
    'WATCH a',
    'EXPIRE a 31536000',
    'PERSIST a',
    'MULTI',
    'DEL a',
    'EXEC',
  ];
  const calls = [...FORBIDDEN_EXEC.calls.slice(0, -1), bobSends(1_000, ...commands)];
  expect(violationOf({ ...FORBIDDEN_EXEC, calls })).toBeUndefined();
  expect(await violationWithPatch(patch, { ...FORBIDDEN_EXEC, calls })).toMatch(
    /unless one was rejected or a watched key has changed/,
  );
});

test('a calm behaviour bounds the pause of a client', () => {
  expect(
    violationOf({
      setup: { servers: 1, calm: true },
      calls: [call('library2', 1_100, 'set', '1')],
      faults: [fault('pause', 'server1', 1_000, 1_000)],
    }),
  ).toMatch(
    /a planned change of servers delays a call by at most 520 ms[\s\S]*server1 at 1,000 ms \(step \d+\): is paused/,
  );
});

test('a relayed client reconnects promptly throughout a rolling restart', () => {
  const sets = Array.from({ length: 24 }, (_, index) => call('relayed2', 250 * index, 'set', '1'));
  const calls = [call('operator', 1_002, 'restart'), ...sets];
  const setup = { limits: {}, calm: true };
  expect(violationOf({ tls: true, trace: false, calls, setup, seed: 12 })).toBeUndefined();
});

test('the traces are valid when a server that was down receives a 1a from a new member', () => {
  const sets = [100, 3_000, 4_500].map((at) => call('library1', at, 'set', '1'));
  const faults = [
    fault('crash', 'server2', 200, 2_600),
    ...['server1', 'server3'].map((server) => fault('crash', server, 2_790, 2_000)),
  ];
  expect(
    violationOf({ tls: true, calls: [call('operator', 300, 'replace'), ...sets], faults, seed: 6 }),
  ).toBeUndefined();
});

test.for([
  [['store', '--tasks', 'restor'], 'there is no task "restor"; did you mean restore?'],
  [['store', '--earlier', 'nowhere'], 'nowhere has no release of ironfleet'],
  [['store', '--duration', '2h'], '--duration must be from 100ms to 1h'],
  [['kv', '--level', 'impl'], 'kv cannot be run at the level "impl", only at: program'],
  [['lock', '--duration', '1s'], '--duration does not apply to the level impl'],
])('campaign %j is a usage error', async ([args, message]) => {
  expect(await ironfleet('campaign', ...args)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining(message),
  });
});

test('a behaviour with a new signature and an export is the same in each run', {
  tags: 'deep',
}, () => {
  const config = scenario.parse({
    latency: 1,
    healsAt: 500,
    faults: [],
    calls: ['replace', 'transfer'].map((op, id) => ({ ...call('operator', 300, op), id })),
    setup: { servers: 3, tls: true, data: true, trace: false, option: 'window=8', limits: {} },
  });
  const behaviours = behavioursOf(serverPrograms('store', CHECKERS), config);
  const [first, second] = [1, 2].map(() => behaviours.run({ seed: 1 }, { digest: true }));
  expect(first.violation).toBeUndefined();
  expect(first.sometimes['a server is replaced']).toBeTruthy();
  expect(second.digest).toBe(first.digest);
});

test('no state survives a crash: a behaviour is the same if each process evaluates its own modules', {
  tags: 'deep',
}, () => {
  const programs = serverPrograms('store', CHECKERS);
  const unshared = {
    ...programs,
    *worldConfig(...args) {
      const config = yield* programs.worldConfig(...args);
      return { ...config, instrumentation: { ...config.instrumentation, stateless: [] } };
    },
  };
  const config = scenarioOf({
    ...TIMED,
    setup: { limits: { ...SMALL.setup.limits, slabBytes: 16_384 } },
    faults: [
      ...TIMED.faults,
      fault('crash', 'server2', 800, 30),
      fault('stop', 'server1', 1_200, 30),
    ],
  });
  const [first, again, separate] = [programs, programs, unshared].map((each) =>
    behavioursOf(each, config).run({ seed: 1 }, { digest: true }),
  );
  expect(first.violation).toBeUndefined();
  expect(first.sometimes['a server recovers its data']).toBe(true);
  expect([again.digest, separate.digest]).toEqual([first.digest, first.digest]);
});
