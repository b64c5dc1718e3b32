import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { HOME_VARIABLE, LACKS } from '../../harness/dev/testing/platform.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';
import { serverHelp } from '../main/rsl/serverHelp.ts';
import { SERVER_KEYS } from '../main/rsl/serverOptions.ts';
import { Password } from '../resp/password.ts';
import { serverArguments } from './serverArguments.ts';

const directory = testFolder();
const HOME = '/home/ann';
const originalCwd = process.cwd();
let count = 0;

beforeEach(() => {
  const folder = join(directory, `${count++}`);
  mkdirSync(folder);
  process.chdir(folder);
  vi.stubEnv(HOME_VARIABLE, HOME);
});

afterEach(() => {
  process.chdir(originalCwd);
  vi.unstubAllEnvs();
});

const SOURCES = {
  'the command line': (key, value) => [`${key}=${value}`],
  'a file': (key, value) => {
    writeFileSync('server.conf', `${key}=${value}\n`);
    return ['config=server.conf'];
  },
  'the environment': (key, value) => {
    vi.stubEnv(`IRONFLEET_${key.toUpperCase()}`, value);
    return [];
  },
};

function read(source: keyof typeof SOURCES, key: string, value: string) {
  const warnings: string[] = [];
  const args = ['service', 'private', ...SOURCES[source](key, value)];
  const { options } = serverArguments(args, SERVER_KEYS, (line) => warnings.push(line));
  const option = options.findLast((each) => each.startsWith(`${key}=`));
  return { value: option?.slice(key.length + 1), warnings: warnings.join('\n') };
}

describe.each(Object.keys(SOURCES))('a path in %s', (source) => {
  test('may begin with the home folder, in every option that is a path', () => {
    const keys = [...serverHelp('', '').matchAll(/^ {2}(\w+)=(?:FILE|DIR)\b/gm)].map(
      ([, key]) => key,
    );
    expect(keys).toEqual(expect.arrayContaining(['data', 'trace', 'restore', 'respkey']));
    for (const key of keys.filter((each) => each !== 'config'))
      expect(read(source, key, '~/kv')).toEqual({ value: `${HOME}/kv`, warnings: '' });
    expect(read(source, 'data', '$HOME/kv').value).toBe(`${HOME}/kv`);
  });

  test.for(['~/kv', 'volume  # the second disk', '"kv" ', '~bob/kv', '$DIR/kv'])(
    'is used literally if an earlier release created it that way: %j',
    (path, { skip }) => {
      skip(LACKS.arbitraryFileNames && path.includes('"'));
      const isPlain = source === 'the command line' && !/^[~$]/.test(path);
      const existing = source === 'a file' && path.startsWith('"') ? 'kv' : path;
      mkdirSync(existing, { recursive: true });
      const { value, warnings } = read(source, 'data', path);
      expect([value, warnings === '']).toEqual([existing, isPlain || existing !== path]);
    },
  );

  test.each(['~bob/kv', '$DIR/kv'])(
    'is rejected if it does not exist and needs shell expansion: %s',
    (path) => {
      expect(() => read(source, 'data', path)).toThrow('is not expanded');
    },
  );
});

test.each(['kv # a disk', '"kv"', 'kv\r'])(
  'a new path %j in the environment is cleaned',
  (path) => {
    expect(read('the environment', 'data', path).value).toBe('kv');
  },
);

test('a # is part of the path if such a parent folder exists', () => {
  mkdirSync('disk #2');
  expect(read('a file', 'data', 'disk #2/kv').value).toBe('disk #2/kv');
});

test('the identity files and the configuration file may be in the home folder', () => {
  vi.stubEnv(HOME_VARIABLE, process.cwd());
  writeFileSync('server.conf', 'service=~/a # all have it\nprivate="~/b"\ndata=$DIR/overridden');
  const [a, b] = ['a', 'b'].map((name) => `${process.cwd()}/${name}`);
  const files = { serviceFile: a, privateKeyFile: b };
  expect(serverArguments(['config=~/server.conf', 'data=kv'], SERVER_KEYS)).toMatchObject(files);
  expect(serverArguments(['~/a', '~/b'], SERVER_KEYS)).toMatchObject(files);
});

test.each([
  ['a file', 'secret # of the shop', /line 1: .*looks like a comment/],
  ['a file', '"secret" # of the shop', /looks like a comment/],
  ['a file', 'secret#1', /^$/],
  ['the environment', '"secret"', /IRONFLEET_RESPPASSWORD: .*is in quotes/],
  ['the environment', 'secret ', /ends with a blank/],
  ['the environment', '\ufeffsecret\r\n', /^$/],
])('a password in %s is used literally: %j', (source, password, warning) => {
  const { value, warnings } = read(source, 'resppassword', password);
  expect([value, warnings]).toEqual([password, expect.stringMatching(warning)]);
  expect(warnings).not.toContain('secret');
});

test('a quoted password in a file causes no warning', () => {
  expect(read('a file', 'resppassword', '"a #1 "')).toEqual({ value: 'a #1 ', warnings: '' });
});

test('a password matches with or without BOM and line ending, but never matches an empty one', () => {
  const accepts = (password: string, candidate: string) =>
    new Password(password).matches(Buffer.from(candidate));
  const saved = '\ufeffsecret\r\n';
  expect([saved, 'secret', 'secre'].map((each) => accepts(saved, each))).toEqual([
    true,
    true,
    false,
  ]);
  expect([accepts('\n', ''), accepts('a #1', 'a')]).toEqual([false, false]);
});
