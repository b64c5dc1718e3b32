/**
 * # Plain objects with unbounded keys, in a proof for any number of hosts
 *
 * A *dictionary* such as `{ ...votes, [from]: true }` is a collection with the items of a Map. Its keys are integers, or
 * *plain* strings: those that are no integer and no property of `Object.prototype`. So two keys name the same property only
 * if they are equal, and no lookup reaches the prototype. The names of hosts are assumed to be plain. The order of the keys
 * is unknown.
 */
import { codeIn } from '../smt/erasure.ts';
import {
  apply,
  type Bool,
  casesOf,
  type Expression,
  type Int,
  isTerm,
  ite,
  not,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { currentOwner, mode, reject } from './context.ts';
import { mutate, split, splitCases, unexpected, unsupported } from './control.ts';
import { hostHooks } from './hooks.ts';
import { hasKey, type Items, valueAt, withEntries, withoutKey } from './items.ts';
import {
  alternativesOf,
  Collection,
  entriesOfRecord,
  isInteger,
  isPrimitive,
  isString,
  itemOf,
  keyOfName,
  kindOf,
  NO_VALUE,
  type RecordValue,
  type Value,
} from './values.ts';

export const isDictionary = (value: Value): value is Collection & { readonly kind: 'dictionary' } =>
  value instanceof Collection && value.kind === 'dictionary';

/** Whether a record needs to be a dictionary to have this key. */
export const isUnboundedKey = (key: Value): boolean =>
  mode.hasUnboundedHosts
  && alternativesOf(key).some(
    ({ value }) => isTerm(value) && value.sort !== 'boolean' && !value.cases,
  );

/** The decimal text of an integer. Nothing else is known of it. */
const NUMERAL: Unknown = { name: 'numeral', sort: 'string', read: (_, [number]) => String(number) };

/** The integer of which a string is the text, if it came from the keys of a dictionary. */
export const numberIn = (text: Value): Int | undefined =>
  isTerm(text) && text.unknown === NUMERAL ? (text.args[0] as Int) : undefined;

export const isPlainName = (name: string): boolean =>
  keyOfName(name) === name && !(name in Object.prototype);

/** The inputs that are plain by their type. */
export const plainInputs = new WeakSet<Unknown>();

/** Implies that a string is plain. */
function isPlain(text: Term | string): Bool {
  if (!isTerm(text)) return isPlainName(text);
  if (codeIn(text) !== undefined || (text.unknown && plainInputs.has(text.unknown))) return true;
  if (text.operator !== 'ite') return hostHooks.current?.isHost(text) ?? false;
  const [condition, a, b] = text.args as [Bool, Term | string, Term | string];
  return ite(condition, isPlain(a), isPlain(b));
}

/** The key of the property that `object[name]` accesses. */
export const dictionaryKey = (name: Value): Value =>
  split(name, (single) => {
    if (isInteger(single)) return single;
    if (!isPrimitive(single)) return unexpected(single, 'the name of a property');
    if (isTerm(single) && isString(single) && !casesOf(single)) {
      const number = numberIn(single);
      if (number === undefined) requirePlain(single);
      return number ?? single;
    }
    return splitCases(single, (constant) => {
      const key = keyOfName(String(constant));
      if (typeof key === 'string') requirePlain(key);
      return key;
    });
  });

const requirePlain = (text: Term | string): Value =>
  unsupported(
    'a key of a record that may be a number or an inherited name, such as `constructor`',
    'Use a Map.',
    not(isPlain(text)),
  );

export const entriesOf = (object: RecordValue | Collection): Items =>
  object instanceof Collection ? object.items : entriesOfRecord(object);

export const newDictionary = (items: Items): Collection =>
  new Collection('dictionary', items, currentOwner());

export const withEntriesOf = (items: Items, added: Items): Items =>
  items.length === 0
    ? added
    : withEntries(
        'map',
        items,
        added.map((item) => ({ ...item, order: undefined })),
      );

export const withKey = (items: Items, name: Value, value: Value): Items =>
  withEntries('map', items, [{ ...itemOf(value), key: dictionaryKey(name) }]);

/** `delete object[name]` */
export const deleteKey = (object: Value, name: Value): Value =>
  split(object, (single) => {
    if (!isDictionary(single))
      return reject('the operator `delete`', 'Use a Map for keys that come and go.');
    mutate(single, withoutKey(single.items, dictionaryKey(name)));
    return true;
  });

/** The entries in an unknown order, with the keys as strings. */
export function propertiesOf({ items }: Collection): Items {
  const [sort, ...others] = new Set(
    items.flatMap(({ key }) => alternativesOf(key).map(({ value }) => kindOf(value))),
  );
  if (sort === undefined) return [];
  if (others.length > 0) reject('a record with numbers and names as its keys', 'Use two Maps.');
  const key = variable(sort === 'number' ? 'number' : 'string');
  const name: Expression = sort === 'number' ? apply(NUMERAL, [key]) : key;
  const value = valueAt(items, key, NO_VALUE);
  return [{ variables: [key], guard: hasKey(items, key), key: name, value }];
}
