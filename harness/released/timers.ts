/** # A function of earlier releases' timers. Only a deprecated import path exports it. */
import type { Timers } from '../../impl/framework/timers.ts';

/** Calls back after the current event loop callback, without any time passing. */
export function atEndOfTurn(timers: Timers, callback: () => void): void {
  if (timers.soon === undefined) process.nextTick(callback);
  else timers.soon(callback);
}
