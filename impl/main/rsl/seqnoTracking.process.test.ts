import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { freePorts, killServers } from '../../../harness/dev/testing/serverProcess.ts';
import { TestService } from '../../../harness/dev/testing/servers/testService.ts';
import { testFolder } from '../../../harness/dev/testing/testFolder.ts';
import { KvClient } from '../../rsl/client/keyValueClient.ts';

const directory = testFolder();
afterEach(killServers);

const CACHED_REPLIES = 16;

test('evictions fail no new, idle or Redis client, also after a restart', async () => {
  const service = await TestService.create('IronRSLKV', directory, { count: 1, keys: 'ed25519' });
  const [port] = await freePorts(1);
  const options = [
    `data=${join(directory, 'data')}`,
    `cachedreplies=${CACHED_REPLIES}`,
    `resp=127.0.0.1:${port}`,
  ];
  const start = async () => {
    const server = service.start(1, options);
    await server.printed('[[READY]]');
    return server;
  };
  const server = await start();
  const idle = await KvClient.connect(service.serviceFile);
  const redis = new Redis(port, '127.0.0.1').on('error', () => {});
  onTestFinished(() => {
    idle.close();
    redis.disconnect();
  });
  const writeAfterEviction = async (value: string) => {
    for (let count = 0; count < 2 * CACHED_REPLIES; count++) {
      const visitor = await KvClient.connect(service.serviceFile);
      for (let write = 0; write < 3; write++) await visitor.set('visitor', `${count}`);
      visitor.close();
    }
    await idle.set('idle', value);
    await redis.set('redis', value);
    expect([await redis.get('idle'), await idle.get('redis')]).toEqual([value, value]);
  };
  await writeAfterEviction('first');
  await writeAfterEviction('second');
  await server.stop('SIGKILL');
  await start();
  await writeAfterEviction('third');
});
