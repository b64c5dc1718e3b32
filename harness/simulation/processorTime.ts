/**
 * # How much time a thread has had
 *
 * Wall time proves nothing about a thread on a busy machine, or in a process that was stopped. Linux reports the
 * processor time and the state of each thread in `/proc`. Elsewhere only the time of the whole process is known.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

export interface Usage {
  readonly processorMs: number;
  /** A thread is runnable while it runs or waits for a processor. Waiting for a disk counts as unknown. */
  readonly state: 'runnable' | 'blocked' | 'unknown';
}

/** The id of a thread that `/proc` does not know. */
const UNKNOWN_THREAD = 0;

const TASKS = '/proc/self/task';
/** The fields of `stat` after the name of the program, and the unit of its times. */
const [STATE, USER, SYSTEM] = [0, 11, 12];
const TICK_MS = 10;

function unlessMissing<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

let ownId: number | undefined;

/** The kernel's id of the calling thread, by which other threads get its usage. */
export function currentThread(): number {
  ownId ??=
    Number(unlessMissing(() => readlinkSync('/proc/thread-self').split('/').at(-1)))
    || UNKNOWN_THREAD;
  return ownId;
}

const fieldsOf = (thread: number, file: string): readonly string[] | undefined =>
  unlessMissing(() => readFileSync(`${TASKS}/${thread}/${file}`, 'latin1'))
    ?.replace(/^.*\) /s, '')
    .split(' ');

/** The processor time of all threads of this process. */
export function processMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

export function usageOf(thread: number): Usage {
  if (thread === UNKNOWN_THREAD) return { processorMs: processMs(), state: 'unknown' };
  const stat = fieldsOf(thread, 'stat');
  // The thread has ended.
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
  (unlessMissing(() => readdirSync(TASKS)) ?? [])
    .map(Number)
    .some((thread) => thread !== currentThread() && usageOf(thread).state === 'runnable');
