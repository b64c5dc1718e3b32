/**
 * # The contract with the threads that run batches
 *
 * Functions cannot be sent to a thread, so the thread loads its system by name. Its entry point therefore belongs to
 * the registry, above the built-in services. Callers pass in its URL.
 */
import type { MessagePort } from 'node:worker_threads';
import type { BatchRequest } from '../batch.ts';
import type { BatchJob } from './batchRunner.ts';
import type { SharedData } from './sharedData.ts';

/** A batch job, with the channels to the main thread. */
export interface BatchWorkerJob extends BatchJob, Pick<BatchRequest, 'stepTimeoutMs'> {
  /** The shared memory of two {@link StopFlag}s. */
  readonly stop: Int32Array;
  readonly stopShrinking: Int32Array;
  /** The shared memory of {@link LiveCounts}. */
  readonly live: Int32Array;
  /** The port for the batch's interim results. */
  readonly interim?: MessagePort;
  /** Only in a thread's first job. */
  readonly shared?: SharedData | undefined;
}
