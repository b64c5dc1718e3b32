/** Tests that servers keep their data by default, and never serve without it. */

import { once } from 'node:events';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, describe, expect, test } from 'vitest';
import { tickets } from '../../dev/testing/checkers/tickets.ts';
import { CLI, freePorts, killServers, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { type ServiceType, TestService } from '../../dev/testing/servers/testService.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { runServer } from '../../models/serve/server.ts';

const directory = testFolder();
let services = 0;

afterEach(killServers);

const ADMITTED = 'Enough other servers know';

function create(type: string, count: number, system?: string): Promise<TestService> {
  const program = system && { program: [CLI, 'serve', system] };
  const options = { count, useSsl: false, ...program };
  return TestService.create(type as ServiceType, join(directory, `${++services}`), options);
}

const start = (service: TestService, number: number, ...options: readonly string[]) =>
  new ServerProcess(service.commandLine(service.privateKeyFile(number), options));

/** Runs a server until it is ready. Returns the line about its data. */
async function runOnce(server: ServerProcess): Promise<string | undefined> {
  await server.printed('[[READY]]');
  return /^(?:Keeping|Recovered).*/m.exec((await server.stop()).stdout)?.[0];
}

describe.each([
  ['IronLock', undefined],
  ['IronRSLKV', undefined],
  ['IronSHT', undefined],
  ['Election', join(dirname(CLI), 'dev/testing/checkers/election.js')],
])('servers of type %s', (type, system) => {
  test('keep data by default, and are refused after a reinstallation', async () => {
    const service = await create(type, 3, system);
    const [port] = await freePorts(1);
    const first = start(service, 1, `http=${port}`);
    const second = start(service, 2);
    const reason = `waits for Test.${type}.server3 to connect`;
    await first.printed(reason);
    expect(await (await fetch(`http://127.0.0.1:${port}/readyz`)).text()).toContain(reason);
    const servers = [first, second, start(service, 3)];
    await Promise.all(servers.map((server) => server.printed(ADMITTED)));
    await first.stop('SIGKILL');

    const inMemory = await start(service, 1, 'data=:memory:').ended;
    expect([inMemory.code, inMemory.stderr]).toEqual([2, expect.stringContaining('in memory')]);

    // The machine has only its key, and an empty disk.
    const key = service.privateKeyFile(1);
    rmSync(`${key}.data`);
    const empty = await start(service, 1, `data=${service.directory}/empty`).ended;
    expect([empty.code, empty.stderr]).toEqual([2, expect.stringContaining('has had other data')]);
    expect(existsSync(`${key}.data`)).toBe(false);
    expect(await runOnce(start(service, 1))).toMatch(/^Recovered/);
  });
});

describe('a sole server', () => {
  test('finds the folder that it used last, and refuses compatible=true', async () => {
    const service = await create('IronRSLKV', 1);
    const folder = join(service.directory, 'chosen');
    await runOnce(start(service, 1, `data=${folder}`));
    expect(await runOnce(start(service, 1))).toContain(`Recovered the data in ${folder}:`);
    const { code, stderr } = await start(service, 1, 'compatible=true').ended;
    expect([code, stderr]).toEqual([2, expect.stringContaining(`kept its data in ${folder}`)]);
    expect(existsSync(service.privateKeyFile(1))).toBe(true);
  });

  test('finds a default folder that has moved with its key', async () => {
    const service = await create('IronSHT', 1);
    await runOnce(start(service, 1));
    const moved = `${service.directory}-moved`;
    renameSync(service.directory, moved);
    const command = service
      .commandLine(service.privateKeyFile(1))
      .map((word) => word.replace(service.directory, moved));
    expect(await runOnce(new ServerProcess(command))).toContain(`Recovered the data in ${moved}/`);
  });

  test('refuses to start empty when its key is deployed again, unless its marker was deleted', async () => {
    const service = await create('IronSHT', 1);
    const deploy = (release: string) => {
      mkdirSync(join(service.directory, release));
      const key = join(service.directory, release, 'key');
      copyFileSync(service.privateKeyFile(1), key);
      return (...options: string[]) => new ServerProcess(service.commandLine(key, options));
    };
    const first = deploy('release1');
    const folder = /in (.*), from now on/.exec(await runOnce(first()))[1];
    rmSync(folder, { recursive: true });
    rmSync(join(service.directory, 'release1', 'key.data'));
    expect(await runOnce(first())).toMatch(/^Keeping/);

    const second = deploy('release2');
    const { code, stderr } = await second().ended;
    expect([code, stderr]).toEqual([2, expect.stringContaining(`kept its data in ${folder}`)]);
    const shared = join(service.directory, 'shared');
    renameSync(folder, shared);
    expect(await runOnce(second(`data=${shared}`))).toMatch(/^Recovered/);

    rmSync(join(service.directory, 'release2'), { recursive: true });
    expect((await deploy('release2')().ended).stderr).toContain(`kept its data in ${shared}`);
  });

  test('starts afresh with a new key in the same file, and keeps the old data', async () => {
    const [old, fresh] = [await create('IronSHT', 1), await create('IronLock', 1)];
    await runOnce(start(old, 1));
    const key = old.privateKeyFile(1);
    copyFileSync(fresh.privateKeyFile(1), key);
    expect(await runOnce(new ServerProcess(fresh.commandLine(key)))).toMatch(/^Keeping/);
    const manifests = readdirSync(old.directory, { recursive: true, encoding: 'utf8' });
    expect(manifests.filter((path) => path.endsWith('manifest'))).toHaveLength(2);
  });

  test('grants others no rights to its data and its trace', async () => {
    const service = await create('IronRSLKV', 1);
    const folder = join(service.directory, 'open');
    mkdirSync(folder);
    chmodSync(folder, 0o755);
    const trace = join(folder, 'trace');
    await runOnce(start(service, 1, `data=${folder}`, `trace=${trace}`));
    expect(statSync(trace).mode & 0o777).toBe(0o600);
    chmodSync(trace, 0o644);
    await runOnce(start(service, 1, `trace=${trace}`));
    const isOpen = (name: string) => (statSync(join(folder, name)).mode & 0o007) !== 0;
    expect(readdirSync(folder).filter(isOpen)).toEqual([]);
  });
});

test('a server without durable fields is refused after a restart', async () => {
  const service = await create('PrimaryBackup', 2, 'primary-backup');
  const [primary, backup] = [start(service, 1), start(service, 2)];
  await backup.printed('Connected to 1 of 1');
  await primary.printed('Connected to 1 of 1');
  await primary.stop();
  const { code, stderr } = await start(service, 1).ended;
  expect([code, stderr]).toEqual([2, expect.stringContaining('first stop all servers')]);
  await until(() => backup.stderr.includes('may have forgotten what it promised'));
});

test('nor does it take a step while a peer that may remember it is paused', async () => {
  const service = await create('PrimaryBackup', 2, 'primary-backup');
  const [port] = await freePorts(1);
  const silent = createServer((socket) => socket.on('error', () => {}).resume());
  await once(silent.listen(service.identity.servers[1].port, '127.0.0.1'), 'listening');
  await start(service, 1, `http=${port}`).printed('waits for Test.PrimaryBackup.server2');
  const readiness = async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).text();
  expect(await readiness()).toContain('has no `durable` state');
  silent.close();
});

test('servers in memory that restart together stop when they reach a third', async () => {
  const service = await create('IronRSLKV', 3);
  const run = (number: number) => start(service, number, 'data=:memory:', 'safeguard=false');
  const servers = [run(1), run(2), run(3)];
  await Promise.all(servers.map((server) => server.printed('Connected to 2 of 2')));
  await Promise.all(servers.slice(0, 2).map((server) => server.stop('SIGKILL')));
  for (const { code, stderr } of await Promise.all([run(1).ended, run(2).ended]))
    expect([code, stderr]).toEqual([2, expect.stringContaining('first stop all servers')]);
});

test('a host whose role has no `durable` runs again only once that is declared', async () => {
  const service = await create('Tickets', 1, 'unused');
  const run = (isDeclared: boolean) => {
    const stop = new AbortController();
    const [stdout, stderr] = [new PassThrough().resume(), new PassThrough().resume()];
    return runServer(
      { ...tickets().serving, crashRules: { mayRestart: () => isDeclared } },
      [service.serviceFile, service.privateKeyFile(1)],
      { stdout, stderr, signal: stop.signal, onReady: () => stop.abort() },
    );
  };
  expect(await run(false)).toBe(0);
  await expect(run(false)).rejects.toThrow('its role has no `durable`');
  expect(await run(true)).toBe(0);
});
