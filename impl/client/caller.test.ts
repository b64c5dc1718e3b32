import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { requireAdministrator, requireBytes } from './caller.ts';

test.for([
  [null, /not null$/],
  [undefined, /not undefined$/],
  [1, /not a number$/],
  [[], /not Array$/],
  ['secret', /not a string; for a text/],
])('the error for %j instead of bytes names only its type', ([value, message]) => {
  expect(() => requireBytes('A value', value)).toThrow(message);
});

test('bytes may come from another realm', () => {
  expect(() => requireBytes('A value', runInNewContext('new Uint8Array(1)'))).not.toThrow();
});

test.for([
  [undefined, 'leave out the key'],
  [[], 'which has none'],
  [[{ friendlyName: 'ann', endPoint: 'a' }], 'who are ann'],
])('the error for a wrong key lists the administrators %j', ([administrators, message]) => {
  expect(() => requireAdministrator({ administrators }, { endPoint: 'b' })).toThrow(message);
});
