import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { EMPTY_BATCH } from './batch.ts';
import { IDLE_HEARTBEAT_PERIODS } from './links.ts';
import { type Message, marshal } from './messages.ts';
import { COMPATIBLE, DEFAULT, type Parameters } from './parameters.ts';
import { Replica } from './replica.ts';

const increment = (seqno: number): Message => ({
  type: 'request',
  seqno,
  request: new Uint8Array(8),
});

test('a replica that has nothing to do sleeps', () => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  cluster.settle();
  cluster.advance(1_000);
  // One second has five rounds of heartbeats, and one epoch.
  const steps = cluster.steps.length;
  cluster.advance(1_000);
  expect(cluster.steps.length - steps).toBeLessThan(3 * 25);
  expect(cluster.count('idle')).toBe(0);
  for (const replica of cluster.hosts) {
    expect(replica.nextDeadline()).toBeGreaterThan(cluster.now);
    const idleInterval = IDLE_HEARTBEAT_PERIODS * DEFAULT.heartbeatPeriod;
    expect(replica.nextDeadline()).toBeLessThanOrEqual(cluster.now + idleInterval);
  }
});

test('drops and counts malformed packets, and protocol messages from non-members', () => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  const deliver = (src: string, bytes: Uint8Array): string => {
    cluster.send(src, 'a0', bytes);
    return cluster.step(0);
  };
  const prepare = marshal({ type: '1a', ballot: { seqno: 9, proposer: 0 } });
  const reply = marshal({ type: 'reply', seqno: 1, reply: new Uint8Array(0) });
  expect(deliver('01', prepare)).toBe('ignore');
  expect(cluster.hosts[0].counters).toMatchObject({ malformed: 0, uncalledFor: 1 });
  expect(deliver('01', new Uint8Array(8))).toBe('ignore');
  expect(deliver('b0', new Uint8Array(3))).toBe('ignore');
  expect(deliver('b0', reply)).toBe('ignore');
  expect(cluster.hosts[0].counters).toMatchObject({ malformed: 2, uncalledFor: 1 });
  expect(deliver('b0', prepare)).toBe('promise');
});

test('the window advances without waiting for heartbeats, except in compatible mode', () => {
  const perSecond = (parameters: Parameters): number => {
    const cluster = new RunningReplicas(3, { ...parameters, maxLogLength: 4 }, CounterService);
    cluster.advance(100);
    for (let seqno = 1; cluster.now < 1_100; seqno++) {
      cluster.send('01', 'a0', increment(seqno));
      const before = cluster.now;
      do cluster.advance(1);
      while (cluster.replies().length === 0 && cluster.now < before + 200);
    }
    return cluster.hosts[0].executor.operationsComplete;
  };
  expect(perSecond(DEFAULT)).toBe(1_000);
  expect(perSecond(COMPATIBLE)).toBeLessThan(90);
});

test('a replica keeps its votes until it has caught up with the quorum', () => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  const deliver = (src: string, msg: Message): string => {
    cluster.isLost = ({ dst }) => dst !== 'b0';
    cluster.send(src, 'b0', msg);
    cluster.isLost = () => true;
    return cluster.step(1);
  };
  const ballot = { seqno: 1, proposer: 0 };
  const checkpoint: Message = { type: 'heartbeat', view: ballot, suspicious: false, checkpoint: 1 };
  expect(deliver('a0', { type: '2a', ballot, operation: 0, batch: EMPTY_BATCH, chosen: 0 })).toBe(
    'vote',
  );
  for (const src of ['a0', 'c0']) expect(deliver(src, checkpoint)).toBe('onHeartbeat');
  expect(cluster.step(1)).not.toBe('truncateLog');
  expect(cluster.hosts[1].acceptor.votes.size).toBe(1);
  expect(deliver('a0', { type: 'chosen', ballot, operation: 1 })).toBe('onChosen');
  expect([cluster.step(1), cluster.step(1), cluster.step(1)]).toEqual([
    'decide',
    'execute',
    'truncateLog',
  ]);
});

test('the constructor rejects an unknown or duplicate endpoint', () => {
  const make = (me: string, replicas: readonly string[]) => () =>
    new Replica(me, replicas, DEFAULT, CounterService);
  expect(make('d0', ['a0', 'b0'])).toThrow('d0 is not a replica');
  expect(make('a0', ['a0', 'a0'])).toThrow(RangeError);
});

test('a summary round-trips through JSON', () => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  cluster.send('01', 'a0', increment(0));
  cluster.advance(50);
  const summary = cluster.hosts[0].snapshot();
  expect(JSON.parse(JSON.stringify(summary))).toEqual(summary);
  expect(summary).toMatchObject({
    phase: 2,
    view: [1, 0],
    complete: 1,
    replies: 1,
    decided: false,
  });
});

test('only a request to the leader goes on to the other members', () => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  cluster.settle();
  const bytes = marshal({ type: 'request', seqno: 1, request: new Uint8Array(8) });
  const destinations = cluster.hosts.map((replica) =>
    replica.traffic.destinations({ src: '01', bytes }),
  );
  expect(destinations).toEqual([['b0', 'c0'], [], []]);
  expect(cluster.hosts[0].traffic.destinations({ src: '01', bytes: Uint8Array.of(9) })).toEqual([]);
});

test('neither a retry nor a read goes on to the other members', () => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  cluster.settle();
  cluster.send('01', 'a0', increment(1));
  cluster.advance(100);
  const countFor = (msg: Message) =>
    cluster.hosts[0].traffic.destinations({ src: '01', bytes: marshal(msg) }).length;
  expect([increment(1), { ...increment(2), isRead: true }, increment(2)].map(countFor)).toEqual([
    0, 0, 2,
  ]);
});

test('in compatible mode, a replica sends only heartbeats that the original can parse', () => {
  const cluster = new RunningReplicas(3, COMPATIBLE, CounterService);
  cluster.settle();
  expect(cluster.count('onHeartbeat')).toBeGreaterThan(0);
  expect(cluster.hosts.map(({ counters }) => counters.malformed)).toEqual([0, 0, 0]);
});

test('in compatible mode, the status has nothing that needs a failure detector', () => {
  const { status } = new Replica('a0', ['a0', 'b0', 'c0'], COMPATIBLE, CounterService);
  expect(status.notReadyReason).toBeUndefined();
  expect(status.gauges()).not.toHaveProperty('sinceProgressSeconds');
});
