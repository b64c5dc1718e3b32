/**
 * # The vocabulary of proofs
 *
 * Helpers for the conditions of a proof (`layeredProof.ts`). A *fact* is a record of something that has happened, such
 * as a vote; arrays of facts are used as sets. Conditions quantify only over arrays and other finite collections, so
 * Node can evaluate them. The prover translates the code of `implies`, `ifDefined` and `ifType`. For each of the other
 * functions it has a built-in formula, which must agree with the code here.
 */

/** premise ⇒ conclusion. Pass a function if the conclusion is costly, or is defined only where the premise holds. */
export const implies = (premise: boolean, conclusion: boolean | (() => boolean)): boolean =>
  !premise || (typeof conclusion === 'function' ? conclusion() : conclusion);

/** The value is defined ⇒ it has the property. Unlike `implies`, this narrows its type. */
export const ifDefined = <T>(value: T | undefined, holds: (value: T) => boolean): boolean =>
  value === undefined || holds(value);

/** The message or event is of this type ⇒ it has the property. */
export const ifType = <T extends { readonly type: string }, Type extends T['type']>(
  value: T,
  type: Type,
  holds: (value: T & { readonly type: Type }) => boolean,
): boolean => value.type !== type || holds(value as T & { readonly type: Type });

/** Classifies an object for `identical`. Any iterable with a `get` method, such as an `OrderedMap`, is a map. */
function kindOf(value: object): string {
  if (Array.isArray(value)) return 'array';
  if (!(Symbol.iterator in value)) return 'record';
  if (value instanceof Set) return 'set';
  return 'get' in value ? 'map' : 'log';
}

/** Structural equality that also compares the order of Maps and Sets. No pure function distinguishes identical values. */
export function identical<T>(a: T, b: T): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (kindOf(a) !== kindOf(b)) return false;
  if (Symbol.iterator in a && Symbol.iterator in b) {
    const others = Array.isArray(b) ? b : [...(b as Iterable<unknown>)];
    let index = 0;
    for (const element of a as Iterable<unknown>) {
      if (index >= others.length || !identical(element, others[index++])) return false;
    }
    return index === others.length;
  }
  for (const name in a) if (!(name in b) || !identical(a[name], b[name as keyof T])) return false;
  return Object.keys(a).length === Object.keys(b).length;
}

export const has = <Fact>(facts: readonly Fact[], fact: Fact): boolean =>
  facts.some((each) => identical(each, fact));

/** The facts after a step that records some. */
export function withFacts<Fact>(
  facts: readonly Fact[],
  recorded: readonly Fact[],
): readonly Fact[] {
  const fresh: Fact[] = [];
  for (const fact of recorded) if (!has(facts, fact) && !has(fresh, fact)) fresh.push(fact);
  return fresh.length === 0 ? facts : [...facts, ...fresh];
}

/** The facts that a step has recorded for the first time. */
export const added = <Fact>(before: readonly Fact[], after: readonly Fact[]): readonly Fact[] =>
  before === after
    ? []
    : after.filter((fact, index) => before[index] !== fact && !has(before, fact));

/** Whether a step has kept all facts. */
export const keeps = <Fact>(before: readonly Fact[], after: readonly Fact[]): boolean =>
  before === after || before.every((fact, index) => after[index] === fact || has(after, fact));

/** Whether more than half of the voters have a property. */
export const isMajority = (voters: readonly number[], holds: (voter: number) => boolean): boolean =>
  2 * voters.filter((voter) => holds(voter)).length > voters.length;

/** How many keys of a Map were inserted after this one, or -1 if it is absent. */
export const ageOf = <Key>(map: ReadonlyMap<Key, unknown>, key: Key): number =>
  [...map.keys()].reverse().indexOf(key);

/** The size of a Map. Its formula states only that `ageOf` is lower for all keys, so it is cheaper than `size`. */
export const countKeys = (map: ReadonlyMap<unknown, unknown>): number => map.size;

/**
 * The pigeonhole principle: if each key of `map` is in `set` or `list`, the map is no larger than both together. It is
 * always true. The solver cannot count, so a condition calls this to supply that fact for its collections.
 */
export const pigeonhole = <Key>(
  map: ReadonlyMap<Key, unknown>,
  set: ReadonlySet<Key>,
  list: readonly Key[],
): boolean =>
  [...map.keys()].some((key) => !set.has(key) && !list.includes(key))
  || map.size <= set.size + list.length;

/** The state after the first `count` elements of a list. Passing the same function `step` yields the same formula. */
export const foldPrefix = <State, Element>(
  list: readonly Element[],
  count: number,
  initial: State,
  step: (state: State, element: Element) => State,
): State =>
  list.reduce((state, element, index) => (index < count ? step(state, element) : state), initial);
