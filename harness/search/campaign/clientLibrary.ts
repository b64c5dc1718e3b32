/**
 * # Behaviours in which clients use the client library
 *
 * In all others clients are simulated, and may send messages that no client library sends.
 */
import { z } from 'zod';
import { Random } from '../../simulation/random.ts';
import type { TestCase } from './services.ts';

export const librarySettings = z.strictObject({
  /** How many requests a client has under way at once, at most. */
  inFlight: z.int().min(1),
  /** After how long without an answer it asks again, in milliseconds. */
  retry: z.number().min(1),
  /** Whether replicas may come back as an earlier release, as hosts of the hash table always may. */
  downgrades: z.boolean().optional(),
});

export type LibrarySettings = z.infer<typeof librarySettings>;

/** One behaviour in this many is one of them. */
export const LIBRARY_EVERY = 8;

/** Decides by the seed, which leads to the same other behaviours as without client libraries. */
export function withClientLibrary<Config>({ config, plan }: TestCase<Config>): TestCase<Config> {
  if (plan.seed % LIBRARY_EVERY !== 0) return { config, plan };
  const random = new Random(plan.seed);
  const clientLibrary: LibrarySettings = {
    inFlight: random.pick([1, 2, 4, 128]),
    retry: random.pick([50, 200, 1_000]),
    downgrades: random.happens(0.5),
  };
  return { config: { ...config, clientLibrary }, plan };
}
