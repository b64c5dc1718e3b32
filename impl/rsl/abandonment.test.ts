import { expect, test } from 'vitest';
import { PartitionedReplicas } from '../../harness/dev/testing/rsl/partitionedReplicas.ts';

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
  follower.traffic.abandon('02', 3);
  expect(answeredAfterHealing()).toEqual([3]);
});

test('it drops those of a silent client, and keeps nothing of them', () => {
  const { cluster, follower, answeredAfterHealing } = cutOff();
  cluster.advance(3_000);
  cluster.isListening = () => false;
  expect(answeredAfterHealing()).toEqual([]);
  expect([follower.traffic.backlogBytes, follower.forwarded.size]).toEqual([0, 0]);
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
  leader.traffic.abandon('02', Infinity);
  send(3);
  cluster.advance(2_000);
  expect(cluster.count('dropRequests')).toBe(0);
  cluster.heal();
  cluster.advance(5_000);
  expect([...new Set(cluster.replies().map(({ msg }) => msg.seqno))]).toEqual([3]);
});

/** The first request is in flight, and the others are queued behind it when `giveUp` is called. */
function answeredByLeader(giveUp) {
  const cluster = new PartitionedReplicas(3);
  const send = (client, seqno) => {
    cluster.send(client, cluster.ids[0], { type: 'request', seqno, request: new Uint8Array(8) });
    cluster.settle([0]);
  };
  for (const seqno of [1, 2, 3, 4]) for (const client of ['02', '03']) send(client, seqno);
  giveUp(cluster.hosts[0]);
  cluster.advance(500);
  return cluster
    .replies()
    .map(({ client, msg }) => `${client}#${msg.seqno}`)
    .filter((each) => !each.endsWith('#1'));
}

test('a leader drops the queued requests that their client has given up', () => {
  expect(answeredByLeader((leader) => leader.traffic.abandon('02', 4))).toEqual([
    '03#2',
    '03#3',
    '02#4',
    '03#4',
  ]);
});

test('it keeps those of a client that has only closed its connection', () => {
  const answered = answeredByLeader((leader) => {
    leader.traffic.abandon('02', Infinity);
    leader.traffic.abandon('03', 5);
  });
  expect(answered).toEqual(['02#2', '02#3', '02#4']);
});

test('it keeps a last request that follows a cancelled one', () => {
  const answered = answeredByLeader((leader) => {
    for (const client of ['02', '03'])
      for (const below of [4, Infinity]) leader.traffic.abandon(client, below);
  });
  expect(answered).toEqual(['02#4', '03#4']);
});

test('with a backlog it drops those too', () => {
  const answered = answeredByLeader((leader) => {
    leader.traffic.abandon('02', Infinity);
    leader.election.waiting.startEpoch();
    leader.election.waiting.startEpoch();
  });
  expect(answered).toEqual(['03#2', '03#3', '03#4']);
});

test('a dropped request is queued again if its client still sends it', () => {
  const cluster = new PartitionedReplicas(3);
  const send = (seqno) =>
    cluster.send('02', cluster.ids[0], { type: 'request', seqno, request: new Uint8Array(8) });
  for (const seqno of [1, 2]) {
    send(seqno);
    cluster.settle([0]);
  }
  cluster.hosts[0].traffic.abandon('02', 3);
  cluster.advance(500);
  expect(cluster.replies().map(({ msg }) => msg.seqno)).toEqual([1]);
  send(2);
  cluster.advance(100);
  expect(cluster.replies().map(({ msg }) => msg.seqno)).toEqual([2]);
});
