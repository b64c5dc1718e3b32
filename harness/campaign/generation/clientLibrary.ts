/**
 * # Behaviours in which clients use the client library
 *
 * In all other behaviours the clients are simulated, and may send messages that no client library sends.
 */

import { z } from '../../../impl/zod.ts';
import { Random } from '../../simulator/random.ts';
import type { TestCase } from '../services.ts';

export const librarySettings = z.strictObject({
  /** The maximum number of requests that a client has in flight. */
  inFlight: z.int().min(1),
  /** How long a client waits for a reply before it retries, in milliseconds. */
  retry: z.number().min(1),
  /** True if replicas announce that they take no reads, as with `compatible=true`. */
  withoutReads: z.boolean().optional(),
  /** Ignored. Stored failure files have it. */
  downgrades: z.boolean().optional(),
});

export type LibrarySettings = z.infer<typeof librarySettings>;

/** One behaviour in this many uses the client library. */
export const LIBRARY_EVERY = 8;

/** Enables the client library in some test cases. The plan's seed decides, so all other test cases are unaffected. */
export function withClientLibrary<Config>(
  { config, plan }: TestCase<Config>,
  every = LIBRARY_EVERY,
): TestCase<Config> {
  if (plan.seed % every !== 0) return { config, plan };
  const random = new Random(plan.seed);
  const clientLibrary: LibrarySettings = {
    inFlight: random.pick([1, 2, 4, 128]),
    retry: random.pick([50, 200, 1_000]),
    withoutReads: random.happens(0.2),
  };
  return { config: { ...config, clientLibrary }, plan };
}
