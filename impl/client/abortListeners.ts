/**
 * # Requests that a signal can abort
 *
 * Many requests may share a signal. Each signal gets only one listener, because Node warns of a leak when there are
 * more than ten.
 */

export interface Abortable {
  abort(): void;
}

export class AbortListeners {
  readonly #waiting = new Map<AbortSignal, Set<Abortable>>();

  /** Aborts `abortable` when `signal` fires. The signal must not be aborted yet. */
  add(signal: AbortSignal, abortable: Abortable): void {
    const waiting = this.#waiting.get(signal);
    if (waiting !== undefined) {
      waiting.add(abortable);
      return;
    }
    this.#waiting.set(signal, new Set([abortable]));
    signal.addEventListener('abort', this.#onAbort, { once: true });
  }

  remove(signal: AbortSignal, abortable: Abortable): void {
    const waiting = this.#waiting.get(signal);
    if (!waiting?.delete(abortable) || waiting.size > 0) return;
    this.#waiting.delete(signal);
    signal.removeEventListener('abort', this.#onAbort);
  }

  readonly #onAbort = ({ target }: Event): void => {
    const waiting = this.#waiting.get(target as AbortSignal) ?? [];
    this.#waiting.delete(target as AbortSignal);
    for (const abortable of waiting) abortable.abort();
  };
}
