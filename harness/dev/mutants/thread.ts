/** # A worker thread that runs mutants sequentially */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { Watchdog } from '../../simulator/supervision/watchdog.ts';

const LOAD_TIMEOUT_SECONDS = 30;
const POLL_MS = 500;

export class MutantThread {
  #thread: Worker | undefined;
  /** Shared memory in which the worker stores its kernel thread id, so that the watchdog can read its CPU usage. */
  readonly #id = new Int32Array(new SharedArrayBuffer(4));

  /**
   * Runs `job` with the module `main`, which should take at most `limit` seconds. Throws if the thread crashes or
   * hangs; the next job then gets a new thread.
   */
  async run<Result>(main: URL, job: object, limit: number): Promise<Result> {
    this.#thread ??= new Worker(new URL('worker.js', import.meta.url), { workerData: this.#id });
    this.#thread.postMessage({ main: main.href, job });
    const controller = new AbortController();
    const { signal } = controller;
    const outcomes = [
      once(this.#thread, 'message', { signal }).then(
        ([result]) =>
          () =>
            result as Result,
      ),
      once(this.#thread, 'exit', { signal }).then(() =>
        throwing('the thread exited without a result'),
      ),
      this.#timeout(LOAD_TIMEOUT_SECONDS + 2 * limit, signal).then(() =>
        throwing('the thread timed out'),
      ),
    ];
    try {
      return (await Promise.race(outcomes))();
    } catch (error) {
      await this.terminate();
      throw error;
    } finally {
      controller.abort();
      await Promise.allSettled(outcomes);
    }
  }

  /**
   * Resolves when the thread has computed or been blocked for this long. `beats` never changes, so all of it counts.
   */
  async #timeout(seconds: number, signal: AbortSignal): Promise<void> {
    const heartbeat = { thread: 0, beats: 0 };
    const watchdog = new Watchdog(heartbeat);
    while (watchdog.stalledMs() < seconds * 1_000) {
      await sleep(POLL_MS, undefined, { signal });
      heartbeat.thread = Atomics.load(this.#id, 0);
    }
  }

  /** Terminates the thread. The next job starts a new one. */
  async terminate(): Promise<void> {
    await this.#thread?.terminate();
    this.#thread = undefined;
  }
}

const throwing = (message: string) => (): never => {
  throw new Error(message);
};
