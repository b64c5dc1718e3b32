/** # A campaign's worker thread: runs one batch at a time */
import { setFlagsFromString } from 'node:v8';
import type { MessagePort } from 'node:worker_threads';
import { loadSystem } from '../../system/load.ts';
import { campaignAt } from '../../system/system.ts';
import { type BatchRequest, type BatchResult, runBatch } from './batch.ts';
import type { BatchJob } from './batchRunner.ts';
import { LiveCounts } from './liveCounts.ts';
import { StopFlag } from './stopFlag.ts';
import { wrapTask } from './threadResult.ts';

// Inlining takes V8 more time than it saves, because a step calls many different functions.
setFlagsFromString('--max-inlined-bytecode-size-cumulative=200');

/** A batch job, with the channels to the main thread. */
export interface BatchWorkerJob extends BatchJob, Pick<BatchRequest, 'patience'> {
  /** The shared memory of two {@link StopFlag}s. */
  readonly stop: Int32Array;
  readonly stopShrinking: Int32Array;
  /** The shared memory of {@link LiveCounts}. */
  readonly live: Int32Array;
  /** The port for the batch's interim results. */
  readonly interim?: MessagePort;
}

const work = wrapTask(async (job: BatchWorkerJob): Promise<BatchResult> => {
  const { system, level, stop, stopShrinking, live, interim, ...request } = job;
  const service = campaignAt(await loadSystem(system), level);
  const counts = new LiveCounts(live);
  return runBatch(service, {
    ...request,
    signal: counts.countPolls(new StopFlag(stop)),
    shrinkSignal: counts.countPolls(new StopFlag(stopShrinking)),
    onBehaviour: (tally) => counts.setProgress(tally),
    onShrink: (events) => counts.setEvents(events),
    onInterim: (result) => interim?.postMessage(result),
  });
});

// The pool calls whatever its worker file exports by default.
// biome-ignore lint/style/noDefaultExport: the pool's own convention.
export default work;
