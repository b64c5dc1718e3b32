import { getEventListeners } from 'node:events';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { replyMessage } from '../../../harness/dev/testing/rsl/fakeReplicas.ts';
import {
  ADMINISTRATOR,
  fileWithMembers,
  memoryServers,
  SERVICE,
} from '../../../harness/dev/testing/servers/memoryServers.ts';
import { CASE_OFFSET, marshal, READ_CASE } from '../messages.ts';
import { POLL_MS, pollFrame, readPoll, STREAM_LENGTH } from '../pollFrames.ts';
import { RslClient } from './client.ts';
import { CounterClient } from './counterClient.ts';
import { KvClient } from './keyValueClient.ts';
import { HEADER_BYTES } from './messages.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const PLAIN = { ...SERVICE, useSsl: false };
const BYTES = Buffer.of(1);
/** Its relay is server 2. */
const identity = { ...ADMINISTRATOR, endPoint: '000000111' };

/** The last hello is also that of the remaining servers. */
async function connect(hellos = [{}], options = {}, service = PLAIN) {
  const servers = memoryServers();
  for (const [index, server] of servers.entries()) server.hello = hellos[index] ?? hellos.at(-1);
  const client = await RslClient.connect(service, { identity, ...options });
  /** Lets time pass, and lists what the servers have received, such as `read0`. */
  const sent = async (ms = 0) => {
    await vi.advanceTimersByTimeAsync(ms);
    return servers
      .flatMap(({ received }, index) => received.splice(0).map((frame) => kindOf(frame) + index))
      .join(' ');
  };
  const submit = (options) => client.submit(BYTES, options).catch(({ name }) => name);
  return { servers, client, sent, submit };
}

function kindOf(frame) {
  if (readPoll(frame)) return readPoll(frame).isStream ? 'stream' : 'poll';
  return frame[CASE_OFFSET] === READ_CASE ? 'read' : 'request';
}

test.for([
  [[{ takesReads: true }], true, 'read0'],
  [[{ takesReads: true }], undefined, 'request0'],
  [[{ takesReads: true }, {}], true, 'request0'],
])(
  'a read bypasses the log once, at a confirmed leader, if all servers allow it: %#',
  async ([hellos, reads, expected]) => {
    const { servers, sent, submit } = await connect(hellos);
    void submit({ reads });
    expect(await sent()).toBe('request0');
    servers[0].send(replyMessage(0, ''));
    await sent();
    void submit({ reads });
    expect([await sent(499), await sent(1)]).toEqual([expected, 'request0 request1 request2']);
  },
);

test.for([
  [[{ takesRelayed: true }], true, 'request2 poll2'],
  [[{ takesRelayed: true }], false, 'request0 poll0'],
  [[{}, { takesRelayed: true }], true, 'request0 poll0'],
])(
  'a client uses a relay if it wants one and all servers allow it: %#',
  async ([hellos, relay, expected]) => {
    const { client, sent, submit } = await connect(hellos, { relay });
    void submit();
    void client.poll(BYTES);
    expect(await sent()).toBe(expected);
  },
);

test('the lowest limit of any server bounds a request', async () => {
  const { client, sent, submit } = await connect([{}, { longestRequest: HEADER_BYTES + 1 }]);
  await expect(client.submit(Buffer.alloc(2))).rejects.toThrow('than the 1 allowed');
  void submit();
  expect(await sent()).toBe('request0');
});

test('hellos reveal outdated servers and rollbacks', async () => {
  const { servers, client, sent } = await connect([{ starts: ['a'] }, { knowsRequests: 2 }]);
  servers[0].sendHello({ starts: ['b'] });
  servers[2].stop();
  await sent();
  expect(
    client
      .lacking(2)
      .join()
      .match(/server\d/g),
  ).toEqual(['server1', 'server3']);
  expect(client.rollbacks.count).toBe(1);
});

test('connecting does not wait for removed servers', async () => {
  const { sent, submit } = await connect(
    [{ refusal: 'removed' }, { members: fileWithMembers(1) }],
    {},
    SERVICE,
  );
  void submit();
  expect(await sent()).toBe('request1');
});

test('a client that fails to connect leaves no timer', async () => {
  await expect(connect([{ refusal: 'full' }])).rejects.toThrow('accepts this client');
  expect(vi.getTimerCount()).toBe(0);
});

test.for([KvClient, CounterClient])(
  'closing a typed client closes its connections: %#',
  async (Client) => {
    const [server] = memoryServers();
    const typed = await Client.connect(PLAIN);
    typed.close();
    expect([server.socket.destroyed, typed.client.closed.reason.fate]).toEqual([
      true,
      'never sent',
    ]);
  },
);

test.for([
  ['a timeout', () => vi.advanceTimersByTime(2 * POLL_MS.value), 'poll0 stream0'],
  ['a lost connection', ({ servers }) => servers[0].stop(), 'poll1 stream1'],
  ['an abort', ({ stop }) => stop.abort(), ''],
  ['closing', ({ client }) => client.close(), ''],
])('%s ends a poll without a reply', async ([, act, next]) => {
  const { servers, client, sent } = await connect([{}, {}]);
  const stop = new AbortController();
  const reply = client.poll(BYTES, stop.signal);
  expect(await sent()).toBe('poll0');
  act({ servers, client, stop });
  expect([await reply, getEventListeners(stop.signal, 'abort')]).toEqual([undefined, []]);
  const later = [client.poll(BYTES, stop.signal), client.stream(BYTES, stop.signal)];
  expect(await sent()).toBe(next);
  if (next === '') expect(await Promise.all(later)).toEqual([undefined, undefined]);
});

test.for([
  [true, STREAM_LENGTH.value],
  [false, 1],
])(
  'if the server continues a stream (%s), the client follows it for %d replies',
  async ([continues, count]) => {
    const {
      servers: [server, other],
      client,
      sent,
    } = await connect([{}]);
    const [stream, stop] = [client.stream(BYTES), new AbortController()];
    other.socket.destroy();
    await vi.advanceTimersByTimeAsync(POLL_MS.value);
    const { id } = readPoll(server.received[0]);
    void client.poll(BYTES, stop.signal);
    stop.abort();
    expect(await sent()).toBe('stream0');
    for (let index = 0; index <= STREAM_LENGTH.value; index++)
      server.send(pollFrame(id + index, Buffer.of(index), continues));
    const replies = [];
    for (let reply = await stream; reply; reply = await reply.next) replies.push(...reply.message);
    expect(replies).toEqual([...Array(count).keys()]);
    expect([client.counters.malformedReplies, vi.getTimerCount()]).toEqual([0, 0]);
  },
);

test('a get of the key-value service is a read, and a set rejects the reply to a get', async () => {
  const submit = vi.fn(async () => Buffer.of(0, 0, 0, 2));
  const store = new KvClient({ submit });
  await store.get('k');
  await expect(store.set('k', 'v')).rejects.toThrow('answered with getUnfound');
  expect(submit.mock.calls.map(([, options]) => options?.reads)).toEqual([true, undefined]);
});

test('an aborted signal prevents dialling', async () => {
  const [server] = memoryServers();
  await expect(RslClient.connect(PLAIN, { signal: AbortSignal.abort() })).rejects.toThrow(
    'aborted',
  );
  expect(server.socket).toBeUndefined();
});

test('closing with a request in flight leaves no timer', async () => {
  const { client, submit, sent } = await connect();
  void submit();
  client.close();
  await sent();
  expect(vi.getTimerCount()).toBe(0);
});

const LEADER = { takesLinks: true, health: { leads: 1 } };
const FOLLOWER = { takesLinks: true, health: { leads: 0 } };

test.for([
  ['no server leads', [FOLLOWER], 'request0 request1 request2'],
  ['the first leads', [LEADER, FOLLOWER], 'request0'],
  ['another leads', [FOLLOWER, LEADER, FOLLOWER], 'request1'],
  ['the hellos may predate that claim', [{}], 'request0'],
])('the first request goes out at once if %s', async ([, hellos, expected]) => {
  const { sent, submit } = await connect(hellos);
  void submit();
  expect(await sent()).toBe(expected);
});

test('a long first request goes to one server even if none leads', async () => {
  const { client, sent } = await connect([FOLLOWER]);
  client.submit(Buffer.alloc(500_000)).catch(() => {});
  expect(await sent()).toBe('request0');
});

test.for([
  [false, 'request0'],
  [true, ''],
])('with relay: %s, a refused request is sent under a new number to "%s"', async ([relay, to]) => {
  const { servers, sent, submit } = await connect([{}], { relay });
  void submit();
  expect(await sent()).toBe('request0');
  servers[0].send(marshal({ type: 'forgotten', seqno: 70 }));
  expect(await sent()).toBe(to);
});

const KEY_BYTES = { rsa: 270, ed25519: 32 };

test.for([
  ['IronRSLCounter', 'rsa', 'request0'],
  ['IronRSLCounter', 'ed25519', ''],
  ['IronRSLStore', 'rsa', ''],
])(
  'a request needs a hello, unless the servers may be those of the original: %s with %s',
  async ([serviceType, kind, expected]) => {
    const publicKey = new Uint8Array(KEY_BYTES[kind]);
    const servers = PLAIN.servers.map((server) => ({ ...server, publicKey }));
    const connecting = connect([undefined], {}, { ...PLAIN, serviceType, servers });
    await vi.advanceTimersByTimeAsync(1_000);
    const { sent, submit } = await connecting;
    void submit();
    expect(await sent()).toBe(expected);
  },
);
