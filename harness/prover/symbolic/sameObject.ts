/** # `===` on two objects, in a layered proof: it is false if their contents differ, and otherwise unknown */
import { and, type Bool, eq, forall, implies, isBelow, variable } from '../smt/terms.ts';
import { all, elementAt, hasKey, hasLength, type Items, lengthOf } from './items.ts';
import { defined } from './unknowns.ts';
import { Collection, isInteger, NO_VALUE, RecordValue, type Value } from './values.ts';

const isSubset = (a: Items, b: Items): Bool => all(a, ({ key }) => hasKey(b, key));

function collectionsAgree({ kind, items: a }: Collection, { items: b }: Collection): Bool {
  if (a === b || kind === 'map') return true;
  if (kind === 'set') return and(isSubset(a, b), isSubset(b, a));
  if (!hasLength(a) || !hasLength(b)) return true;
  const haveSameLength = eq(lengthOf(a), lengthOf(b));
  if (![...a, ...b].every(({ value }) => isInteger(value))) return haveSameLength;
  const index = variable('number');
  const agreeAt = agree(elementAt(a, index, NO_VALUE), elementAt(b, index, NO_VALUE));
  return and(haveSameLength, forall([index], implies(isBelow(index, lengthOf(a)), agreeAt)));
}

/** False only if the values differ. It compares integers, Sets, arrays of integers, and the lengths of other arrays. */
function agree(a: Value, b: Value): Bool {
  if (a === b) return true;
  if (isInteger(a) && isInteger(b)) return eq(a, b);
  if (a instanceof RecordValue && b instanceof RecordValue)
    return and(...Object.entries(a.fields).map(([name, field]) => agree(field, b.fields[name])));
  const areAlike = a instanceof Collection && b instanceof Collection && a.kind === b.kind;
  return !areAlike || collectionsAgree(a, b);
}

export const isSameObject = (a: Value, b: Value): Bool =>
  defined('isSameObject', 'boolean', (isSame) => implies(isSame, agree(a, b)));
