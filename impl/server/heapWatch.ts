/**
 * # Heap usage warnings
 *
 * Node aborts a process whose heap is full, without warning. A server can outgrow its heap if its service has no
 * budget, or if it behaves like the original. So it warns early, while clients can still save or delete data.
 */
import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { memoryOfProcess } from './stateBudget.ts';

const MEBIBYTE = 2 ** 20;

/**
 * The fraction of the heap at which a server warns, and how often it warns. From 80%, V8 aborts a process that is busy
 * collecting garbage.
 */
const NEARLY_FULL = 0.7;
const WARNING_INTERVAL_MS = 10 * 60_000;

/** Returns a warning if a garbage collection left too much of the heap in use. Both sizes are in bytes. */
export function heapWarning(used: number, limit: number): string | undefined {
  if (used < NEARLY_FULL * limit) return undefined;
  const [usedMiB, limitMiB] = [used, limit].map((bytes) => Math.round(bytes / MEBIBYTE));
  return (
    `WARNING - This server keeps ${usedMiB} MiB in a heap of ${limitMiB} MiB. When that is full, the `
    + 'server crashes and its data is lost: have clients delete data, or save it'
  );
}

type GcEntry = PerformanceEntry & { readonly detail?: { readonly kind: number } };

function serverWarning(used: number): string | undefined {
  return heapWarning(used, memoryOfProcess().heap);
}

/**
 * After each major garbage collection, passes the bytes in use to `warningOf` and logs any warning. Returns a function
 * that stops watching.
 */
export function watchHeap(
  warn: (line: string) => void,
  warningOf: (used: number) => string | undefined = serverWarning,
): () => void {
  let silentUntil = Number.NEGATIVE_INFINITY;
  const observer = new PerformanceObserver((list) => {
    const collections = list.getEntries() as readonly GcEntry[];
    const hadMajorGc = collections.some(
      ({ detail }) => detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR,
    );
    if (!hadMajorGc || performance.now() < silentUntil) return;
    const warning = warningOf(getHeapStatistics().used_heap_size);
    if (warning === undefined) return;
    silentUntil = performance.now() + WARNING_INTERVAL_MS;
    warn(warning);
  });
  observer.observe({ entryTypes: ['gc'] });
  return () => observer.disconnect();
}
