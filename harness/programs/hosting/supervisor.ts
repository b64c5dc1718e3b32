/** # Starts the world's thread, and reports when it ends or hangs */
import { type MessagePort, Worker } from 'node:worker_threads';
import { isAnotherThreadRunnable } from '../../simulation/processorTime.ts';
import { Watchdog } from '../../simulation/watchdog.ts';
import { evaluateInThread } from '../../system/endlessThread.ts';
import { ANSWERS, EVENTS, FRAMES, THREAD } from '../world/messages.ts';
import { entryOf, THREAD_OPTIONS } from './entry.ts';
import { watchHeap } from './heapWatch.ts';
import { AWAITS_JOB, INSPECTED, ORDERS, type Report } from './protocol.ts';

export interface WorldData {
  readonly port: MessagePort;
  readonly shared: Int32Array;
  /** A folder that is deleted with the world. Only a world in a child process has one. */
  readonly scratch?: string;
}

const POLL_MS = 250;
/** A step hangs when it has taken this much processor time: a database needs some seconds for its first start. */
const HANGS_MS = 20_000;
/** The same for a step that waits, as for a lock or for another thread. */
const BLOCKED_MS = 30_000;
/** A native job on which no thread has worked for this long is taken to wait for the real world. */
const IDLE_JOB_MS = 3_000;
/** How long the debugger may take to find a program's stack. It cannot interrupt native code. */
const DEBUGGER_MS = 8_000;
const MAX_HEAP_MB = 2_048;

const COMPUTES = `One step has run for ${HANGS_MS / 1_000} seconds. Look for a loop that never ends, also of promises or ticks.`;
const BLOCKS = `One step has waited for ${BLOCKED_MS / 1_000} seconds of real time. Look for a lock that is never released, or a job that is too large.`;
const IDLES =
  'A native module has begun work that does not complete: it waits for something real, or keeps a thread. Turn that off in the test, or replace the package.';
export const OUT_OF_MEMORY = `It runs out of memory: all programs together may have a heap of ${MAX_HEAP_MB} MB. Look for a collection that grows without a limit.`;

/** `folder` returns the project's folder, to which stacks are relative. Only the first failure is meaningful. */
export function supervise(
  data: WorldData,
  folder: () => string,
  report: (report: Report) => void,
): void {
  const worker = new Worker(entryOf('../world/main.js'), {
    ...THREAD_OPTIONS,
    workerData: data,
    transferList: [data.port],
    resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MB },
  });
  const crash = (text: string): void => report({ kind: 'crash', detail: text.split('\n') });
  worker.on('error', (error: NodeJS.ErrnoException) =>
    crash(error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? OUT_OF_MEMORY : String(error.stack ?? error)),
  );
  worker.on('exit', (code) =>
    crash(`It ends the thread of all programs with code ${code}. Let it use process.exit.`),
  );
  const evaluate = (expression: string) =>
    evaluateInThread(worker.threadId, expression, DEBUGGER_MS);
  const stack = async (): Promise<readonly string[]> => {
    // The first frame is that of the expression itself.
    const expression = `process[Symbol.for('${FRAMES}')](new Error(), ${JSON.stringify(folder())}).slice(1).join('\\n')`;
    return (await evaluate(expression))?.split('\n').filter(Boolean) ?? [];
  };
  watch(data.shared, async (cause) =>
    report({ kind: 'hang', detail: [cause, ...(await stack())] }),
  );
  watchHeap(
    () => isWatched(data.shared),
    evaluate,
    async () => {
      const isInProcess = data.scratch !== undefined;
      report({ kind: 'largeHeap', detail: isInProcess ? await stack() : [] });
      if (!isInProcess) void worker.terminate();
    },
  );
}

const isWatched = (shared: Int32Array): boolean =>
  Atomics.load(shared, ORDERS) > Atomics.load(shared, ANSWERS)
  && Atomics.load(shared, INSPECTED) !== 1;

function watch(shared: Int32Array, onHang: (cause: string) => void): void {
  const read = (index: number): number => Atomics.load(shared, index);
  const watchdog = new Watchdog({
    get thread() {
      return read(THREAD);
    },
    get beats() {
      return read(EVENTS) + read(ANSWERS);
    },
  });
  let idleMs = 0;
  const timer = setInterval(() => {
    if (!isWatched(shared)) return watchdog.reset();
    const { computedMs, blockedMs } = watchdog.poll();
    const isIdle = blockedMs > 0 && read(AWAITS_JOB) === 1 && !isAnotherThreadRunnable();
    idleMs = isIdle ? idleMs + POLL_MS : 0;
    const cause =
      (computedMs > HANGS_MS && COMPUTES)
      || (blockedMs > BLOCKED_MS && BLOCKS)
      || (idleMs > IDLE_JOB_MS && IDLES);
    if (!cause) return;
    clearInterval(timer);
    onHang(cause);
  }, POLL_MS);
}
