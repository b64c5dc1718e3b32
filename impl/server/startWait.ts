/**
 * # Waiting for resources at start-up
 *
 * After a power cut, all machines of a site start together. A server may start before its name resolves, its address is
 * assigned or its disks are mounted, or while an earlier process still holds its port. A server that has kept data
 * before, or is given a folder, logs what is missing and waits. Any other was probably started by hand with a typo, so
 * it exits immediately, unless `startwait=` is set.
 */
import { TransientUsageError } from '../support/usageError.ts';

/** The minimum and maximum delay between attempts. */
const BACKOFF_MS = [250, 2000] as const;

/** The interval at which an unchanged error is logged again. */
const REPEAT_MS = 60_000;

export interface StartWait {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Logs what the server is waiting for. */
  readonly log: (line: string) => void;
}

/** How long a server with these options waits. */
export const startTimeout = (startwait: number | undefined, hasFolder: boolean): number =>
  startwait ?? (hasFolder ? Number.POSITIVE_INFINITY : 0);

/**
 * Retries `attempt` while it throws a {@link TransientUsageError}, and rethrows that error on timeout. Throws the
 * signal's reason if it is aborted.
 */
export async function retryUntilAvailable<T>(
  attempt: () => T | Promise<T>,
  { timeoutMs, signal, log }: StartWait,
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  let lastLogged = { message: '', at: 0 };
  for (let backoff: number = BACKOFF_MS[0]; ; backoff = Math.min(2 * backoff, BACKOFF_MS[1])) {
    signal.throwIfAborted();
    const now = performance.now();
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof TransientUsageError) || now >= deadline) throw error;
      const { message } = error;
      if (message !== lastLogged.message || now - lastLogged.at >= REPEAT_MS) {
        log(`ERROR - ${message}. This server waits for that, and tries again`);
        lastLogged = { message, at: now };
      }
    }
    await abortableSleep(Math.min(backoff, deadline - now), signal);
  }
}

function abortableSleep(milliseconds: number, signal: AbortSignal): Promise<void> {
  return new Promise((done) => {
    const wake = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', wake);
      done();
    };
    const timer = setTimeout(wake, milliseconds);
    signal.addEventListener('abort', wake);
  });
}
