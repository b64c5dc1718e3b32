import { expect, test } from 'vitest';
import { applyDelta } from '../framework/delta.ts';
import { PlainState } from '../framework/plainState.ts';
import { StateDeltaWriter } from './stateDeltaWriter.ts';

const deltaOf = (writer: StateDeltaWriter, value: unknown) =>
  JSON.parse(`{${writer.encode(new PlainState(value))}}`).delta;

test('the deltas of a plain state reproduce it, with the order of its keys', () => {
  const writer = new StateDeltaWriter();
  let replayed: Map<string, number> | undefined;
  for (const keys of ['ab', 'abc', 'cab', 'b']) {
    const state = new Map([...keys].map((key) => [key, 1]));
    replayed = applyDelta(replayed, deltaOf(writer, state));
    expect([...replayed]).toEqual([...state]);
  }
});

test('a delta omits what has not changed', () => {
  const writer = new StateDeltaWriter();
  deltaOf(writer, { name: 'constant', count: 1 });
  expect(deltaOf(writer, { name: 'constant', count: 1 })).toEqual({});
  expect(JSON.stringify(deltaOf(writer, { name: 'constant', count: 2 }))).not.toContain('constant');
});
