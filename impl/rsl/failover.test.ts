import { describe, expect, test } from 'vitest';
import { PartitionedReplicas } from '../../harness/dev/testing/rsl/partitionedReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { staleSuspector } from './failover.ts';
import { parse } from './messages.ts';
import { DEFAULT } from './parameters.ts';
import { mayAnnounceChosen } from './proposer.ts';
import { Replica } from './replica.ts';

const viewChanges = (cluster) => cluster.count('changeView') + cluster.count('nominate');
const onlyLinksOf = (hub) => (from, to) => from !== hub && to !== hub;

test('a silent leader is replaced after three quarters of the view timeout, without a request', () => {
  const cluster = new PartitionedReplicas(3);
  cluster.isolate(0);
  cluster.advance(500);
  expect(viewChanges(cluster)).toBe(0);
  cluster.advance(250);
  expect(cluster.hosts[1].leads).toBe(true);
});

test('a longer view timeout also lets a leader be silent for longer', () => {
  const cluster = new PartitionedReplicas(3, { baselineViewTimeout: 4_000 });
  cluster.isolate(0);
  cluster.advance(2_700);
  expect(viewChanges(cluster)).toBe(0);
  cluster.advance(300);
  expect(cluster.hosts[1].leads).toBe(true);
});

describe('the scenarios of the Omni-Paxos paper', () => {
  test.for([1, 2, 3, 4])('quorum loss: only replica %d reaches a majority, and leads', (hub) => {
    const cluster = new PartitionedReplicas(5);
    cluster.isCut = onlyLinksOf(hub);
    expect(cluster.write(hub)).toBeLessThan(1_000);
    expect(cluster.leaders).toEqual([hub]);
  });

  test('constrained election: the only candidate has missed operations', () => {
    const cluster = new PartitionedReplicas(5);
    cluster.write(0);
    cluster.advance(500);
    cluster.isolate(4);
    for (let count = 0; count < 600; count++) cluster.write(0);
    cluster.advance(1_000);
    cluster.isCut = (from, to) => from === 0 || to === 0 || onlyLinksOf(4)(from, to);
    expect(cluster.write(4)).toBeLessThan(1_200);
    expect(cluster.hosts[4].executor.operationsComplete).toBe(602);
    expect(cluster.count('supplyState')).toBe(0);
  });

  test('chained: both ends are answered, and the leader stays', () => {
    const cluster = new PartitionedReplicas(3);
    cluster.write(0);
    cluster.advance(500);
    cluster.cutLink(0, 2);
    cluster.advance(1_000);
    const times = [2, 0, 2, 0, 2].map((contact) => cluster.write(contact));
    expect(Math.max(...times)).toBeLessThan(2 * DEFAULT.heartbeatPeriod);
    cluster.advance(10_000);
    expect([cluster.leaders, viewChanges(cluster)]).toEqual([[0], 0]);
  });
});

test.for([
  ['receives', (_, to) => to === 0],
  ['sends', (from) => from === 0],
])('a leader that %s nothing is replaced', ([, isCut]) => {
  const cluster = new PartitionedReplicas(3);
  cluster.isCut = isCut;
  expect(cluster.write(1)).toBeLessThan(1_000);
});

test('followers that are cut off in turn, and come back, depose no leader', () => {
  const cluster = new PartitionedReplicas(3);
  for (const follower of [1, 2, 1, 2]) {
    for (const cut of [() => cluster.cutLink(0, follower), () => cluster.isolate(follower)]) {
      cut();
      cluster.advance(3_000);
      cluster.heal();
      cluster.advance(100);
    }
  }
  expect(cluster.count('suspectEarly')).toBeGreaterThan(3);
  expect([cluster.leaders, viewChanges(cluster)]).toEqual([[0], 0]);
});

test('a replica that loses its links one by one begins no view with an old suspicion', () => {
  const cluster = new PartitionedReplicas(3);
  cluster.cutLink(0, 2);
  cluster.advance(2_000);
  cluster.isCut = (from, to) => [from, to].includes(0) && from + to > 0;
  cluster.advance(300);
  // The leader has the last replica back, which the isolated one never learns.
  cluster.isolate(1);
  cluster.advance(3_000);
  cluster.heal();
  cluster.advance(1_000);
  expect([cluster.leaders, viewChanges(cluster)]).toEqual([[0], 0]);
});

test('replicas that were all paused suspect no one', () => {
  const cluster = new PartitionedReplicas(3);
  cluster.now += 60_000;
  cluster.step(1, 'deadline');
  cluster.advance(1_000);
  expect(cluster.count('suspectEarly')).toBe(0);
});

test('the epoch grows with each view, and is reset by the first executed operation', () => {
  const cluster = new PartitionedReplicas(3);
  for (const leader of [0, 1]) {
    cluster.isolate(leader);
    cluster.advance(800);
  }
  const epochs = () => [0, 2].map((index) => cluster.hosts[index].election.epochLength);
  expect(Math.min(...epochs())).toBeGreaterThan(DEFAULT.baselineViewTimeout);
  cluster.write(2);
  cluster.advance(DEFAULT.heartbeatPeriod);
  expect(epochs()).toEqual([DEFAULT.baselineViewTimeout, DEFAULT.baselineViewTimeout]);
});

test('a leader that answers heartbeats but executes nothing is still replaced', () => {
  const cluster = new PartitionedReplicas(3);
  cluster.isLost = ({ src, bytes }) =>
    src === 'a0' && ['2a', '2b'].includes(parse(bytes, false).type);
  expect(cluster.write(1)).toBeLessThan(5_000);
  expect(cluster.leaders).toEqual([1]);
});

test('a follower forwards a request that only it has, and replies', () => {
  const cluster = new PartitionedReplicas(3);
  expect(cluster.write(2)).toBeLessThan(900);
  expect([cluster.hosts[2].forwarded.size, viewChanges(cluster)]).toEqual([0, 0]);
});

test('each request that a follower forwards waits as long as the first', () => {
  const cluster = new PartitionedReplicas(3);
  const first = cluster.write(2);
  expect(first).toBeGreaterThanOrEqual(DEFAULT.baselineViewTimeout / 2);
  for (let count = 0; count < 3; count++) {
    const ms = cluster.write(2);
    expect(Math.abs(ms - first)).toBeLessThanOrEqual(2 * DEFAULT.heartbeatPeriod);
  }
});

test('a suspicion is withdrawn only when its sender trusts the current view', () => {
  const [, replica] = new PartitionedReplicas(3).hosts;
  replica.election.addSuspector(2);
  expect(staleSuspector(replica)).toBe(2);
  replica.election.enterView({ seqno: 2, proposer: 0 }, 0);
  replica.election.addSuspector(2);
  expect(staleSuspector(replica)).toBeUndefined();
});

test('the first epoch of a new replica is overdue if nothing is executed in it', () => {
  const { election } = new Replica('a0', ['a0', 'b0'], DEFAULT, CounterService);
  election.endEpoch(false, 1_000);
  expect(election.isOverdue).toBe(true);
});

test('a follower that returns with overdue requests does not suspect a leader that is ahead', () => {
  const cluster = new PartitionedReplicas(3);
  cluster.write(0);
  cluster.isolate(2);
  cluster.send('02', 'c0', { type: 'request', seqno: 1, request: new Uint8Array(8) });
  for (let count = 0; count < 5; count++) cluster.write(0);
  cluster.advance(4_000);
  const follower = cluster.hosts[2];
  expect(follower.election.isOverdue).toBe(true);
  // The leader now needs this follower, which is slow to catch up.
  cluster.cutLink(0, 1);
  const isCut = cluster.isLost;
  cluster.isLost = (packet) =>
    isCut(packet) || (packet.src === 'c0' && parse(packet.bytes, false)?.type !== 'heartbeat');
  cluster.advance(3_000);
  expect(follower.executor.operationsComplete).toBeLessThan(6);
  expect(viewChanges(cluster)).toBe(0);
  // Once it has caught up, a request that stays pending is the leader's fault again.
  cluster.isLost = (packet) =>
    isCut(packet) || parse(packet.bytes, false)?.type === 'passedRequest';
  cluster.advance(8_000);
  expect(follower.executor.operationsComplete).toBeGreaterThanOrEqual(6);
  expect(viewChanges(cluster)).toBeGreaterThan(0);
});

describe('a leader hands over', () => {
  test('to a replica that is up to date, rather than the next', () => {
    const cluster = new PartitionedReplicas(3);
    const [leader] = cluster.hosts;
    leader.acceptor.lastCheckpointed[2] = 3 * DEFAULT.maxLogLength;
    const io = { receive() {}, readClock: () => cluster.now, send() {} };
    expect([leader.scheduling.leave(io), leader.election.view.proposer]).toEqual(['nominate', 2]);
  });

  test('to the first replica that it reaches, when it stops', () => {
    const cluster = new PartitionedReplicas(5);
    cluster.isolate(1);
    cluster.advance(1_000);
    const io = { receive() {}, readClock: () => cluster.now, send() {} };
    expect(cluster.hosts[0].scheduling.leave(io)).toBe('nominate');
    cluster.settle();
    expect(cluster.leaders).toEqual([2]);
  });

  test('to the replica that an administrator names', () => {
    const cluster = new PartitionedReplicas(3);
    expect(cluster.hosts[0].administration.transferLeadership('c0')).toBeUndefined();
    cluster.settle();
    expect(cluster.leaders).toEqual([2]);
  });

  test('to no replica that could not lead', () => {
    const cluster = new PartitionedReplicas(5);
    cluster.isCut = (from, to) =>
      [from, to].includes(1) || ([from, to].includes(2) && ![from, to].includes(0));
    cluster.advance(1_000);
    const [leader, follower] = cluster.hosts;
    expect(
      ['a0', 'b0', 'c0', 'ff'].map((id) => leader.administration.transferLeadership(id)),
    ).toEqual([
      'that server leads already',
      'the leader does not reach that server',
      'that server does not reach a majority',
      'that server does not vote',
    ]);
    expect(follower.administration.transferLeadership('d0')).toBe('this server does not lead');
  });
});

describe('readiness', () => {
  const reasons = (cluster) => cluster.hosts.map((replica) => replica.status.notReadyReason());

  test('holds wherever a route to a working leader exists', () => {
    const cluster = new PartitionedReplicas(3);
    cluster.cutLink(0, 2);
    cluster.advance(1_000);
    expect(reasons(cluster)).toEqual([undefined, undefined, undefined]);
    expect(cluster.hosts.map(({ status }) => status.unreachable)).toEqual([['c0'], [], ['a0']]);
  });

  test('ends without a majority, and the time since the last progress grows', () => {
    const cluster = new PartitionedReplicas(3);
    expect(cluster.hosts[0].status.gauges().sinceProgressSeconds).toBe(0);
    cluster.isCut = () => true;
    cluster.advance(5_000);
    expect(reasons(cluster)).toEqual([
      'No leader is elected yet',
      'This server reaches no leader',
      'This server reaches no leader',
    ]);
    expect(cluster.hosts[0].status.gauges().sinceProgressSeconds).toBeGreaterThan(4);
  });
});

test('a leader announces nothing as chosen once it has executed a decision of a higher ballot', () => {
  const cluster = new PartitionedReplicas(3);
  cluster.write(0);
  const [leader] = cluster.hosts;
  leader.proposer.toldChosen = 0;
  expect(mayAnnounceChosen(leader)).toBe(true);
  leader.executor.maxBallotReflected = { seqno: 9, proposer: 1 };
  expect(mayAnnounceChosen(leader)).toBe(false);
});

/** The second replica, whose turn is next, has missed a few operations. */
function withLaggingSuccessor() {
  const cluster = new PartitionedReplicas(3);
  cluster.write(0);
  cluster.advance(500);
  cluster.isolate(1);
  for (let count = 0; count < 3; count++) cluster.write(0);
  cluster.advance(1_000);
  const { isLost } = cluster;
  // It exchanges heartbeats again, but what it lacks is slow to arrive.
  cluster.isLost = (packet) =>
    isLost(packet)
    || (packet.dst === cluster.ids[1] && parse(packet.bytes, false).type !== 'heartbeat');
  cluster.heal();
  cluster.advance(500);
  return cluster;
}

test('a replica that lacks a few operations is not ready, and gets no leadership on request', () => {
  const cluster = withLaggingSuccessor();
  expect(cluster.hosts.map((host) => host.status.notReadyReason())).toEqual([
    undefined,
    'This server is catching up: it is at operation 1 of 4',
    undefined,
  ]);
  expect(cluster.hosts[0].administration.transferLeadership(cluster.ids[1])).toBe(
    'that server has not caught up',
  );
});

test('the successor of a failed leader is the replica that has executed most', () => {
  const cluster = withLaggingSuccessor();
  cluster.isolate(0);
  cluster.advance(1_000);
  expect(cluster.hosts.slice(1).map(({ traffic }) => traffic.leader)).toEqual([
    cluster.ids[2],
    cluster.ids[2],
  ]);
});

test.for([
  ['keeps its suspicion if it still executes', true, undefined],
  ['withdraws its suspicion if it is stalled', false, 1],
])('a lagging follower with overdue requests %s', ([, hasProgressed, stale]) => {
  const follower = new PartitionedReplicas(3).hosts[1];
  follower.acceptor.recordCheckpoint(0, 5);
  follower.election.addSuspector(1);
  Object.assign(follower.election, { isOverdue: true, hasProgressed });
  expect(staleSuspector(follower)).toBe(stale);
});

test('leadership is not transferred to an unknown server', () => {
  const cluster = new PartitionedReplicas(3);
  const obstacle = cluster.hosts[0].administration.transferLeadership('ff');
  expect(obstacle).toBe('that server does not vote');
  cluster.settle();
  expect(cluster.leaders).toEqual([0]);
});
