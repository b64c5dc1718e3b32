/**
 * # What a server waits for at its start
 *
 * When the power comes back, all machines of a site start at once. A server may be there before its name is known,
 * its machine has its address or the disk with its data or its keys is mounted, and while an earlier process still
 * has its port. A server with data was right before, so it says what is missing and waits; one without ends at once,
 * unless `startwait=` says otherwise, for it was started by hand, and its user has mistyped something.
 */
import { TransientUsageError } from '../commandLine/usageError.ts';

/** The shortest and the longest pause between two attempts, in milliseconds. */
const PAUSE_MS = [250, 2000] as const;

/** After how long the same is said again, in milliseconds. */
const REPEAT_MS = 60_000;

export interface StartWait {
  /** For how long, in milliseconds. */
  readonly longestMs: number;
  readonly signal: AbortSignal;
  /** Told, in a line, what the server waits for. */
  readonly tell: (line: string) => void;
}

/** How long a server with these options waits. */
export const longestWait = (startwait: number | undefined, data: unknown): number =>
  startwait ?? (data === undefined ? 0 : Number.POSITIVE_INFINITY);

/**
 * Repeats the attempt while it throws a {@link TransientUsageError}, and throws that when the time is over. Throws the
 * reason of the signal once that is aborted.
 */
export async function whenPossible<T>(
  attempt: () => T | Promise<T>,
  { longestMs, signal, tell }: StartWait,
): Promise<T> {
  const end = performance.now() + longestMs;
  let told = { message: '', at: 0 };
  for (let pause: number = PAUSE_MS[0]; ; pause = Math.min(2 * pause, PAUSE_MS[1])) {
    signal.throwIfAborted();
    const now = performance.now();
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof TransientUsageError) || now >= end) throw error;
      const { message } = error;
      if (message !== told.message || now - told.at >= REPEAT_MS) {
        tell(`ERROR - ${message}. This server waits for that, and tries again`);
        told = { message, at: now };
      }
    }
    await rest(Math.min(pause, end - now), signal);
  }
}

function rest(milliseconds: number, signal: AbortSignal): Promise<void> {
  return new Promise((done) => {
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      done();
    };
    const timer = setTimeout(end, milliseconds);
    signal.addEventListener('abort', end);
  });
}
