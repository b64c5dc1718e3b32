// @module-tag deep
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { FLAWS, proveToy, summaryOf } from '../../dev/testing/prover/layered/flawedToys.ts';
import {
  type Host,
  type Message,
  receive,
  toySubject,
} from '../../dev/testing/prover/layered/toy.ts';
import { openSolver, type Solver, SolverError } from '../smt/solver.ts';
import type { LayeredUndecided, StepCounterexample } from './outcome.ts';

const solver = await openSolver();
afterAll(() => solver.close());

function lineAt(location: string | undefined): string | undefined {
  const [, path = '', line] = /^(.*):(\d+)$/.exec(location ?? '') ?? [];
  return readFileSync(path, 'utf8').split('\n')[Number(line) - 1];
}

test('the toy is proved, with the types that its code implies', async () => {
  expect(await proveToy({}, solver)).toMatchObject({
    verdict: 'proved',
    actions: ['announce', 'receive', 'summarize', 'restart'],
    types: expect.arrayContaining(['state.count: integer', 'state.received: Map<string, integer>']),
  });
});

test.each(Object.entries(FLAWS))('✗ %s', async (_, flaw) => {
  expect(summaryOf(await proveToy(flaw, solver))).toMatch(flaw.expected);
});

test('a counterexample shows a real step, and names the lines of action and condition', async () => {
  const outcome = await proveToy(FLAWS['trust in a stranger'], solver);
  const { hosts, before, packet, after, partLocation, conditionLocation } =
    outcome as StepCounterexample;
  expect(hosts).not.toContain(packet?.src);
  const input = {
    packet: packet as NonNullable<typeof packet> & { msg: Message },
    now: 0,
    choice: 0,
  };
  expect(after).toEqual(receive.step(before as Host, input).state);
  expect(lineAt(partLocation)).toContain('step: (host, { packet: { src, msg } })');
  expect(lineAt(conditionLocation)).toContain('what it has received was announced');
});

test.each([
  ['code outside of the subset', 'Math.sqrt(4)'],
  ['code outside of the subset on one path', 'count * count'],
  ['a renamed function', 'maximum: ({ best }'],
] as const)('%s is named with its file and line', async (name, code) => {
  const { location } = (await proveToy(FLAWS[name], solver)) as LayeredUndecided;
  expect(lineAt(location)).toContain(code);
});

const failing = (check: Solver['check']): Solver => ({ name: 'fake', jobs: 1, check, close() {} });

test('nothing is proved by a solver that gives up', async () => {
  const givesUp = failing(async () => ({ status: 'unknown' }));
  expect(await proveToy({}, givesUp)).toMatchObject({ verdict: 'undecided', cause: 'unproved' });
});

test('nothing is proved by a solver that crashes', async () => {
  const crashes = failing(() => Promise.reject(new SolverError('fake crashed')));
  expect(await proveToy({}, crashes)).toMatchObject({ cause: 'solver', message: 'fake crashed' });
});

test.each([
  ['counterexample', (next: number) => next !== 3],
  // The search for a counterexample tries no number as large as this.
  ['unproved', (next: number) => next !== 2 ** 50],
])('a failed postcondition names its first false clause: %s', async (verdict, wrong) => {
  const ensures = {
    rises: (next: number, { count }: { count: number }) => next > count,
    wrong,
    positive: (next: number) => next > 0,
  };
  const successor = { ...toySubject().proof.contracts?.['successor'], ensures };
  expect(summaryOf(await proveToy({ add: { contracts: { successor } } }, solver))).toBe(
    `${verdict}: the contract of \`successor\`: its postcondition: wrong`,
  );
});
