/** # Records that a type treats as dictionaries, such as the `{}` with which a field starts */
import { collectionsIn, type Type } from './types.ts';
import {
  alternativesOf,
  Collection,
  entriesOfRecord,
  kindOf,
  NO_VALUE,
  RecordValue,
  type Single,
  select,
  type Value,
} from './values.ts';
import { groupOf, partsOf } from './valueTypes.ts';

export const hasDictionary = (type: Type): boolean =>
  collectionsIn(type).some(({ kind }) => kind === 'dictionary');

function conformedSingle(value: Single, parts: readonly Type[]): Single {
  if (value instanceof RecordValue) {
    const record = parts
      .filter((part) => part.kind === 'record')
      .find((part) => groupOf(part) === kindOf(value));
    if (record === undefined)
      return parts.some(({ kind }) => kind === 'dictionary')
        ? conformedSingle(new Collection('dictionary', entriesOfRecord(value)), parts)
        : value;
    const types = new Map(record.fields);
    const result = value.map(
      (field, name) => conformed(field, types.get(name) as Type),
      value.traits,
    );
    const isSame = Object.keys(value.fields).every(
      (name) => result.fields[name] === value.fields[name],
    );
    return isSame ? value : result;
  }
  if (!(value instanceof Collection)) return value;
  const type = parts.find(({ kind }) => kind === value.kind);
  if (type === undefined || !('element' in type)) return value;
  const items = value.items.map((item) => ({
    ...item,
    value: conformed(item.value, type.element),
  }));
  const isSame = items.every((item, index) => item.value === value.items[index]?.value);
  return isSame ? value : new Collection(value.kind, items);
}

/** The same real value, with dictionaries wherever the type has them. If none is missing, it is the same object. */
export function conformed(value: Value, type: Type): Value {
  if (!hasDictionary(type)) return value;
  const before = alternativesOf(value);
  const after = before.map((each) => ({
    ...each,
    value: conformedSingle(each.value, partsOf(type)),
  }));
  const isSame = after.every((each, index) => each.value === before[index]?.value);
  return isSame ? value : select(after, NO_VALUE);
}
