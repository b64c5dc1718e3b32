import { expect, test } from 'vitest';
import {
  allocateAround,
  allocatePadded,
  copyInto,
  keepOnly,
  LONG_BYTES,
  PADDING_BYTES,
} from './allocate.ts';

const filled = (length: number): Uint8Array => allocatePadded(length).fill(7);

test('each layer wraps a long payload without copying it', () => {
  const value = filled(LONG_BYTES.value);
  const inner = allocateAround(value, 10, 5);
  const outer = allocateAround(inner, 3, 0);
  expect([inner.length, outer.length]).toEqual([LONG_BYTES.value + 15, LONG_BYTES.value + 18]);
  expect([inner.buffer, outer.buffer]).toEqual([value.buffer, value.buffer]);
  outer.fill(1, 0, 13).fill(2, -5);
  copyInto(value, outer, 13);
  expect(value.every((byte) => byte === 7)).toBe(true);
});

test('a payload that is almost long is wrapped too, and has little padding', () => {
  const value = filled(1_000_000);
  expect(allocateAround(value, 24, 0).buffer).toBe(value.buffer);
  expect(value.buffer.byteLength).toBeLessThan(1.1 * value.length);
});

test('padding is handed out only once, so bytes in use are never overwritten', () => {
  const value = filled(LONG_BYTES.value);
  const first = allocateAround(value, 10, 0);
  const second = allocateAround(value, 10, 0);
  expect(first.buffer).toBe(value.buffer);
  expect(second.buffer).not.toBe(value.buffer);
  copyInto(value, second, 10);
  expect(second.at(-1)).toBe(7);
});

test('keepOnly frees the rest of a message for use as padding', () => {
  const message = filled(LONG_BYTES.value + 24);
  const request = message.subarray(24);
  expect(allocateAround(request, 30, 0).buffer).not.toBe(message.buffer);
  keepOnly(request);
  expect(allocateAround(request, 30, 0).buffer).toBe(message.buffer);
});

test('a new buffer is allocated if the payload is short, unpadded, or needs more padding', () => {
  for (const [bytes, before, after] of [
    [filled(100), 1, 0],
    [new Uint8Array(LONG_BYTES.value), 1, 0],
    [filled(LONG_BYTES.value), PADDING_BYTES + 1, 0],
    [filled(LONG_BYTES.value), 0, PADDING_BYTES + 1],
  ] as const) {
    const around = allocateAround(bytes, before, after);
    expect(around.buffer).not.toBe(bytes.buffer);
    expect(around).toHaveLength(before + bytes.length + after);
  }
});
