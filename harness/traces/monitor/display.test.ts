import { expect, test } from 'vitest';
import { Display, type MonitorProgress } from './display.ts';
import type { ServerProgress } from './liveCheck.ts';

const server = (name: string, overrides: Partial<ServerProgress> = {}): ServerProgress => ({
  name,
  path: `${name}.trace`,
  steps: 1_500,
  behindBytes: 0,
  behindMs: 40,
  waitsFor: undefined,
  problem: undefined,
  ended: false,
  ...overrides,
});

const progress = (...servers: readonly ServerProgress[]): MonitorProgress => ({
  service: 'kv',
  steps: 4_500,
  stepsPerSecond: 900.4,
  servers,
});

function newDisplay(isTTY: boolean, json = false) {
  let text = '';
  const display = new Display({ isTTY, columns: 60, write: (chunk) => (text += chunk) }, json);
  const takeOutput = (): string => {
    const output = text.replace(/\d\d:\d\d:\d\d/g, 'now');
    text = '';
    return output;
  };
  return { display, takeOutput };
}

test('a progress line shows the steps checked, the lag and any problems', () => {
  const { display, takeOutput } = newDisplay(false);
  display.show(progress(server('a'), server('b')));
  expect(takeOutput()).toBe('now  4,500 steps checked, all allowed; 900 a second; up to date\n');
  display.show(
    progress(
      server('a', { behindMs: 7_200 }),
      server('b', { waitsFor: 'a', behindMs: 3_000 }),
      server('c', { problem: 'its pipe is closed', behindMs: 90_000 }),
    ),
  );
  expect(takeOutput()).toBe(
    'now  4,500 steps checked, all allowed; 900 a second; 7 s behind; b waits for the trace of a; '
      + 'c its pipe is closed\n',
  );
  display.logEvent('b', 'has started again');
  expect(takeOutput()).toBe('now  b has started again\n');
});

test('a terminal shows a table that is redrawn', () => {
  const { display, takeOutput } = newDisplay(true);
  const current = progress(server('a'), server('b', { behindMs: 5_000, behindBytes: 10_240 }));
  display.show(current);
  const table = [
    'kv: 4,500 steps checked, all allowed; 900 a second; 5 s beh',
    '  a  1,500 steps  up to date',
    '  b  1,500 steps  5 s behind (10 KiB)',
    '',
  ].join('\n');
  expect(takeOutput()).toBe(table);
  display.show(current);
  expect(takeOutput()).toBe(`\u001b[3A\u001b[J${table}`);
  display.logEvent('a', 'was stopped in good order');
  expect(takeOutput()).toBe('\u001b[3A\u001b[Jnow  a was stopped in good order\n');
});

test('JSON mode prints one object per line', () => {
  const { display, takeOutput } = newDisplay(false, true);
  display.show(progress(server('a', { behindMs: 1_240 })));
  display.logEvent('a', 'has started again');
  const [first, second] = takeOutput()
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(first).toMatchObject({
    steps: 4_500,
    stepsPerSecond: 900,
    secondsBehind: 1.2,
    servers: [{ name: 'a', steps: 1_500, secondsBehind: 1.2 }],
  });
  expect(second).toEqual({ server: 'a', event: 'has started again' });
});
