/**
 * # The exploration that precedes a campaign's random behaviours
 *
 * Its limits count states and work, so that its result is the same on every machine. It reports why it has ended early,
 * because the verdict depends on that.
 */

import type { CampaignOptions } from '../campaign/generation/settings.ts';
import {
  type ExplorationRequest,
  type ExplorationResult,
  HANG_TIMEOUT_MS,
  HUNG_EXPLORATION,
} from '../campaign/phases/exploration.ts';
import type { AnyCampaignService } from '../campaign/services.ts';
import { NonTerminationError, withHeartbeat } from '../simulator/supervision/stepTimeout.ts';
import { type ExploreOptions, explore } from './engine/breadthFirst.ts';
import type { SystemExploration } from './exploration.ts';
import { DEFAULT_MAX_STATES, firstStates } from './firstStates.ts';

/** A medium-sized system explores this many states in less than a quarter of a second. */
const STATES_PER_SECOND_OF_CAMPAIGN = 2_000;

/**
 * Four times that of a typical model. A state costs far more if a log or the network has grown for thousands of steps,
 * or if handlers have hundreds of choices. Fewer such states are explored.
 */
const WORK_PER_STATE = 200;

/** If a deep search follows, the exploration stops at this many states when most of them are still unexpanded. */
const STATES_BEFORE_DEEP_SEARCH = 10_000;

/** Enough to show whether the explorer can represent a description's states. */
const TRIAL_STATES = 1_000;

/** `maxSeconds` is the time limit of the whole campaign, which also lowers the limit of states. */
export function exploreForCampaign(
  exploration: SystemExploration,
  protocol: AnyCampaignService,
  { options, searchesDeep }: ExplorationRequest,
  limits: Omit<ExploreOptions, 'maxStates'>,
): ExplorationResult {
  const { maxSeconds = Number.POSITIVE_INFINITY } = limits;
  const maxStates = Math.min(DEFAULT_MAX_STATES, maxSeconds * STATES_PER_SECOND_OF_CAMPAIGN);
  // Random behaviours cover the other sizes and settings, except for these checks.
  const allInstances = Boolean(protocol.explorerChecks?.(options).length);
  const givesUpAfter = searchesDeep && !allInstances ? STATES_BEFORE_DEEP_SEARCH : maxStates;
  try {
    return firstStates(exploration, protocol, options, {
      ...limits,
      maxStates,
      givesUpAfter,
      workPerState: WORK_PER_STATE,
      allInstances,
    });
  } catch (error) {
    const [message = ''] = String(Object(error).message ?? error).split('\n');
    const canSearchDeep = searchesDeep === true && canSample(exploration, options, limits);
    return { explored: [], error: message, ...(canSearchDeep && { canSearchDeep }) };
  }
}

/** Tries the deep search's model, which allows more sizes and more choices of faults than the explorer's. */
function canSample(
  exploration: SystemExploration,
  { hosts, settings }: CampaignOptions,
  limits: Omit<ExploreOptions, 'maxStates'>,
): boolean {
  try {
    const fixed = { ...settings, ...(hosts !== undefined && { hosts }) };
    const [instance] = exploration.instances(fixed, { isSampled: true });
    if (instance) explore(instance.model(), { ...limits, maxStates: TRIAL_STATES });
    return instance !== undefined;
  } catch {
    return false;
  }
}

/** Without a watchdog in another thread, a timeout interrupts the search. */
export function exploreInThisThread(
  exploration: SystemExploration,
  protocol: AnyCampaignService,
  request: ExplorationRequest,
): ExplorationResult {
  try {
    return withHeartbeat(HANG_TIMEOUT_MS, (signal) =>
      exploreForCampaign(exploration, protocol, request, { signal }),
    );
  } catch (error) {
    if (error instanceof NonTerminationError) return HUNG_EXPLORATION;
    throw error;
  }
}
