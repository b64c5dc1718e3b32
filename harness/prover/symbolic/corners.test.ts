import { runInThisContext } from 'node:vm';
import { afterAll, expect, test } from 'vitest';
import { Log } from '../../../spec/framework/log.ts';
import { clause } from '../../../spec/framework/verdict.ts';
import { compare, range, sample } from '../../dev/testing/prover/symbolic/comparison.ts';
import { INPUT } from '../../dev/testing/prover/symbolic/programs.ts';
import { Random } from '../../simulator/random.ts';
import { execute, Unsupported } from './context.ts';
import { clearHeap, interpret } from './heap.ts';
import { arbitrary } from './inputs.ts';

afterAll(clearHeap);

const random = new Random(1);
const INPUTS = range(1, 40).map(() => sample(INPUT, random));

/** A row is `BODY` or `SETUP ¦ BODY`. Node runs the setup, in sloppy mode. Returns the reason of a rejection. */
function rejectionOf(row: string): string | undefined {
  const [body, setup = ''] = row.split('¦').reverse();
  const run = runInThisContext(`(Log, clause) => { ${setup}; return ({ a, b, ...x }) => ${body} }`)(
    Log,
    clause,
  );
  try {
    const execution = execute(() => interpret(run, arbitrary(INPUT, 'x')));
    return INPUTS.map((input) => compare(execution, run, input)).find(
      (each) => each.outcome === 'unsupported',
    )?.failure.what;
  } catch (error) {
    if (error instanceof Unsupported) return error.message;
    throw error;
  }
}

const rowsOf = (table: string): string[] => table.trim().split(/\s*\n\s*/);

test.each(
  rowsOf(`
  [a % 3, Math.floor(a / 2), Math.ceil(a / 2), Math.trunc(a / 2), a / 2 === b, a > 3 / 2, a === 0.5]
  [-a, a * 0, a * -2, -a + 0, -a + -b, -a === 0, -a < b, ((a % 3) + 3) % 3, -0, x.small * -1]
  [a || b, a && b, x.text || a, x.flag === 1, [1][a] < 2, [1][a] >= 2, typeof x.mixed]
  [x.flag + 1, x.host + x.small, null + x.small, '3' - x.small, x.host < 'b', '10' < '9']
  [Math.max(), Math.min(...[a].filter((v) => v > 0)), Number.isInteger(Infinity)]
  [x.pair[a], x.pair.at(a), x.list[a], x.list.at(a), x.log.at(a), x.list.slice(a, b)]
  x.list.with(a, b)
  [{ p: { q: 1 } }][a]?.p.q
  ([{ p: { q: 1 } }][a]?.p).q
  { let n = 0; [[1]][a]?.at(n++); return n; }
  x.row.missing()
  [a, b].filter((v) => v > 0).reduce((v, w) => v - w)
  [].reduce(() => 1, undefined)
  [a, b, 1].filter((v) => v > 0).map((...all) => all)
  [[a, 0], [b, 1], [0, 2]].sort(([v], [w]) => v - w)
  [a].concat(x.smallSet, [[b]], Log.of(1))
  new Map([[1, 0], [a, 1], ['1', 2], [b, 3], [1]])
  { const m = new Map(x.smallMap); m.delete(1); return m.set(a, 0).set(1, 1); }
  [...x.smallSet, ...x.smallSet]
  [[...x.smallSet].join(), ['', null, x.flag, x.host].filter((v) => v !== 'a').join('-'), [].join()]
  [1, 2, 3].map((n) => [a, ...x.list, ...x.list].filter((v) => v > 0).length >= n)
  [2 * x.list.filter((v) => v > a).length > 3, x.set.size * 3 + 1 === 7, 1 + x.map.size <= 2.5]
  x.lists.flatMap((l) => l.filter((v) => v > a)).length >= 2
  [[...x.set, ...x.map.values()].length > 2, [...new Set([a, ...x.list, ...x.set])].length === 2]
  { const l = []; for (const v of x.list) if (v > a) l.push(v, 0); return l.length > 2; }
  [...new Set(x.list.map((v) => (v > a ? 'p' : v < b ? 'r' : 'q')))].sort()
  [...new Set([2, ...x.list.map((v) => (v > a ? 1 : 3))])].toSorted((v, w) => w - v)
  new Set([...x.list, ...x.set, a]).size >= 3
  [x.map.has('1'), x.map.get(undefined), x.sets.has(1)]
  x.list.some((v) => x.rows[v].a > 0)
  x.list.every((v) => !x.rows[v].a)
  x.list.every((v, i) => x.list.every((w, j) => i === j || v !== w))
  Object.keys({ ...(a > 0 && { q: 1 }), p: 2, 2: 0, 1: 0 })
  Object.values(Object.fromEntries([[1, a], ['1', b], ['p', 0]]))
  { const p = { a }, q = { a }; return [(a > 0 ? p : q) === p, { ...p } === p, [q].includes(p)]; }
  { const l = [], k = l; if (a > 0) k.push(a); return l; }
  { const l = [1], k = a > 0 ? l : undefined; l.push(3); k?.push(4); return [l, k]; }
  { const l = [1], k = x.list.map(() => l); l.push(2); return k; }
  { const l = [a]; return [...l, l.push(l.push(b)), ...l]; }
  { let n = 0; [a, b].some((v) => n++ < v); [a, b].find((v) => n++ < v); return n; }
  { let n = a; n += n = b; return n + (n = 5) + n++ + n; }
  { const fs = []; for (let i = 0; i < 3; i++) fs.push(() => i); return fs[a]?.(); }
  { for (let i = 0, f = () => i; ; i++) if (i > a) return f(); }
  { const f = () => c; if (a > 0) return 0; const c = b; return f(); }
  (() => { const f = () => c; if (a > 0) return f; const c = b; return f; })()()
  { let n = 0; switch (a) { case n++: n += 2; default: n += 4; case n++: break; case 2: n = 9; } return n; }
  (({ p = 7 }) => p)({ p: [1, null][a] })
  ((p, q = () => p) => { function p() {} return q(); })(a)
  { const undefined = a, Math = { max: () => 0 }; return [undefined, Math.max(1)]; }
  const make = (c) => (v) => v + c, f = make(1), g = make(2) ¦ [f(a), g(a)]
  const c = 1, f = ((c) => () => c)(2) ¦ [c, f()]
  const fs = []; for (const c of [1, 2]) fs.push(() => c) ¦ fs[a]()
  let c = 1; function other(c) { c++; } ¦ a + c
  const c = 1, box = {}; try { throw 2; } catch (c) { box.f = () => c; } ¦ [c, box.f()]
  const c = 1, f = ((c) => () => c)(undefined) ¦ [c, f()]
  const f = () => 1, o = { f() { return f() + 1; }, [(() => 'g')()](v) { return v; } } ¦ [o.f(), o.g(a)]
  class C { static f(v) { return v + 1; } }; const { f } = C ¦ f(a)
  const f = () => 1; f.toString = () => '() => 2' ¦ f()
  const f = new Function('v', 'return v + 1') ¦ f(a)
  const { max } = Math, text = '😀', f = (v) => max(v, text.length) ¦ f(a)
  const p = {}, l = [p, {}, p] ¦ l[a] === p
  { const p = { ...x.row }, q = p; if (a > 0) q.a = b; q.c = 1; return [p, x.row]; }
  { const p = a > 0 ? { c: 1 } : { c: 2 }; p.c += b; return Object.assign(p, { d: a }); }
  [...x.smallSet].flatMap((k) => x.list.flatMap((v) => [k, v])).includes(a)
  { for (const v of new Set([...x.set, ...[9, 'p'].sort((p) => (p === 9 ? 1 : -1))])) return v === 'p'; }
  ({ constructor: a }).constructor
  [Array(3).fill(a), new Array(x.n).fill(b), [...Array(x.small)], Array(a, b)]
  Array(a).fill(0)
  { const l = [...x.list]; return [l.splice(a, b, 7), l]; }
  [Math.max(-1, ...x.map.keys()), Math.min(...x.list), x.list.reduce((v, w) => Math.max(v, w), a)]
  [JSON.stringify({ a, b }) === JSON.stringify({ b, a }), JSON.stringify([a]) === JSON.stringify(x.list)]
  { for (const v of x.list) if (v > a) return v; }
  { for (const v of x.set) if (v > a) return true; return false; }
  { for (let i = 0; i < x.list.length; i++) for (let j = 0; j < i; j++) if (x.list[i] === x.list[j]) return true; }
  { let n = -1; for (let i = x.list.length - 1; i >= 0; i--) if (x.list[i] > a) { n = i; break; } return n; }
  { const l = [a]; for (let i = a; i <= b; i++) l.push(i); return [l, l.length]; }
  { let n = -Infinity, c = false; for (const [k, v] of x.map) { if (k > n) n = k; if (v > a) c = true; } return [n, c]; }
  { const m = new Map(x.map); for (const k of x.set) if ((m.get(k) ?? 0) > a) m.delete(k); else m.set(k, b); return m; }
  { const m = new Map(); for (const [k, v] of x.map) if (v > (m.get(k) ?? 0)) m.set(k, v); return m; }
`),
)('agrees with Node: %s', (row) => {
  expect(rejectionOf(row)).toBeUndefined();
});

test.each(
  rowsOf(`
  a / 2 + 1 → floating-point
  a * 0.5 → floating-point
  a * b → non-linear
  a % x.small → divisor
  1 / (x.small * -1) > 0 → divisor
  a + 9007199254740990 → 2^32
  (a * 1103515245 + 12345) % 2 ** 31 → 2^20
  x.small + 2 ** 53 → 9007199254740992
  [1][a] + 1 → NaN
  null >= a → another type
  a == '1' → ==
  'n' + a → strings
  [a] + '' → another type
  0n → BigInt
  Object.is(a % 2, 0) → built-in
  Math.random() → random
  new Date() → class
  Temporal.Now.instant() → class
  const t = new Temporal.Instant(0n) ¦ t.epochMilliseconds → class
  [10, 9, a].sort() → sorting
  [undefined, a].sort(() => 0) → sorting
  [a, b].sort((v, w) => v > w) → another type
  [a, b].sort(() => -1) → consistent
  [a, , b] → hole
  [a, b].includes(a, 1) → start index
  x.pair['0'] → of this array
  x.pair.map(Math.max) → another type
  [...x.host] → another type
  ({ ...x.host }) → another type
  new Set([{ a }, { a }]).size → object as a key
  x.row === x.rows[0] → identity
  x.pair === x.pair → identity
  { const l = x.list.map(() => ({})); return l[0] === l[1]; } → identity
  x.row.constructor → inherited
  ({ __proto__: x.row }).a → inherited
  'because' in (clause('c', x.flag) ?? {}) → violation
  Object.keys({ ...clause('c', x.flag) }).length → violation
  [...x.set][0] → order
  [...new Set(x.list)].filter((v) => v > a).length > 1 → size
  { const l = [...new Set(x.list)]; return [...l, ...l].length > 2; } → size
  (a > 0 ? x.list.filter((v) => v > 0) : [...new Set(x.list)]).length > 1 → size
  { const l = []; for (const v of new Set(x.list)) l.push(0); return l.length > 1; } → size
  x.list.join() → unbounded
  [a].join() → strings
  [x.pair].join() → another type
  [1, 2].join(null) → separator
  x.set.size * -1 < -1 → size
  x.set.size + 0.5 > 1 → size
  { const l = x.list.map((v) => (v > 0 ? 'p' : 'q')); [...new Set(l)]; return l.sort(); } → sort
  [...new Set(x.list.map((v) => (v > 0 ? 1 : v < 0 ? 2 : 3)))].map((v) => v % 2).sort((v, w) => v - w) → sort
  [...new Set(x.list.map((v) => (v > 0 ? 1 : 2)))].sort(() => 0) → order
  new Map([...x.map].flatMap(([k]) => [...x.smallSet].map((v) => [k, v]))) → order
  x.list.map((v) => () => v)[0]() → function in an unbounded
  x.pair.push(1) → shared
  { const l = [1], k = a > 0 ? l : [2]; k.push(3); return l; } → shared
  { const l = [1], p = a > 0 ? { l } : { l: [] }; l.push(3); return p; } → shared
  { const l = [a]; for (const v of l) if (l.length < 3) l.push(v); } → during a loop
  { const l = [], [p = l.push(1, 2), q] = l; return q; } → during a loop
  { const l = []; l[1] = a; return l; } → outside
  { const l = [a]; l.length = 0; return l; } → another type
  { const keys = x.smallSet.keys(); return [...keys, ...keys]; } → iterator
  { const s = new Set(), keys = s.keys(); s.add(a); return [...keys]; } → iterator
  { let n = 0; x.list.forEach(() => n++); return n; } → depend on each other
  { let n = 0; for (const v of x.list) n = v; return n; } → depend on each other
  { let n = 0; for (const v of x.list) if (v > n + 1) n = v; return n; } → depend on each other
  { let n = 0; for (const v of x.list) if (v > n && v !== n + 2) n = v; return n; } → depend on each other
  { let n = 0; const l = []; for (const v of x.list) { l.push(n); n = Math.max(n, v); } } → depend on each other
  { const m = new Map(); for (const k of x.set) m.set(k, m.has(k - 1)); return m; } → depend on each other
  { const m = new Map(x.map); for (const k of x.set) m.set(a, k); return m; } → depend on each other
  { const s = new Set(); for (const v of x.list) if (!s.has(v)) s.add(v + 1); return s; } → depend on each other
  { let n = 0; for (const v of x.list) { if (v > a) break; n = Math.max(n, v); } return n; } → leaving this loop
  { let n = 0; return [...x.smallSet].map(() => n++); } → side effect
  { for (const v of x.set) return v; } → leaving this loop
  { while (a > 0) a++; } → without a bound
  (function f() { return f(); })() → recursion
  { x.row.a = 1; } → assignment to a property
  { const p = { a }, q = a > 0 ? p : { a: 1 }; p.a = 2; return q; } → shared
  { const p = {}; if (a > 0) p.c = 1; return p; } → under a condition
  Array(2).map(() => 1) → holes
  JSON.stringify(a) === '1' → JSON.stringify
  JSON.stringify(x.row) === JSON.stringify(x.rows[0]) → any order
  JSON.stringify(Object.assign({}, a > 0 ? { a, b } : { b, a })) === JSON.stringify({ a, b }) → any order
  { let r = { l: [{ a, b }] }; for (const v of x.list) r = { l: [{ b, a }] }; return Object.keys(r.l[0]); } → depend on each other
  { const s = new Set(['p']); for (const v of x.list) s.delete(v > 0 ? 'p' : 'q'); return s.size; } → depend on each other
  { const m = new Map(); for (const i of x.list.keys()) if (i === 0 || m.get(i - 1) === 'p') m.set(i, 'p'); return m.has(1); } → depend on each other
  { let m = Infinity, f = false; for (const v of x.list) { f ||= m === Infinity; m = Math.min(m, v); } return f; } → depend on each other
  { let m = Infinity; for (const v of x.list) m = m === Infinity ? -99 : Math.min(m, v); return m; } → other than a maximum
  { const l = []; let f = true; for (let i = 0; i < Math.min(a, 3); i++) { if (f) l.push(i); f = false; } return l.length; } → depend on each other
  JSON.stringify(x.set) === JSON.stringify(x.map) → a Set
  { const c = 1; c = 2; } → constant
  { { const c = a, a = 1; } } → before its declaration
  { switch (a) { case 0: let c = 1; case 1: return c; } } → before its declaration
  { try { return x.rows[a].a; } catch {} } → try
  (async () => false)() → async
  (function () { return arguments[0]; })(a) → arguments
  ((arguments) => (function () { return arguments[0]; })(a))([9]) → arguments
  eval('a') → eval
  const c = 1 ¦ { return c; var c; } → var
  const f = () => 1 ¦ { { function f() {} } return f(); } → nested block
  const l = [] ¦ l.push(a) → shared
  let c = 0 ¦ c++ → changes
  let c = 0; const set = () => { [{ p: c = 1 }] = [{}]; } ¦ c → changes
  var c = 0; const set = () => { for (c of [1]); } ¦ c → changes
  let c = 0; const set = () => { switch (c++) { default: let c; } } ¦ c → changes
  let c = 0; const set = () => eval('c++') ¦ c → changes
  function f() {} const set = () => { f = null; } ¦ f() → changes
  const f = (() => { return () => c; const c = 1; })() ¦ f() → declaration
  const c = 2, f = (() => { return () => c; const c = 1; })() ¦ [c, f()] → declaration
  const o = { p: 1, f() { return this.p; } } ¦ o.f() → this
  const f = () => 1, g = (function f(v) { return v ?? (() => f(2)); })() ¦ [f(), g()] → named expression
  class C {} ¦ new C() → class
  class C { constructor() {} } ¦ C() → class
  class C { f = () => 1} ¦ C() → class
  const o = new (class { p = 1; })() ¦ o.p → class
  const o = new (class extends Map { has() { return true; } })() ¦ o.has(a) → class
  const o = Object.assign(new Map(), { has: () => true }) ¦ o.has(a) → class
  const o = { get p() { return 1; } } ¦ o.p → getters
  const o = Object.create({ p: 1 }) ¦ o.p → class
  const o = new Proxy({}, { get: () => 1 }) ¦ o.p → class
  const f = new Proxy(() => 1, { apply: () => 2 }) ¦ f() → class
  const f = ((v) => v).bind(null, 1) ¦ f(a) → bound
  const l = Array(2) ¦ l.some(() => true) → class
  const o = {}; o.p = o ¦ o.p.p → cycles
  new Set([0]).has(-a) → -0
  const c = -0 ¦ Math.min(c, 0) → -0
  const l = [NaN] ¦ l.includes(l[0]) → NaN
  const box = {}; with ({ c: 1 }) box.f = () => c ¦ box.f() → with
`).map((row) => row.split(' → ') as [string, string]),
)('refuses %s', (row, reason) => {
  expect(rejectionOf(row)).toContain(reason);
});

test('refuses a global variable, to which any module can assign', () => {
  try {
    expect(rejectionOf('globalThis.limit = 1 ¦ limit')).toContain('limit');
  } finally {
    Reflect.deleteProperty(globalThis, 'limit');
  }
});
