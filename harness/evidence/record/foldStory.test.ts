import { expect, test } from 'vitest';
import { foldStory } from './foldStory.ts';
import { changedText } from './recorder.ts';

const step = (action, sent = 'hello', spec = '') => ({
  ...{ host: 'a', action, clock: 1, received: undefined, sent: [sent], spec },
});
const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));

test('what is repeated while nothing comes about is told twice, and what explains it always', () => {
  const chaos = times(4, () => step('crash'));
  const [asks, answers] = [step('ask'), step('answer')];
  const end = { ...step('wait'), spec: undefined };
  const story = [...chaos, asks, answers, ...times(18, () => asks), end];
  expect(foldStory(story, 4, 60)).toEqual([
    ...[...chaos, asks, answers, asks],
    ...[{ leftOut: 17, like: 'this' }, end],
  ]);
});

test('steps that differ in numbers are left out where there are too many, and then the middle', () => {
  const rounds = times(100, (round) => step('vote', `vote(round ${round})`));
  expect(foldStory(rounds, 0, 60)).toEqual([...rounds.slice(0, 2), { leftOut: 98, like: 'this' }]);
  const all = times(100, (index) => step('x'.repeat(index + 1)));
  const told = foldStory(all, 0, 60);
  expect(told.slice(39, 42)).toEqual([all[39], { leftOut: 40 }, all[80]]);
  expect(told).toHaveLength(61);
});

test('of a long text the part is told that has changed', () => {
  const state = (last) => `{${'long: true, '.repeat(30)}last: ${last}}`;
  expect(changedText('', state(1))).toMatch(/^\{long: true.*…$/);
  expect(changedText(state(1), state(2))).toMatch(/^….*last: 2\}$/);
  expect(changedText('a', 'b')).toBe('b');
});
