import { expect, test } from 'vitest';
import { findLogStyle, formatLogLine } from './logLine.ts';

const now = () => new Date('2027-01-02T03:04:05.678Z');

test('formats a line as plain text, with a timestamp and level, or as JSON', () => {
  const lines = ['[[READY]]', 'WARNING - a\nb\u001b[31m'];
  const formatAll = (style: 'plain' | 'text' | 'json') =>
    lines.map((line) => formatLogLine(style, line, now));
  expect(formatAll('plain')).toEqual(['[[READY]]', 'WARNING - a\\nb\\u001b[31m']);
  expect(formatAll('text')).toEqual([
    '2027-01-02T03:04:05.678Z INFO - [[READY]]',
    '2027-01-02T03:04:05.678Z WARNING - a\\nb\\u001b[31m',
  ]);
  const time = '2027-01-02T03:04:05.678Z';
  expect(formatAll('json').map((line) => JSON.parse(line))).toEqual([
    { time, level: 'info', message: '[[READY]]' },
    { time, level: 'warning', message: 'a\nb\u001b[31m' },
  ]);
});

test('finds the log style in unvalidated options', () => {
  expect([[], ['log=json', 'Log=text'], ['log=xml']].map(findLogStyle)).toEqual([
    'plain',
    'text',
    'plain',
  ]);
});
