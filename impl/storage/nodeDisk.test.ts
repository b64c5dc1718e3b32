import { chmodSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { LACKS } from '../../harness/dev/testing/platform.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';
import { modeOfFilesIn, NodeDisk } from './nodeDisk.ts';

const folder = testFolder();

test('a failed flush of a file is reported, in the background and at once', async () => {
  const error = Object.assign(new Error('i/o error'), { code: 'EIO' });
  const calls = {
    fdatasync: (_, done) => done(error),
    fdatasyncSync() {
      throw error;
    },
  };
  const file = new NodeDisk(folder, { calls }).create('log');
  const message = /^Could not flush .*log: i\/o error$/;
  expect((await new Promise((done) => file.flush(done)))?.message).toMatch(message);
  expect(() => file.flushNow()).toThrow(message);
  file.close();
});

test.skipIf(LACKS.fileModes).for([
  ['700', '600'],
  ['750', '640'],
  ['777', '660'],
])('files in a folder of mode %s get mode %s', ([folderMode, fileMode]) => {
  const path = join(folder, folderMode);
  mkdirSync(path, { recursive: true });
  chmodSync(path, Number.parseInt(folderMode, 8));
  expect(modeOfFilesIn(path).toString(8)).toBe(fileMode);
});

// This file system cannot flush its folders.
describe.runIf(existsSync('/proc/self'))(
  'a directory flush that the file system does not support',
  () => {
    test('succeeds with a single warning', async () => {
      const warnings: string[] = [];
      const disk = new NodeDisk('/proc/self', { warn: (line) => warnings.push(line) });
      disk.names.flushNow();
      expect(await new Promise((done) => disk.names.flush(done))).toBeUndefined();
      expect(warnings).toEqual([
        expect.stringMatching(/^WARNING - The file system of \/proc\/self cannot confirm .*EINVAL/),
      ]);
    });
  },
);
