/**
 * # The search for a reachable violation
 *
 * A counterexample to induction may start in an unreachable state. A violation that the explorer or a campaign reaches
 * shows that no further invariant can help. The limits are counts, so the result is the same on every machine.
 */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { runBatch } from '../../search/campaign/batch.ts';
import type { CampaignFailure } from '../../search/campaign/behaviour/failure.ts';
import type { CampaignOptions } from '../../search/campaign/generation/settings.ts';
import { type FirstStatesResult, firstStates } from '../../search/explorer/firstStates.ts';
import { STEP_TIMEOUT_MS } from '../../simulation/supervision/stepTimeout.ts';
import { campaignAt, type System } from '../../system/system.ts';

const MAX_STATES = 10_000;
const BATCH = { seed: 1, patience: STEP_TIMEOUT_MS };

export interface SearchLimits {
  /** Whether the explorer runs before the campaign. */
  readonly explores: boolean;
  readonly behaviours: number;
}

export const DEFAULT_SEARCH: SearchLimits = { explores: true, behaviours: 100 };

export interface Reachability {
  readonly states: number;
  readonly behaviours: number;
  readonly failure: CampaignFailure | undefined;
  /** True if the explorer found a violation that the simulator, whose timers wait, could not repeat. */
  readonly isOnlyExplored: boolean;
}

export const NO_SEARCH: Reachability = {
  states: 0,
  behaviours: 0,
  failure: undefined,
  isOnlyExplored: false,
};

export async function searchReachable(
  system: System,
  options: CampaignOptions,
  { explores, behaviours }: SearchLimits = DEFAULT_SEARCH,
): Promise<Reachability> {
  const { explored, failure: shortest }: FirstStatesResult = explores
    ? await exploreFirst(system, options)
    : { explored: [] };
  const batch = shortest
    ? undefined
    : runBatch(campaignAt(system, 'protocol'), { ...BATCH, runs: behaviours, options });
  const found = shortest ?? batch?.failure;
  const failure = found?.refusal.boundary === 'liveness' ? undefined : found;
  return {
    states: explored.reduce((sum, { states }) => sum + states, 0),
    behaviours: batch?.tally.behaviours ?? 0,
    failure,
    isOnlyExplored: failure === undefined && explored.some(({ isRefused }) => isRefused),
  };
}

async function exploreFirst(system: System, options: CampaignOptions): Promise<FirstStatesResult> {
  const exploration = await system.exploration?.();
  if (exploration === undefined) return { explored: [] };
  try {
    return firstStates(exploration, campaignAt(system, 'protocol'), options, {
      maxStates: MAX_STATES,
    });
  } catch (error) {
    // The explorer rejects some systems that campaigns run, such as one with an unlisted number of hosts.
    if (error instanceof UsageError) return { explored: [] };
    throw error;
  }
}
