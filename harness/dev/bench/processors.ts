/**
 * # CPU pinning and usage
 *
 * Pins processes to processors, and measures how busy they are to find the bottleneck.
 *
 * The load generator is pinned to one processor and the servers to the others. Otherwise they might or might not share
 * one. With few requests in flight, sharing changes the result by a factor of four, because no processor has to be
 * woken from sleep.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { isInstalled } from './machine.ts';

export const SERVER_PROCESSOR = 0;
export const LOAD_PROCESSOR = 1;

const canPin = availableParallelism() > 1 && isInstalled('taskset');

/** Returns the command prefix that pins a process, or an empty one if pinning is unavailable. */
export const pinPrefix = (processor: number): readonly string[] =>
  canPin ? ['taskset', '--cpu-list', `${processor}`] : [];

/** The processor time of this process so far, in seconds. */
export function processorTime(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** The kernel counts CPU time in hundredths of a second. */
const TICKS_PER_SECOND = 100;

/** Returns a process's CPU time so far, or 0 if it has exited. */
export function processorSeconds(pid: number): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    // Skip the name, which is in parentheses and may contain anything. Fields 14 and 15 are utime and stime.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
  } catch {
    return 0;
  }
}

const PERIOD_MS = 100;

/**
 * Starts sampling CPU usage. The returned function stops sampling, and returns the elapsed time and each process's
 * share of a processor.
 */
export function watchProcessors(
  pids: readonly number[],
): () => { readonly seconds: number; readonly shares: readonly number[] } {
  const first = pids.map(processorSeconds);
  const startedAt = performance.now();
  let latest = first;
  const sample = (): void => {
    // A process that has exited keeps its last sample.
    latest = pids.map((pid, index) => Math.max(processorSeconds(pid), latest[index] ?? 0));
  };
  const timer = setInterval(sample, PERIOD_MS);
  return () => {
    clearInterval(timer);
    sample();
    const seconds = (performance.now() - startedAt) / 1000;
    return {
      seconds,
      shares: latest.map((total, index) => (total - (first[index] ?? 0)) / seconds),
    };
  };
}
