/**
 * # The state that programs share, as slots
 *
 * A slot is one thing that a program can patch: a property, the keys added to an object, a prototype, or a default that
 * Node keeps in a variable. Slots are read and written while a program's patches are applied, so that code avoids
 * iterators and the methods of built-in objects.
 */
const { defineProperty, deleteProperty, getOwnPropertyDescriptor, getPrototypeOf } = Reflect;
const { ownKeys, set, setPrototypeOf } = Reflect;
const { is } = Object;

export interface Slot {
  readonly name: string;
  /** True for a JavaScript built-in function, which the simulator's own code may call. */
  readonly isIntrinsic?: boolean;
  /** Whether it is checked at every switch between programs. */
  isHot?: boolean;
  /** If it is patched: restores the original, and returns a function that applies the patch again. */
  remove(): (() => void) | undefined;
  /** Adopts the current value as the original. */
  rebase(): void;
}

export function valueSlot<Value>(
  name: string,
  read: () => Value,
  write: (value: Value) => unknown,
  equals: (a: Value, b: Value) => boolean = is,
): Slot {
  let original = read();
  return {
    name,
    remove() {
      const value = read();
      if (equals(value, original)) return undefined;
      write(original);
      return () => void write(value);
    },
    rebase() {
      original = read();
    },
  };
}

type Property = PropertyDescriptor | undefined;

const isSame = (a: Property, b: Property): boolean =>
  a === undefined || b === undefined
    ? a === b
    : is(a.value, b.value)
      && a.get === b.get
      && a.set === b.set
      && a.writable === b.writable
      && a.enumerable === b.enumerable;

function write(owner: object, key: PropertyKey, property: Property): void {
  if (property === undefined) {
    // A `var` of a script cannot be deleted.
    if (!deleteProperty(owner, key)) set(owner, key, undefined);
    return;
  }
  // A program may have added `get` or `value` to Object.prototype.
  setPrototypeOf(property, null);
  defineProperty(owner, key, property);
}

/** The slots of one object. */
export class ObjectSnapshot {
  readonly name: string;
  readonly slots: Slot[];
  readonly #owner: object;
  readonly #isIntrinsic: boolean;
  readonly #properties = new Map<PropertyKey, Slot>();
  readonly #keys: Record<PropertyKey, true> = Object.create(null);
  readonly addedKeys: Slot;

  constructor(owner: object, name: string, isIntrinsic: boolean) {
    this.#owner = owner;
    this.name = name;
    this.#isIntrinsic = isIntrinsic;
    this.addedKeys = {
      name: `the keys of ${name}`,
      remove: () => this.#removeAdded(),
      rebase: () => {
        for (const key of ownKeys(owner)) if (!this.#keys[key]) this.rebase(key);
      },
    };
    const prototype = valueSlot(
      `the prototype of ${name}`,
      () => getPrototypeOf(owner),
      (value) => setPrototypeOf(owner, value),
    );
    this.slots = [this.addedKeys, prototype];
    this.addedKeys.rebase();
  }

  slotOf(key: PropertyKey): Slot {
    return this.#properties.get(key) ?? this.addedKeys;
  }

  /** Adopts the current value of a property as the original. */
  rebase(key: PropertyKey): void {
    const existing = this.#properties.get(key);
    if (existing !== undefined) {
      existing.rebase();
      return;
    }
    const owner = this.#owner;
    const read = (): Property => getOwnPropertyDescriptor(owner, key);
    const name = `${this.name}.${String(key)}`;
    const slot = Object.assign(
      valueSlot(name, read, (property) => write(owner, key, property), isSame),
      {
        isIntrinsic:
          (this.#isIntrinsic || key === 'Promise') && typeof read()?.value === 'function',
      },
    );
    this.#keys[key] = true;
    this.#properties.set(key, slot);
    const { configurable, writable } = read() ?? {};
    const isFunctionMetadata = typeof owner === 'function' && (key === 'name' || key === 'length');
    // A function's `name` and `length` are read-only, so only `defineProperty` changes them, which is detected without
    // a scan.
    if ((configurable || writable) && !isFunctionMetadata) this.slots.push(slot);
  }

  #removeAdded(): (() => void) | undefined {
    const owner = this.#owner;
    const keys = ownKeys(owner);
    let apply: (() => void) | undefined;
    for (let index = 0; index < keys.length; index++) {
      const key = keys[index] as PropertyKey;
      if (this.#keys[key]) continue;
      const property = getOwnPropertyDescriptor(owner, key);
      const applyEarlier = apply;
      write(owner, key, undefined);
      apply = () => {
        applyEarlier?.();
        write(owner, key, property);
      };
    }
    return apply;
  }
}
