/**
 * # Processors
 *
 * Which ones processes run on, and how busy they are, to tell what is the bottleneck.
 *
 * A load is kept to one processor and servers to the others. Otherwise it is up to chance whether both
 * share one. With few requests in flight that makes a difference of four, for then no processor has to be
 * woken from sleep.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { isInstalled } from './machine.ts';

export const SERVER_PROCESSOR = 0;
export const LOAD_PROCESSOR = 1;

const processors = availableParallelism();

const canPin = processors > 1 && isInstalled('taskset');

/** The processor of each of several servers: another for each, as long as there are any. */
export function serverProcessor(index: number): number {
  const place = index % (processors - 1);
  return place < LOAD_PROCESSOR ? place : place + 1;
}

/** What to put before a command to keep it to a processor, where this machine can. */
export const pinned = (processor: number): readonly string[] =>
  canPin ? ['taskset', '--cpu-list', `${processor}`] : [];

/** The processor time of this process so far, in seconds. */
export function processorTime(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** Shares of a processor, for a reader. */
export const percents = (shares: readonly number[]): readonly string[] =>
  shares.map((share) => `${showCount(100 * share)} %`);

/** The system counts in hundredths of a second. */
const TICKS_PER_SECOND = 100;

/** How long a process has run on processors so far, in seconds; 0 if it has ended. */
function processorSeconds(pid: number): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    // The name stands in brackets and may contain anything; the 14th and 15th field are meant.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
  } catch {
    return 0;
  }
}

const PERIOD_MS = 100;

/**
 * Watches processes until the function is called that it gives. This tells how long that was, and which
 * share of a processor each process had.
 */
export function watchProcessors(
  pids: readonly number[],
): () => { readonly seconds: number; readonly shares: readonly number[] } {
  const first = pids.map(processorSeconds);
  const began = performance.now();
  let latest = first;
  const look = (): void => {
    // Of a process that has ended, the time that it had before counts.
    latest = pids.map((pid, index) => Math.max(processorSeconds(pid), latest[index] ?? 0));
  };
  const timer = setInterval(look, PERIOD_MS);
  return () => {
    clearInterval(timer);
    look();
    const seconds = (performance.now() - began) / 1000;
    return {
      seconds,
      shares: latest.map((total, index) => (total - (first[index] ?? 0)) / seconds),
    };
  };
}
