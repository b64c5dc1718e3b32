/**
 * # The open file limit
 *
 * Each connection uses a file descriptor. When they run out, connections are accepted and closed immediately, without
 * any error reaching the program. So a server warns at startup if the limit is too low for its clients, and
 * long-running programs poll whether it has been reached.
 *
 * Node raises the soft limit to the hard limit. Only an administrator can raise it further.
 */
import { execFileSync } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';

/** Descriptors for everything but clients: servers, data, a trace, and Node itself. */
const RESERVED_FILES = 100;

const POLL_INTERVAL_MS = 2_000;
const WARNING_INTERVAL_MS = 60_000;

export const isOutOfDescriptors = ({ code }: NodeJS.ErrnoException): boolean =>
  code === 'EMFILE' || code === 'ENFILE';

/** Only Linux allows raising the limit of a running process. */
export const raiseLimitAdvice = (platform = process.platform): string =>
  platform === 'linux'
    ? `raise its limit, as with: sudo prlimit --nofile=65536 --pid ${process.pid}`
    : 'start it again with a higher limit, after: ulimit -n 65536';

/** Returns this process's open file limit, or `undefined` if it is unlimited or unknown. */
export function openFileLimit(path = '/proc/self/limits'): number | undefined {
  // Windows has no such limit, but the shell that comes with Git would report one.
  if (process.platform === 'win32' && !existsSync(path)) return undefined;
  try {
    const [, limit] = existsSync(path)
      ? (/^Max open files\s+(\d+)/m.exec(readFileSync(path, 'utf8')) ?? [])
      : (/^(\d+)/.exec(limitFromShell()) ?? []);
    return limit === undefined ? undefined : Number(limit);
  } catch {
    return undefined;
  }
}

/** Only Linux exposes the limit in a file. Elsewhere, query a child shell, which inherits it. */
const limitFromShell = (): string => execFileSync('sh', ['-c', 'ulimit -n'], { encoding: 'utf8' });

/** A warning if the limit does not allow this number of clients, and of `pending` connections that are no clients yet. */
export function lowLimitWarning(
  clients: number,
  limit = openFileLimit(),
  pending = 0,
): string | undefined {
  if (limit === undefined || limit >= clients + pending + RESERVED_FILES) return undefined;
  const capacity = Math.max(0, limit - RESERVED_FILES);
  const others = capacity < clients ? '' : ` plus ${pending} silent connections`;
  return (
    `WARNING - This process may have ${limit} files open, which is enough for about ${capacity} clients `
    + `and not for ${clients}${others}; ${raiseLimitAdvice()}`
  );
}

/** Warns when no more files can be opened. Returns a function that stops polling. */
export function watchOpenFiles(warn: (line: string) => void): () => void {
  // Reading the limit needs a file descriptor itself.
  const limit = openFileLimit() ?? 'unknown';
  let warnedAt = Number.NEGATIVE_INFINITY;
  const poll = (): void => {
    if (performance.now() - warnedAt < WARNING_INTERVAL_MS || canOpenMore()) return;
    warnedAt = performance.now();
    warn(
      `WARNING - This process has as many files open as it may (limit at its start: ${limit}), and connections fail; `
        + raiseLimitAdvice(),
    );
  };
  const timer = setInterval(poll, POLL_INTERVAL_MS).unref();
  return () => clearInterval(timer);
}

function canOpenMore(): boolean {
  try {
    closeSync(openSync('/dev/null', 'r'));
    return true;
  } catch (error) {
    return !isOutOfDescriptors(error as NodeJS.ErrnoException);
  }
}
