import { expect, test } from 'vitest';
import { noteAt } from './sourceNotes.ts';

const LINES = `
/** Votes once. */
export const vote = {
  name: 'vote',
  guard: (state) =>
    clause('it has not voted', !state.voted),
};

/**
 * The rule of the house,
 * in two lines.
 */
const rule = (
  state: State,
): Verdict =>
  clause('votes are counted', state.counted);

// It stops where
// one of two things is so:
//   - all have
//     voted,
//   - it is late.
const stop = 'the vote ends';
`.split('\n');

const noteOn = (text: string) => {
  const line = LINES.findIndex((each) => each.includes(text));
  return noteAt({ source: { path: 'a.ts', isBuiltIn: false, isOwn: true, lines: LINES }, line });
};

test('a line is quoted with its enclosing block and the comment on that block', () => {
  const { text, lines, marked, line } = noteOn("name: 'vote'");
  expect({ text, line }).toEqual({ text: 'Votes once.', line: 3 });
  expect([lines[0], lines[marked], lines.at(-1)]).toEqual([
    'export const vote = {',
    "  name: 'vote',",
    '};',
  ]);
});

test('a declaration of several lines is one block', () => {
  const { text, lines } = noteOn('votes are counted');
  expect(text).toBe('The rule of the house, in two lines.');
  expect(lines[0]).toBe('const rule = (');
  expect(lines.at(-1)).toContain('votes are counted');
});

test('lists in comments keep their line breaks', () => {
  const [first, ...items] = noteOn('the vote ends').text?.split('\n') ?? [];
  expect(first).toBe('It stops where one of two things is so:');
  expect(items.map((item) => item.trim().replace(/ +/g, ' '))).toEqual([
    '- all have voted,',
    '- it is late.',
  ]);
});
