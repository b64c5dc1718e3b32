/**
 * # Notices a heap that grows large
 *
 * A thread that runs out of memory often aborts its whole process. So such a world must leave the command's process in
 * time, also in the middle of a step. The size of a busy thread's heap is known only to the debugger, which is asked when
 * the process has grown.
 */
import { HEAP_BYTES } from './protocol.ts';

const POLL_MS = 50;
const [GROWTH_BYTES, LARGE_BYTES] = [2 ** 27, 2 ** 29];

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
