import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { withoutNetwork } from '../../harness/dev/testing/servers/memoryRedisPort.ts';
import {
  ADMINISTRATOR,
  fileWithMembers,
  memoryServers,
  SERVERS,
  SERVICE,
} from '../../harness/dev/testing/servers/memoryServers.ts';
import { LIMITS } from '../../spec/apps/store.ts';
import { encodeManagement, LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import { marshal, parse } from '../rsl/messages.ts';
import { pollFrame, readPoll } from '../rsl/pollFrames.ts';
import { storeServiceWithLimits } from '../store/machine/store.ts';
import { serveRedisClients } from './serveRedisClients.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** The first server, whose store answers at once and keeps few changes. */
async function serve(service = {}, forgottenEvents = () => [], isCompatible = false) {
  const [, peer, , joining] = memoryServers();
  const store = storeServiceWithLimits({ ...LIMITS, changesBytes: 1_000 }).initialize();
  const upgrade = encodeManagement({ type: 'upgrade', version: LATEST_VERSION });
  if (!isCompatible) store.handleRequest(Buffer.from(upgrade, 'latin1'));
  const answer = (frame) => {
    const poll = readPoll(frame);
    if (poll) return pollFrame(poll.id, store.handleRequest(poll.message));
    const { seqno, request } = parse(frame, false);
    return marshal({ type: 'reply', seqno, reply: store.handleRequest(request) });
  };
  const transport = {
    servers: { service: { ...SERVICE, servers: SERVERS.slice(0, 2), useSsl: false, ...service } },
    clients: {
      join: vi.fn((_, { received }) => ({
        send: (frame) => Promise.resolve(answer(frame)).then(received),
        close() {},
      })),
    },
  };
  const me = { ...ADMINISTRATOR, endPoint: SERVERS[0].endPoint };
  const settings = { address: { host: '127.0.0.1', port: 1 } };
  const { server, dial } = await withoutNetwork(() =>
    serveRedisClients(
      settings,
      transport,
      me,
      () => {},
      isCompatible ? undefined : { forgottenEvents, hasPasswords: () => false },
    ),
  );
  const client = dial();
  const send = async (commands, ms = 10) => {
    const replies = await client.send(commands);
    await vi.advanceTimersByTimeAsync(ms);
    return replies + (await client.send());
  };
  expect(await send('GET a; INFO persistence')).toMatch(/^-LOADING.*loading:1|^-NOAUTH/);
  server.startServing();
  return { server, store, transport, joining, peer, client, send };
}

test('with compatible=true, a store has no times to live, so SET need not keep one', async () => {
  const { send } = await serve({}, undefined, true);
  expect(await send('SET a v KEEPTTL; GET a; TTL a')).toMatch(/^\+OK\$1 v -ERR .*request is new/);
});

test('in a service with users, clients log in', async () => {
  expect((await serve({ clients: [] })).server.logins).toBeDefined();
});

test.for([
  ['127.0.0.1', 'client'],
  ['192.0.2.7', undefined],
])('with a peer at %s, the user who needs no password is %s', async ([host, name]) => {
  const clients = [{ ...ADMINISTRATOR, friendlyName: 'My.IronRSLStore.client' }];
  const { server } = await serve({ clients, servers: [SERVERS[0], { ...SERVERS[1], host }] });
  expect(server.access.localUser?.name).toBe(name);
});

test('the Redis port connects to a new member that only its own server announces', async () => {
  const { transport, joining, send } = await serve(SERVICE);
  expect(joining.clientHello).toBeUndefined();
  for (const [, listener] of transport.clients.join.mock.calls)
    listener.receivedMembers(fileWithMembers(0, 3));
  await send();
  expect(joining.clientHello).toMatchObject({ isServerClient: true });
});

test('the key-value service supports commands of one operation, and a counter supports none', async () => {
  const { send } = await serve({ serviceType: 'IronRSLKV' });
  expect(await send('SET a 1 KEEPTTL; MGET a; DEL a')).toBe('+OK *1 $1 1 :1');
  await expect(serve({ serviceType: 'IronRSLCounter' })).rejects.toThrow('resp= cannot be used');
});

test.for([
  ['knows their keys', 0, true, 'a b c d'],
  ['learns their keys late', 1, true, 'a b c d'],
  ['does not know their keys', 0, false, 'a ChangesForgottenError'],
])(
  'notifications continue over forgotten changes only with their keys: the replica %s',
  async ([, lag, knows, expected]) => {
    const forgottenEvents = vi.fn((since) => {
      if (forgottenEvents.mock.calls.length <= lag) return undefined;
      return knows ? store.changes.forgottenEvents(since) : [];
    });
    const { server, store, send } = await serve({}, forgottenEvents);
    const [events, keys] = [server.store.watch(0, new AbortController().signal), []];
    const next = async () => {
      const result = events.next().then(
        ({ value }) => value?.key,
        ({ name }) => name,
      );
      await send();
      keys.push(await result);
    };
    await send('SET a 1');
    await next();
    await send(`MSET b 1 c ${'x'.repeat(1_000)} d 1`);
    for (const _ of 'bcd') await next();
    expect([keys.join(' ').trim(), forgottenEvents.mock.calls.length]).toEqual([expected, lag + 1]);
  },
);
