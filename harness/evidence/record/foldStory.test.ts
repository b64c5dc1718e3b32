import { expect, test } from 'vitest';
import { foldStory } from './foldStory.ts';
import { changedText } from './recorder.ts';

const step = (action, sent = 'hello', spec = '') => ({
  ...{ host: 'a', action, clock: 1, received: undefined, sent: [sent], spec },
});
const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));

const end = { ...step('wait'), spec: undefined };
const heading = (words) => ({ heading: expect.stringContaining(words) });

test('a short story is told whole, and a long one has each kind of step once', () => {
  const [crash, starts] = [step('restart'), step('start')];
  const healed = [crash, heading('network works')];
  expect(foldStory([crash, starts, end], 1, 20)).toEqual([...healed, starts, end]);
  const votes = times(1_000, (n) => ({ ...step('vote', `vote(round ${n})`), host: 'ab'[n % 2] }));
  expect(foldStory([crash, starts, ...votes, end], 1, 20)).toEqual([
    ...[...healed, heading('come to an end'), starts, heading('last 999 steps only repeat')],
    ...[{ ...votes[999], host: 'a b', times: 999 }, end],
  ]);
});

test('of many steps before the network healed, faults and the last progress are told', () => {
  const chaos = times(500, (n) => step(n === 7 ? 'restart' : 'ask', 'ask()', n < 300 ? '0' : '1'));
  chaos[400].lostFor = 'b';
  const told = foldStory([...chaos, end], 500, 20).slice(1, -2);
  expect(told.map((each) => chaos.indexOf(each))).toEqual([7, 300, 400]);
});

test('of a long text the part is told that has changed', () => {
  const state = (last) => `{${'long: true, '.repeat(30)}last: ${last}}`;
  expect(changedText('', state(1))).toMatch(/^\{long: true.*…$/);
  expect(changedText(state(1), state(2))).toMatch(/^….*last: 2\}$/);
  expect(changedText('a', 'b')).toBe('b');
});
