/**
 * # Stop signals
 *
 * The first signal starts a graceful shutdown, if the program supports one; the second terminates the process
 * immediately. Every program installs handlers, because Linux ignores unhandled signals for PID 1 in a container.
 *
 * A closed terminal sends SIGHUP. Programs started with `nohup` must survive it, but Node resets the inherited "ignore"
 * disposition. So `nohup` is detected by stdin, stdout and stderr all being redirected away from the terminal.
 */

import { constants } from 'node:os';
import { isatty } from 'node:tty';
import { ProcessLocal } from '../framework/probes.ts';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
export type StopSignal = (typeof SIGNALS)[number];

/**
 * One Ctrl-C may arrive twice, from the terminal and from `npx`. A closed terminal also signals twice, directly and
 * through its shell. Signals within this time of the first are treated as duplicates.
 */
const DEBOUNCE_MS = 250;

/** This state is global, because signals are process-wide. */
const STATE = new ProcessLocal(() => ({
  stop: new AbortController(),
  isInstalled: false,
  isGraceful: false,
  firstSignalAt: Number.NEGATIVE_INFINITY,
  /** The last signal that the receiver got. */
  diverted: undefined as StopSignal | undefined,
  receiver: undefined as ((signal: StopSignal) => void) | undefined,
}));

/** Terminates the process on the first signal, unless the program has called {@link stopSignal}. */
export function exitOnSignals(): void {
  if (STATE.value.isInstalled) return;
  STATE.value.isInstalled = true;
  const terminals = [0, 1, 2].filter((descriptor) => isatty(descriptor));
  for (const signal of SIGNALS) {
    const isIgnored = signal === 'SIGHUP' && terminals.length === 0;
    process.on(signal, () => {
      if (!isIgnored) onSignal(signal);
    });
  }
  // Node aborts, and may dump core, if its terminal is gone when it exits. This is the last event before that.
  process.on('exit', () => {
    if (process.platform === 'win32' || terminals.every((descriptor) => isatty(descriptor))) return;
    process.removeAllListeners('SIGHUP');
    process.kill(process.pid, 'SIGHUP');
  });
}

/**
 * Returns an AbortSignal that the first signal aborts, with its name as the reason. The program must then shut down by
 * itself; a second signal terminates it immediately.
 */
export function stopSignal(): AbortSignal {
  exitOnSignals();
  STATE.value.isGraceful = true;
  return STATE.value.stop.signal;
}

/** Passes the signals to `receiver` instead, until this is called with `undefined`. */
export function divertStopSignals(receiver: ((signal: StopSignal) => void) | undefined): void {
  STATE.value.receiver = receiver;
}

/** True if a graceful shutdown has been requested. */
export const isStopping = (): boolean => STATE.value.stop.signal.aborted;

/** The exit code that a shell reports for a process killed by this signal. */
export const exitCodeOf = (signal: NodeJS.Signals): number => 128 + constants.signals[signal];

function onSignal(signal: StopSignal): void {
  const now = performance.now();
  const state = STATE.value;
  if (state.receiver !== undefined) {
    if (now - state.firstSignalAt <= DEBOUNCE_MS && signal === state.diverted) return;
    state.firstSignalAt = now;
    state.diverted = signal;
    state.receiver(signal);
  } else if (state.isGraceful && !state.stop.signal.aborted) {
    state.firstSignalAt = now;
    state.stop.abort(signal);
  } else if (now - state.firstSignalAt > DEBOUNCE_MS) {
    // Let other handlers run first, such as a progress bar that restores the cursor.
    setImmediate(terminateBy, signal);
  }
}

/** Terminates as if there were no handler. PID 1 in a container ignores that, and must exit explicitly. */
function terminateBy(signal: StopSignal): void {
  process.removeAllListeners(signal);
  // On Windows that would exit with 1, which means a violation.
  if (process.platform !== 'win32') process.kill(process.pid, signal);
  process.exit(exitCodeOf(signal));
}
