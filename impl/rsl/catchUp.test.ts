import { expect, test, vi } from 'vitest';
import { PartitionedReplicas } from '../../harness/dev/testing/rsl/partitionedReplicas.ts';
import { CATCH_UP_COST } from '../../spec/rsl/parameters.ts';
import { EMPTY_BATCH } from './batch.ts';
import { fetchTime, requestDecisions } from './catchUp.ts';
import { wireTypeOf } from './messages.ts';
import { isSupply } from './stateTransfer.ts';
import { priorityOf } from './traffic.ts';

/** The size of a decision with one increment. */
const SIZE = CATCH_UP_COST.decision + CATCH_UP_COST.request + 8;

/** The last of three replicas has executed one operation, misses `count`, and is connected again. */
function afterMissing(count, parameters) {
  const cluster = new PartitionedReplicas(3, parameters);
  cluster.write(0);
  cluster.advance(500);
  cluster.isolate(2);
  for (let written = 0; written < count; written++) cluster.write(0);
  cluster.advance(1_000);
  cluster.heal();
  cluster.advance(1_000);
  expect(cluster.hosts[2].executor.app.serialize()).toEqual(
    cluster.hosts[0].executor.app.serialize(),
  );
  return cluster;
}

test('a replica that has missed many windows gets them from the log, in several messages', () => {
  const cluster = afterMissing(2_000, { maxCatchUpBytes: 2_400 * SIZE });
  expect(cluster.count('supplyState')).toBe(0);
  expect(cluster.count('receiveDecisions')).toBe(Math.ceil(2_000 / 300));
});

test.for([
  [600, 0],
  [601, 1],
])('with room for 600 decisions, missing %d takes %d snapshots', ([count, snapshots]) => {
  const cluster = afterMissing(count, { maxCatchUpBytes: 600 * SIZE });
  expect(cluster.count('adoptState')).toBe(snapshots);
});

test.for([
  [40, 1],
  [41, 2],
])('with room for 10 decisions, %d during a transfer take %d snapshots', ([count, snapshots]) => {
  const cluster = new PartitionedReplicas(3, { maxCatchUpBytes: 10 * SIZE, maxLogLength: 2 });
  const write = (times) => Array.from({ length: times }, () => cluster.write(0));
  cluster.isolate(2);
  write(20);
  cluster.heal();
  const { isLost } = cluster;
  const inTransit = [];
  cluster.isLost = (packet) => isSupply(packet.bytes) && inTransit.push(packet) > 0;
  while (inTransit.length === 0) cluster.advance(10);
  write(count);
  cluster.advance(200);
  cluster.isLost = isLost;
  const [{ src, dst, bytes }] = inTransit;
  cluster.post(src, dst, bytes);
  cluster.advance(5_000);
  expect(cluster.hosts[2].executor.operationsComplete).toBe(20 + count);
  expect(cluster.count('adoptState')).toBe(snapshots);

  cluster.isolate(2);
  write(160);
  cluster.advance(200);
  expect(cluster.hosts.slice(0, 2).map(({ catchUp }) => catchUp.log.length)).toEqual([10, 10]);
});

test('a snapshot is cancelled once the replica has caught up, but not by an old proposal', () => {
  const cluster = new PartitionedReplicas(3, { maxCatchUpBytes: 0 });
  const missed = [];
  cluster.isLost = (packet) => packet.dst === cluster.ids[2] && missed.push(packet) > 0;
  for (let count = 0; count < 3; count++) cluster.write(0);
  cluster.advance(300);
  cluster.isLost = () => false;
  const replica = cluster.hosts[2];
  const cancelledAt = [];
  replica.flow.dropChunked = () => cancelledAt.push(replica.executor.operationsComplete);
  // Heartbeats overtake proposals.
  const isUrgent = ({ bytes }) => Number(priorityOf(bytes) === 'urgent');
  for (const { src, dst, bytes } of missed.toSorted((a, b) => isUrgent(b) - isUrgent(a))) {
    cluster.post(src, dst, bytes);
    cluster.settle([2]);
  }
  expect(cancelledAt).toEqual([3]);
});

test('a replica that has requested a snapshot awaits it, instead of requesting decisions too', () => {
  const cluster = new PartitionedReplicas(3, { maxCatchUpBytes: 0, maxLogLength: 2 });
  cluster.write(0);
  cluster.isolate(2);
  for (let count = 0; count < 20; count++) cluster.write(0);
  cluster.isLost = ({ bytes }) => isSupply(bytes);
  while (cluster.count('supplyState') === 0) cluster.advance(10);
  // Data in transit and a gap in the proposals are a reason to request decisions.
  cluster.hosts[2].flow.transferOf = () => ({ isSending: true, isReceiving: false, bytes: 0 });
  cluster.write(0);
  cluster.advance(900);
  expect(cluster.count('supplyState')).toBe(1);
  cluster.advance(200);
  expect([cluster.count('requestDecisions'), cluster.count('supplyState')]).toEqual([1, 2]);
});

test('while decisions arrive from one replica, they are not requested from a better source', () => {
  const cluster = new PartitionedReplicas(5, { maxLogLength: 2 });
  cluster.write(0);
  cluster.isolate(4);
  for (let count = 0; count < 20; count++) cluster.write(0);
  let sender: string | undefined;
  cluster.isLost = ({ src, bytes }) => {
    if (wireTypeOf(bytes) === 'decisions') sender ??= src;
    return wireTypeOf(bytes) === 'decisions';
  };
  const replica = cluster.hosts[4];
  const { flow } = replica;
  const arrival = { isSending: false, isReceiving: true, bytes: 0 };
  Object.assign(replica, {
    flow: { ...flow, transferOf: (other) => (other === sender ? arrival : undefined) },
  });
  while (sender === undefined) cluster.advance(10);
  // The sender falls behind the others.
  const { isLost } = cluster;
  cluster.isLost = (packet) =>
    isLost(packet) || (packet.dst === sender && priorityOf(packet.bytes) === 'ordered');
  cluster.write(0);
  cluster.advance(3_000);
  expect(cluster.count('requestDecisions', 4)).toBe(0);
  cluster.advance(9_000);
  expect(cluster.count('requestDecisions', 4)).toBeGreaterThan(0);
});

test('a follower that counts votes itself, but receives too few, fetches the decision', () => {
  const cluster = new PartitionedReplicas(5);
  cluster.hosts[0].policy.isSlow = () => true;
  cluster.write(0);
  cluster.isCut = (from, to) => ['0→3', '0→4', '2→1'].includes(`${from}→${to}`);
  cluster.advance(2_000);
  for (let count = 0; count < 5; count++) expect(cluster.write(1)).toBeLessThan(800);
  expect(cluster.leaders).toEqual([0]);
});

test('the log keeps only what a member may lack', () => {
  const cluster = afterMissing(600);
  cluster.write(0);
  expect(cluster.hosts[0].catchUp.log.map(({ operation }) => operation)).toEqual([601]);
});

test('old entries of the log keep no larger buffer alive', () => {
  const cluster = new PartitionedReplicas(3, { maxLogLength: 4 });
  cluster.isolate(2);
  for (let count = 0; count < 20; count++) cluster.write(0);
  const [{ batch }] = cluster.hosts[0].catchUp.log;
  expect(batch.bytes.buffer.byteLength).toBe(batch.bytes.length);
  expect(batch.requests).toMatchObject([{ client: '01', seqno: 1 }]);
});

test('a follower without a link to the leader follows the log of another, and is quiet when idle', () => {
  const cluster = new PartitionedReplicas(3);
  cluster.write(0);
  cluster.advance(500);
  cluster.cutLink(0, 2);
  for (let count = 0; count < 50; count++) {
    cluster.write(0);
    cluster.advance(100);
  }
  cluster.advance(500);
  expect(cluster.hosts[2].executor.operationsComplete).toBe(51);
  expect(cluster.count('supplyState')).toBe(0);
  const requests = cluster.count('requestDecisions');
  cluster.advance(5_000);
  expect(cluster.count('requestDecisions')).toBe(requests);
});

test('a snapshot is cancelled by a fetched decision, although the replica still lags', () => {
  const cluster = new PartitionedReplicas(3);
  const replica = cluster.hosts[2];
  replica.flow.dropChunked = vi.fn();
  replica.acceptor.recordCheckpoint(0, 9);
  const decision = { ballot: replica.election.view, operation: 0, batch: EMPTY_BATCH };
  cluster.send('a0', 'c0', { type: 'decisions', decisions: [decision] });
  cluster.settle([2]);
  expect(replica.flow.dropChunked).toHaveBeenCalledOnce();
});

/** Returns a replica that has executed one operation, and is cut off from the leader. */
function cutOffReplica() {
  const cluster = new PartitionedReplicas(4);
  cluster.write(0);
  cluster.advance(500);
  cluster.cutLink(0, 3);
  cluster.advance(1_500);
  return cluster.hosts[3];
}

test.for([
  ['is ahead', 5],
  ['is only polled', 1],
])('on a slow link, a replica waits a round trip for a source that %s', ([, checkpoint]) => {
  const replica = cutOffReplica();
  replica.acceptor.recordCheckpoint(1, checkpoint);
  const roundTripMs = 60_000;
  Object.defineProperty(replica.links, 'roundTripMs', { value: roundTripMs });
  requestDecisions(replica, { send() {} }, 0);
  expect(replica.catchUp.notBefore).toBeGreaterThan(roundTripMs);
});

test('a request for decisions is not repeated to a better source while its answer arrives', () => {
  const replica = cutOffReplica();
  replica.acceptor.recordCheckpoint(1, 5);
  requestDecisions(replica, { send() {} }, 0);
  replica.acceptor.recordCheckpoint(2, 9);
  const timeout = fetchTime(replica);
  replica.transfers.statuses[1] = { isSending: false, isReceiving: true, bytes: 0 };
  expect(fetchTime(replica)).toBeGreaterThan(timeout);
});
