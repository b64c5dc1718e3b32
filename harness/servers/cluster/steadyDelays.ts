/** # Steady delays in campaigns of the built-in servers, which are the first machines of their worlds */
import { randomSteadyDelays, STEADY_RATE } from '../../simulator/faults/steadyDelays.ts';
import type { Random } from '../../simulator/random.ts';
import type { SmallLimits } from '../../simulator/smallLimits.ts';

const MAX_FLUSH_MS = 10;
/** With a small `flushBytes`, a snapshot takes thousands of flushes. */
const MAX_TINY_FLUSH_MS = 1;

/** The share among behaviours that change the members, where it matters most which majority answers first. */
const CHANGING_RATE = 0.75;

interface ServerScenario {
  readonly latency: number;
  readonly setup: { readonly servers: number; readonly limits?: SmallLimits | undefined };
}

/**
 * Deadlines are multiples of the scenario's latency, so no link or flush takes longer. Call this last, so that the rest
 * of the scenario does not depend on its random numbers.
 */
export function withSteadyDelays<Scenario extends ServerScenario>(
  random: Random,
  base: Scenario,
  changesMembers = false,
): Scenario {
  if (!random.happens(changesMembers ? CHANGING_RATE : STEADY_RATE)) return base;
  const flushMs = base.setup.limits?.['flushBytes'] ? MAX_TINY_FLUSH_MS : MAX_FLUSH_MS;
  const limits = { maxLinkMs: base.latency, maxDiskMs: Math.min(base.latency, flushMs) };
  // One more server may join.
  return { ...base, steadyDelays: randomSteadyDelays(random, base.setup.servers + 1, limits) };
}
