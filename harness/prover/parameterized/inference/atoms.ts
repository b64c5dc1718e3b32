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

/** A field of a host's state or of a packet. */
export interface Read {
  /** An index among the scope's packets and then its hosts. The first host of the system has none. */
  readonly owner: number | undefined;
  readonly field: string;
}

/** An expression, and what it may be compared with. */
export interface Operand {
  readonly text: string;
  /** A word is one of a few constants. */
  readonly sort: 'boolean' | 'number' | 'name' | 'word' | 'collection';
  /** The source of the constants that it is compared with. */
  readonly constants: readonly string[];
  readonly type: Type;
  readonly reads: readonly Read[];
  /** True for the index of a host. */
  readonly isIndex?: boolean;
  /** Whether collections are searched for it. */
  readonly isKey?: boolean;
  readonly isOptional?: boolean;
}

export interface Atom {
  /** The fact and its negation. */
  readonly texts: readonly [string, string];
  /** Equal for comparisons of the same two expressions. A clause needs only one of those. */
  readonly subject: string;
  readonly reads: readonly Read[];
  /** Of the fact and of its negation. Clauses with less weight are tried first. */
  readonly weights: readonly [number, number];
}

/** What the facts of a search may say. */
export interface Vocabulary {
  /** The source of the number of hosts that have some roles. */
  totalOf(roles: readonly number[]): string;
  /** Whether a number may be the index of a host. */
  mayBeIndex(number: Operand): boolean;
  /** The source of words that no fact names. */
  readonly unnamed: ReadonlySet<string>;
  /** Whether a fact may say that a number is another plus 1. */
  readonly hasSuccessors: boolean;
}

/** An order is more often inductive than an inequality, and a strict one says more. Equal names only say whom a clause is about. */
export const WEIGHTS = {
  plain: [1, 1],
  names: [0.45, 0.45],
  word: [1.02, 1.02],
  order: [1, 1.05],
  equality: [1, 1.15],
  constant: [1.1, 1.1],
  /** It is hard to show that a step keeps a fact about a size. */
  size: [1.5, 1.5],
  unusual: [1.3, 1.3],
} as const;

const MAX_WORDS = 8;
const MAX_COUNTED_WORDS = 2;

export const quote = (value: unknown): string =>
  typeof value === 'string'
    ? `'${JSON.stringify(value).slice(1, -1).replaceAll("'", "\\'")}'`
    : String(value);

export function access(text: string, name: string, isOptional: boolean): string {
  if (/^[A-Za-z_$][\w$]*$/.test(name)) return `${text}${isOptional ? '?.' : '.'}${name}`;
  return `${text}${isOptional ? '?.' : ''}[${/^\d+$/.test(name) ? name : quote(name)}]`;
}

const isAbsent = (type: Type): boolean =>
  type.kind === 'constant' && (type.value ?? undefined) === undefined;

/** The scalars and collections in a value. With `mayLack`, the expression may also be `undefined`. */
export function operandsOf(
  text: string,
  type: Type,
  reads: readonly Read[] = [],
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
    reads,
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
        operandsOf(access(text, `${index}`, isOptional), part, reads, isOptional),
      );
    default:
      return 'element' in first && !isOptional
        ? [{ ...operand, sort: 'collection', type: first }]
        : presence;
  }
}

/** The operands in the fields of a record that has one of these types. */
function fieldsOf(
  { text, reads, isOptional = false }: Omit<Operand, 'sort'>,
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
      reads,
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
    const { text, type, reads } = collection;
    if (!('element' in type) || type.kind === 'set') return [];
    const at = (key: Operand, lookup: string) =>
      operandsOf(lookup, type.element, [...reads, ...key.reads], true).filter(
        ({ sort }) => sort !== 'collection',
      );
    if (type.isDistinct || type.distinctBy?.length) return [];
    if (type.key === undefined)
      return [
        ...operandsOf(`${text}.length`, { kind: 'natural' }, reads),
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

type Weights = Atom['weights'];
type Side = Pick<Operand, 'text' | 'reads'>;

export const truth = (text: string, reads: readonly Read[]): Atom => ({
  texts: [text, `!${text}`],
  subject: text,
  reads,
  weights: WEIGHTS.plain,
});

export function comparison(
  a: Side,
  operator: '===' | '<' | '>',
  b: Side | string,
  weights: Weights,
): Atom {
  const { text, reads } = typeof b === 'string' ? { text: b, reads: [] } : b;
  const opposite = { '===': '!==', '<': '>=', '>': '<=' }[operator];
  return {
    texts: [`${a.text} ${operator} ${text}`, `${a.text} ${opposite} ${text}`],
    subject: `${a.text} ${text}`,
    reads: [...a.reads, ...reads],
    weights,
  };
}

export const orderOf = (a: Side, b: Side | string, weights?: Weights): readonly Atom[] => [
  comparison(a, '<', b, weights ?? WEIGHTS.order),
  comparison(a, '>', b, weights ?? WEIGHTS.order),
  comparison(a, '===', b, weights ?? WEIGHTS.equality),
];

function ofCollection(
  collection: Operand,
  operands: readonly Operand[],
  { totalOf, unnamed }: Vocabulary,
): readonly Atom[] {
  const { text, type, reads } = collection;
  const [field] = ('element' in type && type.distinctBy) || [];
  const member = memberOf(collection, field);
  const hasSize = type.kind === 'set' || type.kind === 'map';
  const size = { text: `${text}.size`, reads };
  const isEmpty = hasSize ? [comparison(size, '===', '0', WEIGHTS.unusual)] : [];
  if (member === undefined || !('element' in type) || type.kind === 'log') return isEmpty;
  const isDictionary = type.kind === 'dictionary';
  const method = type.kind === 'array' ? 'includes' : 'has';
  const has = (key: string): string => {
    if (field !== undefined)
      return `${text}.some((each) => ${access('each', field, false)} === ${key})`;
    return isDictionary ? `Object.hasOwn(${text}, ${key})` : `${text}.${method}(${key})`;
  };
  const words = member.sort === 'word' ? member.constants.filter((each) => !unnamed.has(each)) : [];
  const wanted = [
    ...operands.filter(
      (each) => each.sort !== 'collection' && !each.isOptional && areComparable(member, each),
    ),
    ...words.map((each) => ({ text: each, reads: [] })),
  ];
  const memberships = wanted.map((each) => truth(has(each.text), [...reads, ...each.reads]));
  if (!isNameType(member.type)) return [...memberships, ...isEmpty];
  const total = totalOf(member.type.roles);
  return [
    ...memberships,
    // A quorum often explains another field. So these count as relevant even if a goal does not read the collection.
    ...sizesOf(text, type).flatMap((count) => [
      comparison({ text: `2 * ${count}`, reads: [] }, '>', total, WEIGHTS.size),
      comparison({ text: count, reads: [] }, '===', total, WEIGHTS.size),
      comparison({ text: count, reads: [] }, '===', `${total} - 1`, WEIGHTS.size),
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

function ofPair(a: Operand, b: Operand, vocabulary: Vocabulary): readonly Atom[] {
  if (b.sort === 'collection' || !areComparable(a, b)) return [];
  if (a.sort !== 'number') {
    const areNames = isNameType(a.type) && isNameType(b.type);
    return [comparison(a, '===', b, areNames ? WEIGHTS.names : WEIGHTS.plain)];
  }
  const mayBeIndex = (each: Operand): boolean => each.isIndex || vocabulary.mayBeIndex(each);
  if (a.isIndex || b.isIndex) return mayBeIndex(a) && mayBeIndex(b) ? orderOf(a, b) : [];
  const follows = (x: Operand, y: Operand): readonly Atom[] => {
    const successor = { ...y, text: `${y.text} + 1` };
    return (['===', '>'] as const).map((each) => comparison(x, each, successor, WEIGHTS.unusual));
  };
  return [
    ...orderOf(a, b),
    ...(vocabulary.hasSuccessors ? [...follows(a, b), ...follows(b, a)] : []),
  ];
}

export function atomsOf(operands: readonly Operand[], vocabulary: Vocabulary): readonly Atom[] {
  return operands.flatMap((a, index) => {
    if (a.sort === 'collection') return ofCollection(a, operands, vocabulary);
    const named = a.constants.filter((each) => !vocabulary.unnamed.has(each));
    // Of two words, one is the negation of the other.
    const hasTwo = a.sort === 'word' && a.constants.length === 2;
    const weights = a.sort === 'number' ? WEIGHTS.constant : WEIGHTS.word;
    return [
      ...(a.sort === 'boolean' ? [truth(a.text, a.reads)] : []),
      ...(hasTwo ? named.slice(-1) : named).map((each) => comparison(a, '===', each, weights)),
      ...(a.constants.includes('-1') && !a.isOptional ? [comparison(a, '<', '0', weights)] : []),
      ...operands.slice(index + 1).flatMap((b) => ofPair(a, b, vocabulary)),
    ];
  });
}
