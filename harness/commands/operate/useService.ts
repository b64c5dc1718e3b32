/**
 * # Commands that use a running service
 */

import { exitCodeOf, stopSignal } from '../../../impl/server/stopSignals.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';

/** 0, 1, or the exit code for a signal. */
export type ExitCode = number;

type ErrorClass = abstract new (...args: never[]) => Error;

export interface ClientTask<Client> {
  connect(signal: AbortSignal): Promise<Client>;
  work(client: Client, signal: AbortSignal): Promise<ExitCode>;
  /** A sentence to print on a signal, about the state of the work. Omitted if a signal is the normal way to stop. */
  readonly whenInterrupted?: string;
  /** Errors that are reported to the user instead of being rethrown. */
  readonly expected: readonly ErrorClass[];
}

/** Connects, runs `work` and closes the client. For an expected error, prints one line and returns exit code 1. */
export async function useService<Client extends { close(): void }>({
  connect,
  work,
  whenInterrupted,
  expected,
}: ClientTask<Client>): Promise<ExitCode> {
  const signal = stopSignal();
  const interrupted = new Promise<never>((_, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason));
  });
  interrupted.catch(() => {}); // It may reject before anything awaits it.
  let client: Client | undefined;
  try {
    client = await connect(signal);
    return await Promise.race([work(client, signal), interrupted]);
  } catch (error) {
    if (signal.aborted) {
      if (whenInterrupted !== undefined) {
        process.stderr.write(`Interrupted by ${signal.reason}. ${whenInterrupted}\n`);
      }
      return exitCodeOf(signal.reason);
    }
    if (!expected.some((errorClass) => error instanceof errorClass)) throw error;
    return fail(1, (error as Error).message);
  } finally {
    client?.close();
  }
}

/** Prints an error, and returns `code`. */
export function fail(code: ExitCode, message: string): ExitCode {
  process.stderr.write(`ERROR - ${terminalLine(message)}\n`);
  return code;
}
