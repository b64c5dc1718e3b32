// @module-tag deep
import { readFileSync } from 'node:fs';
import { afterAll, describe, expect, test } from 'vitest';
import {
  always,
  counter,
  type Parts,
  proveDescription,
  type State,
  ZERO,
} from '../../dev/testing/prover/counter.ts';
import { PAIRS } from '../../dev/testing/prover/pairs.ts';
import { openSolver, type Solver, SolverError } from '../smt/solver.ts';
import { NO_EXCEPTION, REFINES } from '../systems/subject.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const prove = (parts: Parts) => proveDescription(counter(parts), solver);

describe.each(Object.entries(PAIRS))('%s', (_, { right, wrong, condition, action }) => {
  test('the right system is proved', async () => {
    const outcome = await proveDescription(right, solver);
    expect(outcome, JSON.stringify(outcome)).toMatchObject({
      verdict: 'proved',
      conditions: expect.arrayContaining([condition]),
    });
  });

  test('the wrong system has a counterexample', async () => {
    const outcome = await proveDescription(wrong, solver);
    expect(outcome, JSON.stringify(outcome)).toMatchObject({ condition, step: { action } });
  });
});

test.each<[string, string, Parts]>([
  [
    'contradictory invariants',
    'odd',
    {
      invariants: {
        even: ({ hosts }) => hosts[0].state.n % 2 === 0,
        odd: ({ hosts }) => hosts[0].state.n % 2 === 1,
      },
    },
  ],
  ['one of its choices', 'safe', { initial: ({ choose }) => ({ ...ZERO, seen: choose([0, 1]) }) }],
  [
    '`spec.initial`',
    REFINES,
    { spec: { view: () => 0, initial: { one: (n) => n === 1 }, next: {} } },
  ],
])('the initial state is a counterexample for %s', async (_, condition, parts) => {
  const outcome = await prove(parts);
  expect(outcome).toMatchObject({ verdict: 'counterexample', condition });
  expect(outcome).not.toHaveProperty('step');
});

test('`ghost.sent` does not get the packets of a loop statement by statement', async () => {
  const limit = 1_000;
  const outcome = await prove({
    actions: {
      append: ({ state: { n, list }, update }) => update({ list: [n, ...list], word: 'low' }),
      announce({ state: { list }, me, send, update }) {
        for (const n of list) {
          if (n <= limit) send(me, { type: 'value', n });
          else send(me, { type: 'parts' });
        }
        update({ word: list.some((n) => n > limit) ? 'high' : 'low' });
      },
    },
    ghost: {
      initial: () => 0,
      sent: (ghost, { msg }) => (msg.type === 'value' ? Math.min(ghost, 0) : Math.max(ghost, 1)),
    },
    invariants: { last: ({ hosts, ghost }) => hosts[0].state.word === 'low' || ghost >= 1 },
  });
  expect(outcome).toMatchObject({
    verdict: 'undecided',
    message: expect.stringContaining('depend on each other'),
  });
});

test('a contradictory packet invariant proves nothing', async () => {
  const outcome = await prove({
    actions: { announce: ({ me, send }) => send(me, { type: 'value', n: 0 }) },
    packetInvariants: { never: () => false },
  });
  expect(outcome).toMatchObject({ verdict: 'counterexample', condition: 'never' });
});

test.each([
  [3, []],
  [400, [expect.stringContaining('beyond the first 300 functions')]],
])('a proof with %i helpers reports whether all were inspected', async (length, notChecked) => {
  const helpers = Array.from({ length }, (_, index) => (n: number) => n === index);
  const outcome = await prove({ sometimes: { one: ({ hosts }) => helpers[1](hosts[0].state.n) } });
  expect(outcome).toMatchObject({ verdict: 'proved', notChecked });
});

describe('code outside the subset is named with its file and line', () => {
  /** Only the formulas reach `compute`. */
  const far = (compute: (n: number) => number): Parts => ({
    actions: { copy: ({ state: { n }, update }) => update({ seen: n < 1_000 ? 0 : compute(n) }) },
  });
  class Box {
    readonly n = 0;
  }
  let calls = 0;
  const shared = { n: 0 };
  const [cache, tickets] = [new Set([1]), [1]];
  const take = (queue: number[]): number => (queue.length > 0 ? (queue.pop() ?? 0) : 0);
  function collatz(start: number): number {
    let n = start;
    while (n > 1) n = n % 2 === 0 ? Math.floor(n / 2) : 3 * n + 1;
    return n;
  }
  const order = [0, 1];
  const lastOf = (list: number[]): number => list.reverse()[0];
  const limits = { seen: [0] };
  const announce = ({ me, send }) => send(me, { type: 'value', n: 0 });

  test.each<[string, RegExp, string, Parts]>([
    ['a loop without a bound', /loop/, 'while (n > 1)', far(collatz)],
    ['floating point', /floating/, 'n * 0.5', far((n) => n * 0.5)],
    ['a class', /class/, 'new Box()', far(() => new Box().n)],
    ['a variable that changes', /`calls`/, 'calls++', far(() => calls++)],
    ['a random number', /random/, 'Math.random()', far(() => Math.floor(Math.random()))],
    ['an invariant', /floating/, 'n * 0.25', always(({ n }) => n < 1_000 || n * 0.25 < 900)],
    [
      'floating point in a state',
      /floating/,
      'state.n * 0.75',
      { actions: { copy: ({ state, update }) => update({ seen: state.n * 0.75 }) } },
    ],
    [
      'a class in a state',
      /class/,
      'new Box()',
      { actions: { copy: ({ update }) => update({ word: new Box() as never }) } },
    ],
    [
      'a side effect after defer',
      /./,
      'shared.n = 1',
      {
        actions: { announce },
        on: {
          value({ defer }) {
            defer();
            shared.n = 1;
          },
        },
      },
    ],
    [
      'a side effect without a quorum',
      /./,
      'shared.n = 2',
      {
        collects: ['value'],
        actions: {
          announce,
          agree({ quorum }) {
            if (quorum(1, { type: 'value' }).length === 0) shared.n = 2;
          },
        },
      },
    ],
    [
      'a change that happens only once',
      /shared/,
      'queue.pop()',
      { actions: { copy: ({ state, update }) => update({ seen: state.n + take(tickets) }) } },
    ],
    [
      'a change by a helper, on a path that no behaviour takes',
      /captured value `order`/,
      'list.reverse()',
      {
        ...far(() => order[0]),
        sometimes: { late: ({ hosts }) => hosts[0].state.n > 1_000 && lastOf(order) > 0 },
      },
    ],
    [
      'a change in `sometimes`',
      /captured/,
      'limits.seen[0]++',
      { ...far(() => limits.seen[0]), sometimes: { counted: () => limits.seen[0]++ > 0 } },
    ],
    [
      '-0 in a state',
      /-0/,
      'update({ seen: -state.n })',
      { actions: { copy: ({ state, update }) => update({ seen: -state.n }) } },
    ],
    [
      '-0 in a view',
      /-0/,
      '(1_000 - hosts[0].state.n) * 0',
      {
        spec: { view: ({ hosts }) => (1_000 - hosts[0].state.n) * 0, next: { never: () => false } },
      },
    ],
    [
      'a duplicate key',
      /duplicate key `invariants`/,
      'weak',
      {
        // biome-ignore lint/suspicious/noDuplicateObjectKeys: the mistake under test
        invariants: { strong: () => false },
        invariants: { weak: () => true },
      },
    ],
    [
      'a change of a collection after defer',
      /shared/,
      'cache.clear()',
      {
        actions: { announce },
        on: {
          value({ state, defer }) {
            defer();
            if (state.n === 1_000) cache.clear();
          },
        },
      },
    ],
    [
      'a change of a collection without a second quorum',
      /shared/,
      'cache.clear()',
      {
        collects: ['value'],
        actions: {
          announce,
          agree({ state, quorum }) {
            const found = [0, 1].flatMap((n) => quorum(1, { type: 'value', n }));
            if (found.length === 1 && state.n === 1_000) cache.clear();
          },
        },
      },
    ],
    [
      'a side effect in a throw after defer',
      /`throw` with/,
      'cache.add(2)',
      {
        actions: { announce },
        on: {
          value({ state, defer }) {
            defer();
            if (state.n === 1_000) throw cache.add(2);
          },
        },
      },
    ],
  ])('%s', async (_, message, code, parts) => {
    const outcome = await prove(parts);
    expect(outcome, JSON.stringify(outcome)).toMatchObject({
      cause: 'unsupported',
      message: expect.stringMatching(message),
      location: expect.stringContaining('induction.process.test.ts:'),
    });
    const [file, line] = Object(outcome).location.split(':');
    expect(readFileSync(file, 'utf8').split('\n')[line - 1]).toContain(code);
  });

  test('all places are reported in one run, each with its own advice', async () => {
    const outcome = await prove({
      actions: {
        first: ({ update }) => update({ seen: Date.now() * 0 }),
        second({ state, update }) {
          if (`${state.word}`.endsWith('w')) update({ seen: Math.round(state.n) });
        },
      },
      ...always(({ n }) => n < 1_000 || n * 0.125 < n),
    });
    const findings = [outcome, ...Object(outcome).others].map(
      ({ message, hint }) => `${message} ${hint}`,
    );
    for (const expected of [/`now`.*timeout/, /`endsWith`/, /`round`.*floor/, /floating.*integers/])
      expect(findings).toContainEqual(expect.stringMatching(expected));
    expect(findings).toHaveLength(4);
  });

  test('a local copy may change, and so may data that the proof does not read', async () => {
    const vectors = { add: (a: number, b: number) => a + b };
    const sizeWithZero = (cache: Set<number>) => cache.add(0).size;
    const outcome = await prove({
      ...far(() => vectors.add(sizeWithZero(new Set(cache)), 1)),
      sometimes: { counted: () => shared.n++ > 0 },
    });
    expect(outcome).toMatchObject({ verdict: 'proved' });
  });

  test('unless the invariants make it unreachable', async () => {
    const outcome = await prove({
      actions: {
        copy: ({ state: { n, seen }, update }) => update({ seen: seen > n ? n * 0.5 : n }),
      },
    });
    expect(outcome).toMatchObject({ verdict: 'proved' });
  });
});

test.each<[string, string, Solver['check']]>([
  ['crashes', 'solver', () => Promise.reject(new SolverError('z3 crashed (SIGSEGV)'))],
  ['gives up', 'solver', async () => ({ status: 'unknown' })],
  ['proves everything', 'mismatch', async () => ({ status: 'unsat' })],
])('nothing is proved with a solver that %s', async (_, cause, check) => {
  const faulty = { name: 'faulty', jobs: 1, check, close() {} };
  const outcome = await proveDescription(PAIRS['an invariant'].wrong, faulty);
  expect(outcome).toMatchObject({ verdict: 'undecided', cause });
});

describe('ranges of numbers', () => {
  const setting = (next: (state: State) => number, first = 1): Parts => ({
    initial: () => ({ ...ZERO, seen: first }),
    actions: {
      next: ({ state, choose, update }) =>
        update({ seen: choose([true, false]) ? first : next(state) }),
    },
    ...always(({ seen }) => seen >= 0),
  });
  const fromStranger = (limit: number): Parts => ({
    strangers: true,
    messages: { value: { n: 'number' } } as never,
    on: {
      value({ message: { n }, update }) {
        if (Number.isSafeInteger(n) && n >= 0 && n <= limit) update({ n });
      },
    },
    ...always(({ n }) => n >= 0),
  });

  test.each<[string, number, Parts]>([
    ['a capped product', 48, setting(({ seen }) => Math.min(2 * seen, 60_000))],
    ['a sum with a small number', 48, setting(({ seen, n }) => seen + (n % 100))],
    ['a multiple of a counter', 40, setting(({ n }) => 1_000 * n + 1)],
    ["a stranger's number with a bound", 48, fromStranger(1_000)],
  ])('%s is proved, if counters stay below 2^%i', async (_, counterBits, parts) => {
    expect(await prove(parts)).toMatchObject({ verdict: 'proved', counterBits });
  });

  test.each<[string, RegExp, Parts]>([
    ['a number that doubles', /product/, setting(({ seen }) => 2 * seen)],
    ['a number that is added to itself', /sum/, setting(({ seen }) => seen + seen)],
    ['a sum of a counter in each step', /sum/, setting(({ seen, n }) => seen + n)],
    ['a counter that starts near the limit', /sum/, setting(({ seen }) => seen + 1, 2 ** 53 - 1e6)],
    ['a counter that a stranger sets', /sum/, fromStranger(Number.MAX_SAFE_INTEGER)],
  ])('%s may overflow', async (_, operation, parts) => {
    expect(await prove(parts)).toMatchObject({
      cause: 'overflow',
      message: expect.stringMatching(operation),
      location: expect.stringMatching(/(?:process\.test|counter)\.[jt]s:\d/),
    });
  });
});

describe('a vacuous proof', () => {
  const view = ({ hosts }) => hosts[0].state.n;

  test.each<[string, RegExp, object]>([
    ['a misspelt field', /`sen`.*mean `seen`/, always((state) => !(state.sen > state.n))],
    ['a misspelt field with a default', /`sen`/, always((state) => (state.sen ?? 0) <= state.n)],
    [
      'a field of the wrong record',
      /`seen`.*name, state/,
      { invariants: { safe: ({ hosts }) => !hosts[0].seen } },
    ],
    [
      'a view without `return`',
      /`spec.view`/,
      {
        spec: {
          view: ({ hosts }) => {
            hosts[0].state.n;
          },
          next: { never: () => false },
        },
      },
    ],
    [
      'a callback in the view that returns nothing',
      /view/,
      {
        spec: {
          view: ({ hosts }) => hosts.map(() => undefined),
          next: { grows: (before, after) => after[0] > before[0] },
        },
      },
    ],
    [
      'a relation without `return`',
      /relation/,
      {
        spec: {
          view,
          next: (before, after) => {
            after < before;
          },
        },
      },
    ],
  ])('is refused for %s', async (_, text, parts) => {
    const outcome = Object(await prove(parts));
    expect(outcome, JSON.stringify(outcome)).toMatchObject({ cause: 'vacuous' });
    expect(`${outcome.message} ${outcome.hint}`).toMatch(text);
  });

  test('is not suspected of optional fields, or of a relation that throws', async () => {
    const isWithin = (n: number, { margin = 0 } = {}) => n >= -margin;
    const next = (before, after) => {
      if (after < before) throw new Error('it shrinks');
    };
    const outcome = await prove({
      actions: { announce: ({ me, send }) => send(me, { type: 'parts' }) },
      packetInvariants: { short: ({ msg }) => !msg.list && isWithin(0) },
      spec: { view, next },
    });
    expect(outcome, JSON.stringify(outcome)).toMatchObject({ verdict: 'proved' });
  });

  test('names the conditions that cannot be false', async () => {
    const outcome = await prove({
      actions: { copy: ({ state, update }) => update({ seen: state.n }) },
      invariants: {
        trivial: ({ hosts: [{ state }] }) => state.seen <= state.n || state.seen > 0,
        safe: ({ hosts: [{ state }] }) => state.seen <= state.n,
      },
    });
    expect(outcome).toMatchObject({ verdict: 'proved', tautologies: ['trivial'] });
  });
});

test('a counterexample may need as many elements as a constant allows', async () => {
  const outcome = await prove({
    actions: {
      add({ state: { list }, update }) {
        if (list.length <= 20) update({ list: [...list, 0] });
      },
    },
    ...always(({ list }) => list.length <= 20),
  });
  expect(Object(outcome).step?.after.hosts[0].list, JSON.stringify(outcome)).toHaveLength(21);
});

test.each([
  [1_000, 'counterexample'],
  [-1, 'proved'],
])('`choose` takes any element of an unbounded Set, also %i', async (avoided, verdict) => {
  const outcome = await prove({
    actions: {
      add: ({ state, update }) => update({ set: new Set(state.set).add(state.n) }),
      pick({ state, choose, update }) {
        if (state.set.size > 0) update({ seen: choose([...state.set]) });
      },
    },
    ...always(
      ({ n, seen, set }) => seen <= n && seen !== avoided && [...set].every((each) => each <= n),
    ),
  });
  expect(outcome, JSON.stringify(outcome)).toMatchObject({ verdict });
});

test.each<[string, (turn) => unknown]>([
  ['a second argument of `update`', ({ update }) => update({ seen: 0 }, { n: 0 })],
  ['a third argument of `send`', ({ me, send }) => send(me, { type: 'parts' }, { type: 'parts' })],
  ['`defer` in an action', ({ defer }) => defer()],
  ['a quorum by an undeclared field', ({ quorum }) => quorum(1, { type: 'value', m: 0 })],
])('%s is an exception in the formulas, too', async (_, misuse) => {
  const late = (turn) => {
    if (turn.state.n === 1_000) misuse(turn);
  };
  const outcome = await prove({ collects: ['value'], actions: { late } });
  expect(outcome, JSON.stringify(outcome)).toMatchObject({ condition: NO_EXCEPTION });
});
