/** # Batches on the cores of this machine, a thread each */
import { MessageChannel } from 'node:worker_threads';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { PATIENCE_AGAIN_MS, PATIENCE_MS } from '../../simulation/endless.ts';
import { Watchdog } from '../../simulation/watchdog.ts';
import { type BatchResult, emptyTally } from './batch.ts';
import type {
  BatchOrder,
  BatchProgress,
  BatchRunner,
  BatchStop,
  OnInterim,
} from './batchRunner.ts';
import { LiveCounts } from './liveCounts.ts';
import { StopFlag } from './stopFlag.ts';
import { ThreadPool } from './threadPool.ts';
import type { Order } from './worker.ts';

/** For how many milliseconds a thread may compute or be blocked without progress; see {@link Watchdog}. */
export const HANGS = {
  /**
   * A batch looks at its signals thousands of times in a second. One that has not done so for so long
   * hangs in a single step.
   */
  batch: 10_000,
  /** The same when the campaign is to end: it waits no longer for a batch that hangs. */
  batchAtEnd: 2_000,
  /** The same where steps that hang are refused, as those of programs always are: what hangs then is no step. */
  carefulBatch: 60_000,
  /** How long a step may take where they are. */
  step: 2 * PATIENCE_MS,
};

const LOOK_MS = 250;
/** For how long a batch is waited for after an interrupt, in wall time: a user is waiting, too. */
const INTERRUPT_MS = 500;

export class BatchThreads implements BatchRunner {
  readonly atOnce: number;
  readonly threads: number;
  readonly #pool: ThreadPool<Order, BatchResult>;
  readonly #stop: BatchStop;
  readonly #hangs: typeof HANGS;
  readonly #flags: Pick<Order, 'stop' | 'stopShrinking'>;
  /** How long a step may take, in milliseconds, once one has never ended. */
  #patience: number | undefined;
  /** The counts of running batches, and those that no batch uses. */
  readonly #running = new Set<LiveCounts>();
  readonly #unused: LiveCounts[];

  constructor(threads: number, stop: BatchStop, hangs = HANGS) {
    this.#hangs = hangs;
    this.atOnce = threads;
    this.threads = threads;
    this.#pool = new ThreadPool({
      filename: new URL('./worker.js', import.meta.url).href,
      threads,
    });
    this.#stop = stop;
    this.#flags = { stop: stop.search.shared, stopShrinking: stop.shrinking.shared };
    this.#unused = Array.from({ length: threads }, () => new LiveCounts());
  }

  /**
   * A batch that hangs is run again, and the step that never ends is refused. Throws a UsageError that
   * names the seed if the batch hangs elsewhere.
   */
  async run(order: BatchOrder, onInterim?: OnInterim): Promise<BatchResult> {
    const counts = this.#unused.pop() ?? new LiveCounts();
    this.#running.add(counts);
    try {
      const given = { ...order, ...this.#flags, patience: this.#patience, live: counts.shared };
      const ofPrograms = order.level === 'program';
      let result = await this.#attempt(given, counts, ofPrograms, onInterim);
      if (!ofPrograms) result ??= await this.#findEndlessStep(given, counts, onInterim);
      if (result !== undefined) return result;
      const where = ofPrograms
        ? 'the functions of the description'
        : 'what is done before the first step, such as `initial`';
      throw new UsageError(
        `${order.system}: behaviour ${counts.behaviours + 1} from batch seed ${order.seed} never ends; look `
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
    order: Order,
    counts: LiveCounts,
    onInterim?: OnInterim,
  ): Promise<BatchResult | undefined> {
    // Where the time is over, up to the behaviour that hung and no further.
    const runs = this.#stop.search.aborted ? counts.behaviours + 1 : order.runs;
    counts.clear();
    const careful = { ...order, runs, stop: new StopFlag().shared, patience: this.#hangs.step };
    const found = await this.#attempt(careful, counts, true, onInterim);
    this.#patience = Math.min(PATIENCE_AGAIN_MS, this.#hangs.step);
    return found;
  }

  /**
   * Returns undefined if the batch hangs, and ends its thread. After an interrupt it returns the latest interim result,
   * unless the batch ends soon by itself.
   */
  async #attempt(
    order: Order,
    counts: LiveCounts,
    isCareful: boolean,
    onInterim?: OnInterim,
  ): Promise<BatchResult | undefined> {
    const { search, interrupt } = this.#stop;
    const { batch, batchAtEnd, carefulBatch } = this.#hangs;
    const end = new AbortController();
    const watchdog = new Watchdog(counts);
    const { port1: results, port2: interim } = new MessageChannel();
    let latest: BatchResult = { tally: emptyTally(), failure: undefined };
    results.on('message', (result: BatchResult) => {
      latest = result;
      if (result.failure !== undefined) onInterim?.(result.failure);
    });
    let interruptedAt: number | undefined;
    const timer = setInterval(() => {
      // To start a thread and load the system may take long, but it ends.
      const isLoading = counts.looks === 0;
      if (interrupt?.aborted) {
        interruptedAt ??= performance.now();
        if (performance.now() - interruptedAt > (isLoading ? batchAtEnd : INTERRUPT_MS))
          end.abort();
      } else if (!isLoading) {
        const limit = isCareful ? carefulBatch : search.aborted ? batchAtEnd : batch;
        if (watchdog.stalledMs() > limit) end.abort();
      }
    }, LOOK_MS);
    try {
      const options = { signal: end.signal, transferList: [interim] };
      return await this.#pool.run({ ...order, interim }, options);
    } catch (error) {
      // A terminal sends its Ctrl-C to the compiler's process, too, and that error must not cost a failure.
      if (interrupt?.aborted) return latest;
      if (!end.signal.aborted) throw error;
      return undefined;
    } finally {
      clearInterval(timer);
      results.close();
    }
  }

  progress(): BatchProgress {
    const counts = [...this.#running];
    const sum = (of: 'behaviours' | 'steps'): number =>
      counts.reduce((total, each) => total + each[of], 0);
    const left = counts.map(({ events }) => events).filter((events) => events > 0);
    return {
      behaviours: sum('behaviours'),
      steps: sum('steps'),
      shrinking: left.length === 0 ? undefined : Math.min(...left),
    };
  }

  close(): Promise<void> {
    return this.#pool.destroy();
  }
}
