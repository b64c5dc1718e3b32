import { expect, test } from 'vitest';
import { toJson } from './json.ts';
import { PlainState, snapshotJson } from './plainState.ts';

test('a plain state is encoded as JSON, and a summary is JSON already', () => {
  const state = { votes: new Set(['a']) };
  expect(snapshotJson(new PlainState(state))).toEqual(toJson(state));
  const summary = { votes: 1 };
  expect(snapshotJson(summary)).toBe(summary);
});

test.for([
  [{ count: 1, since: new Date(0) }, /^the field `since` of its state: .*not plain data/],
  [new Date(0), /^its state: .*not plain data/],
])('the error for the state %o names the part that is not plain data', ([state, message]) => {
  expect(() => snapshotJson(new PlainState(state))).toThrow(message);
});
