/**
 * # Comparing the formulas of a proof with the real code
 *
 * The formulas are evaluated on real steps. They must allow each step, compute its result, assume only what is true, and
 * have a false goal for each real violation. In reachable states every condition is true, and so is a wrong translation
 * to `true`. So states are disturbed until each condition has been false, and then the solver must fail to prove it.
 */

import { equal } from '../../../spec/framework/equal.ts';
import { Random } from '../../simulator/random.ts';
import type { Model } from '../smt/model.ts';
import { and, cached, eq, subterms } from '../smt/terms.ts';
import { mayCount } from '../symbolic/captures.ts';
import { reject } from '../symbolic/context.ts';
import { lower } from '../symbolic/heap.ts';
import { modelOf } from '../symbolic/inputs.ts';
import { isBounded } from '../symbolic/items.ts';
import { getProperty } from '../symbolic/members.ts';
import { Collection, tuple } from '../symbolic/values.ts';
import {
  type AnyPacket,
  type Condition,
  chosenValueOf,
  FORGE,
  NO_EXCEPTION,
  STABLE_VIEW,
  type Subject,
} from '../systems/subject.ts';
import {
  packetViolations,
  realSteps,
  remainingPackets,
  type Situation,
  stateViolations,
  unlessHanging,
  type Violated,
} from './concrete.ts';
import { findFalsifying, mismatch } from './counterexample.ts';
import {
  type Goal,
  type Hypothesis,
  necessary,
  type Obligation,
  sufficient,
} from './obligations.ts';
import type { Proved, Undecided } from './outcome.ts';
import { negationOf, type Queries } from './queries.ts';
import { pickOne, type Sample } from './samples.ts';
import { Situations } from './situations.ts';

/** After this many steps, only those are compared that falsify another condition. */
const COMPARED_STEPS = 200;
const MAX_TRIED_STEPS = 600;
/** Watching for a hang costs a thread, so real steps run in batches. */
const BATCH_SIZE = 20;

const namesOf = (violations: readonly Violated[]): readonly string[] =>
  violations.map(({ condition }) => condition);

/** The real values of an obligation's inputs. */
export function inputsOf(
  { step: { choices }, hypothesis }: Obligation,
  { state, packet, now, step }: Sample,
): Map<string, unknown> {
  const { ghost, view } = state;
  const inputs = new Map(Object.entries({ ghost, view, received: packet, now }));
  for (const [host, fields] of state.hosts.entries()) inputs.set(`host${host}`, fields);
  const picks = [...step.picks];
  const used = [...step.used];
  const chose = [...step.chose];
  for (const { input, guard, quorum } of choices) {
    if (picks.length === 0 || !modelOf(inputs, step).holds(guard)) continue;
    const [pick] = picks.splice(0, quorum?.length ?? 1);
    inputs.set(input, quorum ? true : pick);
    inputs.set(chosenValueOf(input), chose.shift());
    for (const [index, { from, message }] of used.splice(0, quorum?.length ?? 0).entries()) {
      inputs.set(`${input}.${index}`, {
        src: from,
        dst: hypothesis.subject.hosts[step.host],
        msg: message,
      });
    }
  }
  return inputs;
}

/** The claims that any packets satisfy their invariants in any state. A step may be unable to falsify these invariants. */
export function packetGoals(hypothesis: Hypothesis): readonly Goal[] {
  const { types, state, anyPacket } = hypothesis;
  const anyPackets = (input: string) =>
    Array.from(types.packets.keys(), (type) => anyPacket(type, input));
  const goalsOf = (conditions: readonly Condition[], ...others: Goal['others']): readonly Goal[] =>
    conditions.map((each) => ({ ...each, premise: true, conclusion: sufficient(each), others }));
  return anyPackets('first').flatMap((first) => [
    ...goalsOf(hypothesis.ofPacket(first, state), first),
    ...anyPackets('second').flatMap((second) =>
      goalsOf(hypothesis.ofPair(first, second, state), first, second),
    ),
  ]);
}

/** A real step, with the names of the conditions that are false before and after it. */
export interface Trial extends Sample {
  readonly isReachable: boolean;
  readonly ofState: readonly string[];
  readonly ofPackets: readonly string[];
  readonly violated: readonly string[];
}

export function trialsOf(
  subject: Subject,
  situation: Situation,
  isReachable: boolean,
  random?: Random,
): readonly Trial[] {
  return realSteps(subject, situation, random && pickOne(random)).map((step) => {
    const global = subject.concrete.embed(situation.state);
    return {
      ...situation,
      step,
      isReachable,
      ofState: namesOf(stateViolations(global)),
      ofPackets: namesOf(packetViolations(subject, global, situation.state.packets)),
      violated: step.hasThrown ? [NO_EXCEPTION] : namesOf(step.violations()),
    };
  });
}

class Validation {
  steps = 0;
  /** For each condition, a model in which one of its goals is false. */
  readonly falsified = new Map<
    string,
    { readonly obligation: Obligation; readonly goal: Goal; readonly model: Model }
  >();
  readonly #hypothesis: Hypothesis;
  readonly #packetGoals: readonly Goal[];
  readonly #situations: Situations;
  readonly #isDense: boolean;

  constructor(hypothesis: Hypothesis, samples: readonly Sample[]) {
    this.#hypothesis = hypothesis;
    this.#isDense = mayCount(hypothesis.subject.code);
    this.#packetGoals = packetGoals(hypothesis);
    const goals = hypothesis.subject.transitions.flatMap(
      (each) => hypothesis.obligation(each).goals,
    );
    this.#situations = new Situations(hypothesis, goals, samples);
  }

  /** Checks random steps, most of them from disturbed states. */
  checkBatch(): Undecided | undefined {
    const isReachable = (index: number): boolean => index % 4 === 0;
    const situations = Array.from({ length: BATCH_SIZE }, (_, index) =>
      isReachable(index) ? this.#situations.reachable() : this.#situations.disturbed(),
    );
    return this.check(() => {
      const random = new Random(this.steps);
      return situations.flatMap((situation, index) =>
        trialsOf(this.#hypothesis.subject, situation, isReachable(index), random),
      );
    });
  }

  /** Runs the real code, and returns its first difference from the formulas. */
  check(run: () => readonly Trial[]): Undecided | undefined {
    const trials =
      unlessHanging(run)
      ?? reject('a loop that never ends if an invariant is false', 'Give it a bound.');
    for (const trial of trials) {
      const { isReachable, violated, ofPackets, transition } = trial;
      if (isReachable && violated.length > 0)
        return mismatch(
          `A random behaviour violates "${violated[0]}", although the formulas rule that out.`,
        );
      if (
        this.steps >= COMPARED_STEPS
        && [...violated, ...ofPackets].every((name) => this.falsified.has(name))
      )
        continue;
      const obligation = this.#hypothesis.obligation(transition);
      const difference = this.#compare(obligation, trial);
      if (difference) return mismatch(`The formulas for ${obligation.label} ${difference}.`);
    }
    return undefined;
  }

  #compare(obligation: Obligation, sample: Trial): string | undefined {
    const { ofState, ofPackets, violated } = sample;
    const inputs = inputsOf(obligation, sample);
    const model = modelOf(inputs, sample.step, this.#isDense);
    const wasViolated = [...ofState, ...ofPackets];
    const assumed = obligation.assumptions.find(
      (each) => !wasViolated.includes(each.name) && !model.holds(necessary(each)),
    );
    if (assumed) return `assume more than "${assumed.name}"`;
    // The real code keeps the view if the host keeps its state. The formulas compute it again, and rely on `STABLE_VIEW`.
    const { host, after: real } = sample.step;
    if (
      wasViolated.includes(NO_EXCEPTION)
      || (wasViolated.includes(STABLE_VIEW) && real.hosts[host] === sample.state.hosts[host])
      || obligation.step.failures.some(
        ({ kind, condition }) =>
          (kind === 'unsupported' || kind === 'overflow') && model.holds(condition),
      )
    )
      return undefined;
    this.steps++;
    const { isEnabled, after, sends } = obligation.step;
    if (!sample.step.hasThrown) {
      if (!model.holds(isEnabled)) return 'do not allow a real step';
      const computed = lower(tuple(after.ghost, after.view, ...after.hosts), model);
      if (!equal(computed, [real.ghost, real.view, ...real.hosts]))
        return 'compute another state than the real code';
      const packets = lower(new Collection('array', sends), model) as readonly AnyPacket[];
      const areSent = isBounded(sends)
        ? equal(packets, sample.step.sends)
        : sample.step.sends.every((real) => packets.some((each) => equal(each, real)));
      if (!areSent) return 'send other packets than the real code';
    }
    const falsifies = (
      goals: readonly Goal[],
      packets: readonly AnyPacket[],
      name: string,
    ): boolean =>
      goals.some(
        (goal) => goal.name === name && this.#falsify(obligation, goal, packets, inputs, sample),
      );
    // The goals leave out what was false before and is not touched by the step.
    const isRequired = (name: string): boolean =>
      sample.transition.action === FORGE
        ? !wasViolated.includes(name)
        : ofPackets.length === 0 || !this.#packetGoals.some((goal) => goal.name === name);
    const remaining = remainingPackets(this.#hypothesis.subject, sample);
    const missed =
      violated.find((name) => !falsifies(obligation.goals, remaining, name) && isRequired(name))
      ?? ofPackets.find((name) => !falsifies(this.#packetGoals, sample.state.packets, name));
    return missed && `miss a violation of "${missed}"`;
  }

  /** Whether the goal is false for some of the packets. */
  #falsify(
    obligation: Obligation,
    goal: Goal,
    packets: readonly AnyPacket[],
    inputs: ReadonlyMap<string, unknown>,
    { step }: Sample,
  ): boolean {
    const selections = [
      [[]],
      packets.map((packet) => [packet]),
      packets.flatMap((first, index) => packets.slice(index + 1).map((second) => [first, second])),
    ];
    for (const others of selections[goal.others.length] ?? []) {
      if (
        others.some(
          ({ msg }, index) =>
            getProperty(getProperty(goal.others[index], 'msg'), 'type') !== msg.type,
        )
      )
        continue;
      const model = modelOf(
        new Map([...inputs, ['first', others[0]], ['second', others[1]]]),
        step,
        this.#isDense,
      );
      if (!model.holds(goal.premise) || model.holds(goal.conclusion)) continue;
      cached(this.falsified, goal.name, () => ({ obligation, goal, model }));
      return true;
    }
    return false;
  }
}

export async function validate(
  hypothesis: Hypothesis,
  samples: readonly Sample[],
  conditions: readonly string[],
  queries: Queries,
): Promise<Proved['validation'] | Undecided> {
  const validation = new Validation(hypothesis, samples);
  const neverFalse = () =>
    conditions.filter(
      (name) => ![NO_EXCEPTION, STABLE_VIEW].includes(name) && !validation.falsified.has(name),
    );
  for (
    let tries = 0;
    samples.length > 0
    && tries < MAX_TRIED_STEPS
    && (validation.steps < COMPARED_STEPS || neverFalse().length > 0);
    tries += BATCH_SIZE
  ) {
    const difference = validation.checkBatch();
    if (difference) return difference;
  }
  for (const name of neverFalse()) {
    const situation = await findFalsifying(queries, hypothesis, name);
    const difference =
      situation && validation.check(() => trialsOf(hypothesis.subject, situation, false));
    if (difference) return difference;
  }
  for (const { obligation, goal, model } of validation.falsified.values()) {
    const facts = and(...obligation.assumptions.map(necessary).filter((each) => model.holds(each)));
    const inputs = subterms(and(facts, goal.premise, goal.conclusion)).filter(
      ({ unknown, free }) => unknown?.read && free.length === 0,
    );
    const pinned = and(facts, ...inputs.map((input) => eq(input, model.evaluate(input))));
    if (
      await queries.refutes(
        `${obligation.label}: ${goal.name}`,
        pinned,
        negationOf(facts, [goal]),
        2,
        'validation',
      )
    ) {
      return mismatch(
        `The solver proves "${goal.name}" for a step of ${obligation.label} that violates it.`,
      );
    }
  }
  return { steps: validation.steps, neverFalse: neverFalse() };
}
