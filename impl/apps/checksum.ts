/**
 * # Checksums of replies and states
 *
 * They detect accidents, not attacks. Logs store them and servers exchange them, so every release must compute the same.
 */
import { crc32 } from 'node:zlib';
import type { Service } from './service.ts';
import { snapshotOf } from './snapshots.ts';

/** One step reads about this much of a state, which takes a fraction of a millisecond. */
const STEP_BYTES = 64 * 1024;

/** Any odd number would keep a single difference from being lost. This is the prime of FNV. */
const MULTIPLIER = 0x0100_0193;

/** Extends the checksum of a sequence by one element. The empty sequence has the checksum 0. */
export const extendChecksum = (checksum: number, element: number): number =>
  (Math.imul(checksum, MULTIPLIER) + element) >>> 0;

/** A reply that is too long to be sent is only a length. */
export const replyChecksum = (reply: Uint8Array | number): number =>
  typeof reply === 'number' ? reply : crc32(reply) + reply.length;

/** Computes the checksum of the current state. The caller must take the first step at once, and later all others. */
export const stateChecksum = (app: Service): Iterator<unknown, number> =>
  app.checksumInSteps?.() ?? chunksChecksum(snapshotOf(app));

/** Computes the CRC-32 of the concatenated chunks, in steps. */
export function* chunksChecksum(chunks: Iterator<Uint8Array>): Generator<void, number> {
  const scratch = Buffer.allocUnsafeSlow(STEP_BYTES);
  let checksum = 0;
  let stepBytes = 0;
  for (let chunk = chunks.next(scratch); !chunk.done; chunk = chunks.next(scratch)) {
    for (let offset = 0; offset < chunk.value.length; offset += STEP_BYTES) {
      const part = chunk.value.subarray(offset, offset + STEP_BYTES);
      checksum = crc32(part, checksum);
      stepBytes += part.length;
      if (stepBytes < STEP_BYTES) continue;
      stepBytes = 0;
      yield;
    }
  }
  return checksum;
}
