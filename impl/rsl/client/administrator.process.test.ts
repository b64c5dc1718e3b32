import { join } from 'node:path';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { freePorts, type ServerProcess } from '../../../harness/dev/testing/serverProcess.ts';
import { TestService } from '../../../harness/dev/testing/servers/testService.ts';
import { testFolder } from '../../../harness/dev/testing/testFolder.ts';
import { systemTimers } from '../../framework/timers.ts';
import { readCredentials } from '../../identity/identity.ts';
import { KEY_KINDS, keyKindOf } from '../../identity/keyKinds.ts';
import { RslAdministrator } from './administrator.ts';
import { prepareJoiningServer } from './joiningServer.ts';

const root = testFolder();

describe.each(KEY_KINDS)('with %s keys', (keys) => {
  const directory = join(root, keys);
  let service: TestService;
  let servers: readonly ServerProcess[];

  beforeAll(async () => {
    service = await TestService.create('IronRSLKV', directory, { administrators: 1, keys });
    servers = await service.startAll();
  });

  test('a client without an administrator key can list the members, but not change them', async () => {
    const reader = await RslAdministrator.connect(service.identity);
    expect([...(await reader.survey()).servers.keys()]).toEqual([0, 1, 2]);
    await expect(reader.change({ leaving: 0 })).rejects.toThrow('give a key');
    reader.close();
  });

  test('a silent server does not make the others seem to lag, and is polled again when it wakes', async () => {
    const key = readCredentials(service.administratorFile(1));
    const administrator = await RslAdministrator.connect(service.identity, { key });
    const statusOfThird = async () => (await administrator.survey()).servers.get(2)?.status;
    await expect.poll(statusOfThird).toBeDefined();
    servers[2]?.pause();
    expect(await statusOfThird()).toBeUndefined();
    // With stopped timers, a poll that waits for the silent server never ends.
    const after = vi.spyOn(systemTimers, 'after').mockReturnValue(() => {});
    expect(await statusOfThird()).toBeUndefined();
    after.mockRestore();
    servers[2]?.resume();
    await expect.poll(statusOfThird).toBeDefined();
    administrator.close();
  });

  test('an administrator replaces a server, and a later session with the same key continues its request numbers', async () => {
    const options = { key: readCredentials(service.administratorFile(1)), timeout: 60_000 };
    const administrator = await RslAdministrator.connect(service.identity, options);
    const before = await administrator.survey();
    expect(before.members?.voters).toEqual([0, 1, 2]);
    await servers[0]?.stop();
    const [port = 0] = await freePorts(1);
    const address = { host: '127.0.0.1', port };
    const files = { outputDir: directory, now: new Date(), keyBits: 2048 };
    const joining = await prepareJoiningServer(administrator, before, {
      address,
      leaving: 0,
      ...files,
    });
    expect(keyKindOf({ servers: [joining] })).toBe(keys);
    const serviceFile = join(directory, `${joining.friendlyName}.service.txt`);
    await service.start(4, [], { serviceFile }).printed('[[READY]]');
    const after = await administrator.change({ joining, leaving: 0 });
    expect(after.members).toMatchObject({ number: 2, voters: [1, 2, 3], learners: [], next: 4 });
    expect(administrator.service.servers.map(({ number }) => number)).toEqual([1, 2, 3]);
    administrator.close();
    const next = await RslAdministrator.connect(service.identity, options);
    expect((await next.change({ leaving: 1 })).members?.voters).toEqual([2, 3]);
    next.close();
  });
});
