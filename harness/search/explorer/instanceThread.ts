/** # A thread that explores instances */
import { threadId } from 'node:worker_threads';
import { loadExploration } from '../../system/load.ts';
import { LiveCounts } from '../campaign/liveCounts.ts';
import type { CampaignSettings } from '../campaign/settings.ts';
import { StopFlag } from '../campaign/stopFlag.ts';
import { wrapTask } from '../campaign/threadResult.ts';
import { exploreInstance, type InstanceOptions } from './explored.ts';
import { type Findings, findingsOf } from './findings.ts';

export interface InstanceOrder {
  readonly system: string;
  readonly settings: CampaignSettings;
  /** The place of the instance among those that the system has with these settings. */
  readonly index: number;
  readonly options: Omit<InstanceOptions, 'signal' | 'onProgress' | 'clock'>;
  /** The memory of a StopFlag. */
  readonly stop: Int32Array;
  /** How many states are known of each instance, for other threads to see. */
  readonly states: Int32Array;
  /** Which thread explores each of them. */
  readonly threads: Int32Array;
  /** The memory of {@link LiveCounts}, which shows that the search goes on. */
  readonly live: Int32Array;
}

/** What the pool calls. */
export const explore = wrapTask(async (order: InstanceOrder): Promise<Findings> => {
  const { index, options, states, threads } = order;
  const { name, exploration } = await loadExploration(order.system);
  const signal = new LiveCounts(order.live).countPolls(new StopFlag(order.stop));
  Atomics.store(threads, index, threadId);
  // If a function never returns from here on, that is noticed.
  signal.aborted;
  const instance = exploration.instances(order.settings)[index];
  if (instance === undefined) throw new Error(`${order.system} has no such instance any more`);
  const explored = exploreInstance(instance, {
    ...options,
    signal,
    onProgress: ({ distinctStates }) => void Atomics.store(states, index, distinctStates),
  });
  Atomics.store(states, index, explored.found.distinctStates);
  return findingsOf(name, explored);
});
