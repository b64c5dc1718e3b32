/**
 * # Detecting threads that hang
 *
 * An explorer thread polls its abort signals at every state. If it stops polling for long, user code is in an infinite
 * loop: a handler, an invariant or a guard. The debugger then finds the location; until then it costs nothing.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { LiveCounts } from '../campaign/threads/liveCounts.ts';
import { Watchdog } from '../simulator/supervision/watchdog.ts';
import { ThreadDebugger } from './threadDebugger.ts';

/** How long a thread may compute or block without polling its signals: normally, and after a request to stop. */
const HANG_TIMEOUT_MS = 10_000;
const STOP_TIMEOUT_MS = 2_000;

/** The additional time that a user's function then has to return. */
const RETURN_TIMEOUT_MS = 2_000;
const POLL_MS = 100;

/** Checks that a thread still polls its signals. Call it several times a second. */
export class HangDetector {
  readonly #counts: LiveCounts;
  readonly #watchdog: Watchdog;

  constructor(counts: LiveCounts, watchdog = new Watchdog(counts)) {
    this.#counts = counts;
    this.#watchdog = watchdog;
  }

  /** True if the thread has polled before, but not within the timeout. The timeout then starts again. */
  isHung(isStopping: boolean, now?: number): boolean {
    const limit = isStopping ? STOP_TIMEOUT_MS : HANG_TIMEOUT_MS;
    if (this.#counts.polls === 0 || this.#watchdog.stalledMs(now) <= limit) return false;
    this.#watchdog.reset();
    return true;
  }
}

/** Unlike the debugger's frames, a stack trace has the locations in the source. */
const STACK_EXPRESSION = `(() => {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = 100;
  const { stack } = new Error();
  Error.stackTraceLimit = limit;
  return stack;
})()`;

const SYSTEM_CALL =
  'a call of the operating system, such as one that reads a pipe or waits for a process';

/**
 * Returns the name and location of the user's function in which a thread hangs. Returns `undefined` if the thread is
 * not in user code, or if the function returns: it may just be called very often between two polls.
 */
export async function locateHang(
  threadId: number,
  counts: LiveCounts,
): Promise<string | undefined> {
  let location: string | undefined;
  let hasReturned = false;
  const { polls } = counts;
  const watchdog = new Watchdog(counts);
  // Steps out of one frame after another, until a frame does not return or no user code is left on the stack.
  const onPause = (): void => void locate('Debugger.stepOut');
  const connection = new ThreadDebugger(threadId, onPause);
  const locate = async (nextCommand: string): Promise<void> => {
    location = userLocationIn(await connection.evaluate(STACK_EXPRESSION));
    hasReturned = location === undefined;
    watchdog.reset();
    if (hasReturned) return;
    void connection.send('Debugger.enable');
    void connection.send(nextCommand);
  };
  void locate('Debugger.pause');
  try {
    while (!hasReturned && counts.polls === polls) {
      const { computedMs, blockedMs } = watchdog.poll();
      if (location !== undefined && computedMs + blockedMs > RETURN_TIMEOUT_MS) return location;
      if (blockedMs > RETURN_TIMEOUT_MS) return SYSTEM_CALL;
      await sleep(POLL_MS, undefined, { ref: false });
    }
    return undefined;
  } finally {
    await connection.close();
  }
}

/** Interrupts a thread and evaluates an expression in it. Returns the result as a string, or `undefined` on timeout. */
export async function evaluateInThread(
  threadId: number,
  expression: string,
  timeoutMs: number,
): Promise<string | undefined> {
  const connection = new ThreadDebugger(threadId);
  const cancelTimeout = new AbortController();
  try {
    const timeout = sleep(timeoutMs, undefined, { signal: cancelTimeout.signal });
    return await Promise.race([connection.evaluate(expression), timeout]);
  } finally {
    cancelTimeout.abort();
    await connection.close();
  }
}

/** The root of the built package. */
const PACKAGE_URL = new URL('../../', import.meta.url).href;

/** Stack frames of Node, of the libraries that call this package, and of the expression that reads the stack. */
const RUNTIME_FRAMES = /node:|<anonymous>:\d|node_modules.(?:piscina|commander|fast-check)\b/;

/** Returns the innermost location in a stack trace that is neither in this package nor in Node. */
export function userLocationIn(stack: string): string | undefined {
  const isInternal = (frame: string): boolean =>
    frame.includes(PACKAGE_URL)
    || frame.includes(fileURLToPath(PACKAGE_URL))
    || RUNTIME_FRAMES.test(frame);
  const frame = stack.split('\n').find((each) => /:\d+:\d+\)?$/.test(each) && !isInternal(each));
  const [, name, location] = /at (?:(.*) \()?.*?([^/\\(]+:\d+:\d+)\)?$/.exec(frame ?? '') ?? [];
  return (
    location && (name === undefined ? location : `${name.replace(/^Object\./, '')}, at ${location}`)
  );
}

const TERMINATION_CLAUSE = 'a step ends';

/** Formats a hang as a violation, in the same words as campaigns, or as JSON. */
export const formatHang = (location: string, json = false): string =>
  json
    ? JSON.stringify({
        refused: true,
        counterexample: { refusal: [TERMINATION_CLAUSE], place: location },
      })
    : [
        'REFUSED: a step does not terminate',
        `  It did not return: ${location}`,
        '  Look for an infinite loop in the handlers, or in the checks that run after each step.',
        '  To see the preceding steps, run: ironfleet campaign',
      ].join('\n');
