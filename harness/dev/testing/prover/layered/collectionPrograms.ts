/**
 * # Programs that combine each way to build a collection with each way to consume one
 *
 * Every stage gets `list`, an array of pairs `[k, v]`. Many stages yield constants as `v`. The interpreter then takes
 * different branches for different items, which is where a wrong order shows.
 */
import { runInThisContext } from 'node:vm';
import type { Solver } from '../../../../prover/smt/solver.ts';
import { clearTerms, TooLarge } from '../../../../prover/smt/terms.ts';
import { execute, Unsupported } from '../../../../prover/symbolic/context.ts';
import { interpret } from '../../../../prover/symbolic/heap.ts';
import { arbitrary } from '../../../../prover/symbolic/inputs.ts';
import { Random } from '../../../../simulator/random.ts';
import { compare } from '../symbolic/comparison.ts';
import { compareProgram, type ProgramComparison } from './comparePrograms.ts';
import { INPUT } from './loopPrograms.ts';

/** A counted item, one with unknown order, several items, and single elements with ranks. */
const SOURCES = {
  array: '[...xs.entries()]',
  Map: '[...m]',
  concatenation: '[[n, 2], ...m, [1, 1]]',
  sorted: '[[n, 1], [1, 2], [2, n]].sort((p, q) => p[0] - q[0])',
};

/** Two items, of which each element has one. */
const EITHER = '[...(v > 0 ? [[k, 1]] : []), ...(v > 0 ? [] : [[k, 2]])]';
const PUSH_EITHER = 'if (v > 0) out.push([k, 1]); else out.push([k, 2]);';
const RANKED = '[1, 2].sort((p, q) => (n > 1 ? p - q : q - p))';

const filling = (loop: string): string => `{ const out = []; ${loop} return out; }`;

export const BUILDERS = {
  copy: '[...list]',
  map: 'list.map(([k, v]) => [v, k])',
  'map with index': 'Array.from(list, ([, v], k) => [k, v])',
  filter: 'list.filter(([k, v]) => k !== v)',
  slice: 'list.slice(1)',
  splice: '{ list.splice(1, 1, [0, 2]); list.unshift([n, 1]); return list; }',
  with: 'list.with(-1, [0, 2])',
  concat: 'list.map(([k]) => [k, 1]).concat(list.map(([k]) => [k, 2]))',
  sort: 'list.toSorted((p, q) => q[1] - p[1])',
  reverse: 'list.toReversed()',
  flatMap: `list.flatMap(([k, v]) => ${EITHER})`,
  'flatMap of two': 'list.flatMap(([k, v]) => [[k, v], [k, 2]])',
  'flatMap of ranked elements': `list.flatMap(([k]) => ${RANKED}.map((v) => [k, v]))`,
  'flatMap over ranked elements': `${RANKED}.flatMap((v) => list.map(([k]) => [k, v]))`,
  'nested flatMap': `list.flatMap(([k]) => xs.flatMap((v) => ${EITHER}))`,
  flat: `list.map(([k, v]) => ${EITHER}).flat()`,
  branches: `n > 1 ? list.flatMap(([k, v]) => ${EITHER}) : [...list, ...list]`,
  push: filling('for (const [k, v] of list) out.push([v, k]);'),
  'two pushes': filling(`for (const [k, v] of list) { ${PUSH_EITHER} }`),
  'push of ranked elements': filling(
    `list.forEach(([k]) => out.push(...${RANKED}.map((v) => [k, v])));`,
  ),
  'nested loops': filling(`for (const [k] of list) for (const v of xs) { ${PUSH_EITHER} }`),
  'counting down': filling('for (let i = list.length - 1; i >= 0; i--) out.push(list[i]);'),
  Map: '[...new Map(list)]',
  'Map of flatMap': `[...new Map(list.flatMap(([k, v]) => ${EITHER}))]`,
  'Map with a moved key':
    '{ const out = new Map(list); out.delete(n); return [...out.set(n, 2).set(1, 1)]; }',
  'Map from a loop':
    '{ const out = new Map([[1, 1]]); for (const [k] of list) out.set(k, 2); return [...out]; }',
  Set: '[...new Set(list.map(([, v]) => v)).entries()]',
  'union of Sets': '[...new Set([1, ...keys, ...list.map(([k]) => k)])].map((k) => [k, 1])',
  'Set from a loop': `{
    const out = new Set();
    for (const [, v] of list) if (v > 0) out.add(1); else out.add(2);
    return [...out.entries()];
  }`,
};

const looping = (first: string, body: string, result = 'a'): string =>
  `{ let a = ${first}; for (const [k, v] of list) { ${body} } return ${result}; }`;

export const CONSUMERS = {
  elements: 'list',
  length: 'list.length - 0',
  index: '[list[1], list.at(-1)]',
  destructuring: '{ const [first, ...rest] = list; return [first, rest]; }',
  'pop and shift': '[list.pop(), list.shift()]',
  find: '[list.find(([k]) => k > 0), list.findLast(([k]) => k > 0)]',
  findIndex: '[list.findIndex(([, v]) => v === 1), list.findLastIndex(([, v]) => v === 1)]',
  indexOf: '[list.map(([, v]) => v).indexOf(2), list.map(([, v]) => v).lastIndexOf(2)]',
  'every with index': 'list.every(([, v], index) => v > index)',
  'some that throws': 'list.some(([, v]) => v === 1 || [][0].v)',
  equality: 'JSON.stringify(list) === JSON.stringify([...list.slice(0, 1), [1, 2]])',
  'last duplicate': 'new Map(list)',
  'first duplicate': '[...new Set(list.map(([, v]) => v))][0]',
  'size of a Set': 'new Set(list.map(([k]) => k)).size > 1',
  'Math.max': 'Math.max(0, ...list.map(([, v]) => v))',
  'reduce to a maximum': 'list.reduce((a, [, v]) => Math.max(a, v), 0)',
  'reduce to the last': 'list.reduce((_, [, v]) => v === 1, false)',
  forEach: '{ let a = false; list.forEach(([, v]) => { a = v === 1; }); return a; }',
  'first return': looping('0', 'return v;'),
  'any return': looping('false', 'if (k === v) return true;'),
  'return or break': looping('0', 'if (v === 1) return 1; break;'),
  'return or throw': looping('0', 'if (v === 1) return 1; throw new Error();'),
  'throw or return': looping('0', 'if (v === 2) return 1; throw new Error();'),
  'flag until break': looping('false', 'if (v === 1) break; a = true;'),
  'push until break': looping('[]', 'if (v === 2) break; a.push(k);'),
  flag: looping('false', 'if (k === v) a = true;'),
  'flag that is read': looping(
    'false, b = false',
    'if (v === 2) a = true; else if (a) b = true;',
    'b',
  ),
  'maximum and minimum': looping(
    '1',
    'if (v === 1) a = Math.max(a, k); else a = Math.min(a, k - 1);',
  ),
  'Set that is read': looping(
    'new Set(), b = []',
    'if (v === 2) a.add(7); else b.push(a.has(7));',
    'b',
  ),
  'last at each key': looping('new Map()', 'a.set(k, v);'),
  'count at each key': looping('new Map()', 'a.set(k, (a.get(k) ?? 0) + 1);'),
  'order of fields': looping(
    '{ p: 0, q: 0 }',
    'a = { q: a.q, p: a.p };',
    'JSON.stringify(a) === JSON.stringify({ p: 0, q: 0 })',
  ),
};

export interface Combination {
  readonly source: keyof typeof SOURCES;
  readonly builders: readonly (keyof typeof BUILDERS)[];
  readonly consumer: keyof typeof CONSUMERS;
}

export const namesOf = <Table extends object>(table: Table) =>
  Object.keys(table) as (keyof Table)[];

/** With each source and each consumer. */
export const combinationsOf = (builder: keyof typeof BUILDERS): readonly Combination[] =>
  namesOf(SOURCES).flatMap((source) =>
    namesOf(CONSUMERS).map((consumer) => ({ source, builders: [builder], consumer })),
  );

const MAX_BUILDERS = 2;

export const randomCombination = (random: Random): Combination => ({
  source: random.pick(namesOf(SOURCES)),
  builders: Array.from({ length: 1 + random.below(MAX_BUILDERS) }, () =>
    random.pick(namesOf(BUILDERS)),
  ),
  consumer: random.pick(namesOf(CONSUMERS)),
});

export function programOf({ source, builders, consumer }: Combination): string {
  const stages = [...builders.map((name) => BUILDERS[name]), CONSUMERS[consumer]];
  const calls = stages.map((stage) => `  value = ((list) => ${stage})([...value]);\n`);
  return `({ n, xs, m, keys }) => {\n  let value = ${SOURCES[source]};\n${calls.join('')}  return value;\n}`;
}

/** Positive and other values alternate, and keys are not in ascending order. */
const VALUES = [[], [1, 0], [0, 1], [2, -1, 2], [0, 2, 0]];
const KEYS = [2, 0, 1];

const INPUTS = VALUES.flatMap((xs) =>
  [0, 2].map((n) => ({
    n,
    xs,
    m: new Map(xs.map((value, index) => [KEYS[index], value])),
    keys: new Set([n + 1, 0]),
    rows: [],
    big: new Map(),
  })),
);

/** Interprets the program as in the proof of a description, and compares it with Node. */
export function compareExactly(combination: Combination): ProgramComparison {
  const source = programOf(combination);
  const run = runInThisContext(`'use strict'; ${source}`);
  try {
    const execution = execute(() => interpret(run, arbitrary(INPUT, 'x')));
    return { outcomes: INPUTS.map((input) => compare(execution, run, input).outcome) };
  } catch (error) {
    if (error instanceof Unsupported || error instanceof TooLarge)
      return { outcomes: ['outside the subset'] };
    return { outcomes: [], disagreement: `the exact formula is wrong:\n${source}\n${error}` };
  } finally {
    clearTerms();
  }
}

/** Compares the exact formula, and then the approximate one. */
export async function compareRandomCombination(
  seed: number,
  solver: Solver,
): Promise<ProgramComparison> {
  const random = new Random(seed);
  const combination = randomCombination(random);
  const exact = compareExactly(combination);
  if (exact.disagreement !== undefined) return exact;
  const program = { source: programOf(combination), needsOrder: random.happens(0.5) };
  return compareProgram(program, [random.pick(INPUTS), random.pick(INPUTS)], solver);
}
