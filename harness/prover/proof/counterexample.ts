/**
 * # Counterexamples
 *
 * A goal that was not proved is tried again with small collections, which need no quantifiers. The solver's model is
 * then run through the real code, and only what that confirms is a counterexample.
 */
import type { Model } from '../smt/model.ts';
import { and, type Bool, eq, isBelow, not, or, subterms } from '../smt/terms.ts';
import type { Failure } from '../symbolic/context.ts';
import { lower } from '../symbolic/heap.ts';
import type { AnyPacket, Fields, Transition } from '../systems/subject.ts';
import {
  packetViolations,
  realSteps,
  type Situation,
  stateViolations,
  unlessHanging,
} from './concrete.ts';
import {
  anyFailure,
  type Goal,
  type Hypothesis,
  type Obligation,
  WELL_TYPED,
} from './obligations.ts';
import type { Counterexample, Undecided } from './outcome.ts';
import type { Queries } from './queries.ts';

/** Numbers below these limits are preferred, since they are easier to read. */
const NUMBER_LIMITS = [4, 12];

export const outsideSubset = (
  what: string,
  hint: string,
  location: string | undefined,
): Undecided => ({
  verdict: 'undecided',
  cause: 'unsupported',
  message: `The prover does not support ${what}.`,
  hint,
  location,
});

export const mismatch = (message: string): Undecided => ({
  verdict: 'undecided',
  cause: 'mismatch',
  message,
  hint: 'Make sure that no result depends on the order of the keys of an object, or of a Set or Map in the view. Otherwise this is a bug in the prover.',
});

/** A situation in which the formulas violate a goal. */
export interface Candidate {
  readonly situation: Situation;
  /** An exception that the formulas could not rule out. */
  readonly failure: Failure | undefined;
}

async function smallModel(
  queries: Queries,
  label: string,
  formula: Bool,
): Promise<Model | undefined> {
  const model = await queries.solve(label, formula);
  const numbers = subterms(formula).filter(
    ({ sort, unknown }) => sort === 'number' && unknown?.read,
  );
  for (const limit of model ? NUMBER_LIMITS : []) {
    const small = await queries.solve(
      label,
      and(formula, ...numbers.map((each) => isBelow(each, limit))),
    );
    if (small) return small;
  }
  return model;
}

function situationIn(
  model: Model,
  { hypothesis: { state, now }, packet, used }: Obligation,
  transition: Transition,
  goal: Goal,
): Situation {
  const symbolic = [
    ...used.filter(({ guard }) => model.holds(guard)).map(({ value }) => value),
    ...goal.others,
  ];
  const packets = symbolic.map((each) => lower(each, model) as AnyPacket);
  return {
    transition,
    state: {
      hosts: state.hosts.map((host) => lower(host, model) as Fields),
      ghost: lower(state.ghost, model),
      view: lower(state.view, model),
      packets,
    },
    packet: packets[symbolic.indexOf(packet)] ?? (lower(packet, model) as AnyPacket | undefined),
    now: lower(now, model) as number,
  };
}

/** Looks for a violation of the goals of this name, with collections of these sizes. */
export async function findCandidate(
  queries: Queries,
  unbounded: Obligation,
  name: string,
  sizes: readonly number[],
): Promise<Candidate | Undecided | undefined> {
  const { hypothesis, transition, label } = unbounded;
  // Only these formulas may unroll a loop. Its limit is then no reason to give up.
  const unrolled = ({ failures }: Goal) => failures.filter(({ isUnrolled }) => isUnrolled);
  const ownGoals = name === WELL_TYPED ? [unbounded.typeGoal] : unbounded.goals;
  const mayBeLong = ownGoals.some((goal) => unrolled(goal).length > 0);
  for (const size of sizes) {
    const obligation = hypothesis.bounded(size).obligation(transition);
    const goals =
      name === WELL_TYPED
        ? [obligation.typeGoal]
        : obligation.goals.filter((goal) => goal.name === name);
    for (const staysInSubset of [true, false]) {
      const violations = goals.map((goal) =>
        and(
          goal.premise,
          not(goal.conclusion),
          eq(anyFailure(goal.failures, 'unsupported'), !staysInSubset),
          mayBeLong || not(anyFailure(unrolled(goal))),
        ),
      );
      const model = await smallModel(
        queries,
        `${label}: ${name}`,
        and(obligation.facts, or(...violations)),
      );
      const goal = goals.find((_, index) => model?.holds(violations[index] as Bool));
      if (!model || !goal) continue;
      const failure = goal.failures.find(
        ({ kind, condition }) =>
          (staysInSubset ? kind !== 'overflow' : kind === 'unsupported') && model.holds(condition),
      );
      if (staysInSubset && transition)
        return { situation: situationIn(model, obligation, transition, goal), failure };
      if (failure) return outsideSubset(failure.what, failure.hint, failure.locate());
    }
  }
  return undefined;
}

/** Looks for a step that falsifies a condition, from a state in which the invariants need not hold. */
export async function findFalsifying(
  queries: Queries,
  hypothesis: Hypothesis,
  name: string,
): Promise<Situation | undefined> {
  const isOpen = (goal: Goal): boolean => goal.name === name && goal.conclusion !== true;
  for (const transition of hypothesis.subject.transitions) {
    if (transition.isExternal || !hypothesis.obligation(transition).goals.some(isOpen)) continue;
    const obligation = hypothesis.bounded(2).obligation(transition);
    for (const goal of obligation.goals.filter(isOpen)) {
      const violation = and(goal.premise, not(goal.conclusion), not(anyFailure(goal.failures)));
      const model = await queries.solve(`${obligation.label}: ${name}`, violation);
      if (model) return situationIn(model, obligation, transition, goal);
    }
  }
  return undefined;
}

export function confirm(
  { hypothesis: { subject }, label }: Obligation,
  name: string,
  { situation, failure }: Candidate,
): Counterexample | Undecided {
  const { state } = situation;
  const confirmed = unlessHanging(() => {
    const global = subject.concrete.embed(state);
    if (
      stateViolations(global).length + packetViolations(subject, global, state.packets).length
      > 0
    )
      return undefined;
    const found = realSteps(subject, situation).flatMap(
      ({ violations, hasThrown, picks: _picks, used: _used, ...step }) =>
        violations()
          .slice(0, hasThrown ? 1 : undefined)
          .map((violated) => ({ ...violated, step })),
    );
    return found.find(({ condition }) => condition === name) ?? found[0];
  });
  if (confirmed) return { verdict: 'counterexample', state, ...confirmed };
  if (failure)
    return outsideSubset(
      `${failure.what}, which it cannot rule out here`,
      failure.hint,
      failure.locate(),
    );
  return mismatch(
    `In the formulas ${label} violates "${name}", but the real code does not confirm that.`,
  );
}
