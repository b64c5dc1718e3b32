import { afterEach, expect, test, vi } from 'vitest';
import { formatCommand, posixQuote, windowsQuote } from './shellQuote.ts';

afterEach(() => vi.unstubAllEnvs());

test.each([
  ['a/b.json', 'a/b.json', 'a/b.json'],
  ['', "''", '""'],
  ['a b&c', "'a b&c'", '"a b&c"'],
  ['@a', '@a', '"@a"'],
  ['a\\b c\\', "'a\\b c\\'", '"a\\b c\\\\"'],
  ['"a"', `'"a"'`, '"""a"""'],
  ["$a's", "'$a'\\''s'", "'$a''s'"],
])('%j is quoted as %s, and on Windows as %s', (word, posix, windows) => {
  expect([posixQuote(word), windowsQuote(word)]).toEqual([posix, windows]);
});

test.each([
  ['"ironfleet"', 'npx ironfleet replay a'],
  ['vitest run', 'ironfleet replay a'],
])('after the script %s, the printed command is `%s`', (script, command) => {
  vi.stubEnv('npm_lifecycle_script', script);
  expect(formatCommand('replay', 'a')).toBe(command);
});
