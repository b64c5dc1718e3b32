/** # Atoms: the simplest facts about values of known types, as source text that is both JavaScript and TypeScript */
import type { Type } from '../symbolic/types.ts';

/** An expression. Cheaper ones are preferred, because they are easier to read and less often true by accident. */
export interface Operand {
  readonly text: string;
  readonly types: readonly Type[];
  readonly cost: number;
  /** The last field that it reads. Operands of the same field are likely to be related. */
  readonly field?: string;
}

export interface Literal {
  readonly text: string;
  readonly cost: number;
  readonly operands: readonly Operand[];
}

/** The negation of a fact, and the fact. */
export type Atom = readonly [Literal, Literal];

const COST = {
  literal: 10,
  lookup: 1,
  offset: 2,
  unrelated: 3,
  size: 2,
  modulo: 18,
  distinct: 10,
  majority: 6,
};
/** Each comparison with its negation. Weaker ones cost more. */
const COMPARISONS = {
  '===': [
    ['!==', 2],
    ['===', 0],
  ],
  '<=': [
    ['>', 1],
    ['<=', 1],
  ],
  '>=': [
    ['<', 1],
    ['>=', 1],
  ],
} as const;
const MAX_OPERANDS = 120;
const MAX_ATOMS = 640;
/** The variable for the index of an element. */
export const POSITION = 'position';
const UNDEFINED: Type = { kind: 'constant', value: undefined };

export const quote = (value: unknown): string =>
  typeof value === 'string'
    ? `'${JSON.stringify(value).slice(1, -1).replaceAll("'", "\\'")}'`
    : String(value);

export const member = (text: string, name: string, dot = '.'): string =>
  /^[a-z_$][\w$]*$/i.test(name)
    ? text + dot + name
    : `${text}${dot === '.' ? '' : dot}[${quote(name)}]`;

export const alternatives = (types: readonly Type[]): readonly Type[] =>
  types.flatMap((type) => (type.kind === 'union' ? alternatives(type.parts) : type));

export const fieldTypes = (types: readonly Type[], name: string): readonly Type[] =>
  alternatives(
    types.flatMap((type) =>
      type.kind === 'record'
        ? type.fields.flatMap(([key, field]) => (key === name ? field : []))
        : [],
    ),
  );

export const keysOf = (types: readonly Type[]): readonly Type[] =>
  alternatives(types.flatMap((type) => ('key' in type && type.key) || []));

export const elementsOf = (types: readonly Type[]): readonly Type[] =>
  alternatives(
    types.flatMap((type) => ('element' in type ? type.element : 'parts' in type ? type.parts : [])),
  );

function commonFields(types: readonly Type[]): readonly string[] {
  const records = types.flatMap((type) =>
    type.kind === 'record' ? [type.fields.map(([name]) => name)] : [],
  );
  return (records[0] ?? []).filter((name) => records.every((each) => each.includes(name)));
}

const constantsOf = (types: readonly Type[]): readonly unknown[] => [
  ...new Set(types.flatMap((type) => (type.kind === 'constant' ? [type.value] : []))),
];
const isNullish = (type: Type): boolean =>
  type.kind === 'constant' && (type.value ?? null) === null;
const isOptional = ({ types }: Operand): boolean => types.some(isNullish);

/** The kind that all values have, apart from `undefined` and `null`. */
export function kindOf(types: readonly Type[]): string | undefined {
  const synonyms: Record<string, string> = { integer: 'number', natural: 'number', tuple: 'array' };
  const [kind, other] = new Set(
    types
      .filter((type) => !isNullish(type))
      .map((type) =>
        type.kind === 'constant' ? typeof type.value : (synonyms[type.kind] ?? type.kind),
      ),
  );
  return other === undefined ? kind : undefined;
}

export const isNumber = (operand: Operand): boolean =>
  kindOf(operand.types) === 'number' && !isOptional(operand);

export class Grammar {
  /** No atom has the name of a host as a constant. */
  readonly #names: ReadonlySet<unknown>;

  constructor(names: readonly string[]) {
    this.#names = new Set(names);
  }

  /** An operand, its fields, and its entries at the `keys`. */
  partsOf(operand: Operand, keys: readonly Operand[] = []): readonly Operand[] {
    const { text, types, cost } = operand;
    const [dot, missing] = isOptional(operand) ? ['?.', [UNDEFINED]] : ['.', []];
    const part = (
      change: Pick<Operand, 'text' | 'types'> & Partial<Operand>,
      further: readonly Operand[] = [],
    ) => this.partsOf({ ...operand, ...change, types: [...change.types, ...missing] }, further);
    const lookups = (
      keyTypes: readonly Type[],
      format: (key: string) => string,
      result: readonly Type[],
    ) =>
      keys
        .filter((key) => !isOptional(key) && this.#isKey(key.types, keyTypes))
        .flatMap((key) =>
          part(
            { text: format(key.text), types: result, cost: cost + key.cost + COST.lookup },
            keys.filter(({ types: other }) => kindOf(other) !== kindOf(key.types)),
          ),
        );
    const call = (method: string) => (key: string) => `${text}${dot}${method}(${key})`;
    const keyTypes = keysOf(types);
    const elements = elementsOf(types);
    const fields = commonFields(types);
    switch (kindOf(types)) {
      case 'record':
        if (!this.#isTable(fields))
          return [
            operand,
            ...fields.flatMap((field) =>
              part(
                { text: member(text, field, dot), types: fieldTypes(types, field), field },
                keys,
              ),
            ),
          ];
        return lookups(
          fields.map((value) => ({ kind: 'constant', value })),
          (key) => `${text}${dot === '.' ? '' : dot}[${key}]`,
          [...fields.flatMap((field) => fieldTypes(types, field)), UNDEFINED],
        );
      case 'set':
        return [operand, ...lookups(keyTypes, call('has'), [{ kind: 'boolean' }])];
      case 'map':
        return [operand, ...lookups(keyTypes, call('get'), [...elements, UNDEFINED])];
      case 'array':
      case 'log':
        return [
          ...part({ text: `${text}${dot}length`, types: [{ kind: 'natural' }] }),
          ...(kindOf(types) === 'array'
            ? lookups(elements, call('includes'), [{ kind: 'boolean' }])
            : []),
          ...keys
            .filter((key) => key.text === POSITION && kindOf(types) === 'array')
            .flatMap((key) =>
              part({
                text: `${text}${dot === '.' ? '' : dot}[${key.text}]`,
                types: [...elements, UNDEFINED],
                cost: cost + COST.lookup,
              }),
            ),
        ];
      default:
        return [operand];
    }
  }

  /** The Sets, Maps and arrays among the fields of an operand, at any depth. */
  collectionsOf(operand: Operand): readonly Operand[] {
    const { text, types } = operand;
    const kind = isOptional(operand) ? undefined : kindOf(types);
    if (kind !== 'record')
      return kind === 'set' || kind === 'map' || kind === 'array' ? [operand] : [];
    const fields = commonFields(types);
    return (this.#isTable(fields) ? [] : fields).flatMap((field) =>
      this.collectionsOf({
        ...operand,
        text: member(text, field),
        types: fieldTypes(types, field),
        field,
      }),
    );
  }

  /**
   * The atoms about the parts of the `roots`, cheapest first. `groups` are the lists of hosts, by their source text.
   * `voters` has the types of the states in those lists that may have a majority.
   */
  atomsOf(
    roots: readonly Operand[],
    groups: ReadonlyMap<string, readonly string[]>,
    voters: ReadonlyMap<string, readonly Type[]> = new Map(),
  ): readonly Atom[] {
    const keys = roots.flatMap((root) => this.partsOf(root));
    const operands = roots
      .flatMap((root) => this.partsOf(root, keys))
      .sort((a, b) => a.cost - b.cost)
      .slice(0, MAX_OPERANDS);
    const majorities = [...voters].flatMap(([list, types]) =>
      this.#majorities(list, { text: 'state', types, cost: 0 }, keys),
    );
    return operands
      .flatMap((a, index) => [
        ...this.#tests(a),
        ...sizeTests(a, groups),
        ...(groups.has('hosts') ? turnTests(a) : []),
        ...operands.slice(index + 1).flatMap((b) => (isRelated(a, b) ? comparisons(a, b) : [])),
      ])
      .concat(majorities)
      .sort(([, a], [, b]) => a.cost - b.cost)
      .slice(0, MAX_ATOMS);
  }

  /** That most hosts in a list have a flag, or have or have reached the value of one of the `keys`. */
  #majorities(list: string, state: Operand, keys: readonly Operand[]): readonly Atom[] {
    const majority = (condition: string, { field, cost }: Operand, key?: Operand): Atom => {
      const text = `${list}.filter(({ state }) => ${condition}).length`;
      const count = { text, types: [], cost: cost + (key?.cost ?? 0), ...(field && { field }) };
      const [isMajority, isMinority] = compare(
        `2 * ${text}`,
        '<=',
        `${list}.length`,
        [count],
        COST.majority,
      );
      return [{ ...isMinority, cost: isMinority.cost + COST.distinct }, isMajority];
    };
    const values = keys.filter(({ types }) => ['number', 'string'].includes(kindOf(types) ?? ''));
    return this.partsOf(state, values).flatMap((part) => {
      if (kindOf(part.types) === 'boolean')
        return isOptional(part) ? [] : [majority(part.text, part)];
      return values
        .filter((key) => key.types.length > 0 && isRelated(part, key))
        .flatMap((key) => [
          majority(`${part.text} === ${key.text}`, part, key),
          ...(isNumber(part) && isNumber(key)
            ? [majority(`${part.text} >= ${key.text}`, part, key)]
            : []),
        ]);
    });
  }

  #isTable(fields: readonly string[]): boolean {
    return fields.length > 1 && fields.every((name) => this.#names.has(name));
  }

  /** TypeScript rejects a key that is wider than an enumeration. Names of hosts are just strings to it. */
  #isKey(types: readonly Type[], keyTypes: readonly Type[]): boolean {
    const known = constantsOf(keyTypes);
    const isOpen = known.length === 0 || known.some((each) => this.#names.has(each));
    return (
      mayEqual(types, keyTypes)
      && (isOpen || types.every((type) => type.kind === 'constant' && known.includes(type.value)))
    );
  }

  #tests(operand: Operand): readonly Atom[] {
    const { text, types } = operand;
    const kind = kindOf(types);
    if (kind === 'boolean' && !isOptional(operand))
      return [[literal(`!${text}`, [operand], 0), literal(text, [operand], 0)]];
    const constants = new Set([
      ...constantsOf(types).filter((each) => !this.#names.has(each)),
      ...(kind === 'boolean' ? [true, false] : kind === 'number' ? [0] : []),
      ...(types.some((type) => type.kind === 'string') && operand.field ? [''] : []),
    ]);
    const isSigned = types.some((type) => type.kind === 'integer');
    return [
      ...Array.from(constants, (each) => compare(text, '===', quote(each), [operand], -1)),
      ...(kind === 'number' && isSigned
        ? (['<=', '>='] as const).map((order) =>
            compare(numeric(operand), order, '0', [operand], -1),
          )
        : []),
    ];
  }
}

const literal = (text: string, operands: readonly Operand[], extra: number): Literal => ({
  text,
  cost: operands.reduce((sum, { cost }) => sum + cost, COST.literal + extra),
  operands,
});

function compare(
  left: string,
  operator: keyof typeof COMPARISONS,
  right: string,
  operands: readonly Operand[],
  extra: number,
): Atom {
  const [negation, fact] = COMPARISONS[operator].map(([symbol, cost]) =>
    literal(`${left} ${symbol} ${right}`, operands, extra + cost),
  );
  return [negation, fact] as Atom;
}

/** That two numbers differ says little, and often suffices only because there are few hosts. */
const preferEqual = ([negation, fact]: Atom): Atom => [
  { ...negation, cost: negation.cost + COST.distinct },
  fact,
];

const numeric = (operand: Operand): string =>
  isOptional(operand) ? `(${operand.text} ?? 0)` : operand.text;

function mayEqual(a: readonly Type[], b: readonly Type[]): boolean {
  const kind = kindOf(a);
  if (kind !== kindOf(b)) return false;
  if (kind !== 'string') return kind === 'number' || kind === 'boolean';
  return (
    [...a, ...b].some((type) => type.kind === 'string')
    || constantsOf(a).some((each) => typeof each === 'string' && constantsOf(b).includes(each))
  );
}

const isRelated = (a: Operand, b: Operand): boolean =>
  mayEqual(a.types, b.types) && !/\.(?:has|includes)\(/.test(a.text + b.text);

function comparisons(a: Operand, b: Operand): readonly Atom[] {
  const kind = kindOf(a.types);
  const extra = a.field === b.field || kind === 'string' ? 0 : COST.unrelated;
  const equality = compare(a.text, '===', b.text, [a, b], extra);
  if (kind !== 'number') return [equality];
  const x = numeric(a);
  const y = numeric(b);
  return [
    preferEqual(equality),
    compare(x, '<=', y, [a, b], extra),
    compare(x, '>=', y, [a, b], extra),
    ...(
      [
        [x, y],
        [y, x],
      ] as const
    ).flatMap(([left, right]) => [
      preferEqual(compare(left, '===', `${right} + 1`, [a, b], extra + COST.offset)),
      compare(left, '<=', `${right} + 1`, [a, b], extra + COST.offset),
    ]),
  ];
}

/** Whether a Set or Map of hosts is empty, and whether it has a majority. */
function sizeTests(
  operand: Operand,
  groups: ReadonlyMap<string, readonly string[]>,
): readonly Atom[] {
  const keys = alternatives(operand.types.map((type) => ('key' in type && type.key) || UNDEFINED));
  const group = groupOf(keys, groups);
  if (group === undefined) return [];
  return [
    compare(`${operand.text}.size`, '===', '0', [operand], 0),
    compare(`2 * ${operand.text}.size`, '<=', `${group}.length`, [operand], COST.size),
  ];
}

/** Whether a counter from 0 or 1 points at the host that has, sends or receives it. */
function turnTests(operand: Operand): readonly Atom[] {
  const { text } = operand;
  const owners = text.startsWith('msg.')
    ? ['src', 'dst']
    : text.startsWith('host.')
      ? ['host.name']
      : [];
  return (isNumber(operand) ? owners : []).flatMap((owner) =>
    [text, `(${text} - 1)`].map((count) =>
      preferEqual(
        compare(`hosts[${count} % hosts.length]?.name`, '===', owner, [operand], COST.modulo),
      ),
    ),
  );
}

/** The list of hosts that has all values of these types as names. */
export const groupOf = (
  types: readonly Type[],
  groups: ReadonlyMap<string, readonly unknown[]>,
): string | undefined =>
  [...groups].find(
    ([, names]) =>
      types.length > 0
      && types.every((type) => type.kind === 'constant' && names.includes(type.value)),
  )?.[0];
