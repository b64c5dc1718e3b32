/** # Deciding one goal: attempts at a proof, in turn with searches for a counterexample */

import { hasAlternation } from '../smt/quantifiers.ts';
import { SolverError } from '../smt/solver.ts';
import { and, depthOf, not, subterms } from '../smt/terms.ts';
import { type Failure, Unsupported } from '../symbolic/context.ts';
import { isTooLarge, siteOf, withSite } from '../symbolic/tooLarge.ts';
import { nestingOf } from '../symbolic/types.ts';
import { type Candidate, findCandidate, outsideSubset } from './counterexample.ts';
import { type Goal, type Obligation, WELL_TYPED } from './obligations.ts';
import type { Undecided } from './outcome.ts';
import { negationOf, type Queries } from './queries.ts';
import type { Sample } from './samples.ts';
import { formatSearchError } from './searchError.ts';
import { findReached, isOfUnbounded } from './subsetScan.ts';

/** Quantifiers that are nested this deeply have too many instances to list them. */
const DEEP_QUANTIFIERS = 3;
/** The sizes of collections in the last search for a counterexample, and how many elements nested ones may have. */
const DEFAULT_LARGE_SIZE = 12;
const MAX_ELEMENTS = 300;
export const ONE_ATTEMPT = 1;

/** A round makes this many attempts at a proof, and then seeks a counterexample with collections of these sizes. */
const FIRST_ROUND = { attempts: 2, sizes: [1, 2] };
const LAST_ROUND = { attempts: Number.POSITIVE_INFINITY, sizes: [3, 6] };
const ROUNDS = [FIRST_ROUND, LAST_ROUND];
/** Inferred types are often too narrow, and a second attempt to prove them can take long to fail. */
const TYPE_ROUNDS = [{ attempts: ONE_ATTEMPT, sizes: [1, 2] }, ...ROUNDS];

export interface Decider {
  readonly queries: Queries;
  /** Real steps, which may show that code outside the subset is reachable. */
  readonly samples: readonly Sample[];
  /** If true, only the smallest counterexamples are sought. */
  readonly isQuick?: boolean;
}

export const solverLimit = (message: string, hint: string): Undecided => ({
  verdict: 'undecided',
  cause: 'solver',
  message,
  hint,
});

/** Turns a limit of the prover or the solver into an outcome. Rethrows any other error. */
export function undecidedBy(error: unknown): Undecided {
  if (error instanceof Unsupported) return outsideSubset(error.message, error.hint, error.location);
  if (error instanceof SolverError)
    return solverLimit(error.message, 'Try fewer hosts, or another solver with --solver.');
  if (!isTooLarge(error)) throw error;
  const { step, condition, location } = siteOf(error);
  const parts = [condition && `"${condition}"`, step].filter(Boolean).join(' and ');
  return {
    ...solverLimit(
      `The formulas or their numbers are too large${parts && ` for ${parts}`}.`,
      'Try fewer hosts, or simpler loops.',
    ),
    location,
  };
}

/** Returns `undefined` if the goal holds. */
export const decide = (decider: Decider, obligation: Obligation, goal: Goal) =>
  decideInRounds(decider, obligation, goal).catch((error) => {
    throw withSite(error, () => ({ step: obligation.label, condition: goal.name }));
  });

/** Cheap attempts at a proof and at a counterexample come before expensive ones. */
async function decideInRounds(
  { queries, samples, isQuick = false }: Decider,
  obligation: Obligation,
  goal: Goal,
): Promise<Candidate | Undecided | undefined> {
  const { facts, label } = obligation;
  const negation = negationOf(facts, [goal]);
  const search = (sizes: readonly number[]) =>
    findCandidate(queries, obligation, goal.name, sizes).catch((error) => {
      if (error instanceof Unsupported || isTooLarge(error)) throw error;
      const crash = formatSearchError('a counterexample', error);
      throw new SolverError(`There is no proof for "${goal.name}" and ${label}. ${crash}`);
    });
  const isDeep = depthOf(facts) >= DEEP_QUANTIFIERS;
  // A goal that is deeper than its facts, as for a view that counts, often lacks invariants and is slow to refute.
  const isDeeper = !isDeep && depthOf(goal.conclusion) >= DEEP_QUANTIFIERS;
  const smallest = isDeeper ? await search([1]) : undefined;
  if (smallest) return smallest;
  if (
    (isDeep || isDeeper)
    && (await queries.refutesDirectly(`${label}: ${goal.name}`, facts, negation))
  )
    return undefined;
  const unsupported = goal.failures.filter(({ kind }) => kind === 'unsupported');
  // Code outside of the subset is reported as the cause, unless two attempts show that it is unreachable.
  const mayOccur = async ({ condition }: Failure): Promise<boolean> =>
    !(await queries.refutes(label, facts, condition, 2, 'counterexample'));
  // The searches miss code that leaves the subset only for unbounded collections, and the larger ones take minutes.
  const ifUnbounded = unsupported.find(isOfUnbounded);
  for (const round of goal.name === WELL_TYPED ? TYPE_ROUNDS : ROUNDS) {
    if (await queries.refutes(`${label}: ${goal.name}`, facts, negation, round.attempts))
      return undefined;
    if (round === LAST_ROUND && ifUnbounded && (await mayOccur(ifUnbounded)))
      return outside(ifUnbounded);
    const candidate = await search(round === LAST_ROUND && isQuick ? [] : round.sizes);
    if (candidate) return candidate;
    const isOfStep = round === FIRST_ROUND && goal.others.length === 0;
    const reached = isOfStep && findReached(unsupported, obligation, samples);
    if (reached) return outside(reached);
  }
  const [failure] = unsupported;
  if (failure && (await mayOccur(failure))) return outside(failure);
  const candidate = await search(isQuick ? [] : largerSizes(obligation, goal));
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

const outside = ({ what, hint, locate }: Failure): Undecided => outsideSubset(what, hint, locate());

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
