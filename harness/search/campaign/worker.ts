/** # A campaign's worker thread: runs the batches that it is handed, one at a time. */
import { setFlagsFromString } from 'node:v8';
import type { MessagePort } from 'node:worker_threads';
import { loadSystem } from '../../system/load.ts';
import { campaignAt } from '../../system/system.ts';
import { type BatchRequest, type BatchResult, runBatch } from './batch.ts';
import type { BatchOrder } from './batchRunner.ts';
import { LiveCounts } from './liveCounts.ts';
import { StopFlag } from './stopFlag.ts';
import { handedOver } from './threadAnswer.ts';

// Inlining takes V8 more time than it saves, because a step calls many different functions.
setFlagsFromString('--max-inlined-bytecode-size-cumulative=200');

/** What a worker is asked to do. */
export interface Order extends BatchOrder, Pick<BatchRequest, 'patience'> {
  /** The memory of a {@link StopFlag} each. */
  readonly stop: Int32Array;
  readonly stopShrinking: Int32Array;
  /** The memory of {@link LiveCounts}. */
  readonly live: Int32Array;
  /** Takes the interim results of the batch. */
  readonly interim?: MessagePort;
}

const work = handedOver(async (order: Order): Promise<BatchResult> => {
  const { system, level, stop, stopShrinking, live, interim, ...request } = order;
  const service = campaignAt(await loadSystem(system), level);
  const counts = new LiveCounts(live);
  return runBatch(service, {
    ...request,
    signal: counts.counting(new StopFlag(stop)),
    shrinkSignal: counts.counting(new StopFlag(stopShrinking)),
    onBehaviour: (tally) => counts.passed(tally),
    onShrink: (events) => counts.shrunk(events),
    onInterim: (result) => interim?.postMessage(result),
  });
});

// The pool calls whatever its worker file exports by default.
// biome-ignore lint/style/noDefaultExport: the pool's own convention.
export default work;
