/**
 * # A server's process
 *
 * Runs a server, or a long-running client, as the main task of this process: connects it to stdout and stderr, stops it
 * on the first signal, and exits with its code.
 */

import { execFile } from 'node:child_process';
import { LOOKUPS } from '../network/addresses/sharedLookups.ts';
import { watchOpenFiles } from '../network/connection/openFiles.ts';
import { formatLogLine } from '../support/logLine.ts';
import { bufferFileOutput, bufferTerminalOutput } from '../support/processOutput.ts';
import { logErrorsOfProcess, serverLogStyle } from './errorLines.ts';
import type { Surroundings } from './serve.ts';
import { stopSignal } from './stopSignals.ts';

/** How long a server that has shut down waits for a pending name look-up. */
const LOOKUP_GRACE_MS = 1000;

/** Runs a server until a signal stops it, and sets the exit code. Errors from the server are rethrown. */
export async function serveInProcess(
  server: (environment: Surroundings) => Promise<0 | 1>,
  options: readonly string[] = [],
): Promise<void> {
  const { stdout, stderr } = process;
  for (const stream of [stdout, stderr]) {
    bufferTerminalOutput(stream);
    bufferFileOutput(stream);
  }
  const style = serverLogStyle(options);
  logErrorsOfProcess(style);
  const warn = (line: string) => void stderr.write(`${formatLogLine(style, line)}\n`);
  const stopWatching = watchOpenFiles(warn);
  const signal = stopSignal();
  try {
    const onReady = () => notifySystemd(warn);
    process.exitCode = await server({ stdout, stderr, signal, onReady });
  } catch (error) {
    if (!signal.aborted || error !== signal.reason) throw error;
    process.exitCode = 0; // Stopped while waiting for its data.
  } finally {
    stopWatching();
  }
  // Unread output must not keep the process alive.
  if (stdout.writableLength + stderr.writableLength > 0) process.exit();
  if (signal.aborted && process.exitCode === 0) setTimeout(abandonLookups, LOOKUP_GRACE_MS).unref();
}

/** Even `process.exit` waits for the thread of a look-up, so only a signal ends the process sooner. */
function abandonLookups(): void {
  if (!LOOKUPS.value.isPending) return;
  process.removeAllListeners('SIGTERM');
  process.kill(process.pid, 'SIGTERM');
}

/**
 * Reports readiness for units with `Type=notify`. Node lacks the required socket type, so this runs `systemd-notify`.
 */
function notifySystemd(warn: (line: string) => void): void {
  if (process.env['NOTIFY_SOCKET'] === undefined) return;
  execFile('systemd-notify', ['--ready'], (error) => {
    if (error !== null)
      warn(`WARNING - systemd was not notified that this server is ready: ${error.message}`);
  });
}
