import * as fs from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { LACKS } from '../../harness/dev/testing/platform.ts';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';
import { removeFile } from './removeFile.ts';

const MEBIBYTE = 2 ** 20;
const folder = perTestFolder();

function createLarge(name: string): string {
  const path = join(folder, name);
  fs.writeFileSync(path, '');
  fs.truncateSync(path, 5 * MEBIBYTE);
  return path;
}

test.skipIf(LACKS.symbolicLinks)(
  'a large file is truncated after its removal, unless it has another name',
  async () => {
    fs.linkSync(createLarge('copy'), join(folder, 'hard'));
    fs.symlinkSync(createLarge('target'), join(folder, 'symbolic'));
    const file = fs.openSync(createLarge('plain'), 'r');
    onTestFinished(() => fs.closeSync(file));

    for (const name of ['hard', 'symbolic', 'plain']) removeFile(join(folder, name));
    expect(fs.readdirSync(folder).sort()).toEqual(['copy', 'target']);
    await expect.poll(() => fs.fstatSync(file).size).toBe(MEBIBYTE);
    for (const name of ['copy', 'target'])
      expect(fs.statSync(join(folder, name)).size).toBe(5 * MEBIBYTE);
  },
);
