import { expect, test } from 'vitest';
import type { InFlightPacket } from '../../harness/dev/testing/hosts/hostsInMemory.ts';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { FIRST_TRACKED_SEQNO } from '../../spec/replication/seqnos.ts';
import { CounterService } from '../apps/counter.ts';
import { KeyValueService } from '../apps/keyValue.ts';
import { joinChunks } from '../framework/chunkedTransfer.ts';
import type { ChunkedMessage, Io, ReceivedPacket } from '../framework/io.ts';
import { encodeLocalRecord } from './journal.ts';
import { type Message, marshal, parse } from './messages.ts';
import { COMPATIBLE, DEFAULT } from './parameters.ts';
import { isSupply } from './stateTransfer.ts';

const LIMITS = { keys: 100, keyLength: 100, valueLength: 100, reply: 1000 };

/** The request that sets a key of the store. */
const setRequest = (key: string, value: string): Uint8Array => {
  const field = (text: string) => [0, 0, 0, text.length, ...Buffer.from(text)];
  return Uint8Array.from([0, 0, 0, 2, ...field(key), ...field(value)]);
};

const request = (seqno: number): Message => ({
  type: 'request',
  seqno,
  request: new Uint8Array(8),
});

const supply = (app: Uint8Array, replyCache: 'with' | 'without'): Message => ({
  type: 'appStateSupply',
  ballot: { seqno: 1, proposer: 0 },
  operation: 5,
  app,
  replyCache:
    replyCache === 'with' ? [['01', { seqno: 3, reply: Uint8Array.of(1, 2) }]] : undefined,
});

const FIVE = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 5);

test.each([
  ['a malformed snapshot', DEFAULT, 'b0', supply(Uint8Array.of(1), 'with'), 1],
  ['a snapshot without a reply cache', DEFAULT, 'b0', supply(FIVE, 'without'), 0],
  ['a snapshot with a reply cache in compatible mode', COMPATIBLE, 'b0', supply(FIVE, 'with'), 1],
  ['a snapshot from a non-member', DEFAULT, '01', supply(FIVE, 'with'), 0],
])('%s is ignored', (_, parameters, src, msg, malformed) => {
  const cluster = new RunningReplicas(3, parameters, CounterService);
  cluster.send(src, 'a0', msg);
  expect(cluster.step(0)).toBe('ignore');
  expect(cluster.hosts[0].executor.operationsComplete).toBe(0);
  expect(cluster.hosts[0].counters.malformed).toBe(malformed);
});

test('in compatible mode, a replica adopts a state but keeps its own reply cache', () => {
  const cluster = new RunningReplicas(3, COMPATIBLE, CounterService);
  cluster.send('b0', 'a0', supply(FIVE, 'without'));
  expect(cluster.step(0)).toBe('adoptState');
  const { executor } = cluster.hosts[0];
  expect([executor.operationsComplete, executor.replyCache.size]).toEqual([5, 0]);
});

test.each([
  ['above the message limit', {}, 'it takes more than the 80 bytes that can be sent'],
  [
    'above the maximum array length',
    {
      serialize: () => {
        throw new RangeError('Invalid array length');
      },
    },
    'Invalid array length',
  ],
])('a snapshot %s is not sent, and the replica keeps serving', (_, overrides, expectedReason) => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService, () => ({ longestMessage: 80 }));
  cluster.settle();
  cluster.send('01', 'a0', request(1));
  cluster.settle();
  const reasons: string[] = [];
  const replica = cluster.hosts[0];
  const { executor } = replica;
  Object.assign(replica.observer, { stateTooLarge: (reason: string) => reasons.push(reason) });
  Object.assign(executor.app, overrides);
  const stateRequest = { type: 'appStateRequest', ballot: executor.maxBallotReflected } as const;
  cluster.isLost = ({ bytes }) => bytes[7] === 11 && expect.unreachable('it has sent a part');
  for (const src of ['b0', 'c0']) cluster.send(src, 'a0', { ...stateRequest, operation: 1 });
  cluster.settle();
  expect(cluster.count('supplyState', 0)).toBe(2);
  expect(reasons).toEqual([expectedReason, expectedReason]);
  cluster.replies();
  Reflect.deleteProperty(executor.app, 'serialize');
  cluster.send('01', 'a0', request(2));
  cluster.settle();
  expect(cluster.replies()).toHaveLength(1);
});

test('a snapshot is unaffected by writes made while it is being encoded', () => {
  const services = KeyValueService.within(LIMITS, 1);
  const cluster = new RunningReplicas(3, DEFAULT, services);
  cluster.settle();
  const set = (seqno: number, key: string) => {
    cluster.send('01', 'a0', { type: 'request', seqno, request: setRequest(key, `${seqno}`) });
    cluster.settle();
  };
  for (const [index, key] of ['a', 'b', 'c'].entries()) set(index + 1, key);
  const { executor } = cluster.hosts[0];
  const snapshots: ChunkedMessage[] = [];
  const stateRequest = marshal({
    type: 'appStateRequest',
    ballot: executor.maxBallotReflected,
    operation: 1,
  });
  const io: Io = {
    receive: () => ({ src: 'b0', bytes: stateRequest }),
    readClock: () => 0,
    send: () => expect.unreachable(),
    sendChunked: (_, begin) => snapshots.push(begin(), begin()),
  };
  expect(cluster.hosts[0].step(io, 'packet')).toBe('supplyState');
  const [now, later] = snapshots as [ChunkedMessage, ChunkedMessage];
  const expected = joinChunks(now) as Uint8Array;
  for (const [index, key] of ['a', 'd', 'b'].entries()) set(index + 4, key);
  expect(joinChunks(later)).toEqual(expected);
  expect(parse(expected, false)).toMatchObject({ type: 'appStateSupply', operation: 3 });
});

test('a replica catches up after a slow snapshot, although the others have truncated later votes', () => {
  const withRedelivery = (id: string) => ({
    flow: {
      hold() {},
      release() {},
      deliverAgain: ({ src, bytes }: ReceivedPacket) => cluster.send(src, id, bytes),
    },
  });
  const parameters = { ...DEFAULT, maxLogLength: 4 };
  const cluster: RunningReplicas = new RunningReplicas(
    3,
    parameters,
    CounterService,
    withRedelivery,
  );
  let seqno = 0;
  const submit = (times: number) => {
    for (const end = seqno + times; seqno < end;) {
      cluster.send('01', 'a0', request(++seqno));
      cluster.advance(5);
    }
  };
  cluster.settle();
  cluster.isLost = ({ src, dst }) => src === 'c0' || dst === 'c0';
  submit(50);
  const supplied: InFlightPacket[] = [];
  cluster.isLost = (packet) => {
    const isSupply = packet.dst === 'c0' && packet.bytes[7] === 11;
    if (isSupply) supplied.push(packet);
    return isSupply;
  };
  submit(500);
  const [{ src, dst, bytes }] = supplied as [InFlightPacket];
  cluster.isLost = () => false;
  cluster.send(src, dst, bytes);
  cluster.settle();
  expect(cluster.hosts[2].executor.operationsComplete).toBe(550);
  expect(cluster.count('adoptState', 2)).toBe(1);
});

test('a leader answers a client that the snapshot with its request has evicted', () => {
  const cluster = new RunningReplicas(3, { ...DEFAULT, maxCachedReplies: 1 }, CounterService);
  cluster.settle();
  // Votes on slow batches go to all replicas, so the followers execute them without the leader.
  cluster.hosts[0].policy.isSlow = () => true;
  cluster.isLost = ({ dst, bytes }) => dst === 'a0' && parse(bytes, false)?.type === '2b';
  cluster.send('01', 'a0', request(1));
  cluster.settle();
  cluster.send('02', 'a0', request(1));
  cluster.advance(10 * DEFAULT.retryPeriod);
  expect(cluster.count('adoptState', 0)).toBe(1);
  expect(cluster.replies()).toEqual([]);

  cluster.isLost = () => false;
  cluster.send('01', 'a0', request(1));
  cluster.settle();
  expect(cluster.replies()).toMatchObject([{ client: '01', src: 'a0' }]);
});

test.for([
  ['fixed', undefined],
  ['dynamic', { founders: 3, administrators: [] }],
])('with %s members, a snapshot carries the highest evicted sequence number', ([, members]) => {
  const parameters = { ...DEFAULT, maxCachedReplies: 1 };
  const cluster = new RunningReplicas(3, parameters, CounterService, () => ({ members }));
  cluster.settle();
  cluster.isLost = ({ dst }) => dst === 'c0';
  for (const client of ['01', '02']) {
    cluster.send(client, 'a0', request(FIRST_TRACKED_SEQNO));
    cluster.settle();
  }
  cluster.isLost = () => false;
  const ballot = cluster.hosts[0].election.view;
  cluster.send('c0', 'a0', { type: 'appStateRequest', ballot, operation: 1 });
  cluster.settle();
  expect(cluster.hosts[2].executor).toMatchObject({
    operationsComplete: 2,
    forgotten: FIRST_TRACKED_SEQNO,
  });
});

const REPEAT = 'a repeat';

test.for([
  ['finds repeats in its own chunks only', () => () => [REPEAT], [REPEAT]],
  ['without a repeat finder has no repeats', undefined, []],
])('a service %s', ([, repeatFinder, expected]) => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  const [replica] = cluster.hosts;
  Object.assign(replica.executor.app, { repeatFinder });
  const bytes = marshal({ type: 'appStateRequest', ballot: replica.election.view, operation: 0 });
  let snapshot: ChunkedMessage;
  const sendChunked = (_, begin) => {
    snapshot = begin();
  };
  replica.step({ receive: () => ({ src: 'b0', bytes }), sendChunked }, 'packet');
  const nextRepeats = () => snapshot.findRepeats(snapshot.chunks.next().value);
  const [ofState, ofReplyCache] = [nextRepeats(), nextRepeats()];
  expect([ofState, ofReplyCache]).toEqual([expected, []]);
});

test('a local record is never taken for a snapshot', () => {
  const bytes = marshal(supply(FIVE, 'with'));
  const [marker] = encodeLocalRecord({ type: 'truncateLog', from: 0 });
  expect(isSupply(bytes)).toBe(true);
  expect(isSupply(Buffer.concat([marker, bytes.subarray(1)]))).toBe(false);
});
