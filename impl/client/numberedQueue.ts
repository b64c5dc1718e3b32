/**
 * # A queue whose items have consecutive numbers
 *
 * A ring buffer. Slots are reused, and cleared when their items are removed, so unlike a `Map` it produces no garbage;
 * see `linkedList.ts`.
 */
export class NumberedQueue<Item> {
  #slots: (Item | undefined)[] = Array.from({ length: 16 });
  #first: number;
  #next: number;

  /** The first item will have this number. */
  constructor(first: number) {
    this.#first = first;
    this.#next = first;
  }

  get length(): number {
    return this.#next - this.#first;
  }

  /** The number of the oldest item, or of the next one if there is none. */
  get first(): number {
    return this.#first;
  }

  /** The number that the next pushed item will get. */
  get next(): number {
    return this.#next;
  }

  at(number: number): Item | undefined {
    return number >= this.#first && number < this.#next
      ? this.#slots[this.#slotOf(number)]
      : undefined;
  }

  push(item: Item): void {
    if (this.length === this.#slots.length) this.#grow();
    this.#slots[this.#slotOf(this.#next++)] = item;
  }

  shift(): Item | undefined {
    if (this.length === 0) return undefined;
    const slot = this.#slotOf(this.#first++);
    const item = this.#slots[slot];
    this.#slots[slot] = undefined;
    return item;
  }

  /** Replaces the item with this number. */
  replace(number: number, item: Item): void {
    this.#slots[this.#slotOf(number)] = item;
  }

  *[Symbol.iterator](): Generator<Item> {
    for (let number = this.#first; number < this.#next; number++) yield this.at(number) as Item;
  }

  /** The capacity is a power of two, so the low bits of a number select its slot. */
  #slotOf(number: number): number {
    return number & (this.#slots.length - 1);
  }

  #grow(): void {
    const items = [...this];
    this.#slots = Array.from({ length: 2 * this.#slots.length });
    for (const [index, item] of items.entries()) this.replace(this.#first + index, item);
  }
}
