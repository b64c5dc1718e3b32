import { expect, test } from 'vitest';
import { StoreCalls } from '../../refinement/rsl/histories/store.ts';
import { encodeReply, encodeRequest } from '../../spec/apps/storeMessages.ts';
import { explanations } from './history.ts';

const set = (value) => [{ type: 'set', key: 'k', value }, { type: 'stored' }];
const get = (value) => [
  { type: 'get', key: 'k' },
  { type: 'found', value },
];
const add = (number) => [
  { type: 'add', key: 'k', amount: 1n },
  { type: 'number', number },
];

test.for([
  [
    'a stale read',
    [set('a'), get('a'), set('b'), get('a')],
    ['2 had been lost', '0 had been executed twice'],
  ],
  ['a count that is too high', [add(2n)], ['0 had been executed twice']],
  ['a count that is too low', [add(1n), add(1n)], ['0 had been lost']],
  ['a value that was never written', [set('a'), get('b')], []],
])('explains %s', ([, messages, expected]) => {
  const calls = messages.map(([request, reply], at) => ({
    made: { client: 'c', request: at, began: 2 * at, ended: 2 * at + 1 },
    request: encodeRequest(request),
    reply: encodeReply(reply),
  }));
  const found = explanations(
    { newModel: () => new StoreCalls(), calls },
    2 * calls.length - 1,
    Number,
  );
  expect(found.map(({ made, mistake }) => `${made.request} ${mistake}`)).toEqual(expected);
});
