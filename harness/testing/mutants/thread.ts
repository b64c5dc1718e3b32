/** # A thread in which mutants live, one after another */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { Watchdog } from '../../simulation/watchdog.ts';

/** How long a program may take to be loaded, in seconds. */
const PATIENCE = 30;
const POLL_MS = 500;

export class MutantThread {
  #thread: Worker | undefined;
  /** Where the thread stores its id. */
  readonly #id = new Int32Array(new SharedArrayBuffer(4));

  /**
   * What the program `main` gives for an order, which should take at most `limit` seconds. Where it breaks down or goes
   * on for ever, this throws, and the next order has a new thread.
   */
  async live<End>(main: URL, order: object, limit: number): Promise<End> {
    this.#thread ??= new Worker(new URL('worker.js', import.meta.url), { workerData: this.#id });
    this.#thread.postMessage({ main: main.href, order });
    const patience = new AbortController();
    const { signal } = patience;
    const outcomes = [
      once(this.#thread, 'message', { signal }).then(
        ([end]) =>
          () =>
            end as End,
      ),
      once(this.#thread, 'exit', { signal }).then(() => failing('it ends without a word')),
      this.#hasUsed(PATIENCE + 2 * limit, signal).then(() => failing('it does not end')),
    ];
    try {
      return (await Promise.race(outcomes))();
    } catch (error) {
      await this.end();
      throw error;
    } finally {
      patience.abort();
      await Promise.allSettled(outcomes);
    }
  }

  /** Resolves when the thread has computed or been blocked for this long. */
  async #hasUsed(seconds: number, signal: AbortSignal): Promise<void> {
    const heartbeat = { thread: 0, beats: 0 };
    const watchdog = new Watchdog(heartbeat);
    while (watchdog.stalledMs() < seconds * 1_000) {
      await sleep(POLL_MS, undefined, { signal });
      heartbeat.thread = Atomics.load(this.#id, 0);
    }
  }

  /** Ends the thread; another begins with the next order. */
  async end(): Promise<void> {
    await this.#thread?.terminate();
    this.#thread = undefined;
  }
}

const failing = (message: string) => (): never => {
  throw new Error(message);
};
