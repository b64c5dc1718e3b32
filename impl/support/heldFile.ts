/**
 * # Files that another program holds open
 *
 * Windows refuses to replace or remove a file while a virus scanner or an indexer has it open, and sometimes to open it.
 * Its error is the same as for a missing permission, so only waiting tells them apart.
 */

/** Less than a server may block without losing its lease; see `impl/storage/lease.ts`. */
const TIMEOUT_MS = 4_000;
const RETRY_MS = 20;

const HELD_CODES = ['EPERM', 'EBUSY'];

/** Only calls that take a path: one that fails on a descriptor may have had an effect. */
const isHeld = ({ code = '', path }: NodeJS.ErrnoException, codes: readonly string[]): boolean =>
  process.platform === 'win32' && path !== undefined && codes.includes(code);

/** Runs a file operation. On Windows, blocks and repeats it for a few seconds while the file is held. */
export function retryWhileHeld<T>(operation: () => T, codes: readonly string[] = HELD_CODES): T {
  let deadline: number | undefined;
  for (;;) {
    try {
      return operation();
    } catch (error) {
      if (!isHeld(error as NodeJS.ErrnoException, codes)) throw error;
      deadline ??= performance.now() + TIMEOUT_MS;
      if (performance.now() > deadline) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
    }
  }
}
