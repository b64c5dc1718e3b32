import { expect, test } from 'vitest';
import { formatStateChange } from './stateChange.ts';

const constants = { ring: 'x'.repeat(500) };
const initial = { constants, votes: new Map(), log: { length: 0, first: 0 } };

test('lists the changes first, and omits fields that have their initial value', () => {
  const before = { ...initial, votes: new Map([[1, 'yes']]), log: { length: 7, first: 0 } };
  const after = { ...before, log: { length: 8, first: 0 } };
  expect(formatStateChange(initial, before, after)).toEqual([
    '    the step must change',
    '      .log.length  7 → 8',
    '    other fields that differ from the initial state',
    '      .votes  Map {1 → "yes"}',
  ]);
});

test('shows the previous state if the required one is unknown', () => {
  const before = { ...initial, votes: new Map([[1, 'yes']]) };
  expect(formatStateChange(initial, before, undefined)).toEqual([
    '    the state before',
    '      .votes  Map {1 → "yes"}',
  ]);
});

test('shows only the first difference between long values', () => {
  const items = Array.from({ length: 200 }, (_, index) => index);
  const [before, after] = [items, items.with(150, 0)].map((log) => ({ ...initial, log }));
  expect(formatStateChange(before, before, after)).toEqual([
    '    the step must change',
    '      .log[150]  150 → 0',
  ]);
});
