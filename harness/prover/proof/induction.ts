/**
 * # The proof by induction of a system made with `defineSystem`, for one number of hosts and one choice of settings
 *
 * 1. Infer types from random behaviours, and widen them until every step keeps them.
 * 2. Prove each obligation, or find a counterexample that the real code confirms.
 * 3. Show that no number overflows, and that no check is vacuous.
 * 4. Compare the formulas with the real code.
 *
 * `proveByInduction` takes these steps. An *obligation* has the *goals* that one transition, or the initial state, must
 * establish. `decide` proves a goal by refuting its negation.
 */

import type { AnyNode } from 'acorn';
import { hasAlternation } from '../smt/quantifiers.ts';
import { type Solver, SolverError } from '../smt/solver.ts';
import { and, depthOf, not, subterms, TooLarge } from '../smt/terms.ts';
import { CapturedData, functionsIn, rejectDuplicateKeys } from '../symbolic/captures.ts';
import { type Failure, reject, Unsupported } from '../symbolic/context.ts';
import { type FieldRead, fieldReads } from '../symbolic/fieldReads.ts';
import { resetInterpreter } from '../symbolic/globalState.ts';
import { modelOf } from '../symbolic/inputs.ts';
import { nestingOf } from '../symbolic/types.ts';
import {
  CORRESPONDS,
  type ConcreteState,
  FORGE,
  NO_EXCEPTION,
  REFINES,
  STABLE_VIEW,
  type Subject,
} from '../systems/subject.ts';
import { initialViolations, realSteps, unlessHanging } from './concrete.ts';
import {
  type Candidate,
  confirm,
  findCandidate,
  mismatch,
  outsideSubset,
} from './counterexample.ts';
import {
  type Goal,
  Hypothesis,
  necessary,
  type Obligation,
  sufficient,
  WELL_TYPED,
} from './obligations.ts';
import type { Counterexample, Outcome, Proved, Undecided } from './outcome.ts';
import { negationOf, Queries } from './queries.ts';
import { proveRanges } from './ranges.ts';
import { formatTypes, inferTypes, type Sample, sampleSteps, statesOf } from './samples.ts';
import { formatSearchError } from './searchError.ts';
import { withOtherUnsupported } from './subsetScan.ts';
import { findMisspelling, findTautologies } from './vacuity.ts';
import { inputsOf, packetGoals, validate } from './validation.ts';

export interface ProofOptions {
  readonly solver: Solver;
  /** A factor for the solver's resource limit. */
  readonly effort?: number | undefined;
  /** What the functions captured before they first ran. By default, what they capture when the proof begins. */
  readonly captured?: CapturedData | undefined;
  onProgress?(done: number, total: number): void;
}

const MAX_WIDENINGS = 60;
/** The search for a counterexample goes on after an undecided goal, but not after this many. */
const MAX_UNDECIDED = 3;
/** Quantifiers that are nested this deeply have too many instances to list them. */
const DEEP_QUANTIFIERS = 3;
/** The sizes of collections in the last search for a counterexample, and how many elements nested ones may have. */
const DEFAULT_LARGE_SIZE = 12;
const MAX_ELEMENTS = 300;
/** How many later obligations are started early, for each solver process but the first. */
const LOOKAHEAD = 4;
const ONE_ATTEMPT = 1;

/** Each round makes this many attempts at a proof, and then seeks a counterexample with collections of these sizes. */
const ROUNDS = [
  { attempts: 2, sizes: [1, 2] },
  { attempts: Number.POSITIVE_INFINITY, sizes: [3, 6] },
];
/** Inferred types are often too narrow, and a second attempt to prove them can take long to fail. */
const TYPE_ROUNDS = [{ attempts: ONE_ATTEMPT, sizes: [1, 2] }, ...ROUNDS];

const solverLimit = (message: string, hint: string): Undecided => ({
  verdict: 'undecided',
  cause: 'solver',
  message,
  hint,
});

/** Returns `undefined` if the goal holds. Cheap attempts at a proof and at a counterexample come before expensive ones. */
async function decide(
  queries: Queries,
  obligation: Obligation,
  goal: Goal,
): Promise<Candidate | Undecided | undefined> {
  const { facts, label } = obligation;
  const negation = negationOf(facts, [goal]);
  const search = (sizes: readonly number[]) =>
    findCandidate(queries, obligation, goal.name, sizes).catch((error) => {
      if (error instanceof Unsupported || error instanceof TooLarge) throw error;
      const crash = formatSearchError('a counterexample', error);
      throw new SolverError(`There is no proof for "${goal.name}" and ${label}. ${crash}`);
    });
  const isDeep = depthOf(facts) >= DEEP_QUANTIFIERS;
  if (isDeep && (await queries.refutesDirectly(`${label}: ${goal.name}`, facts, negation)))
    return undefined;
  for (const { attempts, sizes } of goal.name === WELL_TYPED ? TYPE_ROUNDS : ROUNDS) {
    if (await queries.refutes(`${label}: ${goal.name}`, facts, negation, attempts))
      return undefined;
    const candidate = await search(sizes);
    if (candidate) return candidate;
  }
  // Code outside of the subset is reported as the cause, unless two attempts show that it is unreachable.
  const failure = goal.failures.find(({ kind }) => kind === 'unsupported');
  if (failure && !(await queries.refutes(label, facts, failure.condition, 2, 'counterexample')))
    return outsideSubset(failure.what, failure.hint, failure.locate());
  const candidate = await search(largerSizes(obligation, goal));
  return (
    candidate
    ?? solverLimit(
      `The solver found neither a proof nor a small counterexample for "${goal.name}" and ${label}.`,
      hasAlternation(facts)
        ? 'Replace a `some` inside an `every` by a lookup with `get` or `has`, or raise --effort.'
        : 'If the condition holds, state why as a further invariant, or raise --effort.',
    )
  );
}

/** Sizes of collections for the last search. They exceed a goal's constants, such as a queue's capacity, by 2. */
function largerSizes(
  { hypothesis, facts }: Obligation,
  { premise, conclusion }: Goal,
): readonly number[] {
  const { hosts, ghost, view, packets } = hypothesis.types;
  const nesting = Math.max(1, ...[...hosts, ghost, view, ...packets.values()].map(nestingOf));
  const constants = subterms(and(facts, premise, not(conclusion)))
    .flatMap(({ args }) => args)
    .filter((each) => typeof each === 'number');
  const sizes = [DEFAULT_LARGE_SIZE, ...constants.map((each) => Math.abs(each) + 2)].filter(
    (size) => size >= DEFAULT_LARGE_SIZE && size ** nesting <= MAX_ELEMENTS,
  );
  return sizes.length === 0 ? [] : [...new Set([DEFAULT_LARGE_SIZE, Math.max(...sizes)])];
}

/** If a state has no type, because it holds a fraction for example, finds the line that has put it there. */
function findUnsupportedData(subject: Subject, samples: readonly Sample[]): Undecided | undefined {
  const areTyped = (states: readonly ConcreteState[]): boolean => {
    try {
      return Boolean(inferTypes(subject, states));
    } catch (error) {
      if (error instanceof Unsupported) return false;
      throw error;
    }
  };
  if (areTyped(statesOf(subject, samples))) return undefined;
  const isUnsupported = ({ kind }: Failure): boolean => kind === 'unsupported';
  const index = samples.findIndex(({ step }) => !areTyped([step.after]));
  let failure = subject.symbolic.initial().failures.find(isUnsupported);
  const sample = samples[index];
  if (sample && !failure) {
    const types = inferTypes(subject, statesOf(subject, samples.slice(0, index)));
    const obligation = new Hypothesis(subject, types).obligation(sample.transition);
    const model = modelOf(inputsOf(obligation, sample));
    failure = obligation.step.failures.find(
      (each) => isUnsupported(each) && model.holds(each.condition),
    );
  }
  return failure && outsideSubset(failure.what, failure.hint, failure.locate());
}

/** Returns a hypothesis whose types are inductive, relative to the invariants. */
export async function establishTypes(
  subject: Subject,
  samples: readonly Sample[],
  queries: Queries,
): Promise<Hypothesis | Undecided> {
  const reached = samples.filter(({ step }) => !step.hasThrown);
  const unsupported = findUnsupportedData(subject, reached);
  if (unsupported) return unsupported;
  const states = statesOf(subject, reached);
  let previous = '';
  for (let round = 0; round < MAX_WIDENINGS; round++) {
    const hypothesis = new Hypothesis(subject, inferTypes(subject, states));
    const text = formatTypes(subject, hypothesis.types).join();
    // The real steps from the last round's counterexamples should have widened a type.
    if (text === previous)
      return mismatch(
        `The formulas violate "${WELL_TYPED}", but the real code does not confirm that.`,
      );
    previous = text;
    let isInductive = true;
    // `undefined` stands for the initial state.
    for (const transition of [undefined, ...subject.transitions]) {
      const obligation = hypothesis.obligation(transition);
      const result = await decide(queries, obligation, obligation.typeGoal);
      if (result === undefined) continue;
      if ('verdict' in result) return result;
      isInductive = false;
      for (const step of unlessHanging(() => realSteps(subject, result.situation)) ?? [])
        if (!step.hasThrown) states.push(step.after);
    }
    if (isInductive) return hypothesis;
  }
  return outsideSubset(
    'a state whose structure keeps growing',
    'Use an array or a Map instead of nested objects or computed names.',
    undefined,
  );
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

async function discharge(
  queries: Queries,
  obligation: Obligation,
  implied: readonly string[],
  isCancelled: () => boolean,
): Promise<Counterexample | Undecided | undefined> {
  const { facts, label } = obligation;
  const goals = obligation.goals.filter(({ name }) => !implied.includes(name));
  const simple = goals.filter(({ conclusion }) => depthOf(conclusion) === 0);
  const areSimpleProved = await queries.refutes(
    label,
    facts,
    negationOf(facts, simple),
    ONE_ATTEMPT,
  );
  for (const goal of goals) {
    if (isCancelled()) return solverLimit('The proof was cancelled.', 'Run it again.');
    if (areSimpleProved && simple.includes(goal)) continue;
    const result = await decide(queries, obligation, goal);
    if (result) return 'verdict' in result ? result : confirm(obligation, goal.name, result);
  }
  return undefined;
}

/** Obligations run concurrently, but their results are taken in order, so the outcome does not depend on timing. */
async function dischargeAll(
  queries: Queries,
  obligations: readonly Obligation[],
  implied: readonly string[],
  { solver, onProgress }: ProofOptions,
): Promise<Counterexample | Undecided | undefined> {
  const started: ReturnType<typeof discharge>[] = [];
  const undecided: Undecided[] = [];
  let isFinished = false;
  try {
    for (const index of obligations.keys()) {
      onProgress?.(index, obligations.length);
      const end = index + 1 + LOOKAHEAD * (solver.jobs - 1);
      for (const obligation of obligations.slice(started.length, end)) {
        started.push(discharge(queries, obligation, implied, () => isFinished));
        started.at(-1)?.catch(() => {}); // It is awaited later, so its rejection is not unhandled.
      }
      const result = await started[index];
      if (result?.verdict === 'counterexample' || result?.cause === 'unsupported') return result;
      if (result && undecided.push(result) >= MAX_UNDECIDED) break;
    }
    return undecided[0];
  } finally {
    isFinished = true;
    await Promise.allSettled(started);
  }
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
): Promise<Counterexample | Undecided | Omit<Proved, 'notChecked'>> {
  const reads = new Map<AnyNode, FieldRead>();
  fieldReads.current = reads;
  const hypothesis = await establishTypes(subject, samples, queries);
  if ('verdict' in hypothesis) return hypothesis;
  const obligations = [undefined, ...subject.transitions].map((transition) =>
    hypothesis.obligation(transition),
  );
  const implied = await impliedInvariants(hypothesis, queries);
  const failure = await dischargeAll(queries, obligations, implied, options);
  fieldReads.current = undefined;
  if (failure?.verdict === 'undecided' && failure.cause === 'unsupported') return failure;
  // The formulas treat captured data as constant. So a change of it is reported before any failed obligation.
  options.captured.requireUnchanged(() => subject.symbolic.runUnproved(hypothesis.state));
  if (failure) return failure.verdict === 'undecided' ? failure : unlessUnstable(failure);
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

async function prove(subject: Subject, options: ProofOptions): Promise<Outcome> {
  const queries = new Queries(options.solver, options.effort);
  const { captured = new CapturedData(subject.code) } = options;
  const { closures, notChecked } = functionsIn(subject.code);
  rejectDuplicateKeys(closures);
  const atFirst = initialCounterexample(subject);
  if (atFirst) return unlessUnstable(atFirst);
  const samples = sampleSteps(subject);
  const outcome = await proveByInduction(subject, samples, queries, { ...options, captured }).catch(
    (error) => {
      if (!(error instanceof Unsupported)) throw error;
      return outsideSubset(error.message, error.hint, error.location);
    },
  );
  if (outcome.verdict === 'proved') return { ...outcome, notChecked };
  return outcome.verdict === 'undecided' && outcome.cause === 'unsupported'
    ? withOtherUnsupported(outcome, subject, samples, queries)
    : outcome;
}

let queue: Promise<unknown> = Promise.resolve();

/** Runs work that creates terms. They are shared and freed afterwards, so only one such task runs at a time. */
export function withTerms<Result>(task: () => Promise<Result>): Promise<Result | Undecided> {
  const result = queue.then(async () => {
    try {
      return await task();
    } catch (error) {
      if (error instanceof Unsupported)
        return outsideSubset(error.message, error.hint, error.location);
      if (error instanceof SolverError)
        return solverLimit(error.message, 'Try fewer hosts, or another solver with --solver.');
      const isStackOverflow = error instanceof RangeError && error.message.includes('call stack');
      if (!(error instanceof TooLarge || isStackOverflow)) throw error;
      return solverLimit(
        'The formulas or their numbers are too large.',
        'Try fewer hosts, or simpler loops.',
      );
    } finally {
      resetInterpreter();
    }
  });
  queue = result.catch(() => {});
  return result;
}

export const proveSubject = (subject: () => Subject, options: ProofOptions): Promise<Outcome> =>
  withTerms(() =>
    prove(
      unlessHanging(subject)
        ?? reject('a loop without a bound in the initial state or its view', 'Give it a bound.'),
      options,
    ),
  );
