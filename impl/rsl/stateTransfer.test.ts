import { expect, test } from 'vitest';
import type { Travelling } from '../../harness/testing/hostsInMemory.ts';
import { RunningReplicas } from '../../harness/testing/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { KeyValueService } from '../apps/keyValue.ts';
import { joinChunks } from '../framework/chunkedTransfer.ts';
import type { ChunkedMessage, Io, ReceivedPacket } from '../framework/io.ts';
import { type Message, marshal, parse } from './messages.ts';
import { COMPATIBLE, DEFAULT } from './parameters.ts';

const LIMITS = { keys: 100, keyLength: 100, valueLength: 100, reply: 1000 };

/** The request that sets a key of the store. */
const setting = (key: string, value: string): Uint8Array => {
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
  ['a state that is none', DEFAULT, 'b0', supply(Uint8Array.of(1), 'with'), 1],
  ['a state without replies', DEFAULT, 'b0', supply(FIVE, 'without'), 0],
  ['a state with replies, for an original', COMPATIBLE, 'b0', supply(FIVE, 'with'), 1],
  ['a state of a stranger', DEFAULT, '01', supply(FIVE, 'with'), 0],
])('%s is not taken', (_, parameters, src, msg, malformed) => {
  const cluster = new RunningReplicas(3, parameters, CounterService);
  cluster.send(src, 'a0', msg);
  expect(cluster.step(0)).toBe('ignore');
  expect(cluster.hosts[0].executor.operationsComplete).toBe(0);
  expect(cluster.hosts[0].counters.malformed).toBe(malformed);
});

test('the original takes over a state and keeps its own memory of clients', () => {
  const cluster = new RunningReplicas(3, COMPATIBLE, CounterService);
  cluster.send('b0', 'a0', supply(FIVE, 'without'));
  expect(cluster.step(0)).toBe('adoptState');
  const { executor } = cluster.hosts[0];
  expect([executor.operationsComplete, executor.replyCache.size]).toEqual([5, 0]);
});

test.each([
  ['that is longer than others take', {}, 'it takes more than the 80 bytes that can be sent'],
  [
    'for which there is no array',
    {
      serialize: () => {
        throw new RangeError('Invalid array length');
      },
    },
    'Invalid array length',
  ],
])('a state %s is not handed over, and the replica goes on', (_, broken, why) => {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  cluster.settle();
  cluster.send('01', 'a0', request(1));
  cluster.settle();
  const reasons: string[] = [];
  const replica = cluster.hosts[0];
  const { executor } = replica;
  Object.assign(replica, { longestMessage: 80 });
  Object.assign(replica.observer, { stateTooLarge: (reason: string) => reasons.push(reason) });
  Object.assign(executor.app, broken);
  const ask = { type: 'appStateRequest', ballot: executor.maxBallotReflected } as const;
  for (const src of ['b0', 'c0']) cluster.send(src, 'a0', { ...ask, operation: 1 });
  cluster.settle();
  expect(cluster.count('supplyState', 0)).toBe(2);
  expect(reasons).toEqual([why, why]);
  cluster.replies();
  Reflect.deleteProperty(executor.app, 'serialize');
  cluster.send('01', 'a0', request(2));
  cluster.settle();
  expect(cluster.replies()).toHaveLength(1);
});

test('a state is written while the replica goes on, and is that of the time when it was asked for', () => {
  const services = KeyValueService.within(LIMITS, 1);
  const cluster = new RunningReplicas(3, DEFAULT, services);
  cluster.settle();
  const set = (seqno: number, key: string) => {
    cluster.send('01', 'a0', { type: 'request', seqno, request: setting(key, `${seqno}`) });
    cluster.settle();
  };
  for (const [index, key] of ['a', 'b', 'c'].entries()) set(index + 1, key);
  const { executor } = cluster.hosts[0];
  const begun: ChunkedMessage[] = [];
  const ask = marshal({
    type: 'appStateRequest',
    ballot: executor.maxBallotReflected,
    operation: 1,
  });
  const io: Io = {
    receive: () => ({ src: 'b0', bytes: ask }),
    readClock: () => 0,
    send: () => expect.unreachable(),
    sendInPieces: (_, begin) => begun.push(begin(), begin()),
  };
  expect(cluster.hosts[0].step(io, 'packet')).toBe('supplyState');
  const [now, later] = begun as [ChunkedMessage, ChunkedMessage];
  const told = joinChunks(now) as Uint8Array;
  for (const [index, key] of ['a', 'd', 'b'].entries()) set(index + 4, key);
  expect(joinChunks(later)).toEqual(told);
  expect(parse(told, false)).toMatchObject({ type: 'appStateSupply', operation: 3 });
});

test('a replica is level after a state that was long on its way, though others forgot the votes since', () => {
  const again = (id: string) => ({
    flow: {
      hold() {},
      release() {},
      deliverAgain: ({ src, bytes }: ReceivedPacket) => cluster.send(src, id, bytes),
    },
  });
  const parameters = { ...DEFAULT, maxLogLength: 4 };
  const cluster: RunningReplicas = new RunningReplicas(3, parameters, CounterService, again);
  let seqno = 0;
  const ask = (times: number) => {
    for (const end = seqno + times; seqno < end; ) {
      cluster.send('01', 'a0', request(++seqno));
      cluster.pass(5);
    }
  };
  cluster.settle();
  cluster.isLost = ({ src, dst }) => src === 'c0' || dst === 'c0';
  ask(50);
  const supplied: Travelling[] = [];
  cluster.isLost = (packet) => {
    const isSupply = packet.dst === 'c0' && packet.bytes[7] === 11;
    if (isSupply) supplied.push(packet);
    return isSupply;
  };
  ask(500);
  const [{ src, dst, bytes }] = supplied as [Travelling];
  cluster.isLost = () => false;
  cluster.send(src, dst, bytes);
  cluster.settle();
  expect(cluster.hosts[2].executor.operationsComplete).toBe(550);
  expect(cluster.count('adoptState', 2)).toBe(1);
});
