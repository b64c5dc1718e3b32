import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterEach, describe, expect, onTestFinished, test } from 'vitest';
import { CLI, freePorts, ironfleet, killServers } from '../../harness/dev/testing/serverProcess.ts';
import { testCredentials } from '../../harness/dev/testing/servers/testKeys.ts';
import { TestService } from '../../harness/dev/testing/servers/testService.ts';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';
import { RespClient } from '../../harness/servers/cluster/scripts/respClient.ts';
import { createHandshake } from '../network/connection/handshake.ts';
import { DEFAULT_LIMITS } from '../network/transportLimits.ts';
import { encodeFrame } from '../network/wire/frame.ts';
import { RslClient } from '../rsl/client/client.ts';
import { requestMessage } from '../rsl/client/messages.ts';
import { StoreClient } from '../store/client/storeClient.ts';
import { StoreUsers } from '../store/users.ts';

const directory = perTestFolder();
afterEach(killServers);

const WITH_KEYS = { count: 1, administrators: 1, users: ['ann'], keys: 'ed25519' };
const NEEDS_KEY = { code: 2, stderr: expect.stringContaining('serves only clients with a key') };
const LOAD = ['duration=1', 'sleep=0', 'quiet=true', 'together=true'];

describe('a service with client keys', () => {
  test.for([
    ['IronRSLCounter', [], (file) => ['counter', file]],
    ['IronRSLKV', [], (file) => ['kv', 'set', file, 'a', 'b']],
    ['IronRSLKV', ['compatible=true'], (file) => ['kv', 'set', file, 'a', 'b']],
    ['IronRSLStore', ['compatible=true'], (file) => ['kv', 'set', file, 'a', 'b']],
    ['IronSHT', [], (file) => ['sht', 'set', file, '1', 'b']],
  ])('of type %s with %j serves only its keys', async ([type, options, commandOf]) => {
    const service = await TestService.create(type, directory, WITH_KEYS);
    const other = await TestService.create(type, join(directory, 'other'), { users: ['bob'] });
    await service.startAll(options);
    const run = (...key) => ironfleet(...commandOf(service.serviceFile), '--timeout=60', ...key);
    expect(await run()).toMatchObject(NEEDS_KEY);
    expect(await run('--key', other.userFile('bob'))).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('no user of this service'),
    });
    for (const key of [service.userFile('ann'), service.administratorFile(1)])
      expect(await run('--key', key)).toMatchObject({ code: 0 });
  });

  test.for([
    ['IronRSLCounter', ['rsl-counter-client'], LOAD],
    ['IronSHT', ['sht-client'], ['duration=1', 'numkeys=5', 'quiet=true']],
    ['PrimaryBackup', ['clients', 'primary-backup'], ['duration=1']],
  ])('of type %s takes key= from %j', { tags: 'deep' }, async ([type, command, options]) => {
    const program = type === 'PrimaryBackup' ? [CLI, 'serve', 'primary-backup'] : undefined;
    const service = await TestService.create(type, directory, { ...WITH_KEYS, count: 2, program });
    await service.startAll();
    const run = (...key) => ironfleet(...command, service.serviceFile, ...options, ...key);
    expect(await run()).toMatchObject(NEEDS_KEY);
    expect((await run(`key=${service.userFile('ann')}`)).stderr).toBe('');
  });

  test('disconnects a client that sends a request without a hello, as those of the original do', async () => {
    const service = await TestService.create('IronRSLCounter', directory, WITH_KEYS);
    await service.startAll();
    const { identity } = service;
    const handshake = createHandshake(identity, await testCredentials('stranger'), DEFAULT_LIMITS);
    const { socket } = await new Promise((opened, failed) =>
      handshake.dial(identity.servers[0], { opened, failed }),
    );
    socket.resume().write(encodeFrame(requestMessage(new Uint8Array(0))));
    await once(socket, 'close');
    const key = service.userFile('ann');
    const count = await ironfleet('counter', service.serviceFile, '--key', key, '--timeout=60');
    expect(count.stdout).toBe('1\n');
  });

  test('needs no key from the networks of allow=, but from all others', async () => {
    const service = await TestService.create('IronRSLStore', directory, { ...WITH_KEYS, count: 2 });
    const servers = await service.startAll((number) => [
      number === 1 ? 'allow=127.0.0.0/8' : 'allow=10.0.0.0/8',
    ]);
    const [first, second] = service.identity.servers;
    const connect = (server) => RslClient.connect({ ...service.identity, servers: [server] });
    (await connect(first)).close();
    await expect(connect(second)).rejects.toThrow('only clients with a key');
    await expect
      .poll(() => servers[1].stderr)
      .toContain('is rejected: its address 127.0.0.1 is outside');
  });

  test("has a Redis port that needs a user's password, or that of resppassword=", async () => {
    const service = await TestService.create('IronRSLStore', directory, WITH_KEYS);
    const [port] = await freePorts(1);
    await service.startAll([`resp=${port}`, 'resppassword=all']);
    const store = await StoreClient.connect(service.serviceFile, {
      key: service.administratorFile(1),
    });
    onTestFinished(() => store.close());
    const users = new StoreUsers(store.client);
    await users.setPassword('ann', 'hers');
    await users.revoke('ann', '');
    const redis = await RespClient.connect('127.0.0.1', port);
    onTestFinished(() => redis.close());
    for (const [command, reply] of [
      ['GET a', 'NOAUTH'],
      ['AUTH hers', 'WRONGPASS'],
      ['AUTH ann all', 'WRONGPASS'],
      ['AUTH ann hers', 'OK'],
      ['SET a 1', 'NOPERM'],
      ['AUTH all', 'OK'],
      ['SET a 1', 'OK'],
    ])
      expect(inspect(await redis.send(command.split(' '))), command).toContain(reply);
  });

  const canBeNobody = process.platform === 'linux' && process.geteuid() === 0;

  test.runIf(process.platform === 'linux')(
    "has a Redis port for the server's own account, until there is a password",
    async () => {
      const service = await TestService.create('IronRSLStore', directory, {
        ...WITH_KEYS,
        users: ['client'],
      });
      const [port] = await freePorts(1);
      await service.startAll([`resp=${port}`]);
      const redis = await RespClient.connect('127.0.0.1', port);
      onTestFinished(() => redis.close());
      const send = async (command) => inspect(await redis.send(command.split(' ')));
      expect(await send(`MSET ${'a 1 '.repeat(10)}b 2`)).toContain('OK');
      if (canBeNobody) {
        const program = `net.connect(${port}, '127.0.0.1').end('GET a\\r\\n').pipe(process.stdout)`;
        const asNobody = { uid: 65_534, cwd: '/', encoding: 'utf8' };
        expect(execFileSync(process.execPath, ['-e', program], asNobody)).toMatch(/^-NOAUTH/);
      }
      const store = await StoreClient.connect(service.serviceFile, {
        key: service.administratorFile(1),
      });
      onTestFinished(() => store.close());
      const users = new StoreUsers(store.client);
      await users.grant('client', 'b', 'none');
      expect(await send('GET b')).toContain('NOPERM');
      await users.setPassword('client', 'hers');
      expect(await send('GET a')).toContain('NOAUTH');
    },
  );

  test('lets the Redis port of a server reach the keys on another', async () => {
    const service = await TestService.create('IronSHT', directory, { ...WITH_KEYS, count: 2 });
    const [port] = await freePorts(1);
    await service.startAll((number) => (number === 2 ? [`resp=${port}`] : []));
    const redis = await RespClient.connect('127.0.0.1', port);
    onTestFinished(() => redis.close());
    await expect.poll(() => redis.send(['SET', '1', 'a'])).toBe('OK');
  });
});

test.for(['IronRSLStore', 'IronSHT'])(
  'a server of type %s without client keys stops at an address that is not loopback, before it opens its data',
  async (type) => {
    const service = await TestService.create(type, directory, { count: 1, keys: 'ed25519' });
    const data = join(directory, 'data');
    expect(await service.start(1, ['addr=0.0.0.0', `data=${data}`]).ended).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/only on loopback, not on 0\.0\.0\.0.*allow=/),
    });
    expect(existsSync(join(data, 'manifest'))).toBe(false);
  },
);
