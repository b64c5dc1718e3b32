/**
 * # Progress display
 *
 * Shows a bar on a terminal, and otherwise a plain line every few seconds. Writes to standard error, so that results
 * can be piped.
 */
import { createRequire } from 'node:module';
import type * as CliProgress from 'cli-progress';
import { WARM_UP_SECONDS } from '../../campaign/speed.ts';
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

/** An estimate is reliable once this much time has passed, and this much work was done, after the warm-up. */
const MIN_SAMPLE = { seconds: 10, done: 4 };
/** Less remaining time is not announced. */
const MIN_ANNOUNCED_SECONDS = 60;

interface Output {
  /** `state` is such as `40% | 12s left`. Like `done`, it is undefined for work that cannot be counted. */
  show(done: number | undefined, state: string | undefined, note: string): void;
  stop(): void;
}

/**
 * Starts a progress display. `total` has the same unit as `done`. If the work turns out to be long, `announce` is called
 * once with its estimated duration, and returns a line to print.
 */
export function showProgress(
  label: string,
  total: number,
  enabled = true,
  announce?: (minutes: number) => string,
): ProgressDisplay {
  const { isTTY } = process.stderr;
  const output = enabled ? (isTTY ? barOutput : lineOutput)(label, total) : undefined;
  const log = (text: string): void =>
    void process.stderr.write(`${enabled && isTTY ? '\r\u001b[2K' : ''}${text}\n`);
  const estimate = remainingTime(total);
  const startedAt = performance.now();
  let hasAnnounced = false;
  const stateOf = (done: number): string => {
    const seconds = (performance.now() - startedAt) / 1_000;
    const { left, isReliable } = estimate(seconds, done);
    const percent = `${Math.floor((100 * done) / total)}%`;
    if (done === 0) return percent;
    const isLong = isReliable && left >= MIN_ANNOUNCED_SECONDS;
    if (announce && isLong && !hasAnnounced) log(announce(Math.round((seconds + left) / 60)));
    hasAnnounced ||= isLong;
    return `${percent} | ${formatSeconds(left)} left`;
  };
  return {
    update(count, note) {
      recordProgress(note);
      const done = count && Math.min(count, total);
      output?.show(done, done === undefined ? undefined : stateOf(done), note);
    },
    stop: () => output?.stop(),
    log,
  };
}

/** Returns a function that estimates the remaining seconds. Call it regularly. */
function remainingTime(total: number) {
  const start = { seconds: 0, done: 0 };
  let warm = start;
  return (seconds: number, done: number) => {
    if (seconds <= WARM_UP_SECONDS || warm.done === 0) warm = { seconds, done };
    const isReliable =
      seconds - warm.seconds >= MIN_SAMPLE.seconds && done - warm.done >= MIN_SAMPLE.done;
    const base = isReliable ? warm : start;
    return { left: ((total - done) * (seconds - base.seconds)) / (done - base.done), isReliable };
  };
}

function barOutput(label: string, total: number): Output {
  // The package has twenty modules, and most runs show no bar.
  const { SingleBar }: typeof CliProgress = createRequire(import.meta.url)('cli-progress');
  const bar = new SingleBar({
    format: `${label} {bar} {state}{note}`,
    stream: process.stderr,
    hideCursor: true,
    clearOnComplete: true,
    // Otherwise the terminal would also cut off the messages above the bar.
    linewrap: true,
    barsize: 10,
  });
  bar.start(total, 0, { state: '', note: 'starting' });
  return {
    show(done, state, note) {
      if (done === undefined) bar.update({ state: '', note });
      else bar.update(done, { state: `${state} | `, note });
    },
    stop: () => bar.stop(),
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

function lineOutput(label: string): Output {
  let lastPrintedAt = performance.now();
  return {
    show(_, state, note) {
      const now = performance.now();
      if (now - lastPrintedAt < LINE_INTERVAL_MS) return;
      lastPrintedAt = now;
      process.stderr.write(`${label}${state === undefined ? '' : ` ${state}`} | ${note}\n`);
    },
    stop: () => {},
  };
}
