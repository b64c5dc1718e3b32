/** # Steady delays in campaigns of hosts */
import {
  randomSteadyDelays,
  STEADY_RATE,
  type SteadyDelays,
} from '../../simulator/faults/steadyDelays.ts';
import { Random } from '../../simulator/random.ts';
import type { TestCase } from '../services.ts';

/** Mixed into the plan's seed, so that no other choice depends on this one. */
const SALT = 0x3c6e_f372;

/** Links are as slow as those between regions of one continent. A disk is delayed at each write and each flush. */
const LIMITS = { maxLinkMs: 40, maxDiskMs: 4 };

/** Gives a share of the behaviours steady delays, which apply once the network has healed. */
export function withSteadyDelays<Config extends { steadyDelays?: SteadyDelays | undefined }>(
  { config, plan }: TestCase<Config>,
  hosts: number,
  rate = STEADY_RATE,
): TestCase<Config> {
  const random = new Random(plan.seed ^ SALT);
  if (!random.happens(rate)) return { config, plan };
  return { config: { ...config, steadyDelays: randomSteadyDelays(random, hosts, LIMITS) }, plan };
}
