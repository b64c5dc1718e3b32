import { once } from 'node:events';
import { connect } from 'node:net';
import { Redis, type RedisOptions } from 'ioredis';
import { afterEach, describe, expect, test } from 'vitest';
import { LocalStore } from '../../harness/dev/testing/servers/localStore.ts';
import { until } from '../../harness/dev/testing/servers/transports.ts';
import type { Right } from '../../spec/apps/storeMessages.ts';
import { LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import type { StoreFeatures } from './keyspace.ts';

let store: LocalStore;
const clients: Redis[] = [];

afterEach(async () => {
  for (const client of clients.splice(0)) client.disconnect();
  await store.close();
});

async function serve(login?: StoreFeatures['login']): Promise<void> {
  store = await LocalStore.serve(login);
  store.manage({ type: 'upgrade', version: LATEST_VERSION });
}

function client(options: RedisOptions = {}): Redis {
  const redis = new Redis({
    port: store.port,
    host: '127.0.0.1',
    retryStrategy: null,
    enableReadyCheck: false,
    ...options,
  });
  redis.on('error', () => {});
  clients.push(redis);
  return redis;
}

/** Subscribes to a pattern. The array is filled with each message's channel and text. */
async function listen(redis: Redis, pattern: string): Promise<string[]> {
  const messages: string[] = [];
  redis.on('pmessage', (_, channel, message) => messages.push(`${channel} ${message}`));
  await redis.psubscribe(pattern);
  return messages;
}

test('KEEPTTL keeps a time to live, which has a limit', async () => {
  await serve();
  const redis = client();
  await redis.set('a', 1, 'EX', 5);
  expect([await redis.set('a', 3, 'KEEPTTL'), await redis.ttl('a')]).toEqual(['OK', 5]);
  await expect(redis.expire('a', 1000 * 365 * 86_400)).rejects.toThrow('at most 100 years');
});

describe('a transaction', () => {
  test('is executed unless a watched key has changed or expired', async () => {
    await serve();
    const [redis, other] = [client(), client()];
    const execAfter = async (meanwhile: () => unknown) => {
      await other.set('a', 1, 'PX', 10);
      await redis.watch('a');
      await meanwhile();
      await redis.watch('a');
      return redis.multi().incr('n').exec();
    };
    expect(await execAfter(() => other.set('a', 1))).toBe(null);
    expect(await execAfter(() => store.advance(11))).toBe(null);
    expect(await execAfter(() => other.set('b', 1))).toEqual([[null, 1]]);
  });

  test('is aborted if it is too large, has a scan, or its WATCH failed', async () => {
    await serve();
    const redis = client();
    const keys = Array.from({ length: 10_001 }, (_, number) => `${number}`);
    await expect(redis.multi().set('a', 1).scan(0).exec()).rejects.toThrow('EXECABORT');
    await expect(
      redis
        .multi()
        .set('a', Buffer.alloc(2 ** 25))
        .exec(),
    ).rejects.toThrow('EXECABORT');
    await expect(redis.watch(keys)).rejects.toThrow('at most');
    await expect(redis.multi().set('a', 1).exec()).rejects.toThrow('EXECABORT');
    expect(await redis.dbsize()).toBe(0);
    await redis.mset(keys.slice(1).flatMap((key) => [key, '']));
    await redis.set('a', 1, 'EX', 9);
    expect(await redis.keys('*')).toHaveLength(10_001);
    expect(await redis.info()).toContain('db0:keys=10001,expires=1');
  });
});

test('the lock scripts of redis-py act only for the holder, and other scripts are rejected', async () => {
  await serve();
  const redis = client();
  const [release, reacquire, extend] = [
    'c3f8721cbb97f72bc19e972846bd7aaf91901658',
    '1cac51482acf5858da00f6d685d68f886cd6b6b2',
    'a4e8783852e6b949f9ef3a97212805108459a890',
  ] as const;
  const run = async (hash: string, ...args: readonly (string | number)[]) => [
    await redis.evalsha(hash, 1, 'lock', ...args),
    await redis.pttl('lock'),
  ];
  await redis.set('lock', 'mine');
  expect(await run(extend, 'mine', 5, 0)).toEqual([0, -1]);
  expect(await run(extend, 'mine', 5, 1)).toEqual([0, -1]);
  expect(await run(reacquire, 'mine', 100)).toEqual([1, 100]);
  for (const hash of [release, reacquire, extend])
    expect(await run(hash, 'other', 5, 0)).toEqual([0, 100]);
  expect(await run(extend, 'mine', 5, 0)).toEqual([1, 105]);
  expect(await run(extend, 'mine', 5, 1)).toEqual([1, 5]);
  expect(await run(release, 'mine')).toEqual([1, -2]);
  await expect(run('0'.repeat(40))).rejects.toThrow(/^NOSCRIPT/);
  await expect(redis.eval('return 1', 0)).rejects.toThrow('no Lua');
});

describe('a subscriber', () => {
  test('gets the changes after its subscription, in order', async () => {
    await serve();
    const redis = client();
    await redis.set('old', 1);
    const messages = await listen(client(), '__key*');
    await redis.set('a', 1, 'PX', 10);
    const later = await listen(client(), '__keyevent@0__:*');
    await redis.del('old');
    store.advance(11);
    await until(() => messages.length === 6 && later.length === 2);
    expect(messages).toEqual([
      ...['__keyspace@0__:a set', '__keyevent@0__:set a'],
      ...['__keyspace@0__:old del', '__keyevent@0__:del old'],
      ...['__keyspace@0__:a expired', '__keyevent@0__:expired a'],
    ]);
    expect(later).toEqual(['__keyevent@0__:del old', '__keyevent@0__:expired a']);
    await expect(client().subscribe('news')).rejects.toThrow('no channels but');
  });

  test('that does not read is disconnected', async () => {
    await serve();
    const redis = client();
    const socket = connect(store.port, '127.0.0.1').on('error', () => {});
    socket.write('SUBSCRIBE __keyevent@0__:set\r\n');
    await once(socket, 'readable');
    await redis.ping();
    const key = Buffer.alloc(2 ** 20);
    for (let count = 0; count < 100 && store.connected === 2; count++) await redis.set(key, '');
    expect(store.connected).toBe(1);
    socket.destroy();
  });
});

test('a user logs in, has only its rights, and none once it is removed', async () => {
  const login = async (name: Buffer, password: Buffer) =>
    `${password}` === 'right' ? `key of ${name}` : undefined;
  await serve(login);
  const add = (name: string, ...rights: Right[]): Redis => {
    store.manage({
      type: 'addUser',
      user: { type: 'user', name, key: `key of ${name}`, password: '', rights },
    });
    return client({ username: name, password: 'right' });
  };
  const [root, ann] = [
    add('root', { type: 'write', prefix: '' }),
    add('ann', { type: 'read', prefix: 'a' }),
  ];
  const stranger = connect(store.port, '127.0.0.1');
  stranger.end('GET a\r\nAUTH ann wrong\r\nMULTI\r\nAUTH ann right\r\nGET a\r\nRESET\r\nGET a\r\n');
  expect((await stranger.toArray()).join('').match(/^\S+/gm)).toEqual([
    ...['-NOAUTH', '-WRONGPASS', '-NOAUTH', '+OK', '$-1', '+RESET', '-NOAUTH'],
  ]);
  await expect(ann.set('a', 1)).rejects.toThrow(/^NOPERM/);
  await expect(ann.multi().get('a').get('b').exec()).rejects.toThrow(/^NOPERM/);
  expect(await ann.client('LIST')).toMatch(/^id=.* user=ann .*\n$/);
  const subscriber = client({ username: 'ann', password: 'right' });
  const messages = await listen(subscriber, '__keyevent*');
  await root.mset('b', 1, 'a', 1);
  await until(() => messages.length > 0);
  store.manage({ type: 'removeUser', name: 'ann' });
  await expect(ann.get('a')).rejects.toThrow(/^NOPERM/);
  await root.set('a', 2);
  await until(() => subscriber.status === 'end');
  expect(messages).toEqual(['__keyevent@0__:set a']);
});
