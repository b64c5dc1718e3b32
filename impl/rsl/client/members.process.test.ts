import { afterEach, beforeAll, expect, test } from 'vitest';
import { StubServers } from '../../../harness/dev/testing/servers/stubServers.ts';
import { makeIdentities } from '../../../harness/dev/testing/servers/transports.ts';
import type { PrivateIdentity, ServiceIdentity } from '../../identity/identity.ts';
import { RslClient } from './client.ts';

/** Four servers and an administrator. The first two servers are the initial members. */
let identities: readonly PrivateIdentity[];
let servers: StubServers;
const clients: RslClient[] = [];

beforeAll(async () => {
  identities = await makeIdentities(5);
});

afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await servers.close();
});

async function connect(service: ServiceIdentity): Promise<RslClient> {
  const client = await RslClient.connect(service, { retry: 30_000, connectTimeout: 20_000 });
  clients.push(client);
  return client;
}

const submit = async (client: RslClient, text: string): Promise<string> =>
  Buffer.from(await client.submit(Buffer.from(text))).toString();

test('a client follows membership changes, and finds the members through any server in an old service file', async () => {
  servers = await StubServers.start(identities, true, {}, 2);
  const { service } = servers;
  const client = await connect(service);
  expect(await submit(client, 'first')).toBe('server 0 processed first');
  await servers.restart(2);
  await servers.restart(3);
  servers.reconfigure(1, [2, 3]);
  servers.leader = 3;
  expect(await submit(client, 'second')).toBe('server 3 processed second');
  for (const next of ['more', 'again']) {
    expect(await submit(client, next)).toBe(`server 3 processed ${next}`);
  }
  expect([client.leader, client.counters.retries]).toEqual([3, 0]);
  const requestCount = servers.requestsTo(0).length;
  // Of the servers in the original file, only the first still runs, and it is no longer a member.
  await servers.stop(1);
  const late = await connect(service);
  expect(await submit(late, 'third')).toBe('server 3 processed third');
  expect(servers.requestsTo(0)).toHaveLength(requestCount);
});

test('a new server at the address of an old one leads a client to the members', async () => {
  servers = await StubServers.start(identities, true, {}, 2);
  const { service } = servers;
  await servers.stop(0);
  await servers.stop(1);
  await servers.restart(2);
  await servers.restart(3);
  servers.reconfigure(5, [2, 3]);
  const [, old] = service.servers;
  const port = servers.portOf(2);
  const moved = {
    ...service,
    servers: service.servers.map((server) => (server === old ? { ...server, port } : server)),
  };
  const client = await connect(moved);
  servers.leader = 2;
  expect(await submit(client, 'who')).toBe('server 2 processed who');
});

test.each(['localhost', '127.0.0.1'])(
  'a client that knows the servers as %s finds a replacement at its address of the old one',
  async (host) => {
    servers = await StubServers.start(identities, true, {}, 2);
    const { service } = servers;
    await servers.restart(2);
    const closedPort = servers.portOf(1);
    await servers.stop(1);
    // The client's address of the second server now leads to the third, whose signed address it cannot reach.
    const ports = [servers.portOf(0), servers.portOf(2)];
    const renamed = service.servers.map((server, index) => ({
      ...server,
      host,
      port: ports[index] ?? 0,
    }));
    servers.reconfigure(2, [0, 2], closedPort);
    servers.leader = 2;
    const client = await connect({ ...service, servers: renamed });
    expect(await submit(client, 'who')).toBe('server 2 processed who');
  },
);
