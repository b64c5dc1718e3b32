import { expect, test } from 'vitest';
import { SimulatedDisk } from '../../harness/simulator/hosts/simulatedDisk.ts';
import { ExecutionRecord, UNBOUNDED } from './executionRecord.ts';

function execute(operations: number, boot?: string) {
  const disk = new SimulatedDisk();
  const record = new ExecutionRecord(disk, 0, boot);
  record.begin({ code: 7, from: 0, executed: 0 });
  for (let operation = 0; operation < operations; operation++)
    record.append(operation, 2 * operation, operation - 10);
  return { disk, record };
}

test.each([
  ['a crash', 'a', 'a', false, 3],
  ['a power cut', 'a', 'b', false, UNBOUNDED],
  ['a crash without boot ids', undefined, undefined, false, UNBOUNDED],
  ['a stop and a reboot', 'a', 'b', true, 3],
])('the bound after %s', (_, before, after, isStopped, bound) => {
  const { disk, record } = execute(3, before);
  if (isStopped) record.close();
  // A start that executes nothing changes nothing.
  new ExecutionRecord(disk, 0, after).close();
  expect(new ExecutionRecord(disk, 0, after).executed).toBe(bound);
});

test('files are removed once a checkpoint covers them', () => {
  const { disk } = execute(32_769);
  expect(disk.list().toSorted()).toEqual(['checksums-2', 'checksums-3', 'code']);
  expect([...new ExecutionRecord(disk, 32_767, 'a').checksums]).toEqual([
    [32_767, 65_534],
    [32_768, 65_536],
  ]);
});

test('damaged files confirm nothing', () => {
  const garbage = Buffer.alloc(40, 1);
  const disk = new SimulatedDisk(
    {},
    new Map([
      ['code', garbage],
      ['checksums-1', garbage],
    ]),
  );
  expect(new ExecutionRecord(disk, 0, 'a')).toMatchObject({ executed: UNBOUNDED, end: 0 });
});
