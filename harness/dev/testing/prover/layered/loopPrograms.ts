/** # Random programs with loops over unbounded collections. They always terminate. */

import {
  arrayOf,
  BIGINT,
  INTEGER,
  mapOf,
  NATURAL,
  record,
} from '../../../../prover/layered/shorthands.ts';
import type { Type } from '../../../../prover/symbolic/types.ts';
import type { Random } from '../../../../simulator/random.ts';

export interface Program {
  /** A function of an `INPUT`. */
  readonly source: string;
  /** The invariant of its loops, which may be false. */
  readonly invariant?: string | undefined;
  /** As in a contract. */
  readonly needsOrder?: boolean;
}

export const INPUT: Type = record({
  n: NATURAL,
  xs: arrayOf(INTEGER),
  rows: arrayOf(record({ id: NATURAL, cells: arrayOf(NATURAL) })),
  m: mapOf(NATURAL, INTEGER),
  keys: { kind: 'set', key: NATURAL, element: NATURAL },
  big: mapOf(BIGINT, BIGINT),
});

/** The productions of a grammar. `<name>` is a nonterminal. Within a loop, `k` and `v` are integers. */
const GRAMMAR: Readonly<Record<string, readonly string[]>> = {
  term: ['k', 'k', 'v', 'v', 'k + 1', '1', '2', 'n', 'a', 's.x', '(out.get(1) ?? 0)', 'arr.length'],
  pure: ['k', 'v', 'v', 'k + 1', '1', 'n'],
  test: ['<pure> < <pure>', '<pure> === <pure>', 'v > 1', 'keys.has(k)'],
  condition: ['<test>', '<test>', '<term> < <term>', 'set.has(<term>)', 'last === rows[k]'],
  list: [
    'xs',
    'xs',
    '[...m.keys()]',
    '[...m.values()]',
    '[...keys]',
    '[...new Set(xs)]',
    '[2, 1, ...xs]',
    '[...xs, ...keys, n]',
    'rows.map((row) => row.cells.length)',
    'rows.flatMap((row) => row.cells)',
    'Array.from({ length: n }, (_, k) => k)',
    '<list>.filter((v, k) => <test>)',
    '<list>.filter((v) => v > 0)',
    '<list>.map((v, k) => <pure>)',
    '<list>.slice(<bound>)',
    '<list>.slice(<bound>, <bound>)',
    '<list>.toSorted((p, q) => p - q)',
    '(n > 1 ? <list> : <list>)',
  ],
  bound: ['0', '1', '2', '-1', 'n'],
  map: ['m', 'm', 'new Map(m)', 'new Map([...m])', 'new Map([...m]).set(n, 1)', 'new Map(<pairs>)'],
  pairs: [
    'm',
    'm',
    '<map>',
    '<list>.entries()',
    '[...m].sort((p, q) => q[0] - p[0])',
    '[...m].filter(([k, v]) => <test>)',
    '<list>.map((v) => [v, v + 1])',
  ],
  fill: [
    'out.set(k, <pure>);',
    'set.add(<pure>);',
    'arr.push(<pure>);',
    'alias.push(<pure>, <pure>);',
    'arr.push(...xs);',
  ],
  change: [
    'out.set(v, <term>);',
    'out.set(k, <term>);',
    'out.delete(<term>);',
    'arr.push(<term>);',
    'a = <term>;',
    'a++;',
    's = { ...s, x: s.y };',
    's = { ...s, y: <term> };',
    "tag = tag === 'a' ? 'b' : tag === 'b' ? 'c' : undefined;",
    'last = rows[k];',
    'a = rows[k].id;',
  ],
  exit: ['break;', 'continue;', 'return see(<term>);', "throw new Error('stop');"],
  simple: [
    '<fill>',
    '<fill>',
    '<change>',
    'if (<test>) { <fill> }',
    'if (<condition>) { <change> }',
  ],
  statement: ['<simple>', '<simple>', '<simple>', 'if (<condition>) { <exit> }', '<nested>'],
  nested: ['<simple>', '<simple>', 'if (<test>) { <loop> }', '<loop>'],
  body: ['<statement>', '<statement> <statement>'],
  loop: [
    'for (const [k, v] of <pairs>) { <body> }',
    'for (const [k, v] of <pairs>) { <body> }',
    'for (const [k, v] of <pairs>) { <body> }',
    'for (let k = 0; k < xs.length; k++) { const v = xs[k]; <body> }',
    '{ let k = n; while (k > 0) { const v = k--; <body> } }',
    'for (const [k, v] of own) { own.set(k, <pure>); if (<test>) own.delete(k + 1); <body> }',
    '<list>.forEach((v, k) => { <simple> });',
    '<map>.forEach((v, k) => { <simple> });',
  ],
  query: [
    '<list>',
    '<list>.length',
    '<list>.at(<bound>)',
    '<list>[1]',
    '<list>.indexOf(<bound>)',
    '<list>.findLast((v, k) => <test>)',
    '<list>.every((v, k) => <test>)',
    "<list>.reduce((tag, v, k) => (<test> ? 'hit' : tag), 'miss')",
    'Math.max(...<list>)',
    'Math.min(n, ...<list>)',
    'new Set(<list>).size',
    '<map>.size',
    '<map>.get(<bound>)',
    'identical(<list>, <list>)',
    'identical(<map>, <map>)',
    'identical(rows[0], rows.at(<bound>))',
    'has(<list>, n)',
    'added(<list>, <list>)',
    'keeps(<list>, <list>)',
    'withFacts(<list>, [n]).length',
    'rows[0] === rows.at(<bound>)',
    'rows.map((row) => rows.indexOf(row))',
    'rows.map((row) => Math.max(0, ...row.cells))',
    'rows.map((row) => row.cells.filter((v) => v > 0).length)',
    'rows.map((row) => new Set(row.cells).size)',
    'rows.map((row) => row.cells.indexOf(n))',
    'rows.map((row) => identical(new Set(row.cells), keys))',
    '[...big].some(([p, q]) => p - 1n < q)',
    '(big.get(1n) ?? 0n) + 2n',
    'xs.length > 0 ? n % (n + xs.length) : n >> 1',
  ],
  invariant: [
    '() => true',
    '({ a }) => a === 0',
    '({ a }) => a <= 1',
    '({ a }) => a > 0',
    '({ arr }) => arr.every((v) => v >= 0)',
    '({ s }, _seen, _h, atFirst) => s.x === atFirst.s.x',
    '({ out }, seen) => (seen ?? []).every(([k]) => out.has(k))',
    '({ a }, seen) => a <= (seen?.length ?? a)',
  ],
};

/** Deeper than this, only the first productions are chosen, which are not recursive. */
const MAX_DEPTH = 6;

function expand(text: string, random: Random, depth = 0): string {
  return text.replace(/<(\w+)>/g, (_, name: string) => {
    const productions = GRAMMAR[name] as readonly string[];
    const chosen = random.pick(depth < MAX_DEPTH ? productions : productions.slice(0, 2));
    return expand(chosen, random, depth + 1);
  });
}

const PARAMETER = '({ n, xs, rows, m, keys, big })';

const WITH_LOOP = `${PARAMETER} => {
  let a = 0, tag = 'a', last, s = { x: 0, y: 1 };
  const out = new Map(), own = new Map(m), set = new Set(), arr = [], alias = arr;
  const see = (exit) => [exit, a, tag, s.x, s.y, out.get(1), own.get(1), set.has(2), arr.length, [...arr], new Map(out)];
  <loop>
  return see(9);
}`;

export function randomProgram(random: Random): Program {
  if (random.happens(0.4)) {
    const source = expand(`${PARAMETER} => [<query>, <query>]`, random);
    return { source, needsOrder: random.happens(0.3) };
  }
  return {
    source: expand(WITH_LOOP, random),
    invariant: random.happens(0.3) ? expand('<invariant>', random) : undefined,
  };
}
