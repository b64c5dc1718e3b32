import { expect, test } from 'vitest';
import { MemoryStorage } from '../../harness/dev/testing/hosts/memoryStorage.ts';
import { SteppedShtHost } from '../../harness/dev/testing/sht/steppedShtHost.ts';
import type { HostLinks, ShtHost } from './host.ts';
import { recordOfDelegation } from './journal.ts';
import { type Content, KEY_INF, KEY_ZERO, marshal, type Request } from './messages.ts';

function setUp(links?: HostLinks) {
  const storage = new MemoryStorage();
  storage.isSlow = true;
  const held = new SteppedShtHost({}, { storage, ...(links && { links }) });
  const step = (): string => held.step(0, 'deadline');
  /** Makes the host start a snapshot during `work`. */
  const withSnapshot = (work: () => void): void => {
    storage.snapshotThreshold = 0;
    work();
    storage.snapshotThreshold = Number.POSITIVE_INFINITY;
  };
  return { storage, held, step, withSnapshot };
}

const stateOf = (h: ShtHost) => ({
  ranges: h.delegationMap.ranges,
  table: [...h.table],
  peers: [...h.peers],
  forgotten: h.forgotten,
  received: h.received,
  orders: h.orders,
  numDelegations: h.numDelegations,
});

const set = (key: bigint, value: string): Request => ({ type: 'set', key, value });
const shardToB: Content = {
  type: 'shard',
  range: { low: KEY_ZERO, high: KEY_INF },
  recipient: 'b0',
};

test('a restart restores the state and records each host’s first unacknowledged message', () => {
  const { held, step } = setUp();
  for (let key = 0n; key < 4n; key++) held.request('01', set(key, `${key}`));
  held.deliver('01', { type: 'ack', seqno: 3 });
  held.request('02', shardToB);
  expect(step()).toBe('delegate');
  const before = stateOf(held.host);
  const after = held.restart();
  expect(stateOf(after)).toEqual(before);
  expect([after.resentAt, [...after.noted]]).toEqual([0, [['b0', 1]]]);
  expect(after.counters.keysHandedOn).toBe(0);
});

test.each([
  ['is empty', 1, []],
  ['has only sequence number 0', 0, [set(1n, 'a')]],
])('a client whose batch %s is still known after a restart', (_, seqno, requests) => {
  const { held } = setUp();
  expect(held.deliver('01', { type: 'ask', seqno, arrived: 0, requests })).toBe('serve');
  const before = stateOf(held.host);
  expect(before.peers).toHaveLength(1);
  expect(stateOf(held.restart())).toEqual(before);
});

test('a batch is logged as one record, even if it is only partly executed', () => {
  const { held, storage, withSnapshot } = setUp();
  const sendBatch = (
    src: string,
    seqno: number,
    arrived: number,
    ...requests: readonly Request[]
  ) => held.deliver(src, { type: 'ask', seqno, arrived, requests });
  const sets = [1n, 2n, 3n, 4n, 5n, 6n].map((key) => set(key, `${key}`));
  // Four answers may be unacknowledged.
  expect(sendBatch('01', 1, 0, ...sets)).toBe('serve');
  expect(sendBatch('01', 5, 3, ...sets.slice(4))).toBe('serve');
  expect(storage.records).toHaveLength(2);
  const before = stateOf(held.host);
  expect([before.table.length, before.peers[0]?.[1].unacked.length]).toEqual([6, 3]);
  expect(stateOf(held.restart())).toEqual(before);
  // Duplicate requests and acknowledgements are not logged.
  sendBatch('01', 5, 3, ...sets.slice(4));
  expect(storage.records).toHaveLength(2);
  withSnapshot(() => sendBatch('01', 7, 6, { type: 'get', key: 1n }));
  const saved = stateOf(held.host);
  expect(stateOf(held.restart())).toEqual(saved);
});

test('clients that were forgotten because of an empty batch stay forgotten after a restart', () => {
  const { held } = setUp();
  for (const client of ['01', '02', '03', '04', '05', '06']) {
    held.deliver(client, { type: 'ask', seqno: 1, arrived: 0, requests: [] });
  }
  const before = stateOf(held.host);
  expect([before.forgotten > 0, before.peers.length]).toEqual([true, 1]);
  expect(stateOf(held.restart())).toEqual(before);
});

test('a packet that changes no durable state is not logged', () => {
  const { held, storage } = setUp();
  held.request('01', set(0n, 'x'));
  const { length } = storage.records;
  held.deliver('01', { type: 'single', seqno: 1, dst: 'a0', content: set(0n, 'x') });
  held.deliver('01', { type: 'numbersRequest' });
  held.deliver('01', { type: 'ack', seqno: 0 });
  held.deliver('01', Uint8Array.of(1, 2, 3));
  expect(storage.records.length).toBe(length);
});

test('keys are delegated only when every logged packet has been received', () => {
  const { held, storage, step } = setUp();
  held.request('02', shardToB);
  storage.isQuiet = false;
  expect(step()).toBe('idle');
  expect(held.host.nextDeadline()).toBeGreaterThan(0);
  storage.isQuiet = true;
  expect(held.host.nextDeadline()).toBe(Number.NEGATIVE_INFINITY);
  expect(step()).toBe('delegate');
});

test('a shard command stays declined or accepted even if the connection changes later', () => {
  let isRejected = true;
  const { held } = setUp({ isRejected: () => isRejected, isConnected: () => false });
  expect(held.request('02', shardToB)).toBe('decline');
  isRejected = false;
  const before = stateOf(held.host);
  expect(stateOf(held.restart())).toEqual(before);
  expect(held.request('02', shardToB)).toBe('shard');
  isRejected = true;
  expect(held.restart().orders).toHaveLength(1);
});

test('a declined shard command stays declined if a snapshot is due while it is pending', () => {
  const { held, withSnapshot } = setUp({ isRejected: () => true, isConnected: () => false });
  withSnapshot(() => expect(held.request('02', shardToB)).toBe('decline'));
  expect(held.restart().orders).toEqual([]);
});

test('a snapshot includes the pending message of a host that has reached maxDelegations', () => {
  const { held, storage, withSnapshot } = setUp();
  held.host.numDelegations = held.host.constants.parameters.maxDelegations;
  withSnapshot(() => held.request('02', shardToB));
  expect(storage.snapshotCount).toBeGreaterThan(0);
  expect(held.restart().received?.msg.content).toEqual(shardToB);
});

test('a snapshot holds the state at its start, in chunks, and the log continues from there', () => {
  const { held, storage, step, withSnapshot } = setUp();
  const { host } = held;
  for (let key = 0n; key < 2_000n; key++) host.table.set(key, 'x'.repeat(100));
  held.request('01', set(0n, 'old'));
  held.request('02', { ...shardToB, range: { low: 5n, high: 7n } });
  held.request('02', { ...shardToB, range: { low: 9n, high: 10n } });
  withSnapshot(() => held.request('01', set(1n, 'last')));
  expect(storage.snapshotCount).toBe(1);
  // The table and the peers change before any chunk is read.
  held.request('01', set(0n, 'new'));
  held.deliver('01', { type: 'ack', seqno: 2 });
  held.request('03', set(3n, ''));
  for (let turn = 0; turn < 3; turn++) step();
  const chunks = storage.state ?? [];
  expect(chunks.length).toBeGreaterThan(5);
  expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThan(200_000);
  const before = stateOf(host);
  expect(stateOf(held.restart())).toEqual(before);
});

test('forgotten clients stay forgotten, even while a snapshot is being saved', () => {
  const { held, step, withSnapshot } = setUp();
  const setFrom = (...clients: readonly string[]): void => {
    for (const client of clients) held.request(client, set(1n, client));
  };
  setFrom('01', '02', '03', '04', '05', '06');
  const { forgotten, peers } = held.host;
  expect([forgotten > 0, [...peers.keys()]]).toEqual([true, ['06']]);
  const before = stateOf(held.host);
  expect(stateOf(held.restart())).toEqual(before);
  const startNewSession = (client: string): void => {
    const seqno = held.host.forgotten + 1;
    held.deliver(client, { type: 'single', seqno, dst: 'a0', content: set(2n, '') });
    step();
  };
  withSnapshot(() => startNewSession('01'));
  // The last client is in the snapshot, and has been forgotten since.
  for (const client of ['02', '03', '04', '05', '01']) startNewSession(client);
  const after = stateOf(held.host);
  expect([after.forgotten > forgotten, after.peers.length]).toEqual([true, 2]);
  expect(stateOf(held.restart())).toEqual(after);
});

test('malformed records and snapshots are rejected', () => {
  const { host } = new SteppedShtHost();
  const garbage = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 99);
  expect(() => host.redo(garbage)).toThrow('cannot be parsed as a hash table record');
  expect(() => host.restore([garbage])).toThrow('the data is not a valid hash table snapshot');
  expect(() => host.restore([])).toThrow('the data is not a valid hash table snapshot');
});

test('recovery stops at a record that the host cannot have written', () => {
  const [host] = setUp().held.hosts;
  const bytes = marshal({ type: 'ack', seqno: 1 });
  const recordFrom = (src: string, packet: Uint8Array) => host.recordOf({ src, bytes: packet });
  const withTrailingByte = Buffer.concat([bytes, Buffer.of(0)]);
  const [hostRecord, clientRecord] = ['b0', '01'].map((src) =>
    Buffer.concat(recordFrom(src, bytes)),
  );
  const delegation = Buffer.concat(recordOfDelegation(0));
  for (const record of [
    ...[hostRecord, delegation].map((each) => Buffer.concat([each, Buffer.of(0)])),
    clientRecord.subarray(0, -1),
    Buffer.of(9),
  ])
    expect(() => host.redo(record)).toThrow('cannot be parsed');
  expect(() => host.redo(delegation)).toThrow('which no earlier record has');
  // No packet can keep a host from starting again.
  expect(recordFrom('b0', withTrailingByte)).toBeUndefined();
  expect(() => host.redo(Buffer.concat(recordFrom('01', withTrailingByte)))).not.toThrow();
});
