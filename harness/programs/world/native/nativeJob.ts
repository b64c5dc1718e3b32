/** # Delivers the results of real native work in virtual time */

import { AWAITS_JOB } from '../../hosting/protocol.ts';
import { shared } from '../core/reply.ts';
import { NativePromise } from '../core/seams.ts';
import type { SimProgram } from '../core/simProgram.ts';
import { EXPENSIVE } from '../process/simThreadPool.ts';

/**
 * Keeps the current step open until the real job has completed. Returns a function to call on completion, with a
 * callback that delivers the result. That callback runs in a later step, after a random delay.
 */
export function beginJob(program: SimProgram): (deliver: () => void) => void {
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

/** Like `beginJob`, for a job whose result is a promise. */
export function deliverLater(program: SimProgram, real: Promise<unknown>): Promise<unknown> {
  const complete = beginJob(program);
  return new NativePromise((resolve, reject) => {
    real.then(
      (value) => complete(() => resolve(value)),
      (error) => complete(() => reject(error)),
    );
  });
}
