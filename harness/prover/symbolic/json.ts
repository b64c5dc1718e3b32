/** # `JSON.stringify`, as a way to compare two values */
import { and, type Bool, eq } from '../smt/terms.ts';
import { mapItems, split, stored, unsupported } from './control.ts';
import { isPrefix, lengthOf, relate, samePrimitive } from './items.ts';
import { Collection, isExpression, kindOf, Opaque, RecordValue, type Value } from './values.ts';

export class JsonText extends Opaque {
  readonly data: Value;

  constructor(data: Value) {
    super('this use of `JSON.stringify`', 'Compare its result only with another one, by `===`.');
    this.data = data;
  }
}

const HINT = 'Compare the fields instead of the texts.';

/** Requires a value whose text determines it. */
const requireFaithful = (value: Value): Value =>
  split(value, (single) => {
    if (kindOf(single) === 'bigint') return unsupported('`JSON.stringify` of a bigint', HINT);
    if (single === null || isExpression(single)) return undefined;
    if (single instanceof Collection && single.kind === 'array') {
      mapItems(single.items, (item) => requireFaithful(item.value));
      return undefined;
    }
    if (!(single instanceof RecordValue))
      return unsupported('`JSON.stringify` of a Map, a Set or a part that is `undefined`', HINT);
    const fields = Object.values(single.fields);
    if (fields.length > 1 && !single.traits.isOrdered)
      return unsupported('`JSON.stringify` of a record whose keys may be in any order', HINT);
    for (const field of fields) requireFaithful(field);
    return undefined;
  });

export const stringify = (value: Value, ...options: readonly Value[]): Value =>
  options.length > 0
    ? unsupported('`JSON.stringify` with options', 'Pass only the value.')
    : split(stored(value), (single) => {
        if (single === undefined) return undefined;
        requireFaithful(single);
        return new JsonText(single);
      });

export const haveSameText = (a: Value, b: Value): Bool =>
  relate(a, b, (x, y) => {
    if (kindOf(x) !== kindOf(y)) return false;
    if (x instanceof Collection && y instanceof Collection)
      return and(
        eq(lengthOf(x.items), lengthOf(y.items)),
        isPrefix(x.items, y.items, haveSameText),
      );
    if (!(x instanceof RecordValue && y instanceof RecordValue)) return samePrimitive(x, y);
    const names = Object.keys(y.fields);
    return and(
      ...Object.keys(x.fields).map(
        (name, index) => name === names[index] && haveSameText(x.fields[name], y.fields[name]),
      ),
    );
  });
