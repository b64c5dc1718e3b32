/**
 * # A server's process
 *
 * What a program does that is nothing but a server, or a client that runs for long: it lends it its
 * output, stops it at the first signal, and ends with its exit code.
 */

import { execFile } from 'node:child_process';
import { formatLogLine } from '../commandLine/logLine.ts';
import { bufferFileOutput, bufferTerminalOutput } from '../commandLine/processOutput.ts';
import { watchOpenFiles } from '../network/openFiles.ts';
import { logErrorsOfProcess, serverLogStyle } from './errorLines.ts';
import type { Surroundings } from './serve.ts';
import { stopSignal } from './stopSignals.ts';

/**
 * Runs a server with these options in this process until a signal stops it, and sets the exit code. Whatever the
 * server throws is thrown on.
 */
export async function serveInProcess(
  server: (surroundings: Surroundings) => Promise<0 | 1>,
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
  const endWatch = watchOpenFiles(warn);
  const signal = stopSignal();
  try {
    const onReady = () => tellServiceManager(warn);
    process.exitCode = await server({ stdout, stderr, signal, onReady });
  } catch (error) {
    if (!signal.aborted || error !== signal.reason) throw error;
    process.exitCode = 0; // Told to stop while it waited for its data.
  } finally {
    endWatch();
  }
  // Output that nobody reads must not keep the process from ending.
  if (stdout.writableLength + stderr.writableLength > 0) process.exit();
}

/** systemd waits for this where a unit has `Type=notify`. Node has no such sockets, so a program of systemd does it. */
function tellServiceManager(warn: (line: string) => void): void {
  if (process.env['NOTIFY_SOCKET'] === undefined) return;
  execFile('systemd-notify', ['--ready'], (error) => {
    if (error !== null)
      warn(`WARNING - systemd was not told that this server is ready: ${error.message}`);
  });
}
