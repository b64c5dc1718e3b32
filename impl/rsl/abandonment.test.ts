import { expect, test } from 'vitest';
import { PartitionedReplicas } from '../../harness/testing/rsl/partitionedReplicas.ts';

/** The third replica is cut off, and has three requests of one client. */
function cutOff() {
  const cluster = new PartitionedReplicas(3);
  const send = (seqno, replica = 2) => {
    cluster.send('02', cluster.ids[replica], {
      type: 'request',
      seqno,
      request: new Uint8Array(8),
    });
    cluster.settle();
  };
  cluster.isolate(2);
  cluster.advance(1_000);
  for (const seqno of [1, 2, 3]) send(seqno);
  const answeredAfterHealing = () => {
    cluster.advance(40_000);
    cluster.heal();
    cluster.advance(5_000);
    return [...new Set(cluster.replies().map(({ msg }) => msg.seqno))];
  };
  return { cluster, send, answeredAfterHealing, follower: cluster.hosts[2] };
}

test('a follower forwards the requests for which a client still waits, however late', () => {
  expect(cutOff().answeredAfterHealing()).toEqual([1, 2, 3]);
});

test('it drops those that the client has abandoned', () => {
  const { follower, answeredAfterHealing } = cutOff();
  follower.abandon('02', 3);
  expect(answeredAfterHealing()).toEqual([3]);
});

test('it drops those of a silent client, and keeps nothing of them', () => {
  const { cluster, follower, answeredAfterHealing } = cutOff();
  cluster.advance(3_000);
  cluster.isListening = () => false;
  expect(answeredAfterHealing()).toEqual([]);
  expect([follower.backlogBytes, follower.forwarded.size]).toEqual([0, 0]);
});

test('a leader keeps abandoned requests until it steps down, except those that the client sends again', () => {
  const cluster = new PartitionedReplicas(3);
  const [leader] = cluster.hosts;
  const send = (seqno) => {
    cluster.send('02', cluster.ids[0], { type: 'request', seqno, request: new Uint8Array(8) });
    cluster.settle();
  };
  cluster.isolate(0);
  for (const seqno of [1, 2, 3]) send(seqno);
  leader.abandon('02', Infinity);
  send(3);
  cluster.advance(2_000);
  expect(cluster.count('dropRequests')).toBe(0);
  cluster.heal();
  cluster.advance(5_000);
  expect([...new Set(cluster.replies().map(({ msg }) => msg.seqno))]).toEqual([3]);
});
