/**
 * # Random programs of the subset
 *
 * A grammar with one symbol for each type. All variables are declared at the top and shadowed further in, so any
 * production fits anywhere.
 */

import {
  type CollectionType,
  constant,
  type Type,
  union,
} from '../../../../prover/symbolic/types.ts';
import type { Random } from '../../../../simulator/random.ts';
import { MAX_SIZE } from './comparison.ts';

const INTEGER: Type = { kind: 'integer' };
const SMALL = union([0, 1, 2].map(constant));
export const recordOf = (fields: Record<string, Type>): Type => ({
  kind: 'record',
  fields: Object.entries(fields),
});
const setOf = (key: Type): Type => ({ kind: 'set', key, element: key });
const ROW = recordOf({ a: INTEGER, b: SMALL });

const FIELDS: Record<string, Type> = {
  a: INTEGER,
  b: INTEGER,
  n: { kind: 'natural' },
  small: SMALL,
  flag: { kind: 'boolean' },
  host: union(['a', 'b', 'c'].map(constant)),
  text: { kind: 'string' },
  mixed: union([constant(undefined), constant(null), INTEGER, ROW, recordOf({ a: INTEGER })]),
  row: ROW,
  pair: { kind: 'tuple', parts: [INTEGER, INTEGER] },
  list: { kind: 'array', element: INTEGER },
  rows: { kind: 'array', element: ROW },
  lists: { kind: 'array', element: { kind: 'array', element: INTEGER } },
  log: { kind: 'log', element: INTEGER },
  map: { kind: 'map', key: INTEGER, element: INTEGER },
  set: setOf({ kind: 'natural' }),
  smallMap: { kind: 'map', key: SMALL, element: INTEGER },
  smallSet: setOf(SMALL),
  sets: { kind: 'map', key: { kind: 'string' }, element: setOf(INTEGER) },
};

export const INPUT = recordOf(FIELDS);

const small = (type: CollectionType): Type => ({ ...type, max: MAX_SIZE, isSmall: true });

/** The same, with the bounds that a proof infers for collections. */
export const BOUNDED_INPUT = recordOf({
  ...FIELDS,
  list: { kind: 'array', element: union([-1, 0, 2, 3].map(constant)), isDistinct: true },
  rows: small({ kind: 'array', element: ROW }),
  lists: { kind: 'array', element: { kind: 'array', element: SMALL, isDistinct: true } },
  map: small({ kind: 'map', key: INTEGER, element: INTEGER }),
  set: small({ kind: 'set', key: { kind: 'natural' }, element: { kind: 'natural' } }),
});

/** Productions are separated by `¦` or a line break. Those of the first line end the recursion. */
const GRAMMAR: Readonly<Record<string, string>> = {
  compare: '< ¦ <= ¦ > ¦ >= ¦ === ¦ !==',
  bitwise: '& ¦ | ¦ << ¦ >> ¦ ** ¦ *',
  round: 'floor ¦ ceil ¦ trunc',
  extremum: 'min ¦ max',
  quantifier: 'some ¦ every',
  logical: '&& ¦ || ¦ ??',
  digit: '0 ¦ 1 ¦ 2 ¦ 3',
  jump: 'break; ¦ continue; ¦ break; ¦ continue; ¦ return i;',
  int: `x.a ¦ x.b ¦ x.n ¦ x.small ¦ v ¦ v ¦ w ¦ i ¦ $digit ¦ $digit ¦ (-1)
    ($int + $int) ¦ ($int - $int) ¦ ($int * -2) ¦ (x.small * $int) ¦ ($int % 3) ¦ ($int % x.small) ¦ (-$int) ¦ (+$int)
    (x.small $bitwise $digit) ¦ Math.$round($int / 2) ¦ Math.abs($int) ¦ Math.$extremum($int, $int)
    Math.$extremum(0, ...$array) ¦ Number($bool) ¦ ($bool ? $int : $int) ¦ ($int $logical $int)
    ($optional ?? $int) ¦ ($optional ?? $int) ¦ $record.a ¦ $record.b ¦ $string.length ¦ $function($int)
    ($array.length - 0) ¦ ($map.size - 0) ¦ ($set.size - 0) ¦ $log.length ¦ $array.indexOf($int) ¦ $array.lastIndexOf($int)
    $array.findIndex($predicate) ¦ $array.findLastIndex($predicate) ¦ $records.indexOf(r)
    $array.reduce((w, v) => v - w + $int, $int) ¦ $array.reduce((w, v, i) => w - v + i)
    $array.reduce((w, v) => Math.$extremum(w, v), $int) ¦ l.splice($int, x.small, $int).length
    (i++) ¦ (--i) ¦ (i += $int) ¦ ($effect, $int) ¦ l.push($int) ¦ (({ a, c = $int }) => a + c)($record)
    (function down(v) { return v <= 0 ? w : down(v - 1) + 1; })(x.small)`,
  optional: `o ¦ x.list[v] ¦ x.map.get(v) ¦ x.smallMap.get(w) ¦ undefined ¦ null
    $int ¦ $array[$int] ¦ $array.at($int) ¦ $array.find($predicate) ¦ $array.findLast($predicate) ¦ $map.get($int)
    $log.at($int) ¦ $log.last ¦ $records[$int]?.a ¦ $arrays[$int]?.[$int] ¦ $record[$string] ¦ l.pop() ¦ l.shift()
    ($bool ? $optional : $optional) ¦ (void $int) ¦ [f, $function][$int]?.($int) ¦ (o $logical= $optional)
    (typeof x.mixed === 'object' ? x.mixed?.b : x.mixed) ¦ $records.find(({ a: v }) => $bool)?.b`,
  bool: `x.flag ¦ (v $compare w) ¦ (v $compare $digit) ¦ (x.b $compare i) ¦ (x.n > 1)
    ($int $compare $int) ¦ ($optional $compare $int) ¦ ($string $compare $string) ¦ ($int / 2 $compare $int)
    ($int $compare 1.5) ¦ (-0.5 $compare $int) ¦ (Math.$extremum(...$array) $compare $int) ¦ ($any === $optional)
    (!$any) ¦ Boolean($any) ¦ ($bool $logical $bool) ¦ ($bool === $bool) ¦ ($optional == null) ¦ (undefined != $any)
    $array.$quantifier($predicate) ¦ $array.$quantifier($predicate) ¦ $array.includes($optional) ¦ exists($set, $predicate)
    [...$map].$quantifier(([v, w]) => $bool) ¦ $arrays.$quantifier((l) => l.$quantifier($predicate))
    $map.has($optional) ¦ $set.has($int) ¦ ($set.size $compare $digit) ¦ ($digit $compare $map.size) ¦ ($array.length > 0)
    ($array.length $compare $digit) ¦ (2 * $array.length + 1 $compare 4) ¦ ([...$set].length $compare $digit)
    ($string in $record) ¦ Object.hasOwn($record, $string) ¦ ($record === r) ¦ Object.keys($record).includes($string)
    Array.isArray($any) ¦ Number.isInteger($any) ¦ Number.isSafeInteger($optional) ¦ $log.isPrefixOf($log)
    equal($array, $array) ¦ equal($map, $map) ¦ equal($set, $set) ¦ equal($record, $record) ¦ equal($any, $any)
    (clause('holds', $bool)?.failed === 'holds') ¦ m.delete($int) ¦ s.delete($int) ¦ (x.text === $string)
    (JSON.stringify($array) === JSON.stringify($array)) ¦ (JSON.stringify($record) === JSON.stringify({ a: v, b: 0 }))`,
  string: `x.host ¦ x.host ¦ 'a' ¦ 'c' ¦ ''
    x.text ¦ (typeof $any) ¦ ($string + $string) ¦ \`\${x.small}-\${$bool}\` ¦ ($bool ? $string : $string) ¦ ($string || 'b')`,
  predicate: `(v) => v $compare w ¦ (v) => v > 0 ¦ (v, w) => v $compare w ¦ Boolean ¦ (v) => x.rows[v].a > 0
    (v) => v $compare $int ¦ (w) => $bool ¦ (v, w) => $bool ¦ (v) => $set.has(v) ¦ $function
    (w) => $array.$quantifier((v) => v $compare w) ¦ (v) => { if (v === $int) throw new Error(); return $bool; }`,
  function: `((v) => v + w) ¦ ((v) => 1 - v) ¦ Math.abs
    ((v) => v + $int) ¦ ((w) => $int) ¦ ((v, w = 1) => w + $int) ¦ ($bool ? $function : $function)
    ((w) => (v) => v - w)($int) ¦ ((v) => { let i = v; const l = [w]; $effect; if ($bool) return i; $effect; return $int; })`,
  array: `l ¦ l ¦ k ¦ x.list ¦ x.list ¦ x.pair ¦ [v, w, 1] ¦ [] ¦ [...x.smallMap.values()] ¦ [...x.smallSet] ¦ [...x.set]
    [$int, $int] ¦ [...$array, $int] ¦ [...$array, ...$array] ¦ ($bool ? $array : $array) ¦ $array.concat($int, $array)
    $array.map($function) ¦ $array.filter($predicate) ¦ $array.filter($predicate) ¦ $array.flatMap((v) => $array)
    $array.flatMap((v, w) => $bool ? $array : v) ¦ $array.slice($int) ¦ $array.slice($optional, $int) ¦ $array.with($int, $int)
    $arrays.flat() ¦ $array.toSpliced($int, 1) ¦ [...Log.from($array)]
    $array.toSorted($comparator) ¦ $array.toReversed() ¦ [...$array.keys()] ¦ [...$array.values()] ¦ [...$log]
    [...$map.keys()] ¦ [...$map.values()] ¦ [...$set] ¦ [...$set.keys()] ¦ Array.from($set.values(), $function)
    Array.from({ length: x.small }, (_, v) => $int) ¦ $records.map((r) => r.b) ¦ ($arrays[$int] ?? $array)
    Array(x.small).fill($int) ¦ new Array(x.n).fill(v) ¦ [...Array(x.n).keys()] ¦ [...$array].fill($int)
    Object.values({ b: $int, [$string]: $int, 1: v }) ¦ (([, ...l]) => l)($array) ¦ ((...l) => l)($int, ...x.pair)`,
  comparator:
    '(v, w) => v - w ¦ (v, w) => w - v ¦ (v, w) => v % 2 - w % 2 ¦ (v, w) => v < w ? -1 : 1',
  arrays: `x.lists ¦ [l, k] ¦ n
    [$array, $array] ¦ $array.map((v) => $array) ¦ $entries ¦ ($bool ? $arrays : $arrays) ¦ $arrays.slice($int)
    $arrays.filter((l) => $bool) ¦ [...x.sets.values()].map((s) => [...s])`,
  entries: `[...x.map] ¦ [...x.smallMap] ¦ [[v, w], [1, 2]]
    [...$map.entries()] ¦ [...$set.entries()] ¦ [...$array.entries()] ¦ [...$entries, [$int, $int]] ¦ [...$entries, ...$entries]
    $entries.filter(([v, w]) => $bool) ¦ $entries.map(([v, w]) => [v, $int]) ¦ $array.map((v) => [$int, v])
    $entries.flatMap(([v]) => $array.map((w) => [v, w]))`,
  map: `m ¦ x.map ¦ x.smallMap
    new Map($entries) ¦ new Map($entries) ¦ new Map($map).set($int, $int) ¦ ($bool ? $map : $map)
    ((m) => { if ($bool) m.delete($int); return m; })(new Map($map))`,
  set: `s ¦ x.set ¦ x.smallSet
    new Set($array) ¦ new Set($set).add($int) ¦ new Set([...$set, ...$set]) ¦ new Set($map.keys()) ¦ ($bool ? $set : $set)
    new Set(x.sets.get($string)) ¦ ((s) => { s.delete($int); return s; })(new Set($set))`,
  log: `x.log ¦ Log.of(x.a)
    $log.append($int + 0) ¦ ($bool ? $log : $log)`,
  record: `r ¦ r ¦ x.row ¦ ({ b: v, a: w })
    ({ a: $int, b: $int }) ¦ ({ ...$record, [$string]: $int }) ¦ ({ ...($bool && { c: $int }), ...$record })
    ($bool ? $record : $record) ¦ $records[$int] ¦ ($records.at($int) ?? r) ¦ (({ c, ...r }) => r)($record)
    ((r) => { if ($bool) r.a = $int; r.c = r.b++; return r; })({ ...$record }) ¦ Object.assign({ c: v }, $record)
    Object.fromEntries(Object.entries($record).map(([key, v]) => [key, v + w]))`,
  records: `x.rows ¦ [r, { a: v, b: 1 }]
    [$record, ...$records] ¦ $array.map((v) => $record) ¦ $records.filter(({ a: v }) => $bool) ¦ $records.toSorted((p, q) => p.a - q.a)`,
  any: `x.mixed ¦ $int ¦ $array ¦ $optional
    $int ¦ $bool ¦ $bool ¦ $bool ¦ $optional ¦ $string ¦ $array ¦ $array ¦ $arrays ¦ $map ¦ $set ¦ $log ¦ $record ¦ $records
    ($any $logical $any) ¦ ($bool ? $any : $any) ¦ [$string, x.host, 'b'].sort() ¦ $array.join() ¦ [$string, $optional].join('-') ¦ [...new Set($array.map((v) => ($bool ? x.host : 'z')))].sort() ¦ new Set([$optional, $string, $bool])`,
  target: `l ¦ l ¦ k
    l ¦ k ¦ n[0] ¦ n.at(-1) ¦ ($bool ? l : k)`,
  effect: `i++ ¦ i -= v ¦ l.push(v) ¦ s.add(v) ¦ m.set(v, w) ¦ o = v
    i = $int ¦ o = $optional ¦ r = $record ¦ k = $array ¦ k = l ¦ f = $function ¦ i += f($int) ¦ n.push($array)
    $target.push($int, $int) ¦ $target.unshift($int) ¦ $target.pop() ¦ $target.shift() ¦ $target.reverse() ¦ $target.sort($comparator)
    $target[x.small] = $int ¦ $target[0]++ ¦ m.set($int, $int) ¦ m.delete($int) ¦ s.add($int) ¦ s.delete($int) ¦ $bool && ($effect)
    $array.forEach((v, w) => { $statement }) ¦ $map.forEach((v, w) => { $statement }) ¦ $set.forEach((v) => { $statement })
    r.a = $int ¦ r.b += 1 ¦ $target.splice($int) ¦ s.clear() ¦ m.clear()
    $array.$quantifier((v) => ($effect, $bool)) ¦ $array.findLast((v) => ($effect, $bool))`,
  body: `$statement ¦ if ($bool) $jump $statement
    $statement if ($bool) { $statement $jump } $statement ¦ if ($bool) { if ($bool) $jump } else { $body } $effect;
    switch ($int) { case 0: $jump case 1: $effect; } $body ¦ if ($bool) f = () => v; $body`,
  /** What the iterations of a loop over unbounded data may do. */
  independent: `l.push(v); ¦ s.add(v); ¦ m.set(v, w); ¦ i = Math.$extremum(i, v); ¦ if (v $compare i) i = v; ¦ return w;
    if ($bool) { $independent } ¦ if (v $compare w) { $independent } ¦ $independent $independent ¦ if (!s.has(v)) s.add($int);
    if (m.has(v)) m.delete(v); ¦ m.set(v, (m.get(v) ?? 0) + $int); ¦ m.set($int, v); ¦ if (v >= i) i = v + 1;
    if (v $compare $int) { $effect; $jump } ¦ if (v $compare $int) return $bool; ¦ if (v $compare w) break; ¦ if (v < 0) continue;`,
  unbounded: `for (const v of x.list) { $independent } ¦ for (const [v, w] of x.map) { $independent }
    for (const v of x.set) { $independent } ¦ for (const [v, w] of x.map) { $independent } ¦ x.map.forEach((w, v) => { $effect; });
    for (let v = w; v $compare x.n; v++) { $independent } ¦ for (let v = x.list.length - 1; v >= 0; v--) { $independent }
    { let c = x.flag; for (const v of $array) { if ($bool) c = $flag; } o = Number(c); }`,
  flag: 'true ¦ false ¦ !c ¦ c || v > 0',
  statement: `$effect;
    $unbounded ¦ $unbounded ¦ $unbounded
    $effect; ¦ $effect; ¦ $effect; ; $effect; ¦ if ($bool) { $statement } ¦ if ($any) { $statement } else { $statement }
    if ($bool) { $statement return [i, l, $any]; } ¦ if ($bool && x.flag) throw new Error();
    for (const v of $array) { $body } ¦ for (const [v, w] of $map) { $body } ¦ for (let v = 0; v < 2; v++) { $body }
    for (let v = x.small; v > 0; v--) { $body } ¦ { let v = 0; while (v++ < x.small) { $body } }
    while (i < x.list.length && x.list[i] !== $int) i++; ¦ while (i >= x.b && $bool) { i--; } ¦ while (i < x.n) i += 2;
    switch ($int) { case 0: $statement case $int: $statement break; default: $statement case 2: $statement }
    { const [c = 1, d = c] = $array; { let v = c, w = d; $statement } } ¦ { const c = $array; $statement o = c[0]; }
    (() => { g(v); if ($bool) g(1); function g(w) { $statement } })();`,
  program: `$unbounded return [i, o, l, m, s]; ¦ return $any; ¦ return $any; ¦ $statement return { i, o, r, l, k, n, m, s, f: f(1) }; ¦ $statement $statement return [i, l, m, s, $any];`,
  keyed:
    'new Map(), s = new Set([w]) ¦ new Map(x.map), s = new Set(x.set) ¦ new Map(x.smallMap), s = new Set(x.smallSet)',
  list: '[v, 2] ¦ [v, 2] ¦ [...x.list] ¦ [...x.smallSet]',
};

const PROGRAM = `(x) => {
  const v = x.a, w = x.b, l = $list, n = [l], m = $keyed;
  let i = x.n, o, r = { a: v, b: 0 }, k = [w], f = (v) => v + i;
  $program
}`;

export function randomProgram(random: Random): string {
  const expand = (text: string, depth: number): string =>
    text.replace(/\$(\w+)/g, (_, symbol: string) => {
      const [leaves = [], ...others] = (GRAMMAR[symbol] as string)
        .split('\n')
        .map((line) => line.split('¦'));
      const production = random
        .pick(depth > 0 && others.length > 0 ? others.flat() : leaves)
        .trim();
      const isAlias = symbol === 'program' || /^\$\w+;?$/.test(production);
      return expand(production, isAlias ? depth : depth - random.pick([1, 1, 2]));
    });
  return expand(PROGRAM, 2 + random.below(3));
}
