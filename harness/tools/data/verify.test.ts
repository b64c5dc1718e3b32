import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { writeRecord } from '../../../impl/lock/record.ts';
import { DurableStore } from '../../../impl/storage/durableStore.ts';
import { lockFolder } from '../../../impl/storage/folderLock.ts';
import type { StoreIdentity } from '../../../impl/storage/manifest.ts';
import { NodeDisk } from '../../../impl/storage/nodeDisk.ts';
import { Ledger } from '../../dev/testing/hosts/ledger.ts';
import { system as lock } from '../../servers/lock.ts';
import { describeStores, describeVerified } from './report.ts';
import { inspectData, verifyData } from './verify.ts';

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'data-'));
});

afterEach(() => {
  rmSync(root, { recursive: true });
});

const identityOf = (number: number, service = 'IronLock 1'): StoreIdentity => ({
  service,
  host: `host${number}`,
  name: `server${number}`,
  hosts: ['host1', 'host2'],
  parameters: { retry: 200 },
});

/** Creates the data folder of a lock server, and returns its path. */
function serverData(
  number: number,
  held: boolean,
  service = 'IronLock 1',
  epochs = [3, 4],
): string {
  const folder = join(root, `${service}.${number}`);
  mkdirSync(folder);
  const store = DurableStore.open(new NodeDisk(folder), identityOf(number, service), `id${number}`);
  store.recover(new Ledger());
  for (const epoch of epochs) store.write([writeRecord({ held, epoch })]);
  store.close();
  return folder;
}

describe('the data of a stopped server', () => {
  test('is reported with its server, size and progress', async () => {
    const folders = [serverData(1, true), serverData(2, false, 'IronLock 1', [3])];
    const reports = await inspectData([lock], folders);
    expect(reports[0]).toMatchObject({
      host: 'server1',
      isRunning: false,
      position: 2,
      batches: 2,
      records: 2,
      files: 5,
      contents: { epoch: 4, lock: 'held' },
    });
    const text = describeStores(reports);
    expect(text).toMatch(
      /data of server1\n {2}service {7}IronLock 1\n.*\n {2}parameters {4}retry=200\n/,
    );
    expect(text).toMatch(/^ {2}epoch {9}4\n {2}lock {10}held$/m);
    expect(text).toMatch(/^ {2}epoch {9}3, 1 behind server1\n {2}lock {10}not held$/m);
  });

  test('is partly reported for a running server, an unknown service, and a damaged store', async () => {
    const [running, other, damaged] = [
      serverData(1, true),
      serverData(2, true, 'Other 1'),
      serverData(3, true),
    ];
    const release = await lockFolder(running, () => {});
    writeFileSync(join(damaged, 'log-1b'), '');
    const text = describeStores(await inspectData([lock], [running, other, damaged]));
    release();
    expect(text).toMatch(/data of server1\n(?:.*\n){6} {2}in use {8}by a server; stop it/);
    expect(text).toMatch(/data of server2\n(?:.*\n){7} {2}position {6}2\n\n/);
    expect(text).toMatch(/1.3: damaged\n {2}✗ The store is damaged: log-1b does not begin/);
  });

  test('is damaged if its manifest is missing or an older one', async () => {
    const folder = serverData(1, true);
    const manifest = join(folder, 'manifest');
    const older = readFileSync(manifest);
    const store = DurableStore.open(new NodeDisk(folder), identityOf(1), '');
    store.recover(new Ledger());
    store.write([writeRecord({ held: false, epoch: 5 })]);
    store.close();
    writeFileSync(manifest, older);
    const missing = expect.stringContaining('its manifest is missing or an older one');
    expect((await verifyData([lock], [folder])).problems).toEqual([missing]);
    rmSync(manifest);
    expect((await verifyData([lock], [folder])).problems).toEqual([missing]);
  });

  test('is sound if at most one host holds the lock', async () => {
    const report = await verifyData([lock], [serverData(1, true), serverData(2, false)]);
    expect(report).toMatchObject({ problems: [], isCompared: true });
    expect(describeVerified(report)).toMatch(/^SOUND: every checksum is right, and the stores are/);
    expect(describeVerified({ ...report, unchecked: ['a state'] })).toMatch(
      /only in part\n {2}Not checked: a state\n/,
    );
  });

  test('fails verification if two hosts hold the lock', async () => {
    const report = await verifyData([lock], [serverData(1, true), serverData(2, true)]);
    expect(report.problems).toEqual([
      'more than one host holds the lock: server1 in epoch 4, server2 in epoch 4',
    ]);
    expect(describeVerified(report)).toMatch(/^REFUSED\n {2}✗ more than one/);
  });

  test('fails verification if it is damaged', async () => {
    const folder = serverData(1, true);
    writeFileSync(join(folder, 'log-1b'), '');
    const { problems } = await verifyData([lock], [folder, serverData(2, true)]);
    expect(problems).toEqual([expect.stringContaining('log-1b does not begin as')]);
    appendFileSync(join(folder, 'manifest'), 'x');
    expect((await verifyData([lock], [folder])).problems).toHaveLength(1);
  });

  test('is not compared with other stores if the service is unknown', async () => {
    const report = await verifyData([lock], [serverData(1, true, 'Other 1')]);
    expect(describeVerified(report)).toContain('The stores were not compared');
  });

  test('is rejected if it is missing, mixes services, or has one host twice', async () => {
    const [one, other] = [serverData(1, true), serverData(1, true, 'IronLock 2')];
    await expect(verifyData([lock], [root])).rejects.toThrow(
      `has no data of a server; give ${one}`,
    );
    await expect(verifyData([lock], [join(root, 'x')])).rejects.toThrow('does not exist');
    await expect(verifyData([lock], [join(one, 'manifest')])).rejects.toThrow('is not a folder');
    mkdirSync(join(root, 'empty'));
    await expect(verifyData([lock], [join(root, 'empty')])).rejects.toThrow(
      'has no data of a server',
    );
    await expect(verifyData([lock], [one, other])).rejects.toThrow(
      'belongs to a different service than',
    );
    await expect(verifyData([lock], [one, one])).rejects.toThrow('both belong to server1');
  });

  test('is not verified while a server uses it', async () => {
    const folder = serverData(1, true);
    const release = await lockFolder(folder, () => {});
    await expect(verifyData([lock], [folder])).rejects.toThrow('stop it first');
    release();
    expect((await verifyData([lock], [folder])).problems).toEqual([]);
  });
});
