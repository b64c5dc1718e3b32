import { deepStrictEqual } from 'node:assert';
import { expect, test } from 'vitest';
import { MemoryStorage } from '../../harness/testing/memoryStorage.ts';
import { RunningReplicas } from '../../harness/testing/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { FIRST_VIEW } from './ballot.ts';
import { encodeCommand } from './configuration.ts';
import { type Message, marshal } from './messages.ts';
import { COMPATIBLE, DEFAULT } from './parameters.ts';
import { Replica, type ReplicaOptions } from './replica.ts';
import { isSupply } from './stateTransfer.ts';

const PARAMETERS = { ...DEFAULT, maxLogLength: 8 };

const increment = (seqno: number): Message => ({
  type: 'request',
  seqno,
  request: new Uint8Array(8),
});

function durableReplicas(options: ReplicaOptions = {}) {
  const storages = [new MemoryStorage(), new MemoryStorage(), new MemoryStorage()];
  const storageOf = (id: string) => storages[Number.parseInt(id[0] ?? '', 16) - 10];
  const cluster = new RunningReplicas(3, PARAMETERS, CounterService, (id) => ({
    ...options,
    storage: storageOf(id),
  }));
  cluster.settle();
  let seqno = 0;
  const ask = (times: number): void => {
    for (let time = 0; time < times; time++) {
      for (const replica of cluster.ids) cluster.send('01', replica, increment(seqno));
      cluster.pass(5);
      seqno++;
    }
  };
  const storage = (place: number): MemoryStorage => storages[place] as MemoryStorage;
  const restartAll = (): void => {
    for (const place of storages.keys()) cluster.restart(place);
  };
  return { cluster, ask, storage, restartAll };
}

/** What a replica remembers through a crash. */
const remembered = ({ acceptor, proposer, executor }: Replica) => ({
  promised: acceptor.maxBallot,
  votes: new Map([...acceptor.votes].map(([at, { ballot, batch }]) => [at, [ballot, batch.bytes]])),
  from: acceptor.logTruncationPoint,
  started: proposer.maxBallotSent1a,
  checkpoint: executor.checkpoint,
});

const lastCount = (cluster: RunningReplicas): number => {
  const { msg } = cluster.replies().at(-1) ?? {};
  if (msg?.type !== 'reply' || typeof msg.reply === 'number') return Number.NaN;
  return Number(Buffer.from(msg.reply).readBigUInt64BE());
};

test('a replica seldom writes down where its log begins, unless the log has long requests', () => {
  const begins = (bytes: number): number => {
    const storage = new MemoryStorage();
    const cluster = new RunningReplicas(1, DEFAULT, CounterService, () => ({ storage }));
    cluster.settle();
    for (let seqno = 0; seqno < 5; seqno++) {
      cluster.send('01', 'a0', { type: 'request', seqno, request: new Uint8Array(bytes) });
      cluster.pass(4 * DEFAULT.heartbeatPeriod);
    }
    return cluster.hosts[0].acceptor.logTruncationPoint;
  };
  expect(begins(8)).toBe(0);
  expect(begins(1_000_000)).toBeGreaterThan(2);
});

test('a replica starts again with its promise, its votes, its ballot and its checkpoint', () => {
  const { cluster, ask } = durableReplicas();
  for (let round = 1; round <= 6; round++) {
    ask(7);
    for (const place of [0, 1, 2]) {
      const before = remembered(cluster.hosts[place]);
      const { executor, acceptor } = cluster.restart(place);
      expect(remembered(cluster.hosts[place])).toEqual(before);
      expect(executor.operationsComplete).toBe(executor.checkpoint);
      expect(acceptor.lastCheckpointed).toEqual([0, 0, 0]);
      cluster.pass(300);
    }
  }
  expect(lastCount(cluster)).toBe(42);
});

test('what was acknowledged survives a crash of all replicas, and nothing is done twice', () => {
  const { cluster, ask, restartAll } = durableReplicas();
  for (let crash = 1; crash <= 5; crash++) {
    ask(11);
    expect(lastCount(cluster)).toBe(11 * crash);
    restartAll();
    cluster.pass(2_000);
  }
  expect(cluster.hosts.map(({ executor }) => executor.operationsComplete > 0)).toEqual([
    true,
    true,
    true,
  ]);
});

test('a whole state takes the place of the records before it', () => {
  const { cluster, ask, storage, restartAll } = durableReplicas();
  for (const place of [0, 1, 2]) storage(place).longFrom = 20;
  ask(50);
  expect(storage(1).saved).toBeGreaterThan(2);
  const before = cluster.hosts.map(remembered);
  restartAll();
  expect(cluster.hosts.map(remembered)).toEqual(before);
  cluster.pass(2_000);
  ask(1);
  expect(lastCount(cluster)).toBe(51);
});

test('a whole state has long votes, too', () => {
  const { cluster, storage } = durableReplicas();
  storage(1).longFrom = 1;
  const request = new Uint8Array(2 ** 20).fill(7);
  cluster.send('01', cluster.ids[0] as string, { type: 'request', seqno: 0, request });
  cluster.pass(20);
  const before = remembered(cluster.hosts[1]);
  expect(storage(1).saved).toBeGreaterThan(0);
  expect(before.votes.size).toBe(1);
  // Vitest would compare a mebibyte for many seconds.
  deepStrictEqual(remembered(cluster.restart(1)), before);
});

test('a replica that was handed a state starts again with it', () => {
  const { cluster, ask } = durableReplicas();
  cluster.isLost = ({ src, dst }) => src === 'c0' || dst === 'c0';
  ask(40);
  cluster.isLost = () => false;
  cluster.pass(1_000);
  ask(3);
  expect(cluster.count('adoptState', 2)).toBe(1);
  const before = remembered(cluster.hosts[2]);
  expect(before.checkpoint).toBeGreaterThan(30);
  cluster.restart(2);
  expect(remembered(cluster.hosts[2])).toEqual(before);
});

test.each([
  [1, 0],
  [0, 1],
])('a replica that was handed two states during one flush starts again: %i, %i', (...order) => {
  const { cluster, ask, storage } = durableReplicas();
  const supplies: Uint8Array[] = [];
  cluster.isLost = ({ dst, bytes }) => {
    if (isSupply(bytes)) supplies.push(bytes);
    return dst === 'c0';
  };
  for (const _ of order) {
    ask(20);
    cluster.send('c0', 'a0', { type: 'appStateRequest', ballot: FIRST_VIEW, operation: 1 });
    cluster.pass(1);
  }
  const records = order.map((at) => supplies[at] as Uint8Array);
  cluster.isLost = () => false;
  for (const bytes of records) cluster.send('a0', 'c0', bytes);
  cluster.pass(1);
  // Both were on disk before the replica received the first.
  const checkpoint = storage(2).records.at(-1) as Uint8Array;
  storage(2).records.splice(0, Infinity, ...records, checkpoint);
  expect(cluster.restart(2).executor.operationsComplete).toBe(40);
});

test('a replica that has fallen behind keeps no more than a few windows of its votes', () => {
  const { cluster, ask } = durableReplicas();
  cluster.isLost = ({ dst, bytes }) => dst === 'c0' && bytes[7] !== 3;
  ask(100);
  const { journal, executor } = cluster.hosts[2];
  expect([executor.operationsComplete, journal?.voted.size]).toEqual([0, 20]);
  expect(cluster.restart(2).journal?.voted.size).toBe(20);
  cluster.isLost = () => false;
  cluster.pass(3_000);
  ask(1);
  const before = remembered(cluster.hosts[2]);
  expect(before.checkpoint).toBeGreaterThan(100);
  expect(remembered(cluster.restart(2))).toEqual(before);
});

test('what was executed without a vote of its own is on disk as well', () => {
  const { cluster, ask } = durableReplicas();
  ask(4);
  cluster.isLost = ({ dst, bytes }) => dst === 'c0' && bytes[7] === 3;
  ask(6);
  cluster.pass(250);
  const { executor } = cluster.hosts[2];
  expect(executor.checkpoint).toBe(10);
  const state = executor.app.serialize();
  const before = remembered(cluster.hosts[2]);
  const restarted = cluster.restart(2);
  expect(remembered(restarted)).toEqual(before);
  expect(restarted.executor.app.serialize()).toEqual(state);
});

test('a replica asks for no other state while one is written to its disk', () => {
  const { cluster, ask } = durableReplicas();
  cluster.isLost = ({ src, dst }) => src === 'c0' || dst === 'c0';
  ask(100);
  cluster.isLost = ({ dst, bytes }) => dst === 'c0' && bytes[7] === 11;
  const askedWithin = (milliseconds: number): number => {
    const before = cluster.count('askForState', 2);
    cluster.pass(milliseconds);
    return cluster.count('askForState', 2) - before;
  };
  expect(askedWithin(20_000)).toBeGreaterThan(0);
  const supply = new Uint8Array(48);
  supply[7] = 11;
  supply[31] = 200;
  expect(cluster.hosts[2].recordOf({ src: 'a0', bytes: supply })).toEqual([supply]);
  expect(askedWithin(100_000)).toBe(0);
  cluster.send('a0', 'c0', new Uint8Array(1)); // It was no state after all.
  expect(askedWithin(100_000)).toBeGreaterThan(0);
});

test('a replica that is not durable writes nothing, and one that is compatible cannot be', () => {
  const replica = new Replica('a0', ['a0', 'b0'], DEFAULT, CounterService);
  const prepare = new Uint8Array(24);
  prepare[7] = 1;
  expect(replica.recordOf({ src: 'b0', bytes: prepare })).toBeUndefined();
  expect(replica.snapshot()).not.toHaveProperty('checkpoint');
  const storage = new MemoryStorage();
  expect(() => new Replica('a0', ['a0'], COMPATIBLE, CounterService, { storage })).toThrow(
    RangeError,
  );
});

test.each([Infinity, 5])(
  'the members are remembered, with a whole state after %s records',
  (most) => {
    const members = { founders: 2, administrators: ['99'] };
    const { cluster, ask, storage, restartAll } = durableReplicas({ members });
    for (const place of [0, 1, 2]) storage(place).longFrom = most;
    const file = Uint8Array.of(1, 2, 3);
    const order = (seqno: number, voters: readonly number[], learners: readonly number[]) => {
      const request = encodeCommand({ after: seqno, voters, learners, file });
      cluster.send('99', 'a0', { type: 'request', seqno, request });
      cluster.pass(500);
    };
    order(0, [0, 1], [2]);
    order(1, [1, 2], []);
    ask(20);
    const known = () => cluster.hosts.map(({ executor }) => executor.configurations);
    const before = known();
    expect(before[2]).toMatchObject([{ number: 1 }, { number: 2, voters: [1, 2], file }]);
    restartAll();
    expect(known()).toEqual(before);
    expect(cluster.hosts[2].membership.recipients).toEqual(['b0', 'c0']);
    cluster.pass(2_000);
    ask(1);
    expect(lastCount(cluster)).toBe(21);
  },
);

test('recovery stops at any record that is cut off, too long or of an unknown kind', () => {
  const { cluster, ask, storage } = durableReplicas();
  ask(10);
  const { records } = storage(0);
  const heartbeat = marshal({
    type: 'heartbeat',
    view: FIRST_VIEW,
    suspicious: false,
    checkpoint: 0,
  });
  for (const [index, record] of records.entries()) {
    const longer = Buffer.concat([record, Buffer.of(0)]);
    for (const wrong of [record.subarray(0, -1), longer, heartbeat, new Uint8Array(0)]) {
      records[index] = wrong;
      expect(() => cluster.restart(0)).toThrow('cannot be parsed');
    }
    records[index] = record;
  }
  expect(cluster.restart(0).executor.operationsComplete).toBeGreaterThan(0);
});

test('a malformed packet of a member does not become a record', () => {
  const { cluster, ask } = durableReplicas();
  ask(3);
  for (const kind of [1, 3, 11, 19]) {
    const bytes = new Uint8Array(41).fill(200, 31, 33);
    bytes[7] = kind;
    expect(cluster.hosts[1].recordOf({ src: 'a0', bytes })).toBeUndefined();
  }
});
