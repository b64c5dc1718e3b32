/**
 * # The latest item of each name in a log
 *
 * Finds the last item with a given name in a log. A query is usually about an extension of the previous
 * log, so only the new items are scanned. The result is the same as that of a full scan.
 */
import { Log } from '../../spec/framework/log.ts';

export class Latest<T> {
  readonly #nameOf: (item: T) => string;
  /** The log of the previous query, and its latest items by name. */
  #log: Log<T> = Log.of();
  readonly #latest = new Map<string, T>();

  constructor(nameOf: (item: T) => string) {
    this.#nameOf = nameOf;
  }

  /** Returns the last item in `log` with the same name as `item`, or `undefined`. */
  in(log: Log<T>, item: T): T | undefined {
    if (log !== this.#log) this.#follow(log);
    return this.#latest.get(this.#nameOf(item));
  }

  #follow(log: Log<T>): void {
    const isExtension = this.#log.isPrefixOf(log);
    if (!isExtension) this.#latest.clear();
    for (const item of log.from(isExtension ? this.#log.length : 0)) {
      this.#latest.set(this.#nameOf(item), item);
    }
    this.#log = log;
  }
}
