import { expect, test } from 'vitest';
import { MemoryStorage } from '../../harness/dev/testing/hosts/memoryStorage.ts';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { batchOf } from './batch.ts';
import { encodeLocalRecord } from './journal.ts';
import { isBackgroundWrite, marshal } from './messages.ts';
import { DEFAULT } from './parameters.ts';

const increment = (seqno) => ({ type: 'request', seqno, request: new Uint8Array(8) });

function durableReplicas(parameters = DEFAULT) {
  const storages = new Map(['a0', 'b0', 'c0'].map((id) => [id, new MemoryStorage()]));
  const optionsOf = (id) => ({ storage: storages.get(id) });
  const cluster = new RunningReplicas(3, parameters, CounterService, optionsOf);
  cluster.settle();
  const write = (from, to) => {
    for (let seqno = from; seqno <= to; seqno++) {
      cluster.send('01', 'a0', increment(seqno));
      cluster.settle();
    }
  };
  return { cluster, storages, write };
}

test('once it leads, no step of a replica waits for the disk', () => {
  const { cluster, storages, write } = durableReplicas();
  for (const storage of storages.values()) storage.snapshotThreshold = 100;
  for (const { journal } of cluster.hosts) journal.write = () => expect.unreachable();
  write(1, 600);
  cluster.advance(500);
  expect(cluster.hosts[0].acceptor.logTruncationPoint).toBeGreaterThan(500);
  expect(storages.get('a0').snapshotCount).toBeGreaterThan(2);
  expect(cluster.restart(0).executor.operationsComplete).toBe(600);
});

test('a replica that executes during each checkpoint still saves snapshots', () => {
  const { cluster, storages, write } = durableReplicas();
  storages.get('a0').snapshotThreshold = 1;
  const delayed = [];
  const delay = (packet) => isBackgroundWrite(packet.bytes) && delayed.push(packet) > 0;
  for (let seqno = 1; seqno <= 10; seqno++) {
    const earlier = delayed.splice(0);
    cluster.isLost = delay;
    write(seqno, seqno);
    cluster.isLost = () => false;
    for (const { src, dst, bytes } of earlier) cluster.post(src, dst, bytes);
    cluster.isLost = delay;
    cluster.settle();
  }
  expect(storages.get('a0').snapshotCount).toBeGreaterThan(2);
});

test('a lost packet to itself is sent again', () => {
  const { cluster, write } = durableReplicas({ ...DEFAULT, maxLogLength: 4 });
  cluster.isLost = ({ bytes }) => isBackgroundWrite(bytes);
  write(1, 5);
  expect(cluster.hosts[0].executor).toMatchObject({ operationsComplete: 4, checkpoint: 0 });
  cluster.isLost = () => false;
  cluster.advance(1_000);
  expect(cluster.hosts[0].executor).toMatchObject({ operationsComplete: 5, checkpoint: 5 });
});

test('a proposal that is logged before a checkpoint does not replace an executed batch', () => {
  const { cluster } = durableReplicas();
  const batchWith = (client) => batchOf([{ client, seqno: 1, request: new Uint8Array(8) }]);
  const vote = (seqno, client) => ({
    ballot: { seqno, proposer: 0 },
    operation: 0,
    batch: batchWith(client),
  });
  // The last replica votes in ballot 2, and learns that the same batch is chosen in ballot 4.
  cluster.send('a0', 'c0', { type: '2a', ...vote(2, '01') });
  for (const voter of ['a0', 'b0']) cluster.send(voter, 'c0', { type: '2b', ...vote(4, '01') });
  cluster.isLost = ({ dst }) => dst !== 'c0';
  cluster.settle([2]);
  // A late proposal of ballot 3 reaches its disk just before the checkpoint does.
  cluster.isLost = ({ dst, bytes }) => {
    if (isBackgroundWrite(bytes)) cluster.send('a0', 'c0', { type: '2a', ...vote(3, '02') });
    return dst !== 'c0';
  };
  cluster.advance(500, [2]);
  expect([...cluster.restart(2).executor.replyCache.keys()]).toEqual(['01']);
});

test.for(['received', 'only logged'])(
  'a follower far behind restarts from its own checkpoint, if later proposals were %s before it',
  (state) => {
    const maxLogLength = 4;
    const vote = (operation) => ({
      ballot: { seqno: 1, proposer: 0 },
      operation,
      batch: batchOf([{ client: '01', seqno: operation + 1, request: new Uint8Array(8) }]),
    });
    // Each distance evicts other votes from the follower's journal.
    for (let last = 2; last <= 4 * maxLogLength; last++) {
      const { cluster } = durableReplicas({ ...DEFAULT, maxLogLength });
      cluster.isLost = ({ dst, bytes }) => dst !== 'c0' || isBackgroundWrite(bytes);
      for (const operation of [0, 1]) {
        cluster.send('a0', 'c0', { type: '2a', ...vote(operation) });
        for (const voter of ['a0', 'b0'])
          cluster.send(voter, 'c0', { type: '2b', ...vote(operation) });
      }
      cluster.settle([2]);
      // It votes for the later operations, but does not learn their decisions.
      let next = 2;
      const propose = () => {
        while (next <= last) cluster.send('a0', 'c0', { type: '2a', ...vote(next++) });
      };
      if (state === 'received') propose();
      cluster.settle([2]);
      cluster.isLost = ({ dst, bytes }) => {
        if (isBackgroundWrite(bytes)) propose();
        return dst !== 'c0';
      };
      cluster.advance(1_000, [2]);
      expect([next, cluster.hosts[2].executor.checkpoint]).toEqual([last + 1, 2]);
      const { executor } = cluster.restart(2);
      expect([executor.operationsComplete, executor.app.serialize()[7]]).toEqual([2, 2]);
    }
  },
);

test('a checkpoint that is logged behind a later snapshot recovers from its own', () => {
  const { cluster } = durableReplicas();
  const replica = cluster.hosts[2];
  const ballot = { seqno: 1, proposer: 0 };
  for (const operation of [4, 7]) {
    const app = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, operation);
    replica.redo(marshal({ type: 'appStateSupply', ballot, operation, app, replyCache: [] }));
  }
  for (const operation of [4, 7]) {
    const checkpoint = { type: 'checkpoint', operation, ballot, otherBatches: [] } as const;
    replica.redo(Buffer.concat(encodeLocalRecord(checkpoint)));
    expect(replica.executor.app.serialize()[7]).toBe(operation);
  }
});
