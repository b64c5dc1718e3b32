/**
 * # Failure files from another version of the simulated world
 *
 * A seed determines the order of events only within one version of the world. So if such a file no longer reproduces
 * its violation, the bug may still exist. Its faults and requests keep their meaning, and are retried with other seeds.
 */
import { plural } from '../../../impl/support/counts.ts';
import { type CampaignFailure, violationKey } from '../behaviour/failure.ts';
import { unlessStopped } from '../search.ts';
import type { AnyCampaignService } from '../services.ts';
import { rerun } from './rerun.ts';
import { timeLimit } from './shrink.ts';

const MAX_SEEDS = 100;
const MAX_SECONDS = 30;

export interface Reproduction {
  /** The failure to replay: the original, or a copy with a seed that reproduces the violation in this version. */
  readonly failure: CampaignFailure;
  readonly isReproduced: boolean;
  /** An explanation for the user, if the file's seed does not reproduce the violation. */
  readonly note?: string;
}

export const hasOtherWorldVersion = (
  { programs }: AnyCampaignService,
  { world }: CampaignFailure,
): boolean => programs !== undefined && world !== programs.world;

/**
 * Searches for a seed that reproduces the failure. With `full`, tries only the original scenario, not the shrunk one.
 */
export function reproduceInCurrentWorld(
  service: AnyCampaignService,
  failure: CampaignFailure,
  full = false,
): Reproduction {
  if (!hasOtherWorldVersion(service, failure)) return { failure, isReproduced: true };
  const targetKey = violationKey(failure.refusal);
  const { violation: found, differs } = rerun(service, failure, { full });
  const violation = differs ?? found;
  if (violation && violationKey(violation) === targetKey) return { failure, isReproduced: true };
  const origin =
    'This file was written by another version of the simulated world, in which its seed led to another order of events.';
  const { config: shrunk, foundIn = shrunk } = failure;
  const signal = timeLimit(MAX_SECONDS);
  let seedsTried = 0;
  while (seedsTried < MAX_SEEDS && !signal.aborted && failure.refusal.boundary !== 'determinism') {
    const config = full || seedsTried % 2 === 1 ? foundIn : shrunk;
    const plan = { ...failure.plan, seed: seedsTried + 1 };
    const outcome = unlessStopped(() => service.behaviours(config).run(plan, { signal }));
    if (outcome === undefined) break;
    seedsTried++;
    if (outcome.violation === undefined || violationKey(outcome.violation) !== targetKey) continue;
    return {
      failure: { ...failure, config, foundIn: config, plan, world: service.programs?.world },
      isReproduced: true,
      note: `${origin}\nIts scenario leads to the same violation with the seed ${plan.seed}, which is shown here.`,
    };
  }
  const note = [
    `CANNOT REPEAT the violation of this file: ${failure.refusal.clause}.`,
    origin,
    `It did not occur with that seed${seedsTried > 0 ? ` or with ${plural(seedsTried, 'other seed')}` : ''}, but the bug may still be there.`,
    'Run a new campaign of the system to look for it, or replay the file with the version of ironfleet that wrote it.',
  ].join('\n');
  return { failure, isReproduced: false, note };
}
