/** # Assigns consecutive ids from 0; items with the same key share an id */
export class Interner<Item> {
  readonly #keyOf: (item: Item) => unknown;
  readonly #ids = new Map<unknown, number>();
  readonly #items: Item[] = [];

  /** By default each item is its own key. */
  constructor(keyOf: (item: Item) => unknown = (item) => item) {
    this.#keyOf = keyOf;
  }

  idOf(item: Item): number {
    const key = this.#keyOf(item);
    const existing = this.#ids.get(key);
    if (existing !== undefined) return existing;
    this.#ids.set(key, this.#items.length);
    return this.#items.push(item) - 1;
  }

  at(id: number): Item {
    return this.#items[id] as Item;
  }
}
