import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { freePorts } from '../../harness/dev/testing/serverProcess.ts';
import { ironfleet } from '../../harness/dev/testing/servers/commandLine.ts';
import { KIND_PAIRS, testCredentials } from '../../harness/dev/testing/servers/testKeys.ts';
import { TestService } from '../../harness/dev/testing/servers/testService.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';
import { encodeManagement, encodeRequest, LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import { readCredentials } from '../identity/identity.ts';
import { keyKindOf } from '../identity/keyKinds.ts';
import { ChangesForgottenError, StoreClient, StoreUsers } from '../index.ts';
import { decodeReply } from './machine/storeMessages.ts';

const directory = testFolder();
const clients = [];
afterAll(() => {
  for (const client of clients) client.close();
});

async function connect({ serviceFile }, key) {
  const client = await StoreClient.connect(serviceFile, { key, identity: await testCredentials() });
  clients.push(client);
  return client;
}

const replyTo = async (client, bytes) =>
  decodeReply(await client.submit(Buffer.from(bytes, 'latin1'))).type;
const TICK = encodeManagement({ type: 'tick', from: 0, to: 1e12, seen: 0 });
const formatChange = ({ value: { type, key, value } }) => `${type} ${key} ${value}`;

describe('a store without users', () => {
  let service: TestService;
  let store: StoreClient;
  let redisPort: number;
  beforeAll(async () => {
    service = await TestService.create('IronRSLStore', join(directory, 'open'), {
      count: 1,
      useSsl: false,
    });
    [redisPort] = await freePorts(1);
    await service.startAll([`data=${join(directory, 'data')}`, `resp=127.0.0.1:${redisPort}`]);
    store = await connect(service);
    await store.ready();
  });

  test('records in its manifest that earlier releases must not open it', () => {
    const [manifest] = readFileSync(join(directory, 'data', 'manifest'), 'utf8').split('\n');
    expect(JSON.parse(manifest)).toMatchObject({ format: 7, requestsVersion: LATEST_VERSION });
  });

  test('rejects ticks, impersonation and user management from a client', async () => {
    const asUser = encodeRequest({ type: 'as', user: 'u', request: { type: 'status' } });
    for (const request of [TICK, asUser, encodeManagement({ type: 'users', name: '' })])
      expect(await replyTo(store.client, request)).toBe('invalid');
  });

  test('streams later changes to a watcher until it is aborted', async () => {
    const stop = new AbortController();
    const changes = store.watch({ prefix: 'a/', signal: stop.signal });
    await Promise.all([store.set('b', '0'), store.set('a/1', '1', { ttl: 1 })]);
    expect([formatChange(await changes.next()), formatChange(await changes.next())]).toEqual([
      'set a/1 1',
      'expired a/1 undefined',
    ]);
    const next = changes.next();
    stop.abort();
    expect((await next).done).toBe(true);
  });

  test('fails a watcher that falls behind, but not a watcher of other keys', async () => {
    const [slow, quiet] = [store.watch(), store.watch({ prefix: 'quiet' }).next()];
    for (let count = 0; count < 70; count++) await store.set('long', Buffer.alloc(250_000));
    await store.set('quiet', 'now');
    await expect(slow.next()).rejects.toThrow(ChangesForgottenError);
    expect(formatChange(await quiet)).toBe('set quiet now');
  });

  test('keeps watchers of other keys alive through one large transaction', async () => {
    const long = 'long prefix'.repeat(200);
    const waiting = ['config/', long].map((prefix) => store.watch({ prefix }).next());
    const [paused, affected] = [
      store.watch({ prefix: 'config/' }),
      store.watch({ prefix: 'bulk/0' }),
    ];
    const subscribers = ['config/*', 'bulk/0', `${'k'.repeat(200)}*`].map((pattern) => {
      const redis = new Redis({ host: '127.0.0.1', port: redisPort, retryStrategy: null });
      clients.push({ close: () => redis.disconnect() });
      const [message, end] = [once(redis, 'pmessage'), once(redis, 'end')];
      return { message, end, subscribed: redis.psubscribe(`__keyspace@0__:${pattern}`) };
    });
    await Promise.all(subscribers.map(({ subscribed }) => subscribed));
    const keys = ['k'.repeat(300), ...Array.from({ length: 90 }, (_, index) => `bulk/${index}`)];
    const value = Buffer.alloc(200_000);
    await store.transaction({ operations: keys.map((key) => ({ type: 'set', key, value })) });
    await Promise.all([store.set('config/mode', 'on'), store.set(long, 'on')]);
    expect((await Promise.all([...waiting, paused.next()])).map(formatChange)).toEqual([
      'set config/mode on',
      `set ${long} on`,
      'set config/mode on',
    ]);
    await expect(affected.next()).rejects.toThrow(ChangesForgottenError);
    const [config, bulk, truncated] = subscribers;
    expect([(await config.message)[1], (await bulk.message)[1]]).toEqual([
      '__keyspace@0__:config/mode',
      '__keyspace@0__:bulk/0',
    ]);
    await truncated.end;
  });

  test('lists each key once, whether values fill a page, exceed it or share it', async () => {
    const lengths = [3_000_000, 1, 600_000, 600_000, 9_000_000, 1_048_576, 0, 2_000_000];
    const keys = lengths.map((_, index) => `large/${index}`);
    const values = lengths.map((length, index) => Buffer.alloc(length, `${index} abcde`));
    for (const [index, key] of keys.entries()) await store.set(key, values[index]);
    const list = async (options) => {
      const entries = [];
      for await (const [key, value] of store.list({ prefix: 'large/', ...options }))
        entries.push([`${key}`, value.equals(values[keys.indexOf(`${key}`)] ?? Buffer.of())]);
      return entries;
    };
    const whole = keys.map((key) => [key, true]);
    expect(await list({})).toEqual(whole);
    expect(await list({ limit: 5 })).toEqual(whole.slice(0, 5));
    const redis = new Redis(redisPort);
    // The values do not count towards a page of keys.
    expect(await redis.scan(0, 'MATCH', 'large/*')).toEqual(['0', keys]);
    redis.disconnect();
    for (const key of keys) await store.delete(key);
  });

  test('grants a lock to one holder at a time, with increasing tokens', async () => {
    const first = await store.lock('lock', { ttl: 60_000, value: 'first' });
    const waiting = store.lock('lock', { ttl: 60_000 });
    expect([await store.tryLock('lock'), `${await store.holder('lock')}`]).toEqual([
      undefined,
      'first',
    ]);
    await first.release();
    const second = await waiting;
    await first.release();
    expect([first.isHeld, second.isHeld, await store.tryLock('lock')]).toEqual([
      false,
      true,
      undefined,
    ]);
    expect(second.token).toBeGreaterThan(first.token);
  });

  test('hands a lock over in order of arrival, with two writes for each waiter', async () => {
    const [client, stop, ttl] = [await connect(service), new AbortController(), 3_600_000];
    const first = await client.lock('queue', { ttl });
    const submit = vi.spyOn(client.client, 'submit');
    const aborted = client.lock('queue', { ttl, signal: stop.signal });
    const turns = Array.from({ length: 20 }, async () => {
      const lock = await client.lock('queue', { ttl });
      await lock.release();
      return lock.token;
    });
    await client.revision();
    stop.abort();
    await expect(aborted).rejects.toThrow(/abort/i);
    const [, overtaking] = await Promise.all([first.release(), client.tryLock('queue')]);
    const tokens = await Promise.all(turns);
    expect([overtaking, tokens]).toEqual([undefined, tokens.toSorted((a, b) => a - b)]);
    expect(submit.mock.calls.filter(([, { reads }]) => !reads)).toHaveLength(2 * 20 + 4);
  });

  test('passes over waiters that have vanished, also for a name too long for polls', async () => {
    const [vanishing, name] = [await connect(service), 'n'.repeat(2_000)];
    const first = await store.lock(name, { ttl: 3_600_000 });
    const waiters = Promise.allSettled([1, 2, 3].map(() => vanishing.lock(name, { ttl: 200 })));
    await vanishing.revision();
    vanishing.close();
    const [last] = await Promise.all([
      store.lock(name, { ttl: 3_600_000 }),
      first.release(),
      waiters,
    ]);
    expect(last.isHeld).toBe(true);
  });

  test('reports a lost lock immediately after its holder was paused', async () => {
    const lock = await store.lock('brief', { ttl: 200 });
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
    expect(() => lock.signal.throwIfAborted()).toThrow('brief is not held any more');
  });

  test.for([0, -1, Number.NaN, 1e14, '30'])('rejects the time to live %s', async (ttl) => {
    await expect(store.set('k', 'v', { ttl })).rejects.toThrow(RangeError);
  });
});

test('a new store serves every request at once', async () => {
  const service = await TestService.create('IronRSLStore', join(directory, 'three'), {
    useSsl: false,
  });
  await service.startAll();
  const store = await connect(service);
  await store.set('new', '', { ttl: 60_000 });
  expect(await store.ttl('new')).toBeLessThanOrEqual(60_000);
  expect(await store.read('new')).toMatchObject({ revision: 1 });
});

describe.each(KIND_PAIRS)(
  'a store with users and %s keys, beside a stranger with %s',
  (keys, otherKind) => {
    let service: TestService;
    let users: StoreUsers;
    const admin = (...[command, ...operands]) =>
      ironfleet(
        'users',
        command,
        service.serviceFile,
        ...operands,
        '--key',
        service.administratorFile(1),
      );
    beforeAll(async () => {
      const options = { count: 1, administrators: 1, users: ['ann', 'bob'], keys };
      service = await TestService.create(
        'IronRSLStore',
        join(directory, `closed-${keys}-${otherKind}`),
        options,
      );
      await service.startAll();
      users = new StoreUsers((await connect(service, service.administratorFile(1))).client);
    });

    test('rejects clients that are not users', async () => {
      const stranger = await testCredentials('stranger', otherKind);
      await expect(StoreClient.connect(service.serviceFile)).rejects.toThrow(
        'only clients with a key',
      );
      await expect(connect(service, stranger)).rejects.toThrow('that of no user');
      const { publicKey } = readCredentials(service.userFile('ann'));
      await expect(connect(service, { ...stranger, publicKey })).rejects.toThrow('that of no user');
    });

    test("gives a new user a key of the service's kind", async () => {
      expect(await admin('add', 'eve', '--output-dir', service.directory)).toMatchObject({
        code: 0,
      });
      const key = readCredentials(service.userFile('eve'));
      expect(keyKindOf({ servers: [key] })).toBe(keys);
      await users.grant('eve', '', 'read');
      expect(await (await connect(service, key)).get('nothing')).toBeUndefined();
    });

    test('rejects ticks from an administrator, and user management from a user', async () => {
      const [administrator, ann] = await Promise.all(
        [service.administratorFile(1), service.userFile('ann')].map((key) => connect(service, key)),
      );
      expect(await replyTo(administrator.client, TICK)).toBe('invalid');
      await expect(new StoreUsers(ann.client).remove('bob')).rejects.toThrow(
        'Only an administrator',
      );
    });

    test('applies changed rights and removal to a user who is connected and watching', async () => {
      const bob = await connect(service, service.userFile('bob'));
      const watching = expect(bob.watch({ prefix: 'a' }).next()).rejects.toMatchObject({
        failure: 'denied',
      });
      expect((await admin('grant', 'bob', 'read', 'a')).stdout).toBe(
        'bob\n  write  all keys\n  read   a*, overriding write for all keys\n',
      );
      await expect(bob.set('a', '')).rejects.toMatchObject({ failure: 'denied' });
      await bob.set('b', '');
      expect((await admin('remove', 'bob')).code).toBe(0);
      await expect(bob.get('b')).rejects.toThrow('has been removed');
      await (await connect(service, service.userFile('ann'))).set('a', 'secret');
      await watching;
      expect(await admin('remove', 'bob')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('no such user'),
      });
      expect([(await admin('add', 'bob')).code, existsSync(service.userFile('bob'))]).toEqual([
        2,
        true,
      ]);
    });

    test('lets a user wait for a lock whose name is a prefix of unreadable keys', async () => {
      const ann = await connect(service, service.userFile('ann'));
      await users.grant('ann', 'jobs-private/', 'none');
      const first = await ann.lock('jobs', { ttl: 60_000 });
      const [second, third] = [1, 2].map(() => ann.lock('jobs', { ttl: 60_000 }));
      await expect(ann.lock('jobs', { signal: AbortSignal.timeout(300) })).rejects.toThrow(
        /abort/i,
      );
      await first.release();
      expect((await Promise.race([second, third])).token).toBeGreaterThan(first.token);
      await users.grant('ann', 'jobs', 'none');
      await expect(Promise.all([second, third])).rejects.toMatchObject({ failure: 'denied' });
    });

    test('accepts a trailing star in a right, as `list` prints it, and warns about literal stars', async () => {
      const ann = await connect(service, service.userFile('ann'));
      await users.grant('ann', 'secret/*', 'none');
      expect((await admin('list')).stderr).toContain("'secret/*' is a prefix, not a pattern");
      expect(await ann.get('secret/card')).toBeUndefined();
      expect((await admin('grant', 'ann', 'none', 'secret/*')).code).toBe(0);
      await expect(ann.get('secret/card')).rejects.toMatchObject({ failure: 'denied' });
      expect((await admin('grant', 'ann', 'none', '*/card')).code).toBe(2);
      expect((await admin('grant', 'ann', 'none', '*/card', '--literal')).code).toBe(0);
      for (const prefix of ['*/card', 'secret/*', 'secret/*'])
        expect((await admin('revoke', 'ann', prefix)).code).toBe(0);
      expect([(await admin('list')).stderr, await ann.get('secret/card')]).toEqual(['', undefined]);
      for (const command of ['list', 'delete']) {
        const args = [service.serviceFile, 'secret/*', '--key', service.userFile('ann')];
        expect((await ironfleet('kv', command, ...args)).stderr).toMatch(
          /not a (?:pattern|wildcard)/,
        );
      }
    });

    test('authenticates a user by password, once one is set', async () => {
      expect(await users.login('ann', '')).toBeUndefined();
      await users.setPassword('ann', 'right');
      const { endPoint } = readCredentials(service.userFile('ann'));
      expect(await users.login('ann', '\ufeffright')).toBe(endPoint);
      expect(
        await Promise.all(['right', 'wrong'].map((password) => users.login('ann', password))),
      ).toEqual([endPoint, undefined]);
    });
  },
);
