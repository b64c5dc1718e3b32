/**
 * # Values as tuples of terms
 *
 * A value of a type is determined by its *leaves*: the scalars in its fields, a boolean for each choice of a union, and a
 * token for each collection. So values can be the arguments and results of uninterpreted functions.
 *
 * A *token* is an integer that codes the contents of a collection, with their order. Identical collections have the same
 * code, and the same few functions decode all of them. The solver is not told that the code is unique, so it can prove
 * two collections identical only if they come from the same token, or from the same computation.
 */
import { DEFAULTS } from '../smt/model.ts';
import {
  and,
  apply,
  type Bool,
  cached,
  type Expression,
  eq,
  forall,
  freeIn,
  type Int,
  implies,
  isBelow,
  ite,
  le,
  lt,
  not,
  or,
  type Sort,
  sortOf,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { mayRepeat } from './approximation.ts';
import { context, mode, reject } from './context.ts';
import { iterate } from './control.ts';
import {
  elementAt,
  hasKey,
  hasLength,
  type Items,
  isBounded,
  isFixed,
  lengthOf,
  relate,
  samePrimitive,
  valueAt,
  withEntries,
} from './items.ts';
import { type MapOrder, orders } from './mapOrder.ts';
import type { CollectionType, Type } from './types.ts';
import { defined } from './unknowns.ts';
import {
  alternativesOf,
  Collection,
  derived,
  type Item,
  isExpression,
  isPrimitive,
  itemOf,
  kindOf,
  NO_VALUE,
  origins,
  RecordValue,
  type Single,
  select,
  type Value,
} from './values.ts';
import { groupOf, partsOf, type TypePolicy, typeOfValue } from './valueTypes.ts';

/** Supplies the leaves of a value, by their paths. In a path, `.` marks a field, `?` a union's tag, and `#` a token. */
interface Leaves {
  scalar(path: string, sort: Sort, isNatural?: boolean): Expression;
  /** Whether the value at `path` is of this part of its union. */
  isOf(path: string, part: Type): Bool;
}

const nameOf = (part: Type): string => String(groupOf(part));

/** Other names are quoted, so that `{ 'a.b': 0, a: { b: 1 } }` has two paths. */
const pathOf = (path: string, field: string): string =>
  `${path}.${/^\w+$/.test(field) ? field : JSON.stringify(field)}`;

const leavesFrom = (leaf: Leaves['scalar']): Leaves => ({
  scalar: leaf,
  isOf: (path, part) => leaf(`${path}?${nameOf(part)}`, 'boolean') as Bool,
});

function decode(type: Type, leaves: Leaves, path: string): Value {
  switch (type.kind) {
    case 'constant':
      return type.value;
    case 'integer':
    case 'natural':
      return leaves.scalar(path, 'number', type.kind === 'natural');
    case 'boolean':
    case 'bigint':
    case 'string':
      return leaves.scalar(path, type.kind);
    case 'record':
      return new RecordValue(
        Object.fromEntries(
          type.fields.map(([name, field]) => [name, decode(field, leaves, pathOf(path, name))]),
        ),
      );
    case 'union': {
      const cases = partsOf(type).map((part, index, parts) =>
        itemOf(decode(part, leaves, path), index === parts.length - 1 || leaves.isOf(path, part)),
      );
      return select(cases, NO_VALUE);
    }
    default:
      return collectionOf(type as CollectionType, leaves.scalar(`${path}#`, 'number') as Int);
  }
}

/** The value of a type that has these leaves. `leaf` is called once for each of them, in the order of `leavesOf`. */
export function valueFrom(type: Type, leaf: Leaves['scalar']): Value {
  const known = new Map<string, Expression>();
  const once: Leaves['scalar'] = (path, sort, isNatural = false) =>
    cached(known, `${path} ${sort}${isNatural ? '+' : ''}`, () => leaf(path, sort, isNatural));
  return decode(type, leavesFrom(once), '');
}

/** Any value of a type. It may differ for each element of the enclosing loops. */
export const havoc = (type: Type, name: string, variables = context.region.variables): Value =>
  valueFrom(type, (path, sort, isNatural = false) =>
    apply({ name: name + path, sort, isNatural }, variables),
  );

const unknowns = new Map<string, Unknown>();

/** One unknown for each name. Its axiom is about all its arguments. */
function shared(name: string, sort: Sort, axiomOf?: (unknown: Unknown) => Bool): Unknown {
  return cached(unknowns, `${name} ${sort}`, () => {
    const axioms: Bool[] = [];
    const unknown = { name, sort, axioms };
    if (axiomOf) axioms.push(axiomOf(unknown));
    return unknown;
  });
}

/** Forgets all terms. */
export function clearEncoding(): void {
  unknowns.clear();
}

const everyToken = (holds: (token: Term) => Bool): Bool => {
  const token = variable('number');
  return forall([token], holds(token));
};

const naturalAt = (name: string, token: Int): Term =>
  apply(
    shared(name, 'number', (natural) => everyToken((each) => le(0, apply(natural, [each])))),
    [token],
  );

const lengthAt = (token: Int): Term => naturalAt('length', token);

/** The number of keys of one sort. On a path that is not taken, the token may be that of a collection with other keys. */
const keysAt = (token: Int, sort: Sort): Term => naturalAt(`keys.${sort}`, token);

const hasAt = (token: Int, key: Expression): Term =>
  apply(shared(`has.${sortOf(key)}`, 'boolean'), [token, key]);

/** The leaves of the element at an index or key. They do not depend on its type. */
function elementLeaves(token: Int, key: Expression, isKeyed: boolean): Leaves {
  const scalar: Leaves['scalar'] = (path, sort) =>
    apply(shared(`${isKeyed ? `get.${sortOf(key)}` : 'at'}${path}`, sort), [token, key]);
  const isOf: Leaves['isOf'] = (path, part) => {
    const kind = scalar(`${path}?`, 'string');
    return part.kind === 'constant' && typeof part.value === 'string'
      ? and(eq(kind, 'string'), eq(scalar(path, 'string'), part.value))
      : eq(kind, nameOf(part));
  };
  return { scalar, isOf };
}

/** A key's *age* is the number of keys inserted after it. So ages are distinct, and below the size of the Map. */
function ageAxiom(age: Unknown, sort: Sort): Bool {
  const token = variable('number');
  const a = variable(sort);
  const b = variable(sort);
  const ageOf = (key: Term): Term => apply(age, [token, key]);
  return and(
    forall([token, a], implies(hasAt(token, a), isBelow(ageOf(a), keysAt(token, sort)))),
    forall(
      [token, a, b],
      implies(and(hasAt(token, a), hasAt(token, b), eq(ageOf(a), ageOf(b))), eq(a, b)),
    ),
  );
}

/** The order of a Map, if all its keys have one sort. */
function orderAt(token: Int, items: Items): MapOrder | undefined {
  const keys = items.flatMap(({ key }) => alternativesOf(key));
  const sort = KEY_SORTS.find((each) =>
    keys.every(({ value }) => isExpression(value) && sortOf(value) === each),
  );
  if (sort === undefined) return undefined;
  return {
    size: keys.length === 0 ? 0 : keysAt(token, sort),
    ageOf: (key) =>
      apply(
        shared(`age.${sortOf(key)}`, 'number', (age) => ageAxiom(age, sortOf(key))),
        [token, key],
      ),
  };
}

export const orderOf = (map: Collection): MapOrder =>
  orders.get(map.items)
  ?? orderAt(tokenOf(map), map.items)
  ?? reject('the order of a Map with keys of several types', 'Use one type of key.');

const KEY_SORTS = ['number', 'bigint', 'string'] as const;

function entriesOf({ kind, key: keyType, element }: CollectionType, token: Int): Items {
  const groups = partsOf(keyType as Type).map((part) =>
    part.kind === 'constant' && typeof part.value === 'string' ? 'string' : groupOf(part),
  );
  return [...new Set(groups)].map((group) => {
    const sort =
      KEY_SORTS.find((each) => each === group)
      ?? reject('a key of this type', 'Use only numbers, bigints or strings as keys.');
    const key = variable(sort);
    const value = kind === 'set' ? key : decode(element, elementLeaves(token, key, true), '');
    return { variables: [key], key, guard: hasAt(token, key), value };
  });
}

function elementsOf(type: Type, token: Int): Items {
  const at = (index: Int, element: Type): Value =>
    decode(element, elementLeaves(token, index, false), '');
  if (type.kind === 'tuple') return type.parts.map((part, index) => itemOf(at(index, part)));
  const { element, upTo } = type as CollectionType;
  const count = lengthAt(token);
  if (partsOf(element).length === 0) return [];
  if (upTo !== undefined)
    return Array.from({ length: upTo }, (_, index) => itemOf(at(index, element), lt(index, count)));
  const index = variable('number');
  return [{ variables: [index], guard: isBelow(index, count), count, value: at(index, element) }];
}

function collectionOf(type: Type, token: Int): Collection {
  const { kind, key } = (type.kind === 'tuple' ? { kind: 'array' } : type) as CollectionType;
  const items = key ? entriesOf(type as CollectionType, token) : elementsOf(type, token);
  const order = kind === 'map' && orderAt(token, items);
  if (order) orders.set(items, order);
  return new Collection(
    kind,
    derived(items, () => token),
  );
}

/** States that the element at `path` is this value. It can be satisfied even if the guards of a union overlap. */
function describe(value: Value, leaves: Leaves, path: string): Bool {
  let isFirst: Bool = true;
  return and(
    ...alternativesOf(value).map(({ guard, value: single }) => {
      const applies = and(isFirst, guard);
      isFirst = and(isFirst, not(guard));
      const isOfKind = eq(leaves.scalar(`${path}?`, 'string'), String(kindOf(single)));
      return implies(applies, and(isOfKind, describeSingle(single, leaves, path)));
    }),
  );
}

function describeSingle(value: Single, leaves: Leaves, path: string): Bool {
  if (value instanceof Collection) {
    // The token of the enclosing collection would miss later changes.
    value.owner = undefined;
    return eq(leaves.scalar(`${path}#`, 'number'), tokenOf(value));
  }
  if (value instanceof RecordValue)
    return and(
      ...Object.entries(value.fields).map(([name, field]) =>
        describe(field, leaves, pathOf(path, name)),
      ),
    );
  return !isExpression(value) || eq(leaves.scalar(path, sortOf(value)), value);
}

const hasOrder = (items: Items): boolean => hasLength(items) && items.every(({ order }) => !order);

/** States what the functions of this token return. Nothing is said of an array in an unknown order. */
function describeContents({ kind, items, isKeyed }: Collection, token: Int): Bool {
  if (isKeyed) {
    return and(
      ...KEY_SORTS.map((sort) => {
        const key = variable(sort);
        const isKey = hasKey(items, key);
        const hasValue =
          kind === 'set'
          || describe(valueAt(items, key, NO_VALUE), elementLeaves(token, key, true), '');
        return forall([key], and(eq(hasAt(token, key), isKey), implies(isKey, hasValue)));
      }),
    );
  }
  if (!hasOrder(items)) return true;
  const length = lengthOf(items);
  const hasElementAt = (index: Int): Bool =>
    implies(
      isBelow(index, length),
      describe(elementAt(items, index, NO_VALUE), elementLeaves(token, index, false), ''),
    );
  const index = variable('number');
  return and(
    or(lt(length, 0), eq(lengthAt(token), length)),
    ...(isBounded(items)
      ? items.map((_, each) => hasElementAt(each))
      : [forall([index], hasElementAt(index))]),
  );
}

/** `createdIn` has the variables of the quantifiers within which the collection was created. */
function newToken(collection: Collection, createdIn: readonly Term[]): Int {
  const { kind, items, isKeyed } = collection;
  // With a placeholder as the token, this formula depends only on the collection.
  const contents = describeContents(collection, apply(shared('token', 'number')));
  const axiomOf = (token: Term): Bool => describeContents(collection, token);
  // If the formula leaves the order open, it may describe different collections, so the token must be fresh.
  if (items.length > 0 && (isKeyed || !hasOrder(items)))
    return defined('contents', 'number', axiomOf, [
      ...new Set([...createdIn, ...freeIn(contents)]),
    ]);
  // The formula determines the contents with their order, so the same formula gets the same token.
  const variables = freeIn(contents);
  const { id } = forall(variables, contents) as Term;
  const axiom = (unknown: Unknown): Bool => forall(variables, axiomOf(apply(unknown, variables)));
  return apply(shared(`${kind}${id}`, 'number', axiom), variables);
}

export function tokenOf(collection: Collection): Int {
  const { kind, items } = collection;
  const origin = origins.get(items) ?? [];
  const token =
    typeof origin === 'function'
      ? origin((source) => tokenOf(new Collection(kind, source)))
      : newToken(collection, origin);
  // Caches the token.
  derived(items, () => token);
  return token;
}

/** The token of `new Map(entries)`. */
const mapToken = (entries: Int): Term => apply(shared('mapOf', 'number'), [entries]);

/** The elements of `[...iterable]`, with their token. */
export function spreadOf(iterable: Value): Items {
  const items = iterate(iterable);
  if (!mode.isApproximate || !(iterable instanceof Collection) || iterable.kind === 'set')
    return items;
  const source = new Collection(iterable.kind, iterable.items);
  if (source.kind !== 'map') return derived(items, () => tokenOf(source));
  const isInverse = (entries: Unknown): Bool =>
    everyToken((map) => eq(mapToken(apply(entries, [map])), map));
  return derived(items, () => apply(shared('entriesOf', 'number', isInverse), [tokenOf(source)]));
}

/** Covers everything, and bounds no array. */
const EXACT_TYPES: TypePolicy = { covers: () => true, boundOf: () => undefined };

/** The items of `new Map(iterable)`, with their token. If its keys are computed, only their type is known. */
export function mapOfEntries(iterable: Value, entries: readonly Item[]): Items {
  const list =
    iterable instanceof Collection
    && iterable.kind === 'array'
    && new Collection('array', iterable.items);
  // The last entry of a key wins, and facts have no known order.
  const hasKnownWinners = entries.length === 1 || !entries.some(mayRepeat);
  if (
    hasKnownWinners
    && entries.every(({ variables, key }) => variables.every((each) => each === key))
  ) {
    const items = withEntries('map', [], entries);
    return list && items.length > 0 ? derived(items, () => mapToken(tokenOf(list))) : items;
  }
  const type = typeOfValue(new Collection('map', entries), EXACT_TYPES);
  return (list ? collectionOf(type, mapToken(tokenOf(list))) : (havoc(type, 'map') as Collection))
    .items;
}

/** The leaves of a value, which are the same for identical values, and whether it has the type. */
export function leavesOf(
  value: Value,
  type: Type,
): { readonly leaves: readonly Expression[]; readonly hasType: Bool } {
  const found = new Map<string, Expression>();
  const put = (path: string, leaf: Expression, when: Bool): void => {
    const key = `${path} ${sortOf(leaf)}`;
    found.set(key, ite(when, leaf, found.get(key) ?? DEFAULTS[sortOf(leaf)]));
  };
  const encode = (part: Value, partType: Type, path: string, when: Bool): Bool =>
    or(
      ...partsOf(partType).map((each) => {
        const match =
          each.kind === 'constant'
            ? { guard: samePrimitive(part, each.value), value: undefined }
            : alternativesOf(part).find(
                (alternative) => kindOf(alternative.value) === groupOf(each),
              );
        if (match === undefined) return false;
        const { guard, value: single } = match;
        const applies = and(when, guard);
        put(`${path}?${nameOf(each)}`, true, applies);
        if (single instanceof Collection) put(`${path}#`, tokenOf(single), applies);
        else if (isExpression(single)) put(path, single, applies);
        if (!(single instanceof RecordValue && each.kind === 'record')) return guard;
        return and(
          guard,
          ...each.fields.map(([name, field]) =>
            encode(single.fields[name], field, pathOf(path, name), applies),
          ),
        );
      }),
    );
  const hasType = encode(value, type, '', true);
  const leaves: Expression[] = [];
  valueFrom(type, (path, sort) => {
    leaves.push(found.get(`${path} ${sort}`) ?? DEFAULTS[sort]);
    return DEFAULTS[sort];
  });
  return { leaves, hasType };
}

/** Structural equality, with collections compared by `same`. */
export const structurallyEqual = (
  a: Value,
  b: Value,
  same: (x: Collection, y: Collection) => Bool,
): Bool =>
  relate(a, b, (x, y) => {
    if (kindOf(x) !== kindOf(y)) return false;
    if (x instanceof Collection) return x === y || same(x, y as Collection);
    if (x instanceof RecordValue)
      return and(
        ...Object.entries(x.fields).map(([name, field]) =>
          structurallyEqual(field, (y as RecordValue).fields[name], same),
        ),
      );
    return isPrimitive(x) ? samePrimitive(x, y) : reject('comparing functions', 'Compare data.');
  });

/** `identical` of refinement/framework/proof/facts.ts. */
export const areIdentical = (a: Value, b: Value): Bool =>
  structurallyEqual(a, b, (x, y) =>
    isFixed(x.items) && isFixed(y.items) && !x.isKeyed
      ? x.items.length === y.items.length
        && and(...x.items.map(({ value }, index) => areIdentical(value, y.items[index]?.value)))
      : eq(tokenOf(x), tokenOf(y)),
  );
