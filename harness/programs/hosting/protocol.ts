/** # Control messages and shared memory of the threads and the child process that host a world */

/** The shared-memory index of the number of requests sent. It follows the indexes of `../worldMessages.ts`. */
export const REQUEST_COUNT = 6;
/** The index of a flag that is 1 while a native job runs. */
export const AWAITS_JOB = 7;

/** Index of a flag that is 1 while a debugger may pause the world. It turns hang detection off. */
export const INSPECTED = 8;

export const createSharedMemory = (): Int32Array => new Int32Array(new SharedArrayBuffer(36));

/** A world in a child process writes its messages to this descriptor synchronously, so a crash loses none. */
export const MESSAGES_FD = 3;

/** Size of the length prefix of each message on `MESSAGES_FD`. */
export const HEADER_BYTES = 4;

/** The current activity of a world in a child process, for crash reports. */
export interface CrashContext {
  /** The index of the machine that is taking a step. */
  readonly machine: number;
  /** The latest call of native code in that step, with its stack. */
  readonly call: readonly string[];
}

export interface WorldFailure {
  readonly kind: 'hang' | 'crash' | 'unsupported';
  readonly detail: readonly string[];
}

/** The world's heap has grown large. `detail` is the stack at that time. */
export interface LargeHeap {
  readonly kind: 'largeHeap';
  readonly detail: readonly string[];
}

export type SupervisorReport = WorldFailure | LargeHeap;

/** Key of the symbol under which `process` stores a function that returns the used heap size. The debugger calls it. */
export const HEAP_BYTES = 'ironfleet.heapBytes';
