import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { always, counter, type Parts, SAFE } from '../../dev/testing/prover/counter.ts';
import { compile } from '../../models/compile/compile.ts';
import { openSolver, type Solver } from '../smt/solver.ts';
import { TooLarge } from '../smt/terms.ts';
import { checksOf, describedSubject } from '../systems/described.ts';
import { NO_EXCEPTION } from '../systems/subject.ts';
import { proveSubject } from './induction.ts';

const z3 = await openSolver({ program: 'z3' });
afterAll(() => z3.close());

/** `open` has the checks that do not hold. */
async function prove(parts: Parts, solver: Solver = z3) {
  const system = compile(counter(parts));
  const subject = () => describedSubject(system, system.sizes[0], {});
  const outcome = await proveSubject(subject, { solver, checks: checksOf(system) });
  const open = ('checks' in outcome ? outcome.checks : [])
    .filter(({ result }) => result !== 'holds')
    .map(({ action, condition, result }) => `${action}, ${condition}: ${result}`);
  return { outcome, open };
}

/** Each of the actions `copy` and `jump` breaks one invariant, far from the initial state. */
const TWO_FAULTS: Parts = {
  hosts: 2,
  actions: {
    copy: ({ state: { n }, update }) => update({ seen: n > 1_000 ? n + 1 : n }),
    jump: ({ state: { n }, me, hosts, update }) =>
      update({ word: n > 1_000 && me === hosts[1] ? 'high' : 'low' }),
  },
  invariants: {
    ...always(({ n, seen }) => seen <= n).invariants,
    low: ({ hosts }) => hosts.every(({ state }) => state.word === 'low'),
  },
};

const forQueries = (label: string, check: Solver['check']): Solver => ({
  name: z3.name,
  jobs: 1,
  close() {},
  check: (query) => (new RegExp(label).test(query.label) ? check(query) : z3.check(query)),
});

test('each failing check is found, also one that fails only at a later host', async () => {
  const { outcome, open } = await prove(TWO_FAULTS);
  expect(outcome).toMatchObject({ verdict: 'counterexample', condition: SAFE });
  expect(open).toEqual([`copy, ${SAFE}: fails`, 'jump, low: fails']);
});

test('a check on which the solver gives up is undecided, and the others are decided', async () => {
  const solver = forQueries(`\`copy\` at .(: ${SAFE})?$`, async () => ({ status: 'unknown' }));
  const { open } = await prove(TWO_FAULTS, solver);
  expect(open).toEqual([`copy, ${SAFE}: undecided`, 'jump, low: fails']);
});

test('a query that is too large names its action and condition', async () => {
  const solver = forQueries(`\`copy\` at .: ${SAFE}`, () => Promise.reject(new TooLarge()));
  const { outcome, open } = await prove(TWO_FAULTS, solver);
  expect(Object(outcome).message).toContain(`too large for "${SAFE}" and \`copy\` at a`);
  expect(open).toEqual([`copy, ${SAFE}: undecided`, 'jump, low: fails']);
});

test('no check holds for an action that leaves the subset', async () => {
  const halve = ({ state: { n }, update }) => update({ seen: n > 1_000 ? n * 0.5 : 0 });
  const { open } = await prove({ actions: { copy: TWO_FAULTS.actions.copy, halve } });
  expect(open).toEqual([
    `copy, ${SAFE}: fails`,
    `halve, ${SAFE}: undecided`,
    `halve, ${NO_EXCEPTION}: undecided`,
  ]);
});

test('an invariant whose formula is too large is named, with its line', async () => {
  const steps = Array.from({ length: 5_000 }, () => 1);
  function deep(first: number, seen: number): number {
    let sum = first;
    for (const step of steps) sum = sum > seen ? sum - step : sum;
    return sum;
  }
  const append = ({ state: { n, list }, update }) => update({ list: [n, ...list].slice(0, 2) });
  const invariant = always(({ list, n }) => list.every((each) => deep(each, n) >= 0));
  const { outcome } = await prove({ actions: { append }, ...invariant });
  expect(Object(outcome).message).toContain(`too large for "${SAFE}"`);
  const [file, line] = Object(outcome).location.split(':');
  expect(readFileSync(file, 'utf8').split('\n')[line - 1]).toContain('deep(each, n)');
});

test.each([
  ['a real step reaches', 0],
  ['only the formulas reach', 1_000],
])('unsupported code that %s needs no search in large collections', async (_, from) => {
  const searches = new Set<string>();
  const solver = forQueries(`\`tick\` at a: ${SAFE}`, (query) => {
    if (query.purpose === 'counterexample') searches.add(query.script);
    return z3.check(query);
  });
  const append = ({ state: { n, list }, update }) => update({ list: [...list, n] });
  const counted = always(
    ({ n, list }) => n < from || list.filter((each) => each > 0).length <= list.length + n,
  );
  const { outcome } = await prove({ actions: { append }, ...counted }, solver);
  expect(outcome).toMatchObject({ cause: 'unsupported', message: expect.stringContaining('size') });
  // Two sizes, each within and outside of the subset.
  expect(searches.size).toBeGreaterThan(0);
  expect(searches.size).toBeLessThanOrEqual(4);
});
