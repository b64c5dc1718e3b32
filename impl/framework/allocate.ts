/**
 * # Allocating message buffers
 *
 * Allocating a short byte array costs more than filling it. So short arrays are cut from larger slabs, and each is
 * written only once.
 *
 * Copying a long array is slow, mainly because the operating system must supply the memory. So long incoming payloads
 * are allocated with padding on both sides. A message that carries one is built around it without copying: each layer
 * writes its header into the padding.
 */
import { Limit, ProcessLocal } from './probes.ts';

/** Also the maximum amount of memory that one short array keeps alive. */
const SLAB_BYTES = new Limit(64 * 1024, {
  name: 'slabBytes',
  scope: 'memory',
  small: [16_384],
  goal: 'the pool of messages needs another slab',
});
/** Longer arrays are allocated individually. */
const MAX_POOLED_BYTES = new Limit(16 * 1024, {
  name: 'pooledBytes',
  scope: 'memory',
  small: [0, 100],
  goal: 'a message is too long for the pool',
});

const POOL = new ProcessLocal(() => ({ slab: new ArrayBuffer(SLAB_BYTES.value), used: 0 }));

/** Returns `length` zeroed bytes. */
export function allocate(length: number): Uint8Array {
  if (MAX_POOLED_BYTES.isExceededBy(length)) return new Uint8Array(length);
  const pool = POOL.value;
  if (SLAB_BYTES.isExceededBy(pool.used + length)) {
    pool.slab = new ArrayBuffer(SLAB_BYTES.value);
    pool.used = 0;
  }
  const bytes = new Uint8Array(pool.slab, pool.used, length);
  pool.used = (pool.used + length + 7) & ~7;
  return bytes;
}

/** The length from which avoiding a copy pays off. */
export const LONG_BYTES = new Limit(1024 * 1024, {
  name: 'longBytes',
  scope: 'replicaServer',
  small: [600, 2_000],
  goal: 'a long message is sent in chunks',
});

/** Spare bytes on each side of a long payload. */
export const PADDING_BYTES = 64 * 1024;

/**
 * A payload of this share of `LONG_BYTES` is padded too, by a share of its own length. Each buffer that it saves would
 * bring the next full garbage collection closer.
 */
const MEDIUM = { lengthShare: 1 / 8, paddingShare: 1 / 32 };

const isPadded = (length: number): boolean => length >= MEDIUM.lengthShare * LONG_BYTES.value;

/** The range of each padded buffer that is in use. */
const inUse = new WeakMap<ArrayBufferLike, { from: number; to: number }>();

/** Returns `length` uninitialised bytes, with padding unless they are short. */
export function allocatePadded(length: number): Buffer {
  if (!isPadded(length)) return Buffer.allocUnsafe(length);
  const padding =
    length < LONG_BYTES.value ? Math.ceil(MEDIUM.paddingShare * length) : PADDING_BYTES;
  const bytes = Buffer.from(new ArrayBuffer(padding + length + padding), padding, length);
  keepOnly(bytes, true);
  return bytes;
}

/** Marks all of a padded buffer but these bytes as free padding. Ignores other buffers, unless `isNew` adds one. */
export function keepOnly({ buffer, byteOffset, length }: Uint8Array, isNew = false): void {
  if (isNew || inUse.has(buffer)) inUse.set(buffer, { from: byteOffset, to: byteOffset + length });
}

/**
 * Allocates a message for `bytes` with `before` and `after` extra bytes. If enough padding is free, returns a view that
 * already contains `bytes`.
 */
export function allocateAround(bytes: Uint8Array, before: number, after: number): Uint8Array {
  const { buffer, byteOffset, length } = bytes;
  const used = isPadded(length) ? inUse.get(buffer) : undefined;
  const from = byteOffset - before;
  const size = before + length + after;
  const isFree =
    used?.from === byteOffset
    && used.to === byteOffset + length
    && from >= 0
    && from + size <= buffer.byteLength;
  if (!isFree) return allocate(size);
  const message = new Uint8Array(buffer, from, size);
  keepOnly(message);
  return message;
}

/** Copies `value` to `offset` in `target`, unless it already occupies that memory. */
export function copyInto(value: Uint8Array, target: Uint8Array, offset: number): void {
  const isSameMemory =
    value.buffer === target.buffer && value.byteOffset === target.byteOffset + offset;
  if (!isSameMemory) target.set(value, offset);
}

/** True if a message is long enough to be sent in chunks. */
export const isLong = ({ length }: Uint8Array): boolean => LONG_BYTES.isReachedBy(length);
