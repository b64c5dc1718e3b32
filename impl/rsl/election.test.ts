import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { NO_FLOW_CONTROL } from '../framework/io.ts';
import { batchOf } from './batch.ts';
import { epochDeadline } from './election.ts';
import { type Message, parse } from './messages.ts';
import { COMPATIBLE, DEFAULT, type Parameters } from './parameters.ts';

const request = (seqno: number): Message => ({
  type: 'request',
  seqno,
  request: new Uint8Array(8),
});

const views = (cluster: RunningReplicas): string[] =>
  cluster.hosts.map(({ election: { view } }) => `${view.seqno}.${view.proposer}`);

test('a leader that shuts down hands over immediately', () => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  cluster.settle();
  const io = { receive: () => undefined, readClock: () => cluster.now, send: () => {} };
  expect(cluster.hosts.map((replica) => replica.scheduling.leave(io))).toEqual([
    'handOver',
    'idle',
    'idle',
  ]);
  cluster.settle();
  expect(views(cluster)).toEqual(['1.1', '1.1', '1.1']);
  expect(cluster.hosts[1].proposer.phase).toBe(2);
});

test('compatible mode neither hands over nor suspects a leader early', () => {
  const flow = { ...NO_FLOW_CONTROL, isGone: () => true };
  const cluster = new RunningReplicas(3, COMPATIBLE, CounterService, () => ({ flow }));
  cluster.settle();
  const io = { receive: () => undefined, readClock: () => cluster.now, send: () => {} };
  expect(cluster.hosts[0].scheduling.leave(io)).toBe('idle');
  expect(cluster.count('suspectEarly')).toBe(0);
});

test('a leader whose process has exited is replaced immediately', () => {
  let exited = '';
  const flow = { ...NO_FLOW_CONTROL, isGone: (server: string) => server === exited };
  const cluster = new RunningReplicas(3, DEFAULT, CounterService, () => ({ flow }));
  cluster.settle();
  exited = 'a0';
  cluster.settle([1, 2]);
  expect(views(cluster)).toEqual(['1.0', '1.1', '1.1']);
  expect(cluster.hosts[1].proposer.phase).toBe(2);
});

test('a leader that makes progress is never suspected', () => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  for (let seqno = 1; seqno <= 50; seqno++) {
    cluster.send('01', 'a0', request(seqno));
    cluster.advance(100);
  }
  expect(views(cluster)).toEqual(['1.0', '1.0', '1.0']);
  expect(cluster.count('suspect')).toBe(0);
});

test('an epoch is extended by the time needed to re-propose a long log', () => {
  const batch = batchOf([{ client: '01', seqno: 1, request: new Uint8Array(20_000_000) }]);
  const extensionMs = (parameters: Parameters): number => {
    const cluster = new RunningReplicas(3, parameters, CounterService);
    cluster.settle();
    const replica = cluster.hosts[1];
    replica.acceptor.recordVote(0, { seqno: 1, proposer: 0 }, batch);
    return epochDeadline(replica) - replica.election.epochEnd;
  };
  expect(extensionMs(DEFAULT)).toBe(2_000);
  expect(extensionMs(COMPATIBLE)).toBe(0);
});

test('the epoch length doubles with each view, and resets after progress', () => {
  const parameters: Parameters = { ...DEFAULT, baselineViewTimeout: 100 };
  const cluster = new RunningReplicas(3, parameters, CounterService);
  cluster.isLost = ({ bytes }) => !/^(?:heartbeat|request)$/.test(`${parse(bytes, false)?.type}`);
  for (const id of ['a0', 'b0', 'c0']) cluster.send('01', id, request(1));
  cluster.advance(2_000);
  const lengths = cluster.hosts.map(({ election }) => election.epochLength);
  const view = cluster.hosts[0].election.view;
  const viewChanges = 3 * (view.seqno - 1) + view.proposer;
  expect(viewChanges).toBeGreaterThan(1);
  expect(lengths).toEqual([100 * 2 ** viewChanges, 100 * 2 ** viewChanges, 100 * 2 ** viewChanges]);
  cluster.isLost = () => false;
  cluster.advance(10_000);
  expect(cluster.hosts.map(({ election }) => election.epochLength)).toEqual([100, 100, 100]);
});

test.each([
  ['the leader is up', [0, 1, 2], 2],
  ['the leader is down', [1, 2], 9],
])('a client that reaches only one follower is answered when %s', (_, live, epochs) => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  cluster.settle();
  cluster.isLost = ({ src, dst }) => [src, dst].some((id) => id === 'a0' && !live.includes(0));
  cluster.send('01', 'c0', request(1));
  cluster.advance(epochs * DEFAULT.baselineViewTimeout + 10, live);
  cluster.send('01', 'c0', request(1));
  cluster.settle();
  expect(cluster.replies().some(({ src }) => src === 'c0')).toBe(true);
});
