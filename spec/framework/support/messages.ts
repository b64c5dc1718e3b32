/**
 * # Messages as a table
 *
 * Defines messages as a table: for each type its fields. The types of TypeScript, the functions with which a running
 * host writes and reads messages, and the checker's own reading of the bytes all follow from it.
 */

/**
 * Kinds of values that sets and maps find by their contents. They find others only by identity, so no message that
 * was read would have them.
 */
export type KeyField = 'number' | 'boolean' | 'string' | readonly [string, ...string[]];

/**
 * The kind of a value. A list of words means one of these words. An object with the one key `list`, `set` or `map` is
 * a collection, of at most `max` elements; any other object is a record.
 */
export type Field =
  | KeyField
  | 'bytes'
  | { readonly list: Field; readonly max?: number }
  | { readonly set: KeyField; readonly max?: number }
  | { readonly map: readonly [key: KeyField, value: Field]; readonly max?: number }
  | Fields;

/** The fields of a message or a record. One that is `{ optional: … }` may be left out. */
export interface Fields {
  readonly [name: string]: Field | { readonly optional: Field };
}

/** For each type of message its fields: `{ vote: { round: 'number', yes: 'boolean' } }`. */
export type Messages = Readonly<Record<string, Fields>>;

/** The keys that say what an object is. `max` may stand beside them. */
type Only<F> = Exclude<keyof F, 'max'>;

export type ValueOf<F> = F extends 'number'
  ? number
  : F extends 'boolean'
    ? boolean
    : F extends 'string'
      ? string
      : F extends 'bytes'
        ? Uint8Array
        : F extends readonly (infer Word)[]
          ? Word
          : [Only<F>, F] extends ['list', { readonly list: infer Item }]
            ? readonly ValueOf<Item>[]
            : [Only<F>, F] extends ['set', { readonly set: infer Element }]
              ? ReadonlySet<ValueOf<Element>>
              : [Only<F>, F] extends ['map', { readonly map: readonly [infer Key, infer Value] }]
                ? ReadonlyMap<ValueOf<Key>, ValueOf<Value>>
                : RecordOf<F>;

/** The names of the fields that may be left out. */
type OptionalIn<F> = {
  [Name in keyof F]: [keyof F[Name], F[Name]] extends ['optional', { readonly optional: unknown }]
    ? Name
    : never;
}[keyof F];

type RecordOf<F> = { readonly [Name in Exclude<keyof F, OptionalIn<F>>]: ValueOf<F[Name]> } & {
  readonly [Name in OptionalIn<F>]?:
    | (F[Name] extends { readonly optional: infer Kind } ? ValueOf<Kind> : never)
    | undefined;
};

/** A message: an object with its `type` and its fields. */
export type MessageOf<M, Type extends keyof M = keyof M> = {
  [T in Type]: { readonly type: T } & RecordOf<M[T]>;
}[Type];

/** A message of any table. */
export type AnyMessage = { readonly type: string } & Readonly<Record<string, unknown>>;
