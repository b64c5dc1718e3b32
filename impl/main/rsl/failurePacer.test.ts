import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { RunningReplicas } from '../../../harness/dev/testing/rsl/runningReplicas.ts';
import { marshal } from '../../rsl/messages.ts';
import { DEFAULT } from '../../rsl/parameters.ts';
import { SWITCH_BYTES, withUndo } from '../../server/undoingService.ts';
import { FailurePacer } from './failurePacer.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const UNDO_MS = 100;

/** A sole replica behind its pacer. A turn takes 1 ms, and the undos in it. Clients have hexadecimal names. */
function pacedServer(undoMs = UNDO_MS) {
  let blockedMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => Date.now() - startedAt + blockedMs);
  const startedAt = Date.now();
  const app = {
    serialize: () => new Uint8Array(0),
    reads: (request) => Buffer.from(request).toString() === 'read',
    handleRequest(request) {
      if (Buffer.from(request).toString() === 'fail') throw new Error('fails');
      return request;
    },
  };
  const deserialize = () => {
    blockedMs += undoMs;
    return app;
  };
  const service = withUndo({ serviceName: 'Echo', initialize: () => app, deserialize });
  const observer = { requestFailed() {} };
  const cluster = new RunningReplicas(1, DEFAULT, service, () => ({ observer }));
  const [replica] = cluster.hosts;
  replica.executor.app.handleRequest(SWITCH_BYTES);
  cluster.settle();
  const pacer = new FailurePacer(replica);
  const clients = new Map();
  const server = {
    pacer,
    turns: 0,
    longestTurnMs: 0,
    /** Returns the calls. Each gets `waitedMs` with its reply. */
    send(name: string, text: string, count = 1) {
      const client = clients.getOrInsert(name, { calls: [], received: 0 });
      const calls = Array.from({ length: count }, () => ({ text, sentAt: performance.now() }));
      client.calls.push(...calls);
      return calls;
    },
    receive() {
      for (const [src, client] of clients) {
        while (!client.isHeld && client.received < client.calls.length) {
          const call = client.calls[client.received];
          const request = Buffer.from(call.text);
          const bytes = marshal({ type: 'request', seqno: client.received, request });
          if (!call.isPaced && pacer.mustWait({ src, bytes })) {
            call.isPaced = true;
            client.isHeld = true;
            pacer.enqueue(src, () => (client.isHeld = false));
            break;
          }
          client.received++;
          const io = { receive: () => ({ src, bytes }), send() {}, readClock: () => cluster.now };
          replica.step(io, 'packet');
        }
      }
    },
    turn(beforeAdmission = () => {}) {
      server.receive();
      const before = blockedMs;
      cluster.advance(1);
      server.longestTurnMs = Math.max(server.longestTurnMs, blockedMs - before);
      for (const { client, msg } of cluster.replies()) {
        const call = clients.get(client).calls[msg.seqno];
        call.waitedMs = performance.now() - call.sentAt;
      }
      beforeAdmission();
      pacer.admit();
      vi.advanceTimersByTime(1);
      server.turns++;
    },
    /** Runs until these calls are answered, and returns the longest wait. */
    finish(calls, eachTurn = () => {}) {
      for (let turns = 0; calls.some(({ waitedMs }) => waitedMs === undefined); turns++) {
        expect(turns).toBeLessThan(50_000);
        eachTurn();
        server.turn();
      }
      return Math.max(...calls.map(({ waitedMs }) => waitedMs));
    },
    /** Returns a function for each turn, with which a client writes at most that often. `calls` has its writes. */
    steadyClient(name: string, intervalMs: number) {
      const calls = server.send(name, 'ok');
      const write = () => {
        const { sentAt, waitedMs } = calls.at(-1);
        if (performance.now() >= sentAt + waitedMs + intervalMs)
          calls.push(...server.send(name, 'ok'));
      };
      return Object.assign(write, { calls });
    },
  };
  server.finish(server.send('ff', 'ok'));
  return server;
}

const names = (count: number) => Array.from({ length: count }, (_, i) => `${0x1000 + i}`);

const BURSTS = {
  'a new client': (server) => server.send('01', 'fail', 100),
  'a client that has long succeeded one at a time'(server) {
    for (let count = 0; count < 200; count++) server.finish(server.send('01', 'ok'));
    return server.send('01', 'fail', 100);
  },
  'a client that has failed before, and pipelined some time ago'(server) {
    server.finish(server.send('01', 'fail'));
    server.finish(server.send('01', 'ok', 500));
    vi.advanceTimersByTime(2000);
    return server.send('01', 'fail', 100);
  },
  'many new clients': (server) => names(100).flatMap((name) => server.send(name, 'fail')),
  'many known clients'(server) {
    for (const name of names(100)) server.finish(server.send(name, 'ok'));
    return names(100).flatMap((name) => server.send(name, 'fail'));
  },
};

test.for(Object.keys(BURSTS))('beside 100 failures of %s, others wait for two undos', (name) => {
  const server = pacedServer();
  const burst = BURSTS[name](server);
  server.turn();
  const web = server.steadyClient('ff', 30);
  server.finish(burst, web);
  expect(server.finish(web.calls)).toBeLessThan(2.1 * UNDO_MS);
  expect(web.calls.length).toBeGreaterThan(40);
  expect(server.longestTurnMs).toBe(UNDO_MS);
});

test.for(['a new client', 'many new clients'])(
  'a new client overtakes the failures of %s',
  (name) => {
    const server = pacedServer();
    BURSTS[name](server);
    server.turn();
    expect(server.finish(server.send('fe', 'ok'))).toBeLessThan(1.1 * UNDO_MS);
  },
);

test.for([
  ['nobody else calls', undefined, 1],
  ['another client calls now and then', 50, 2],
  ['another client is busy', 0, 11],
])('if %s (every %s ms), a client that keeps failing gets 1/%i of the time', ([, ms, factor]) => {
  const server = pacedServer();
  vi.advanceTimersByTime(20_000);
  const other = ms === undefined ? undefined : server.steadyClient('ff', ms);
  server.finish(server.send('01', 'fail', 10), other);
  const waitedMs = server.finish(server.send('01', 'fail', 10), other);
  expect(waitedMs / (10 * UNDO_MS * factor)).toBeCloseTo(1, 0.5);
});

test('after more failures than a burst has, a client gets 1/11 of the time beside occasional calls too', () => {
  const server = pacedServer();
  server.finish(server.send('01', 'fail', 101));
  const other = server.steadyClient('ff', 50);
  const waitedMs = server.finish(server.send('01', 'fail', 10), other);
  expect(waitedMs / (10 * UNDO_MS * 11)).toBeCloseTo(1, 0.5);
});

test('an occasional failure delays its client by one more undo', () => {
  const server = pacedServer();
  const busy = server.steadyClient('ff', 0);
  for (let count = 0; count < 20; count++) server.finish(server.send('01', 'ok'), busy);
  server.finish(server.send('01', 'fail'), busy);
  expect(server.finish(server.send('01', 'ok'), busy)).toBeLessThan(1.1 * UNDO_MS);
  expect(server.finish(server.send('01', 'ok'), busy)).toBeLessThan(5);
});

test.for([
  ['a small state', 0.01, [1, 1]],
  ['a large state', UNDO_MS, [5, 1]],
])('with %s (%d ms), two bursts of 100 successes take %j turns', ([, undoMs, turns]) => {
  const server = pacedServer(undoMs);
  const turnsOfBurst = () => {
    const before = server.turns;
    server.finish(server.send('01', 'ok', 100));
    vi.advanceTimersByTime(60_000);
    return server.turns - before;
  };
  expect([turnsOfBurst(), turnsOfBurst()]).toEqual(turns);
});

test('a success in the same batch does not spare a client the pause after its failure', () => {
  const server = pacedServer(1);
  server.finish(server.send('02', 'ok'));
  const batch = [...server.send('01', 'fail', 5), ...server.send('01', 'ok')];
  server.finish(batch);
  const bytes = marshal({ type: 'request', seqno: 9, request: Buffer.from('ok') });
  expect(['01', '02'].map((src) => server.pacer.mustWait({ src, bytes }))).toEqual([true, false]);
});

test('a client that always has a write pending does not shut out another', () => {
  const server = pacedServer();
  const stream = () => {
    server.send('01', 'ok');
    server.receive();
  };
  stream();
  for (let turn = 0; turn < 5; turn++) server.turn(stream);
  const [other] = server.send('02', 'ok');
  for (let turn = 0; turn < 3; turn++) server.turn(stream);
  expect(other.waitedMs).toBeDefined();
});

test('many new clients that succeed are admitted in a few turns, and later in two', () => {
  const server = pacedServer();
  const burst = () => server.finish(names(300).flatMap((name) => server.send(name, 'ok')));
  expect(burst()).toBeLessThan(10);
  vi.advanceTimersByTime(60_000);
  expect(burst()).toBeLessThan(2);
});

test.for([
  ['a new write', true, { type: 'request', seqno: 1, request: Buffer.from('ok') }],
  ['a retry of an executed write', false, { type: 'request', seqno: 0, request: Buffer.from('') }],
  ['a read', false, { type: 'request', seqno: 1, request: Buffer.from('read') }],
  ['a malformed message', false, undefined],
])('in a pause, a client that has failed waits with %s: %s', ([, waits, message]) => {
  const server = pacedServer();
  server.finish(server.send('01', 'fail'));
  const bytes = message === undefined ? Uint8Array.of(1) : marshal(message);
  expect(server.pacer.mustWait({ src: '01', bytes })).toBe(waits);
});

test('a closed pacer leaves no timer', () => {
  const server = pacedServer();
  server.send('01', 'fail', 2);
  server.turn();
  expect([server.pacer.isPacing, vi.getTimerCount()]).toEqual([true, 1]);
  server.pacer.close();
  expect(vi.getTimerCount()).toBe(0);
});
