/**
 * # A thread pool that is safe to destroy at any time
 *
 * Node can abort the entire process if a thread is terminated while it loads modules. So the pool first waits until its
 * threads have finished loading.
 */
import type { Worker } from 'node:worker_threads';
import { Piscina } from 'piscina';
import { moduleArchive, type PoolTask } from './archive.ts';
import { unwrapResult } from './threadResult.ts';

interface PoolOptions {
  /** The worker module. Its default export, or the export `name`, runs the jobs and must be wrapped with `wrapTask`. */
  readonly filename: string;
  readonly name?: string;
  readonly threads: number;
  readonly workerData?: unknown;
}

type RunOptions = NonNullable<Parameters<Piscina['run']>[1]>;

export class ThreadPool<Job, Result> extends Piscina<Job | PoolTask, Result> {
  readonly #entry: Omit<PoolTask, 'job'>;
  /** For each thread, a promise that resolves when it has loaded its modules or exited. */
  readonly #loaded = new Map<Worker, Promise<void>>();

  constructor({ threads, filename, name = 'default', workerData }: PoolOptions) {
    const { poolThread } = moduleArchive() ?? {};
    const entry = poolThread
      ? { filename: poolThread, argv: [filename, name] }
      : { filename, name };
    // By default an idle thread blocks in `Atomics.wait`, where it can miss a wake-up and keep the process from exiting.
    super({ ...entry, workerData, minThreads: threads, maxThreads: threads, atomics: 'disabled' });
    this.#entry = { filename, name };
    this.#watchNew();
    // A thread that exits early is replaced right after this event.
    this.on('workerDestroy', () => queueMicrotask(() => this.#watchNew()));
  }

  #watchNew(): void {
    for (const thread of this.threads) {
      if (this.#loaded.has(thread)) continue;
      // A thread's first message signals that it is ready.
      const loaded = new Promise<void>((resolve) => {
        thread.once('message', () => resolve()).once('exit', () => resolve());
      });
      this.#loaded.set(thread, loaded);
    }
  }

  /** Rethrows a UsageError that the thread threw. */
  override async run(job: Job, options: RunOptions = {}): Promise<Result> {
    const archive = moduleArchive();
    if (archive === undefined) return unwrapResult(await super.run(job, options));
    // The job may change V8's flags.
    archive.saveCode();
    const { filename, name, ...others } = options;
    const entry = { filename: filename ?? this.#entry.filename, name: name ?? this.#entry.name };
    return unwrapResult(await super.run({ ...entry, job }, others));
  }

  override async destroy(): Promise<void> {
    for (const thread of this.threads) thread.ref();
    await Promise.all(this.threads.map((thread) => this.#loaded.get(thread)));
    await super.destroy();
  }
}
