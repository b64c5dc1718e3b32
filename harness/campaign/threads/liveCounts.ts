/**
 * # Progress counters of a running batch
 *
 * A batch returns its statistics only when it finishes. Until then, another thread can read these counters in shared
 * memory.
 */
import { currentThread } from '../../simulator/supervision/processorTime.ts';
import type { Heartbeat } from '../../simulator/supervision/watchdog.ts';

const BEHAVIOURS = 0;
const STEPS = 1;
const EVENTS = 2;
const POLLS = 3;
const THREAD = 4;

export class LiveCounts implements Heartbeat {
  /** Pass this to the constructor in another thread to share the counters. */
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

  /** The number of events left in the counterexample being shrunk, or 0 if there is none. */
  get events(): number {
    return Atomics.load(this.shared, EVENTS);
  }

  /** How often the batch has polled its signals. If this stops increasing, the batch has hung. */
  get polls(): number {
    return Atomics.load(this.shared, POLLS);
  }

  get beats(): number {
    return this.polls;
  }

  get thread(): number {
    return Atomics.load(this.shared, THREAD);
  }

  /** Wraps a signal so that each poll by the calling thread is counted. */
  countPolls(signal: Pick<AbortSignal, 'aborted'>): Pick<AbortSignal, 'aborted'> {
    const { shared } = this;
    Atomics.store(shared, THREAD, currentThread());
    return {
      get aborted() {
        Atomics.add(shared, POLLS, 1);
        return signal.aborted;
      },
    };
  }

  setProgress({
    behaviours,
    steps,
  }: {
    readonly behaviours: number;
    readonly steps: number;
  }): void {
    Atomics.store(this.shared, BEHAVIOURS, behaviours);
    Atomics.store(this.shared, STEPS, steps);
  }

  setEvents(events: number): void {
    Atomics.store(this.shared, EVENTS, events);
  }

  /** Resets the counters for the next batch. */
  clear(): void {
    this.setProgress({ behaviours: 0, steps: 0 });
    this.setEvents(0);
    Atomics.store(this.shared, POLLS, 0);
  }
}
