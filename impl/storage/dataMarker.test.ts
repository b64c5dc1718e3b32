import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';
import { DataMarker } from './dataMarker.ts';

const keyFile = join(perTestFolder(), 'key');

test('a server that has had data cannot run in memory, unless it has a new key', () => {
  const marker = new DataMarker(keyFile, 'a1');
  expect(() => marker.requireNoData()).not.toThrow();
  marker.write({ id: 'store', lastLog: 3 }, 'folder');
  expect(() => marker.requireNoData()).toThrow('its data in folder, and cannot run in memory');
  expect(() => new DataMarker(keyFile, 'b2').requireNoData()).not.toThrow();
});

test('a marker without a host and a log number applies to any key and any state of its store', () => {
  writeFileSync(`${keyFile}.data`, JSON.stringify({ id: 'store', folder: 'folder' }));
  const marker = new DataMarker(keyFile, 'a1');
  expect(() => marker.requireLatest({ id: 'store', lastLog: 0 }, 'folder')).not.toThrow();
  expect(() => marker.requireLatest({ id: 'other', lastLog: 9 }, 'folder')).toThrow(
    'has another store',
  );
});

test("the marker in the user's home applies only to other copies of the key", () => {
  vi.stubEnv('XDG_STATE_HOME', dirname(keyFile));
  onTestFinished(() => void vi.unstubAllEnvs());
  const copy = `${keyFile}.copy`;
  for (const file of [keyFile, copy]) writeFileSync(file, 'key');
  const marker = new DataMarker(keyFile, 'a1');
  marker.writeInHome({ id: 'store', lastLog: 3 }, 'folder', true);
  expect(() => marker.requireAbsent('folder')).not.toThrow();
  expect(() => new DataMarker(copy, 'a1').requireAbsent('folder')).toThrow('without its data');
});
