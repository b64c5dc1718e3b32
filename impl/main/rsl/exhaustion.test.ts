import { fc, test as propertyTest } from '@fast-check/vitest';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { MemoryStorage } from '../../../harness/dev/testing/hosts/memoryStorage.ts';
import { RunningReplicas } from '../../../harness/dev/testing/rsl/runningReplicas.ts';
import { FAILURE_REPLY_BYTES } from '../../../spec/apps/application.ts';
import { marshal } from '../../framework/marshal.ts';
import { DEFAULT } from '../../rsl/parameters.ts';
import { COMPARISON_MESSAGE } from '../../server/comparisonMessages.ts';
import { SWITCH_BYTES, withUndo } from '../../server/undoingService.ts';
import { ExhaustionAgreement } from './exhaustion.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const TICK_MS = 25;

/** Adds up requests, each of which is a depth. One above `stack.depth` overflows after its change. */
function summing(stack: { depth: number }) {
  const create = (sum: number) => ({
    serialize: () => Buffer.from(`${sum}`),
    handleRequest(request) {
      const depth = Number(Buffer.from(request).toString());
      sum += depth;
      if (depth > stack.depth) throw new RangeError('Maximum call stack size exceeded');
      return Buffer.from(`${sum}`);
    },
  });
  const deserialize = (state) => create(Number(Buffer.from(state).toString()));
  return withUndo({ serviceName: 'Sum', initialize: () => create(0), deserialize });
}

/** Durable replicas with stacks of these depths. Those in `skipping` count a failure as a skipped request, and those in `answering` may have answered before. */
function deploy(depths: number[], skipping: number[] = [], answering: number[] = []) {
  vi.clearAllTimers();
  const stack = { depth: 0 };
  const warnings = [];
  const storages = new Map();
  const cluster = new RunningReplicas(depths.length, DEFAULT, summing(stack), (id) => ({
    storage: storages.getOrInsertComputed(id, () => new MemoryStorage()),
    observer: { requestFailed() {} },
    replay: { hasChecksums: true, warn: (warning) => warnings.push(warning) },
  }));
  const running = new Set(depths.keys());
  cluster.isLost = ({ dst }) => cluster.ids.includes(dst) && !running.has(cluster.ids.indexOf(dst));
  const reports = [];
  const seqnos = new Map();
  const send = (client, request, seqno = (seqnos.get(client) ?? -1) + 1) => {
    seqnos.set(client, seqno);
    for (const id of cluster.ids) cluster.send(client, id, { type: 'request', seqno, request });
    return seqno;
  };
  const networks = cluster.ids.map((id, index) => ({
    service: { servers: cluster.ids.map((endPoint) => ({ endPoint })) },
    get reached() {
      return [...running].filter((other) => other !== index).map((other) => cluster.ids[other]);
    },
    sendComparison: (bytes) => reports.push({ id, bytes }),
  }));
  const agreements = cluster.hosts.map(
    (replica, index) =>
      new ExhaustionAgreement(replica, networks[index], {
        send: (dst, bytes) => cluster.externalPackets.push({ src: cluster.ids[index], dst, bytes }),
        advanceLog: () => send('02', SWITCH_BYTES),
        wake() {},
        hasSkipped: () => skipping.includes(index),
        mayHaveAnswered: () => answering.includes(index),
      }),
  );
  /** All replies that the client has received, by their sequence numbers. */
  const replies = new Map();
  function run(ms: number) {
    for (let passed = 0; passed < ms; passed += TICK_MS) {
      cluster.now += TICK_MS;
      vi.advanceTimersByTime(TICK_MS);
      do {
        for (const index of running) {
          stack.depth = depths[index];
          cluster.settle([index]);
          agreements[index].check();
          for (const { id, bytes } of reports.splice(0))
            for (const other of running)
              if (cluster.ids[other] !== id) networks[other].onExhaustionReport(id, bytes);
        }
      } while ([...running].some((index) => cluster.isAwake(index)));
      for (const { client, msg } of cluster.replies()) {
        const reply = msg.reply === FAILURE_REPLY_BYTES ? 'failed' : `${Buffer.from(msg.reply)}`;
        if (client === '01') replies.getOrInsert(msg.seqno, new Set()).add(reply);
      }
    }
  }
  send('02', SWITCH_BYTES);
  run(500);
  return {
    cluster,
    networks,
    running,
    warnings,
    stack,
    run,
    /** Sends a request to all replicas until it is answered, and once more. Returns the different replies. */
    call(depth: number) {
      const request = Buffer.from(`${depth}`);
      const seqno = send('01', request);
      let ms = 0;
      for (; ms < 60_000 && !replies.has(seqno); ms += TICK_MS) {
        run(TICK_MS);
        if (ms % 1000 === 1000 - TICK_MS) send('01', request, seqno);
      }
      send('01', request, seqno);
      run(TICK_MS);
      return { replies: [...(replies.get(seqno) ?? [])], ms };
    },
    sums: () =>
      cluster.hosts.map(({ executor }) => `${Buffer.from(executor.app.userInstance.serialize())}`),
  };
}

test('a request that overflows on all replicas fails at once, and has no effect', () => {
  const { call, sums } = deploy([10, 10, 10]);
  const { replies, ms } = call(20);
  expect(replies).toEqual(['failed']);
  expect(ms).toBeLessThanOrEqual(4 * TICK_MS);
  expect(call(1).replies).toEqual(['1']);
  expect(sums()[0]).toBe('1');
});

test.for([
  ['only the leader', [30, 10, 10]],
  ['all but one follower', [30, 30, 10]],
])('if %s has succeeded, its answer stays true', ([, depths]) => {
  const { call, run, sums, cluster } = deploy(depths);
  expect(call(20).replies).toEqual(['20']);
  expect(call(1).replies).toEqual(['21']);
  run(10_000);
  expect(sums()).toEqual(['21', '21', '21']);
  expect(cluster.hosts.map(({ status }) => status.notReadyReason())).toEqual(Array(3).fill());
});

test('a majority suffices, and a replica with a larger stack follows it when it returns', () => {
  const { call, run, running, sums } = deploy([10, 10, 30]);
  running.delete(2);
  expect(call(20).replies).toEqual(['failed']);
  call(1);
  running.add(2);
  run(10_000);
  expect(sums()).toEqual(['1', '1', '1']);
});

test.for([
  [0, 15_000, 21_000],
  [30_000, 0, 500],
])('a peer that stopped %i ms ago delays a failure by %i to %i ms', ([absentMs, least, most]) => {
  const { call, run, running } = deploy([10, 10, 10]);
  running.delete(2);
  run(absentMs);
  const { replies, ms } = call(20);
  expect([replies, least <= ms && ms <= most]).toEqual([['failed'], true]);
});

test('a peer that returns soon, and may have answered, keeps its result', () => {
  const { cluster, call, run, running } = deploy([10, 10, 30], [], [2]);
  running.delete(2);
  cluster.send('03', 'a0', { type: 'request', seqno: 0, request: Buffer.from('20') });
  run(5000);
  running.add(2);
  run(10_000);
  expect(call(1).replies).toEqual(['21']);
});

test('a replica that has reported and is gone does not keep the others from settling', () => {
  const { cluster, call, run, running } = deploy([10, 30, 10, 30, 10]);
  running.delete(4);
  cluster.send('03', 'a0', { type: 'request', seqno: 0, request: Buffer.from('20') });
  run(1000);
  running.delete(0);
  run(25_000);
  expect(call(1).replies).toEqual(['21']);
});

test('a skipped request fails only once all replicas have reported', () => {
  const { call, run, running, sums } = deploy([10, 10, 10], [0, 1, 2]);
  running.delete(2);
  expect(call(20).replies).toEqual([]);
  running.add(2);
  run(10_000);
  expect(call(1).replies).toEqual(['1']);
  run(5000);
  expect(sums()).toEqual(['1', '1', '1']);
});

test('a replica that returns and survives a skipped request prevails', () => {
  const { call, run, running, sums } = deploy([10, 10, 30], [0, 1]);
  running.delete(2);
  call(20);
  running.add(2);
  run(10_000);
  expect(call(1).replies).toEqual(['21']);
  run(10_000);
  expect(sums()).toEqual(['21', '21', '21']);
});

test('a replica that has abstained gets a snapshot from peers that know of no doubt', () => {
  const { cluster, networks, call, run, sums } = deploy([10, 10, 10]);
  const operation = cluster.hosts[2].executor.operationsComplete + 1;
  const report = { type: 'exhaustion', operation, checksum: 0, isFinal: 1, hasSkipped: 0 };
  // The sender restarts afterwards.
  networks[2].onExhaustionReport(cluster.ids[0], marshal(COMPARISON_MESSAGE, report));
  for (const depth of [1, 2, 3]) call(depth);
  run(10_000);
  expect(sums()).toEqual(['6', '6', '6']);
});

test('without a doubt, the earlier hook decides which peers need a snapshot', () => {
  const { cluster, networks, call, run } = deploy([10, 10, 10]);
  call(1);
  run(5000);
  const [replica] = cluster.hosts;
  const peers = cluster.ids.slice(1);
  replica.policy.needsSnapshot = (id) => id === peers[0];
  new ExhaustionAgreement(replica, networks[0], {});
  expect(peers.map((id) => replica.policy.needsSnapshot(id))).toEqual([true, false]);
});

test('a replica alone is not ready, answers nothing, and saves no checkpoint', () => {
  const { cluster, run, running, stack } = deploy([10, 10, 10]);
  const [leader] = cluster.hosts;
  const { checkpoint } = leader.executor;
  cluster.send('01', 'a0', { type: 'request', seqno: 0, request: Buffer.from('20') });
  stack.depth = 10;
  for (const index of [0, 1, 0]) cluster.settle([index]);
  running.delete(1);
  running.delete(2);
  expect(cluster.replies()).toEqual([]);
  run(20_000);
  expect(leader.status.notReadyReason()).toMatch(/out of stack or memory/);
  expect([leader.executor.checkpoint, leader.executor.operationsComplete]).toEqual([
    checkpoint,
    checkpoint + 1,
  ]);
});

test('a restart with a larger stack keeps the failure, without a warning', () => {
  const { call, run, cluster, stack, warnings, sums } = deploy([10, 10, 10]);
  call(20);
  call(1);
  run(2000);
  stack.depth = 30;
  for (const index of [0, 1, 2]) cluster.restart(index);
  expect([sums(), warnings]).toEqual([['1', '1', '1'], []]);
});

const depths = fc.constantFrom(5, 15, 25);

propertyTest.prop(
  [
    fc.tuple(depths, depths, depths),
    fc.array(fc.constantFrom(1, 10, 20, 30), { minLength: 1, maxLength: 5 }),
    fc.option(fc.nat(2)),
  ],
  { numRuns: 40 },
)('whatever their stacks, the replicas agree with every reply', (stacks, requests, down) => {
  const { call, run, running, sums } = deploy(stacks);
  running.delete(down);
  let sum = 0;
  for (const depth of [...requests, 1]) {
    const { replies } = call(depth);
    if (replies[0] !== 'failed') sum += depth;
    expect(replies).toEqual([expect.toBeOneOf(['failed', `${sum}`])]);
  }
  running.add(down ?? 0);
  run(15_000);
  expect(sums()).toEqual(Array(3).fill(`${sum}`));
});
