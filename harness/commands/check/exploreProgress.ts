/** # Progress output of `ironfleet explore` */
import { showCount } from '../../../impl/support/counts.ts';
import type { ExploreOptions, ExplorerProgress } from '../../explorer/engine/breadthFirst.ts';
import { formatSeconds } from '../output/progress.ts';
import type { ExploreCommandOptions } from './exploreCommandOptions.ts';

const CLEAR_LINE = '\r\u001b[2K';

/** The combined progress of instances that are explored in parallel. */
export interface ParallelProgress {
  readonly instances: number;
  readonly done: number;
  readonly distinctStates: number;
  readonly seconds: number;
}

/** Prints a progress line. On a terminal it replaces the previous one, and {@link clearProgress} removes it. */
export function printParallelProgress({
  instances,
  done,
  distinctStates,
  seconds,
}: ParallelProgress): void {
  const states = `${showCount(distinctStates)} distinct states`;
  const rate = `${showCount(distinctStates / seconds)} states/s`;
  printLine([`${done} of ${instances} instances explored`, states, rate].join(' | '));
}

export function clearProgress(): void {
  if (process.stderr.isTTY) process.stderr.write(CLEAR_LINE);
}

function printLine(line: string): void {
  const { stderr } = process;
  // If the line wrapped, only its last row could be cleared.
  const truncated = line.slice(0, (stderr.columns ?? 80) - 1);
  stderr.write(stderr.isTTY ? `${CLEAR_LINE}${truncated}` : `${line}\n`);
}

/** Seconds between two progress lines. */
export const progressEvery = (): number => (process.stderr.isTTY ? 0.5 : 5);

/**
 * Explores within the requested bounds and prints progress. There is no bar, because the number of states is unknown.
 */
export function exploreWithProgress<Result>(
  { maxStates, maxSeconds, maxMemory, signal, json = false }: ExploreCommandOptions,
  run: (options: ExploreOptions) => Result,
): Result {
  const onProgress = (progress: ExplorerProgress): void =>
    printLine(formatProgress(progress, formatTimeLeft(progress, maxStates, maxSeconds)));
  try {
    return run({
      maxStates,
      maxMemory,
      signal,
      ...(maxSeconds !== undefined && { maxSeconds }),
      progressEvery: progressEvery(),
      ...(!json && { onProgress }),
    });
  } finally {
    if (!json) clearProgress();
  }
}

const formatProgress = (
  { distinctStates, depth, waiting, seconds }: ExplorerProgress,
  timeLeft: string,
): string =>
  [
    `${showCount(distinctStates)} distinct states`,
    `${showCount(waiting)} waiting at depth ${depth}`,
    timeLeft,
    `${showCount(distinctStates / seconds)} states/s`,
  ].join(' | ');

/** Estimates the time until the search reaches its state limit or its time limit. */
function formatTimeLeft(
  { distinctStates, seconds }: ExplorerProgress,
  maxStates: number,
  maxSeconds = Number.POSITIVE_INFINITY,
): string {
  const secondsToMaxStates = ((maxStates - distinctStates) * seconds) / distinctStates;
  return `at most ${formatSeconds(Math.max(0, Math.min(secondsToMaxStates, maxSeconds - seconds)))} left`;
}
