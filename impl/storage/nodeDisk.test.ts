import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';
import { NodeDisk } from './nodeDisk.ts';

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
