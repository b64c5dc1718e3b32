import { expect, test } from 'vitest';
import { HeldShtHost } from '../../harness/testing/heldShtHost.ts';
import { MemoryStorage } from '../../harness/testing/memoryStorage.ts';
import type { Links, ShtHost } from './host.ts';
import { recordOfDelegation } from './journal.ts';
import { type Content, KEY_INF, KEY_ZERO, marshal, type Request } from './messages.ts';

function scene(links?: Links) {
  const storage = new MemoryStorage();
  storage.isSlow = true;
  const held = new HeldShtHost({}, { storage, ...(links && { links }) });
  const act = (): string => held.step(0, 'deadline');
  /** Has the host save its whole state in the course of what is done now. */
  const savingIn = (work: () => void): void => {
    storage.longFrom = 0;
    work();
    storage.longFrom = Number.POSITIVE_INFINITY;
  };
  return { storage, held, act, savingIn };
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
const toB: Content = {
  type: 'shard',
  range: { low: KEY_ZERO, high: KEY_INF },
  recipient: 'b0',
};

test('a host goes on where it was, and notes what hosts have not acknowledged', () => {
  const { held, act } = scene();
  for (let key = 0n; key < 4n; key++) held.ask('01', set(key, `${key}`));
  held.hear('01', { type: 'ack', seqno: 3 });
  held.ask('02', toB);
  expect(act()).toBe('delegate');
  const before = stateOf(held.host);
  const after = held.restart();
  expect(stateOf(after)).toEqual(before);
  expect([after.resentAt, [...after.noted]]).toEqual([0, [['b0', 1]]]);
  expect(after.counters.keysHandedOn).toBe(0);
});

test.each([
  ['without a request', 1, []],
  ['whose request has no number that counts', 0, [set(1n, 'a')]],
])('a client that asks %s is known after a restart as well', (_, seqno, requests) => {
  const { held } = scene();
  expect(held.hear('01', { type: 'ask', seqno, arrived: 0, requests })).toBe('serve');
  const before = stateOf(held.host);
  expect(before.peers).toHaveLength(1);
  expect(stateOf(held.restart())).toEqual(before);
});

test('what a client asks for in one message is in one record, also where not all of it is done', () => {
  const { held, storage, savingIn } = scene();
  const ask = (src: string, seqno: number, arrived: number, ...requests: readonly Request[]) =>
    held.hear(src, { type: 'ask', seqno, arrived, requests });
  const sets = [1n, 2n, 3n, 4n, 5n, 6n].map((key) => set(key, `${key}`));
  // Four answers may be unacknowledged.
  expect(ask('01', 1, 0, ...sets)).toBe('serve');
  expect(ask('01', 5, 3, ...sets.slice(4))).toBe('serve');
  expect(storage.records).toHaveLength(2);
  const before = stateOf(held.host);
  expect([before.table.length, before.peers[0]?.[1].unacked.length]).toEqual([6, 3]);
  expect(stateOf(held.restart())).toEqual(before);
  // The same again changes nothing, and neither does what has arrived already.
  ask('01', 5, 3, ...sets.slice(4));
  expect(storage.records).toHaveLength(2);
  savingIn(() => ask('01', 7, 6, { type: 'get', key: 1n }));
  const saved = stateOf(held.host);
  expect(stateOf(held.restart())).toEqual(saved);
});

test('clients are forgotten after a restart, too, for one that has asked for nothing yet', () => {
  const { held } = scene();
  for (const client of ['01', '02', '03', '04', '05', '06']) {
    held.hear(client, { type: 'ask', seqno: 1, arrived: 0, requests: [] });
  }
  const before = stateOf(held.host);
  expect([before.forgotten > 0, before.peers.length]).toEqual([true, 1]);
  expect(stateOf(held.restart())).toEqual(before);
});

test('what changes nothing that lasts leaves no record', () => {
  const { held, storage } = scene();
  held.ask('01', set(0n, 'x'));
  const { length } = storage.records;
  held.hear('01', { type: 'single', seqno: 1, dst: 'a0', content: set(0n, 'x') });
  held.hear('01', { type: 'numbersRequest' });
  held.hear('01', { type: 'ack', seqno: 0 });
  held.hear('01', Uint8Array.of(1, 2, 3));
  expect(storage.records.length).toBe(length);
});

test('keys are handed on only while the storage is quiet', () => {
  const { held, storage, act } = scene();
  held.ask('02', toB);
  storage.isQuiet = false;
  expect(act()).toBe('idle');
  expect(held.host.nextDeadline()).toBeGreaterThan(0);
  storage.isQuiet = true;
  expect(held.host.nextDeadline()).toBe(Number.NEGATIVE_INFINITY);
  expect(act()).toBe('delegate');
});

test('an order stays declined, or taken, whatever connections say later', () => {
  let isRefused = true;
  const { held } = scene({ isRefused: () => isRefused, isConnected: () => false });
  expect(held.ask('02', toB)).toBe('decline');
  isRefused = false;
  const before = stateOf(held.host);
  expect(stateOf(held.restart())).toEqual(before);
  expect(held.ask('02', toB)).toBe('shard');
  isRefused = true;
  expect(held.restart().orders).toHaveLength(1);
});

test('an order stays declined that waits when a whole state is due', () => {
  const { held, savingIn } = scene({ isRefused: () => true, isConnected: () => false });
  savingIn(() => expect(held.ask('02', toB)).toBe('decline'));
  expect(held.restart().orders).toEqual([]);
});

test('a whole state has the message that waits for ever, with a host that may move no more keys', () => {
  const { held, storage, savingIn } = scene();
  held.host.numDelegations = held.host.constants.parameters.maxDelegations;
  savingIn(() => held.ask('02', toB));
  expect(storage.saved).toBeGreaterThan(0);
  expect(held.restart().received?.msg.content).toEqual(toB);
});

test('a whole state has what was there when it began, in pieces, and records go on from it', () => {
  const { held, storage, act, savingIn } = scene();
  const { host } = held;
  for (let key = 0n; key < 2_000n; key++) host.table.set(key, 'x'.repeat(100));
  held.ask('01', set(0n, 'old'));
  held.ask('02', { ...toB, range: { low: 5n, high: 7n } });
  held.ask('02', { ...toB, range: { low: 9n, high: 10n } });
  savingIn(() => held.ask('01', set(1n, 'last')));
  expect(storage.saved).toBe(1);
  // The table and the peers change before any piece is asked for.
  held.ask('01', set(0n, 'new'));
  held.hear('01', { type: 'ack', seqno: 2 });
  held.ask('03', set(3n, ''));
  for (let turn = 0; turn < 3; turn++) act();
  const pieces = storage.state ?? [];
  expect(pieces.length).toBeGreaterThan(5);
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(200_000);
  const before = stateOf(host);
  expect(stateOf(held.restart())).toEqual(before);
});

test('clients that were forgotten stay forgotten, also while a whole state is saved', () => {
  const { held, act, savingIn } = scene();
  const ask = (...clients: readonly string[]): void => {
    for (const client of clients) held.ask(client, set(1n, client));
  };
  ask('01', '02', '03', '04', '05', '06');
  const { forgotten, peers } = held.host;
  expect([forgotten > 0, [...peers.keys()]]).toEqual([true, ['06']]);
  const before = stateOf(held.host);
  expect(stateOf(held.restart())).toEqual(before);
  const askAnew = (client: string): void => {
    const seqno = held.host.forgotten + 1;
    held.hear(client, { type: 'single', seqno, dst: 'a0', content: set(2n, '') });
    act();
  };
  savingIn(() => askAnew('01'));
  // The last one is in the state that is saved, and has been forgotten since.
  for (const client of ['02', '03', '04', '05', '01']) askAnew(client);
  const after = stateOf(held.host);
  expect([after.forgotten > forgotten, after.peers.length]).toEqual([true, 2]);
  expect(stateOf(held.restart())).toEqual(after);
});

test('what is no state and no record of a hash table is refused', () => {
  const { host } = new HeldShtHost();
  const nothing = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 99);
  expect(() => host.redo(nothing)).toThrow('cannot be parsed as one of a hash table');
  expect(() => host.restore([nothing])).toThrow('this is no state of a hash table');
  expect(() => host.restore([])).toThrow('this is no state of a hash table');
});

test('recovery stops at a record that the host cannot have written', () => {
  const [host] = scene().held.hosts;
  const bytes = marshal({ type: 'ack', seqno: 1 });
  const recordFrom = (src: string, packet: Uint8Array) => host.recordOf({ src, bytes: packet });
  const longer = Buffer.concat([bytes, Buffer.of(0)]);
  const [ofHost, ofClient] = ['b0', '01'].map((src) => Buffer.concat(recordFrom(src, bytes)));
  const delegation = Buffer.concat(recordOfDelegation(0));
  for (const record of [
    ...[ofHost, delegation].map((each) => Buffer.concat([each, Buffer.of(0)])),
    ofClient.subarray(0, -1),
    Buffer.of(9),
  ])
    expect(() => host.redo(record)).toThrow('cannot be parsed');
  expect(() => host.redo(delegation)).toThrow('which no earlier record has');
  // No packet can keep a host from starting again.
  expect(recordFrom('b0', longer)).toBeUndefined();
  expect(() => host.redo(Buffer.concat(recordFrom('01', longer)))).not.toThrow();
});
