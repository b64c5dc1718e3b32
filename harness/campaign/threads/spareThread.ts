/**
 * # A thread that has loaded a system
 *
 * A user's module is first loaded on trial, then its first states are explored, and then its batches run. Each phase
 * passes its thread on to the next, so the module is not loaded again. An idle thread does not keep the process alive.
 */
import { ThreadPool } from './threadPool.ts';

/** The idle thread of each system, by the path of its module. */
const spares = new Map<string, ThreadPool<never, unknown>>();

export function discardThread(system: string): void {
  void spares.get(system)?.destroy();
  spares.delete(system);
}

export function keepThread(system: string, thread: ThreadPool<never, unknown>): void {
  discardThread(system);
  spares.set(system, thread);
}

/** Returns a pool of one thread. It may have started with another module, so each task must give its `filename`. */
export function takeThread<Job, Result>(system: string, filename: string): ThreadPool<Job, Result> {
  const spare = spares.get(system) as ThreadPool<Job, Result> | undefined;
  spares.delete(system);
  return spare ?? new ThreadPool({ filename, threads: 1 });
}
