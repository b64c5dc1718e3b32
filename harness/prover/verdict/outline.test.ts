import { expect, test } from 'vitest';
import { outline, outlineChanges } from './outline.ts';

test('an outline omits empty fields, functions and the given names, but no element', () => {
  const state = {
    constants: { me: 'a' },
    acceptor: { votes: new Map(), log: [] },
    apply: () => 0,
    timer: undefined,
    slot: 0,
    batches: [[], [{ seqno: 1, reply: undefined }]],
  };
  expect(outline('state', state, ['constants'])).toEqual([
    'state: {slot: 0, batches: [[], [{seqno: 1}]]}',
  ]);
  expect(outline('history', { votes: [] })).toEqual([]);
});

test('a value that is too long for a line is nested', () => {
  const [x, y] = ['x', 'y'].map((letter) => letter.repeat(60));
  expect(outline('state', { slot: 1, log: [x, y], isLeader: true })).toEqual([
    'state:',
    '  slot: 1, isLeader: true',
    '  log:',
    `    - "${x}"`,
    `    - "${y}"`,
  ]);
});

test('changes name their paths, and a list that has grown shows only what is new', () => {
  const before = { apply: () => 0, acceptor: { ballot: 1, slot: 5 }, votes: [1], queue: [1, 2] };
  const after = { apply: () => 1, acceptor: { ballot: 2, slot: 5 }, votes: [1, 7], queue: [2] };
  expect(outlineChanges(before, after, 'state')).toEqual([
    'state.acceptor.ballot: 1 → 2',
    'state.votes gains 7',
    'state.queue: [1, 2] → [2]',
  ]);
});
