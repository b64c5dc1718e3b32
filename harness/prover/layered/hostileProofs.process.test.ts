/** # Proofs of false statements that exploit a difference between a value and its formula */
import { afterAll, expect, test } from 'vitest';
import { added, has, identical, withFacts } from '../../../refinement/framework/proof/facts.ts';
import { proveLayered } from '../proveLayered.ts';
import { openSolver } from '../smt/solver.ts';
import { requirePlainTables } from './plainTables.ts';
import { INTEGER } from './shorthands.ts';
import { summaryOf } from './testing/flawedToys.ts';
import { type Attempt, GHOST, LIMIT, statedToy } from './testing/statedToys.ts';
import { PROOF } from './testing/toy.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const prove = async (attempt: Attempt) =>
  summaryOf(await proveLayered(statedToy(attempt), { solver, effort: 0.02 }));

const isSeven = (value) => value === 7;
const isArray = (value) => Array.isArray(value);
const isOrigin = (point) => identical(point, { x: 0 });
const isListed = (point) => has([[{ x: 0 }]], [point]);
const returnsFalse = (...reads: string[]) => ({ reads, ensures: (result) => !result });

const supplied = (value) => value;
const supplied1 = (_) => 0;

const point = (x) => ({ x });
const namesakes = [];
{
  const point = { x: (x) => x + 1 };
  namesakes.push(point.x);
}

test.each([
  ['a part of a number', () => !isSeven(7), { isSeven: returnsFalse() }, /postcondition/],
  ['a part of an array', () => !isArray([1]), { isArray: returnsFalse('length') }, /postcondition/],
  ['a compared part', () => !isOrigin({ x: 0 }), { isOrigin: returnsFalse('x') }, /does not list/],
  ['a part in a fact', () => !isListed({ x: 0 }), { isListed: returnsFalse('x') }, /does not list/],
  ['the name of a parameter', () => supplied(3) === supplied1(3), { supplied1: {} }, /reserved/],
  [
    'the name of a result',
    () => point(1).x === namesakes[0](1),
    { point: {}, 'point.x': {} },
    /the statement: claim/,
  ],
])('a contract with %s proves no false claim', async (_, claim, contracts, expected) => {
  expect(claim()).toBe(false);
  const parameters = [[supplied, INTEGER]] as const;
  expect(await prove({ guarantees: { claim }, proof: { contracts }, parameters })).toMatch(
    expected,
  );
});

const recording = (extra) => (h, step) => ({ ...h, ...PROOF.record(h, step), extra });
const staysWithinLimit = (h, next) =>
  added(h.announced, next.announced).every(({ value }) => value <= LIMIT);

test.each([
  [
    'a fact that is recorded twice',
    ['a'],
    (facts) => withFacts(facts, [7, 7]).filter(isSeven).length === 1,
  ],
  [
    'a fact that is recorded again',
    ['a'],
    (facts) => withFacts([...facts, 7], [7]).filter(isSeven).length === 1,
  ],
  [
    'the order of facts of two types',
    [{ b: 1 }, { a: 1 }],
    (facts) =>
      facts.some(({ b }) => b === 1)
      && new Map(facts.map(({ a, b }) => [a ?? b, a === undefined])).get(1) === false,
  ],
])('a rule about %s excludes no real step', async (_, facts, holds) => {
  expect(holds(facts)).toBe(true);
  const rules = {
    ...PROOF.rules,
    trap: (h, next) => staysWithinLimit(h, next) || holds(next.extra),
  };
  const proof = { rules, record: recording([facts.at(-1), ...facts]) };
  expect(await prove({ limit: LIMIT, first: { extra: [] }, proof })).toMatch(
    /the statement: .*`next`/,
  );
});

// The interpreter reads `zero * zero` only where it knows the constant.
test('the abstraction function must be readable for any ghost state', async () => {
  const initial = () => ({ lags: true, zero: 0, previous: 0, bound: 0 });
  const ghost = {
    initial,
    advance: ({ bound }, h, next) => ({
      ...initial(),
      previous: bound,
      bound: GHOST.advance(bound, h, next),
    }),
    invariants: { bounds: ({ bound }, h) => h.announced.every(({ value }) => value <= bound) },
  };
  const stateOf = (_, { lags, zero, previous, bound }) => ({
    bound: lags ? previous + zero * zero : bound,
  });
  expect(await prove({ limit: LIMIT, ghost, stateOf })).toMatch(
    /the ghost state: never non-linear/,
  );
});

test('a lemma must be readable for any history', async () => {
  const hasStarted = (h) => h.extra.hasStarted;
  const outcome = await prove({
    limit: LIMIT,
    first: { extra: { hasStarted: false, zero: 0 } },
    proof: {
      record: recording({ hasStarted: true, zero: 0 }),
      lemmas: { ...PROOF.lemmas, trap: (h) => hasStarted(h) || h.extra.zero * h.extra.zero === 0 },
      rules: { ...PROOF.rules, before: hasStarted, after: (_, next) => hasStarted(next) },
    },
    ghost: { invariants: { idle: (_, h) => !hasStarted(h) && h.announced.length === 0 } },
  });
  expect(outcome).toBe('unproved: reading the conditions: trap');
});

test.each([
  ['a function', () => true, 'trap'],
  ['a symbol', {}, Symbol.iterator],
])('%s hides no getter', (_, table, key) => {
  const corollaries = Object.defineProperty(table, key, { get: () => staysWithinLimit });
  expect(() => requirePlainTables({ corollaries })).toThrow('a proof with a getter');
});

function hasAny(elements) {
  let isFound = false;
  for (const _ of elements) isFound = true;
  return isFound;
}

test('a loop invariant must be readable for elements without positions', async () => {
  const guarantees = { idle: ({ events }) => !hasAny(events) };
  const invariant = ({ isFound }, seen) => (seen.length === 0 ? !isFound : [...seen].push(0) >= 1);
  const loops = { ...PROOF.loops, hasAny: invariant };
  expect(await prove({ guarantees, proof: { loops } })).toMatch(/never this result of `push`/);
});

test('a table cannot change during the proof', async () => {
  const corollaries = { trap: () => true };
  const some = () => Reflect.set(corollaries, 'trap', staysWithinLimit);
  const proof = { corollaries, uses: { 'only hosts': { some, toString: () => 'only hosts' } } };
  expect(await prove({ limit: LIMIT, proof })).toMatch(/the statement: .*`next`/);
});
