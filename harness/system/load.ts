/**
 * # Loading a system
 *
 * By its name, if it is built in, or by the path of a module that exports one by default. A user's
 * module may fail in any way, or never end. So it is first loaded in a thread of its own, for a
 * limited time; threads that this one starts then know that it can be.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { getEnvironmentData, setEnvironmentData, Worker } from 'node:worker_threads';
import { closest } from '../../impl/commandLine/spelling.ts';
import { UsageError } from '../../impl/commandLine/usageError.ts';
import type { SystemExploration } from '../search/explorer/exploration.ts';
import { isAnotherThreadRunnable, processMs } from '../simulation/processorTime.ts';
import { builtInSystems, isModule, isProgram, NAMED_SYSTEMS } from './registry.ts';
import type { System } from './system.ts';

/**
 * How much processor time a module may take to load, in milliseconds; it takes one or two seconds, which
 * may last for long on a busy machine.
 */
const COMPUTES_MS = 10_000;
/** For how long it may wait without computing, in milliseconds, before and after it is loaded. */
const WAITS_MS = 20_000;
const END_MS = 5_000;
/** Who takes less processor time than this meanwhile only waits, whatever its timers do. */
const SOME_MS = 500;

const LOOK_MS = 250;

/**
 * The systems to which recorded files belong: that of the module before them, if there is
 * one, or all that are built in.
 */
export async function systemsOf(
  args: readonly string[],
): Promise<{ readonly systems: readonly System[]; readonly files: readonly string[] }> {
  const [first = '', ...files] = args;
  return isProgram(first)
    ? { systems: [await loadSystem(first)], files }
    : { systems: await builtInSystems(), files: args };
}

/** Throws a {@link UsageError} that says what is wrong with what was given. */
export async function loadSystem(nameOrPath: string): Promise<System> {
  const builtIn = Object.hasOwn(NAMED_SYSTEMS, nameOrPath) ? NAMED_SYSTEMS[nameOrPath] : undefined;
  if (builtIn !== undefined) return (await builtIn.load()).system;
  if (!isModule(nameOrPath)) throw unknownName(nameOrPath);
  const key = `ironfleet can load ${resolve(nameOrPath)}`;
  if (getEnvironmentData(key) === undefined) {
    await loadInThread(nameOrPath);
    setEnvironmentData(key, true);
  }
  const { importSystem } = await import('./module.ts');
  return importSystem(nameOrPath);
}

/** What the explorer is given of a system. Throws a {@link UsageError} if that is nothing. */
export async function loadExploration(nameOrPath: string): Promise<LoadedExploration> {
  const { name, exploration } = await loadSystem(nameOrPath);
  if (exploration !== undefined) return { name, exploration: await exploration() };
  throw new UsageError(`${name} does not say what the explorer should explore of it`);
}

interface LoadedExploration {
  readonly name: string;
  readonly exploration: SystemExploration;
}

function unknownName(name: string): UsageError {
  const known = Object.keys(NAMED_SYSTEMS);
  const file = ['ts', 'js', 'mts', 'mjs'].map((end) => `./${name}.${end}`).find(existsSync);
  const meant = file ?? closest(name, known);
  const question = meant === undefined ? '' : `; did you mean ${meant}?`;
  return new UsageError(
    `There is no system "${name}"${question || '.'} Give one of ${known.join(', ')}, or a module `
      + 'that exports a system, such as ./ring.ts',
  );
}

/** Throws what `importSystem` throws in the thread, or if that does not come to its end. */
async function loadInThread(path: string): Promise<void> {
  const thread = new Worker(new URL('./trial.js', import.meta.url), {
    workerData: path,
    // What it prints will be printed when it is loaded in earnest.
    stdout: true,
    stderr: true,
  });
  const problem = await new Promise<string | undefined>((end) => {
    let start = processMs();
    let [active, idleMs] = [start, 0];
    let isFound = false;
    let outcome: string | undefined =
      `${path} ended before it was loaded, by process.exit or an await that never ends; ${EXPECTED}`;
    const timer = setInterval(() => {
      const used = processMs();
      // Intervals are counted, not measured: the process may have been stopped, or have waited for a processor.
      if (used - active > SOME_MS) [active, idleMs] = [used, 0];
      else if (!isAnotherThreadRunnable()) idleMs += LOOK_MS;
      const isLong = used - start > COMPUTES_MS;
      if (!isLong && idleMs < (isFound ? END_MS : WAITS_MS)) return;
      clearInterval(timer);
      if (isFound) {
        end(outcome ?? `${path} keeps something running, such as a timer or a server; ${EXPECTED}`);
      } else {
        const what = isLong
          ? `was not loaded within ${COMPUTES_MS / 1_000} seconds of processor time`
          : 'is not loaded, because it waits for something that does not come';
        end(`${path} ${what}; ${EXPECTED}`);
      }
    }, LOOK_MS);
    thread.on('message', (found: string | undefined) => {
      [outcome, isFound] = [found, true];
      [start, idleMs] = [processMs(), 0];
    });
    thread.on('error', ({ message }) => {
      outcome = `${path} could not be loaded: ${message}`;
    });
    thread.on('exit', () => {
      clearInterval(timer);
      end(outcome);
    });
  });
  await thread.terminate();
  if (problem !== undefined) throw new UsageError(problem);
}

const EXPECTED = 'it must export a system and do nothing else';
