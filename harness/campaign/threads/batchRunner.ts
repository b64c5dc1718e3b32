/**
 * # The interface for running batches
 *
 * A campaign defines the batches and sums their results. It does not know whether they run on local threads or on other
 * machines.
 */

import type { Level } from '../../simulator/simulatedLevel.ts';
import type { BatchRequest, BatchResult } from '../batch.ts';
import type { CampaignFailure } from '../behaviour/failure.ts';
import type { StopFlag } from './stopFlag.ts';

/** A batch to run. Plain data: equal jobs produce equal results wherever they run. */
export interface BatchJob
  extends Pick<
    BatchRequest,
    | 'options'
    | 'seed'
    | 'runs'
    | 'known'
    | 'again'
    | 'planned'
    | 'aimed'
    | 'repeatsFirst'
    | 'deepSearch'
    | 'isSmokeTest'
  > {
  /** The name of a built-in system, or the absolute path of a user's module. */
  readonly system: string;
  readonly level: Level;
}

/** The progress of the batches that are still running. */
export interface BatchProgress {
  readonly behaviours: number;
  readonly steps: number;
  /** The number of events left in the counterexample being shrunk, if there is one. */
  readonly shrinking: number | undefined;
}

/** Signals that stop batches early. Searching and shrinking can be stopped separately. */
export interface BatchStopSignals {
  readonly search: StopFlag;
  readonly shrinking: StopFlag;
  /** Terminates all threads immediately, including hung ones. The results so far are kept. */
  readonly interrupt?: Pick<AbortSignal, 'aborted'> | undefined;
}

/** Called with a running batch's failure before it is shrunk. Only local threads call it. */
export type OnInterim = (failure: CampaignFailure) => void;

export interface BatchRunner {
  /** The number of batches it can run concurrently. */
  readonly atOnce: number;
  /** The peak number of threads it has used. */
  readonly threads: number;
  run(job: BatchJob, onInterim?: OnInterim): Promise<BatchResult>;
  progress(): BatchProgress;
  close(): Promise<void>;
}
