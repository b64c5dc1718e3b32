/**
 * # Malformed bytes
 *
 * Generates the kinds of input that commonly break parsers: empty, truncated, one byte too long, huge, with a bit
 * flipped, and messages that no correct host would send.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Random } from '../random.ts';

/** The default names of strangers. */
export const STRANGERS: readonly EndPoint[] = ['mallory', 'oscar'];

/** Far more bytes than any message of a host. */
export const HUGE_BYTES = 2_000;

/** Returns random malformed bytes, possibly derived from a captured message. */
export function malformedBytes(random: Random, captured: readonly Uint8Array[]): Uint8Array {
  // Copy explicitly, because `Buffer.slice` shares memory.
  const sample = captured.length > 0 ? new Uint8Array(random.pick(captured)) : new Uint8Array(16);
  switch (random.below(6)) {
    case 0:
      return sample.slice(0, random.below(sample.length));
    case 1: {
      const longer = new Uint8Array(sample.length + 1);
      longer.set(sample);
      longer[sample.length] = random.below(256);
      return longer;
    }
    case 2: {
      const offset = random.below(sample.length);
      sample[offset] = (sample[offset] ?? 0) ^ (1 << random.below(8));
      return sample;
    }
    case 3:
      return new Uint8Array(HUGE_BYTES).fill(random.below(256));
    case 4:
      return new Uint8Array(16).fill(255);
    default: {
      const noise = new Uint8Array(random.below(40));
      for (let offset = 0; offset < noise.length; offset++) noise[offset] = random.below(256);
      return noise;
    }
  }
}
