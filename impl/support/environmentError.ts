/**
 * # Environment errors
 *
 * These are not bugs, so commands report them in one line, without a stack trace.
 */

const ADVICE: Readonly<Record<string, string>> = {
  EACCES: 'check its permissions, or run this as the user who owns it',
  EPERM: 'check its permissions, or run this as the user who owns it',
  ENOSPC: 'the disk is full',
  EDQUOT: 'the quota of this user is used up',
  EROFS: 'give a path on a writable file system',
  ENOTDIR: 'a part of the path is a file',
  EMFILE: 'raise the limit with ulimit -n',
};

/** Returns the message for the user if a system call or a disk failed, or the error is a UsageError. */
export function environmentMessage(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  // Compare names, not classes: a user's module may have imported another copy of them.
  if (error.name === 'UsageError' || error.name === 'DiskError') return error.message;
  const { code = '', syscall, message } = error as NodeJS.ErrnoException;
  // A bad file descriptor or argument is a bug in the program.
  if (syscall === undefined || code === 'EBADF' || code === 'EINVAL') return undefined;
  return code in ADVICE ? `${message}; ${ADVICE[code]}` : message;
}
