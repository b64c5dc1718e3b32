import { afterEach, beforeAll, expect, test } from 'vitest';
import { StubServers } from '../../../harness/testing/stubServers.ts';
import { makeIdentities } from '../../../harness/testing/transports.ts';
import type { PrivateIdentity, ServiceIdentity } from '../../identity/identity.ts';
import { RslClient } from './client.ts';

/** Four servers, of which the service begins with the first two, and the administrator. */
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

const ask = async (client: RslClient, what: string): Promise<string> =>
  Buffer.from(await client.submit(Buffer.from(what))).toString();

test('a client follows the members, and an old service file leads to them by any server in it', async () => {
  servers = await StubServers.start(identities, true, {}, 2);
  const { service } = servers;
  const client = await connect(service);
  expect(await ask(client, 'first')).toBe('server 0 was asked first');
  await servers.restart(2);
  await servers.restart(3);
  servers.reconfigure(1, [2, 3]);
  servers.leader = 3;
  expect(await ask(client, 'second')).toBe('server 3 was asked second');
  for (const next of ['more', 'again']) {
    expect(await ask(client, next)).toBe(`server 3 was asked ${next}`);
  }
  expect([client.leader, client.counters.retries]).toEqual([3, 0]);
  const asked = servers.requestsTo(0).length;
  // The first server is no member any more, and alone of those in the first file.
  await servers.stop(1);
  const late = await connect(service);
  expect(await ask(late, 'third')).toBe('server 3 was asked third');
  expect(servers.requestsTo(0)).toHaveLength(asked);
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
  const at = servers.portOf(2);
  const moved = {
    ...service,
    servers: service.servers.map((one) => (one === old ? { ...one, port: at } : one)),
  };
  const client = await connect(moved);
  servers.leader = 2;
  expect(await ask(client, 'who')).toBe('server 2 was asked who');
});
