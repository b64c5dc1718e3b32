import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePorts, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { perTestFolder } from '../../dev/testing/testFolder.ts';

const directory = perTestFolder();

test('a durable server waits for each of its ports, and opens the service port last', async () => {
  const service = await TestService.create('IronRSLStore', directory, { count: 1 });
  const ports = (await freePorts(3)) as [number, number, number];
  const blockers = ports.map((port): [number, Server] => [
    port,
    createServer().listen(port, '127.0.0.1'),
  ]);
  const [http, resp, port] = ports;
  const options = [
    `port=${port}`,
    `http=${http}`,
    `resp=${resp}`,
    `data=${join(directory, 'data')}`,
  ];
  const server = service.start(1, options);
  for (const [busyPort, blocker] of blockers) {
    await until(() => new RegExp(`ERROR - .*:${busyPort}: .*tries again\\n`).test(server.stderr));
    blocker.close();
  }
  await server.printed('[[READY]]');
  const reportedPorts = [...server.stderr.matchAll(/:(\d+): .*tries again\n/g)].map(([, digits]) =>
    Number(digits),
  );
  expect([...new Set(reportedPorts)]).toEqual(ports);
  expect((await server.stop()).code).toBe(0);
});

test('a waiting server shuts down cleanly on a signal', async () => {
  const service = await TestService.create('IronSHT', directory, { count: 1 });
  const options = ['addr=192.0.2.1', 'allow=192.0.2.0/24', `data=${join(directory, 'data')}`];
  const server = service.start(1, options);
  await until(() => server.stderr.includes('the address is not one of this machine'));
  expect((await server.stop()).code).toBe(0);
});

const TYPES = ['IronRSLStore', 'IronSHT', 'IronLock'] as const;
test.each(TYPES)('a server of %s waits for its files, and then for its data', async (type) => {
  const disk = join(directory, 'disk');
  mkdirSync(disk);
  const service = await TestService.create(type, disk, { count: 1 });
  const command = service.commandLine(service.privateKeyFile(1), [`data=${join(disk, 'data')}`]);
  const first = new ServerProcess(command);
  await first.printed('[[READY]]');
  expect((await first.stop()).code).toBe(0);

  renameSync(disk, `${disk}.late`);
  const server = new ServerProcess(command);
  await until(() => /service file .* no such file.*tries again\n/.test(server.stderr));
  expect(existsSync(disk)).toBe(false);
  renameSync(`${disk}.late`, disk);
  await server.printed('[[READY]]');
  expect((await server.stop()).code).toBe(0);
});

test.each(TYPES)(
  'a server of %s finds its data on a disk mounted late, in a folder whose name looks like a comment',
  async (type) => {
    const [disk, config] = [join(directory, 'disk'), join(directory, 'server.conf')];
    mkdirSync(disk);
    const service = await TestService.create(type, disk, { count: 1 });
    const data = `data=${join(disk, 'volume')}  # the second disk`;
    const start = (option: string) =>
      new ServerProcess(service.commandLine(service.privateKeyFile(1), [option]));
    const first = start(data);
    await first.printed('[[READY]]');
    await first.stop();

    writeFileSync(config, `${data}\n`);
    renameSync(disk, `${disk}.late`);
    const server = start(`config=${config}`);
    await until(() => server.stderr.includes('tries again'));
    renameSync(`${disk}.late`, disk);
    await server.printed(/Recovered the data in .*# the second disk/);
    expect((await server.stop()).stderr).toContain('is used because it exists');
    expect(existsSync(join(disk, 'volume'))).toBe(false);
  },
);
