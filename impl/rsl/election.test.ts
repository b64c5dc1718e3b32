import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/testing/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { NO_FLOW_CONTROL } from '../framework/io.ts';
import { batchOf } from './batch.ts';
import { epochTime } from './election.ts';
import type { Message } from './messages.ts';
import { COMPATIBLE, DEFAULT, type Parameters } from './parameters.ts';

const request = (seqno: number): Message => ({
  type: 'request',
  seqno,
  request: new Uint8Array(8),
});

const views = (cluster: RunningReplicas): string[] =>
  cluster.hosts.map(({ election: { view } }) => `${view.seqno}.${view.proposer}`);

test('a leader that leaves hands over at once', () => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  cluster.settle();
  const io = { receive: () => undefined, readClock: () => cluster.now, send: () => {} };
  expect(cluster.hosts.map((replica) => replica.leave(io))).toEqual(['handOver', 'idle', 'idle']);
  cluster.settle();
  expect(views(cluster)).toEqual(['1.1', '1.1', '1.1']);
  expect(cluster.hosts[1].proposer.phase).toBe(2);
});

test('an original never hands over, nor suspects a leader before an epoch ends', () => {
  const flow = { ...NO_FLOW_CONTROL, isGone: () => true };
  const cluster = new RunningReplicas(3, COMPATIBLE, CounterService, () => ({ flow }));
  cluster.settle();
  const io = { receive: () => undefined, readClock: () => cluster.now, send: () => {} };
  expect(cluster.hosts[0].leave(io)).toBe('idle');
  expect(cluster.count('suspectEarly')).toBe(0);
});

test('a leader whose process has ended is replaced at once', () => {
  let gone = '';
  const flow = { ...NO_FLOW_CONTROL, isGone: (server: string) => server === gone };
  const cluster = new RunningReplicas(3, DEFAULT, CounterService, () => ({ flow }));
  cluster.settle();
  gone = 'a0';
  cluster.settle([1, 2]);
  expect(views(cluster)).toEqual(['1.0', '1.1', '1.1']);
  expect(cluster.hosts[1].proposer.phase).toBe(2);
});

test('a leader who does well is not suspected, however long', () => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  for (let seqno = 1; seqno <= 50; seqno++) {
    cluster.send('01', 'a0', request(seqno));
    cluster.pass(100);
  }
  expect(views(cluster)).toEqual(['1.0', '1.0', '1.0']);
  expect(cluster.count('suspect')).toBe(0);
});

test('an epoch goes on while a new leader may have a long log to propose again', () => {
  const batch = batchOf([{ client: '01', seqno: 1, request: new Uint8Array(20_000_000) }]);
  const endsLater = (parameters: Parameters): number => {
    const cluster = new RunningReplicas(3, parameters, CounterService);
    cluster.settle();
    const replica = cluster.hosts[1];
    replica.acceptor.record(0, { seqno: 1, proposer: 0 }, batch);
    return epochTime(replica) - replica.election.epochEnd;
  };
  expect(endsLater(DEFAULT)).toBe(2_000);
  expect(endsLater(COMPATIBLE)).toBe(0);
});

test('epochs are twice as long in each new view, and short again when all is well', () => {
  const parameters: Parameters = { ...DEFAULT, baselineViewTimeout: 100 };
  const cluster = new RunningReplicas(3, parameters, CounterService);
  cluster.isLost = ({ bytes }) => bytes[7] !== 5 && bytes[7] !== 0; // Heartbeats alone get through.
  for (const id of ['a0', 'b0', 'c0']) cluster.send('01', id, request(1));
  cluster.pass(2_000);
  const lengths = cluster.hosts.map(({ election }) => election.epochLength);
  const view = cluster.hosts[0].election.view;
  const passed = 3 * (view.seqno - 1) + view.proposer;
  expect(passed).toBeGreaterThan(1);
  expect(lengths).toEqual([100 * 2 ** passed, 100 * 2 ** passed, 100 * 2 ** passed]);
  cluster.isLost = () => false;
  cluster.pass(10_000);
  expect(cluster.hosts.map(({ election }) => election.epochLength)).toEqual([100, 100, 100]);
});

test.each([
  ['the leader serves', [0, 1, 2], 2],
  ['the leader is gone', [1, 2], 9],
])(
  'a client that reaches one replica that does not lead is answered where %s',
  (_, live, epochs) => {
    const cluster = new RunningReplicas(3, DEFAULT, CounterService);
    cluster.settle();
    cluster.isLost = ({ src, dst }) => [src, dst].some((id) => id === 'a0' && !live.includes(0));
    cluster.send('01', 'c0', request(1));
    cluster.pass(epochs * DEFAULT.baselineViewTimeout + 10, live);
    cluster.send('01', 'c0', request(1));
    cluster.settle();
    expect(cluster.replies().some(({ src }) => src === 'c0')).toBe(true);
  },
);
