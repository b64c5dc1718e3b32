/** # What the threads and the process around a world exchange, beside orders and answers */

/** Indexes in the shared memory, after those of `../world/messages.ts`: how many orders were sent, and 1 while a native job runs. */
export const [ORDERS, AWAITS_JOB] = [6, 7];

/** 1 while a debugger may hold the world, so that no step counts as hanging. */
export const INSPECTED = 8;

export const sharedMemory = (): Int32Array => new Int32Array(new SharedArrayBuffer(36));

/** A world in a child process writes its messages to this descriptor synchronously, so a crash loses none. */
export const MESSAGES_FD = 3;

/** Each of these messages begins with its length, in this many bytes. */
export const HEADER_BYTES = 4;

/** Where a world in a child process is, for the report of a crash. */
export interface Position {
  /** The index of the machine whose step it is. */
  readonly machine: number;
  /** The latest call of native code in that step, with its stack. */
  readonly call: readonly string[];
}

/** Why a world cannot go on. */
export interface Failure {
  readonly kind: 'hang' | 'crash' | 'unsupported';
  readonly detail: readonly string[];
}

/** The world's heap has grown large. `detail` is the stack at that time. */
export interface LargeHeap {
  readonly kind: 'largeHeap';
  readonly detail: readonly string[];
}

export type Report = Failure | LargeHeap;

/** Under this symbol `process` has a function that returns the used size of the heap, for the debugger. */
export const HEAP_BYTES = 'ironfleet.heapBytes';
