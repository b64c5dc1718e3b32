/**
 * # A minority stays down
 *
 * If a description does not state which hosts may stay down, a campaign ends with behaviours in which a minority does.
 * The description may not be meant to survive that. So a stall there is NOT GREEN rather than a violation, and comes
 * last, where it hides none. A campaign that is too short for the deep search omits these behaviours too, and says so.
 */
import { plural } from '../../../impl/support/counts.ts';
import type { CampaignFailure } from '../behaviour/failure.ts';
import type { CampaignRequest, MinorityTrial } from '../campaign.ts';
import type { AnyCampaignService } from '../services.ts';
import { runInThisThread } from './runInThisThread.ts';

const RUNS = 60;

/** Any other violation that the behaviours have is the `failure`. */
export function tryMinority(
  service: AnyCampaignService,
  { options, seed, searchesDeep }: CampaignRequest,
): { readonly minority?: MinorityTrial; readonly failure?: CampaignFailure | undefined } {
  const trial = service.withMinorityDown?.(options);
  if (trial === undefined) return {};
  if (!searchesDeep) return { minority: { behaviours: 0 } };
  const { tally, failure } = runInThisThread(trial, { options, seed, runs: RUNS });
  const { behaviours } = tally;
  const isStall =
    failure?.refusal.boundary === 'liveness' && failure.schedule?.thenFair?.silent.length !== 0;
  return isStall
    ? { minority: { behaviours, stall: failure } }
    : { minority: { behaviours }, failure };
}

export const formatStall = ({ refusal }: CampaignFailure): string =>
  `while a minority of the hosts stays down, a fair behaviour violates "${refusal.clause}". `
  + 'If a goal should skip dead hosts, let it read `live` instead of `hosts`. '
  + 'If the system needs all its hosts, add `faults: { staysDown: 0 }` to its description. '
  + '`staysDown` also takes a number for each role, or a condition';

/** The sentence of the verdict for a description that does not state its tolerance. */
export function formatMinorityTrial(trial: MinorityTrial | undefined): readonly string[] {
  if (trial === undefined || trial.stall !== undefined) return [];
  return [
    trial.behaviours === 0
      ? "No host stayed down in this short campaign; `faults: { staysDown: 'minority' }` tries that in any."
      : `Liveness also held in ${plural(trial.behaviours, 'further behaviour')} in which a minority stayed down.`,
  ];
}
