/** # Starts the world's thread, and reports when it exits or hangs */
import { type MessagePort, Worker } from 'node:worker_threads';
import { evaluateInThread } from '../../models/hangDetector.ts';
import { isAnotherThreadRunnable } from '../../simulator/supervision/processorTime.ts';
import { Watchdog } from '../../simulator/supervision/watchdog.ts';
import { EVENT_COUNT, FRAMES, REPLY_COUNT, THREAD } from '../worldMessages.ts';
import { entryUrlOf, THREAD_OPTIONS } from './entry.ts';
import { watchHeap } from './heapWatch.ts';
import { AWAITS_JOB, INSPECTED, REQUEST_COUNT, type SupervisorReport } from './protocol.ts';

export interface WorldData {
  readonly port: MessagePort;
  readonly shared: Int32Array;
  /** A folder that is deleted with the world. Only a world in a child process has one. */
  readonly scratch?: string;
}

const POLL_MS = 250;
/** A step counts as hanging after this much CPU time. A database needs several seconds for its first start. */
const MAX_CPU_MS = 20_000;
/** The limit for a step that is blocked, for example on a lock or on another thread. */
const MAX_BLOCKED_MS = 30_000;
/** A native job on which no thread has worked for this long is assumed to wait for something outside the simulation. */
const MAX_IDLE_JOB_MS = 3_000;
/** How long the debugger may take to find a program's stack. It cannot interrupt native code. */
const DEBUGGER_TIMEOUT_MS = 8_000;
const MAX_HEAP_MB = 2_048;

const BUSY_MESSAGE = `One step has run for ${MAX_CPU_MS / 1_000} seconds. Look for a loop that never ends, including a loop of promises or ticks.`;
const BLOCKED_MESSAGE = `One step has waited for ${MAX_BLOCKED_MS / 1_000} seconds of real time. Look for a lock that is never released, or a job that is too large.`;
const IDLE_JOB_MESSAGE =
  'A native module started work that does not complete: it waits for something outside the simulation, or keeps a thread running. Turn that off in the test, or replace the package.';
export const OUT_OF_MEMORY = `It runs out of memory: all programs together may have a heap of ${MAX_HEAP_MB} MB. Look for a collection that grows without a limit.`;

/** `folder` returns the project's folder, to which stacks are relative. Only the first failure is meaningful. */
export function supervise(
  data: WorldData,
  folder: () => string,
  report: (report: SupervisorReport) => void,
): void {
  const worker = new Worker(entryUrlOf('../world/main.js'), {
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
    crash(
      `It terminated the thread that runs all programs, with code ${code}. Use process.exit instead.`,
    ),
  );
  const evaluate = (expression: string) =>
    evaluateInThread(worker.threadId, expression, DEBUGGER_TIMEOUT_MS);
  const captureStack = async (): Promise<readonly string[]> => {
    // The first frame is that of the expression itself.
    const expression = `process[Symbol.for('${FRAMES}')](new Error(), ${JSON.stringify(folder())}).slice(1).join('\\n')`;
    return (await evaluate(expression))?.split('\n').filter(Boolean) ?? [];
  };
  watchForHangs(data.shared, async (cause) =>
    report({ kind: 'hang', detail: [cause, ...(await captureStack())] }),
  );
  watchHeap(
    () => isWatched(data.shared),
    evaluate,
    async () => {
      const isInChildProcess = data.scratch !== undefined;
      report({ kind: 'largeHeap', detail: isInChildProcess ? await captureStack() : [] });
      if (!isInChildProcess) void worker.terminate();
    },
  );
}

const isWatched = (shared: Int32Array): boolean =>
  Atomics.load(shared, REQUEST_COUNT) > Atomics.load(shared, REPLY_COUNT)
  && Atomics.load(shared, INSPECTED) !== 1;

function watchForHangs(shared: Int32Array, onHang: (cause: string) => void): void {
  const read = (index: number): number => Atomics.load(shared, index);
  const watchdog = new Watchdog({
    get thread() {
      return read(THREAD);
    },
    get beats() {
      return read(EVENT_COUNT) + read(REPLY_COUNT);
    },
  });
  let idleMs = 0;
  const timer = setInterval(() => {
    if (!isWatched(shared)) return watchdog.reset();
    const { computedMs, blockedMs } = watchdog.poll();
    const isIdle = blockedMs > 0 && read(AWAITS_JOB) === 1 && !isAnotherThreadRunnable();
    idleMs = isIdle ? idleMs + POLL_MS : 0;
    const cause =
      (computedMs > MAX_CPU_MS && BUSY_MESSAGE)
      || (blockedMs > MAX_BLOCKED_MS && BLOCKED_MESSAGE)
      || (idleMs > MAX_IDLE_JOB_MS && IDLE_JOB_MESSAGE);
    if (!cause) return;
    clearInterval(timer);
    onHang(cause);
  }, POLL_MS);
}
