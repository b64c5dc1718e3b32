import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { freePorts, killServers, ServerProcess } from '../../harness/dev/testing/serverProcess.ts';
import { ironfleet } from '../../harness/dev/testing/servers/commandLine.ts';
import { TestService } from '../../harness/dev/testing/servers/testService.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';

const directory = testFolder();

afterEach(killServers);

/** Three durable servers. Each has a folder for its machine, with its key, marker and data. */
async function startCluster(name: string) {
  const service = await TestService.create('IronRSLStore', join(directory, name));
  const machine = (label: number | string) => join(service.directory, `machine-${label}`);
  const start = (label: number | string, ...options: string[]) =>
    new ServerProcess(
      service.commandLine(join(machine(label), 'key'), [`data=${machine(label)}/data`, ...options]),
    );
  const copy = (from: number | string, to: number | string) => {
    rmSync(machine(to), { recursive: true, force: true });
    const filter = (path: string) => !/(lock|lease)-/.test(path);
    cpSync(machine(from), machine(to), { recursive: true, filter });
  };
  for (const number of [1, 2, 3])
    cpSync(service.privateKeyFile(number), join(machine(number), 'key'));
  const servers = [start(1), start(2), start(3)] as const;
  const kv = async (verb: string, ...args: string[]) =>
    (await ironfleet('kv', verb, service.serviceFile, ...args)).stdout.trim();
  await Promise.all(servers.map((server) => server.printed(CONNECTED)));
  await kv('set', 'key', 'first');
  const status = async () => (await ironfleet('status', service.serviceFile)).stdout;
  const verify = (label: number) => ironfleet('data', 'verify', `${machine(label)}/data`);
  return { servers, start, copy, kv, status, verify };
}

const CONNECTED = 'Connected to 2 of 2';

test('a server that is reverted with its marker is refused, even by a peer that starts after it', async () => {
  const { servers, start, copy, kv, status, verify } = await startCluster('reverted');
  await servers[0].stop();
  copy(1, 'snapshot');
  const restarted = start(1);
  await restarted.printed(CONNECTED);
  await servers[2].stop();
  await kv('set', 'key', 'second');
  await Promise.all([restarted.stop('SIGKILL'), servers[1].stop()]);
  copy(1, 'latest');
  copy('snapshot', 1);

  // Its marker now counts more starts than the latest data has.
  const alone = start(1);
  await alone.printed('[[READY]]');
  await alone.stop();
  const reverted = start(1);
  await reverted.printed('[[READY]]');
  const third = start(3);
  const rejection = /outdated: .*server3.* refuses it, because it lacks a later start/;
  expect(await reverted.ended).toMatchObject({ code: 2, stderr: expect.stringMatching(rejection) });
  expect(third.stderr).toMatch(/Refused .*server1.*: it lacks a later start/);
  expect(await status()).toMatch(/server3 has refused .*server1: it lacks a later start/);
  expect((await verify(1)).stdout).toMatch(rejection);
  const again = await start(1).ended;
  expect(again.stderr).toMatch(rejection);
  expect(again.stdout).not.toContain('[[READY]]');

  copy('latest/data', '1/data');
  await start(1).printed('enough to serve');
  expect(await kv('get', 'key')).toBe('second');
  expect(await status()).not.toContain('refused ');
});

test('a clone is refused, and the original keeps its place', async () => {
  const { servers, start, copy, kv, status } = await startCluster('cloned');
  servers[0].pause();
  copy(1, 'clone');
  servers[0].resume();
  // Without the third server, every write needs the original.
  await servers[2].stop();
  const clone = start('clone', `port=${(await freePorts(1))[0]}`);
  await clone.printed('[[READY]]');
  await kv('set', 'key', 'meanwhile');
  const rejection = /outdated: .*server2.* refuses it, because it was started a second time/;
  expect(await clone.ended).toMatchObject({ code: 2, stderr: expect.stringMatching(rejection) });
  expect(await kv('get', 'key')).toBe('meanwhile');
  expect(await status()).toMatch(/server2 has refused .*server1: it was started a second time/);
  expect(servers[0].stderr).toBe('');
  // It lacks what the original has promised since, so it cannot take over later either.
  await servers[0].stop();
  expect((await start('clone').ended).stderr).toMatch(rejection);
});
