import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { LACKS } from '../../harness/dev/testing/platform.ts';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';
import { removeTree, unlinkIfExists } from './removePath.ts';

const folder = perTestFolder();

test.each([unlinkIfExists, removeTree])(
  '%o removes a file, and accepts a missing one',
  (remove) => {
    writeFileSync(join(folder, 'José'), '');
    for (const name of ['José', 'missing']) remove(join(folder, name));
    expect(readdirSync(folder)).toEqual([]);
  },
);

test('only removeTree removes a folder', () => {
  const tree = join(folder, 'José');
  mkdirSync(join(tree, 'inner'), { recursive: true });
  writeFileSync(join(tree, 'inner', 'file'), '');
  expect(() => unlinkIfExists(tree)).toThrow();
  removeTree(tree);
  expect(readdirSync(folder)).toEqual([]);
});

test.skipIf(LACKS.symbolicLinks)('links are removed, and never followed', () => {
  for (const name of ['kept', 'tree']) mkdirSync(join(folder, name));
  writeFileSync(join(folder, 'kept', 'file'), '');
  symlinkSync('../kept', join(folder, 'tree', 'link'));
  symlinkSync('missing', join(folder, 'dangling'));
  removeTree(join(folder, 'tree'));
  unlinkIfExists(join(folder, 'dangling'));
  expect(readdirSync(folder, { recursive: true })).toEqual(['kept', join('kept', 'file')]);
});
