/**
 * An error that the user can fix: a wrong option, a missing file, a port in use. The message is one line with the
 * problem and the remedy. Programs print it and exit with code 2.
 *
 * @executed No.
 * @remedy Correct what the message names, and try again.
 * @example
 * if (error instanceof UsageError) console.error(error.message);
 */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** A usage error that may resolve itself, such as a host name that is not known yet or a port in use. */
export class TransientUsageError extends UsageError {}
