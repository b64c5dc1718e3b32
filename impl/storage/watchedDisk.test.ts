import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';
import { WatchedDisk } from './watchedDisk.ts';

const folder = perTestFolder();
const path = join(folder, 'log');

/** Writes a file, lets another program harm it, and restores it. Returns what was logged. */
function restoredAfter(harm: () => void, problem: string): string[] {
  const disk = new WatchedDisk(folder);
  onTestFinished(() => disk.close());
  const file = disk.create('log');
  file.append([Buffer.from('wri'), Buffer.from('tten')]);
  file.flushNow();
  file.close();
  disk.check();
  harm();
  expect(() => disk.check()).toThrow(`Another program has ${problem}`);
  const lines = [];
  disk.restore(
    () => {},
    (line) => lines.push(line),
  );
  return lines;
}

const contents = () => readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'));

test('a deleted file is written back', () => {
  expect(restoredAfter(() => rmSync(path), 'deleted')).toEqual([expect.stringMatching(/Restored/)]);
  expect(contents()).toEqual(['written']);
});

test('so is a replaced one, and the other is kept', () => {
  const replace = () => {
    writeFileSync(`${path}2`, 'other');
    renameSync(`${path}2`, path);
  };
  expect(restoredAfter(replace, 'replaced')).toEqual([expect.stringMatching(/is now log\./)]);
  expect(contents()).toEqual(['written', 'other']);
});

test('appended bytes that are overwritten in place are noticed', () => {
  const overwrite = () => writeFileSync(path, 'WRITTEN');
  expect(restoredAfter(overwrite, 'overwritten')).toEqual([
    expect.stringMatching(/cannot restore/),
  ]);
});
