import { expect, test } from 'vitest';
import { StoreCalls } from '../../refinement/rsl/histories/store.ts';
import { encodeReply, encodeRequest } from '../../spec/apps/storeMessages.ts';
import { findExplanations } from './history.ts';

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
  const calls = messages.map(([request, reply], index) => ({
    original: { client: 'c', request: index, startStep: 2 * index, endStep: 2 * index + 1 },
    request: encodeRequest(request),
    reply: encodeReply(reply),
  }));
  const found = findExplanations(
    { newModel: () => new StoreCalls(), calls },
    2 * calls.length - 1,
    Number,
  );
  expect(found.map(({ original, anomaly }) => `${original.request} ${anomaly}`)).toEqual(expected);
});
