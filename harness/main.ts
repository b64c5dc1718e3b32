/** # The main module of the command line: sets up signals and output, then runs the command */
import { isMainThread } from 'node:worker_threads';
import { UNFINISHED_HANDSHAKES } from '../impl/network/connection/unfinishedHandshakes.ts';
import { exitOnSignals, isStopping } from '../impl/server/stopSignals.ts';
import { environmentMessage } from '../impl/support/environmentError.ts';
import { bufferTerminalOutput } from '../impl/support/processOutput.ts';
import { printError } from './commands/emptyProgram.ts';
import { runCommand } from './commands/runCommand.ts';
import { enableWorkerThreads, forwardOutput } from './commands/thread.ts';

const HANDSHAKE_WARNING =
  'Waiting for a server that has not finished its handshake, for 30 s at most: a server of the original '
  + 'would stop listening permanently if the connection were closed now';

if (isMainThread) {
  exitOnSignals();
  enableWorkerThreads();
  for (const stream of [process.stdout, process.stderr]) {
    bufferTerminalOutput(stream);
    // If the reader closes the pipe, as `head` does, or the terminal closes, the command exits. A server has its own
    // error listener and keeps running.
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (stream.listenerCount('error') > 1) return;
      if (error.code === 'EPIPE' || error.code === 'EIO') process.exit();
      const message = environmentMessage(error);
      if (message === undefined) throw error;
      if (stream === process.stdout) printError(`ERROR - Could not write the output: ${message}\n`);
      process.exit(2);
    });
  }
} else {
  forwardOutput();
  (await import('./registry/trial.ts')).markWatchedThread();
}

await runCommand();

if (isMainThread) setTimeout(onLingeringProcess, 3_000).unref();

/**
 * Called if the process is still alive after the command has finished. An interrupted command does not wait for a
 * blocked terminal or pipe, but every command waits for handshakes; see `impl/network/connection/pendingConnection.ts`.
 */
function onLingeringProcess(hasWarned = false): void {
  if (UNFINISHED_HANDSHAKES.value.size > 0) {
    if (!hasWarned) printError(`${HANDSHAKE_WARNING}\n`);
    setTimeout(onLingeringProcess, 100, true).unref();
  } else if (isStopping()) {
    process.exit();
  }
}
