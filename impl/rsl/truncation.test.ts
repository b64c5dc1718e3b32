import { expect, test } from 'vitest';
import { MemoryStorage } from '../../harness/dev/testing/hosts/memoryStorage.ts';
import { CounterService } from '../apps/counter.ts';
import { COMPATIBLE, DEFAULT } from './parameters.ts';
import { MAX_LOG_BYTES } from './proposer.ts';
import { Replica } from './replica.ts';
import { shouldTruncate, startTruncation } from './truncation.ts';

const TINY = 100;
const SHORT = 200 * 1024;
const LONG = 8 * 1024 * 1024;
const NEARLY_FULL = 0.9 * MAX_LOG_BYTES.value;
const MINUTE_MS = 60_000;

/** A replica whose log has this size. By default it is durable, and may truncate one operation. */
function replicaWith({
  voteBytes,
  quorumCheckpoint = 1,
  executed = quorumCheckpoint,
  now = 0,
  isBlocking = false,
  parameters = DEFAULT,
}) {
  const storage = parameters.compatible ? undefined : new MemoryStorage();
  const replica = new Replica('a0', ['a0', 'b0', 'c0'], parameters, CounterService, { storage });
  Object.assign(replica.acceptor, { voteBytes, quorumCheckpoint });
  replica.executor.operationsComplete = executed;
  replica.links.now = now;
  replica.transfers.isBlocking = isBlocking;
  return replica;
}

test.for([
  ['a long log at once', { voteBytes: LONG }],
  ['a short log after a while', { voteBytes: SHORT, now: MINUTE_MS }],
  ['a short log while data is in transit', { voteBytes: SHORT, isBlocking: true }],
  ['a tiny log after a window', { voteBytes: TINY, quorumCheckpoint: DEFAULT.maxLogLength }],
  ['unexecuted operations from a nearly full log', { voteBytes: NEARLY_FULL, executed: 0 }],
  [
    'unexecuted operations in compatible mode',
    { voteBytes: TINY, executed: 0, parameters: COMPATIBLE },
  ],
])('a replica truncates %s', ([, state]) => {
  expect(shouldTruncate(replicaWith(state))).toBe(true);
});

test.for([
  ['a short log at first', { voteBytes: SHORT }],
  ['a tiny log', { voteBytes: TINY, now: MINUTE_MS, isBlocking: true }],
  ['unexecuted operations', { voteBytes: LONG, executed: 0 }],
  ['a nearly full log that a quorum needs', { voteBytes: NEARLY_FULL, quorumCheckpoint: 0 }],
])('a durable replica keeps %s', ([, state]) => {
  expect(shouldTruncate(replicaWith(state))).toBe(false);
});

test('no truncation begins while one is being written', () => {
  const replica = replicaWith({ voteBytes: NEARLY_FULL });
  startTruncation(replica, { send() {} });
  expect(shouldTruncate(replica)).toBe(false);
});

test('each truncation restarts the interval for a short log', () => {
  const replica = replicaWith({ voteBytes: SHORT, now: MINUTE_MS });
  startTruncation(replica, { send() {} });
  replica.journal.expireSends();
  expect(shouldTruncate(replica)).toBe(false);
  replica.links.now += MINUTE_MS;
  expect(shouldTruncate(replica)).toBe(true);
});
