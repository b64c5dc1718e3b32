/** # Runs batches on this machine, one thread per batch */
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { UsageError } from '../../../impl/support/usageError.ts';
import { RERUN_STEP_TIMEOUT_MS, STEP_TIMEOUT_MS } from '../../simulator/supervision/stepTimeout.ts';
import { Watchdog } from '../../simulator/supervision/watchdog.ts';
import { type BatchResult, emptyTally } from '../batch.ts';
import type {
  BatchJob,
  BatchProgress,
  BatchRunner,
  BatchStopSignals,
  OnInterim,
} from './batchRunner.ts';
import type { BatchWorkerJob } from './batchWorker.ts';
import { LiveCounts } from './liveCounts.ts';
import { sharedData } from './sharedData.ts';
import { takeThread } from './spareThread.ts';
import { StopFlag } from './stopFlag.ts';
import type { ThreadPool } from './threadPool.ts';

/** How long a thread may compute or block without progress, in milliseconds; see {@link Watchdog}. */
export const HANG_TIMEOUTS = {
  /**
   * A batch polls its signals thousands of times a second. If it has not done so for this long, it is stuck in a single
   * step.
   */
  batch: 10_000,
  /** Replaces `batch` once the campaign is stopping. */
  batchAtEnd: 2_000,
  /**
   * Replaces `batch` when steps have their own timeout, as those of programs always do. A hang is then outside any
   * step.
   */
  carefulBatch: 60_000,
  /** The timeout of a single step, when one is used. */
  step: 2 * STEP_TIMEOUT_MS,
};

const POLL_MS = 250;
/** How long to wait for a batch after an interrupt. Measured in wall time, because a user is waiting. */
const INTERRUPT_MS = 500;

type BatchThread = ThreadPool<BatchWorkerJob, BatchResult>;

/**
 * Threads that start when a batch needs them. Campaigns that take turns share them, so that each thread loads and
 * optimises the code only once.
 */
export class SharedThreads {
  readonly #filename: string;
  readonly #started: BatchThread[] = [];
  readonly #idle: BatchThread[] = [];
  readonly #runners = new Set<BatchRunner>();

  /** The default export of the module `entry` runs a {@link BatchWorkerJob}. */
  constructor(entry: URL) {
    this.#filename = entry.href;
  }

  join(runner: BatchRunner): void {
    this.#runners.add(runner);
  }

  async run(job: BatchWorkerJob, options: Parameters<BatchThread['run']>[1]): Promise<BatchResult> {
    const filename = this.#filename;
    const idle = this.#idle.pop();
    const thread: BatchThread = idle ?? takeThread(job.system, filename);
    if (idle === undefined) this.#started.push(thread);
    const shared = idle === undefined ? sharedData() : undefined;
    try {
      return await thread.run({ ...job, shared }, { ...options, filename });
    } finally {
      if (this.#started.includes(thread)) this.#idle.push(thread);
    }
  }

  /** The threads end when their last runner leaves. */
  async leave(runner: BatchRunner): Promise<void> {
    this.#runners.delete(runner);
    if (this.#runners.size > 0) return;
    this.#idle.length = 0;
    await Promise.all(this.#started.splice(0).map((thread) => thread.destroy()));
  }
}

export class BatchThreads implements BatchRunner {
  readonly atOnce: number;
  readonly threads: number;
  readonly #pool: SharedThreads;
  #isClosed = false;
  readonly #stop: BatchStopSignals;
  readonly #timeouts: typeof HANG_TIMEOUTS;
  readonly #flags: Pick<BatchWorkerJob, 'stop' | 'stopShrinking'>;
  /** Set once a batch has hung; later batches run with this timeout. */
  #stepTimeoutMs: number | undefined;
  /** The counters of running batches, and a free list. */
  readonly #running = new Set<LiveCounts>();
  readonly #unused: LiveCounts[];

  constructor(
    pool: SharedThreads,
    threads: number,
    stop: BatchStopSignals,
    timeouts = HANG_TIMEOUTS,
  ) {
    this.#pool = pool;
    pool.join(this);
    this.#timeouts = timeouts;
    this.atOnce = threads;
    this.threads = threads;
    this.#stop = stop;
    this.#flags = { stop: stop.search.shared, stopShrinking: stop.shrinking.shared };
    this.#unused = Array.from({ length: threads }, () => new LiveCounts());
  }

  /**
   * Runs a batch. If it hangs, reruns it to report the non-terminating step as a violation. Throws a UsageError with
   * the seed if it hangs outside a step.
   */
  async run(job: BatchJob, onInterim?: OnInterim): Promise<BatchResult> {
    const counts = this.#unused.pop() ?? new LiveCounts();
    this.#running.add(counts);
    try {
      const workerJob = {
        ...job,
        ...this.#flags,
        stepTimeoutMs: this.#stepTimeoutMs,
        live: counts.shared,
      };
      const isProgramLevel = job.level === 'program';
      let result = await this.#attempt(workerJob, counts, isProgramLevel, onInterim);
      if (!isProgramLevel) result ??= await this.#findEndlessStep(workerJob, counts, onInterim);
      if (result !== undefined) return result;
      const where = isProgramLevel
        ? 'the functions of the description'
        : 'the code that runs before the first step, such as `initial`';
      throw new UsageError(
        `${job.system}: behaviour ${counts.behaviours + 1} from batch seed ${job.seed} never ends; look `
          + `for a loop that never ends in ${where}`,
      );
    } finally {
      this.#running.delete(counts);
      counts.clear();
      this.#unused.push(counts);
    }
  }

  /** Runs a batch that hung again, with a timeout for each step. */
  async #findEndlessStep(
    job: BatchWorkerJob,
    counts: LiveCounts,
    onInterim?: OnInterim,
  ): Promise<BatchResult | undefined> {
    // If time is up, run only as far as the behaviour that hung.
    const runs = this.#stop.search.aborted ? counts.behaviours + 1 : job.runs;
    counts.clear();
    const timedJob = {
      ...job,
      runs,
      stop: new StopFlag().shared,
      stepTimeoutMs: this.#timeouts.step,
    };
    const result = await this.#attempt(timedJob, counts, true, onInterim);
    this.#stepTimeoutMs = Math.min(RERUN_STEP_TIMEOUT_MS, this.#timeouts.step);
    return result;
  }

  /**
   * Runs a batch once. If it hangs, terminates its thread and returns `undefined`. After an interrupt, returns the
   * latest interim result unless the batch finishes soon.
   */
  async #attempt(
    job: BatchWorkerJob,
    counts: LiveCounts,
    hasStepTimeout: boolean,
    onInterim?: OnInterim,
  ): Promise<BatchResult | undefined> {
    const { search, interrupt } = this.#stop;
    const { batch, batchAtEnd, carefulBatch } = this.#timeouts;
    const controller = new AbortController();
    const watchdog = new Watchdog(counts);
    const { port1: results, port2: interim } = new MessageChannel();
    let latest: BatchResult = { tally: emptyTally(), failure: undefined };
    const onResult = (result: BatchResult): void => {
      latest = result;
      if (result.failure !== undefined) onInterim?.(result.failure);
    };
    results.on('message', onResult);
    let interruptedAt: number | undefined;
    const timer = setInterval(() => {
      // Starting a thread and loading the system may be slow, but is not a hang.
      const isLoading = counts.polls === 0;
      if (interrupt?.aborted) {
        interruptedAt ??= performance.now();
        if (performance.now() - interruptedAt > (isLoading ? batchAtEnd : INTERRUPT_MS))
          controller.abort();
      } else if (!isLoading) {
        const limit = hasStepTimeout ? carefulBatch : search.aborted ? batchAtEnd : batch;
        if (watchdog.stalledMs() > limit) controller.abort();
      }
    }, POLL_MS);
    try {
      if (this.#isClosed) throw new Error('the threads are closed');
      const options = { signal: controller.signal, transferList: [interim] };
      // @ts-expect-error: piscina infers the list's type from the wrong overload of `postMessage`
      return await this.#pool.run({ ...job, interim }, options);
    } catch (error) {
      // Ctrl-C also reaches the compiler's process. The resulting error must not discard a failure already found.
      if (interrupt?.aborted) return latest;
      if (!controller.signal.aborted) throw error;
      return undefined;
    } finally {
      clearInterval(timer);
      // The final result may have overtaken them.
      for (let next = receiveMessageOnPort(results); next; next = receiveMessageOnPort(results))
        onResult(next.message);
      results.close();
    }
  }

  progress(): BatchProgress {
    const counts = [...this.#running];
    const sum = (field: 'behaviours' | 'steps'): number =>
      counts.reduce((total, each) => total + each[field], 0);
    const eventCounts = counts.map(({ events }) => events).filter((events) => events > 0);
    return {
      behaviours: sum('behaviours'),
      steps: sum('steps'),
      shrinking: eventCounts.length === 0 ? undefined : Math.min(...eventCounts),
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#pool.leave(this);
  }
}
