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

function pacedReplica() {
  const [replica] = new RunningReplicas(1, DEFAULT, withUndo(bankService())).hosts;
  const pacer = new FailurePacer(replica);
  const bytes = marshal({ type: 'request', seqno: 1, request: Buffer.from('1') });
  /** Returns how long the write has waited for its turn. */
  return (client: string, fails: boolean): number => {
    const startedAt = performance.now();
    let isWaiting = pacer.mustWait({ src: client, bytes });
    if (isWaiting) pacer.enqueue(() => (isWaiting = false));
    while (isWaiting) vi.advanceTimersToNextTimer();
    replica.executor.app.undoMs = fails ? UNDO_MS : NOT_UNDONE;
    replica.policy.afterRequest(client);
    return performance.now() - startedAt;
  };
}

test('beside another client, repeated failures wait, until a write succeeds', () => {
  const write = pacedReplica();
  const waits = [true, true, true, true, true, false, false].map((fails) => [
    write('other', false),
    write('failing', fails),
  ]);
  expect(waits.map(([other]) => other)).toEqual(Array(7).fill(0));
  expect(waits.map(([, failing]) => failing)).toEqual([0, 0, 0, 1000, 1000, 1000, 0]);
});

test('a sole client never waits', () => {
  const write = pacedReplica();
  expect(Array.from({ length: 8 }, (_, index) => write('sole', index > 1))).toEqual(
    Array(8).fill(0),
  );
});

test('several failing clients share their turns', () => {
  const write = pacedReplica();
  let totalMs = 0;
  for (let round = 0; round < 4; round++)
    for (const client of ['other', 'a', 'b', 'c']) totalMs += write(client, client !== 'other');
  expect(totalMs).toBe(9000);
});
