import { expect, test } from 'vitest';
import { HeldPackets } from './heldPackets.ts';

test('a send is compared with the unsent packets only if it may be one of them', () => {
  let reads = 0;
  const packet = (length) => ({
    src: 'a',
    dst: 'b',
    msg: {
      get length() {
        reads++;
        return length;
      },
    },
  });
  const held = new HeldPackets(
    () => undefined,
    () => false,
  );
  const omitted = Array.from({ length: 1_000 }, (_, index) => packet(index));
  held.settle(omitted, held.account(omitted, []));
  reads = 0;
  expect(held.account([], [packet(1_000)]).extra).toHaveLength(1);
  expect(held.account([packet(1_000)], [packet(1_000)]).settled).toEqual(new Set([1_000]));
  expect(reads).toBeLessThan(10);
  expect(held.account([], [packet(7)]).settled).toEqual(new Set([7]));
});
