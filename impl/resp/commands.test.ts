import { expect, test } from 'vitest';
import { argumentsIn, arityOf, keysOf } from './commands.ts';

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
])('of %j, the number of words and the keys are known', (syntax, arity, keys) => {
  const given = argumentsIn(syntax);
  expect([arityOf(given), keysOf(given)]).toEqual([arity, keys]);
});

test('arguments are told as people write them', () => {
  expect(argumentsIn('key [COUNT count] (ON|OFF)...')).toMatchObject([
    { name: 'key', type: 'key', isOptional: false, isRepeated: false },
    { name: 'count', type: 'string', token: 'COUNT', isOptional: true },
    { type: 'oneof', isRepeated: true, parts: [{ token: 'ON' }, { token: 'OFF' }] },
  ]);
});
