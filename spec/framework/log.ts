/**
 * # Logs
 *
 * A persistent append-only list: appending returns a new log and leaves the old one unchanged. Logs derived from one
 * another share one array, so appending and prefix checks between them take constant time. Only a second append to the
 * same log copies the array.
 */
export class Log<T> implements Iterable<T> {
  readonly #items: T[];
  readonly length: number;

  private constructor(items: T[], length: number) {
    this.#items = items;
    this.length = length;
  }

  static of<T>(...items: readonly T[]): Log<T> {
    return new Log([...items], items.length);
  }

  static from<T>(items: Iterable<T>): Log<T> {
    const all = [...items];
    return new Log(all, all.length);
  }

  /** Returns the item at `index`, or `undefined` if it is out of range. */
  at(index: number): T | undefined {
    return index >= 0 && index < this.length ? this.#items[index] : undefined;
  }

  get last(): T | undefined {
    return this.at(this.length - 1);
  }

  append(item: T): Log<T> {
    const items =
      this.#items.length === this.length ? this.#items : this.#items.slice(0, this.length);
    items.push(item);
    return new Log(items, items.length);
  }

  /**
   * Whether `other` begins with this log. Items are compared by identity, unless `same` is given.
   */
  isPrefixOf(other: Log<T>, same: (a: T, b: T) => boolean = Object.is): boolean {
    if (this.length > other.length) return false;
    if (this.#items === other.#items) return true;
    for (let index = 0; index < this.length; index++) {
      if (!same(this.#items[index] as T, other.#items[index] as T)) return false;
    }
    return true;
  }

  /** Returns the last item that satisfies `predicate`, if any. */
  findLast(predicate: (item: T) => boolean): T | undefined {
    for (let index = this.length - 1; index >= 0; index--) {
      const item = this.#items[index] as T;
      if (predicate(item)) return item;
    }
    return undefined;
  }

  /** Iterates over the items from index `start`. */
  *from(start: number): Generator<T, void> {
    for (let index = start; index < this.length; index++) yield this.#items[index] as T;
  }

  [Symbol.iterator](): Iterator<T> {
    return this.from(0);
  }
}
