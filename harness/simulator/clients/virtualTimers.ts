/**
 * # Timers in virtual time
 *
 * Callbacks are called in the order of their deadlines, and those with the same deadline in the order in
 * which they were set.
 */
import TinyQueue from 'tinyqueue';
import type { Timers } from '../../../impl/framework/timers.ts';

interface Timer {
  readonly at: number;
  readonly order: number;
  callback: (() => void) | undefined;
}

export class VirtualTimers implements Timers {
  #now = 0;
  #order = 0;
  readonly #timers = new TinyQueue<Timer>([], (a, b) => a.at - b.at || a.order - b.order);

  now(): number {
    return this.#now;
  }

  after(milliseconds: number, callback: () => void): () => void {
    const timer: Timer = { at: this.#now + milliseconds, order: this.#order++, callback };
    if (milliseconds < Number.POSITIVE_INFINITY) this.#timers.push(timer);
    return () => {
      timer.callback = undefined;
    };
  }

  soon(callback: () => void): void {
    this.after(0, callback);
  }

  /** The earliest deadline; infinity if there is none. */
  get next(): number {
    for (let next = this.#timers.peek(); next; next = this.#timers.peek()) {
      if (next.callback !== undefined) return next.at;
      this.#timers.pop();
    }
    return Number.POSITIVE_INFINITY;
  }

  /** Advances the time, and runs the callbacks that become due. */
  pass(milliseconds: number): void {
    const end = this.#now + milliseconds;
    for (let next = this.#timers.peek(); next && next.at <= end; next = this.#timers.peek()) {
      this.#timers.pop();
      this.#now = Math.max(this.#now, next.at);
      next.callback?.();
    }
    this.#now = end;
  }
}
