/**
 * # The thread of `blockedDiskWatch.ts`
 *
 * Warns when a synchronous disk call blocks the main thread. `currentCall` is shared memory that identifies the call in
 * progress, or is 0. A tick lasts a second.
 */
import { writeSync } from 'node:fs';
import { workerData } from 'node:worker_threads';
import { formatLogLine } from '../support/logLine.ts';
import type { BlockedDiskSettings } from './blockedDiskWatch.ts';

const STDERR = 2;

const { currentCall, style, tickMs, stallTicks }: BlockedDiskSettings = workerData;

let lastCall = 0;
/** For how many ticks `lastCall` has been in progress. */
let ticks = 0;

/** Bypasses `process.stderr`, which a thread can write only through the event loop that is blocked. */
function log(line: string): void {
  try {
    writeSync(STDERR, `${formatLogLine(style, line)}\n`);
  } catch {
    // The log is full or closed.
  }
}

setInterval(() => {
  const call = Atomics.load(currentCall, 0);
  const isSame = call !== 0 && call === lastCall;
  if (!isSame && ticks >= stallTicks) log(`The disk of data= responds again, after ${ticks} s`);
  lastCall = call;
  ticks = isSame ? ticks + 1 : 0;
  if (ticks !== stallTicks) return;
  log(
    `WARNING - The disk of data= has stalled: a write or flush has blocked this server for ${ticks} s. `
      + 'It answers nothing until that ends: check the disk',
  );
}, tickMs);
