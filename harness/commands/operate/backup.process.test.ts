import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { ironfleet as asProcess, killServers } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { saveBackup } from './backupCommand.ts';

const directory = testFolder();
const inFolder = (name: string): string => join(directory, name);

const LARGE = 'x'.repeat(300_000);

/** Path of a backup of a service that holds two values. */
let backup: string;

beforeAll(async () => {
  backup = inFolder('kv.backup');
  const service = await createService('old');
  await service.startAll((number) => [`data=${inFolder(`old${number}`)}`]);
  await withClient(service, async (client) => {
    await client.set('colour', 'blue');
    await client.set('large', LARGE);
  });
  const saved = await ironfleet('backup', inFolder('old1'), backup);
  expect(saved).toMatchObject({ code: 0, stderr: '' });
  killServers();
});

afterEach(killServers);

const createService = (name: string, count = 3) =>
  TestService.create('IronRSLKV', inFolder(name), { useSsl: false, count });

async function withClient<T>(
  { serviceFile }: TestService,
  use: (client: KvClient) => Promise<T>,
): Promise<T> {
  const client = await KvClient.connect(serviceFile);
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

test('one of two overlapping backups succeeds, and deletes only its unfinished predecessors', async () => {
  const service = await createService('overlap', 1);
  const data = inFolder('overlap1');
  await service.startAll(() => [`data=${data}`]);
  await withClient(service, async (client) => {
    for (let key = 0; key < 20; key++) await client.set(`${key}`, LARGE);
  });
  const folder = inFolder('overlapping');
  mkdirSync(folder);
  for (const name of ['a', 'b']) writeFileSync(join(folder, `${name}.0123abcd.unfinished`), '');
  const save = () => saveBackup(data, join(folder, 'a'), { overwrite: true });
  expect(await Promise.allSettled([save(), save()])).toContainEqual({
    status: 'fulfilled',
    value: 0,
  });
  expect(readdirSync(folder).sort()).toEqual(['a', 'b.0123abcd.unfinished']);
});

test('a backup has every acknowledged write, or exits with 1', async () => {
  const service = await createService('cut-off');
  const options = (number: number) => [`data=${inFolder(`cut-off${number}`)}`];
  const servers = await service.startAll(options);
  await Promise.all(servers.map((server) => server.printed('Enough other servers')));
  await servers[2]?.stop();
  await withClient(service, (client) => client.set('colour', 'acknowledged'));
  await Promise.all(servers.map((server) => server.stop()));
  await service.start(3, options(3)).printed('[[READY]]');
  const file = inFolder('cut-off.backup');
  const save = (...flags: readonly string[]) =>
    ironfleet('backup', inFolder('cut-off3'), file, '--overwrite', ...flags);

  expect(await save()).toMatchObject({ code: 1, stderr: expect.stringContaining('No majority') });
  expect(existsSync(file)).toBe(false);
  expect((await save('--unconfirmed')).code).toBe(0);
  expect(readFileSync(file, 'latin1')).not.toContain('acknowledged');
  await service.start(2, options(2)).printed('[[READY]]');
  expect((await save()).code).toBe(0);
  expect(readFileSync(file, 'latin1')).toContain('acknowledged');
});

test('a server that starts without the backup is rejected by the others', async () => {
  const service = await createService('refusing');
  const restored = service.start(1, [`data=${inFolder('full')}`, `restore=${backup}`]);
  const empty = service.start(2, [`data=${inFolder('empty')}`]);
  await until(() => /Refused .*server2.* it runs with no restored=/.test(restored.stderr));
  await until(() => /Refused .*server1/.test(empty.stderr));
});

test('a server does not restore a damaged backup, or a backup of another service type', async () => {
  const service = await createService('damaged', 1);
  const bytes = readFileSync(backup);
  const errorOf = async (restore: string): Promise<string> => {
    const { code, stderr } = await service.start(1, [
      `data=${inFolder('none')}`,
      `restore=${restore}`,
    ]).ended;
    expect(code).toBe(2);
    return stderr;
  };
  writeFileSync(inFolder('cut'), bytes.subarray(0, -1));
  expect(await errorOf(inFolder('cut'))).toContain('is damaged or cut off');
  writeFileSync(inFolder('changed'), Buffer.from(bytes).fill(0, 1_000, 1_001));
  expect(await errorOf(inFolder('changed'))).toContain('is damaged or cut off');
  const counter = bytes.toString('latin1').replace('"IronRSLKV"', '"IronRSLCounter"');
  writeFileSync(inFolder('counter'), counter, 'latin1');
  expect(await errorOf(inFolder('counter'))).toContain('is of type IronRSLCounter');
  expect(await errorOf(service.serviceFile)).toContain('is not a backup');
  expect(await errorOf(inFolder('nothing'))).toContain('Could not read backup');
});

test('a backup needs the data folder of a running server, and does not overwrite a file', async () => {
  const usageErrorOf = async (...args: readonly string[]): Promise<string> => {
    const { code, stderr } = await ironfleet('backup', ...args);
    expect(code).toBe(2);
    return stderr;
  };
  expect(await usageErrorOf(inFolder('nothing'), inFolder('a'))).toContain('is not a folder');
  expect(await usageErrorOf(directory, inFolder('a'))).toContain('No server on this machine uses');
  writeFileSync(inFolder('a'), '');
  expect(await usageErrorOf(directory, inFolder('a'))).toContain('already exists');
  expect(await usageErrorOf(directory, inFolder('mnt/a'))).toContain('There is no folder');
  expect(existsSync(inFolder('mnt'))).toBe(false);
});

test('a backup that exceeds storebytes= is rejected, and the error names the required size', async () => {
  const service = await createService('small', 1);
  const options = [`data=${inFolder('small1')}`, `restore=${backup}`];
  const { code, stderr } = await service.start(1, [...options, 'storebytes=100k']).ended;
  expect(code).toBe(2);
  expect(stderr).toContain('give all servers storebytes=1MiB or more');
  await service.startAll((number) => [`data=${inFolder(`small${number}`)}`, `restore=${backup}`]);
});

test('a backup can be written to standard output', async () => {
  const service = await createService('piped', 1);
  await service.startAll((number) => [`data=${inFolder(`piped${number}`)}`]);
  const result = await asProcess('backup', inFolder('piped1'), '-');
  expect(result.code).toBe(0);
  expect(result.stdout).toMatch(/^\{"format":"ironfleet-backup"/);
});

test('dated backups replace the oldest, and a run that fails deletes nothing', async () => {
  const service = await createService('dated', 1);
  const [data, folder] = [inFolder('dated1'), inFolder('backups')];
  await service.startAll(() => [`data=${data}`]);
  const save = (keep: string) => ironfleet('backup', data, folder, '--keep', keep, '--json');
  expect((await save('2')).stderr).toContain('There is no folder');
  mkdirSync(folder);
  expect((await ironfleet('backup', data, folder)).stderr).toContain('or --keep');
  expect((await save('0')).code).toBe(2);
  const saved = async () => JSON.parse((await save('2')).stdout);
  const [first, second, third] = [await saved(), await saved(), await saved()];
  expect(third).toMatchObject({ deleted: [first.file], unusable: [] });
  killServers();
  expect((await save('1')).code).not.toBe(0);
  expect(readdirSync(folder).map((name) => join(folder, name))).toEqual([second.file, third.file]);
});
