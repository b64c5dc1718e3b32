/** # Constants shared by a guarded process and its parent */

/** The file descriptor of the pipe to the parent. */
export const GUARD_FD = 3;

/** The time between SIGTERM and SIGKILL. */
export const SHUTDOWN_TIMEOUT_MS = 10_000;
