/**
 * # Deleting a key file
 *
 * A server without durable state must not be restarted, because it would have forgotten its promises. It prevents this
 * by deleting its private key.
 */
import { unlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import { flushDirectory } from '../storage/nodeDisk.ts';
import { retryWhileHeld } from '../support/heldFile.ts';
import { UsageError } from '../support/usageError.ts';

/**
 * Deletes a private key file that has been read. Throws a {@link UsageError} on failure, or if the file is already
 * gone, which means that another process is running the same server.
 */
export function deleteKeyFile(path: string): void {
  try {
    retryWhileHeld(() => unlinkSync(path));
    // Otherwise a power cut could undo the deletion.
    flushDirectory(dirname(path));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') {
      throw new UsageError(
        `Private key file ${path} was deleted meanwhile: another process has started this server`,
      );
    }
    throw new UsageError(
      `Could not delete private key file ${path}: ${error instanceof Error ? error.message : error}; `
        + 'make its folder writable, or keep the file with safeguard=false',
    );
  }
}
