/**
 * # The thread pool of one process
 *
 * As in libuv, jobs queue for one of four threads. Each takes a random time, so jobs overtake each other, and timers
 * and requests run while the program awaits one. A job takes effect at some instant between its start and its callback,
 * so effects and callbacks can occur in different orders.
 */
import type { JobDuration, JobPool, SimProgram } from '../core/simProgram.ts';

const DEFAULT_THREADS = 4;
const MAX_THREADS = 1_024;

/** The maximum duration of a job that is not delayed, which is the common case. */
const FAST_MS = 0.125;

/** For work that is slow by design, such as hashing a password. */
export const EXPENSIVE: JobDuration = { maxMs: 100 };

export class SimThreadPool implements JobPool {
  readonly #program: SimProgram;
  readonly #queue: (() => void)[] = [];
  #queueHead = 0;
  #running = 0;
  #threads: number | undefined;
  readonly #handle = { hasRef: () => this.#running > 0 };

  constructor(program: SimProgram) {
    this.#program = program;
  }

  /** Fixed when it is first read. */
  get threads(): number {
    const requested = this.#program.command.env['UV_THREADPOOL_SIZE'] ?? `${DEFAULT_THREADS}`;
    this.#threads ??= Math.min(Math.max(Number.parseInt(requested, 10) || 1, 1), MAX_THREADS);
    return this.#threads;
  }

  submit(action: string, work: () => void, done: () => void, duration: JobDuration = {}): void {
    const { world, handles } = this.#program;
    const callback = world.bind(done);
    const start = (): void => this.#start(action, work, callback, duration);
    handles.add(this.#handle);
    if (this.#running < this.threads) start();
    else this.#queue.push(start);
  }

  #start(action: string, work: () => void, done: () => void, duration: JobDuration): void {
    const program = this.#program;
    const { world, loop } = program;
    const { minMs = 0, maxMs = 25 } = duration;
    const ms = minMs + FAST_MS * loop.random.fraction() + loop.sampleDelay(maxMs);
    const effectTime = minMs > 0 ? 'start' : loop.random.pick(['start', 'between', 'end']);
    this.#running++;
    if (effectTime === 'start') work();
    if (effectTime === 'between')
      world.schedule(program, ms * loop.random.fraction(), action, work).phase = 'thread';
    world.schedule(program, ms, action, () => {
      if (effectTime === 'end') work();
      this.#running--;
      this.#startNext();
      if (!program.isTerminated) done();
    });
  }

  /** `shift` would take quadratic time when a program submits many thousands of jobs at once. */
  #startNext(): void {
    const start = this.#queue[this.#queueHead];
    if (start === undefined) return;
    if (++this.#queueHead > this.#queue.length / 2) {
      this.#queue.splice(0, this.#queueHead);
      this.#queueHead = 0;
    }
    start();
  }
}
