import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { StoreService } from '../store/machine/store.ts';
import { encodeRequest } from '../store/machine/storeMessages.ts';
import type { Request } from './batch.ts';
import { DEFAULT } from './parameters.ts';
import { BackPressure, MAX_CLIENT_REQUESTS } from './pendingRequests.ts';
import { Reads } from './reads.ts';

const read = (client: string, seqno: number): Request => ({
  client,
  seqno,
  request: new Uint8Array(8),
});

test('a client with too many pending reads is paused until they are answered', () => {
  const calls: string[] = [];
  const backPressure = new BackPressure({
    hold: (src) => calls.push(`hold ${src}`),
    release: (src) => calls.push(`release ${src}`),
  });
  const reads = new Reads(backPressure);
  reads.add(read('02', 1));
  for (let seqno = 1; seqno < MAX_CLIENT_REQUESTS.value; seqno++) reads.add(read('01', seqno));
  expect(calls).toEqual([]);
  reads.start({ ballot: { seqno: 1, proposer: 0 }, operation: 0, deadline: 1 });
  reads.add(read('01', 999));
  expect(calls).toEqual(['hold 01']);
  expect(reads.takeRound()).toHaveLength(MAX_CLIENT_REQUESTS.value);
  expect(calls).toEqual(['hold 01', 'release 01']);
  expect(reads.takeAll()).toEqual([read('01', 999)]);
  expect(backPressure.total).toBe(0);
});

/** Three store replicas, with a read queued at the leader. */
function clusterWithRead(): RunningReplicas {
  const cluster = new RunningReplicas(3, DEFAULT, StoreService);
  cluster.settle();
  const request = encodeRequest({ type: 'get', key: 'k' });
  cluster.send('01', 'a0', { type: 'request', seqno: 1, request, isRead: true });
  return cluster;
}

test('a read is answered without a log entry', () => {
  const cluster = clusterWithRead();
  cluster.settle();
  expect(cluster.replies()).toHaveLength(1);
  expect(cluster.hosts[0].executor.operationsComplete).toBe(0);
});

test('a read that no quorum confirms in time becomes an ordinary request', () => {
  const cluster = clusterWithRead();
  cluster.advance(1, [0]);
  cluster.isLost = ({ src, dst }) => src !== dst;
  const { round } = cluster.hosts[0].reads;
  expect(cluster.hosts[0].nextDeadline()).toBeLessThanOrEqual(round?.deadline ?? Number.NaN);
  cluster.advance(DEFAULT.retryPeriod, [0]);
  expect([cluster.replies(), cluster.hosts[0].proposer.proposed.size]).toEqual([[], 1]);
});

test('a confirmation must match the ballot, because round numbers repeat after a restart', () => {
  const cluster = clusterWithRead();
  cluster.advance(1, [0]);
  const { round, rounds } = cluster.hosts[0].reads;
  const confirmedBy = (ballot) => {
    cluster.send('b0', 'a0', { type: 'confirmed', ballot, round: rounds });
    cluster.advance(1, [0]);
    return round.confirmedBy.has(1);
  };
  expect(confirmedBy({ seqno: round.ballot.seqno - 1, proposer: 0 })).toBe(false);
  expect(confirmedBy(round.ballot)).toBe(true);
});
