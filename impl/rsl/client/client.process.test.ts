import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { StubServers } from '../../../harness/dev/testing/servers/stubServers.ts';
import { makeIdentities, until } from '../../../harness/dev/testing/servers/transports.ts';
import { ServiceUnreachableError } from '../../client/errors.ts';
import type { PrivateIdentity } from '../../identity/identity.ts';
import { RslClient } from './client.ts';

let identities: readonly PrivateIdentity[];
let servers: StubServers;
const clients: RslClient[] = [];

beforeAll(async () => {
  identities = await makeIdentities(3);
});

afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await servers.close();
});

async function connect(options: Parameters<typeof RslClient.connect>[1] = {}) {
  const client = await RslClient.connect(servers.service, options);
  clients.push(client);
  return client;
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

describe.each([
  ['over TLS', true],
  ['without TLS', false],
])('a client %s', (_, useSsl) => {
  test('gets the reply to each of its requests, which arrive in order', async () => {
    servers = await StubServers.start(identities, useSsl);
    const client = await connect({ inFlight: 7 });
    const numbers = Array.from({ length: 100 }, (_each, index) => `${index}`);
    const replies = await Promise.all(numbers.map((each) => client.submit(Buffer.from(each))));
    expect(replies.map(text)).toEqual(numbers.map((each) => `server 0 processed ${each}`));
    expect(servers.requestsTo(0)).toEqual(numbers);
    expect([servers.requestsTo(1), servers.requestsTo(2)]).toEqual([[], []]);
    expect(client.leader).toBe(0);
  });

  test('switches servers immediately when the leader stops', async () => {
    servers = await StubServers.start(identities, useSsl);
    const client = await connect({ retry: 30_000 });
    await client.submit(Buffer.from('first'));
    servers.leader = 2;
    await servers.stop(0);
    expect(text(await client.submit(Buffer.from('second')))).toBe('server 2 processed second');
    for (const next of ['third', 'fourth']) {
      expect(text(await client.submit(Buffer.from(next)))).toBe(`server 2 processed ${next}`);
    }
    expect(client.leader).toBe(2);
    expect(client.counters).toMatchObject({ retries: 0, leaderChanges: 1, connectionsLost: 1 });
  });
});

test('connect fails with a reason for each server if none is reachable', async () => {
  servers = await StubServers.start(identities, false);
  for (const server of identities.keys()) await servers.stop(server);
  const failure = await connect({ connectTimeout: 200 }).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(ServiceUnreachableError);
  const { servers: reasons } = failure as ServiceUnreachableError;
  expect(reasons.length).toBe(3);
  for (const reason of reasons)
    expect(reason).toMatch(/server\d .* @ 127\.0\.0\.1:\d+: .*ECONNREF/);
});

test('a full service rejects a client immediately, and accepts one after another has left', async () => {
  servers = await StubServers.start(identities, true, { clients: 1 });
  const first = await connect();
  const rejection = await connect({ connectTimeout: 60_000 }).catch((error: unknown) => error);
  expect(rejection).toBeInstanceOf(ServiceUnreachableError);
  expect(`${rejection}`).toMatch(/No server of Test accepts this client: .*limit of 1 clients/);
  const connections = servers.connections;
  first.close();
  await until(() => servers.connections === connections - 3);
  expect(text(await (await connect()).submit(Buffer.from('now')))).toBe('server 0 processed now');
});

test('connect can be aborted', async () => {
  servers = await StubServers.start(identities, false);
  for (const server of identities.keys()) await servers.stop(server);
  const stop = new AbortController();
  const connecting = connect({ signal: stop.signal }).catch((error: unknown) => error);
  setTimeout(() => stop.abort(new Error('enough')), 50);
  expect(await connecting).toEqual(new Error('enough'));
});

test('long requests and replies arrive intact, mixed with short ones', async () => {
  servers = await StubServers.start(identities, false);
  const client = await connect({ inFlightBytes: 1 });
  const long = 'x'.repeat(5_000_000);
  const replies = await Promise.all(
    ['a', long, 'b', long].map((each) => client.submit(Buffer.from(each))),
  );
  expect(replies.map(({ length }) => length)).toEqual([20, 5_000_019, 20, 5_000_019]);
});

test('an evicted client logs the limit, and reconnects', async () => {
  servers = await StubServers.start(identities, false, { heldBytes: 5000 });
  const lines: string[] = [];
  const client = await connect({ log: (line) => lines.push(line) });
  const stop = new AbortController();
  const long = client.submit(Buffer.alloc(6000), { signal: stop.signal });
  await until(() => lines.join().includes('the limit is 5000 bytes'));
  stop.abort();
  await expect(long).rejects.toMatchObject({ name: 'AbortError' });
  expect(text(await client.submit(Buffer.from('short')))).toContain('processed short');
});
