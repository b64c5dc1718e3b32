/** # The settings of V8's heap, for the threads that start later */
import { setFlagsFromString } from 'node:v8';

/** V8 accepts cached code under these flags, so they may be set before any module is loaded. */
export function tuneHeap(): void {
  // A thread fills a small heap many times before V8 has let it grow.
  setFlagsFromString('--min-semi-space-size=16');
  // The other cores run threads of their own.
  setFlagsFromString('--no-parallel-scavenge');
}

/** Call this before a world's thread starts. */
export function tuneHeapForPrograms(): void {
  tuneHeap();
  setFlagsFromString('--initial-old-space-size=128');
}
