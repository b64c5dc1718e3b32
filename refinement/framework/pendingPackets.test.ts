import { expect, test } from 'vitest';
import { MAX_PENDING_PACKETS, PendingPackets } from './pendingPackets.ts';

const packet = (msg, dst = 'b') => ({ src: 'a', dst, msg });
const IN_ORDER = { isInOrder: true, isReliable: false };
const AT_MOST_ONCE = { isInOrder: false, isReliable: true };

function pendingOf(channels, ...packets) {
  const pending = new PendingPackets(channels);
  for (const each of packets) pending.add(each);
  return pending;
}

test.each([
  ['a duplicating', undefined, [1, 2, 3, 4]],
  ['an unordered', AT_MOST_ONCE, [1, 2, 4]],
  ['an ordered', IN_ORDER, [1, 4]],
])('%s network keeps the packets that may still arrive', (_, channels, expected) => {
  const pending = pendingOf(channels, packet(1, 'c'), packet(2), packet(3), packet(4));
  pending.receive(packet(3));
  expect(pending.all.map(({ msg }) => msg)).toEqual(expected);
});

test.each([
  ['a duplicating', undefined, ['33', '13', '31', '23', '32']],
  ['an unordered', AT_MOST_ONCE, ['13', '31', '23', '32']],
  ['an ordered', IN_ORDER, ['13', '31', '23']],
])('%s network pairs packets in the orders in which they may arrive', (_, channels, expected) => {
  const pending = pendingOf(channels, packet(1, 'c'), packet(2), packet(3));
  const pairs = [...pending.pairsOf(2)].map(([first, second]) => `${first.msg}${second.msg}`);
  expect(pairs).toEqual(expected);
});

test('a receipt that may be of a later copy drops the packets before that copy', () => {
  const pending = pendingOf(IN_ORDER, packet(1), packet(2), packet(1), packet(3));
  pending.receive(packet(1));
  expect(pending.all).toEqual([packet(3)]);
});

test('the oldest packet makes way for a new one', () => {
  const packets = Array.from({ length: MAX_PENDING_PACKETS + 1 }, (_, index) => packet(index));
  expect(pendingOf(undefined, ...packets).all).toEqual(packets.slice(1));
});
