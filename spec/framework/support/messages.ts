/**
 * # Messages as a table
 *
 * Declares messages as a table from each message type to its fields. The TypeScript types, the codec of a running host,
 * and the checker's independent decoder are all derived from it.
 */

/**
 * The kinds allowed as set elements and map keys, because they are compared by value. Other kinds are compared by
 * identity, so a lookup in a decoded message would never find them.
 */
export type KeyField = 'number' | 'boolean' | 'string' | readonly [string, ...string[]];

/**
 * Each field of a message declares its kind. An object with the one key `list`, `set` or `map` is a collection, and may
 * also have `max`, which limits its size. Any other object is a record.
 *
 * | kind | example | value |
 * | --- | --- | --- |
 * | number, string, boolean | `term: 'number'` | `number`, `string`, `boolean` |
 * | bytes | `command: 'bytes'` | `Uint8Array` |
 * | enum | `outcome: ['commit', 'abort']` | one of these strings |
 * | record | `last: { term: 'number', index: 'number' }` | an object with these fields |
 * | list | `entries: { list: { term: 'number' }, max: 100 }` | an array |
 * | set | `voters: { set: 'string' }` | `Set` |
 * | map | `match: { map: ['string', 'number'] }` | `Map` |
 * | optional field | `leader: { optional: 'string' }` | if absent or `undefined`, the receiver gets no such key |
 *
 * The elements of a set and the keys of a map are numbers, strings, booleans or enums.
 */
export type Field =
  | KeyField
  | 'bytes'
  | { readonly list: Field; readonly max?: number }
  | { readonly set: KeyField; readonly max?: number }
  | { readonly map: readonly [key: KeyField, value: Field]; readonly max?: number }
  | MessageFields;

/** The fields of a message or a record. One that is `{ optional: … }` may be left out. */
export interface MessageFields {
  readonly [name: string]: Field | { readonly optional: Field };
}

/** The fields of each message type: `{ vote: { round: 'number', yes: 'boolean' } }`. */
export type Messages = Readonly<Record<string, MessageFields>>;

/** The keys that determine the kind of a declaration: all except `max`. */
type ShapeKeys<F> = Exclude<keyof F, 'max'>;

export type FieldValue<F> = F extends 'number'
  ? number
  : F extends 'boolean'
    ? boolean
    : F extends 'string'
      ? string
      : F extends 'bytes'
        ? Uint8Array
        : F extends readonly (infer Word)[]
          ? Word
          : [ShapeKeys<F>, F] extends ['list', { readonly list: infer Item }]
            ? readonly FieldValue<Item>[]
            : [ShapeKeys<F>, F] extends ['set', { readonly set: infer Element }]
              ? ReadonlySet<FieldValue<Element>>
              : [ShapeKeys<F>, F] extends [
                    'map',
                    { readonly map: readonly [infer Key, infer Value] },
                  ]
                ? ReadonlyMap<FieldValue<Key>, FieldValue<Value>>
                : RecordOf<F>;

/** The names of the fields that may be left out. */
type OptionalKeys<F> = {
  [Name in keyof F]: [keyof F[Name], F[Name]] extends ['optional', { readonly optional: unknown }]
    ? Name
    : never;
}[keyof F];

type RecordOf<F> = { readonly [Name in Exclude<keyof F, OptionalKeys<F>>]: FieldValue<F[Name]> } & {
  readonly [Name in OptionalKeys<F>]?:
    | (F[Name] extends { readonly optional: infer Kind } ? FieldValue<Kind> : never)
    | undefined;
};

/** A message: an object with its `type` and its fields. See the example of {@link defineMessages}. */
export type MessageOf<M, Type extends keyof M = keyof M> = {
  [T in Type]: { readonly type: T } & RecordOf<M[T]>;
}[Type];

/** A message of any table. */
export type AnyMessage = { readonly type: string } & Readonly<Record<string, unknown>>;
