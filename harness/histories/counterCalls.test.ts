import { expect, test } from 'vitest';
import type { CallTable } from '../../refinement/framework/linearizing/timeline.ts';
import { CounterCalls } from './counterCalls.ts';

type Row = readonly [invoked: number, completed: number, op: number];

const CLIENTS = 30;
const counter = new CounterCalls();

const call = (f: 'add' | 'read', value: number): number => {
  const request = { f, values: f === 'add' ? [`${value}`] : [] };
  const read = counter.read(request, f === 'add' ? 'ok' : `${value}`);
  return read?.op ?? expect.fail();
};

const tableOf = (rows: readonly Row[]): CallTable => ({
  client: rows.map((_, index) => index),
  invoked: rows.map(([invoked]) => invoked),
  completed: rows.map(([, completed]) => completed),
  op: rows.map(([, , op]) => op),
});

test.each<[string, (client: number) => number]>([
  ['small', (client) => client + 1],
  ['equal', () => 7],
  ['large', (client) => 2 ** client + client],
  ['positive and negative', (client) => (client % 2 === 0 ? client * 1_001 : -client * 997)],
])('quickly decides reads that overlap thirty concurrent %s additions', (_, amountOf) => {
  const amounts = Array.from({ length: CLIENTS }, (_item, client) => amountOf(client));
  const additions = amounts.map((amount): Row => [0, 10, call('add', amount)]);
  const sum = amounts.reduce((total, amount) => total + amount);
  const early = amounts.filter((_item, client) => client % 3 === 0);
  const concurrentReads = [early, [...early, amounts[4] ?? 0]].map((subset): Row => {
    return [
      0,
      10,
      call(
        'read',
        subset.reduce((total, amount) => total + amount),
      ),
    ];
  });
  const checkWithFinalRead = (last: number) =>
    counter.judge(tableOf([...additions, ...concurrentReads, [20, 21, call('read', last)]]));
  expect(checkWithFinalRead(sum)).toBeUndefined();
  expect(checkWithFinalRead(sum + 1)).toMatchObject({ row: CLIENTS + concurrentReads.length });
});

test('a search that exceeds its budget is undecided', () => {
  const additions = Array.from({ length: 40 }, (_, client): Row => {
    return [0, 10, call('add', 1_000 + client ** 3)];
  });
  // Either read is possible alone, but not both together.
  const reads = [1_000 + 1, 2_000 + 8 + 27].map((sum): Row => [0, 10, call('read', sum)]);
  expect(counter.judge(tableOf([...additions, ...reads]))).toMatchObject({
    rows: [expect.any(Number)],
  });
  expect(counter.judge(tableOf([...additions, ...reads]), { looks: 50 })).toBe('undecided');
});
