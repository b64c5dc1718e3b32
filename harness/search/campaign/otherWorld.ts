/**
 * # Failure files of another version of the simulated world
 *
 * A seed decides the order of events only within one version of the world. So if such a file is not refused any
 * more, that says nothing about the bug. Its faults and requests still mean the same, and are tried with other seeds.
 */
import { plural } from '../../../impl/commandLine/counts.ts';
import { type Failure, nameOfRefusal } from './failure.ts';
import { rerun } from './ofFailure.ts';
import { unlessStopped } from './search.ts';
import type { AnyCampaignService } from './services.ts';
import { timeLimit } from './shrink.ts';

const [MAX_SEEDS, MAX_SECONDS] = [100, 30];

export interface Repetition {
  /** The failure to replay: the one of the file, or the same with a seed that leads to its violation now. */
  readonly failure: Failure;
  readonly isRepeated: boolean;
  /** What the user has to know, if the seed of the file does not lead to its violation. */
  readonly note?: string;
}

export const isOfOtherWorld = ({ programs }: AnyCampaignService, { world }: Failure): boolean =>
  programs !== undefined && world !== programs.world;

/** With `full`, only the scenario is tried in which the failure was found. */
export function repeatInThisWorld(
  service: AnyCampaignService,
  failure: Failure,
  full = false,
): Repetition {
  if (!isOfOtherWorld(service, failure)) return { failure, isRepeated: true };
  const wanted = nameOfRefusal(failure.refusal);
  const { refusal, differs } = rerun(service, failure, { full });
  const found = differs ?? refusal;
  if (found && nameOfRefusal(found) === wanted) return { failure, isRepeated: true };
  const origin =
    'This file was written by another version of the simulated world, in which its seed led to another order of events.';
  const { config: shrunk, foundIn = shrunk } = failure;
  const signal = timeLimit(MAX_SECONDS);
  let tried = 0;
  while (tried < MAX_SEEDS && !signal.aborted && failure.refusal.boundary !== 'determinism') {
    const config = full || tried % 2 === 1 ? foundIn : shrunk;
    const plan = { ...failure.plan, seed: tried + 1 };
    const outcome = unlessStopped(() => service.behaviours(config).run(plan, { signal }));
    if (outcome === undefined) break;
    tried++;
    if (outcome.refusal === undefined || nameOfRefusal(outcome.refusal) !== wanted) continue;
    return {
      failure: { ...failure, config, foundIn: config, plan, world: service.programs?.world },
      isRepeated: true,
      note: `${origin}\nIts scenario leads to the same violation with the seed ${plan.seed}, which is shown here.`,
    };
  }
  const note = [
    `CANNOT REPEAT the violation of this file: ${failure.refusal.clause}.`,
    origin,
    `It did not occur with that seed${tried > 0 ? ` or with ${plural(tried, 'other seed')}` : ''}, but the bug may still be there.`,
    'Run a new campaign of the system to look for it, or replay the file with the version of ironfleet that wrote it.',
  ].join('\n');
  return { failure, isRepeated: false, note };
}
