import { expect, test } from 'vitest';
import { HeldShtHost } from '../../harness/testing/heldShtHost.ts';
import { type Content, KEY_INF, KEY_ZERO, type KeyRange, marshal } from './messages.ts';

const ALL: KeyRange = { low: KEY_ZERO, high: KEY_INF };
const shard = (range: KeyRange, recipient = 'b0'): Content => ({ type: 'shard', range, recipient });
const delegation = (range: KeyRange, ...entries: [bigint, string][]): Content => ({
  type: 'delegate',
  range,
  entries,
});

function filled(count: bigint, parameters = {}, valueAt = (_: bigint) => 'v'): HeldShtHost {
  const held = new HeldShtHost(parameters);
  for (let key = 0n; key < count; key++) held.host.table.set(key, valueAt(key));
  return held;
}

/** What the host hands on while everything is acknowledged at once: ranges and how many keys. */
function handedOn(held: HeldShtHost, recipient = 'b0'): (readonly [KeyRange, number])[] {
  const pieces: (readonly [KeyRange, number])[] = [];
  while (held.host.nextDeadline() === Number.NEGATIVE_INFINITY) {
    expect(held.step(0, 'deadline')).toBe('delegate');
    for (const content of held.said()) {
      if (content.type === 'delegate') pieces.push([content.range, content.entries.length]);
    }
    held.hear(recipient, { type: 'ack', seqno: held.host.peers.get(recipient)?.lastSent ?? 0 });
  }
  return pieces;
}

test('a range is handed on piece by piece, as many keys as may be in each', () => {
  const held = filled(8n);
  expect(held.ask('01', shard(ALL))).toBe('shard');
  expect(held.host.orders).toEqual([{ range: ALL, recipient: 'b0' }]);
  expect(held.host.table.size).toBe(8);
  expect(handedOn(held)).toEqual([
    [{ low: KEY_ZERO, high: 3n }, 3],
    [{ low: 3n, high: 6n }, 3],
    [{ low: 6n, high: KEY_INF }, 2],
  ]);
  const { host } = held;
  expect(host.orders).toEqual([]);
  expect(host.table.size).toBe(0);
  expect(host.delegationMap.ranges).toEqual([{ low: 0n, owner: 'b0' }]);
  expect(host.numDelegations).toBe(4);
  expect(host.counters.keysHandedOn).toBe(8);
});

test('and as many bytes, but one key at least', () => {
  const held = filled(5n, { maxValueBytes: 100 }, (key) => 'x'.repeat(key === 1n ? 50 : 5));
  held.ask('01', shard({ low: 0n, high: 5n }));
  expect(handedOn(held)).toEqual([
    [{ low: 0n, high: 1n }, 1],
    [{ low: 1n, high: 2n }, 1],
    [{ low: 2n, high: 4n }, 2],
    [{ low: 4n, high: 5n }, 1],
  ]);
});

test('only so many are on their way to one host; meanwhile another gets its own', () => {
  const held = filled(30n);
  held.ask('01', shard({ low: 0n, high: 15n }, 'b0'));
  held.ask('01', shard({ low: 15n, high: 30n }, 'c0'));
  held.sent();
  const taken = [];
  while (held.host.nextDeadline() === Number.NEGATIVE_INFINITY)
    taken.push(held.step(0, 'deadline'));
  expect(taken).toEqual(['delegate', 'delegate', 'delegate', 'delegate']);
  expect(held.sent().map(({ dst }) => dst)).toEqual(['b0', 'b0', 'c0', 'c0']);
  held.hear('c0', { type: 'ack', seqno: 1 });
  expect(held.step(0, 'deadline')).toBe('delegate');
  expect(held.sent()).toMatchObject([{ dst: 'c0' }]);
});

test.each([8, -1])('after a client was served, the next piece waits until %i ms later', (later) => {
  const held = filled(30n, { maxDelegationsUnderWay: 9 });
  const act = () => held.step(0, 'deadline');
  expect(held.host.isPatient).toBe(false);
  held.ask('01', shard(ALL));
  held.ask('02', { type: 'get', key: 29n });
  expect([held.host.isPatient, act(), act(), act()]).toEqual([true, 'delegate', 'idle', 'idle']);
  expect(held.host.nextDeadline()).toBe(held.now + 8);
  // A clock that was set back ends the pause, too.
  held.now += later;
  expect([act(), act(), act()]).toEqual(['idle', 'delegate', 'delegate']);
  expect(held.host.nextDeadline()).toBe(Number.NEGATIVE_INFINITY);
});

test('the original hands on at once what one message can carry, and nothing else', () => {
  const held = filled(4n, { compatible: true });
  expect(held.ask('01', shard(ALL))).toBe('discard');
  expect(held.said()).toEqual([]);
  expect(held.ask('01', shard({ low: 1n, high: 9n }))).toBe('shard');
  expect(held.sent()).toMatchObject([
    { dst: '01', msg: { type: 'ack' } },
    { dst: 'b0', msg: { content: { range: { low: 1n, high: 9n }, entries: { length: 3 } } } },
  ]);
  expect(held.host.numDelegations).toBe(2);
  expect(held.host.orders).toEqual([]);
});

test('it counts a delegation for which no number is left, and keeps the keys', () => {
  const held = filled(2n, { compatible: true, maxSeqno: 1 });
  expect(held.ask('01', shard({ low: 0n, high: 1n }))).toBe('shard');
  expect(held.ask('02', shard({ low: 1n, high: 2n }))).toBe('shard');
  expect(held.host.numDelegations).toBe(3);
  expect(held.host.table.size).toBe(1);
  expect(held.host.isMine(1n)).toBe(true);
});

test('an order is refused: there are too many, or too many ranges', () => {
  const held = new HeldShtHost();
  for (const low of [0n, 10n]) held.ask('01', shard({ low, high: low + 1n }));
  expect(held.ask('02', shard({ low: 20n, high: 21n }))).toBe('refuse');
  const other = new HeldShtHost();
  for (const low of [10n, 20n, 30n]) other.host.delegationMap.assign({ low, high: low + 1n }, 'c0');
  expect(other.ask('02', shard({ low: 1n, high: 2n }))).toBe('refuse');
  for (const { host } of [held, other]) {
    const [refusal] = host.peers.get('02')?.unacked ?? [];
    expect(refusal?.content).toMatchObject({ reason: 'there are too many orders' });
  }
});

test('where there are administrators, only they may give orders', () => {
  const held = new HeldShtHost({}, { administrators: ['ad'] });
  expect(held.ask('01', shard(ALL))).toBe('refuse');
  expect(held.said()).toMatchObject([{ reason: 'only an administrator may move keys' }]);
  expect(held.ask('ad', shard(ALL))).toBe('shard');
});

test('what another host hands on is adopted: the range is as the message says', () => {
  const held = new HeldShtHost({}, { me: 'c0' });
  const { host } = held;
  host.table.set(12n, 'old');
  host.table.set(30n, 'kept');
  expect(held.ask('b0', delegation({ low: 10n, high: 20n }, [11n, 'a'], [13n, 'b']))).toBe('adopt');
  expect([...host.table]).toEqual([
    [11n, 'a'],
    [13n, 'b'],
    [30n, 'kept'],
  ]);
  expect([9n, 10n, 19n, 20n].map((key) => host.isMine(key))).toEqual([false, true, true, false]);
  expect(host.numDelegations).toBe(2);
  expect(host.counters.keysAdopted).toBe(2);
});

test('of a repeated key the first value counts', () => {
  const held = new HeldShtHost();
  const range = { low: 0n, high: 9n };
  expect(held.ask('b0', delegation(range, [5n, 'a'], [4n, 'b'], [5n, 'd'], [3n, 'c']))).toBe(
    'adopt',
  );
  expect([...held.host.table].map(([, value]) => value)).toEqual(['c', 'b', 'a']);
});

test.each([
  ['in order', 2n ** 33n],
  ['with a repeated key', 2n ** 32n + 99n],
  ['with a key whose low half is too low', 2n ** 32n],
  ['with a key whose high half is too low', 500n],
])('a long delegation %s is adopted as a short one is', (_, last) => {
  const held = new HeldShtHost();
  const keys = [...Array.from({ length: 99 }, (_, place) => 2n ** 32n + BigInt(place + 1)), last];
  const entries = keys.map((key, place): [bigint, string] => [key, `${place}`]);
  // Entries stay in their message only if it has its memory to itself.
  const content = delegation(ALL, ...entries);
  held.hear('b0', Uint8Array.from(marshal({ type: 'single', seqno: 1, dst: 'a0', content })));
  expect(held.step(0, 'deadline')).toBe('adopt');
  const expected = [...new Map(entries.toReversed())].sort(([a], [b]) => Number(a - b));
  expect([...held.host.table]).toEqual(expected);
});

test('whatever a host hands on is adopted, beyond the limits of this host, too', () => {
  const held = new HeldShtHost();
  const { maxDelegationKeys, maxValueBytes } = held.host.constants.parameters;
  const long = 'x'.repeat(maxValueBytes + 1);
  const entries = Array.from({ length: maxDelegationKeys + 1 }, (_, key) => [BigInt(key), long]);
  expect(
    held.ask('b0', delegation({ low: 0n, high: 9n }, ...(entries as [bigint, string][]))),
  ).toBe('adopt');
  expect([...held.host.table]).toEqual(entries);
  expect(held.ask('02', delegation({ low: 0n, high: 9n }))).toBe('discard');
});

test('an order is refused if its recipient was started with other options', () => {
  const links = { isRefused: (host: string) => host === 'b0', isConnected: () => true };
  const ask = (parameters: object, recipient: string) => {
    const held = new HeldShtHost(parameters, { links });
    return [held.ask('01', shard({ low: 0n, high: 5n }, recipient)), held.said()[0]];
  };
  const refusal = { type: 'refusal', reason: 'the recipient was started with other options' };
  expect(ask({}, 'b0')).toEqual(['decline', refusal]);
  expect(ask({}, 'beef')).toEqual(['decline', refusal]);
  expect(ask({}, 'c0')).toEqual(['shard', undefined]);
  expect(ask({ compatible: true }, 'b0')[0]).toBe('shard');
});

test('a host that is handed more than it has room for adopts it, and lets others wait', () => {
  const held = new HeldShtHost({ maxStoreBytes: 100 });
  const comes = delegation({ low: 0n, high: 9n }, [1n, 'a'], [2n, 'b']);
  const acks = () => held.sent().filter(({ msg }) => msg?.type === 'ack').length;
  expect([held.ask('b0', comes), acks()]).toEqual(['adopt', 1]);
  expect([held.ask('b0', comes), acks()]).toEqual(['adopt', 0]);
  const again = { type: 'single', seqno: 2, dst: '', content: comes } as const;
  expect([held.hear('b0', again), acks()]).toEqual(['acceptAgain', 0]);
  expect([held.ask('01', { type: 'set', key: 1n, value: undefined }), acks()]).toEqual(['set', 1]);
  expect([held.hear('b0', again), acks()]).toEqual(['acceptAgain', 1]);
});

test('a host that has taken part in too many delegations keeps the next for ever', () => {
  const held = new HeldShtHost({ maxDelegations: 4 });
  expect(held.ask('01', shard({ low: 0n, high: 1n }))).toBe('shard');
  expect(held.step(0, 'deadline')).toBe('delegate');
  expect(held.host.numDelegations).toBe(2);
  expect(held.ask('01', { type: 'get', key: 5n })).toBe('get');
  expect(held.ask('01', shard({ low: 5n, high: 6n }))).toBe('resend');
  expect(held.host.nextDeadline()).toBe(held.host.resentAt + 100);
  expect(
    held.hear('02', { type: 'single', seqno: 1, dst: '', content: { type: 'get', key: 1n } }),
  ).toBe('ignore');
  expect(held.hear('b0', { type: 'ack', seqno: 1 })).toBe('hearAck');
  expect(held.host.nextDeadline()).toBe(Number.POSITIVE_INFINITY);
});
