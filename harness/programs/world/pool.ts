/**
 * # The thread pool of one process
 *
 * As in libuv, jobs wait in order for one of four threads. Each takes a drawn time, so jobs overtake each other, and
 * timers and requests run while the program awaits one. A job has its effect at some instant between its start and its
 * callback, so effects and callbacks can come in different orders.
 */
import type { Program } from './program.ts';

const [DEFAULT_THREADS, MAX_THREADS] = [4, 1_024];

/** Most jobs take up to this long, in milliseconds. */
const FAST_MS = 0.125;

/** In milliseconds. A job with a minimum, such as a flush, does its work when it starts. */
export interface Duration {
  readonly minMs?: number;
  readonly maxMs?: number;
}

/** For work that is slow by design, such as hashing a password. */
export const EXPENSIVE: Duration = { maxMs: 100 };

export class Pool {
  readonly #program: Program;
  readonly #queue: (() => void)[] = [];
  #next = 0;
  #running = 0;
  #threads: number | undefined;
  readonly #handle = { hasRef: () => this.#running > 0 };

  constructor(program: Program) {
    this.#program = program;
  }

  /** Calls `work`, now or later, and then `done` in a later step, in the current asynchronous context. */
  submit(action: string, work: () => void, done: () => void, duration: Duration = {}): void {
    const { world, handles, command } = this.#program;
    const callback = world.bind(done);
    const start = (): void => this.#start(action, work, callback, duration);
    const wanted = Number.parseInt(command.env['UV_THREADPOOL_SIZE'] ?? `${DEFAULT_THREADS}`, 10);
    this.#threads ??= Math.min(Math.max(wanted || 1, 1), MAX_THREADS);
    handles.add(this.#handle);
    if (this.#running < this.#threads) start();
    else this.#queue.push(start);
  }

  #start(action: string, work: () => void, done: () => void, duration: Duration): void {
    const program = this.#program;
    const { world, loop } = program;
    const { minMs = 0, maxMs = 25 } = duration;
    const ms = minMs + FAST_MS * loop.random.fraction() + loop.drawDelay(maxMs);
    const when = minMs > 0 ? 'start' : loop.random.pick(['start', 'between', 'end']);
    this.#running++;
    if (when === 'start') work();
    if (when === 'between')
      world.schedule(program, ms * loop.random.fraction(), action, work).phase = 'thread';
    world.schedule(program, ms, action, () => {
      if (when === 'end') work();
      this.#running--;
      this.#startNext();
      if (!program.isOver) done();
    });
  }

  /** `shift` would take quadratic time when a program submits many thousands of jobs at once. */
  #startNext(): void {
    const start = this.#queue[this.#next];
    if (start === undefined) return;
    if (++this.#next > this.#queue.length / 2) {
      this.#queue.splice(0, this.#next);
      this.#next = 0;
    }
    start();
  }
}
