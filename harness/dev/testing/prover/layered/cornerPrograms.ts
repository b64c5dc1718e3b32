/** # Programs and inputs on which an approximation is easily wrong */
import type { Solver } from '../../../../prover/smt/solver.ts';
import { compareProgram, type ProgramComparison } from './comparePrograms.ts';
import type { Program } from './loopPrograms.ts';

const INPUT = {
  n: 2,
  xs: [3, 1, 3],
  rows: [
    { id: 0, cells: [1, 2] },
    { id: 1, cells: [] },
    { id: 0, cells: [1, 2] },
  ],
  m: new Map([
    [2, 5],
    [1, 7],
  ]),
  keys: new Set([1, 2]),
  big: new Map([[1n, 5n]]),
};

const COUNTING = '({ xs }) => { let a = 0; for (const x of xs) a++; return a; }';
const COUNTING_DOWN = '({ n }) => { let a = 0, k = n; while (k > 0) { k--; a++; } return a; }';

interface Corner extends Program {
  /** Default: `returns`. */
  readonly outcome?: 'throws' | 'outside the subset';
}

export const CORNERS = {
  'a variable that a loop changes': { source: COUNTING },
  'a counter that rises on a condition': {
    source: '({ xs }) => { let a = 5; for (const x of xs) if (x === 1) a++; return a; }',
  },
  'a counter that its own condition reads': {
    source: '({ xs }) => { let a = 0; for (const x of xs) if (a < 2) a++; return a; }',
  },
  'a counter in a loop that breaks': {
    source: `({ xs }) => {
      let a = 0;
      for (const x of xs) { if (x === 1) a++; if (x === 3) break; }
      return a;
    }`,
  },
  'a counter of equal elements': {
    source: '({ xs }) => xs.reduce((a, x) => (x === 3 ? a + 1 : a), 0)',
  },
  'an object that may be replaced by a changed copy': {
    source: `(a) => {
      const { n, xs, keys } = a;
      const changed = { ...a, n: n + 1, xs: [...xs, 0], keys: new Set(keys).add(9) };
      return [(n > 5 ? changed : a) === a, (n > 1 ? changed : a) === a, { ...a } === a];
    }`,
  },
  'a type that grows in each iteration': {
    source: `({ xs }) => {
      let tag = 'a';
      for (const x of xs) tag = tag === 'a' ? 'b' : tag === 'b' ? 'c' : 'd';
      return tag;
    }`,
  },
  'a field that changes through another': {
    source: `({ xs }) => {
      let s = { x: 0, y: 0, z: 4 };
      for (const x of xs) s = { ...s, x: s.y, y: 1 };
      return [s.x, s.z];
    }`,
  },
  'an array that a loop fills on a condition': {
    source: '({ xs }) => { const r = []; for (const x of xs) if (x > 1) r.push(x); return r; }',
  },
  'an array that a loop fills until it breaks': {
    source: `({ xs }) => {
      const r = [];
      for (const x of xs) { r.push(x); if (x === 3) break; }
      return r;
    }`,
  },
  'a Set that a loop fills and reads': {
    source: `({ xs }) => {
      const seen = new Set(), repeated = [];
      for (const x of xs) { if (seen.has(x)) repeated.push(x); seen.add(x); }
      return repeated;
    }`,
  },
  'an element that returns': {
    source: '({ xs }) => { for (const x of xs) if (x > 0) return x; return 0; }',
  },
  'no element that returns': {
    source: '({ xs }) => { for (const x of xs) if (x > 9) return x; return 0; }',
  },
  'an exception after an exit': {
    source: `({ xs }) => {
      for (const x of xs) { if (x === 3) return x; if (x === 1) throw new Error('skipped'); }
    }`,
  },
  'an endless loop after an exit': {
    source: `({ xs }) => {
      for (const x of xs) { if (x === 3) return x; for (let i = 2; i !== x; i++); }
    }`,
  },
  'a search that reads what its loop fills': {
    source: `({ xs, n }) => {
      let i = 0;
      const out = [];
      if (n > 5) for (const x of xs) { out.push(x); while (i < n && out.includes(i)) i++; }
      return i;
    }`,
  },
  'a loop that changes its own Map': {
    source: `({ m }) => {
      const own = new Map(m);
      for (const [k, v] of own) own.set(k, v + 1);
      return own.get(1);
    }`,
  },
  'an invariant that is false at first': { source: COUNTING, invariant: '({ a }) => a > 3' },
  'an invariant that an iteration breaks': { source: COUNTING, invariant: '({ a }) => a === 0' },
  'an invariant over the elements so far': {
    source: COUNTING,
    invariant: '({ a }, seen) => a === seen.length',
  },
  'an invariant of a loop that breaks': {
    source: '({ xs }) => { let a = 0; for (const x of xs) { if (x === 1) break; a++; } return a; }',
    invariant: '({ a }, seen) => a === seen.length && seen.every((x) => x !== 1)',
  },
  'an invariant of `while`': {
    source: COUNTING_DOWN,
    invariant: '({ a, k, n }) => k >= 0 && a + k === n',
  },
  'the index in `reduce` over a concatenation': {
    source: "({ xs }) => [0, ...xs].reduce((tag, _, i) => (i === 1 ? 'hit' : tag), 'miss')",
  },
  'the key in `forEach` over an extended Map': {
    source: `({ m }) => {
      const keys = new Set();
      new Map([['a', 0], ...m]).forEach((_, key) => { keys.add(key === 1); });
      return keys.has(true);
    }`,
  },
  'known elements after sorting': {
    source: `({ xs }) => [{ k: 9, own: true }, { k: 8, own: true }, ...xs.map((k) => ({ k, own: false }))]
      .sort((a, b) => a.k - b.k).filter(({ own }) => own)[0].k`,
  },
  'the first element after sorting': { source: '({ xs }) => xs.toSorted((a, b) => a - b)[0]' },
  'a comparator that is never called': {
    source: '({ xs }) => xs.slice(0, 1).toSorted((a, b) => a.none.k - b).length',
  },
  'the order after filtering': {
    source: '({ xs }) => xs.map((x, index) => x + index).filter((x) => x > 2)',
    needsOrder: true,
  },
  'the size of a Set': { source: '({ keys, m }) => [keys.size, m.size]' },
  'a size for each element': {
    source: '({ rows }) => rows.map(({ cells }) => cells.filter((x) => x > 0).length)',
  },
  'the least and the greatest': { source: '({ xs }) => [Math.min(...xs), Math.max(...xs)]' },
  'equal objects that are not the same': { source: '({ rows }) => rows[0] === rows[2]' },
  'an object that is read twice': { source: '({ rows }) => rows[0] === rows[0]' },
  'a loop that exits elsewhere for each element': {
    source: '({ xs }) => xs.map((x) => { for (const y of xs) if (y === x) return y; return 0; })',
  },
  'objects that are compared for each element': {
    source: '({ rows }) => rows.map((row) => row === rows[0])',
  },
  'Sets with the same elements in another order': {
    source:
      '({ keys }) => identical(new Set([...keys].sort((a, b) => b - a)), new Set([...keys].sort((a, b) => a - b)))',
  },
  'a Map and its copy': { source: '({ m }) => identical(new Map([...m]), m)' },
  'arrays from two branches': {
    source: '({ n, xs }) => identical(n > 5 ? xs : xs.slice(1), xs)',
  },
  'an element that changes after a comparison': {
    source: `({ xs }) => {
      const inner = [], a = [inner], b = xs.slice(0, 1).map(() => []);
      const before = identical(a, b);
      inner.push(1);
      return [before, identical(a, b)];
    }`,
    outcome: 'outside the subset',
  },
  'a field with a dot in its name': {
    source: `({ xs }) => {
      let last;
      for (const x of xs) last = { 'a.b': 0, a: { b: 1 } };
      return last === undefined ? 0 : last.a.b - last['a.b'];
    }`,
  },
  'quotients in a variable of a loop': {
    source: `({ n, xs }) => {
      const half = n / 2, third = n / 3, quarter = n / 4;
      let share = half;
      for (const x of xs) share = x === 9 ? quarter : x === 3 ? third : share;
      return [share < 1, share > 0];
    }`,
    outcome: 'outside the subset',
  },
  'a closure in the initializer of a loop': {
    source: `({ n }) => {
      for (let i = 0, first = () => i; i < n; i++) if (first() !== i) return true;
      return false;
    }`,
  },
  'a comparator that returns a bigint': {
    source: '({ xs }) => xs.map((x) => (x > 1 ? 1n : 2n)).sort((a, b) => a - b).length',
    outcome: 'throws',
  },
  'a comparator with a side effect': {
    source: `({ xs }) => {
      let hasMetItself = false;
      [0, ...xs].sort((a, b) => { if (a === 0 && b === 0) hasMetItself = true; return 0; });
      return hasMetItself;
    }`,
    outcome: 'outside the subset',
  },
  'a shift of a number below 32 bits': { source: '({ n }) => (0 - n - 2147483648) >> 1' },
  'a fact that is recorded twice': { source: '({ n }) => withFacts([], [n, 2]).length' },
  'a majority of strings': { source: "() => isMajority(['a'], () => true)" },
  'a majority with a truthy condition': { source: '({ xs }) => !isMajority(xs, () => 1)' },
  'the number of keys': { source: '({ m }) => [countKeys(m), countKeys(new Map(m).set(9, 0))]' },
  'the size of a Map that is filtered in one branch': {
    source: `({ n, m }) => {
      const few = new Map([...m].filter(([key]) => key > 1));
      return [countKeys(m), (n > 1 ? m : few).size, (n > 2 ? m : few).size, (n > 1 ? few : m).size];
    }`,
  },
  'keys that a Set and a list just cover': {
    source: '({ m }) => [pigeonhole(m, new Set([1]), [2]), countKeys(m)]',
  },
  'keys that nothing covers': {
    source: '({ m }) => [pigeonhole(m, new Set([1]), []), countKeys(m)]',
  },
  'a Set and its array': { source: '({ keys }) => identical([...keys], keys)' },
  'a fact that a list already has': { source: '({ xs }) => withFacts(xs, [1]).length' },
  'a comparison of two Logs that is approximated for each element': {
    source: `({ xs, rows }) => Log.from(xs).isPrefixOf(
      Log.from(xs.map((x) => x + 9)),
      (a, b) => a === b || (rows[0] === (a > 1 ? rows[0] : rows[1])) === a > 1,
    )`,
  },
  bigints: { source: '({ big }) => [...big].map(([key, value]) => value - key + 1n)' },
  'a remainder': { source: '({ n, xs }) => [n % xs.length, (n + 1) % xs.length]' },
} satisfies Record<string, Corner>;

export type CornerName = keyof typeof CORNERS;

export const compareCorner = (name: CornerName, solver: Solver): Promise<ProgramComparison> =>
  compareProgram(CORNERS[name], [INPUT], solver);
