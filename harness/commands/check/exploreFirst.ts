/** # The first phase of a campaign: a worker thread explores the states nearest to the initial ones */

import { stopSignal } from '../../../impl/server/stopSignals.ts';
import { showCount } from '../../../impl/support/counts.ts';
import type { CampaignRequest } from '../../campaign/campaign.ts';
import { timeLimit } from '../../campaign/counterexamples/shrink.ts';
import {
  type ExplorationResult,
  HANG_TIMEOUT_MS,
  HUNG_EXPLORATION,
  NOTHING_EXPLORED,
} from '../../campaign/phases/exploration.ts';
import type { ProgramSupport } from '../../campaign/services.ts';
import { LiveCounts } from '../../campaign/threads/liveCounts.ts';
import { discardThread, keepThread, takeThread } from '../../campaign/threads/spareThread.ts';
import { StopFlag } from '../../campaign/threads/stopFlag.ts';
import type { FirstStatesJob } from '../../registry/firstStatesThread.ts';
import { isOfClass } from '../../simulator/isOfClass.ts';
import { Stopped } from '../../simulator/supervision/stepTimeout.ts';
import { Watchdog } from '../../simulator/supervision/watchdog.ts';
import { showProgress } from '../output/progress.ts';

const HANG_TIMEOUT_AFTER_STOP_MS = 1_000;
const POLL_MS = 100;

/** Explores a user's module, and kills the thread if its code hangs. Built-in systems are not explored. */
export async function exploreFirst(
  { service, module, options, searchesDeep, seconds, level }: CampaignRequest,
  showsProgress: boolean,
): Promise<ExplorationResult> {
  if (module === undefined) return NOTHING_EXPLORED;
  const stop = new StopFlag();
  const killThread = new AbortController();
  const counts = new LiveCounts();
  const filename = new URL('../../registry/firstStatesThread.js', import.meta.url).href;
  const recordsLines = level === 'impl';
  // The thread of the module's trial runs cached code, which is slow while lines are recorded.
  if (recordsLines) discardThread(module);
  const thread = takeThread<FirstStatesJob, ExplorationResult>(module, filename);
  const progress = showProgress(`campaign ${service}`, 1, showsProgress);
  const watchdog = new Watchdog(counts);
  const timer = setInterval(() => {
    if (stopSignal().aborted) stop.abort();
    const timeoutMs = stop.aborted ? HANG_TIMEOUT_AFTER_STOP_MS : HANG_TIMEOUT_MS;
    if (counts.polls > 0 && watchdog.stalledMs() > timeoutMs) killThread.abort();
    const states = showCount(counts.steps);
    progress.update(undefined, `exploring the shortest behaviours, ${states} states`);
  }, POLL_MS);
  const task = {
    system: module,
    recordsLines,
    options,
    searchesDeep,
    maxSeconds: seconds,
    stop: stop.shared,
    live: counts.shared,
  };
  try {
    return await thread.run(task, { filename, name: 'exploreFirst', signal: killThread.signal });
  } catch (error) {
    if (stopSignal().aborted) return NOTHING_EXPLORED;
    if (killThread.signal.aborted) return HUNG_EXPLORATION;
    return { explored: [], error: (error as Error).message.split('\n')[0] ?? '' };
  } finally {
    clearInterval(timer);
    progress.stop();
    keepThread(module, thread);
  }
}

/** The first phase of a campaign of whole programs. They are not explored, so it only prepares their files. */
export async function preparePrograms(
  programs: ProgramSupport,
  { service, seconds }: CampaignRequest,
  showsProgress: boolean,
): Promise<ExplorationResult> {
  const progress = showProgress(`campaign ${service}`, 1, showsProgress);
  const timer = setInterval(
    () => progress.update(undefined, 'preparing the files of programs'),
    POLL_MS,
  );
  try {
    await programs.prepare(timeLimit(seconds ?? Number.POSITIVE_INFINITY, stopSignal()));
  } catch (error) {
    if (!isOfClass(error, Stopped)) throw error;
  } finally {
    clearInterval(timer);
    progress.stop();
  }
  return NOTHING_EXPLORED;
}
