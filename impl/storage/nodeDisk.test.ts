import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { NodeDisk } from './nodeDisk.ts';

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
