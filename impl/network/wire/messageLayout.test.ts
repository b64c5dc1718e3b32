import { expect, test } from 'vitest';
import { encodeHello, HelloReader } from './hello.ts';
import { firstDifference, layoutConflict, layoutOf } from './messageLayout.ts';

const prepare = { txn: 'number', round: 'number' };
const commit = { votes: { list: { vote: ['yes', 'no'] }, max: 3 } };
const TABLE = layoutOf({ prepare, commit });

const withVotes = (votes) => ({ prepare, commit: { votes } });

test.each([
  ['an inserted message', { abort: prepare, prepare, commit }],
  ['reordered messages', { commit, prepare }],
  ['a renamed message', { abort: prepare, commit }],
  ['reordered fields', { prepare: { round: 'number', txn: 'number' }, commit }],
  ['another type of a field', { prepare: { ...prepare, txn: 'boolean' }, commit }],
  ['a field made optional', { prepare: { ...prepare, txn: { optional: 'number' } }, commit }],
  ['an added field', { prepare: { ...prepare, by: 'string' }, commit }],
  ['a renamed nested field', withVotes({ list: { veto: ['yes', 'no'] }, max: 3 })],
  ['reordered enum values', withVotes({ list: { vote: ['no', 'yes'] }, max: 3 })],
])('a table with %s conflicts, for both sides', (_, messages) => {
  expect(layoutConflict(TABLE, layoutOf(messages))).toMatch(/another message table/);
  expect(layoutConflict(layoutOf(messages), TABLE)).toMatch(/another message table/);
});

test.each([
  ['an appended message', { prepare, commit, abort: {} }, /^abort/],
  [
    'an appended enum value',
    withVotes({ list: { vote: ['yes', 'no', 'later'] }, max: 3 }),
    /^commit/,
  ],
  ['another limit', withVotes({ list: { vote: ['yes', 'no'] } }), /^commit/],
])('a table with %s differs without a conflict', (_, messages, name) => {
  const layouts = [TABLE, layoutOf(messages)];
  for (const pair of [layouts, layouts.toReversed()]) {
    expect(layoutConflict(...pair)).toBeUndefined();
    expect(firstDifference(...pair)).toMatch(name);
  }
});

test('layouts keep the form that other releases compare', () => {
  const fields = {
    ...commit,
    'a b': { optional: { set: 'string' } },
    c: { map: ['boolean', 'bytes'] },
  };
  expect(layoutOf({ all: fields })).toEqual([
    {
      signature: 'all {votes: list<{vote: enum}>, "a b"?: set<string>, c: map<boolean, bytes>}',
      enums: [['yes', 'no']],
      limits: [3, null, null],
    },
  ]);
});

test.each([2, 5_000])('a table of %i messages is compared through a hello', (length) => {
  const entries = Array.from({ length }, (_, index) => [`type${index}`, commit]);
  const messages = layoutOf(Object.fromEntries(entries));
  const received = new HelloReader().read(encodeHello({ messages })[0]).messages;
  expect(firstDifference(messages, received)).toBeUndefined();
  const changed = layoutOf(Object.fromEntries(entries.with(-1, ['other', commit])));
  expect(layoutConflict(changed, received)).toBeDefined();
});
