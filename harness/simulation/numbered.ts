/** # Things with numbers, from 0 on: those with the same key have the same number */
export class Numbered<Thing> {
  readonly #keyOf: (thing: Thing) => unknown;
  readonly #numbers = new Map<unknown, number>();
  readonly #things: Thing[] = [];

  /** By default each is its own key. */
  constructor(keyOf: (thing: Thing) => unknown = (thing) => thing) {
    this.#keyOf = keyOf;
  }

  numberOf(thing: Thing): number {
    const key = this.#keyOf(thing);
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    this.#numbers.set(key, this.#things.length);
    return this.#things.push(thing) - 1;
  }

  at(number: number): Thing {
    return this.#things[number] as Thing;
  }
}
