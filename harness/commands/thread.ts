/**
 * # Running CPU-bound commands in a worker thread
 *
 * A busy thread cannot handle signals. A long-running command therefore runs in a worker: the same program with the
 * same arguments, with its output forwarded to the main thread. The main thread stays free to handle signals.
 *
 * Both threads reach `inThread`: the main thread continues in `supervise`, and the worker does the work. The main
 * thread also watches the worker's first import of a user's module, which may hang or exit. That import is the module's
 * *trial*.
 */
import { parentPort, Worker, workerData } from 'node:worker_threads';
import { exitCodeOf, type StopSignal, stopSignal } from '../../impl/server/stopSignals.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import { moduleArchive } from '../campaign/threads/archive.ts';
import type { TrialMessage } from '../registry/trial.ts';

/** A request to stop, which the command must poll. */
export type StopRequest = Pick<AbortSignal, 'aborted'>;

/** How long a command may take to print its partial results after a signal. */
const REPORT_TIMEOUT_MS = 10_000;

/** The interval between checks for a hung command. */
const HANG_CHECK_MS = 250;

const STREAMS = ['stdout', 'stderr'] as const;
type StreamName = (typeof STREAMS)[number];

/** The data that the main thread passes to the worker. */
interface ThreadData {
  /** The shared memory of a `StopFlag`. */
  readonly stop: Int32Array;
  /** The shared memory of {@link LiveCounts}, which counts how often the command has polled the stop flag. */
  readonly live: Int32Array;
  /** The terminal width of each stream, or `undefined` if it is not a terminal. */
  readonly columns: Readonly<Record<StreamName, number | undefined>>;
}

/**
 * A message from the worker: output, the state of a trial, a progress note, or a suspected hang. `hangs` is the id of
 * the thread that has stopped polling, and `live` the shared memory of that thread's {@link LiveCounts}.
 */
type WorkerMessage =
  | { readonly stream: StreamName; readonly text: string }
  | TrialMessage
  | { readonly progress: string }
  | { readonly hangs: number; readonly live: Int32Array };

/** True only in the main thread. The worker's copy must stay false, or `inThread` would start yet another worker. */
let usesWorkers = false;

/** Makes later calls of {@link inThread} start a worker thread. */
export function enableWorkerThreads(): void {
  usesWorkers = true;
}

/** True if long-running commands are forwarded to a worker thread, with all their arguments. */
export const delegatesToWorker = (): boolean => usesWorkers;

interface ThreadOptions {
  /**
   * True if the work prints its own partial results when it is stopped. A signal then sets the stop flag and allows it
   * `REPORT_TIMEOUT_MS` to finish. Otherwise a signal terminates the worker at once.
   */
  readonly reports?: boolean;
  /** True if the work reads `stop.aborted` continually. A long pause in that polling is then checked for a hang. */
  readonly asks?: boolean;
}

/**
 * Runs a command's work in a worker thread, and returns its exit code. On a signal, stops the work and prints its
 * latest progress.
 */
export async function inThread(
  work: (stop: StopRequest) => number | Promise<number>,
  options: ThreadOptions = {},
): Promise<number> {
  if (usesWorkers) return supervise(options);
  const { StopFlag } = await import('../campaign/threads/stopFlag.ts');
  const { LiveCounts } = await import('../campaign/threads/liveCounts.ts');
  const { stop, live } = (workerData as ThreadData | null) ?? {};
  return work(new LiveCounts(live).countPolls(new StopFlag(stop)));
}

/** In the worker, forwards output to the main thread immediately. Node would wait for the next event loop turn. */
export function forwardOutput(): void {
  const { columns } = workerData as ThreadData;
  for (const stream of STREAMS) {
    const width = columns[stream];
    Object.assign(process[stream], {
      _write(chunk: Buffer | string, _encoding: BufferEncoding, done: () => void) {
        postToMain({ stream, text: chunk.toString() });
        done();
      },
      _writev: null,
      ...(width !== undefined && { isTTY: true, columns: width }),
    });
  }
}

/** Records the latest progress, which is printed if the command is interrupted. */
export function recordProgress(progress: string): void {
  postToMain({ progress });
}

/** Reports that a thread started by this one may hang in user code. `live` is the shared memory of its counters. */
export function reportHang(threadId: number, live: Int32Array): void {
  postToMain({ hangs: threadId, live });
}

const postToMain = (message: WorkerMessage): void => parentPort?.postMessage(message);

async function supervise({
  reports = false,
  asks: pollsStopFlag = false,
}: ThreadOptions): Promise<number> {
  const { StopFlag } = await import('../campaign/threads/stopFlag.ts');
  const { LiveCounts } = await import('../campaign/threads/liveCounts.ts');
  const { HangDetector, locateHang, formatHang } = await import('../models/hangDetector.ts');
  const { watchTrial } = await import('../registry/trial.ts');
  const { stdout, stderr } = process;
  const stop = new StopFlag();
  const columns = {
    stdout: stdout.isTTY ? stdout.columns : undefined,
    stderr: stderr.isTTY ? stderr.columns : undefined,
  };
  const counts = new LiveCounts();
  const data: ThreadData = { stop: stop.shared, live: counts.shared, columns };
  const entry = moduleArchive() ? '../cli.js' : '../main.js';
  const thread = new Worker(new URL(entry, import.meta.url), {
    argv: process.argv.slice(2),
    workerData: data,
  });
  let progress = '';
  let isHandlingHang = false;
  let trial = Promise.resolve();
  return new Promise((resolve, reject) => {
    const signal = stopSignal();
    const terminateIfHung = async (threadId: number, live: Int32Array): Promise<void> => {
      if (isHandlingHang) return;
      isHandlingHang = true;
      const location = await locateHang(threadId, new LiveCounts(live));
      isHandlingHang = location !== undefined;
      // No user function is stuck, so the thread may only be slow. If it still does not poll, it is checked again.
      if (location === undefined) return;
      resolve(1);
      void thread.terminate();
      stdout.write(`${formatHang(location, process.argv.includes('--json'))}\n`);
    };
    const onTrial = (message: TrialMessage): void => {
      if (message.trial !== 'started') return;
      trial = watchTrial(thread, message.path).catch((error) => {
        reject(error);
        void thread.terminate();
      });
    };
    thread.on('message', (message: WorkerMessage) => {
      if ('progress' in message) progress = message.progress;
      else if ('trial' in message) onTrial(message);
      else if ('hangs' in message) void terminateIfHung(message.hangs, message.live);
      else process[message.stream].write(message.text);
    });
    const watch = new HangDetector(counts);
    const checkForHang = (): void => {
      if (watch.isHung(signal.aborted)) void terminateIfHung(thread.threadId, counts.shared);
    };
    if (pollsStopFlag) setInterval(checkForHang, HANG_CHECK_MS).unref();
    const interrupt = (suffix = ''): void => {
      void thread.terminate();
      const name: StopSignal = signal.reason;
      const progressNote = progress === '' ? '' : `; so far: ${progress}`;
      stderr.write(
        `${stderr.isTTY ? RESTORE_TERMINAL : ''}Interrupted by ${name}${progressNote}${suffix}\n`,
      );
      resolve(exitCodeOf(name));
    };
    signal.addEventListener('abort', () => {
      stop.abort();
      if (reports) setTimeout(interrupt, REPORT_TIMEOUT_MS, REPORT_TIMEOUT_NOTE).unref();
      else interrupt();
    });
    // If a module has ended the thread, its trial has the explanation.
    thread.on('error', (error: Error) => void trial.then(() => reject(explainOutOfMemory(error))));
    thread.on('exit', (code) => void trial.then(() => resolve(code)));
  });
}

const REPORT_TIMEOUT_NOTE = '; it did not report for 10 seconds';

/** Clears the line of a progress display and shows the cursor, which it hides. */
const RESTORE_TERMINAL = '\r\u001b[2K\u001b[?25h';

/** Turns a worker's out-of-memory error into a UsageError with advice. Returns any other error unchanged. */
export const explainOutOfMemory = (error: NodeJS.ErrnoException): Error =>
  error.code === 'ERR_WORKER_OUT_OF_MEMORY'
    ? new UsageError(
        'There is not enough memory for this; try something smaller, or allow more, as with '
          + 'NODE_OPTIONS=--max-old-space-size=8000 (in megabytes)',
      )
    : error;
