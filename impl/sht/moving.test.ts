import { expect, test } from 'vitest';
import { SteppedShtHost } from '../../harness/dev/testing/sht/steppedShtHost.ts';
import { type Content, KEY_INF, KEY_ZERO, type KeyRange, marshal } from './messages.ts';

const ALL: KeyRange = { low: KEY_ZERO, high: KEY_INF };
const shard = (range: KeyRange, recipient = 'b0'): Content => ({ type: 'shard', range, recipient });
const delegation = (range: KeyRange, ...entries: [bigint, string][]): Content => ({
  type: 'delegate',
  range,
  entries,
});

function hostWithKeys(
  count: bigint,
  parameters = {},
  valueAt = (_: bigint) => 'v',
): SteppedShtHost {
  const held = new SteppedShtHost(parameters);
  for (let key = 0n; key < count; key++) held.host.table.set(key, valueAt(key));
  return held;
}

/** Runs the host, acknowledging each delegation immediately. Returns the range and key count of each chunk. */
function drainDelegations(held: SteppedShtHost, recipient = 'b0'): (readonly [KeyRange, number])[] {
  const chunks: (readonly [KeyRange, number])[] = [];
  while (held.host.nextDeadline() === Number.NEGATIVE_INFINITY) {
    expect(held.step(0, 'deadline')).toBe('delegate');
    for (const content of held.sentContents()) {
      if (content.type === 'delegate') chunks.push([content.range, content.entries.length]);
    }
    held.deliver(recipient, { type: 'ack', seqno: held.host.peers.get(recipient)?.lastSent ?? 0 });
  }
  return chunks;
}

test('delegates a range in chunks of at most maxDelegationKeys', () => {
  const held = hostWithKeys(8n);
  expect(held.request('01', shard(ALL))).toBe('shard');
  expect(held.host.orders).toEqual([{ range: ALL, recipient: 'b0' }]);
  expect(held.host.table.size).toBe(8);
  expect(drainDelegations(held)).toEqual([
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

test('limits a chunk to maxDelegationBytes, but includes at least one key', () => {
  const held = hostWithKeys(5n, { maxValueBytes: 100 }, (key) => 'x'.repeat(key === 1n ? 50 : 5));
  held.request('01', shard({ low: 0n, high: 5n }));
  expect(drainDelegations(held)).toEqual([
    [{ low: 0n, high: 1n }, 1],
    [{ low: 1n, high: 2n }, 1],
    [{ low: 2n, high: 4n }, 2],
    [{ low: 4n, high: 5n }, 1],
  ]);
});

test('limits the delegations in flight separately for each recipient', () => {
  const held = hostWithKeys(30n);
  held.request('01', shard({ low: 0n, high: 15n }, 'b0'));
  held.request('01', shard({ low: 15n, high: 30n }, 'c0'));
  held.sent();
  const actions = [];
  while (held.host.nextDeadline() === Number.NEGATIVE_INFINITY)
    actions.push(held.step(0, 'deadline'));
  expect(actions).toEqual(['delegate', 'delegate', 'delegate', 'delegate']);
  expect(held.sent().map(({ dst }) => dst)).toEqual(['b0', 'b0', 'c0', 'c0']);
  held.deliver('c0', { type: 'ack', seqno: 1 });
  expect(held.step(0, 'deadline')).toBe('delegate');
  expect(held.sent()).toMatchObject([{ dst: 'c0' }]);
});

test.each([8, -1])(
  'after serving a client, delays the next chunk until the clock has moved by %i ms',
  (delay) => {
    const held = hostWithKeys(30n, { maxDelegationsUnderWay: 9 });
    const step = () => held.step(0, 'deadline');
    expect(held.host.scheduling.isLowPriority()).toBe(false);
    held.request('01', shard(ALL));
    held.request('02', { type: 'get', key: 29n });
    expect([held.host.scheduling.isLowPriority(), step(), step(), step()]).toEqual([
      true,
      'delegate',
      'idle',
      'idle',
    ]);
    expect(held.host.nextDeadline()).toBe(held.now + 8);
    // A clock that was set back ends the pause, too.
    held.now += delay;
    expect([step(), step(), step()]).toEqual(['idle', 'delegate', 'delegate']);
    expect(held.host.nextDeadline()).toBe(Number.NEGATIVE_INFINITY);
  },
);

test('in compatible mode, delegates a range immediately, and only if it fits into one message', () => {
  const held = hostWithKeys(4n, { compatible: true });
  expect(held.request('01', shard(ALL))).toBe('discard');
  expect(held.sentContents()).toEqual([]);
  expect(held.request('01', shard({ low: 1n, high: 9n }))).toBe('shard');
  expect(held.sent()).toMatchObject([
    { dst: '01', msg: { type: 'ack' } },
    { dst: 'b0', msg: { content: { range: { low: 1n, high: 9n }, entries: { length: 3 } } } },
  ]);
  expect(held.host.numDelegations).toBe(2);
  expect(held.host.orders).toEqual([]);
});

test('in compatible mode, counts a delegation but keeps the keys if no sequence number is left', () => {
  const held = hostWithKeys(2n, { compatible: true, maxSeqno: 1 });
  expect(held.request('01', shard({ low: 0n, high: 1n }))).toBe('shard');
  expect(held.request('02', shard({ low: 1n, high: 2n }))).toBe('shard');
  expect(held.host.numDelegations).toBe(3);
  expect(held.host.table.size).toBe(1);
  expect(held.host.isMine(1n)).toBe(true);
});

test('rejects a shard command if there are too many commands or ranges', () => {
  const held = new SteppedShtHost();
  for (const low of [0n, 10n]) held.request('01', shard({ low, high: low + 1n }));
  expect(held.request('02', shard({ low: 20n, high: 21n }))).toBe('refuse');
  const other = new SteppedShtHost();
  for (const low of [10n, 20n, 30n]) other.host.delegationMap.assign({ low, high: low + 1n }, 'c0');
  expect(other.request('02', shard({ low: 1n, high: 2n }))).toBe('refuse');
  for (const { host } of [held, other]) {
    const [rejection] = host.peers.get('02')?.unacked ?? [];
    expect(rejection?.content).toMatchObject({ reason: 'there are too many orders' });
  }
});

test('accepts shard commands only from administrators, if any are configured', () => {
  const held = new SteppedShtHost({}, { administrators: ['ad'] });
  expect(held.request('01', shard(ALL))).toBe('refuse');
  expect(held.sentContents()).toMatchObject([{ reason: 'only an administrator may move keys' }]);
  expect(held.request('ad', shard(ALL))).toBe('shard');
});

test('adopting a delegation replaces the contents of its range', () => {
  const held = new SteppedShtHost({}, { me: 'c0' });
  const { host } = held;
  host.table.set(12n, 'old');
  host.table.set(30n, 'kept');
  expect(held.request('b0', delegation({ low: 10n, high: 20n }, [11n, 'a'], [13n, 'b']))).toBe(
    'adopt',
  );
  expect([...host.table]).toEqual([
    [11n, 'a'],
    [13n, 'b'],
    [30n, 'kept'],
  ]);
  expect([9n, 10n, 19n, 20n].map((key) => host.isMine(key))).toEqual([false, true, true, false]);
  expect(host.numDelegations).toBe(2);
  expect(host.counters.keysAdopted).toBe(2);
});

test('keeps the first value of a duplicate key', () => {
  const held = new SteppedShtHost();
  const range = { low: 0n, high: 9n };
  expect(held.request('b0', delegation(range, [5n, 'a'], [4n, 'b'], [5n, 'd'], [3n, 'c']))).toBe(
    'adopt',
  );
  expect([...held.host.table].map(([, value]) => value)).toEqual(['c', 'b', 'a']);
});

test.each([
  ['in order', 2n ** 33n],
  ['with a repeated key', 2n ** 32n + 99n],
  ['with a key whose low half is too low', 2n ** 32n],
  ['with a key whose high half is too low', 500n],
])('a long delegation %s is adopted like a short one', (_, last) => {
  const held = new SteppedShtHost();
  const keys = [...Array.from({ length: 99 }, (_, index) => 2n ** 32n + BigInt(index + 1)), last];
  const entries = keys.map((key, index): [bigint, string] => [key, `${index}`]);
  // Entries stay packed only if the message has a buffer of its own.
  const content = delegation(ALL, ...entries);
  held.deliver('b0', Uint8Array.from(marshal({ type: 'single', seqno: 1, dst: 'a0', content })));
  expect(held.step(0, 'deadline')).toBe('adopt');
  const expected = [...new Map(entries.toReversed())].sort(([a], [b]) => Number(a - b));
  expect([...held.host.table]).toEqual(expected);
});

test('adopts a delegation from a host even if it exceeds the local limits', () => {
  const held = new SteppedShtHost();
  const { maxDelegationKeys, maxValueBytes } = held.host.constants.parameters;
  const long = 'x'.repeat(maxValueBytes + 1);
  const entries = Array.from({ length: maxDelegationKeys + 1 }, (_, key) => [BigInt(key), long]);
  expect(
    held.request('b0', delegation({ low: 0n, high: 9n }, ...(entries as [bigint, string][]))),
  ).toBe('adopt');
  expect([...held.host.table]).toEqual(entries);
  expect(held.request('02', delegation({ low: 0n, high: 9n }))).toBe('discard');
});

test('declines a shard command if the recipient was started with other options', () => {
  const links = { isRejected: (host: string) => host === 'b0', isConnected: () => true };
  const sendShard = (parameters: object, recipient: string) => {
    const held = new SteppedShtHost(parameters, { links });
    return [held.request('01', shard({ low: 0n, high: 5n }, recipient)), held.sentContents()[0]];
  };
  const rejection = { type: 'refusal', reason: 'the recipient was started with other options' };
  expect(sendShard({}, 'b0')).toEqual(['decline', rejection]);
  expect(sendShard({}, 'beef')).toEqual(['decline', rejection]);
  expect(sendShard({}, 'c0')).toEqual(['shard', undefined]);
  expect(sendShard({ compatible: true }, 'b0')[0]).toBe('shard');
});

test('adopts a delegation beyond its budget, then withholds acknowledgements from hosts', () => {
  const held = new SteppedShtHost({ maxStoreBytes: 100 });
  const incoming = delegation({ low: 0n, high: 9n }, [1n, 'a'], [2n, 'b']);
  const acks = () => held.sent().filter(({ msg }) => msg?.type === 'ack').length;
  expect([held.request('b0', incoming), acks()]).toEqual(['adopt', 1]);
  expect([held.request('b0', incoming), acks()]).toEqual(['adopt', 0]);
  const duplicate = { type: 'single', seqno: 2, dst: '', content: incoming } as const;
  expect([held.deliver('b0', duplicate), acks()]).toEqual(['acceptAgain', 0]);
  expect([held.request('01', { type: 'set', key: 1n, value: undefined }), acks()]).toEqual([
    'set',
    1,
  ]);
  expect([held.deliver('b0', duplicate), acks()]).toEqual(['acceptAgain', 1]);
});

test('never processes another shard command after reaching maxDelegations', () => {
  const held = new SteppedShtHost({ maxDelegations: 4 });
  expect(held.request('01', shard({ low: 0n, high: 1n }))).toBe('shard');
  expect(held.step(0, 'deadline')).toBe('delegate');
  expect(held.host.numDelegations).toBe(2);
  expect(held.request('01', { type: 'get', key: 5n })).toBe('get');
  expect(held.request('01', shard({ low: 5n, high: 6n }))).toBe('resend');
  expect(held.host.nextDeadline()).toBe(held.host.resentAt + 100);
  expect(
    held.deliver('02', { type: 'single', seqno: 1, dst: '', content: { type: 'get', key: 1n } }),
  ).toBe('ignore');
  expect(held.deliver('b0', { type: 'ack', seqno: 1 })).toBe('onAck');
  expect(held.host.nextDeadline()).toBe(Number.POSITIVE_INFINITY);
});

test('an accepted request is not processed at the low priority of a pending move', () => {
  const held = hostWithKeys(30n);
  held.request('01', shard(ALL));
  held.deliver('02', { type: 'single', seqno: 1, dst: 'a0', content: { type: 'get', key: 29n } });
  expect(held.host.scheduling.isLowPriority()).toBe(false);
});
