import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { freePorts, killServers } from '../../harness/dev/testing/serverProcess.ts';
import { ironfleet } from '../../harness/dev/testing/servers/commandLine.ts';
import { testCredentials } from '../../harness/dev/testing/servers/testKeys.ts';
import { TestService } from '../../harness/dev/testing/servers/testService.ts';
import { until } from '../../harness/dev/testing/servers/transports.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';
import { LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import { readCredentials } from '../identity/identity.ts';
import { ChangesForgottenError, RslClient, StoreClient, StoreUsers } from '../index.ts';
import { decodeReply, encodeRequest } from './machine/storeMessages.ts';

const directory = testFolder();
const clients = [];
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
  killServers();
});

const create = (name: string, options) =>
  TestService.create('IronRSLStore', join(directory, name), { count: 1, ...options });
const withUsers = (name: string, count: number, users: string[], keys?) =>
  create(name, { count, administrators: 1, users, keys });

const dataOf = (service, number = 1) => join(service.directory, `${number}.data`);
/** The data folder, and the marker file beside the private key. */
const filesOf = (service, number = 1) => [
  dataOf(service, number),
  join(service.directory, `${number}.key.data`),
];

async function start(service, number = 1, options = [], env = {}) {
  const server = service.start(number, [`data=${dataOf(service, number)}`, ...options], { env });
  await server.printed('[[READY]]');
  return server;
}

const clockAhead = (ms: number) => ({
  NODE_OPTIONS: `--import=data:text/javascript,((now)=>Date.now=()=>now()+${ms})(Date.now)`,
});

/** Connects without waiting for the service to be ready. */
async function connect({ serviceFile }, key?) {
  const identity = await testCredentials();
  const client = await RslClient.connect(serviceFile, { key, identity, timeout: 60_000 });
  clients.push(client);
  return new StoreClient(client);
}

async function backUp(service, name: string) {
  const file = join(directory, `${name}.backup`);
  expect(await ironfleet('backup', dataOf(service), file)).toMatchObject({ code: 0 });
  return file;
}

const failureOf = (result) =>
  result.then(
    () => 'none',
    (error) => error.failure ?? error,
  );

describe.each([
  ['rsa', 'rsa'],
  ['rsa', 'ed25519'],
  ['ed25519', 'ed25519'],
])('a backup with users, from %s keys to %s', (from, to) => {
  const named = (name: string) => `${name}-${from}-${to}`;
  let [lost, backup, lostToken] = [];
  beforeAll(async () => {
    lost = await withUsers(named('lost'), 1, ['shop', 'kept'], from);
    await start(lost);
    const store = await connect(lost, lost.administratorFile(1));
    await store.set('colour', 'blue');
    await new StoreUsers(store.client).setPassword('shop', 'secret');
    await store.lock('held', { ttl: 600_000, value: 'lost holder' });
    backup = await backUp(lost, named('users'));
    await store.set('colour', 'red');
    lostToken = (await store.lock('report')).token;
    store.close();
    killServers();
  });

  test('serves new keys and denies replaced ones, for clients that connect before the servers have met', async () => {
    const service = await withUsers(named('restored'), 3, ['shop', 'added'], to);
    const [port] = await freePorts(1);
    const restore = `restore=${backup}`;
    await start(service, 2, [restore, `resp=127.0.0.1:${port}`], clockAhead(-3_600_000));
    const [shop, added, kept, admin, ...replaced] = await Promise.all(
      [
        ...[service.userFile('shop'), service.userFile('added'), lost.userFile('kept')],
        ...[service.administratorFile(1), lost.userFile('shop'), lost.administratorFile(1)],
      ].map((key) => connect(service, key)),
    );
    const redis = new Redis({ host: '127.0.0.1', port, username: 'shop', password: 'secret' });
    clients.push({ close: () => redis.disconnect() });
    const served = [...[shop, added, kept].map((each) => each.get('colour')), redis.get('colour')];
    const denied = replaced.map((each) => failureOf(each.get('colour')));
    const users = new StoreUsers(admin.client).list();
    const watched = failureOf(admin.watch({ since: 1 }).next());
    const poll = encodeRequest({ type: 'changes', prefix: '', since: 0 });
    expect(decodeReply(await replaced[0].client.poll(poll))).toEqual({ type: 'full' });

    await Promise.all([1, 3].map((number) => start(service, number, [restore])));
    expect((await Promise.all(served)).map(String)).toEqual(['blue', 'blue', 'blue', 'blue']);
    expect(await Promise.all(denied)).toEqual(['denied', 'denied']);
    expect((await users).find(({ name }) => name === 'shop').key).toBe(
      readCredentials(service.userFile('shop')).endPoint,
    );
    expect(await watched).toBeInstanceOf(ChangesForgottenError);
    expect(`${await shop.holder('held')}`).toBe('lost holder');
    expect((await shop.lock('report')).token).toBeGreaterThan(lostToken);
  });

  test('is refused by a service without users', async () => {
    const service = await create(named('opened'), { useSsl: false });
    const options = [`data=${dataOf(service)}`, `restore=${backup}`];
    const { code, stderr } = await service.start(1, options).ended;
    expect([code, stderr]).toEqual([2, expect.stringContaining('The backup has users')]);
    expect(readdirSync(dataOf(service))).toEqual([]);
  });
});

test('a lagging server does not reject a newly added user', async () => {
  const service = await withUsers('lagging', 3, ['first']);
  const servers = await Promise.all([1, 2, 3].map((number) => start(service, number)));
  const users = new StoreUsers((await connect(service, service.administratorFile(1))).client);
  await users.list();
  await Promise.all(servers.map((server) => server.printed('Enough other servers')));
  await servers[2].stop();
  const key = await testCredentials();
  await users.add('late', key.endPoint);
  await Promise.all(servers.slice(0, 2).map((server) => server.stop()));
  await start(service, 3);
  const revision = (await connect(service, key)).revision();
  await start(service, 2);
  expect(await revision).toBe(0);
});

describe('a backup without users', () => {
  let [backup, lostRevision] = [];
  beforeAll(async () => {
    const lost = await create('open', { useSsl: false });
    await start(lost);
    const store = await connect(lost);
    await store.ready();
    await store.set('colour', 'blue');
    backup = await backUp(lost, 'open');
    await store.set('colour', 'red');
    lostRevision = await store.revision();
    store.close();
    killServers();
  });

  test('gets a higher revision at each restore, even with the same service file, but not at a restart', {
    tags: 'deep',
  }, async () => {
    const service = await create('again', { useSsl: false });
    let server = await start(service, 1, [`restore=${backup}`]);
    const store = await connect(service);
    let seen = await store.revision();
    expect(seen).toBeGreaterThan(lostRevision);
    await server.stop('SIGKILL');
    server = await start(service, 1, [`restore=${backup}`], clockAhead(3_600_000));
    expect(await store.revision()).toBe(seen);

    for (const file of [backup, await backUp(service, 'again')]) {
      await store.set('colour', 'lost');
      seen = await store.revision();
      const watched = failureOf(store.watch({ since: seen }).next());
      await server.stop();
      for (const path of filesOf(service)) rmSync(path, { recursive: true });
      server = await start(service, 1, [`restore=${file}`]);
      expect(await watched).toBeInstanceOf(ChangesForgottenError);
      expect(await store.revision()).toBeGreaterThan(seen);
    }
  });

  test('gets the same revisions on replicas that restart with different clocks', {
    tags: 'deep',
  }, async () => {
    const service = await create('three', { count: 3, useSsl: false });
    const startAhead = (number) =>
      start(service, number, [`restore=${backup}`], clockAhead(number * 3_600_000));
    const early = await Promise.all([1, 2, 3].map(startAhead));
    await Promise.all(early.map((server) => server.printed('Enough other servers')));
    await early[2].stop();
    const store = await connect(service);
    const since = await store.revision();
    await startAhead(3);
    await store.set('colour', 'green');
    await early[0].stop();
    await store.set('colour', 'black');
    await early[1].stop();
    await startAhead(1);
    expect((await store.watch({ since }).next()).value.revision).toBe(since + 1);
    expect(await store.revision()).toBe(since + 2);
    const manifestOf = (number) => readFileSync(join(dataOf(service, number), 'manifest'), 'utf8');
    for (const number of [1, 2, 3])
      expect(manifestOf(number)).toContain(`"requestsVersion":${LATEST_VERSION}`);
  });

  test('keeps its revisions if an earlier release restored it, and rejects a server that would bump them', async () => {
    const service = await create('earlier', { count: 3, useSsl: false });
    const { id } = JSON.parse(readFileSync(backup, 'latin1').split('\n')[0]);
    const [first, , third] = await Promise.all(
      [1, 2, 3].map((number) =>
        start(service, number, [`restore=${backup}`, ...(number < 3 ? [`restored=${id}`] : [])]),
      ),
    );
    await until(() => first.stderr.includes(`runs with restored=${id}.bump`));
    await third.stop();
    rmSync(dataOf(service, 3), { recursive: true });
    await start(service, 3, [`restore=${backup}`, `restored=${id}`]);
    expect(await (await connect(service)).revision()).toBe(1);
    expect(readFileSync(join(dataOf(service), 'manifest'), 'utf8')).toContain(
      `"requestsVersion":${LATEST_VERSION}`,
    );
  });
});

test('watches survive a restart, but fail after a rollback to copied data folders, even once their revision is reached again', async () => {
  const service = await create('copied', { useSsl: false });
  let server = await start(service);
  const store = await connect(service);
  await store.ready();
  const changes = store.watch({ prefix: 'config/', since: 0 });
  await server.stop();
  for (const path of filesOf(service)) cpSync(path, `${path}.copy`, { recursive: true });
  server = await start(service);
  await store.set('config/mode', 'lost');
  expect((await changes.next()).value.revision).toBe(1);
  await store.set('other', 'lost');
  const since = await store.revision();

  await server.stop();
  for (const path of filesOf(service)) {
    rmSync(path, { recursive: true });
    cpSync(`${path}.copy`, path, { recursive: true });
  }
  await start(service);
  await store.ready();
  for (const value of ['1', '2', '3']) await store.set('config/mode', value);
  const rolledBack = /put back to earlier data. Read the keys again/;
  await expect(changes.next()).rejects.toThrow(rolledBack);
  for (const old of [since, 1])
    await expect(store.watch({ since: old }).next()).rejects.toThrow(rolledBack);
  const renewed = [store.watch(), store.watch({ since: await store.revision() })];
  await store.set('config/mode', '4');
  for (const watch of renewed) expect(`${(await watch.next()).value.value}`).toBe('4');
});
