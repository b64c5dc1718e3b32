/**
 * # Reporting a disk that blocks the event loop
 *
 * Some writes are synchronous: those of the lock and of described systems, a hash table's delegations, and a few rare
 * ones. On a file system that hangs entirely, so is every append. The server then answers nothing, including its
 * probes. A thread writes the reason to the log.
 */
import type { Writable } from 'node:stream';
import { Worker } from 'node:worker_threads';
import { CURRENT_CALL } from '../storage/blockingCalls.ts';
import type { LogStyle } from '../support/logLine.ts';
import { STALL_SECONDS, TICK_MS } from './diskWatch.ts';

export interface BlockedDiskSettings {
  readonly currentCall: Int32Array;
  readonly style: LogStyle;
  readonly tickMs: number;
  readonly stallTicks: number;
}

/**
 * Starts the thread, if `stderr` is the standard error of a real process: the thread cannot write to another stream, and
 * simulated processes have no threads. Returns a function that stops it.
 */
export function watchBlockedDisk(stderr: Writable, style: LogStyle = 'plain'): () => void {
  if (stderr !== process.stderr || !('_isStdio' in stderr)) return () => {};
  const workerData: BlockedDiskSettings = {
    currentCall: CURRENT_CALL,
    style,
    tickMs: TICK_MS,
    stallTicks: STALL_SECONDS,
  };
  // The server works without the thread, for example in a bundle that lacks its file.
  try {
    const file = new URL('./blockedDiskThread.js', import.meta.url);
    const thread = new Worker(file, { workerData, execArgv: [], env: {} });
    thread.on('error', () => {}).unref();
    return () => void thread.terminate();
  } catch {
    return () => {};
  }
}
