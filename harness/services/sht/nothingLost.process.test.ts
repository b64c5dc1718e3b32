import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { ShtClient } from '../../../impl/sht/client/client.ts';
import { killServers } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
let service: TestService;
let table: ShtClient | undefined;

beforeAll(async () => {
  service = await TestService.create('IronSHT', directory, { count: 2, useSsl: false });
});

afterEach(() => {
  table?.close();
  killServers();
});

/** Starts both hosts, connects, and stores `count` values of 100 bytes on the first. */
async function startAndFill(count: number, ...options: readonly string[][]): Promise<ShtClient> {
  const hosts = options.map((each, index) => service.start(index + 1, each));
  await Promise.all(hosts.map((host) => host.printed('Connected to')));
  table = await ShtClient.connect(service.serviceFile);
  for (let key = 0; key < count; key++) await table.set(BigInt(key), new Uint8Array(100));
  return table;
}

const move = () => ironfleet('sht-admin', 'move', service.serviceFile, '0', 'inf', '2');

describe('no key is lost', () => {
  test('when hosts were started with different options', async () => {
    const client = await startAndFill(150, [], ['delegationkeys=100']);
    const { code, stderr } = await move();
    expect([code, stderr]).toEqual([
      1,
      expect.stringContaining('the recipient was started with other options'),
    ]);
    for (const key of [0n, 149n]) expect(await client.get(key)).toHaveLength(100);
  });

  test('when a host is full: it rejects writes and keeps serving', async () => {
    // Capacity for ten keys.
    const options = ['storebytes=1640', 'underway=1', 'delegationkeys=4'];
    const client = await startAndFill(10, options, options);
    await expect(client.set(10n, new Uint8Array(100))).rejects.toThrow(
      'the store is full (storebytes=1640)',
    );
    await client.set(9n, undefined);
    await client.set(10n, new Uint8Array(100));
    expect((await move()).code).toBe(0);
    await expect(client.set(11n, new Uint8Array(100))).rejects.toThrow(
      'the store is full (storebytes=1640)',
    );
    for (const key of [0n, 10n]) expect(await client.get(key)).toHaveLength(100);
  });
});
