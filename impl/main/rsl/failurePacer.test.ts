import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { bankService } from '../../../harness/dev/testing/rsl/bank.ts';
import { RunningReplicas } from '../../../harness/dev/testing/rsl/runningReplicas.ts';
import { marshal } from '../../rsl/messages.ts';
import { DEFAULT } from '../../rsl/parameters.ts';
import { EncodedReply } from '../../rsl/replyCache.ts';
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

const PAUSE_MS = 1000;

const request = (seqno: number, text = '1') =>
  marshal({ type: 'request', seqno, request: Buffer.from(text) });

/** A pacer whose client `failing` has just become a suspect. A contended one has begun a pause. */
function withSuspect({ isContended = false } = {}) {
  const [replica] = new RunningReplicas(1, DEFAULT, withUndo(bankService())).hosts;
  const { app, replyCache } = replica.executor;
  app.userInstance.reads = (bytes) => Buffer.from(bytes).toString() === 'read';
  const pacer = new FailurePacer(replica);
  const mustWait = (src: string, bytes = request(1)) => pacer.mustWait({ src, bytes });
  const execute = (client: string, undoMs: number | undefined, count = 1): void => {
    app.undoMs = undoMs;
    for (let index = 0; index < count; index++) replica.policy.afterRequest(client);
  };
  /** The times at which writes were released, relative to the last failure. */
  const released: number[] = [];
  const startedAt = performance.now();
  const enqueue = (count: number): void => {
    for (let index = 0; index < count; index++)
      pacer.enqueue(() => released.push(performance.now() - startedAt));
  };
  if (isContended) mustWait('other');
  execute('failing', UNDO_MS, FAILURES);
  return { pacer, replyCache, mustWait, execute, enqueue, released };
}

describe('a suspect', () => {
  test.for([
    ['a new write', true, request(6)],
    ['a retry of an executed write', false, request(5)],
    ['a read', false, request(6, 'read')],
    ['a malformed message', false, Uint8Array.of(1)],
  ])('has to wait with %s: %s', ([, waits, bytes]) => {
    const { replyCache, mustWait } = withSuspect();
    replyCache.set('failing', new EncodedReply(5, 0));
    expect(mustWait('failing', bytes)).toBe(waits);
  });

  test('is cleared by a successful write, however many have failed', () => {
    const { mustWait, execute } = withSuspect();
    execute('failing', UNDO_MS, 100);
    execute('failing', NOT_UNDONE);
    expect(mustWait('failing')).toBe(false);
  });

  test('is neither cleared nor made by reads', () => {
    const { mustWait, execute } = withSuspect();
    for (const client of ['failing', 'reader']) execute(client, undefined, 100);
    expect([mustWait('failing'), mustWait('reader')]).toEqual([true, false]);
  });

  test('is forgotten in the order of the latest failures', () => {
    const { mustWait, execute } = withSuspect();
    for (const client of ['second', 'third', 'failing']) execute(client, UNDO_MS, FAILURES);
    for (let count = 0; count < 1023; count++) execute(`${count}`, UNDO_MS);
    const suspects = ['failing', 'second', 'third'].filter((client) => mustWait(client));
    expect(suspects).toEqual(['failing']);
  });
});

describe('waiting writes', () => {
  test.for([
    [false, [0, PAUSE_MS, 2 * PAUSE_MS]],
    [true, [PAUSE_MS, 2 * PAUSE_MS, 3 * PAUSE_MS]],
  ])('are released one per turn if none is executed (contended: %s)', ([isContended, times]) => {
    const { enqueue, released } = withSuspect({ isContended });
    enqueue(3);
    vi.runAllTimers();
    expect(released).toEqual(times);
  });

  test('gain no turns from idle time', () => {
    const { enqueue, released } = withSuspect();
    vi.advanceTimersByTime(10 * PAUSE_MS);
    enqueue(3);
    expect(released).toHaveLength(1);
  });

  test('get the next turn as soon as a write of a suspect is executed, and of no other client', () => {
    const { enqueue, execute, released } = withSuspect();
    enqueue(3);
    execute('other', NOT_UNDONE);
    expect(released).toEqual([0]);
    execute('failing', NOT_UNDONE);
    expect(released).toEqual([0, 0]);
  });

  test('leave no timer after the pacer is closed', () => {
    const { pacer, enqueue } = withSuspect({ isContended: true });
    enqueue(3);
    pacer.close();
    expect(vi.getTimerCount()).toBe(0);
  });
});
