/**
 * # Results of worker threads
 *
 * Errors lose their class when they cross threads. So a usage error is returned as data; otherwise it would look like a
 * bug in this program.
 */
import { UsageError } from '../../../impl/support/usageError.ts';

export interface SerialisedUsageError {
  readonly usageError: string;
}

/** Wraps a thread's task so that it returns a UsageError as data instead of throwing it. */
export const wrapTask =
  <Job, Result extends object>(task: (job: Job) => Promise<Result>) =>
  async (job: Job): Promise<Result | SerialisedUsageError> => {
    try {
      return await task(job);
    } catch (error) {
      // Compare by name, because a user's module may have imported another copy of the class.
      if (error instanceof Error && error.name === 'UsageError') {
        return { usageError: error.message } satisfies SerialisedUsageError;
      }
      throw error;
    }
  };

/** Returns the task's result, or rethrows its {@link UsageError}. */
export function unwrapResult<Result>(result: Result | SerialisedUsageError): Result {
  const { usageError: message } = Object(result) as Partial<SerialisedUsageError>;
  if (message !== undefined) throw new UsageError(message);
  return result as Result;
}
