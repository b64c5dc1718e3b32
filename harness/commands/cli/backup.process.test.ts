import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { ironfleet } from '../../testing/commandLine.ts';
import { ironfleet as asProcess, killServers } from '../../testing/serverProcess.ts';
import { testFolder } from '../../testing/testFolder.ts';
import { TestService } from '../../testing/testService.ts';
import { until } from '../../testing/transports.ts';

const directory = testFolder();
const inFolder = (name: string): string => join(directory, name);

const LARGE = 'x'.repeat(300_000);

/** That of a service with some values. */
let backup: string;

beforeAll(async () => {
  backup = inFolder('kv.backup');
  const service = await create('old');
  await service.startAll((number) => [`data=${inFolder(`old${number}`)}`]);
  await using(service, async (client) => {
    await client.set('colour', 'blue');
    await client.set('large', LARGE);
  });
  const saved = await ironfleet('backup', inFolder('old1'), backup);
  expect(saved).toMatchObject({ code: 0, stderr: '' });
  killServers();
});

afterEach(killServers);

const create = (name: string, count = 3) =>
  TestService.create('IronRSLKV', inFolder(name), { useSsl: false, count });

async function using<T>(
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

test('a server that begins without the backup is refused by the others', async () => {
  const service = await create('refusing');
  const restored = service.start(1, [`data=${inFolder('full')}`, `restore=${backup}`]);
  const empty = service.start(2, [`data=${inFolder('empty')}`]);
  await until(() => /Refused .*server2.* it runs with no restored=/.test(restored.stderr));
  await until(() => /Refused .*server1/.test(empty.stderr));
});

test('a damaged backup, and one of another type, are not begun with', async () => {
  const service = await create('damaged', 1);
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
  expect(await errorOf(service.serviceFile)).toContain('is no backup');
  expect(await errorOf(inFolder('nothing'))).toContain('Could not read backup');
});

test('a backup needs a folder that a server uses, and replaces no file', async () => {
  const refused = async (...args: readonly string[]): Promise<string> => {
    const { code, stderr } = await ironfleet('backup', ...args);
    expect(code).toBe(2);
    return stderr;
  };
  expect(await refused(inFolder('nothing'), inFolder('a'))).toContain('is no folder');
  expect(await refused(directory, inFolder('a'))).toContain('No server on this machine uses');
  writeFileSync(inFolder('a'), '');
  expect(await refused(directory, inFolder('a'))).toContain('exists already');
  expect(await refused(directory, inFolder('mnt/a'))).toContain('There is no folder');
  expect(existsSync(inFolder('mnt'))).toBe(false);
});

test('a state that is larger than a server may hold is refused with the budget that it needs', async () => {
  const service = await create('small', 1);
  const options = [`data=${inFolder('small1')}`, `restore=${backup}`];
  const { code, stderr } = await service.start(1, [...options, 'storebytes=100k']).ended;
  expect(code).toBe(2);
  expect(stderr).toContain('give all servers storebytes=1MiB or more');
  await service.startAll((number) => [`data=${inFolder(`small${number}`)}`, `restore=${backup}`]);
});

test('a backup can go to the standard output', async () => {
  const service = await create('piped', 1);
  await service.startAll((number) => [`data=${inFolder(`piped${number}`)}`]);
  const whole = await asProcess('backup', inFolder('piped1'), '-');
  expect(whole.code).toBe(0);
  expect(whole.stdout).toMatch(/^\{"format":"ironfleet-backup"/);
});

test('dated backups replace the oldest, and a run that fails deletes nothing', async () => {
  const service = await create('dated', 1);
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
