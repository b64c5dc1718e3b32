/** # The formulas that the prover uses instead of the code of refinement/framework/proof/facts.ts */
import {
  added,
  ageOf,
  countKeys,
  foldPrefix,
  has,
  identical,
  isMajority,
  keeps,
  pigeonhole,
  withFacts,
} from '../../../refinement/framework/proof/facts.ts';
import {
  add,
  and,
  type Bool,
  cached,
  eq,
  type Int,
  implies,
  ite,
  le,
  lt,
  not,
  or,
  subtract,
} from '../smt/terms.ts';
import { mayRepeat } from '../symbolic/approximation.ts';
import { assume, execute, inProof, inRegion, reject } from '../symbolic/context.ts';
import {
  asBool,
  call,
  iterate,
  mapItems,
  split,
  under,
  unexpected,
  withInteger,
} from '../symbolic/control.ts';
import { areIdentical, havoc, orderOf, structurallyEqual, tokenOf } from '../symbolic/encoding.ts';
import {
  all,
  elementAt,
  hasKey,
  hasLength,
  type Items,
  isPrefix,
  lengthOf,
} from '../symbolic/items.ts';
import { isTruthy, sizeOf } from '../symbolic/operators.ts';
import {
  alternativesOf,
  Collection,
  type FunctionValue,
  HAS_MORE_FIELDS,
  isExpression,
  NO_VALUE,
  RecordValue,
  UNLISTED,
  type Value,
} from '../symbolic/values.ts';
import { unlessFailed } from './checks.ts';
import type { Contracts } from './contracts.ts';
import { factsBesides, hasFact } from './factSets.ts';
import type { InferredTypes } from './inferredTypes.ts';
import { hasMajority } from './majorities.ts';

type Formula = FunctionValue['call'];
type Formulas = ReadonlyMap<unknown, Formula>;

const KINDS = { array: 'an array', map: 'a Map', set: 'a Set' };

const withKind = (
  kind: keyof typeof KINDS,
  value: Value,
  run: (collection: Collection) => Value,
): Value =>
  split(value, (single) =>
    single instanceof Collection && single.kind === kind
      ? run(single)
      : unexpected(single, KINDS[kind]),
  );

const withArray = (value: Value, run: (array: Collection) => Value): Value =>
  withKind('array', value, run);

const ofArrays =
  (run: (a: Items, b: Items) => Value): Formula =>
  (first, second) =>
    withArray(first, (a) => withArray(second, (b) => run(a.items, b.items)));

/** `foldPrefix` is an unknown function. Outside of quantifiers, fold(n) = step(fold(n - 1), list[n - 1]) is assumed. */
function foldFormula(types: InferredTypes, contracts: Contracts): Formula {
  const names = new Map<Value, string>();
  const fold = (list: Collection, count: Int, initial: Value, step: Value): Value => {
    // In the constructor, the variables that `step` captures can still change, so it is not one fixed function.
    if (contracts.isInConstructor)
      reject('`foldPrefix` in the constructor or the initial history', 'Use `reduce`.');
    const name = cached(names, step, () => contracts.reserve(`fold${names.size + 1}`));
    contracts.noteAssumed(name);
    const args = (length: Int): Value => new RecordValue({ initial, length, list: tokenOf(list) });
    // Infers the types of the state (`returns`) and the elements (`folds`). If they grow, `step` is checked again.
    const { version } = types;
    types.observe(`${name} returns`, initial);
    mapItems(list.items, ({ value }) => void types.observe(`${name} folds`, value));
    const any = (slot: string): Value => havoc(types.typeOf(`${name} ${slot}`), name);
    const stepOf = (state: Value, element: Value): Value =>
      inProof(() => call(step, state, element));
    if (version !== types.version)
      contracts.checkFold(name, () => stepOf(any('returns'), any('folds')));
    types.observe(`${name} takes`, args(count));
    const { value: result, isClosed } = types.applyFunction(name, args(count));
    if (!isClosed) return result; // The arguments depend on a quantified variable.
    const previous = subtract(count, 1);
    const { result: next, failures } = execute(() =>
      stepOf(
        types.applyFunction(name, args(previous)).value,
        elementAt(list.items, previous, NO_VALUE),
      ),
    );
    const isInRange = and(lt(0, count), le(count, lengthOf(list.items)));
    assume(implies(le(count, 0), areIdentical(result, initial)));
    assume(implies(isInRange, unlessFailed(failures, areIdentical(result, next))));
    return result;
  };
  return (list, count, initial, step) =>
    withArray(list, (array) =>
      hasLength(array.items)
        ? withInteger(count, (length) => fold(array, length, initial, step))
        : reject('`foldPrefix` of a list in an unknown order', 'Fold a list of the state.'),
    );
}

const ageFormula: Formula = (map, key) =>
  split(map, (single) =>
    single instanceof Collection && single.kind === 'map' && isExpression(key)
      ? ite(hasKey(single.items, key), orderOf(single).ageOf(key), -1)
      : unexpected(single, 'a Map and a key'),
  );

function assumePigeonhole(map: Collection, set: Collection, list: Collection): boolean {
  const isCovered = all(map.items, ({ key }) =>
    or(hasKey(set.items, key), hasFact(list.items, key)),
  );
  const capacity = add(sizeOf(set) as Int, sizeOf(list) as Int);
  assume(implies(isCovered, le(orderOf(map).size, capacity)));
  return true;
}

const pigeonholeFormula: Formula = (first, second, third) =>
  withKind('map', first, (map) =>
    withKind('set', second, (set) => withArray(third, (list) => assumePigeonhole(map, set, list))),
  );

/** Adds the recorded facts that are new. Sets of facts need not be searched, because they may repeat elements anyway. */
function union(old: Items, recorded: Items): Items {
  const factSets = old.filter((item) => !hasLength([item]) && mayRepeat(item));
  return recorded.reduce((facts: Items, item) => {
    const others = facts.filter((each) => !factSets.includes(each));
    return facts.concat(factsBesides([item], others));
  }, old);
}

const hasUnlistedFields = (value: Value): boolean =>
  alternativesOf(value).some(({ value: single }) =>
    single instanceof Collection
      ? single.items.some((item) => hasUnlistedFields(item.value))
      : single instanceof RecordValue
        && (HAS_MORE_FIELDS in single.fields
          || Object.values(single.fields).some(hasUnlistedFields)),
  );

/** A comparison reads all fields, so it refuses a record that stands for a part of an object. */
const comparing =
  (formula: Formula): Formula =>
  (a, b) =>
    [a, b].some(hasUnlistedFields) ? unexpected(UNLISTED, 'data') : formula(a, b);

const isEmpty = (items: Items): Bool => all(items, () => false);

const COMPARISONS: Formulas = new Map<unknown, Formula>([
  [identical, areIdentical],
  [has, (facts, fact) => withArray(facts, ({ items }) => hasFact(items, fact))],
  [
    withFacts,
    (facts, recorded) =>
      withArray(recorded, ({ items }) =>
        items.length === 0
          ? facts
          : withArray(facts, ({ items: old }) => new Collection('array', union(old, items))),
      ),
  ],
  [added, ofArrays((before, after) => new Collection('array', factsBesides(after, before)))],
  [keeps, ofArrays((before, after) => isEmpty(factsBesides(before, after)))],
]);

function majorityFormula(voters: Collection, holds: Value): Bool {
  // Records a failure if a voter may not be an integer.
  mapItems(voters.items, ({ value }) => withInteger(value, (voter) => voter));
  const maySend = false;
  return hasMajority(tokenOf(voters), (voter) =>
    // Failures and assumptions concern only the voters.
    inRegion([voter], maySend, () =>
      asBool(under(hasFact(voters.items, voter), () => isTruthy(call(holds, voter)))),
    ),
  );
}

export const unboundedFormulas = (types: InferredTypes, contracts: Contracts): Formulas =>
  new Map<unknown, Formula>([
    ...Array.from(COMPARISONS, ([real, formula]) => [real, comparing(formula)] as const),
    [isMajority, (voters, holds) => withArray(voters, (list) => majorityFormula(list, holds))],
    [foldPrefix, foldFormula(types, contracts)],
    [ageOf, ageFormula],
    [countKeys, (map) => withKind('map', map, (single) => orderOf(single).size)],
    [pigeonhole, pigeonholeFormula],
  ]);

const haveSameContents = (a: Value, b: Value): Bool =>
  structurallyEqual(a, b, (x, y) => {
    const left = iterate(x);
    const right = iterate(y);
    return and(eq(lengthOf(left), lengthOf(right)), isPrefix(left, right, haveSameContents));
  });

const hasExactly = (facts: Items, fact: Value): Bool =>
  not(all(facts, ({ value }) => not(haveSameContents(value, fact))));

const missingIn = (facts: Items, others: Items): Items =>
  facts
    .filter((item) => !others.includes(item))
    .map((item) => ({ ...item, guard: and(item.guard, not(hasExactly(others, item.value))) }));

/** For the small collections of a counterexample. The other functions are interpreted there. */
export const BOUNDED_FORMULAS: Formulas = new Map<unknown, Formula>([
  [identical, haveSameContents],
  [added, ofArrays((before, after) => new Collection('array', missingIn(after, before)))],
  [keeps, ofArrays((before, after) => isEmpty(missingIn(before, after)))],
  [withFacts, ofArrays((facts, recorded) => new Collection('array', [...facts, ...recorded]))],
]);
