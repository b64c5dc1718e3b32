/**
 * # The search for a reachable violation
 *
 * A short search comes before a proof, and a longer one after a proof that fails. A violation that the explorer or a
 * campaign reaches is the answer: no further invariant can help. The limits are counts, so the result is the same on every
 * machine, unless the description is so slow that a time limit ends the search.
 */

import { UsageError } from '../../../impl/support/usageError.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { runBatch } from '../../campaign/batch.ts';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import { timeLimit } from '../../campaign/counterexamples/shrink.ts';
import type { CampaignOptions } from '../../campaign/generation/settings.ts';
import { type FirstStatesResult, firstStates } from '../../explorer/firstStates.ts';
import { campaignAt, type System } from '../../models/system.ts';
import { STEP_TIMEOUT_MS } from '../../simulator/supervision/stepTimeout.ts';
import { unlessHanging } from '../proof/concrete.ts';
import type { Undecided } from '../proof/outcome.ts';
import { formatIncompleteSearch, formatSearchError } from '../proof/searchError.ts';

const MAX_MS_PER_STATE = 5;
/** These are reached only if states grow with each step, or the invariants read a long history. */
const MAX_EXPLORER_SECONDS = 10;
const MAX_SHRINK_SECONDS = 10;
const MAX_CAMPAIGN_SECONDS = 30;
const BATCH = { seed: 1, stepTimeoutMs: STEP_TIMEOUT_MS, shrinkSignal: { aborted: false } };

export interface SearchLimits {
  /** How many states the explorer visits before the campaign, if any. */
  readonly states: number;
  readonly behaviours: number;
  /** The length of each behaviour. By default, that of a campaign. */
  readonly steps?: number;
}

export const DEFAULT_SEARCH: SearchLimits = { states: 10_000, behaviours: 100 };
export const FIRST_SEARCH: SearchLimits = { states: 1_000, behaviours: 5, steps: 100 };

export interface Reachability {
  readonly states: number;
  readonly behaviours: number;
  readonly failure: CampaignFailure | undefined;
  /** The report of a violation that the explorer found, and that the simulator, whose timers wait, could not repeat. */
  readonly exploredViolation?: string | undefined;
  /** True if the explorer has visited every reachable state. */
  readonly isExhaustive: boolean;
  /** True if a host restarted in a random behaviour. */
  readonly hasRestarted?: boolean;
  /** Why the search did not finish, as a sentence. */
  readonly error?: string | undefined;
}

export const NO_SEARCH: Reachability = {
  states: 0,
  behaviours: 0,
  failure: undefined,
  isExhaustive: false,
};

const NOT_RUNNABLE: Reachability = {
  ...NO_SEARCH,
  error: formatIncompleteSearch('a reachable violation', 'a function is impure or does not return'),
};

/** Wrong code may crash the simulator. The failed proof must still be shown. */
export async function searchAfterFailure<Explained>(
  run: () => Promise<Reachability>,
  explain: (search: Reachability) => Explained | undefined,
): Promise<{ readonly search: Reachability; readonly reached?: Explained | undefined }> {
  try {
    const search = await run();
    return { search, reached: explain(search) };
  } catch (error) {
    return { search: { ...NO_SEARCH, error: formatSearchError('a reachable violation', error) } };
  }
}

export const withSearchError = <Outcome extends Pick<Undecided, 'searchErrors'>>(
  outcome: Outcome,
  { error }: Reachability,
): Outcome =>
  error === undefined
    ? outcome
    : { ...outcome, searchErrors: [...(outcome.searchErrors ?? []), error] };

export async function searchReachable(
  system: System,
  options: CampaignOptions,
  { states: maxStates, behaviours, steps }: SearchLimits = DEFAULT_SEARCH,
): Promise<Reachability> {
  const first = maxStates > 0 ? await exploreFirst(system, options, maxStates) : NOT_EXPLORED;
  // Code that hangs or is impure cannot be searched. Locating it is left to the prover's interpreter.
  if (first === undefined || first.impurity !== undefined) return NOT_RUNNABLE;
  const { explored, failure: shortest, exploredViolation: violation, isExhaustive = false } = first;
  const request = { ...BATCH, runs: behaviours, options: { ...options, ...(steps && { steps }) } };
  const batch = shortest
    ? undefined
    : runBatch(campaignAt(system, 'protocol'), {
        ...request,
        signal: timeLimit(MAX_CAMPAIGN_SECONDS),
      });
  const found = shortest ?? batch?.failure;
  const { compiled } = system;
  // Only a violation of safety refutes the proof.
  const failure = found?.refusal.boundary === 'liveness' ? undefined : found;
  return {
    states: explored.reduce((sum, { states }) => sum + states, 0),
    behaviours: batch?.tally.behaviours ?? 0,
    hasRestarted: (batch?.tally.actions[RESTART] ?? 0) > 0,
    failure,
    exploredViolation:
      failure === undefined ? violation && `${violation.verdict}\n${violation.report}` : undefined,
    // The explorer forges no messages, and each of its clients makes one request.
    isExhaustive:
      isExhaustive && compiled !== undefined && !compiled.strangers && !compiled.clients,
  };
}

const NOT_EXPLORED: FirstStatesResult = { explored: [] };

/** Returns `undefined` if a function does not return. */
async function exploreFirst(
  system: System,
  options: CampaignOptions,
  maxStates: number,
): Promise<FirstStatesResult | undefined> {
  const exploration = await system.exploration?.();
  if (exploration === undefined) return NOT_EXPLORED;
  try {
    const explore = (keepsOrder: boolean) => {
      // Without a limit, shrinking a long counterexample would be taken for a hang.
      const signal = timeLimit(MAX_EXPLORER_SECONDS + MAX_SHRINK_SECONDS);
      const limits = { maxStates, maxSeconds: MAX_EXPLORER_SECONDS, keepsOrder, signal };
      return unlessHanging(
        () => firstStates(exploration, campaignAt(system, 'protocol'), options, limits),
        Math.max(STEP_TIMEOUT_MS, maxStates * MAX_MS_PER_STATE),
      );
    };
    // The first search merges states that differ only in the order of a collection. If that alone keeps it from being
    // exhaustive, a second search keeps them apart.
    const merged = explore(false);
    return merged?.lacksOnlyOrders ? explore(true) : merged;
  } catch (error) {
    // The explorer rejects some systems that campaigns run, such as one with an unlisted number of hosts.
    if (error instanceof UsageError) return NOT_EXPLORED;
    throw error;
  }
}
