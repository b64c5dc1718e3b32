/** # `ironfleet explore` for several instances (small configurations of a system) in parallel, one thread each */

import type { CampaignSettings } from '../../campaign/generation/settings.ts';
import { LiveCounts } from '../../campaign/threads/liveCounts.ts';
import { ReorderBuffer } from '../../campaign/threads/reorderBuffer.ts';
import { StopFlag } from '../../campaign/threads/stopFlag.ts';
import type { InstanceFindings } from '../../explorer/results/findings.ts';
import { HangDetector } from '../../models/hangDetector.ts';
import type { InstanceJob } from '../../registry/instanceThread.ts';
import { explainOutOfMemory, reportHang } from '../thread.ts';
import type { ExploreCommandOptions } from './exploreCommandOptions.ts';
import { clearProgress, printParallelProgress, progressEvery } from './exploreProgress.ts';

/** The interval between checks of the stop signal. */
const POLL_MS = 50;

interface Instances {
  readonly system: string;
  readonly settings: CampaignSettings;
  /** The number of instances that the system has with these settings. */
  readonly instances: number;
  /** The number of instances of other sizes that follow, and share the time limit. */
  readonly later: number;
}

/** The options that select the checks. */
export const checksOf = ({
  liveness,
  invariants,
  checkDeadlock = false,
  checkOrder,
  maxLivenessStates,
}: ExploreCommandOptions) => ({
  liveness,
  invariants,
  checkDeadlock,
  keepOrder: checkOrder,
  maxLivenessStates,
});

/** Reports results in the order of the instances. Starts no further instance after a stop signal. */
export async function exploreInParallel(
  { system, settings, instances, later }: Instances,
  options: ExploreCommandOptions & { readonly time: TimeBudget },
  onResult: (result: InstanceFindings) => void,
): Promise<void> {
  const { ThreadPool } = await import('../../campaign/threads/threadPool.ts');
  const { maxStates, maxMemory, signal, time, json = false } = options;
  const jobs = Math.min(options.jobs, instances);
  const stop = new StopFlag();
  // Shared with the threads: for each instance, the number of states found so far, and the id of its thread.
  const [states, threads] = [0, 1].map(
    () => new Int32Array(new SharedArrayBuffer(instances * Int32Array.BYTES_PER_ELEMENT)),
  ) as [Int32Array, Int32Array];
  const watches = new Map<number, { readonly watch: HangDetector; readonly live: Int32Array }>();
  const task: Omit<InstanceJob, 'index' | 'live'> = {
    system,
    settings,
    options: {
      maxStates,
      maxMemory: maxMemory / jobs,
      ...checksOf(options),
      progressEvery: 0.2,
    },
    stop: stop.shared,
    states,
    threads,
  };
  const results = new ReorderBuffer<InstanceFindings>((result) => {
    if (!json) clearProgress();
    onResult(result);
  });
  let nextIndex = 0;
  let done = 0;
  const startedAt = performance.now();
  let nextReport = progressEvery();
  const pollTimer = setInterval(() => {
    if (signal.aborted) stop.abort();
    for (const [index, { watch, live }] of watches) {
      if (watch.isHung(signal.aborted)) reportHang(threads[index] as number, live);
    }
    const seconds = (performance.now() - startedAt) / 1_000;
    if (json || seconds < nextReport) return;
    nextReport = seconds + progressEvery();
    const distinctStates = states.reduce((sum, each) => sum + each, 0);
    printParallelProgress({ instances, done, distinctStates, seconds });
  }, POLL_MS);
  const pool = new ThreadPool<InstanceJob, InstanceFindings>({
    filename: new URL('../../registry/instanceThread.js', import.meta.url).href,
    name: 'explore',
    threads: jobs,
  });
  const runWorker = async (): Promise<void> => {
    while (nextIndex < instances && !signal.aborted) {
      const maxSeconds = time.share(instances - nextIndex + later, jobs);
      if (maxSeconds === 0) return;
      const index = nextIndex++;
      const bounds = { ...task.options, ...(maxSeconds !== undefined && { maxSeconds }) };
      const counts = new LiveCounts();
      const { shared: live } = counts;
      watches.set(index, { watch: new HangDetector(counts), live });
      results.add(index, await pool.run({ ...task, index, live, options: bounds }));
      watches.delete(index);
      done++;
    }
  };
  try {
    await Promise.all(Array.from({ length: jobs }, runWorker));
  } catch (error) {
    throw explainOutOfMemory(error as NodeJS.ErrnoException);
  } finally {
    clearInterval(pollTimer);
    if (!json) clearProgress();
    await pool.destroy();
  }
}

/** A time limit shared by several searches. */
export class TimeBudget {
  readonly #deadline: number | undefined;
  readonly #clock: () => number;

  /** If `seconds` is undefined, there is no limit. */
  constructor(seconds: number | undefined, clock = () => performance.now()) {
    this.#deadline = seconds === undefined ? undefined : clock() + seconds * 1_000;
    this.#clock = clock;
  }

  /**
   * Returns the seconds that the next search may use. `pending` counts the searches not yet started, including this
   * one. Unused time goes to the later searches.
   */
  share(pending: number, concurrency = 1): number | undefined {
    if (this.#deadline === undefined) return undefined;
    const secondsLeft = Math.max(0, this.#deadline - this.#clock()) / 1_000;
    return (secondsLeft * Math.min(concurrency, pending)) / pending;
  }
}
