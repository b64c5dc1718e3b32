/**
 * # Types that every step keeps
 *
 * Collections are first taken as unbounded. Only if the code cannot be read then, for example because it sorts a list,
 * do their types get bounds. These are guesses like all types, and one that a step exceeds is raised or dropped.
 */

import { attempt, type Failure, Unsupported } from '../symbolic/context.ts';
import { modelOf } from '../symbolic/inputs.ts';
import type { ConcreteState, Subject } from '../systems/subject.ts';
import { realSteps, unlessHanging } from './concrete.ts';
import { mismatch, outsideSubset } from './counterexample.ts';
import { type Decider, decide, undecidedBy } from './decide.ts';
import { anyFailure, Hypothesis, WELL_TYPED } from './obligations.ts';
import type { Undecided } from './outcome.ts';
import type { Queries } from './queries.ts';
import {
  boundsOf,
  collectionsOf,
  formatTypes,
  inferTypes,
  type Sample,
  statesOf,
} from './samples.ts';
import { findReached, isOfUnbounded } from './subsetScan.ts';
import { inputsOf } from './validation.ts';

const MAX_WIDENINGS = 60;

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

/** Widens the types of the states until every step keeps them. */
async function widenTypes(
  subject: Subject,
  sampled: readonly ConcreteState[],
  decider: Decider,
  bounds?: readonly number[],
): Promise<Hypothesis | Undecided> {
  const states = [...sampled];
  let previous = '';
  for (let round = 0; round < MAX_WIDENINGS; round++) {
    const hypothesis = new Hypothesis(subject, inferTypes(subject, states, bounds));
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
      const result = await decide(decider, obligation, obligation.typeGoal);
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

/** Whether some code may be outside the subset because a value is unbounded. */
async function needsBounds(
  result: Hypothesis | Undecided,
  { queries, samples }: Decider,
): Promise<boolean> {
  if ('verdict' in result) return result.cause === 'unsupported';
  for (const transition of [undefined, ...result.subject.transitions]) {
    const obligation = result.obligation(transition);
    const goals = attempt(() => obligation.goals);
    if (goals instanceof Unsupported) return true;
    const failures = [...new Set(goals.flatMap((goal) => goal.failures))].filter(isOfUnbounded);
    if (findReached(failures, obligation, samples)) return true;
    const { label, facts } = obligation;
    if (!(await queries.refutes(label, facts, anyFailure(failures), 2, 'counterexample')))
      return true;
  }
  return false;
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
  const sampled = statesOf(subject, reached);
  const decider = { queries, samples };
  const widen = (bounds?: readonly number[]) =>
    widenTypes(subject, sampled, decider, bounds).catch((error) => {
      if (error instanceof Unsupported) return undecidedBy(error);
      throw error;
    });
  const bounds = boundsOf(subject);
  const collections = collectionsOf(subject, inferTypes(subject, sampled, bounds));
  const hasDistinct = collections.some(({ isDistinct }) => isDistinct);
  const hasBounded = hasDistinct || collections.some(({ isSmall }) => isSmall);
  let result = await widen();
  // Distinct elements are tried alone first. A size is more often a wrong guess, and is slow to refute.
  if (hasDistinct && (await needsBounds(result, decider))) result = await widen([]);
  if (hasBounded && (await needsBounds(result, decider))) result = await widen(bounds);
  return result;
}
