import { describe, expect, test } from 'vitest';
import { LEADER_LINE } from '../../../impl/main/rsl/server.ts';
import { formatLogLine } from '../../../impl/support/logLine.ts';
import { withPlainLines } from './plainLines.ts';
import { StoreChecker } from './storeChecker.ts';

const stepWith = (...output) => ({
  program: 'server1',
  time: 7,
  action: 'timer',
  output,
  sent: [],
});
const printing = (style, text) => stepWith({ type: 'line', text: formatLogLine(style, text) });

describe.each(['plain', 'text', 'json'])('with log=%s', (style) => {
  test.each([
    LEADER_LINE,
    'ERROR - The server stops: "the disk" is full',
    'WARNING - C:\\data is slow - INFO - twice',
  ])('checks read: %s', (text) => {
    expect(withPlainLines(printing(style, text))).toEqual(printing('plain', text));
  });

  test('a campaign sees the election, and meets the goal of a line', () => {
    const setup = { servers: 3, data: true, option: '' };
    const checker = new StoreChecker({ setup, calls: [], faults: [], latency: 1 }, {});
    checker.checkStep(printing(style, LEADER_LINE));
    checker.checkStep(printing(style, 'Recovered the data'));
    expect(checker.timeline.elections).toEqual([7]);
    expect(checker.summary().sometimes).toHaveProperty(['a server recovers its data'], true);
  });
});

test('only printed lines change', () => {
  const line = { type: 'line', text: LEADER_LINE };
  const step = stepWith(line, { type: 'note', text: formatLogLine('json', LEADER_LINE) });
  expect(withPlainLines(step)).toEqual(step);
});
