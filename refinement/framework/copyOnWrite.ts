/**
 * # Copy-on-write
 *
 * A value that several copies share until one of them changes it. So it costs nothing to copy a large value.
 */
export class CopyOnWrite<Value> {
  #value: Value;
  readonly #copy: (value: Value) => Value;
  #isShared: boolean;

  constructor(value: Value, copy: (value: Value) => Value, isShared = false) {
    this.#value = value;
    this.#copy = copy;
    this.#isShared = isShared;
  }

  /** The value, for reading. */
  get value(): Value {
    return this.#value;
  }

  /** The value, for writing. Other copies do not see the changes. */
  mutable(): Value {
    return this.#isShared ? this.replace(this.#copy(this.#value)) : this.#value;
  }

  /** Replaces the value in this copy only. */
  replace(value: Value): Value {
    this.#isShared = false;
    this.#value = value;
    return value;
  }

  /** Returns a new copy that shares the value. */
  share(): CopyOnWrite<Value> {
    this.#isShared = true;
    return new CopyOnWrite(this.#value, this.#copy, true);
  }
}
