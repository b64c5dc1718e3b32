/** # Real work of native code, delivered in virtual time */

import { AWAITS_JOB } from '../hosting/protocol.ts';
import { shared } from './answer.ts';
import { EXPENSIVE } from './pool.ts';
import type { Program } from './program.ts';
import { NativePromise } from './seams.ts';

/**
 * The current step lasts until the job has really completed. Returns the function to call then, with what delivers the
 * result. The program gets it in a later step, at a drawn time.
 */
export function beginJob(program: Program): (deliver: () => void) => void {
  let result: (() => void) | undefined;
  let resume: (() => void) | undefined;
  program.jobs.push((done) => {
    if (result !== undefined) return done();
    shared[AWAITS_JOB] = 1;
    resume = done;
  });
  program.pool.submit(
    'native',
    () => {},
    () => result?.(),
    EXPENSIVE,
  );
  return (deliver) => {
    result = deliver;
    if (resume === undefined) return;
    shared[AWAITS_JOB] = 0;
    resume();
  };
}

/** The same for a job whose result is a promise. */
export function deliverLater(program: Program, real: Promise<unknown>): Promise<unknown> {
  const complete = beginJob(program);
  return new NativePromise((resolve, reject) => {
    real.then(
      (value) => complete(() => resolve(value)),
      (error) => complete(() => reject(error)),
    );
  });
}
