import { expect, test } from 'vitest';
import { changedText } from './behaviourRecorder.ts';
import { foldTranscript } from './foldTranscript.ts';

const step = (action, sent = 'hello', spec = '') => ({
  host: 'a',
  action,
  clock: 1,
  received: undefined,
  sent: [sent],
  spec,
});
const generate = (count, make) => Array.from({ length: count }, (_, index) => make(index));

const end = { ...step('wait'), spec: undefined };
const heading = (words) => ({ heading: expect.stringContaining(words) });

test('a short transcript is kept in full, and a long one shows each kind of step once', () => {
  const [crash, starts] = [step('restart'), step('start')];
  const healed = [crash, heading('network works')];
  expect(foldTranscript([crash, starts, end], 1, 20)).toEqual([...healed, starts, end]);
  const votes = generate(1_000, (n) => ({
    ...step('vote', `vote(round ${n})`),
    host: 'ab'[n % 2],
  }));
  expect(foldTranscript([crash, starts, ...votes, end], 1, 20)).toEqual([
    ...[...healed, heading('eventually stop'), starts, heading('last 999 steps only repeat')],
    ...[{ ...votes[999], host: 'a b', times: 999 }, end],
  ]);
});

test('a long prefix before healing is reduced to its faults and its last progress', () => {
  const chaos = generate(500, (n) =>
    step(n === 7 ? 'restart' : 'request', 'request()', n < 300 ? '0' : '1'),
  );
  chaos[400].lostFor = 'b';
  const lines = foldTranscript([...chaos, end], 500, 20).slice(1, -2);
  expect(lines.map((each) => chaos.indexOf(each))).toEqual([7, 300, 400]);
});

test('a long text is truncated to the part that changed', () => {
  const state = (last) => `{${'long: true, '.repeat(30)}last: ${last}}`;
  expect(changedText('', state(1))).toMatch(/^\{long: true.*…$/);
  expect(changedText(state(1), state(2))).toMatch(/^….*last: 2\}$/);
  expect(changedText('a', 'b')).toBe('b');
});
