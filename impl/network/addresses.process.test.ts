import dns from 'node:dns';
import { afterEach, expect, test, vi } from 'vitest';
import {
  makeIdentities,
  nextPacket,
  sendText,
  TransportFixture,
  textOf,
  until,
} from '../../harness/dev/testing/servers/transports.ts';
import type { PrivateIdentity } from '../identity/identity.ts';

let bench: TransportFixture;

afterEach(async () => {
  vi.restoreAllMocks();
  await bench.close();
});

/** Two servers. The second is addressed by host name. */
async function benchWithName(useSsl: boolean): Promise<TransportFixture> {
  const identities = (await makeIdentities(2)) as [PrivateIdentity, PrivateIdentity];
  return new TransportFixture([identities[0], { ...identities[1], host: 'two.example' }], useSsl);
}

/** Makes every host name resolve to two addresses. */
function mockTwoAddresses(): void {
  const addresses = ['127.0.0.2', '127.0.0.1'].map((address) => ({ address, family: 4 }));
  const lookup = (_name: string, _options: unknown, done: (...results: unknown[]) => void): void =>
    done(null, addresses);
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as typeof dns.lookup);
}

test.each([true, false])('logs the error for each address (TLS: %s)', async (useSsl) => {
  bench = await benchWithName(useSsl);
  const server = await bench.start(0, { host: '127.0.0.1' });
  await bench.assignFreePort(1);
  mockTwoAddresses();
  sendText(server, bench.identities[1]?.endPoint ?? '', 'hello');
  await until(() => bench.log.length > 0);
  expect(bench.log[0]).toMatch(
    /^Cannot reach .*\(connect ECONNREFUSED 127\.0\.0\.2:\d+; connect ECONNREFUSED 127\.0\.0\.1:\d+\)/,
  );
});

test('the second address is tried when the first refuses', async () => {
  bench = await benchWithName(true);
  const server = await bench.start(0, { host: '127.0.0.1' });
  const named = await bench.start(1, { host: '127.0.0.1' });
  mockTwoAddresses();
  sendText(server, bench.identities[1]?.endPoint ?? '', 'hello');
  expect(textOf(await nextPacket(named))).toBe('hello');
});
