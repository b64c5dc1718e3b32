import { expect, test, vi } from 'vitest';
import { replyMessage } from '../../../harness/dev/testing/rsl/fakeReplicas.ts';
import { VirtualTimers } from '../../../harness/simulator/clients/virtualTimers.ts';
import { CASE_OFFSET, READ_CASE } from '../messages.ts';
import { RslClient } from './client.ts';
import { HEADER_BYTES } from './messages.ts';

/** A client of the servers a, b and c. Request 0 has confirmed a as the leader. */
function fixture(options) {
  const [timers, events] = [new VirtualTimers(), []];
  const network = {
    names: [...'abc'],
    connectionError() {},
    helloOf: () => ({ takesReads: true }),
    close: vi.fn(),
    renew: vi.fn(),
    send: (server, message) =>
      events.push(
        `${network.names[server]}${message[15]}${message[CASE_OFFSET] === READ_CASE ? 'r' : ''}`,
      ),
  };
  const connect = vi.fn(() => network);
  const client = RslClient.over(connect, timers, { retry: 1_000, ...options });
  const [listener] = connect.mock.lastCall;
  listener.onHello(0);
  for (const server of [0, 1, 2]) listener.connected(server);
  const submit = (options, bytes = Buffer.of()) =>
    client.request(bytes, { resolve() {}, reject: ({ name }) => events.push(name) }, options);
  const reply = (number, server = 0) => listener.received(server, replyMessage(number, ''));
  /** Lets time pass, and returns the errors and the sent requests. `a1r` is request 1 to a, as a read. */
  const after = (ms = 0) => {
    timers.pass(ms);
    return events.splice(0).join(' ');
  };
  submit();
  reply(0);
  after(100_000);
  return { client, network, listener, submit, reply, after };
}

test.for([
  [{}, 0, 128],
  [{}, 2 ** 24, 1],
  [{ inFlightBytes: 2 * HEADER_BYTES }, 0, 2],
  [{ inFlightBytes: 1 }, 0, 1],
])('with %j, requests of %d bytes are in flight %d at a time', ([options, bytes, count]) => {
  const { client, submit } = fixture(options);
  for (let index = 0; index <= count; index++) submit({}, Buffer.alloc(bytes));
  expect([client.inFlight, client.waiting]).toEqual([count, 1]);
});

test('an abort and a timeout each admit the next request, and every request fails once', () => {
  const { client, network, submit, after } = fixture({ inFlight: 1 });
  const stop = new AbortController();
  for (const options of [{ signal: stop.signal }, { timeout: 50 }, {}]) submit(options);
  stop.abort();
  expect([after(), after(50)]).toEqual(['a1 a2 AbortError', 'a3 RequestTimeoutError']);
  client.close();
  client.close();
  expect([after(100_000), network.close.mock.calls.length]).toEqual(['ClientClosedError', 1]);
  expect(client.counters).toEqual({
    replies: 1,
    repeatedReplies: 0,
    malformedReplies: 0,
    retries: 0,
    resent: 0,
    timeouts: 1,
    overtaken: 0,
    connectionsLost: 0,
    leaderChanges: 0,
  });
});

test.for([
  ['a reply', ({ reply }) => reply(1), '', 'a3 b3 c3'],
  [
    'the loss of the leader',
    ({ listener }) => listener.disconnected(0),
    'b1 b3 c1 c3',
    'b1 b3 c1 c3',
  ],
])(
  '%s restarts the retry timeout, and aborted requests are not resent',
  ([, act, atOnce, later]) => {
    const scene = fixture();
    const [{ submit, after }, stop] = [scene, new AbortController()];
    for (const signal of [undefined, stop.signal, undefined]) submit({ signal });
    stop.abort();
    after(400);
    act(scene);
    expect([after(999), after(1)]).toEqual([atOnce, later]);
  },
);

test.for([
  [0, 'b2 c2'],
  [1, ''],
])(
  'a slow reply starts a search, unless its request exceeded 64 KiB: by %d',
  ([excess, expected]) => {
    const { submit, reply, after } = fixture();
    submit({}, Buffer.alloc(2 ** 16 - HEADER_BYTES + excess));
    submit();
    after(500);
    reply(1);
    expect(after()).toBe(expected);
  },
);

test('a write waits for a read only while that bypasses the log, and followers get nothing', () => {
  const { client, listener, submit, reply, after } = fixture();
  for (const reads of [true, false]) submit({ reads });
  listener.drained(1);
  expect(after()).toBe('a1r');
  for (const number of [1, 2]) reply(number);
  listener.disconnected(0);
  for (const reads of [true, false]) submit({ reads });
  expect([after(), client.counters.connectionsLost]).toEqual(['a2 b3 c3 b4 c4', 1]);
});

test('each outage renews the connections after five seconds, without counting idle time', () => {
  const { network, submit, after } = fixture({ retry: 625 });
  for (const _ of [1, 2]) {
    network.renew.mockClear();
    submit({ timeout: 6_000 });
    after(4_999);
    expect(network.renew).not.toHaveBeenCalled();
    after(1);
    expect(network.renew).toHaveBeenCalledTimes(3);
    after(100_000);
  }
});

test.for([
  [0, 500],
  [2 ** 16, 1_000],
])('by default, a request of %d bytes to a silent leader is resent after %d ms', ([bytes, ms]) => {
  const { submit, after } = fixture({ retry: undefined });
  submit({}, Buffer.alloc(bytes));
  expect([after(ms - 1), after(1), after(999), after(1)]).toEqual([
    'a1',
    'a1 b1 c1',
    '',
    'a1 b1 c1',
  ]);
});

test('a long transfer to a follower does not postpone a retry', () => {
  const { network, submit, after } = fixture();
  network.movement = (server) => (server === 1 ? { at: 1e9, msPerByte: 0 } : undefined);
  submit();
  expect(after(1_000)).toBe('a1 a1 b1 c1');
});

test('a request that failed as never sent is not sent later', () => {
  const { listener, submit, after } = fixture();
  for (const server of [0, 1, 2]) listener.disconnected(server);
  submit();
  listener.refused();
  listener.connected(0);
  expect(after()).toBe('ClientRefusedError');
});

test.for([
  [undefined, 'a1'],
  [{}, 'ServersOutdatedError'],
])('a disconnected server with the hello %j leaves a new request as %s', ([hello, expected]) => {
  const { network, submit, after } = fixture();
  network.connectionError = (server) => (server === 2 ? 'down' : undefined);
  network.helloOf = (server) => (server === 2 ? hello : { parameters: { requestsversion: 2 } });
  submit({ requestsVersion: 2 });
  expect(after()).toBe(expected);
});

test.for([
  [[], 'a1'],
  [[{ takesReads: true }], 'a1r'],
])('with only the hellos %j, a read is sent as %s', ([hellos, expected]) => {
  const { network, listener, submit, after } = fixture();
  network.helloOf = (server) => hellos[server];
  listener.onHello(0);
  submit({ reads: true });
  expect(after()).toBe(expected);
});

test('a broadcast that also went to a lost server starts no trial', () => {
  const { listener, submit, reply, after } = fixture();
  submit();
  listener.disconnected(0);
  reply(1, 1);
  submit();
  expect(after()).toBe('a1 b1 c1 b2 c2');
});

test('a server that reconnects during a search gets the open requests again', () => {
  const { listener, submit, after } = fixture();
  submit();
  listener.disconnected(0);
  listener.connected(0);
  expect(after()).toBe('a1 b1 c1 a1');
});

test('even repeated replies show that the connections work', () => {
  const { network, submit, reply, after } = fixture();
  submit();
  for (let count = 0; count < 5; count++) {
    after(4_000);
    reply(0);
  }
  expect(network.renew).not.toHaveBeenCalled();
});

test('a server that failed its trial gets another one after a connection breaks', () => {
  const { listener, submit, reply, after } = fixture();
  for (const [number, timeoutMs] of [
    [1, 1_000],
    [2, 600],
  ]) {
    submit();
    after(timeoutMs);
    if (number === 2) for (const event of ['disconnected', 'connected']) listener[event](0);
    reply(number, 1);
  }
  after();
  submit();
  expect(after()).toBe('b3');
});

test.for(['timeout', 'signal'])('requests with a short %s still find a new leader', (option) => {
  const { network, submit, after } = fixture();
  const sent = Array.from({ length: 100 }, () => {
    const stop = new AbortController();
    submit(option === 'timeout' ? { timeout: 300 } : { signal: stop.signal });
    const events = after(299);
    stop.abort();
    after(5_000);
    return events;
  });
  expect(sent.slice(0, 5)).toEqual(['a1', 'a2', 'a3', 'a4 a4 b4 c4', 'a5 b5 c5']);
  expect(network.renew).toHaveBeenCalled();
});

test('a follower that forwards each request too late does not remain the target', () => {
  const { submit, reply, after } = fixture();
  const sent = [1, 2, 3, 4].map((number) => {
    submit({ timeout: 300 });
    const events = after(800);
    reply(number);
    return events;
  });
  expect(sent.at(-1)).toContain('b4 c4');
});

test.for([
  ['the first reply, after 300 ms', 300, [1], 'b2'],
  ['a second reply, after 300 ms', 300, [0, 1], 'b2'],
  ['a prompt one', 10, [0, 1], 'a2'],
])('a server that was not asked sends %s', ([, tookMs, servers, next]) => {
  const { submit, reply, after } = fixture({ retry: 5_000 });
  submit();
  expect(after(tookMs)).toBe('a1');
  for (const server of servers) reply(1, server);
  submit();
  expect(after()).toBe(next);
});
