import { execFile, spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeEach, expect, test } from 'vitest';
import { CLI } from '../../dev/testing/serverProcess.ts';
import { perTestFolder } from '../../dev/testing/testFolder.ts';
import { JSON_CALLS } from '../results/checkHistory.ts';

const folder = perTestFolder();
const HISTORY = join(folder, 'calls.json');
const CACHE = join(folder, 'ironfleet');
const PASSED = { status: 0, stdout: expect.stringMatching(/^LINEARIZABLE/), stderr: '' };

const checkHistory = (variables = {}) =>
  spawnSync(process.execPath, [CLI, 'check-history', HISTORY], {
    cwd: folder,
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

test('commands that start at once leave a cache that needs no repair', async () => {
  const env = { ...process.env, XDG_CACHE_HOME: folder };
  const run = () => promisify(execFile)(process.execPath, [CLI, 'check-history', HISTORY], { env });
  await Promise.all([run(), run(), run()]);
  const before = inodes();
  expect(checkHistory()).toMatchObject(PASSED);
  expect(inodes()).toEqual(before);
});

test('another architecture has code of its own', () => {
  checkHistory();
  const preload = "Object.defineProperty(process, 'arch', { value: 'other' })";
  const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(preload)}`;
  expect(checkHistory({ NODE_OPTIONS })).toMatchObject(PASSED);
  expect(cachedFiles()).toHaveLength(4);
});

test('a command leaves nothing in a home that is not private, or if `HOME` is empty', () => {
  const shared = join(folder, 'shared');
  mkdirSync(shared);
  chmodSync(shared, 0o777);
  for (const HOME of [shared, ''])
    expect(checkHistory({ XDG_CACHE_HOME: '', HOME })).toMatchObject(PASSED);
  expect(readdirSync(folder, { recursive: true }).sort()).toEqual(['calls.json', 'shared']);
});
