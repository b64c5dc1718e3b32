// @module-tag deep
/** No written mutant that campaigns refuse for liveness is proved, unless it stalls only outside of the theorems' assumptions. */

import { afterAll, describe, expect, test } from 'vitest';
import { DEFAULT as RSL_DEFAULT } from '../../../protocol/rsl/configuration.ts';
import { DEFAULT as SHT_DEFAULT } from '../../../protocol/sht/configuration.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { proveLayered } from '../../prover/proveLayered.ts';
import { lockSubjects } from '../../prover/services/lock.ts';
import { rslSubjects } from '../../prover/services/rsl.ts';
import { shtSubjects } from '../../prover/services/sht.ts';
import { openSolver } from '../../prover/smt/solver.ts';
import { tuneCompiler } from '../../prover/tuneCompiler.ts';
import type { AnyProtocol } from '../../simulator/mutation/protocolChanges.ts';
import { changedSubject } from './changedSubject.ts';
import { allMutants } from './list.ts';

const FLOODS = 'it sends without a pause, but fair hosts and networks have unlimited capacity';
const DETECTOR =
  'the theorem assumes that a failure detector reports a dead leader to all replicas';

/** The mutants for which the theorems may hold, each with the reason. */
const OUTSIDE: Readonly<Record<string, string>> = {
  'offer lacks the clause "a retry period has passed"': FLOODS,
  'resend lacks the clause "a resend period has passed"': FLOODS,
  'tells its news again and again': FLOODS,
  'always has news': FLOODS,
  'members: ignores the replicas that joined while it was away':
    'the theorems assume that the live replicas have completed earlier changes',
  'proposes only what it is asked while it leads, not what has waited':
    'the client of the theorem keeps sending its request, so the leader queues it again',
  'tells only the leader of a request that waits too long': DETECTOR,
  'never takes a checkpoint':
    'it can still write one in the background, which the fair group includes and campaigns treat as optional',
  'never doubles an epoch': 'the theorem assumes that timeouts finally spare a live leader',
  'members: tells only the leader of a request that waits too long': DETECTOR,
};

const SERVICES = [
  {
    service: 'lock',
    subject: lockSubjects.find(({ mode }) => mode.durable),
    settings: { maxEpoch: 9, retryPeriod: 1 },
  },
  { service: 'rsl', subject: rslSubjects[0], settings: { initial: '', parameters: RSL_DEFAULT } },
  { service: 'sht', subject: shtSubjects[0], settings: { parameters: SHT_DEFAULT, durable: true } },
];

const MUTANTS = (await allMutants()).filter(
  ({ level, caughtBy }) => level === 'protocol' && caughtBy === 'liveness',
);

/** A false obligation uses up the solver's limit. A counterexample shows that no effort would prove it. */
const LOW_EFFORT = 0.2;

const solver = await openSolver({ program: 'z3' });
afterAll(() => solver.close());
tuneCompiler();

const changedActions = (before: AnyProtocol, after: AnyProtocol): readonly string[] => [
  ...after.actions.filter((action) => !before.actions.includes(action)).map(({ name }) => name),
  ...(after.restart === before.restart ? [] : [RESTART]),
];

test('every exception is a mutant', () => {
  const names = MUTANTS.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(Object.keys(OUTSIDE)));
});

describe.each(SERVICES)('$service', { timeout: 600_000 }, ({ service, subject, settings }) => {
  const { protocol } = subject.build(['a', 'b', 'c'], settings as never);
  const inside = MUTANTS.filter((each) => each.service === service && !(each.name in OUTSIDE));

  test.each(inside.map(({ name, change }) => [name, change] as const))('%s', async (_, change) => {
    const prove = (effort: number) =>
      proveLayered(changedSubject(subject, change), {
        solver,
        effort,
        property: 'liveness',
        only: changedActions(protocol, change(protocol)),
      });
    const first = await prove(LOW_EFFORT);
    const outcome = first.verdict === 'undecided' ? await prove(1) : first;
    // Code that the prover cannot read would not count as a violation.
    expect('cause' in outcome ? outcome.cause : outcome.verdict).toMatch(
      /^(counterexample|unproved)$/,
    );
  });
});
