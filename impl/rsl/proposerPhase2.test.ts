import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { batchOf } from './batch.ts';
import { type Message, parse } from './messages.ts';
import { COMPATIBLE, DEFAULT, type Parameters } from './parameters.ts';
import { MAX_LOG_BYTES } from './proposer.ts';

const request = (seqno: number, bytes = 8): Message => ({
  type: 'request',
  seqno,
  request: new Uint8Array(bytes),
});

/** Three replicas of which the first leads. */
function clusterWithLeader(parameters: Parameters = DEFAULT) {
  const cluster = new RunningReplicas(3, parameters, CounterService);
  cluster.settle();
  return { cluster, leader: cluster.hosts[0] };
}

/** Lets the leader receive this many packets, and returns its next action. */
function actionAfterReceiving(cluster: RunningReplicas, packets: number): string {
  for (let packet = 0; packet < packets; packet++) cluster.step(0);
  return cluster.step(0);
}

/** Records the requests of each batch that is proposed from now on. */
function watchBatches(cluster: RunningReplicas): string[][] {
  const batches: string[][] = [];
  cluster.isLost = ({ dst, bytes }) => {
    const msg = dst === 'b0' ? parse(bytes, false) : undefined;
    if (msg?.type !== '2a') return false;
    batches.push(msg.batch.requests.map(({ client, seqno }) => `${client}#${seqno}`));
    return false;
  };
  return batches;
}

test('a single request is proposed immediately, or after a delay in compatible mode', () => {
  const { cluster } = clusterWithLeader();
  cluster.send('01', 'a0', request(1));
  cluster.settle();
  expect(cluster.replies().length).toBe(1);

  const original = clusterWithLeader(COMPATIBLE).cluster;
  original.advance(200);
  original.send('01', 'a0', request(1));
  original.settle();
  original.advance(COMPATIBLE.maxBatchDelay - 1);
  expect(original.replies().length).toBe(0);
  original.advance(1);
  expect(original.replies().length).toBe(3);
});

test('a batch is proposed once it has as many requests as are in flight', () => {
  const { cluster, leader } = clusterWithLeader();
  const sizes: number[] = [];
  for (let client = 10; client < 20; client++) {
    cluster.send(`${client}`, 'a0', request(1));
    cluster.settle([0]);
    sizes.push(leader.proposer.proposed.size);
  }
  expect(sizes).toEqual([1, 2, 2, 3, 3, 3, 3, 4, 4, 4]);
});

test('the requests of one client are never in flight in two operations', () => {
  const { cluster, leader } = clusterWithLeader({ ...DEFAULT, maxBatchSize: 4 });
  const batches = watchBatches(cluster);
  for (let seqno = 1; seqno <= 10; seqno++) cluster.send('01', 'a0', request(seqno));
  expect(actionAfterReceiving(cluster, 10)).toBe('proposeBatch');
  let maxInFlight = 0;
  for (let steps = 0; steps < 2_000; steps++) {
    const inFlight = new Set(leader.proposer.proposed.values());
    maxInFlight = Math.max(maxInFlight, inFlight.size);
    cluster.step(steps % 3);
    if (steps % 30 === 29) cluster.now++;
  }
  expect(maxInFlight).toBe(1);
  expect(batches).toEqual([
    ['01#1', '01#2', '01#3', '01#4'],
    ['01#5', '01#6', '01#7', '01#8'],
    ['01#9', '01#10'],
  ]);
  expect(cluster.replies().map(({ msg }) => msg)).toMatchObject(
    Array.from({ length: 10 }, (_, index) => ({ seqno: index + 1 })),
  );
});

test('a leader sleeps while its next batch is blocked', () => {
  const { cluster, leader } = clusterWithLeader({ ...DEFAULT, maxBatchSize: 1 });
  cluster.isLost = ({ src }) => src !== '01';
  cluster.send('01', 'a0', request(1));
  cluster.send('01', 'a0', request(2));
  cluster.settle([0]);
  expect(leader.proposer.requestQueue.length).toBe(1);
  expect(leader.nextDeadline()).toBeGreaterThan(cluster.now);
});

test('nothing is proposed while the log exceeds its size limit', () => {
  const { cluster, leader } = clusterWithLeader();
  const half = MAX_LOG_BYTES.value / 2;
  cluster.send('01', 'a0', request(1, half));
  cluster.settle();
  cluster.send('02', 'a0', request(1, half));
  cluster.settle();
  expect(cluster.replies().length).toBe(2);
  cluster.send('03', 'a0', request(1));
  cluster.settle();
  expect(leader.acceptor.voteBytes).toBeGreaterThan(MAX_LOG_BYTES.value);
  expect([cluster.replies().length, leader.proposer.requestQueue.length]).toEqual([0, 1]);
  // With the next heartbeats the log is truncated.
  cluster.advance(DEFAULT.heartbeatPeriod + 1);
  expect(leader.acceptor.voteBytes).toBeLessThan(MAX_LOG_BYTES.value);
  expect(cluster.replies().length).toBe(1);
});

test('a new leader proposes although its log is full of votes that no promise reports', () => {
  const { cluster } = clusterWithLeader();
  const batch = batchOf([
    { client: '01', seqno: 1, request: new Uint8Array(MAX_LOG_BYTES.value / 2) },
  ]);
  const ballot = { seqno: 1, proposer: 0 };
  for (const operation of [0, 1])
    cluster.send('a0', 'b0', { type: '2a', ballot, operation, batch, chosen: 0 });
  cluster.settle();
  cluster.isLost = ({ src, bytes }) => src === 'b0' && parse(bytes, false)?.type === '1b';
  const view = { seqno: 1, proposer: 1 };
  cluster.send('a0', 'b0', { type: 'heartbeat', view, suspicious: false, checkpoint: 0 });
  cluster.settle();
  const { proposer, acceptor } = cluster.hosts[1];
  expect([proposer.phase, proposer.nextOperation]).toEqual([2, 0]);
  expect(acceptor.voteBytes).toBeGreaterThan(MAX_LOG_BYTES.value);
  cluster.send('02', 'b0', request(1));
  cluster.advance(3 * DEFAULT.heartbeatPeriod);
  expect(cluster.replies().map(({ client }) => client)).toEqual(['02']);
});
