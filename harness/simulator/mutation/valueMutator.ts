/**
 * # Random mutation of data
 *
 * Changes one part of a value: it adjusts a number by one, removes or adds an entry of a collection, or replaces a part
 * with another value seen in the same field. The possible values of each field are learned from examples, so this works
 * for the states and messages of any system.
 *
 * A *field* names a position in a value: `promise.ballot` in a record, `f[]` for the entries of the collection in `f`,
 * `f<key>` for its keys, and '' for the root. A *form* groups interchangeable samples; see `formOf`.
 */
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import type { Random } from '../random.ts';
import { type ContainerEntry, contentsOf } from './contents.ts';

/** Limits on the samples kept per field, and on the entries learned from each collection. */
const MAX_SAMPLES = 64;
const MAX_ENTRIES = 12;

/** The probabilities of replacing an entire record or collection, and of replacing a scalar. */
const REPLACE_CONTAINER_RATE = 0.2;
const REPLACE_SCALAR_RATE = 0.6;
/** The probabilities of removing an entry of a collection, adding one, and changing a key. */
const DROP_RATE = 0.2;
const ADD_RATE = 0.15;
const CHANGE_KEY_RATE = 0.15;
/** The probability of targeting a part that differs from the previous value, if there is one. */
const PREFER_CHANGED_RATE = 0.5;

type PlainRecord = Readonly<Record<string, unknown>>;

const isRecord = (value: unknown): value is PlainRecord => kindOf(value) === 'record';
const hasKeys = (value: unknown): boolean => /map/i.test(kindOf(value) ?? '');

const typeOf = (record: PlainRecord): string =>
  typeof record['type'] === 'string' ? record['type'] : '';

/**
 * The key under which samples are grouped: a record's type and field names, or for other values the field that holds
 * them.
 */
const formOf = (value: unknown, field: string): string =>
  isRecord(value) ? `${typeOf(value)}{${Object.keys(value).join()}}` : field;

/**
 * Names the field of an entry. A record's entries are qualified by its type or, if it has none, by the field that holds
 * it.
 */
const fieldOf = (value: unknown, field: string, key: unknown): string =>
  isRecord(value) ? `${typeOf(value) || field.split('.').at(-1)}.${key}` : `${field}[]`;

const keyFieldOf = (field: string): string => `${field}<key>`;

interface Options {
  /** Whether numbers may become negative. */
  readonly negative?: boolean;
}

export class ValueMutator {
  readonly #options: Options;
  /** The forms seen in each field. */
  readonly #forms = new Map<string, unknown[]>();
  /** The latest distinct values of each form. Scalars are also listed under their `typeof`. */
  readonly #samples = new Map<unknown, unknown[]>();
  /** The size of the collections in each field, or `undefined` if it varies. */
  readonly #sizes = new Map<string, number | undefined>();

  constructor(options: Options = {}) {
    this.#options = options;
  }

  /** Records a value and its parts as samples. */
  learn(value: unknown, field = ''): void {
    const form = formOf(value, field);
    remember(this.#forms, field, form);
    // Also group scalars by type, because names and numbers often mean the same in several fields.
    if (value !== undefined && contentsOf(value) === undefined) {
      remember(this.#samples, typeof value, value);
    }
    // If an equal value was seen, its parts are already recorded.
    if (!remember(this.#samples, form, value)) return;
    const { entries = [] } = contentsOf(value) ?? {};
    const size = this.#sizes.has(field) ? this.#sizes.get(field) : entries.length;
    this.#sizes.set(field, size === entries.length ? size : undefined);
    for (const [key, part] of entries.slice(0, MAX_ENTRIES)) {
      if (hasKeys(value)) this.learn(key, keyFieldOf(field));
      this.learn(part, fieldOf(value, field, key));
    }
  }

  /** Returns a value seen in this field, with all forms equally likely, or `undefined` if there is none. */
  sample(random: Random, field = ''): unknown {
    const forms = this.#forms.get(field);
    return forms && random.pick(this.#samples.get(random.pick(forms)) ?? []);
  }

  /**
   * Returns the value with one part changed; the result may still be equal. Parts that differ from `before` are
   * preferred.
   */
  alter<T>(value: T, random: Random, field = '', before?: T): T {
    return this.#alter(
      value,
      random,
      field,
      random.happens(PREFER_CHANGED_RATE) ? before : undefined,
    ) as T;
  }

  #alter(value: unknown, random: Random, field: string, before?: unknown): unknown {
    const contents = contentsOf(value);
    // An empty field name means the root value, which is never replaced.
    if (field !== '' && random.happens(contents ? REPLACE_CONTAINER_RATE : REPLACE_SCALAR_RATE)) {
      const form = contents ? formOf(value, field) : typeof value;
      const similar = random.happens(0.5) ? this.#samples.get(form) : undefined;
      if (similar !== undefined) return random.pick(similar);
      if (this.#forms.has(field)) return this.sample(random, field);
    }
    if (contents === undefined) return alterScalar(value, random, this.#options);
    const { entries, make } = contents;
    const isCollection = !isRecord(value);
    const isResizable = isCollection && this.#sizes.get(field) === undefined;
    if (isResizable && random.happens(entries.length === 0 ? 1 : ADD_RATE)) {
      const key = this.sample(random, keyFieldOf(field));
      const part = this.sample(random, `${field}[]`);
      return part === undefined ? value : make([...entries, [key, part]]);
    }
    const old = new Map(contentsOf(before)?.entries);
    const isFresh = ([key, part]: ContainerEntry): boolean => old.size > 0 && old.get(key) !== part;
    // Leave `type` unchanged, because another type would need other fields.
    const parts = isCollection ? entries : entries.filter(([key]) => key !== 'type');
    const fresh = parts.filter(isFresh);
    const entry = random.pick(fresh.length > 0 ? fresh : parts);
    if (entry === undefined) return value;
    const [key, part] = entry;
    const index = entries.indexOf(entry);
    if (isResizable && random.happens(DROP_RATE)) return make(entries.toSpliced(index, 1));
    const altered: ContainerEntry =
      hasKeys(value) && random.happens(CHANGE_KEY_RATE)
        ? [this.#alter(key, random, keyFieldOf(field)), part]
        : [key, this.#alter(part, random, fieldOf(value, field, key), old.get(key))];
    return make(entries.with(index, altered));
  }
}

/** Returns a nearby value of the same type. */
function alterScalar(value: unknown, random: Random, { negative }: Options): unknown {
  switch (typeof value) {
    case 'number':
      // Numbers are typically counters, so they stay non-negative by default.
      return random.pick([value + 1, Math.abs(value - 1), 0, ...(negative ? [-1] : [])]);
    case 'bigint':
      // Keys have 64 bits.
      return BigInt.asUintN(64, value + random.pick([1n, -1n]));
    case 'boolean':
      return !value;
    case 'string':
      return random.pick(['', `${value}x`]);
    default:
      return value;
  }
}

/** Adds a value to a bounded list. Returns false if an equal value was already in it. */
function remember<Key>(lists: Map<Key, unknown[]>, name: Key, value: unknown): boolean {
  const list = lists.get(name) ?? [];
  lists.set(name, list);
  if (list.includes(value) || list.some((other) => equal(other, value))) return false;
  if (list.length === MAX_SAMPLES) list.shift();
  list.push(value);
  return true;
}
