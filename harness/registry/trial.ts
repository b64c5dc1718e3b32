/**
 * # The trial of a user's module
 *
 * A module may fail in any way, hang, exit, or leave a timer running. So it is first loaded in a thread that its parent
 * watches. Loading is most of a short command's work, so that should be a thread which needs the module anyway. Threads
 * that are started later skip the trial.
 */
import { once } from 'node:events';
import { resolve } from 'node:path';
import {
  getEnvironmentData,
  parentPort,
  setEnvironmentData,
  type Worker,
} from 'node:worker_threads';
import { UsageError } from '../../impl/support/usageError.ts';
import { isAnotherThreadRunnable, processMs } from '../simulator/supervision/processorTime.ts';

/**
 * The processor time that loading may use. It normally needs one or two seconds, which can take much longer in real
 * time on a busy machine.
 */
const MAX_PROCESSOR_MS = 10_000;
/** How long the thread may be idle while the module loads. */
const MAX_IDLE_MS = 20_000;
/** How long it may be idle after that, until its event loop is empty. */
const EXIT_TIMEOUT_MS = 5_000;
/** A module that uses less processor time than this counts as idle, even if its timers fire. */
const ACTIVITY_THRESHOLD_MS = 500;

const POLL_MS = 250;

const MODULE_RULE = 'it must export a system and do nothing else';

/** The messages from a thread to its parent. `passed` follows `loaded` if the module has left nothing running. */
export type TrialMessage =
  | { readonly trial: 'started'; readonly path: string }
  | { readonly trial: 'failed'; readonly problem: string }
  | { readonly trial: 'loaded' | 'passed' };

const keyOf = (path: string): string => `ironfleet can load ${resolve(path)}`;

export const hasPassedTrial = (path: string): boolean =>
  getEnvironmentData(keyOf(path)) !== undefined;

/** Applies to this thread, and to those that it starts later. */
export const skipTrial = (path: string): void => setEnvironmentData(keyOf(path), true);

let isWatched = false;

/** Declares that this thread's parent calls {@link watchTrial} when a trial starts. */
export function markWatchedThread(): void {
  isWatched = true;
}

export const isWatchedThread = (): boolean => isWatched;

/** Loads a module in this thread, which must be idle otherwise. After a failure it waits to be terminated. */
export async function runTrial(path: string): Promise<void> {
  const post = (message: TrialMessage): void => parentPort?.postMessage(message);
  // If the event loop empties during the import, the import can never settle. Exiting avoids Node's warning about it.
  const exit = (): void => process.exit();
  post({ trial: 'started', path });
  process.once('beforeExit', exit);
  try {
    const { importSystem } = await import('./module.ts');
    await importSystem(path);
  } catch (error) {
    post({ trial: 'failed', problem: (error as Error).message });
    await new Promise(() => {});
  }
  process.off('beforeExit', exit);
  post({ trial: 'loaded' });
  // Waits until the event loop is empty. A timer or server of the module prevents that, and the parent times out.
  await once(process, 'beforeExit');
  // Restarts the event loop.
  await new Promise(setImmediate);
  skipTrial(path);
  post({ trial: 'passed' });
}

/** Throws a UsageError if the thread's trial fails or times out. The caller must then terminate the thread. */
export async function watchTrial(thread: Worker, path: string): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const problem = await new Promise<string | undefined>((settle) => {
    let start = processMs();
    let lastActiveMs = start;
    let idleMs = 0;
    let isLoaded = false;
    timer = setInterval(() => {
      const usedMs = processMs();
      // Intervals are counted, not measured: the process may have been stopped, or have waited for a processor.
      if (usedMs - lastActiveMs > ACTIVITY_THRESHOLD_MS) {
        lastActiveMs = usedMs;
        idleMs = 0;
      } else if (!isAnotherThreadRunnable()) idleMs += POLL_MS;
      const isOverBudget = usedMs - start > MAX_PROCESSOR_MS;
      if (isOverBudget || idleMs >= (isLoaded ? EXIT_TIMEOUT_MS : MAX_IDLE_MS))
        settle(`${path} ${describeTimeout(isLoaded, isOverBudget)}; ${MODULE_RULE}`);
    }, POLL_MS);
    thread.on('message', (message: TrialMessage) => {
      if (message.trial === 'failed') settle(message.problem);
      if (message.trial === 'passed') settle(undefined);
      if (message.trial !== 'loaded') return;
      isLoaded = true;
      start = processMs();
      idleMs = 0;
    });
    thread.on('error', ({ message }) => settle(`${path} could not be loaded: ${message}`));
    thread.on('exit', () =>
      settle(
        `${path} ended before it was loaded, by process.exit or an await that never ends; ${MODULE_RULE}`,
      ),
    );
  });
  clearInterval(timer);
  if (problem !== undefined) throw new UsageError(problem);
  skipTrial(path);
}

function describeTimeout(isLoaded: boolean, isOverBudget: boolean): string {
  if (isLoaded) return 'keeps something running, such as a timer or a server';
  return isOverBudget
    ? `was not loaded within ${MAX_PROCESSOR_MS / 1_000} seconds of processor time`
    : 'did not finish loading, because it waits for something that never happens';
}
