import { deepStrictEqual } from 'node:assert';
import { expect, test } from 'vitest';
import { MemoryStorage } from '../../harness/dev/testing/hosts/memoryStorage.ts';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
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
  const submit = (times: number): void => {
    for (let time = 0; time < times; time++) {
      for (const replica of cluster.ids) cluster.send('01', replica, increment(seqno));
      cluster.advance(5);
      seqno++;
    }
  };
  const storage = (index: number): MemoryStorage => storages[index] as MemoryStorage;
  const restartAll = (): void => {
    for (const index of storages.keys()) cluster.restart(index);
  };
  return { cluster, submit, storage, restartAll };
}

/** The state that must survive a crash. */
const durableState = ({ acceptor, proposer, executor }: Replica) => ({
  promised: acceptor.maxBallot,
  votes: new Map(
    [...acceptor.votes].map(([operation, { ballot, batch }]) => [operation, [ballot, batch.bytes]]),
  ),
  from: acceptor.logTruncationPoint,
  started: proposer.maxBallotSent1a,
  checkpoint: executor.checkpoint,
});

const lastCount = (cluster: RunningReplicas): number => {
  const { msg } = cluster.replies().at(-1) ?? {};
  if (msg?.type !== 'reply' || typeof msg.reply === 'number') return Number.NaN;
  return Number(Buffer.from(msg.reply).readBigUInt64BE());
};

test('a durable replica truncates its log rarely, unless requests are large', () => {
  const truncationPoint = (bytes: number): number => {
    const storage = new MemoryStorage();
    const cluster = new RunningReplicas(1, DEFAULT, CounterService, () => ({ storage }));
    cluster.settle();
    for (let seqno = 0; seqno < 5; seqno++) {
      cluster.send('01', 'a0', { type: 'request', seqno, request: new Uint8Array(bytes) });
      cluster.advance(4 * DEFAULT.heartbeatPeriod);
    }
    return cluster.hosts[0].acceptor.logTruncationPoint;
  };
  expect(truncationPoint(8)).toBe(0);
  expect(truncationPoint(1_000_000)).toBeGreaterThan(2);
});

test('a replica recovers its promise, votes, ballot and checkpoint', () => {
  const { cluster, submit } = durableReplicas();
  for (let round = 1; round <= 6; round++) {
    submit(7);
    for (const index of [0, 1, 2]) {
      const before = durableState(cluster.hosts[index]);
      const { executor, acceptor } = cluster.restart(index);
      expect(durableState(cluster.hosts[index])).toEqual(before);
      expect(executor.operationsComplete).toBe(executor.checkpoint);
      expect(acceptor.lastCheckpointed).toEqual([0, 0, 0]);
      cluster.advance(300);
    }
  }
  expect(lastCount(cluster)).toBe(42);
});

test('acknowledged requests survive a crash of all replicas, and none is executed twice', () => {
  const { cluster, submit, restartAll } = durableReplicas();
  for (let crash = 1; crash <= 5; crash++) {
    submit(11);
    expect(lastCount(cluster)).toBe(11 * crash);
    restartAll();
    cluster.advance(2_000);
  }
  expect(cluster.hosts.map(({ executor }) => executor.operationsComplete > 0)).toEqual([
    true,
    true,
    true,
  ]);
});

test('a snapshot replaces the records before it', () => {
  const { cluster, submit, storage, restartAll } = durableReplicas();
  for (const index of [0, 1, 2]) storage(index).snapshotThreshold = 20;
  submit(50);
  expect(storage(1).snapshotCount).toBeGreaterThan(2);
  const before = cluster.hosts.map(durableState);
  restartAll();
  expect(cluster.hosts.map(durableState)).toEqual(before);
  cluster.advance(2_000);
  submit(1);
  expect(lastCount(cluster)).toBe(51);
});

test('a snapshot includes votes for large batches', () => {
  const { cluster, storage } = durableReplicas();
  storage(1).snapshotThreshold = 1;
  const request = new Uint8Array(2 ** 20).fill(7);
  cluster.send('01', cluster.ids[0] as string, { type: 'request', seqno: 0, request });
  cluster.advance(20);
  const before = durableState(cluster.hosts[1]);
  expect(storage(1).snapshotCount).toBeGreaterThan(0);
  expect(before.votes.size).toBe(1);
  // Vitest would compare a mebibyte for many seconds.
  deepStrictEqual(durableState(cluster.restart(1)), before);
});

test('a replica recovers a snapshot that it adopted', () => {
  const { cluster, submit } = durableReplicas();
  cluster.isLost = ({ src, dst }) => src === 'c0' || dst === 'c0';
  submit(40);
  cluster.isLost = () => false;
  cluster.advance(1_000);
  submit(3);
  expect(cluster.count('adoptState', 2)).toBe(1);
  const before = durableState(cluster.hosts[2]);
  expect(before.checkpoint).toBeGreaterThan(30);
  cluster.restart(2);
  expect(durableState(cluster.hosts[2])).toEqual(before);
});

test.each([
  [1, 0],
  [0, 1],
])('a replica recovers after receiving two snapshots during one flush: %i, %i', (...order) => {
  const { cluster, submit, storage } = durableReplicas();
  const supplies: Uint8Array[] = [];
  cluster.isLost = ({ dst, bytes }) => {
    if (isSupply(bytes)) supplies.push(bytes);
    return dst === 'c0';
  };
  for (const _ of order) {
    submit(20);
    cluster.send('c0', 'a0', { type: 'appStateRequest', ballot: FIRST_VIEW, operation: 1 });
    cluster.advance(1);
  }
  const records = order.map((index) => supplies[index] as Uint8Array);
  cluster.isLost = () => false;
  for (const bytes of records) cluster.send('a0', 'c0', bytes);
  cluster.advance(1);
  // Both were on disk before the replica received the first.
  const checkpoint = storage(2).records.at(-1) as Uint8Array;
  storage(2).records.splice(0, Infinity, ...records, checkpoint);
  expect(cluster.restart(2).executor.operationsComplete).toBe(40);
});

test('a replica that has fallen behind keeps no more than a few windows of its votes', () => {
  const { cluster, submit } = durableReplicas();
  // Proposals of slow batches announce nothing as chosen.
  cluster.hosts[0].policy.isSlow = () => true;
  cluster.isLost = ({ dst, bytes }) => dst === 'c0' && bytes[7] !== 3;
  submit(100);
  const { journal, executor } = cluster.hosts[2];
  expect([executor.operationsComplete, journal?.voted.size]).toEqual([0, 20]);
  expect(cluster.restart(2).journal?.voted.size).toBe(20);
  cluster.isLost = () => false;
  cluster.advance(3_000);
  submit(1);
  cluster.advance(500);
  const before = durableState(cluster.hosts[2]);
  expect(before.checkpoint).toBeGreaterThan(100);
  expect(durableState(cluster.restart(2))).toEqual(before);
});

test('a batch that the replica executed without voting for it is also on disk', () => {
  const { cluster, submit } = durableReplicas();
  submit(4);
  cluster.isLost = ({ dst, bytes }) => dst === 'c0' && bytes[7] === 3;
  submit(6);
  cluster.advance(250);
  const { executor } = cluster.hosts[2];
  expect(executor.checkpoint).toBe(10);
  const state = executor.app.serialize();
  const before = durableState(cluster.hosts[2]);
  const restarted = cluster.restart(2);
  expect(durableState(restarted)).toEqual(before);
  expect(restarted.executor.app.serialize()).toEqual(state);
});

test('a replica requests no other snapshot while one is being written to disk', () => {
  const { cluster, submit } = durableReplicas();
  cluster.isLost = ({ src, dst }) => src === 'c0' || dst === 'c0';
  submit(100);
  cluster.isLost = ({ dst, bytes }) => dst === 'c0' && bytes[7] === 11;
  const stateRequestsWithin = (milliseconds: number): number => {
    const before = cluster.count('requestSnapshot', 2);
    cluster.advance(milliseconds);
    return cluster.count('requestSnapshot', 2) - before;
  };
  expect(stateRequestsWithin(20_000)).toBeGreaterThan(0);
  const supply = new Uint8Array(48);
  supply[7] = 11;
  supply[31] = 200;
  expect(cluster.hosts[2].recordOf({ src: 'a0', bytes: supply })).toEqual([supply]);
  expect(stateRequestsWithin(100_000)).toBe(0);
  cluster.send('a0', 'c0', new Uint8Array(1)); // The snapshot turns out to be malformed.
  expect(stateRequestsWithin(100_000)).toBeGreaterThan(0);
});

test('a replica without storage logs nothing, and compatible mode rejects storage', () => {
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
  'configurations survive a restart, with a snapshot after %s records',
  (maxRecords) => {
    const members = { founders: 2, administrators: ['99'] };
    const { cluster, submit, storage, restartAll } = durableReplicas({ members });
    for (const index of [0, 1, 2]) storage(index).snapshotThreshold = maxRecords;
    const file = Uint8Array.of(1, 2, 3);
    const reconfigure = (seqno: number, voters: readonly number[], learners: readonly number[]) => {
      const request = encodeCommand({ after: seqno, voters, learners, file });
      cluster.send('99', 'a0', { type: 'request', seqno, request });
      cluster.advance(3_000);
    };
    reconfigure(0, [0, 1], [2]);
    reconfigure(1, [1, 2], []);
    submit(20);
    const configurations = () => cluster.hosts.map(({ executor }) => executor.configurations);
    const before = configurations();
    expect(before[2]).toMatchObject([{ number: 1 }, { number: 2, voters: [1, 2], file }]);
    restartAll();
    expect(configurations()).toEqual(before);
    expect(cluster.hosts[2].membership.recipients).toEqual(['b0', 'c0']);
    cluster.advance(2_000);
    submit(1);
    expect(lastCount(cluster)).toBe(21);
  },
);

test('recovery stops at a record that is truncated, too long or of an unknown kind', () => {
  const { cluster, submit, storage } = durableReplicas();
  submit(10);
  const { records } = storage(0);
  const heartbeat = marshal({
    type: 'heartbeat',
    view: FIRST_VIEW,
    suspicious: false,
    checkpoint: 0,
  });
  for (const [index, record] of records.entries()) {
    const longer = Buffer.concat([record, Buffer.of(0)]);
    for (const corrupt of [record.subarray(0, -1), longer, heartbeat, new Uint8Array(0)]) {
      records[index] = corrupt;
      expect(() => cluster.restart(0)).toThrow('cannot be parsed');
    }
    records[index] = record;
  }
  expect(cluster.restart(0).executor.operationsComplete).toBeGreaterThan(0);
});

test('a malformed packet from a member is not logged', () => {
  const { cluster, submit } = durableReplicas();
  submit(3);
  for (const kind of [1, 3, 11, 19]) {
    const bytes = new Uint8Array(41).fill(200, 31, 33);
    bytes[7] = kind;
    expect(cluster.hosts[1].recordOf({ src: 'a0', bytes })).toBeUndefined();
  }
});
