/** # A thread that explores the first states of a system */

import type { CampaignOptions } from '../search/campaign/generation/settings.ts';
import { LiveCounts } from '../search/campaign/threads/liveCounts.ts';
import { StopFlag } from '../search/campaign/threads/stopFlag.ts';
import { wrapTask } from '../search/campaign/threads/threadResult.ts';
import { type FirstStatesResult, firstStates } from '../search/explorer/firstStates.ts';
import { processMs } from '../simulation/supervision/processorTime.ts';
import { campaignAt } from '../system/system.ts';
import { loadExploration, loadSystem } from './load.ts';

export interface FirstStatesJob {
  readonly system: string;
  readonly options: CampaignOptions;
  /** If absent, the limit is in CPU time, so that the machine's load makes no difference. */
  readonly maxSeconds: number | undefined;
  /** The memory of a StopFlag. */
  readonly stop: Int32Array;
  /** The memory of {@link LiveCounts}. The number of states is reported as steps. */
  readonly live: Int32Array;
}

/** Several times the expected duration. */
const MAX_SECONDS = 20;

/** The CPU time of the process, whose other threads are idle meanwhile. */
const processorTime = (): number => processMs() / 1_000;

/** The entry point for the thread pool. */
export const exploreFirst = wrapTask(async (job: FirstStatesJob): Promise<FirstStatesResult> => {
  const { system, options, maxSeconds, stop, live } = job;
  const { exploration } = await loadExploration(system);
  const protocol = campaignAt(await loadSystem(system), 'protocol');
  const counts = new LiveCounts(live);
  const signal = counts.countPolls(new StopFlag(stop));
  // The first poll of the signal arms the watchdog.
  if (signal.aborted) return { explored: [] };
  return firstStates(exploration, protocol, options, {
    ...(maxSeconds === undefined
      ? { maxSeconds: MAX_SECONDS, clock: processorTime }
      : { maxSeconds }),
    signal,
    progressEvery: 0.1,
    onProgress: ({ distinctStates: steps }) => counts.setProgress({ behaviours: 0, steps }),
  });
});
