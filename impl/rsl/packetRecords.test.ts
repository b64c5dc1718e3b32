import { expect, test, vi } from 'vitest';
import { MemoryStorage } from '../../harness/dev/testing/hosts/memoryStorage.ts';
import { CounterService } from '../apps/counter.ts';
import { EMPTY_BATCH } from './batch.ts';
import { marshal } from './messages.ts';
import { DEFAULT } from './parameters.ts';
import { Replica } from './replica.ts';

const REPLICAS = ['a0', 'b0', 'c0'];
const ballot = { seqno: 1, proposer: 0 };
const proposal = (operation) => marshal({ type: '2a', ballot, operation, batch: EMPTY_BATCH });
const SNAPSHOT = marshal({
  type: 'appStateSupply',
  ballot,
  operation: 5,
  app: new Uint8Array(8),
  replyCache: [],
});

const follower = (options) =>
  new Replica('b0', REPLICAS, DEFAULT, CounterService, {
    storage: new MemoryStorage(),
    ...options,
  });

const receive = (replica, packet) =>
  replica.step({ receive: () => packet, readClock: () => 0, send() {} }, 'packet');

test.for([
  ['a malformed proposal', 'a0', proposal(0).subarray(0, -1)],
  ['a proposal of a client', '01', proposal(0)],
  ['a truncation that another replica has sent', 'a0', marshal({ type: 'truncate', operation: 1 })],
])('%s is not logged', ([, src, bytes]) => {
  expect(follower().recordOf({ src, bytes })).toBeUndefined();
});

test('a replica without storage logs nothing', () => {
  const replica = follower({ storage: undefined });
  expect(replica.recordOf({ src: 'a0', bytes: proposal(0) })).toBeUndefined();
});

test('a proposal that was not logged gets no vote, even if its sender has joined meanwhile', () => {
  const replica = follower({ members: { founders: 3, administrators: [] } });
  const packet = { src: 'd0', bytes: proposal(0) };
  expect(replica.recordOf(packet)).toBeUndefined();
  replica.membership.indices.set('d0', 3);
  expect(receive(replica, packet)).toBe('ignore');
  expect(receive(replica, { src: 'd0', bytes: proposal(0) })).toBe('vote');
});

test('the catch-up knows the highest proposal that waits for the disk', () => {
  const replica = follower();
  for (const operation of [7, 3]) replica.recordOf({ src: 'a0', bytes: proposal(operation) });
  expect(replica.catchUp.highestLogged).toBe(7);
});

test('a snapshot is pending from when it is logged until it is received', () => {
  const replica = follower();
  const packet = { src: 'a0', bytes: SNAPSHOT };
  expect(replica.recordOf(packet)).toEqual([SNAPSHOT]);
  expect(replica.retry.isSnapshotPending).toBe(true);
  receive(replica, packet);
  expect(replica.retry.isSnapshotPending).toBe(false);
});

test.for([
  [1, []],
  [2, [[2]]],
])('after a snapshot from a replica of version %i, the store requires %j', ([version, calls]) => {
  const storage = Object.assign(new MemoryStorage(), { requireRequests: vi.fn() });
  const replica = follower({ storage, replay: { requestsVersion: 2, agreedVersion: 1 } });
  replica.policy.versionOf = () => version;
  replica.recordOf({ src: 'a0', bytes: SNAPSHOT });
  replica.recordOf({ src: 'a0', bytes: proposal(5) });
  expect(storage.requireRequests.mock.calls).toEqual(calls);
});
