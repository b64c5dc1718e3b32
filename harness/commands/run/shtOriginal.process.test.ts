import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import {
  getBytes,
  OriginalShtClient,
  setBytes,
  shardBytes,
} from '../../dev/testing/original/originalShtClient.ts';
import { framed, word } from '../../dev/testing/original/originalSockets.ts';
import { killServers } from '../../dev/testing/serverProcess.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
let services: Record<'tls' | 'plain', TestService>;

beforeAll(async () => {
  const [tls, plain] = await Promise.all([
    TestService.create('IronSHT', join(directory, 'tls'), { count: 2 }),
    TestService.create('IronSHT', join(directory, 'plain'), { useSsl: false, count: 2 }),
  ]);
  services = { tls, plain };
});

afterEach(killServers);

/** Encodes the reply that the original client expects. */
const replyBytes = (key: bigint, value: Uint8Array | undefined): Buffer =>
  value === undefined
    ? Buffer.concat([word(2), word(key), word(1)])
    : Buffer.concat([word(2), word(key), word(0), framed(value)]);

describe("the original's client", () => {
  test.each([
    ['tls', 'with compatible=true'],
    ['plain', 'with the defaults'],
  ] as const)('over %s sets and gets values on hosts that run %s', async (transport, mode) => {
    const service = services[transport];
    await service.startAll([`compatible=${mode !== 'with the defaults'}`]);
    const client = await OriginalShtClient.connect(service.identity);
    try {
      for (let key = 0n; key < 20n; key++) {
        const value = Buffer.alloc(1000, Number(key));
        // In the set-up every reply is acknowledged.
        const { seqno, inner } = await client.request(0, setBytes(key, value), true);
        expect(seqno).toBe(key + 1n);
        expect(inner).toEqual(replyBytes(key, value));
      }
      // Far more replies than a host would buffer if acknowledgements were not cumulative.
      for (let index = 0; index < 1500; index++) {
        const key = BigInt(index % 30);
        const { inner } = await client.request(0, getBytes(key));
        const value = key < 20n ? Buffer.alloc(1000, Number(key)) : undefined;
        expect(inner.equals(replyBytes(key, value))).toBe(true);
      }
      expect(client.acked[0]).toEqual(
        Array.from({ length: 1520 }, (_, index) => BigInt(index + 1)),
      );
    } finally {
      client.close();
    }
  });

  test.each([
    ['tls', 'its raw public key'],
    ['plain', 'its hash'],
  ] as const)('over %s moves a range, naming the recipient by %s', async (transport, name) => {
    const service = services[transport];
    await service.startAll();
    const { servers } = service.identity;
    const [hash, raw] = [servers[1]?.endPoint ?? '', servers[1]?.publicKey ?? Buffer.alloc(0)];
    const client = await OriginalShtClient.connect(service.identity);
    try {
      const value = Buffer.from('150');
      await client.request(0, setBytes(150n, value), true);
      expect((await client.request(0, getBytes(150n), true)).inner).toEqual(
        replyBytes(150n, value),
      );
      const recipient = name === 'its hash' ? Buffer.from(hash, 'hex') : raw;
      await client.command(0, shardBytes(125n, 175n, recipient));
      const redirect = Buffer.concat([word(3), word(150n), framed(Buffer.from(hash, 'hex'))]);
      const getFromFirstHost = async () => (await client.request(0, getBytes(150n), true)).inner;
      await expect.poll(getFromFirstHost).toEqual(redirect);
      // Each host's sequence numbers start at one.
      const reply = await client.request(1, getBytes(150n), true);
      expect(reply).toEqual({ seqno: 1n, inner: replyBytes(150n, value) });
    } finally {
      client.close();
    }
  });
});
