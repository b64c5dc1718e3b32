import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { perTestFolder } from '../dev/testing/testFolder.ts';
import { expandDataFolder } from './data/dataFolderReader.ts';
import { expandFolders } from './folders.ts';

const folder = perTestFolder();

function create(name: string): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, '');
  return path;
}

test('a folder stands for its files of one kind, and must have some', () => {
  const [second, first, other] = ['2.trace', '1.trace', '1.log'].map(create);
  expect(expandFolders([folder, other], '.trace')).toEqual([first, second, other]);
  expect(() => expandFolders([folder], '.history')).toThrow('without any *.history');
});

test('a folder stands for its data folders, also for one that has lost its manifest', () => {
  const [whole, damaged, other] = ['1/manifest', '2/log-1a', 'keys/key'].map(create).map(dirname);
  expect(expandDataFolder(folder)).toEqual([whole, damaged]);
  expect([whole, other].flatMap(expandDataFolder)).toEqual([whole, other]);
});
