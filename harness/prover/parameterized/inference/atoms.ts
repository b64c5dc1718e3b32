/** # The facts of which candidate invariants consist, as source text */

import {
  type CollectionType,
  enumerate,
  formatType,
  type Type,
  union,
} from '../../symbolic/types.ts';
import { partsOf } from '../../symbolic/valueTypes.ts';
import { isNameType } from '../types.ts';

/** An expression, and what it may be compared with. */
export interface Operand {
  readonly text: string;
  /** A word is one of a few constants. */
  readonly sort: 'boolean' | 'number' | 'name' | 'word' | 'collection';
  /** The source of the constants that it is compared with. */
  readonly constants: readonly string[];
  readonly type: Type;
  /** The names of the fields that it reads. */
  readonly fields: readonly string[];
  /** Whether collections are searched for it. */
  readonly isKey?: boolean;
  readonly isOptional?: boolean;
}

export interface Atom {
  /** The fact and its negation. */
  readonly texts: readonly [string, string];
  readonly fields: readonly string[];
  /** Clauses with less weight are tried first. */
  readonly weight: number;
}

const MAX_WORDS = 8;
const MAX_COUNTED_WORDS = 2;

export const quote = (value: unknown): string =>
  typeof value === 'string'
    ? `'${JSON.stringify(value).slice(1, -1).replaceAll("'", "\\'")}'`
    : String(value);

function access(text: string, name: string, isOptional: boolean): string {
  if (/^[A-Za-z_$][\w$]*$/.test(name)) return `${text}${isOptional ? '?.' : '.'}${name}`;
  return `${text}${isOptional ? '?.' : ''}[${/^\d+$/.test(name) ? name : quote(name)}]`;
}

const isAbsent = (type: Type): boolean =>
  type.kind === 'constant' && (type.value ?? undefined) === undefined;

/** The scalars and collections in a value. With `mayLack`, the expression may also be `undefined`. */
export function operandsOf(
  text: string,
  type: Type,
  fields: readonly string[] = [],
  mayLack = false,
): readonly Operand[] {
  const parts = partsOf(type);
  const present = parts.filter((part) => !isAbsent(part));
  const isOptional = mayLack || present.length < parts.length;
  const constants = [
    ...parts.flatMap((part) => (part.kind === 'constant' ? quote(part.value) : [])),
    ...(mayLack ? ['undefined'] : []),
  ];
  const operand = {
    text,
    type,
    fields,
    isOptional,
    constants: [...new Set(constants)].slice(0, MAX_WORDS),
  };
  const open = present.filter(({ kind }) => kind !== 'constant');
  const [first] = open;
  if (first === undefined)
    return operand.constants.length > 1 ? [{ ...operand, sort: 'word' }] : [];
  const presence: readonly Operand[] =
    present.length < parts.length ? [{ ...operand, sort: 'word' }] : [];
  if (open.every((part) => part.kind === 'record'))
    return [...presence, ...fieldsOf(operand, open)];
  if (open.length > 1) return presence;
  switch (first.kind) {
    case 'boolean':
      return [
        isOptional
          ? { ...operand, sort: 'word', constants: ['true', 'false', ...operand.constants] }
          : { ...operand, sort: 'boolean' },
      ];
    case 'natural':
    case 'integer': {
      if (constants.length > 0 && !isOptional) return [];
      const special = isOptional || first.kind === 'integer' ? ['-1', '0'] : ['0'];
      return [
        {
          ...operand,
          text: isOptional ? `(${text} ?? -1)` : text,
          sort: 'number',
          constants: special,
        },
      ];
    }
    case 'string': {
      const words = isNameType(first) ? first.words.map(quote) : [];
      return [
        { ...operand, sort: 'name', type: first, constants: [...words, ...operand.constants] },
      ];
    }
    case 'tuple':
      return first.parts.flatMap((part, index) =>
        operandsOf(access(text, `${index}`, isOptional), part, fields, isOptional),
      );
    default:
      return 'element' in first && !isOptional
        ? [{ ...operand, sort: 'collection', type: first }]
        : presence;
  }
}

/** The operands in the fields of a record that has one of these types. */
function fieldsOf(
  { text, fields, isOptional = false }: Omit<Operand, 'sort'>,
  records: readonly Extract<Type, { kind: 'record' }>[],
): readonly Operand[] {
  const byName = Map.groupBy(
    records.flatMap((record) => record.fields),
    ([name]) => name,
  );
  return [...byName].flatMap(([name, variants]) => {
    const parts = variants.flatMap(([, type]) => partsOf(type));
    const distinct = new Map(parts.map((part) => [formatType(part), part]));
    const mayLack = isOptional || variants.length < records.length;
    return operandsOf(
      access(text, name, isOptional),
      union([...distinct.values()]),
      [...fields, name],
      mayLack,
    );
  });
}

const isText = ({ sort, constants }: Operand): boolean =>
  sort === 'name' || (sort === 'word' && constants.some((each) => each.startsWith("'")));

/** Whether two operands may be equal, and not merely both be absent. */
function areComparable(a: Operand, b: Operand): boolean {
  const isOpen = ({ sort, type }: Operand): boolean => sort === 'name' && !isNameType(type);
  if (a.sort === 'number' || b.sort === 'number') return a.sort === b.sort;
  if (isNameType(a.type) && isNameType(b.type))
    return !new Set(a.type.roles).isDisjointFrom(new Set(b.type.roles));
  if (isOpen(a) || isOpen(b)) return isText(a) && isText(b);
  const valuesOf = ({ sort, constants }: Operand) =>
    sort === 'boolean' ? ['true', 'false'] : constants;
  if (a.sort === 'boolean' && b.sort === 'boolean') return false;
  return valuesOf(a).some(
    (each) => each !== 'undefined' && each !== 'null' && valuesOf(b).includes(each),
  );
}

/** The keys of a Set or Map, or the elements of an array, or one field of those. */
function memberOf({ type }: Operand, field?: string): Operand | undefined {
  if (!('element' in type)) return undefined;
  const text = field === undefined ? '' : access('', field, false);
  const members = operandsOf('', type.key ?? type.element);
  return members.find((each) => each.text === text);
}

/** The values that Maps and arrays have at the keys, and the lengths of arrays. */
export function lookupsOf(operands: readonly Operand[]): readonly Operand[] {
  const keys = operands.filter(({ isKey, isOptional }) => isKey && !isOptional);
  return operands.flatMap((collection) => {
    const { text, type, fields } = collection;
    if (!('element' in type) || type.kind === 'set') return [];
    const at = (key: Operand, lookup: string) =>
      operandsOf(lookup, type.element, [...fields, ...key.fields], true).filter(
        ({ sort }) => sort !== 'collection',
      );
    if (type.isDistinct || type.distinctBy?.length) return [];
    if (type.key === undefined)
      return [
        ...operandsOf(`${text}.length`, { kind: 'natural' }, fields),
        ...keys
          .filter(({ sort }) => sort === 'number')
          .flatMap((key) =>
            at(key, type.kind === 'log' ? `${text}.at(${key.text})` : `${text}[${key.text}]`),
          ),
      ];
    const member = memberOf(collection);
    return keys
      .filter((key) => member && areComparable(member, key))
      .flatMap((key) =>
        at(key, type.kind === 'map' ? `${text}.get(${key.text})` : `${text}[${key.text}]`),
      );
  });
}

/** The source of the entries of a dictionary with integer keys. */
export const numberedEntries = (text: string): string =>
  `Object.entries(${text}).map(([key, value]) => [Number(key), value])`;

export const truth = (text: string, fields: readonly string[], weight = 1): Atom => ({
  texts: [text, `!${text}`],
  fields,
  weight,
});

export function comparison(
  a: Pick<Operand, 'text' | 'fields'>,
  operator: '===' | '<' | '>',
  b: Pick<Operand, 'text' | 'fields'> | string,
  weight = 1,
): Atom {
  const { text, fields } = typeof b === 'string' ? { text: b, fields: [] } : b;
  const opposite = { '===': '!==', '<': '>=', '>': '<=' }[operator];
  return {
    texts: [`${a.text} ${operator} ${text}`, `${a.text} ${opposite} ${text}`],
    fields: [...a.fields, ...fields],
    weight,
  };
}

/** `totalOf` returns the source of the number of hosts that have some roles. */
function ofCollection(
  collection: Operand,
  operands: readonly Operand[],
  totalOf: (roles: readonly number[]) => string,
): readonly Atom[] {
  const { text, type, fields } = collection;
  const [field] = ('element' in type && type.distinctBy) || [];
  const member = memberOf(collection, field);
  if (member === undefined || !('element' in type) || type.kind === 'log') return [];
  const isDictionary = type.kind === 'dictionary';
  const method = type.kind === 'array' ? 'includes' : 'has';
  const has = (key: string): string => {
    if (field !== undefined)
      return `${text}.some((each) => ${access('each', field, false)} === ${key})`;
    return isDictionary ? `Object.hasOwn(${text}, ${key})` : `${text}.${method}(${key})`;
  };
  const wanted = [
    ...operands.filter(
      (each) => each.sort !== 'collection' && !each.isOptional && areComparable(member, each),
    ),
    ...(member.sort === 'word' ? member.constants.map((each) => ({ text: each, fields: [] })) : []),
  ];
  const memberships = wanted.map((each) => truth(has(each.text), [...fields, ...each.fields]));
  if (!isNameType(member.type)) return memberships;
  const total = totalOf(member.type.roles);
  return [
    ...memberships,
    ...sizesOf(text, type).flatMap((size) => [
      comparison({ text: `2 * ${size}`, fields }, '>', total, 1.2),
      comparison({ text: size, fields }, '===', total, 1.4),
      comparison({ text: size, fields }, '===', `${total} - 1`, 1.5),
    ]),
  ];
}

/** The number of hosts in a collection, and of those that it maps to each word. */
function sizesOf(
  text: string,
  { kind, element, isDistinct, distinctBy }: CollectionType,
): readonly string[] {
  if (kind === 'array')
    return [isDistinct || distinctBy?.length ? `${text}.length` : `new Set(${text}).size`];
  if (kind === 'set') return [`${text}.size`];
  const values = kind === 'map' ? `[...${text}.values()]` : `Object.values(${text})`;
  const words = element.kind === 'constant' ? [] : (enumerate(element) ?? []).filter(Boolean);
  return [
    kind === 'map' ? `${text}.size` : `Object.keys(${text}).length`,
    ...words
      .slice(0, MAX_COUNTED_WORDS)
      .map((word) => `${values}.filter((each) => each === ${quote(word)}).length`),
  ];
}

export function atomsOf(
  operands: readonly Operand[],
  totalOf: (roles: readonly number[]) => string,
): readonly Atom[] {
  return operands.flatMap((a, index) => {
    if (a.sort === 'collection') return ofCollection(a, operands, totalOf);
    const others = operands
      .slice(index + 1)
      .filter((b) => b.sort !== 'collection' && areComparable(a, b));
    const ofPair = (b: Operand): readonly Atom[] => {
      // Fields of one name are likely to be of one kind.
      const weight = a.fields.at(-1) === b.fields.at(-1) || a.sort !== 'number' ? 0.9 : 1.1;
      const equality = comparison(a, '===', b, weight);
      return a.sort === 'number'
        ? [comparison(a, '<', b, weight + 0.15), comparison(a, '>', b, weight + 0.15), equality]
        : [equality];
    };
    // Of two words, one is the negation of the other.
    const constants =
      a.sort === 'word' && a.constants.length === 2 ? a.constants.slice(1) : a.constants;
    return [
      ...(a.sort === 'boolean' ? [truth(a.text, a.fields)] : []),
      ...constants.map((each) => comparison(a, '===', each, a.sort === 'number' ? 1.1 : 1.02)),
      ...(a.constants.includes('-1') && !a.isOptional ? [comparison(a, '<', '0')] : []),
      ...others.flatMap(ofPair),
    ];
  });
}
