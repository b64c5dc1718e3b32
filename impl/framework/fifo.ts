/**
 * # A queue
 *
 * First in, first out, in constant time, unlike `Array.prototype.shift`. Items are read from the front array and pushed
 * to the back array, which becomes the front when that is exhausted. Neither grows beyond the queue's peak length.
 */
export class Fifo<T> {
  #front: (T | undefined)[] = [];
  #head = 0;
  #back: T[] = [];

  get length(): number {
    return this.#front.length - this.#head + this.#back.length;
  }

  /** The item that `shift` would return. */
  get first(): T | undefined {
    return this.#head < this.#front.length ? this.#front[this.#head] : this.#back[0];
  }

  push(item: T): void {
    this.#back.push(item);
  }

  shift(): T | undefined {
    if (this.#head === this.#front.length) {
      if (this.#back.length <= 1) return this.#back.pop(); // No need to swap the arrays.
      this.#front = this.#back;
      this.#back = [];
      this.#head = 0;
    }
    const item = this.#front[this.#head];
    this.#front[this.#head++] = undefined; // Let the item be garbage-collected.
    return item;
  }

  clear(): void {
    this.#front = [];
    this.#head = 0;
    this.#back = [];
  }
}
