/**
 * # Blocking disk calls
 *
 * A synchronous call to a hung disk blocks the event loop, so only another thread can report it. The call in progress is
 * therefore noted in shared memory; see `impl/server/blockedDiskWatch.ts`.
 */

/** One element: the id of the call in progress, or 0. */
export const CURRENT_CALL = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

const MAX_ID = 2 ** 30;

let lastId = 0;

/** Runs synchronous file operations, and notes that they are in progress. */
export function blockingCall<T>(operation: () => T): T {
  const outer = Atomics.load(CURRENT_CALL, 0);
  lastId = (lastId % MAX_ID) + 1;
  Atomics.store(CURRENT_CALL, 0, lastId);
  try {
    return operation();
  } finally {
    Atomics.store(CURRENT_CALL, 0, outer);
  }
}
