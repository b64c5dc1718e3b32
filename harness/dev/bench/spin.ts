/** # The lock, explored by spin */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { newFolder } from './machine.ts';

const MODEL = fileURLToPath(new URL('../../../../harness/dev/bench/lock.pml', import.meta.url));

/** Disables partial-order reduction, and checks only assertions. */
const OPTIONS = ['-O2', '-DSAFETY', '-DNOREDUCE', '-w'];

/** Compiles the verifier. Returns a function that measures its states per second. */
export function spinVerifier(hosts: number, epochs: number): () => number {
  const folder = newFolder();
  const run = (program: string, ...args: readonly string[]): string =>
    execFileSync(program, args, { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
  run('spin', `-DHOSTS=${hosts}`, `-DEPOCHS=${epochs}`, '-a', MODEL);
  run('cc', ...OPTIONS, '-o', 'pan', 'pan.c');
  return () => {
    const started = performance.now();
    const report = run(join(folder, 'pan'), '-m1000000', '-w22');
    const seconds = (performance.now() - started) / 1000;
    const states = /(\d+) states, stored/.exec(report)?.[1];
    if (states === undefined || !report.includes('errors: 0')) {
      throw new Error(`spin did not verify the lock:\n${report}`);
    }
    return Number(states) / seconds;
  };
}
