/** # Formulas for the functions of refinement/sht/vocabulary.ts */
import { everyHost, everyKey, isKey, KEYS, ofType } from '../../../refinement/sht/vocabulary.ts';
import {
  and,
  apply,
  type Bool,
  type Expression,
  eq,
  forall,
  le,
  not,
  type Sort,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { asBool, call, split, unexpected } from '../symbolic/control.ts';
import { hooks } from '../symbolic/hooks.ts';
import { callMethod, getProperty } from '../symbolic/members.ts';
import { strictEquals } from '../symbolic/operators.ts';
import { Collection, FunctionValue, isBigInteger, merge, type Value } from '../symbolic/values.ts';

/** Whether `holds` is true for all values of a sort that are in a domain. */
function forAll(sort: Sort, isInDomain: (value: Term) => Bool, holds: Value): Value {
  const value = variable(sort);
  const domain = new Collection('array', [{ variables: [value], guard: isInDomain(value), value }]);
  // The domain may be infinite, so `holds` must not get it as an array.
  return callMethod(domain, 'every', new FunctionValue((each) => call(holds, each), 1));
}

function newKeyPredicate(): Unknown {
  const axioms: Bool[] = [];
  const predicate: Unknown = { name: 'isKey', sort: 'boolean', isTrigger: true, axioms };
  const key = variable('bigint');
  const isInRange = and(le(KEYS.low, key), not(le(KEYS.high, key)));
  axioms.push(forall([key], eq(apply(predicate, [key]), isInRange)));
  return predicate;
}

/** Terms last for one proof, so each has its own predicate. */
const keyPredicates = new WeakMap<object, Unknown>();

/** `isKey` as a predicate. It is the trigger of `everyKey`, which thus applies to each value that is known to be a key. */
function keyFormula(key: Expression): Bool {
  const proof = hooks.current as object;
  const predicate = keyPredicates.get(proof) ?? newKeyPredicate();
  keyPredicates.set(proof, predicate);
  return apply(predicate, [key]);
}

/** `ofType`, for each kind of content by itself. */
const narrow = (content: Value, type: Value): Value =>
  split(content, (single) =>
    single === undefined
      ? undefined
      : merge(strictEquals(getProperty(single, 'type'), type), single, undefined),
  );

const isHost = (h: Value, name: Term): Bool =>
  asBool(callMethod(getProperty(h, 'hosts'), 'includes', name));

export const shtFormulas = new Map<unknown, (...args: Value[]) => Value>([
  [everyKey, (_, holds) => forAll('bigint', keyFormula, holds)],
  [
    isKey,
    (key) =>
      split(key, (each) => (isBigInteger(each) ? keyFormula(each) : unexpected(each, 'a bigint'))),
  ],
  [ofType, narrow],
  [everyHost, (h, holds) => forAll('string', (name) => isHost(h, name), holds)],
]);
