/**
 * # Running a benchmark in a process group of its own
 *
 * A benchmark that crashes or hangs then does not lose the other results. Nor does it leave servers, garbage or compiled
 * code that would affect them.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { BenchOptions, Outcome } from './benchmark.ts';
import { deleteFoldersOf } from './machine.ts';

const PROGRAM = fileURLToPath(new URL('./benchmarkProcess.js', import.meta.url));

function cleanUpAfter(pid: number | undefined): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, 'SIGKILL');
  } catch (error) {
    if (Object(error).code !== 'ESRCH') throw error;
  }
  deleteFoldersOf(pid);
}

/** The benchmark's standard output is shown as progress, and its standard error only if it fails. */
export async function measureIsolated(
  name: string,
  options: BenchOptions,
  timeoutMs?: number,
): Promise<Outcome> {
  const child = fork(PROGRAM, [name, JSON.stringify(options)], {
    detached: true,
    stdio: ['ignore', process.stderr, 'pipe', 'ipc'],
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  });
  let errors = '';
  child.stderr?.on('data', (chunk) => (errors += chunk));
  const cleanUp = (): void => cleanUpAfter(child.pid);
  process.once('exit', cleanUp);
  const exited = once(child, 'exit').then(([code, signal]) => ({
    failure: child.killed ? 'it timed out' : `its process exited with ${code ?? signal}`,
  }));
  const reported = once(child, 'message').then(([outcome]) => outcome as Outcome);
  const outcome = await Promise.race([reported, exited]);
  process.off('exit', cleanUp);
  cleanUp();
  await exited;
  if ('failure' in outcome) process.stderr.write(errors);
  return outcome;
}
