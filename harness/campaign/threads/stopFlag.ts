/**
 * # An abort signal for busy threads
 *
 * A thread that never yields to its event loop receives no messages, but it can poll shared memory.
 */
export class StopFlag implements Pick<AbortSignal, 'aborted'> {
  /** Pass this to the constructor in another thread to share the flag. */
  readonly shared: Int32Array;

  constructor(shared: Int32Array = new Int32Array(new SharedArrayBuffer(4))) {
    this.shared = shared;
  }

  get aborted(): boolean {
    return Atomics.load(this.shared, 0) === 1;
  }

  abort(): void {
    Atomics.store(this.shared, 0, 1);
  }
}
