/** # The lifetime of terms */

import { resetInterpreter } from '../symbolic/globalState.ts';
import { undecidedBy } from './decide.ts';
import type { Undecided } from './outcome.ts';

let queue: Promise<unknown> = Promise.resolve();

/** Runs work that creates terms. They are shared and freed afterwards, so only one such task runs at a time. */
export function withTerms<Result>(task: () => Promise<Result>): Promise<Result | Undecided> {
  const result = queue.then(async () => {
    try {
      return await task();
    } catch (error) {
      return undecidedBy(error);
    } finally {
      resetInterpreter();
    }
  });
  queue = result.catch(() => {});
  return result;
}
