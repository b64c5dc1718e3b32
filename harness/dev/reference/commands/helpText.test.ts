import { expect, test } from 'vitest';
import { blockMarkdown } from './helpMarkdown.ts';
import { parseHelp } from './helpText.ts';

const HELP = `
Settings:
  addr<n>=HOST  the address of server <n>,
                unless --local is given     (none)
  batch=N       requests in a batch         (100; 32)

It prints
  #req NUMBER
and then a summary.

Example, a large batch:
  $ ironfleet run batch=100
The exit code is 0.`;

test('a sentence that an indented line interrupts stays in one section', () => {
  expect(parseHelp(HELP).map(({ topic }) => topic)).toEqual([
    'options',
    'description',
    'description',
    'examples',
    'exit codes',
  ]);
});

test('options become rows, with their defaults in columns', () => {
  const [options] = parseHelp(HELP).map(blockMarkdown);
  expect(options.split('\n').slice(-2)).toEqual([
    '| `addr<n>=HOST` | the address of server &lt;n>, unless `--local` is given | none |  |',
    '| `batch=N` | requests in a batch | 100 | 32 |',
  ]);
});
