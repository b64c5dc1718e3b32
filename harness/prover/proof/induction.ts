/**
 * # The proof by induction of a system made with `defineSystem`, for one number of hosts and one choice of settings
 *
 * 1. Infer types from random behaviours, and widen them until every step keeps them.
 * 2. Prove each obligation, or find a counterexample that the real code confirms.
 * 3. Show that no number overflows, and that no check is vacuous.
 * 4. Compare the formulas with the real code.
 *
 * `proveByInduction` takes these steps. An *obligation* has the *goals* that one transition, or the initial state, must
 * establish. `decide` proves a goal by refuting its negation. After a failure, `checkResults` tries the remaining goals.
 */

import type { AnyNode } from 'acorn';
import type { Solver } from '../smt/solver.ts';
import { and, depthOf } from '../smt/terms.ts';
import { CapturedData, functionsIn, rejectDuplicateKeys } from '../symbolic/captures.ts';
import { reject, Unsupported } from '../symbolic/context.ts';
import { type FieldRead, fieldReads } from '../symbolic/fieldReads.ts';
import { isTooLarge } from '../symbolic/tooLarge.ts';
import {
  CORRESPONDS,
  FORGE,
  NO_EXCEPTION,
  REFINES,
  STABLE_VIEW,
  type Subject,
} from '../systems/subject.ts';
import { checkResults } from './checkResults.ts';
import type { Checks } from './checks.ts';
import { initialViolations, unlessHanging } from './concrete.ts';
import { outsideSubset } from './counterexample.ts';
import { ONE_ATTEMPT } from './decide.ts';
import { dischargeAll, type Findings } from './discharge.ts';
import { establishTypes } from './inductiveTypes.ts';
import { actionOf, type Hypothesis, necessary, sufficient } from './obligations.ts';
import type { Counterexample, Outcome, PartlyProved, Proved, Undecided } from './outcome.ts';
import { negationOf, Queries } from './queries.ts';
import { proveRanges } from './ranges.ts';
import { formatTypes, type Sample, sampleSteps } from './samples.ts';
import { withOtherUnsupported } from './subsetScan.ts';
import { findMisspelling, findTautologies } from './vacuity.ts';
import { packetGoals, validate } from './validation.ts';
import { withTerms } from './withTerms.ts';

export interface ProofOptions {
  readonly solver: Solver;
  /** A factor for the solver's resource limit. */
  readonly effort?: number | undefined;
  /** What the functions captured before they first ran. By default, what they capture when the proof begins. */
  readonly captured?: CapturedData | undefined;
  /** All checks of the description. If they are given, a failed proof has a result for each that is selected. */
  readonly checks?: Checks | undefined;
  /** Selects some of `checks`. If they hold, the verdict is `partial`. */
  readonly only?: Checks | undefined;
  onProgress?(done: number, total: number): void;
}

/** Has the findings once the obligations have been tried, whatever happens afterwards. */
interface Progress {
  findings?: Findings;
}

/**
 * The invariants with nested quantifiers that follow from the later ones in any state, as a guarantee often does. No
 * step needs to be shown to keep them, which can be much harder.
 */
async function impliedInvariants(
  hypothesis: Hypothesis,
  queries: Queries,
): Promise<readonly string[]> {
  const { invariants } = hypothesis;
  const implied: string[] = [];
  for (const [index, invariant] of invariants.slice(0, -1).entries()) {
    const goal = { ...invariant, premise: true, conclusion: sufficient(invariant), others: [] };
    if (invariant.name === NO_EXCEPTION || depthOf(goal.conclusion) < 2) continue;
    const facts = and(...invariants.slice(index + 1).map(necessary));
    const label = `any state: ${invariant.name}`;
    if (await queries.refutes(label, facts, negationOf(facts, [goal]), ONE_ATTEMPT))
      implied.push(invariant.name);
  }
  // A packet invariant may have the same name.
  const others = packetGoals(hypothesis).map(({ name }) => name);
  return implied.filter((name) => !others.includes(name) && ![REFINES, CORRESPONDS].includes(name));
}

function initialCounterexample(subject: Subject): Counterexample | undefined {
  // If a check hangs, the interpreter names its loop.
  const violations = unlessHanging(() => subject.concrete.initial.map(initialViolations));
  for (const [index, initial] of subject.concrete.initial.entries()) {
    const violated = violations?.[index]?.[0];
    if (violated)
      return {
        verdict: 'counterexample',
        ...violated,
        state: { ...subject.concrete.project(initial), packets: [] },
      };
  }
  return undefined;
}

/** Only a proof needs a stable view, so another view is no bug of the system. */
const unlessUnstable = (counterexample: Counterexample): Counterexample | Undecided =>
  counterexample.condition === STABLE_VIEW
    ? outsideSubset(
        'a view that may change when it is computed again for the same state',
        'Make `view(snapshot, view(snapshot, before))` equal `view(snapshot, before)`, and count steps in `ghost`.',
        undefined,
      )
    : counterexample;

async function proveByInduction(
  subject: Subject,
  samples: readonly Sample[],
  queries: Queries,
  options: ProofOptions & { readonly captured: CapturedData },
  progress: Progress,
): Promise<Counterexample | Undecided | PartlyProved | Omit<Proved, 'notChecked'>> {
  const reads = new Map<AnyNode, FieldRead>();
  fieldReads.current = reads;
  const hypothesis = await establishTypes(subject, samples, queries);
  if ('verdict' in hypothesis) return hypothesis;
  const { checks, only, solver, onProgress } = options;
  const transitions = [undefined, ...subject.transitions].filter(
    (transition) => only?.actions.includes(actionOf(transition)) ?? true,
  );
  // An implied invariant holds only if the others are checked.
  const hasAllConditions = !only || only.conditions.length === checks?.conditions.length;
  const implied = hasAllConditions ? await impliedInvariants(hypothesis, queries) : [];
  const isNeeded = (name: string): boolean =>
    !implied.includes(name) && (only?.conditions.includes(name) ?? true);
  const { failure, attempts } = await dischargeAll({ queries, samples }, hypothesis, transitions, {
    isNeeded,
    jobs: solver.jobs,
    onProgress,
  });
  progress.findings = { subject, samples, types: hypothesis.types, implied, attempts };
  fieldReads.current = undefined;
  if (failure?.verdict === 'undecided' && failure.cause === 'unsupported') return failure;
  // The formulas treat captured data as constant. So a change of it is reported before any failed obligation.
  options.captured.requireUnchanged(() => subject.symbolic.runUnproved(hypothesis.state));
  if (failure) return failure.verdict === 'undecided' ? failure : unlessUnstable(failure);
  if (only) return { verdict: 'partial', types: formatTypes(subject, hypothesis.types) };
  const obligations = transitions.map((transition) => hypothesis.obligation(transition));
  const empty = subject.symbolic.findEmptyCheck(hypothesis.state);
  if (empty) return { verdict: 'undecided', cause: 'vacuous', ...empty };
  const misspelling = findMisspelling(reads.values(), hypothesis);
  if (misspelling) return misspelling;
  const counterBits = await proveRanges(obligations, queries);
  if (typeof counterBits !== 'number') return counterBits;
  const names = obligations.flatMap(({ goals }) => goals.map(({ name }) => name));
  const general = [REFINES, CORRESPONDS, STABLE_VIEW, NO_EXCEPTION];
  // The system's own conditions (index -1) come first, by name, and then the general ones.
  const conditions = [...new Set(names)].sort(
    (a, b) => general.indexOf(a) - general.indexOf(b) || (a < b ? -1 : 1),
  );
  const validation = await validate(hypothesis, samples, conditions, queries);
  if ('verdict' in validation) return validation;
  const tautologies = await findTautologies(
    validation.neverFalse,
    hypothesis,
    obligations,
    queries,
  );
  const taken = new Set([FORGE, ...samples.map(({ transition }) => transition.action)]);
  const neverTaken = [...new Set(subject.transitions.map(({ action }) => action))].filter(
    (action) => !taken.has(action),
  );
  return {
    verdict: 'proved',
    conditions,
    types: formatTypes(subject, hypothesis.types),
    neverTaken,
    validation,
    tautologies,
    counterBits,
  };
}

async function prove(
  subject: Subject,
  options: ProofOptions,
  progress: Progress,
): Promise<Outcome> {
  const queries = new Queries(options.solver, options.effort);
  const { captured = new CapturedData(subject.code) } = options;
  const { closures, notChecked } = functionsIn(subject.code);
  rejectDuplicateKeys(closures);
  const atFirst = initialCounterexample(subject);
  if (atFirst) return unlessUnstable(atFirst);
  const samples = sampleSteps(subject);
  const outcome = await proveByInduction(
    subject,
    samples,
    queries,
    { ...options, captured },
    progress,
  ).catch((error) => {
    if (!(error instanceof Unsupported)) throw error;
    return outsideSubset(error.message, error.hint, error.location);
  });
  if (outcome.verdict === 'proved') return { ...outcome, notChecked };
  if (outcome.verdict !== 'undecided' || outcome.cause !== 'unsupported') return outcome;
  const types = progress.findings?.types;
  return withOtherUnsupported(outcome, subject, samples, queries, types).catch((error) => {
    if (isTooLarge(error)) return outcome;
    throw error;
  });
}

export async function proveSubject(create: () => Subject, options: ProofOptions): Promise<Outcome> {
  const progress: Progress = {};
  const outcome = await withTerms(() => {
    const subject =
      unlessHanging(create)
      ?? reject('a loop without a bound in the initial state or its view', 'Give it a bound.');
    return prove(subject, options, progress);
  });
  const { findings } = progress;
  const checks = options.only ?? options.checks;
  if (checks === undefined || findings === undefined || outcome.verdict === 'proved')
    return outcome;
  // With these causes, no check has failed or none can succeed.
  if (outcome.verdict === 'undecided' && outcome.cause !== 'solver') return outcome;
  return { ...outcome, checks: await checkResults(checks, findings, options) };
}
