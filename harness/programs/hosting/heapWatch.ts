/**
 * # Detects a large heap in the world's thread
 *
 * A thread that runs out of memory often aborts the entire process. So a world with a large heap must move out of the
 * CLI's process in time, even in the middle of a step. Only the debugger can read the heap size of a busy thread; it is
 * queried whenever the process has grown.
 */
import { HEAP_BYTES } from './protocol.ts';

const POLL_MS = 50;
const GROWTH_BYTES = 2 ** 27;
const LARGE_BYTES = 2 ** 29;

/** Calls `onLarge` at most once. `evaluate` runs an expression in the world's thread. */
export function watchHeap(
  isBusy: () => boolean,
  evaluate: (expression: string) => Promise<string | undefined>,
  onLarge: () => void,
): void {
  let baseline = process.memoryUsage.rss();
  const poll = async (): Promise<void> => {
    const rss = isBusy() ? process.memoryUsage.rss() : baseline;
    baseline = Math.min(baseline, rss);
    if (rss > baseline + GROWTH_BYTES) {
      baseline = rss;
      if (Number(await evaluate(`process[Symbol.for('${HEAP_BYTES}')]()`)) > LARGE_BYTES)
        return onLarge();
    }
    setTimeout(poll, POLL_MS);
  };
  setTimeout(poll, POLL_MS);
}
