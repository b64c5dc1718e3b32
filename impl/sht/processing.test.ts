import { expect, test } from 'vitest';
import { SteppedShtHost } from '../../harness/dev/testing/sht/steppedShtHost.ts';
import { type Content, KEY_INF, KEY_ZERO, MAX_STATUS_RANGES } from './messages.ts';

const get = (key: bigint): Content => ({ type: 'get', key });
const set = (key: bigint, value: string | undefined): Content => ({ type: 'set', key, value });
const OWNED_RANGE = { low: 10n, high: 20n };

/** Returns a host that owns only keys 10 to 19. */
function hostWithRange(parameters = {}): SteppedShtHost {
  const held = new SteppedShtHost(parameters);
  held.host.delegationMap.assign({ low: KEY_ZERO, high: KEY_INF }, 'b0');
  held.host.delegationMap.assign(OWNED_RANGE, 'a0');
  return held;
}

test('distinguishes keys in all 64 bits', () => {
  const held = new SteppedShtHost();
  held.request('01', set(KEY_INF - 1n, 'a'));
  held.request('01', set(KEY_INF - 2n, 'b'));
  held.sent();
  held.request('01', get(KEY_INF - 1n));
  expect(held.sentContents()).toEqual([{ type: 'reply', key: KEY_INF - 1n, value: 'a' }]);
});

test('rejects an oversized value regardless of the key’s owner, silently in compatible mode', () => {
  for (const key of [10n, 20n]) {
    const held = hostWithRange();
    expect(held.request('01', set(key, '123456789'))).toBe('refuse');
    expect(held.sentContents()).toEqual([{ type: 'refusal', reason: 'the value is too long' }]);
    const original = hostWithRange({ compatible: true });
    expect(original.request('01', set(key, '123456789'))).toBe('discard');
    expect(original.sentContents()).toEqual([]);
    expect(original.host.table.size).toBe(0);
  }
});

test('a full host rejects only writes that need more space', () => {
  const held = hostWithRange({ maxStoreBytes: 2 * 64 + 3 });
  const cases: readonly (readonly [Content, string])[] = [
    [set(10n, 'ab'), 'set'],
    [set(11n, 'cd'), 'refuse'],
    [set(11n, 'c'), 'set'],
    [set(12n, ''), 'refuse'],
    [set(10n, 'abc'), 'refuse'],
    [set(10n, 'xy'), 'set'],
    [get(11n), 'get'],
    [set(20n, 'elsewhere'.slice(0, 8)), 'redirect'],
    [set(10n, undefined), 'set'],
    [set(12n, 'ef'), 'set'],
  ];
  for (const [content, action] of cases) {
    expect([content, held.request('01', content)]).toEqual([content, action]);
    held.deliver('01', { type: 'ack', seqno: held.host.peers.get('01')?.lastSent ?? 0 });
  }
  expect(held.sentContents()).toContainEqual({ type: 'refusal', reason: 'the store is full' });
  expect(held.host.counters.writesRefused).toBe(3);
  expect([...held.host.table]).toEqual([
    [11n, 'c'],
    [12n, 'ef'],
  ]);
  const original = hostWithRange({ compatible: true, maxStoreBytes: 64 });
  expect(original.request('01', set(10n, 'a'))).toBe('discard');
});

test('discards a request if no sequence number is left for its answer', () => {
  const held = hostWithRange({ maxSeqno: 2 });
  expect(held.request('01', set(10n, 'a'))).toBe('set');
  expect(held.request('01', get(10n))).toBe('get');
  const requests = [get(10n), set(11n, 'b'), get(20n), set(20n, ''), set(10n, '123456789')];
  held.deliver('01', { type: 'ack', seqno: 2 });
  expect(requests.map((content) => held.request('01', content))).toEqual(
    requests.map(() => 'discard'),
  );
  expect([...held.host.table]).toEqual([[10n, 'a']]);
});

test('a status lists a limited number of ranges, starting at the requested bound', () => {
  const held = new SteppedShtHost();
  for (let low = 1n; low < 1_000n; low += 2n) {
    held.host.delegationMap.assign({ low, high: low + 1n }, 'b0');
  }
  const statusFrom = (from: bigint) => {
    held.request('01', { type: 'statusRequest', from, samples: 0 });
    held.deliver('01', { type: 'ack', seqno: held.host.peers.get('01')?.lastSent ?? 0 });
    const [status] = held.sentContents();
    return status?.type === 'status' ? [status.ranges.length, status.until] : [];
  };
  expect(statusFrom(KEY_ZERO)).toEqual([MAX_STATUS_RANGES, 256n]);
  expect(statusFrom(256n)).toEqual([MAX_STATUS_RANGES, 512n]);
  expect(statusFrom(900n)).toEqual([101, KEY_INF]);
  expect(statusFrom(KEY_INF)).toEqual([1, KEY_INF]);
});

test('only administrators receive key samples', () => {
  const held = new SteppedShtHost({}, { administrators: ['ad'] });
  held.request('01', set(7n, 'x'));
  held.sent();
  for (const src of ['01', 'ad'])
    held.request(src, { type: 'statusRequest', from: 0n, samples: 9 });
  expect(held.sentContents()).toMatchObject([
    { keys: 1, samples: [] },
    { keys: 1, samples: [7n] },
  ]);
});
