/** # The command `ironfleet kv lock` */
import { hostname } from 'node:os';
import type { SubmitOptions } from '../../../impl/client/caller.ts';
import { RequestError } from '../../../impl/client/errors.ts';
import { divertStopSignals, exitCodeOf } from '../../../impl/server/stopSignals.ts';
import { LockLostError, MIN_LOCK_TTL, type StoreLock } from '../../../impl/store/client/lock.ts';
import type { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import { printWarning } from '../../../impl/support/typedPath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { ProcessGroup } from './processGroup.ts';
import { CONDITION_FAILED, LOCK_LOST, type ServiceTarget, useStore } from './storeCommand.ts';
import { lockEnvironment } from './storeWriteCommand.ts';
import { type ExitCode, fail } from './useService.ts';

export interface LockFlags {
  readonly ttl: number;
  readonly value?: string;
  /** In milliseconds. `false` does not wait, and `undefined` waits without a limit. */
  readonly wait?: number | false;
  readonly killAfter?: number;
}

/** The exit codes of a shell for a program that it cannot start. */
const NOT_EXECUTABLE = 126;
const NOT_FOUND = 127;

/** A holder gives up its lock a tenth of the time to live before the key can expire. The program gets half of that. */
const GRACE_FRACTION = 0.05;

/** Passed on in addition to the stop signals. */
const OTHER_SIGNALS = ['SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

const NOT_STARTED = 'The program was not started';

/** Acquires a lock, runs a program, and releases the lock. */
export function runLocked(
  target: ServiceTarget,
  name: string,
  command: readonly string[],
  flags: LockFlags,
): Promise<ExitCode> {
  if (flags.ttl < MIN_LOCK_TTL)
    throw new UsageError(`The --ttl of a lock must be at least ${MIN_LOCK_TTL}ms`);
  if (command[0] === '') throw new UsageError("The program's name is empty");
  return useStore(target, NOT_STARTED, async (store, options) => {
    await store.ready(options);
    const lock = await acquire(store, name, flags, options);
    if (typeof lock === 'number') return lock;
    const graceMs = flags.killAfter ?? flags.ttl * GRACE_FRACTION;
    const code = await run(command, lock, graceMs);
    try {
      // Unlike `release`, this shows whether the lock was held to the end.
      await store.delete(name, { ...options, lock });
    } catch (error) {
      if (error instanceof LockLostError) return fail(LOCK_LOST, error.message);
      if (!(error instanceof RequestError)) throw error;
      printWarning(terminalLine(`The lock may stay until it expires: ${error.message}`));
    }
    return code;
  });
}

/** Returns the lock, or the exit code if the command gives up. */
async function acquire(
  store: StoreClient,
  name: string,
  { ttl, wait, value = `${hostname()}:${process.pid}` }: LockFlags,
  options: SubmitOptions,
): Promise<StoreLock | ExitCode> {
  const interruption = new AbortController();
  divertStopSignals((signal) => interruption.abort(signal));
  const limits = wait ? [AbortSignal.timeout(wait)] : [];
  const signal = AbortSignal.any([interruption.signal, ...limits]);
  try {
    const method = wait === false ? 'tryLock' : 'lock';
    const lock = await store[method](name, { ttl, value, signal });
    if (lock !== undefined) return lock;
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  divertStopSignals(undefined);
  // Calls take effect in order, so this also waits until the client has left the lock's queue.
  const holder = await store.holder(name, options);
  const { aborted, reason } = interruption.signal;
  if (aborted) {
    process.stderr.write(`Interrupted by ${reason}. ${NOT_STARTED}\n`);
    return exitCodeOf(reason);
  }
  const owner = holder?.length ? ` by ${holder}` : '';
  return fail(CONDITION_FAILED, `The lock ${name} is held${owner}. ${NOT_STARTED}`);
}

/** Returns the program's exit code when it and its descendants have exited. Stops them if the lock is lost. */
async function run(
  [program = '', ...args]: readonly string[],
  lock: StoreLock,
  graceMs: number,
): Promise<ExitCode> {
  const { signal: lost } = lock;
  if (lost.aborted) return LOCK_LOST;
  let group: ProcessGroup | undefined;
  lost.addEventListener('abort', () => group?.stop(graceMs));
  divertStopSignals((signal) => group?.forward(signal));
  for (const signal of OTHER_SIGNALS) process.on(signal, () => group?.forward(signal));
  // Ctrl-Z would suspend the renewals, but not the program.
  process.on('SIGTSTP', () => {});
  // The lock's timers do not count a pause, but this getter does.
  process.on('SIGCONT', () => lock.isHeld);
  try {
    group = new ProcessGroup(program, args, { ...process.env, ...lockEnvironment(lock) });
    return await group.exited;
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (!syscall?.startsWith('spawn')) throw error;
    return code === 'ENOENT'
      ? fail(NOT_FOUND, `There is no program ${program}`)
      : fail(NOT_EXECUTABLE, `Could not run ${program}: ${code}`);
  }
}
