import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { freePorts, ironfleet, killServers } from '../../../harness/dev/testing/serverProcess.ts';
import { TestService } from '../../../harness/dev/testing/servers/testService.ts';
import { ServiceUnreachableError } from '../../client/errors.ts';
import { readCredentials } from '../../identity/identity.ts';
import { ShtAdministrator } from './administrator.ts';
import { ShtClient } from './client.ts';

let directory: string;
let service: TestService;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'ironfleet-'));
  service = await TestService.create('IronSHT', join(directory, 'table'), { administrators: 1 });
});

afterEach(() => {
  killServers();
});

afterAll(() => {
  rmSync(directory, { recursive: true, force: true });
});

const text = (value: Uint8Array | undefined): string | undefined =>
  value && Buffer.from(value).toString();

describe('a program that uses the table over TLS', () => {
  test('finds its keys after a rebalance', async () => {
    await service.startAll();
    const client = await ShtClient.connect(service.serviceFile);
    const key = readCredentials(service.administratorFile(1));
    const administrator = await ShtAdministrator.connect(service.serviceFile, { key });
    try {
      const keys = Array.from({ length: 200 }, (_, index) => BigInt(index) << 56n);
      await Promise.all(keys.map((each) => client.set(each, Buffer.from(`${each}`))));
      const arrangement = await administrator.rebalance();
      expect(arrangement?.survey.hosts.map((host) => host.keys).toSorted()).toEqual([66, 67, 67]);
      const values = await Promise.all(keys.map((each) => client.get(each)));
      expect(values.map(text)).toEqual(keys.map((each) => `${each}`));
      expect(client.counters.redirects).toBeGreaterThan(0);
      expect(await administrator.rebalance()).toBeUndefined();
      const { redirects } = client.counters;
      for (const each of keys) await client.get(each + 1n);
      // The client knows the ranges, or learns them at the first redirect.
      expect(client.counters.redirects).toBeLessThanOrEqual(redirects + 4);
      expect(client.known.ranges).toBe(3);
    } finally {
      client.close();
      administrator.close();
    }
  });

  test('gets an error if a host does not answer a shard command', async () => {
    const [first] = await service.startAll();
    const key = readCredentials(service.administratorFile(1));
    const administrator = await ShtAdministrator.connect(service.serviceFile, {
      key,
      timeout: 3000,
    });
    try {
      await administrator.survey();
      first.pause();
      await expect(administrator.order(0, { low: 0n, high: 9n }, 1)).rejects.toMatchObject({
        name: 'SilentHostError',
      });
    } finally {
      administrator.close();
    }
  });

  test('loses nothing while a host is paused, and names an unreachable host on timeout', async () => {
    const single = await TestService.create('IronSHT', join(directory, 'single'), { count: 1 });
    const host = single.start(1);
    await host.printed('[[READY]]');
    const client = await ShtClient.connect(single.serviceFile, { retry: 200 });
    try {
      await client.set(1, Buffer.from('before'));
      host.pause();
      const sets = Array.from({ length: 50 }, (_, index) =>
        client.set(index, Buffer.from(`${index}`)),
      );
      await new Promise((resolve) => setTimeout(resolve, 1500));
      host.resume();
      await Promise.all(sets);
      expect(text(await client.get(49))).toBe('49');
      await host.stop('SIGKILL');
      await expect(client.get(1, { timeout: 1000 })).rejects.toMatchObject({
        name: 'RequestTimeoutError',
        message: expect.stringMatching(/no connection with Test\.IronSHT\.server1 .*ECONNREFUSED/),
      });
    } finally {
      client.close();
    }
  });
});

test.each(['killed', 'paused'] as const)(
  'keys of other hosts are served while the first is %s',
  async (fault) => {
    const table = await TestService.create('IronSHT', join(directory, fault));
    const ports = await freePorts(table.count);
    const [first] = await table.startAll((number) => [`resp=${ports[number - 1]}`]);
    const stale = await ShtClient.connect(table.serviceFile);
    const administrator = await ShtAdministrator.connect(table.serviceFile);
    const redis = new Redis({ port: ports[1] ?? 0, host: '127.0.0.1' });
    try {
      await administrator.arrange([{ range: { low: 100n, high: 300n }, recipient: 1 }]);
      await administrator.arrange([{ range: { low: 200n, high: 300n }, recipient: 2 }]);
      if (fault === 'killed') await first?.stop('SIGKILL');
      else first?.pause();
      await stale.set(250, Buffer.from('library'));
      expect(await redis.get('250')).toBe('library');
      expect(await redis.set('150', 'redis')).toBe('OK');
      const { stdout } = await ironfleet('sht', 'get', table.serviceFile, '150');
      expect(stdout.trim()).toBe('redis');
      await expect(stale.set(50, undefined, { timeout: 300 })).rejects.toMatchObject({
        fate: 'never sent',
        message: expect.stringMatching(/server1 .*the last known owner of key 50/),
      });
    } finally {
      redis.disconnect();
      stale.close();
      administrator.close();
    }
  },
);

describe('connecting', () => {
  test('fails if no host is running', async () => {
    const connecting = ShtClient.connect(service.serviceFile, { connectTimeout: 500 });
    await expect(connecting).rejects.toBeInstanceOf(ServiceUnreachableError);
  });

  test('fails immediately when the signal is aborted', async () => {
    const stop = new AbortController();
    const connecting = ShtClient.connect(service.identity, { signal: stop.signal });
    stop.abort(new Error('enough'));
    await expect(connecting).rejects.toThrow('enough');
  });

  test('fails with the files of another service', async () => {
    const lock = await TestService.create('IronLock', join(directory, 'lock'), { count: 1 });
    await expect(ShtClient.connect(lock.serviceFile)).rejects.toThrow(/is of type IronLock/);
  });
});
