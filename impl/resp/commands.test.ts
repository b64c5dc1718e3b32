import { expect, test } from 'vitest';
import { arityOf, keyPositions, parseSyntax } from './commands.ts';

test.each([
  ['', 1, [0, 0, 0]],
  ['key', 2, [1, 1, 1]],
  ['key...', -2, [1, -1, 1]],
  ['key value [NX|XX] [GET]', -3, [1, 1, 1]],
  ['(key value)...', -3, [1, -1, 2]],
  ['[key]', -1, [1, 1, 1]],
  ['message', 2, [0, 0, 0]],
  ['[protocol] [AUTH username password]', -1, [0, 0, 0]],
  ['(ID|SETNAME name)', -2, [0, 0, 0]],
  ['(ON|OFF) MATCH pattern', 4, [0, 0, 0]],
])('derives arity and key positions from %j', (syntax, arity, keys) => {
  const args = parseSyntax(syntax);
  expect([arityOf(args), keyPositions(args)]).toEqual([arity, keys]);
});

test('parses optional, repeated and alternative arguments', () => {
  expect(parseSyntax('key [COUNT count] (ON|OFF)...')).toMatchObject([
    { name: 'key', type: 'key', isOptional: false, isRepeated: false },
    { name: 'count', type: 'string', token: 'COUNT', isOptional: true },
    { type: 'oneof', isRepeated: true, parts: [{ token: 'ON' }, { token: 'OFF' }] },
  ]);
});
