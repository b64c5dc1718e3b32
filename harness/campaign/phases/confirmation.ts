/**
 * # Reruns failures, unless that would delay the end after a signal
 *
 * A campaign reruns each failure to confirm and print it. Here a *signal* is the user's interrupt, such as Ctrl-C,
 * which aborts `signal`. The command must then end soon, so a rerun is limited or skipped.
 */
import { isOfClass } from '../../simulator/isOfClass.ts';
import {
  AttemptTimeoutError,
  runWithTimeout,
  Stopped,
} from '../../simulator/supervision/stepTimeout.ts';
import type { CampaignFailure } from '../behaviour/failure.ts';
import { markIfFlaky } from '../counterexamples/explainFailure.ts';
import type { AnyCampaignService } from '../services.ts';
import { awaited, type Task } from './task.ts';

/** The time limit for rerunning a behaviour of hosts after an interrupt. */
const RERUN_MS = 1_500;

/**
 * Returns the result of `rerun`, which runs the failure's behaviour again, or `undefined` if an interrupt prevents
 * that. If `signal` is undefined, the task is synchronous.
 */
export function* unlessInterrupted<Result>(
  { programs }: AnyCampaignService,
  { config, plan }: CampaignFailure,
  signal: AbortSignal | undefined,
  rerun: () => Result,
): Task<Result | undefined> {
  if (signal === undefined) return rerun();
  try {
    if (programs === undefined) return signal.aborted ? runWithTimeout(RERUN_MS, rerun) : rerun();
    // Programs are slow, and `rerun` would block the signal handlers. `preload` does not, and caches the run for it.
    if (!signal.aborted) yield* awaited(programs.preload({ config, plan }, signal));
    return signal.aborted ? undefined : rerun();
  } catch (error) {
    if (error instanceof AttemptTimeoutError || isOfClass(error, Stopped)) return undefined;
    throw error;
  }
}

/** Reruns each failure, and marks those that do not reproduce. */
export function* confirmFailures(
  failures: readonly CampaignFailure[],
  serviceOf: (failure: CampaignFailure) => AnyCampaignService,
  signal: AbortSignal | undefined,
): Task<readonly CampaignFailure[]> {
  const results: CampaignFailure[] = [];
  // In reverse order: the first failure is printed afterwards, and programs cache only their latest run.
  for (const failure of failures.toReversed()) {
    const service = serviceOf(failure);
    const confirm = (): CampaignFailure => markIfFlaky(service, failure);
    const checked = signal?.aborted
      ? undefined
      : yield* unlessInterrupted(service, failure, signal, confirm);
    results.unshift(checked ?? failure);
  }
  return results;
}
