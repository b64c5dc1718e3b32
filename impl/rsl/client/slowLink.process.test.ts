import { afterEach, expect, test } from 'vitest';
import { FaultyProxy } from '../../../harness/dev/testing/servers/faultyProxy.ts';
import { StubServers } from '../../../harness/dev/testing/servers/stubServers.ts';
import { makeIdentities } from '../../../harness/dev/testing/servers/transports.ts';
import { RslClient } from './client.ts';

const closers: (() => unknown)[] = [];

afterEach(async () => {
  for (const close of closers.splice(0)) await close();
});

/** A client, and the slow link to its only server. */
async function connectSlowly(useSsl: boolean) {
  const servers = await StubServers.start(await makeIdentities(1), useSsl);
  const { service } = servers;
  const [server] = service.servers;
  if (server === undefined) throw new Error('there is no server');
  const link = await FaultyProxy.open({ host: server.host, port: server.port });
  const behindLink = { ...service, servers: [{ ...server, port: link.port }] };
  const client = await RslClient.connect(behindLink, { retry: 500 });
  closers.push(
    () => client.close(),
    () => link.close(),
    () => servers.close(),
  );
  return { client, link };
}

test.each([true, false])(
  'a long request over a slow link is sent only once (TLS: %s)',
  async (useSsl) => {
    const { client, link } = await connectSlowly(useSsl);
    await client.submit(Buffer.from('short'));
    link.limit(5_000_000);
    const carried = link.bytesForwarded;
    const length = 10_000_000;
    const reply = await client.submit(Buffer.alloc(length, 'x'));
    expect(reply.length).toBeGreaterThan(length);
    expect(link.bytesForwarded - carried).toBeLessThan(2.1 * length);
    expect(client.counters).toMatchObject({ retries: 0, resent: 0, connectionsLost: 0 });
  },
);
