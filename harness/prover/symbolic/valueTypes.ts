/** # The types of symbolic values, and their least upper bounds */
import { and, areSame, type Bool, casesOf, exists, sortOf } from '../smt/terms.ts';
import { reject } from './context.ts';
import { isFixed } from './items.ts';
import { type CollectionType, constant, type Type, union } from './types.ts';
import {
  alternativesOf,
  Collection,
  FunctionValue,
  isExpression,
  Opaque,
  RecordValue,
  type Single,
  Union,
  type Value,
} from './values.ts';

/** A part of a value. */
export interface Position {
  /** Such as `state.executor.decided`. */
  readonly path: string;
  /** The condition that this part exists somewhere, and satisfies a formula about it. */
  occurs(holds: Bool): Bool;
}

export interface TypePolicy {
  /** Whether the type covers this alternative of a union. If not, the policy must have it proved impossible. */
  covers(value: Single, position: Position): boolean;
  /** A bound on the length of an array. If that is not obvious, the policy must have it proved. */
  boundOf(array: Collection, position: Position): number | undefined;
}

export const NEVER: Type = union([]);

export const partsOf = (type: Type): readonly Type[] =>
  type.kind === 'union' ? type.parts.flatMap(partsOf) : [type];

export function typeOfValue(value: Value, policy: TypePolicy, path = ''): Type {
  return typeAt(value, policy, { path, occurs: (holds) => holds });
}

function typeAt(value: Value, policy: TypePolicy, { path, occurs }: Position): Type {
  return joinTypes(
    alternativesOf(value).map(({ guard, value: single }) => {
      const position = { path, occurs: (holds: Bool) => occurs(and(guard, holds)) };
      const isCovered = !(value instanceof Union) || policy.covers(single, position);
      return isCovered ? typeOfSingle(single, policy, position) : NEVER;
    }),
  );
}

function typeOfSingle(value: Single, policy: TypePolicy, position: Position): Type {
  if (value instanceof FunctionValue) reject('a function as data', 'Store data in its place.');
  if (value instanceof Opaque && value.hasTerms) reject(value.what, value.hint);
  if (value instanceof Collection) return typeOfCollection(value, policy, position);
  if (value instanceof RecordValue) {
    const fields = Object.entries(value.fields).map(
      ([name, field]) =>
        [name, typeAt(field, policy, { ...position, path: `${position.path}.${name}` })] as const,
    );
    return fields.some(([, type]) => partsOf(type).length === 0)
      ? NEVER
      : { kind: 'record', fields };
  }
  if (!isExpression(value)) return constant(value);
  const sort = sortOf(value);
  const strings = sort === 'string' && casesOf(value);
  return strings ? union(strings.map(constant)) : { kind: sort === 'number' ? 'integer' : sort };
}

function typeOfCollection(collection: Collection, policy: TypePolicy, position: Position): Type {
  // What has this type is a copy, which would miss later changes.
  collection.owner = undefined;
  const { kind, items, isKeyed } = collection;
  const typesOf = (part: 'key' | 'value'): readonly Type[] =>
    items.map((item) =>
      typeAt(item[part], policy, {
        path: `${position.path}${part === 'key' ? '.keys()' : '[]'}`,
        occurs: (holds) => position.occurs(exists(item.variables, and(item.guard, holds))),
      }),
    );
  const elements = typesOf('value');
  if (isKeyed) return { kind, key: joinTypes(typesOf('key')), element: joinTypes(elements) };
  const upTo = kind === 'array' ? policy.boundOf(collection, position) : undefined;
  const isRecord = (type: Type): boolean => partsOf(type).every((part) => part.kind === 'record');
  // A pair such as `[key, record]` keeps one type for each position. Other arrays have one for all elements.
  const isPair =
    kind === 'array' && isFixed(items) && items.length === 2 && !isRecord(elements[0] as Type);
  return isPair && isRecord(elements[1] as Type) && partsOf(elements[1] as Type).length > 0
    ? { kind: 'tuple', parts: elements }
    : { kind, element: joinTypes(elements), upTo };
}

/** Types of one group are joined into one, as the values are merged. */
export function groupOf(type: Type): unknown {
  if (type.kind === 'constant')
    return typeof type.value === 'string' ? `"${type.value}` : type.value;
  if (type.kind === 'record') return JSON.stringify(type.fields.map(([name]) => name).sort());
  if (type.kind === 'integer' || type.kind === 'natural') return 'number';
  return type.kind === 'tuple' ? 'array' : type.kind;
}

/** The least type that covers all. It is the first one itself if that covers the others. */
export function joinTypes(types: readonly Type[]): Type {
  const groups = new Map<unknown, Type>();
  for (const type of types.flatMap(partsOf)) {
    const other = groups.get(groupOf(type));
    groups.set(groupOf(type), other ? joinInGroup(other, type) : type);
  }
  const isSubsumed = (type: Type): boolean =>
    groups.has('string') && type.kind === 'constant' && typeof type.value === 'string';
  const parts = [...groups.values()].filter((type) => !isSubsumed(type));
  const [first = NEVER] = types;
  return areSame(parts, partsOf(first)) ? first : union(parts);
}

const asArray = (type: Type): CollectionType =>
  type.kind === 'tuple'
    ? { kind: 'array', element: joinTypes(type.parts), upTo: type.parts.length }
    : (type as CollectionType);

function joinInGroup(a: Type, b: Type): Type {
  if (a === b) return a;
  if (a.kind === 'record' && b.kind === 'record') {
    const others = new Map(b.fields);
    const fields = a.fields.map(
      ([name, type]) => [name, joinTypes([type, others.get(name) as Type])] as const,
    );
    return fields.every(([, type], index) => type === a.fields[index]?.[1]) ? a : { ...a, fields };
  }
  if (a.kind === 'tuple' && b.kind === 'tuple' && a.parts.length === b.parts.length) {
    const parts = a.parts.map((part, index) => joinTypes([part, b.parts[index] as Type]));
    return areSame(parts, a.parts) ? a : { ...a, parts };
  }
  if (a.kind !== 'tuple' && !('element' in a))
    return b.kind === 'integer' && a.kind === 'natural' ? b : a;
  const x = asArray(a);
  const y = asArray(b);
  const element = joinTypes([x.element, y.element]);
  const key = x.key && y.key && joinTypes([x.key, y.key]);
  const upTo = x.upTo === undefined || y.upTo === undefined ? undefined : Math.max(x.upTo, y.upTo);
  return areSame([element, key, upTo], [x.element, x.key, x.upTo])
    ? x
    : { kind: x.kind, element, upTo, ...(key && { key }) };
}
