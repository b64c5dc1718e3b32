// @module-tag deep
/** # Proofs of false statements that exploit a difference between a value and its formula */
import { afterAll, expect, test } from 'vitest';
import { added, has, identical, withFacts } from '../../../refinement/framework/proof/facts.ts';
import { Log } from '../../../spec/framework/log.ts';
import { summaryOf } from '../../dev/testing/prover/layered/flawedToys.ts';
import {
  type Attempt,
  GHOST,
  LIMIT,
  statedToy,
} from '../../dev/testing/prover/layered/statedToys.ts';
import { PROOF, toySubject } from '../../dev/testing/prover/layered/toy.ts';
import { proveLayered } from '../proveLayered.ts';
import { openSolver } from '../smt/solver.ts';
import { LOG } from './modelled.ts';
import { requirePlainTables } from './plainTables.ts';
import { INTEGER } from './shorthands.ts';
import type { LayeredSubject } from './subject.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const summarize = async (subject: LayeredSubject) =>
  summaryOf(await proveLayered(subject, { solver, effort: 0.02 }));
const prove = (attempt: Attempt) => summarize(statedToy(attempt));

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

/** The interpreter cannot add it to an unknown number. */
const LARGE = 2 ** 33;

function addsOnce(number) {
  let sum = LARGE;
  while (number > 0) {
    const old = sum;
    sum = 0;
    return old + number > 0;
  }
  return false;
}

function visits(numbers, offset) {
  for (const _ of [...numbers, LARGE]);
  return offset > 0;
}

function refills(numbers, count) {
  let kept = numbers.filter((number) => number > 0);
  if (count > 1) for (let index = 0; index < count; index++) kept = numbers;
  return count > 1 && kept.length >= 0;
}

const indicesOf = (hosts) => hosts.map((_, index) => index);

test.each([
  ['the first values of its variables', (hosts) => addsOnce(hosts.length), {}],
  [
    'its whole list',
    (hosts) => visits(indicesOf(hosts), hosts.length),
    { visits: ({ offset }, seen) => seen.every((each) => each + offset >= offset + each) },
  ],
  [
    'variables that another branch has left unchanged',
    (hosts) => refills(indicesOf(hosts), hosts.length),
    { refills: ({ index, kept }) => index === 0 || [...kept].push(0) >= 1 },
  ],
])('a loop must be readable for %s', async (_, holds, loops) => {
  expect(holds(['a', 'b'])).toBe(true);
  const guarantees = { claim: (_, hosts) => !holds(hosts) };
  expect(await prove({ guarantees, proof: { loops: { ...PROOF.loops, ...loops } } })).toMatch(
    /the statement: never/,
  );
});

function countHosts(hosts) {
  let count = 0;
  for (const _ of hosts) count++;
  return count;
}

test.each([
  [
    'throws for many hosts',
    ({ hosts }) => hosts.length <= LIMIT || hosts[-1].length > 0,
    (_, hosts) => hosts.length <= LIMIT,
    /the initial state: no exception/,
  ],
  [
    'is false once there is a history',
    (_, h) => h === undefined,
    (_, hosts) => hosts.every(({ first }) => first === 0),
    /the theorems: claim/,
  ],
])(
  'a loop invariant of the constructor that %s hides no host',
  async (_, trap, claim, expected) => {
    const invariant = (variables, _, h) => trap(variables, h);
    const toy = toySubject({ add: { loops: { countHosts: invariant }, theorems: { claim } } });
    const build = (hosts, settings) => {
      const { protocol, initialHistory } = toy.build(hosts, settings);
      const first = countHosts(hosts);
      const init = (me) => ({ ...protocol.init(me), first });
      return { protocol: { ...protocol, init }, initialHistory };
    };
    expect(await summarize({ ...toy, build })).toMatch(expected);
  },
);

test('the size of a Map says nothing of one with other keys in its place', async () => {
  const byName = new Map([['a', 1]]);
  const isByName = (extra) =>
    'isNamed' in extra ? extra.map.size > 0 && identical(extra.map, byName) : extra.map.size < 0;
  const trap = (h, next) => staysWithinLimit(h, next) || isByName(next.extra);
  const proof = {
    rules: { ...PROOF.rules, trap },
    record: recording({ isNamed: true, map: byName }),
  };
  const first = { extra: { map: new Map([[1, 1]]) } };
  expect(await prove({ limit: LIMIT, first, proof })).toMatch(/the statement: .*`next`/);
});

test('a Log of facts may repeat one', async () => {
  const repeats = (facts) => Log.from(facts.filter(isSeven)).length > 1;
  const trap = (h, next) => staysWithinLimit(h, next) || repeats(next.extra);
  const proof = { rules: { ...PROOF.rules, trap }, record: recording([7, 7]) };
  const toy = statedToy({ limit: LIMIT, first: { extra: [] }, proof });
  expect(await summarize({ ...toy, unread: [LOG] })).toMatch(/the statement: .*`next`/);
});

test('a bigint has no JSON text', async () => {
  const claim = () => JSON.stringify([1n]) !== JSON.stringify([2n]);
  expect(claim).toThrow(TypeError);
  expect(await prove({ guarantees: { claim } })).toMatch(/never `JSON.stringify` of a bigint/);
});
