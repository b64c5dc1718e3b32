import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { CLI } from '../dev/testing/serverProcess.ts';
import { perTestFolder } from '../dev/testing/testFolder.ts';
import { JSON_CALLS } from './results/checkHistory.ts';

const folder = perTestFolder();
const HISTORY = join(folder, 'calls.json');
const CACHE = join(folder, 'ironfleet');
const PASSED = { status: 0, stdout: expect.stringMatching(/^LINEARIZABLE/), stderr: '' };

const checkHistory = (variables = {}) =>
  spawnSync(process.execPath, [CLI, 'check-history', HISTORY], {
    encoding: 'utf8',
    env: { ...process.env, XDG_CACHE_HOME: folder, ...variables },
  });

const cachedFiles = () =>
  readdirSync(CACHE)
    .filter((name) => name.startsWith('code-'))
    .map((name) => join(CACHE, name));

const inodes = () => cachedFiles().map((path) => statSync(path).ino);

beforeEach(() => writeFileSync(HISTORY, JSON_CALLS));

test('the code of both threads is cached, and replaced only if it is damaged', () => {
  expect(checkHistory()).toMatchObject(PASSED);
  const [first, second] = inodes();
  const [path = ''] = cachedFiles();
  writeFileSync(path, readFileSync(path).fill(0xff, 1_000, 2_000));
  expect(checkHistory()).toMatchObject(PASSED);
  expect(inodes()).toEqual([expect.not.toBeOneOf([first]), second]);
});

test('a command runs without a usable cache', () => {
  expect(checkHistory({ XDG_CACHE_HOME: HISTORY })).toMatchObject(PASSED);
});
