/**
 * # Stops a server when its parent process exits
 *
 * Preloaded into each server. The parent holds the other end of a pipe, which the operating system closes however the
 * parent exits. The server then receives SIGTERM, and SIGKILL if it does not exit. A separate thread watches the pipe,
 * because a service under development may be in an infinite loop.
 */
import { Socket } from 'node:net';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { GUARD_FD, SHUTDOWN_TIMEOUT_MS } from './guardConstants.ts';

const WATCHER_TAG = 'ironfleet local watches its command';

// Threads that a server starts load this module, too.
if (isMainThread) {
  new Worker(new URL(import.meta.url), { execArgv: [], workerData: WATCHER_TAG })
    .on('message', emulateSigterm)
    .unref();
} else if (workerData === WATCHER_TAG) {
  const pipe = new Socket({ fd: GUARD_FD });
  pipe.on('error', () => {});
  pipe.once('close', () => {
    if (process.platform === 'win32') parentPort?.postMessage('stop');
    else process.kill(process.pid, 'SIGTERM');
    setTimeout(() => process.kill(process.pid, 'SIGKILL'), SHUTDOWN_TIMEOUT_MS);
  });
  pipe.resume();
}

/** On Windows every real signal kills at once. */
function emulateSigterm(): void {
  const hasHandler = process.emit('SIGTERM', 'SIGTERM');
  if (!hasHandler) process.exit();
}
