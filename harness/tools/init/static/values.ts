/** # The values of static evaluation: what is known about an expression without running it */

export const UNKNOWN = Symbol('unknown');

export type Value =
  string | number | boolean | null | undefined | typeof UNKNOWN | Value[] | StaticObject;

export type Call = (args: readonly Value[], self?: Value) => Value;

/** An object, a function or a scope. */
export class StaticObject {
  /** A function here is a live binding, such as an import. */
  readonly fields = new Map<string, Value | (() => Value)>();
  /** The decorators of each member. Those of a class have the key ''. */
  readonly decorators = new Map<string, readonly Value[]>();
  /** The prototype, or the enclosing scope. */
  parent: StaticObject | undefined;
  /** True if it may have more fields than are known. */
  isOpen = false;
  /** The number of undecided conditions under which it was created. A change under further ones is uncertain. */
  uncertainty = 0;
  call: Call | undefined;

  constructor(fields: Readonly<Record<string, Value>> = {}, parent?: StaticObject) {
    for (const [key, value] of Object.entries(fields)) this.fields.set(key, value);
    this.parent = parent;
  }

  get(key: string): Value {
    const field = this.fields.get(key);
    if (this.fields.has(key)) return typeof field === 'function' ? field() : field;
    return this.isOpen ? UNKNOWN : this.parent?.get(key);
  }

  ownerOf(key: string): StaticObject | undefined {
    return this.fields.has(key) ? this : this.parent?.ownerOf(key);
  }

  /** Copies fields as `Object.assign` does. An unknown source may overwrite any field. */
  assign(source: Value): this {
    if (!isKnown(source) || (source instanceof StaticObject && source.isOpen)) {
      for (const key of this.fields.keys()) this.fields.set(key, UNKNOWN);
      this.isOpen = true;
    }
    if (source instanceof StaticObject)
      for (const [key, field] of source.fields) this.fields.set(key, field);
    return this;
  }
}

/** Returns the result of a call into a package, or `undefined` if that function has no model. */
export type Model = (name: string, args: readonly Value[]) => Value;

/** A value from a package or a global. Only its origin is known, such as `express.Router` or `cors()`. */
export class External extends StaticObject {
  readonly name: string;
  /** For the result of a call: its arguments. */
  readonly args: readonly Value[];
  readonly #model: Model;

  constructor(name: string, model: Model, args: readonly Value[] = []) {
    super();
    this.name = name;
    this.args = args;
    this.#model = model;
    this.call = (values) => model(name, values) ?? new External(`${name}()`, model, values);
  }

  override get(key: string): Value {
    return key === 'default' ? this : new External(`${this.name}.${key}`, this.#model);
  }
}

export const isKnown = (value: Value): boolean => value !== UNKNOWN && !(value instanceof External);

export const nameOf = (value: Value): string => (value instanceof External ? value.name : '');

export const functionOf = (call: Call): StaticObject => Object.assign(new StaticObject(), { call });

export const callOf = (callee: Value, args: readonly Value[] = [], self?: Value): Value =>
  callee instanceof StaticObject && callee.call ? callee.call(args, self) : UNKNOWN;

/** Reads a field as `?.` does. */
export function fieldOf(value: Value, key: string): Value {
  if (value instanceof StaticObject) return value.get(key);
  if (Array.isArray(value) && /^\d+$/.test(key)) return value[Number(key)];
  return value === undefined || value === null ? undefined : UNKNOWN;
}

/** For options that are one value or a list. */
export const listOf = (value: Value): readonly Value[] => {
  if (Array.isArray(value)) return value;
  return value === undefined ? [] : [value];
};

/** The default export of an ES module, or the exports of a CommonJS module. */
export const defaultOf = (exports: Value): Value =>
  exports instanceof StaticObject && exports.fields.has('default')
    ? exports.get('default')
    : exports;

const MAX_TEXT_LENGTH = 1_000;

/** Joins strings and numbers. The result is unknown if any part is something else. */
export function concatenate(parts: readonly Value[], separator = ''): string | typeof UNKNOWN {
  if (!parts.every((part) => typeof part === 'string' || typeof part === 'number')) return UNKNOWN;
  const text = parts.join(separator);
  return text.length > MAX_TEXT_LENGTH ? UNKNOWN : text;
}
