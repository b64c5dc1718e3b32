/**
 * # A watchdog for hosts that hang
 *
 * A server whose host is in an infinite loop cannot even handle signals. A separate thread therefore times each call of
 * the host. If a call does not return, the thread gets its location from the debugger, prints it, and exits the
 * process.
 */
import { closeSync, writeSync } from 'node:fs';
import { Session, url } from 'node:inspector';
import { isMainThread, Worker, workerData } from 'node:worker_threads';
import { type CallObserver, formatStackLocation } from '../../../impl/framework/runningHost.ts';
import { currentThread } from '../../simulator/supervision/processorTime.ts';
import { Watchdog } from '../../simulator/supervision/watchdog.ts';

const POLL_MS = 500;
/** How long a call may compute or block: thousands of times its normal duration. */
const MAX_CALL_MS = 10_000;

/** The indices in the shared memory. */
const COUNT = 0;
const THREAD = 1;

const STDERR = 2;

/** Increments a shared counter before and after each call, so the watchdog thread reads an odd value during a call. */
export class EndlessWatch implements CallObserver {
  readonly #shared = new Int32Array(new SharedArrayBuffer(8));

  constructor() {
    // An attached debugger may pause the host for a long time.
    if (url() !== undefined) return;
    this.#shared[THREAD] = currentThread();
    new Worker(new URL(import.meta.url), { execArgv: [], workerData: this.#shared }).unref();
  }

  begin(): void {
    Atomics.add(this.#shared, COUNT, 1);
  }

  end(): void {
    Atomics.add(this.#shared, COUNT, 1);
  }
}

if (!isMainThread && workerData instanceof Int32Array) watchMainThread(workerData);

function watchMainThread(shared: Int32Array): void {
  const heartbeat = { thread: Atomics.load(shared, THREAD), beats: 0 };
  const watchdog = new Watchdog(heartbeat);
  const timer = setInterval(() => {
    heartbeat.beats = Atomics.load(shared, COUNT);
    if (heartbeat.beats % 2 === 0 || watchdog.stalledMs() < MAX_CALL_MS) return;
    clearInterval(timer);
    reportHangAndExit();
  }, POLL_MS);
}

/** Exits in the same way as a server whose host has thrown. */
function reportHangAndExit(): void {
  const session = new Session();
  session.connectToMainThread();
  // Keeps this thread alive until the main thread has responded.
  setInterval(() => {}, POLL_MS);
  // Unlike the debugger's frames, a stack trace has the locations in the source.
  session.post('Runtime.evaluate', { expression: 'new Error().stack' }, (_, response) => {
    // Skips the error's header line and the frame of this expression.
    const location = formatStackLocation(
      String(response?.result.value).split('\n').slice(2).join('\n'),
    );
    writeSync(
      STDERR,
      `ERROR - The server stops because its host has not returned for ${MAX_CALL_MS / 1_000} s${location}\n`,
    );
    // Suppresses the message about debuggers that Node prints on exit.
    closeSync(STDERR);
    session.post('Runtime.evaluate', { expression: 'globalThis.process.exit(1)' });
  });
}
