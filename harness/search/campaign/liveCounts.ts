/**
 * # How far a batch is
 *
 * A batch tells what it saw when it is over. Until then, another thread can look at these numbers
 * in shared memory.
 */
import { currentThread } from '../../simulation/processorTime.ts';
import type { Heartbeat } from '../../simulation/watchdog.ts';

const [BEHAVIOURS, STEPS, EVENTS, LOOKS, THREAD] = [0, 1, 2, 3, 4];

export class LiveCounts implements Heartbeat {
  /** What can be handed to another thread, where it makes the same counts. */
  readonly shared: Int32Array;

  constructor(shared: Int32Array = new Int32Array(new SharedArrayBuffer(20))) {
    this.shared = shared;
  }

  get behaviours(): number {
    return Atomics.load(this.shared, BEHAVIOURS);
  }

  get steps(): number {
    return Atomics.load(this.shared, STEPS);
  }

  /** How many events a refused behaviour still has that is being shrunk; 0 if none is. */
  get events(): number {
    return Atomics.load(this.shared, EVENTS);
  }

  /** How often the batch has looked at its signals; it has hung if this stays the same. */
  get looks(): number {
    return Atomics.load(this.shared, LOOKS);
  }

  get beats(): number {
    return this.looks;
  }

  get thread(): number {
    return Atomics.load(this.shared, THREAD);
  }

  /** The same signal, which counts how often the calling thread checks it. */
  counting(signal: Pick<AbortSignal, 'aborted'>): Pick<AbortSignal, 'aborted'> {
    const { shared } = this;
    Atomics.store(shared, THREAD, currentThread());
    return {
      get aborted() {
        Atomics.add(shared, LOOKS, 1);
        return signal.aborted;
      },
    };
  }

  passed({ behaviours, steps }: { readonly behaviours: number; readonly steps: number }): void {
    Atomics.store(this.shared, BEHAVIOURS, behaviours);
    Atomics.store(this.shared, STEPS, steps);
  }

  shrunk(events: number): void {
    Atomics.store(this.shared, EVENTS, events);
  }

  /** Another batch begins. */
  clear(): void {
    this.passed({ behaviours: 0, steps: 0 });
    this.shrunk(0);
    Atomics.store(this.shared, LOOKS, 0);
  }
}
