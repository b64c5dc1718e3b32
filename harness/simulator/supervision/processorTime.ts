/**
 * # The processor time of a thread
 *
 * Wall time proves nothing about a thread on a busy machine, or in a suspended process. Linux reports the processor
 * time and state of each thread in `/proc`. On other systems only the time of the entire process is known.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

export interface ThreadUsage {
  readonly processorMs: number;
  /** A thread is runnable while it runs or waits for a processor. Waiting for a disk counts as unknown. */
  readonly state: 'runnable' | 'blocked' | 'unknown';
}

/** The thread id used when `/proc` is unavailable. */
const UNKNOWN_THREAD = 0;

const TASKS = '/proc/self/task';
/** Field indices in `stat`, counted from after the program's name, and the unit of its times. */
const STATE = 0;
const USER = 11;
const SYSTEM = 12;
const TICK_MS = 10;

function tryRead<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

let currentThreadId: number | undefined;

/** Returns the kernel's id of the calling thread, which other threads can pass to {@link usageOf}. */
export function currentThread(): number {
  currentThreadId ??=
    Number(tryRead(() => readlinkSync('/proc/thread-self').split('/').at(-1))) || UNKNOWN_THREAD;
  return currentThreadId;
}

const fieldsOf = (thread: number, file: string): readonly string[] | undefined =>
  tryRead(() => readFileSync(`${TASKS}/${thread}/${file}`, 'latin1'))
    ?.replace(/^.*\) /s, '')
    .split(' ');

/** The processor time of all threads of this process. */
export function processMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

export function usageOf(thread: number): ThreadUsage {
  if (thread === UNKNOWN_THREAD) return { processorMs: processMs(), state: 'unknown' };
  const stat = fieldsOf(thread, 'stat');
  // The thread has exited.
  if (stat === undefined) return { processorMs: 0, state: 'blocked' };
  return {
    processorMs: (Number(stat[USER]) + Number(stat[SYSTEM])) * TICK_MS,
    state: stat[STATE] === 'R' ? 'runnable' : stat[STATE] === 'S' ? 'blocked' : 'unknown',
  };
}

/** How long a thread has waited for a processor; 0 if that is unknown. */
export const queuedMsOf = (thread: number): number =>
  Number(fieldsOf(thread, 'schedstat')?.[1] ?? 0) / 1e6;

/** Whether another thread of this process is known to run, or to wait for a processor. */
export const isAnotherThreadRunnable = (): boolean =>
  (tryRead(() => readdirSync(TASKS)) ?? [])
    .map(Number)
    .some((thread) => thread !== currentThread() && usageOf(thread).state === 'runnable');
