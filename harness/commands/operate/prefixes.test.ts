import { expect, test } from 'vitest';
import { prefixesToGrant, prefixToRevoke } from './prefixes.ts';

function grant(typed: string, access = 'none', stored: readonly string[] = []) {
  const warnings: string[] = [];
  return [prefixesToGrant(typed, access, stored, (line) => warnings.push(line)), warnings.length];
}

test.each([
  ['secret/', 'secret/', 0],
  ['{user}:1', '{user}:1', 0],
  ['secret/*', 'secret/', 1],
  ['secret/**', 'secret/', 1],
  ['app.*', 'app.', 1],
  ['*', '', 1],
  ...['secret/?', 'secret/[ab]', '~secret/', 'secret/%', 'allkeys'].map((each) => [each, each, 1]),
])('%s grants the prefix %j, with %i warnings', (typed, prefix, warnings) => {
  expect(grant(typed)).toEqual([[prefix], warnings]);
});

test.each([
  ['~secret/*', 'secret/'],
  ['%R~secret/*', 'secret/'],
  ['~*', ''],
  ['secret/*/card', 'secret/'],
  ['secret/**/*', 'secret/'],
  ['secret/.*', 'secret/'],
  ['secret/\\*', 'secret/'],
])('%s is rejected, and %j is suggested', (typed, prefix) => {
  expect(() => grant(typed)).toThrow(`write '${prefix}'`);
});

test('granting a stored literal right again may narrow access, but never widens it', () => {
  expect(grant('a*', 'write', ['a*'])).toEqual([['a*'], 1]);
  expect(grant('a*b', 'write', ['a*b'])).toEqual([['a*b'], 1]);
  expect(grant('a*', 'none', ['a*'])).toEqual([['a', 'a*'], 1]);
});

test('a stored literal right is revoked before the prefix without its star', () => {
  expect([['a', 'a*'], ['a']].map((stored) => prefixToRevoke('a*', stored))).toEqual(['a*', 'a']);
});
