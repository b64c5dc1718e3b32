/**
 * # The exploration that precedes a campaign's random behaviours
 *
 * Its limit is a number of states, so that its result is the same on every machine. It reports why it has ended early,
 * because the verdict depends on that.
 */

import type { CampaignOptions } from '../campaign/generation/settings.ts';
import {
  type ExplorationResult,
  HANG_TIMEOUT_MS,
  HUNG_EXPLORATION,
} from '../campaign/phases/exploration.ts';
import type { AnyCampaignService } from '../campaign/services.ts';
import {
  AttemptTimeoutError,
  NonTerminationError,
  TimedAttempts,
} from '../simulator/supervision/stepTimeout.ts';
import type { ExploreOptions } from './engine/breadthFirst.ts';
import type { SystemExploration } from './exploration.ts';
import { DEFAULT_MAX_STATES, firstStates } from './firstStates.ts';

/** A medium-sized system explores this many states in less than a quarter of a second. */
const STATES_PER_SECOND_OF_CAMPAIGN = 2_000;

/** `maxSeconds` is the time limit of the whole campaign, which also lowers the limit of states. */
export function exploreForCampaign(
  exploration: SystemExploration,
  protocol: AnyCampaignService,
  options: CampaignOptions,
  limits: Omit<ExploreOptions, 'maxStates'>,
): ExplorationResult {
  const { maxSeconds = Number.POSITIVE_INFINITY } = limits;
  const maxStates = Math.min(DEFAULT_MAX_STATES, maxSeconds * STATES_PER_SECOND_OF_CAMPAIGN);
  // Random behaviours cover the other sizes and settings, except for these checks.
  const allInstances = Boolean(protocol.explorerChecks?.(options).length);
  try {
    return firstStates(exploration, protocol, options, { ...limits, maxStates, allInstances });
  } catch (error) {
    return { explored: [], error: String(Object(error).message ?? error).split('\n')[0] ?? '' };
  }
}

/** Without a watchdog in another thread, a timeout interrupts the search. It starts again unless one state hung. */
export function exploreInThisThread(
  exploration: SystemExploration,
  protocol: AnyCampaignService,
  options: CampaignOptions,
): ExplorationResult {
  for (const attempts = new TimedAttempts(2 * HANG_TIMEOUT_MS); ; ) {
    const progress = { steps: 0, at: performance.now() };
    const signal = {
      get aborted() {
        progress.steps++;
        progress.at = performance.now();
        return false;
      },
    };
    try {
      return attempts.run(
        () => exploreForCampaign(exploration, protocol, options, { signal }),
        () => progress,
      );
    } catch (error) {
      if (error instanceof NonTerminationError) return HUNG_EXPLORATION;
      if (!(error instanceof AttemptTimeoutError)) throw error;
    }
  }
}
