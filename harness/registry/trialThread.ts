/**
 * # A pool's thread that starts with the trial of a user's module
 *
 * The *trial* is the first import of the module. The parent watches it, in case it hangs or exits; see `trial.ts`.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { runTrial } from './trial.ts';

export interface TrialJob {
  readonly path: string;
  /** Shared memory that counts threads. The pool replaces one that exits, and only the first runs the trial. */
  readonly starts: Int32Array;
}

async function start({ path, starts }: TrialJob): Promise<void> {
  if (Atomics.add(starts, 0, 1) > 0) return;
  // Discards the module's output, which the parent's load prints again.
  const streams = [process.stdout, process.stderr];
  for (const stream of streams) stream.write = () => true;
  // The port must not keep the event loop alive.
  parentPort?.unref();
  await runTrial(path);
  parentPort?.ref();
  for (const stream of streams) Reflect.deleteProperty(stream, 'write');
}

// The pool awaits this before the first task. Each task names its own module.
// biome-ignore lint/style/noDefaultExport: the pool's own convention.
export default start(workerData);
