import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { bankService } from '../../../harness/dev/testing/rsl/bank.ts';
import { RunningReplicas } from '../../../harness/dev/testing/rsl/runningReplicas.ts';
import { marshal } from '../../rsl/messages.ts';
import { DEFAULT } from '../../rsl/parameters.ts';
import { NOT_UNDONE, withUndo } from '../../server/undoingService.ts';
import { FailurePacer } from './failurePacer.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const UNDO_MS = 100;

/** After this many failures in a row, a new client is a suspect. */
const FAILURES = 8;

function pacedReplica() {
  const [replica] = new RunningReplicas(1, DEFAULT, withUndo(bankService())).hosts;
  const pacer = new FailurePacer(replica);
  const bytes = marshal({ type: 'request', seqno: 1, request: Buffer.from('1') });
  /** Executes a batch of `count` writes. Returns how long the first has waited for its turn. */
  return (client: string, fails: boolean, count = 1): number => {
    const startedAt = performance.now();
    let isWaiting = pacer.mustWait({ src: client, bytes });
    if (isWaiting) pacer.enqueue(() => (isWaiting = false));
    while (isWaiting) vi.advanceTimersToNextTimer();
    replica.executor.app.undoMs = fails ? UNDO_MS : NOT_UNDONE;
    for (let index = 0; index < count; index++) replica.policy.afterRequest(client);
    return performance.now() - startedAt;
  };
}

test('beside another client, repeated failures wait, until a write succeeds', () => {
  const write = pacedReplica();
  const waits = [...Array(FAILURES + 2).fill(true), false, false].map((fails) => [
    write('other', false),
    write('failing', fails),
  ]);
  expect(waits.filter(([other]) => other > 0)).toEqual([]);
  expect(waits.map(([, ms]) => ms)).toEqual([...Array(FAILURES).fill(0), 1000, 1000, 1000, 0]);
});

test.each([
  [4, false],
  [2, true],
])('whether a client waits if one of %i writes fails: %s', (period, waits) => {
  const write = pacedReplica();
  let totalMs = 0;
  for (let count = 0; count < 200; count++)
    totalMs += write('other', false) + write('shared', count % period === 0);
  expect(totalMs > 0).toBe(waits);
});

test('a burst of failures is followed by a single pause', () => {
  const write = pacedReplica();
  write('other', false);
  write('failing', true, 100);
  expect(write('failing', false)).toBe(1000);
});

test('a sole client never waits', () => {
  const write = pacedReplica();
  const waits = Array.from({ length: 3 * FAILURES }, (_, index) => write('sole', index > 1));
  expect(waits.filter((ms) => ms > 0)).toEqual([]);
});

test('several failing clients share their turns', () => {
  const write = pacedReplica();
  const failing = ['a', 'b', 'c'];
  for (const client of failing) write(client, true, FAILURES);
  let totalMs = 0;
  for (let round = 0; round < 4; round++)
    for (const client of ['other', ...failing]) totalMs += write(client, client !== 'other');
  expect(totalMs).toBe(11_000);
});

test('only the 1,024 clients with the latest failures are remembered', () => {
  const write = pacedReplica();
  write('other', false);
  for (const client of ['forgotten', 'kept']) write(client, true, FAILURES);
  for (let count = 0; count < 1023; count++) write(`${count}`, true);
  expect([write('forgotten', false), write('kept', false)]).toEqual([0, 1000]);
});
