import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { Ledger } from '../../harness/dev/testing/hosts/ledger.ts';
import { FakeNetwork } from '../../harness/dev/testing/hosts/scriptedHosts.ts';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';
import { DataFolder, defaultFolder } from './dataFolder.ts';
import { DataMarker } from './dataMarker.ts';
import { runStepsSync } from './disk.ts';
import { FolderLock } from './folderLock.ts';
import { writeManifest } from './manifest.ts';
import { NodeDisk } from './nodeDisk.ts';

const HOST = '0123456789abcdef';

const root = perTestFolder();
const keyFile = join(root, 'server1.private.txt');
const marker = new DataMarker(keyFile, HOST);

describe('the default folder', () => {
  // Later releases must find the folder under this name.
  const beside = join(root, 'server1.01234567.data');
  const elsewhere = join(root, 'elsewhere');

  function createStore(folder: string, id: string): void {
    mkdirSync(folder);
    runStepsSync(writeManifest(new NodeDisk(folder), { format: 1, id }));
  }

  test.for([
    ['no store', undefined],
    ['a store', 'unmarked'],
  ])('is beside the key if there is no marker, and %s', ([, id]) => {
    if (id !== undefined) createStore(beside, id);
    expect(defaultFolder(keyFile, HOST)).toBe(beside);
  });

  test.for([
    ['no store', undefined],
    ['another store', 'other'],
  ])('is the one that was used last, if %s is beside the key', ([, id]) => {
    marker.write({ id: 'store', lastLog: 1 }, elsewhere);
    if (id !== undefined) createStore(beside, id);
    expect(defaultFolder(keyFile, HOST)).toBe(elsewhere);
  });

  test('is the copy beside the key, if both were copied together', () => {
    marker.write({ id: 'store', lastLog: 1 }, elsewhere);
    for (const folder of [elsewhere, beside]) createStore(folder, 'store');
    expect(defaultFolder(keyFile, HOST)).toBe(beside);
  });

  test('is a new one for a new key in the same file', () => {
    marker.write({ id: 'store', lastLog: 1 }, beside);
    createStore(beside, 'store');
    expect(defaultFolder(keyFile, 'fedcba9876543210')).toBe(join(root, 'server1.fedcba98.data'));
  });
});

describe('the marker of a new store', () => {
  const folder = join(root, 'data');

  /** Recovers an empty folder, without its lock, which needs a socket. */
  async function recovered(): Promise<DataFolder> {
    const take = vi.spyOn(FolderLock, 'take').mockResolvedValue({ require() {}, release() {} });
    onTestFinished(() => take.mockRestore());
    const identity = { service: 'IronLedger', host: HOST, parameters: {} };
    const data = await DataFolder.open({ folder, keyFile }, identity, () => {});
    onTestFinished(() => data.close());
    data.recover(new Ledger(), new FakeNetwork([]), () => {});
    return data;
  }

  test('is written only once the peers have admitted the store', async () => {
    const data = await recovered();
    expect(marker.storeId).toBeUndefined();
    data.peers.admit();
    data.updateMarker();
    expect([marker.storeId, marker.folder]).toEqual([data.store.id, folder]);
  });

  test('admits a store that has no peers', async () => {
    const data = await recovered();
    data.admitByMarker();
    expect([marker.storeId, data.peers.isAdmitted]).toEqual([data.store.id, true]);
  });

  test('must be writable only until the store is admitted', async () => {
    const data = await recovered();
    mkdirSync(`${keyFile}.data`);
    expect(() => data.admitByMarker()).toThrow('could not record');
    data.peers.admit();
    expect(() => data.admitByMarker()).not.toThrow();
    expect(() => data.updateMarker()).not.toThrow();
  });
});
