/**
 * # Running a benchmark in a process group of its own
 *
 * A benchmark that crashes or hangs then does not lose the other results. Nor does it leave servers, garbage or compiled
 * code that would affect them.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Benchmark, BenchOptions, Outcome } from './benchmark.ts';
import { deleteFoldersOf } from './machine.ts';

const OWN_FOLDER = fileURLToPath(new URL('.', import.meta.url));

/** The process loads only this module of the catalogue, because a baseline may lack what the others import. */
async function moduleOf(benchmark: Benchmark): Promise<string> {
  const catalogue = readFileSync(join(OWN_FOLDER, 'catalogue.js'), 'utf8');
  for (const [module] of catalogue.matchAll(/(?<=from ["'])[^"']+/g))
    if (Object.values(await import(module)).includes(benchmark)) return module;
  throw new Error(`the catalogue does not import ${benchmark.name}`);
}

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
  benchmark: Benchmark,
  options: BenchOptions,
  timeoutMs: number | undefined,
  folder = OWN_FOLDER,
): Promise<Outcome> {
  const args = [await moduleOf(benchmark), benchmark.name, JSON.stringify(options)];
  const child = fork(join(folder, 'benchmarkProcess.js'), args, {
    detached: true,
    // Node would parse these certificates at the start of every measured process.
    env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined },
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
