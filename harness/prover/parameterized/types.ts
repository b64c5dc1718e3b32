/**
 * # The types of a system with any number of hosts
 *
 * As for a fixed number, they are guessed from random behaviours and then proved. The names that a field had become the
 * roles whose hosts it may name.
 */

import type { SystemTypes } from '../proof/samples.ts';
import { and, type Bool, implies, or } from '../smt/terms.ts';
import { usesJson } from '../symbolic/captures.ts';
import type { StringType } from '../symbolic/hooks.ts';
import { all, elementAt, hasLength, samePrimitive } from '../symbolic/items.ts';
import { constant, formatType, hasType, inferType, type Type, union } from '../symbolic/types.ts';
import {
  alternativesOf,
  Collection,
  isString,
  keyOfName,
  kindOf,
  NO_VALUE,
  RecordValue,
  type Value,
} from '../symbolic/values.ts';
import { groupOf, joinTypes, partsOf, typeOfValue } from '../symbolic/valueTypes.ts';
import { isNameOf, type Role } from './hosts.ts';
import type { Run } from './samples.ts';

/** The name of a host of these roles, or one of the words. */
export type NameType = Required<StringType>;

const nameType = (roles: Iterable<number>, words: readonly string[]): NameType => ({
  kind: 'string',
  roles: [...roles],
  words,
});

export const isNameType = (type: Type): type is NameType => 'roles' in type;

const wordOf = (type: Type): readonly string[] =>
  type.kind === 'constant' && typeof type.value === 'string' ? [type.value] : [];

const hasNameIn = (type: Type, field: string): boolean =>
  type.kind === 'record' && type.fields.some(([name, part]) => name === field && isNameType(part));

/** Rebuilds a type from its leaves up. */
function mapType(type: Type, transform: (part: Type) => Type): Type {
  const visit = (part: Type): Type => mapType(part, transform);
  if ('parts' in type) return transform({ ...type, parts: type.parts.map(visit) });
  if ('fields' in type)
    return transform({ ...type, fields: type.fields.map(([name, part]) => [name, visit(part)]) });
  if (!('element' in type)) return transform(type);
  return transform({
    ...type,
    element: visit(type.element),
    ...(type.key && { key: visit(type.key) }),
  });
}

/** Records become dictionaries if a key is a name, or if their keys are integers that vary. */
function withDictionaries(root: Type, isName: (text: string) => boolean): Type {
  const isInteger = ([name]: readonly [string, Type]): boolean => keyOfName(name) !== name;
  const asDictionary = (part: Type): Type => {
    if (part.kind !== 'record') return part;
    const keys = part.fields.map(([name]): Type => {
      const key = keyOfName(name);
      if (typeof key === 'string') return constant(key);
      return { kind: key < 0 ? 'integer' : 'natural' };
    });
    const element = joinTypes(part.fields.map(([, field]) => field));
    return { kind: 'dictionary', key: joinTypes(keys), element };
  };
  const isNumbered = (part: Type): boolean =>
    part.kind === 'record' && part.fields.every(isInteger);
  return mapType(root, (type) => {
    if (type.kind === 'record')
      return type.fields.some(([name]) => isName(name)) ? asDictionary(type) : type;
    if (type.kind !== 'union') return type;
    const { parts } = type;
    const isDictionary =
      parts.some(({ kind }) => kind === 'dictionary') || parts.filter(isNumbered).length > 1;
    return isDictionary ? joinTypes(parts.map(asDictionary)) : type;
  });
}

/** Replaces the names of hosts by their roles. */
function withRoles(root: Type, roleOf: ReadonlyMap<string, number>): Type {
  const withNames = (type: Type): Type => {
    const parts = partsOf(type);
    const strings = parts.flatMap(wordOf);
    // A string that is built from a name may be any.
    if (
      strings.some((text) => !roleOf.has(text) && roleOf.keys().some((name) => text.includes(name)))
    )
      return joinTypes([{ kind: 'string' }, type]);
    const roles = new Set(strings.flatMap((text) => roleOf.get(text) ?? []));
    if (roles.size === 0) return type;
    const known = parts.find(isNameType);
    const words = strings.filter((text) => !roleOf.has(text));
    const names = nameType(roles.union(new Set(known?.roles)), words);
    return union([names, ...parts.filter((part) => wordOf(part).length === 0)]);
  };
  const withNamesInside = (type: Type): Type =>
    mapType(type, (part) => {
      if ('fields' in part)
        return { ...part, fields: part.fields.map(([name, field]) => [name, withNames(field)]) };
      if (part.kind === 'tuple') return { ...part, parts: part.parts.map(withNames) };
      if (!('element' in part)) return part;
      const element = withNames(part.element);
      return {
        ...part,
        element,
        isDistinct: part.isDistinct === true && isNameType(element),
        distinctBy: part.distinctBy?.filter((name) => hasNameIn(element, name)).slice(0, 1),
        ...(part.key && { key: withNames(part.key) }),
      };
    });
  return withNames(withNamesInside(root));
}

/** `hosts` has a type for each role. */
export function guessTypes(runs: readonly Run[]): SystemTypes {
  const roleOf = new Map(
    runs.flatMap(({ subject, roles }) =>
      subject.hosts.map((name, host) => [name, roles[host] as number]),
    ),
  );
  const { code, messages, forgeable } = (runs[0] as Run).subject;
  const orderedFrom = usesJson(code) ? 0 : Number.POSITIVE_INFINITY;
  const infer = (values: readonly unknown[], path: string, depth: number): Type => {
    const type = inferType(values, [], path, orderedFrom + depth, []);
    return withRoles(
      withDictionaries(type, (text) => roleOf.has(text)),
      roleOf,
    );
  };
  const sampled = runs.map(({ roles, states }) => ({ roles, states }));
  const states = sampled.flatMap((run) => run.states);
  const statesOfRole = (role: number) =>
    sampled.flatMap((run) =>
      run.states.flatMap(({ hosts }) => hosts.filter((_, host) => run.roles[host] === role)),
    );
  const packets = Map.groupBy(
    new Set(states.flatMap((state) => state.packets)),
    ({ msg }) => msg.type,
  );
  return {
    forgeable,
    hosts: [...new Set(roleOf.values())].map((role) => infer(statesOfRole(role), 'state', 1)),
    ghost: infer(
      states.map(({ ghost }) => ghost),
      'ghost',
      0,
    ),
    view: infer(
      states.map(({ view }) => view),
      'spec.view',
      Number.POSITIVE_INFINITY,
    ),
    packets: new Map(
      Object.keys(messages).flatMap((type) => {
        const sent = packets.get(type);
        return sent ? [[type, infer(sent, type, 2)]] : [];
      }),
    ),
  };
}

/** The type for one number of hosts, with their names as constants. */
export const withConstantNames = (type: Type, { subject, roles }: Run): Type =>
  mapType(type, (part) => {
    if ('element' in part) return { ...part, distinctBy: [] };
    if (!isNameType(part)) return part;
    const names = subject.hosts.filter((_, host) => part.roles.includes(roles[host] as number));
    return union([...names, ...part.words].map(constant));
  });

/** That the strings of a value are names wherever its type has them. An `arbitrary` value has any strings there. */
export function hasNames(value: Value, type: Type, roles: readonly Role[]): Bool {
  const holds = (single: Value, part: Type): Bool => {
    if (isNameType(part))
      return (
        !isString(single)
        || or(
          isNameOf(
            single,
            roles.filter(({ index }) => part.roles.includes(index)),
          ),
          ...part.words.map((word) => samePrimitive(single, word)),
        )
      );
    if ('fields' in part && single instanceof RecordValue && kindOf(single) === groupOf(part))
      return and(
        ...part.fields.map(([name, field]) => hasNames(single.fields[name], field, roles)),
      );
    if (!(single instanceof Collection) || single.kind !== groupOf(part)) return true;
    if (part.kind === 'tuple' && hasLength(single.items))
      return and(
        ...part.parts.map((each, index) =>
          hasNames(elementAt(single.items, index, NO_VALUE), each, roles),
        ),
      );
    if (!('element' in part)) return true;
    return all(single.items, (item) =>
      and(
        !part.key || hasNames(item.key, part.key, roles),
        hasNames(item.value, part.element, roles),
      ),
    );
  };
  return and(
    ...alternativesOf(value).map(({ guard, value: single }) =>
      implies(guard, and(...partsOf(type).map((part) => holds(single, part)))),
    ),
  );
}

export const isTyped = (value: Value, type: Type, roles: readonly Role[]): Bool =>
  and(hasType(value, type), hasNames(value, type, roles));

/** A wider type that covers more of a value. Numbers stay natural and strings stay names for as long as that adds something. */
export function widened(type: Type, value: Value, roles: readonly Role[]): Type {
  const own = typeOfValue(value, { covers: () => true, boundOf: () => undefined });
  const anyName = (part: Type): NameType =>
    nameType(
      roles.map(({ index }) => index),
      isNameType(part) ? part.words : [],
    );
  const withRepeats = mapType(type, (part) =>
    'element' in part ? { ...part, isDistinct: false, distinctBy: [] } : part,
  );
  const hopeful = mapType(own, (part) => {
    if (part.kind === 'integer') return { kind: 'natural' };
    return part.kind === 'string' ? anyName(part) : part;
  });
  const attempts = [
    joinTypes([mapType(type, (part) => (isNameType(part) ? anyName(part) : part)), hopeful]),
    joinTypes([type, own]),
    withRepeats,
    joinTypes([mapType(type, (part) => (isNameType(part) ? { kind: 'string' } : part)), own]),
  ];
  return attempts.find((each) => showType(each, roles) !== showType(type, roles)) ?? type;
}

export const showType = (type: Type, roles: readonly Role[]): string =>
  formatType(
    mapType(type, (part) => {
      if (!isNameType(part)) return part;
      const names = part.roles.toSorted().map((role) => roles[role]?.name ?? 'host');
      const words = part.words.map((word) => JSON.stringify(word));
      return { kind: [...names, ...words].join(' | ') } as Type;
    }),
  );
