/**
 * # Progress display
 *
 * Shows a bar on a terminal, and otherwise a plain line every few seconds. Writes to standard error, so that results
 * can be piped.
 */
import { SingleBar } from 'cli-progress';
import { recordProgress } from '../thread.ts';

export interface ProgressDisplay {
  /**
   * Reports that `done` of the total is finished, with a status note. If `done` is undefined, the current work cannot
   * be counted, and only the note is updated.
   */
  update(done: number | undefined, note: string): void;
  stop(): void;
  /** Prints a message above the display. */
  log(text: string): void;
}

const LINE_INTERVAL_MS = 5_000;

/** Starts a progress display. `total` has the same unit as `done`. */
export function showProgress(label: string, total: number, enabled = true): ProgressDisplay {
  const { update, stop } = !enabled
    ? { update: () => {}, stop: () => {} }
    : process.stderr.isTTY
      ? barDisplay(label, total)
      : lineDisplay(label, total);
  return {
    update: (done, note) => {
      recordProgress(note);
      update(done, note);
    },
    stop,
    log: (text) => {
      const clearLine = enabled && process.stderr.isTTY ? '\r\u001b[2K' : '';
      process.stderr.write(`${clearLine}${text}\n`);
    },
  };
}

function barDisplay(label: string, total: number): Omit<ProgressDisplay, 'log'> {
  const bar = new SingleBar({
    format: `${label} {bar} {state}{note}`,
    stream: process.stderr,
    hideCursor: true,
    clearOnComplete: true,
    barsize: 10,
  });
  const formatState = stateFormatter(total);
  bar.start(total, 0, { state: '', note: 'starting' });
  return {
    update: (done, note) => {
      if (done === undefined) {
        bar.update({ state: '', note });
        return;
      }
      bar.update(Math.min(done, total), { state: `${formatState(done)} | `, note });
    },
    stop: () => bar.stop(),
  };
}

/** Starts the clock, and returns a function that formats progress, such as `40% | 12s left`. */
function stateFormatter(total: number): (done: number) => string {
  const startedAt = performance.now();
  return (done) => {
    const fraction = Math.min(done, total) / total;
    const percent = `${Math.floor(100 * fraction)}%`;
    const seconds = (performance.now() - startedAt) / 1_000;
    return fraction === 0
      ? percent
      : `${percent} | ${formatSeconds((seconds * (1 - fraction)) / fraction)} left`;
  };
}

/** Seconds as `45s`, `3m20s` or `2h5m`. */
export function formatSeconds(seconds: number): string {
  const rounded = Math.ceil(seconds);
  if (rounded < 60) return `${rounded}s`;
  const minutes = Math.floor(rounded / 60);
  if (minutes < 60) return `${minutes}m${rounded % 60}s`;
  return `${Math.floor(minutes / 60)}h${minutes % 60}m`;
}

function lineDisplay(label: string, total: number): Omit<ProgressDisplay, 'log'> {
  const formatState = stateFormatter(total);
  let lastPrintedAt = performance.now();
  return {
    update(done, note) {
      const now = performance.now();
      if (now - lastPrintedAt < LINE_INTERVAL_MS) return;
      lastPrintedAt = now;
      const state = done === undefined ? '' : ` ${formatState(done)}`;
      process.stderr.write(`${label}${state} | ${note}\n`);
    },
    stop: () => {},
  };
}
