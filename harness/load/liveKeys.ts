/**
 * # Protecting live keys from a load generator
 *
 * A load generator writes fixed keys, as the original's do. So it reads them first, and refuses to run if one has a value
 * that it cannot have written.
 */

import { transientIdentity } from '../../impl/identity/transientIdentity.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import { type LoadOptions, MAX_SECONDS } from './options.ts';
import { forEachConcurrently, type LoadProgram, type LoadTarget } from './program.ts';

/** The keys that a workload sets or deletes, numbered from 0. */
export interface WrittenKeys {
  readonly count: number;
  nameOf(index: number): string;
  /** The request that reads a key. */
  readOf(index: number): Uint8Array;
  /** True if the reply has a value that the workload cannot have written. */
  isLive(index: number, reply: Uint8Array): boolean;
}

const READ_CONCURRENCY = 128;

/** How long the load would wait for a service that is not ready, since it continues after a failed request. */
export const durationMs = ({ duration }: LoadOptions): number => (duration || MAX_SECONDS) * 1000;

/**
 * Returns false if a key could not be read within `timeout`, and throws a {@link UsageError} if one is live. No history
 * has the reads.
 */
export async function checkWrittenKeys<Counters>(
  program: LoadProgram<Counters>,
  { identity }: LoadTarget<Counters>,
  keys: WrittenKeys,
  timeout: number | undefined,
): Promise<boolean> {
  const client = await program.tryConnect(await transientIdentity(identity), {
    inFlight: READ_CONCURRENCY,
    timeout,
  });
  if (client === undefined) return false;
  const check = async (index: number): Promise<void> => {
    if (!keys.isLive(index, await client.submit(keys.readOf(index)))) return;
    throw new UsageError(
      `The key ${keys.nameOf(index)} has a value that this program has not written, and would lose it; `
        + 'use a service without live data, or give overwritekeys=true',
    );
  };
  program.signal.addEventListener('abort', () => client.close(), { once: true });
  try {
    await forEachConcurrently(keys.count, READ_CONCURRENCY, check, program.signal);
    return !program.signal.aborted;
  } catch (error) {
    if (error instanceof UsageError || !(error instanceof Error)) throw error;
    if (!program.signal.aborted)
      program.output.printError(`ERROR - Not all keys could be read: ${error.message}`);
    return false;
  } finally {
    client.close();
  }
}
