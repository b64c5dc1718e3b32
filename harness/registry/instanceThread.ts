/** # A thread of `ironfleet explore`: each job model-checks one *instance*, a small configuration of a system */
import { threadId } from 'node:worker_threads';
import type { CampaignSettings } from '../campaign/generation/settings.ts';
import { LiveCounts } from '../campaign/threads/liveCounts.ts';
import { StopFlag } from '../campaign/threads/stopFlag.ts';
import { wrapTask } from '../campaign/threads/threadResult.ts';
import { type ExploreInstanceOptions, exploreInstance } from '../explorer/exploreInstance.ts';
import { findingsOf, type InstanceFindings } from '../explorer/results/findings.ts';
import { loadExploration } from './load.ts';

export interface InstanceJob {
  readonly system: string;
  readonly settings: CampaignSettings;
  /** The index among the system's instances for these settings. */
  readonly index: number;
  readonly options: Omit<ExploreInstanceOptions, 'signal' | 'onProgress' | 'clock'>;
  /** The shared memory of a `StopFlag`, with which the parent stops the search. */
  readonly stop: Int32Array;
  /** Shared memory: the number of states found in each instance. */
  readonly states: Int32Array;
  /** Shared memory: the id of the thread that explores each instance. */
  readonly threads: Int32Array;
  /** The memory of {@link LiveCounts}, which serves as a heartbeat. */
  readonly live: Int32Array;
}

/** The entry point for the thread pool. */
export const explore = wrapTask(async (job: InstanceJob): Promise<InstanceFindings> => {
  const { index, options, states, threads } = job;
  const { name, exploration } = await loadExploration(job.system);
  const signal = new LiveCounts(job.live).countPolls(new StopFlag(job.stop));
  Atomics.store(threads, index, threadId);
  // Each read of `aborted` is a heartbeat. The first arms the parent's watchdog, which detects hung user code.
  signal.aborted;
  const instance = exploration.instances(job.settings)[index];
  if (instance === undefined) throw new Error(`${job.system} has no such instance any more`);
  const explored = exploreInstance(instance, {
    ...options,
    signal,
    onProgress: ({ distinctStates }) => void Atomics.store(states, index, distinctStates),
  });
  Atomics.store(states, index, explored.found.distinctStates);
  return findingsOf(name, explored);
});
