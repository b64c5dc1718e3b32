import { equal } from '../../../spec/framework/equal.ts';
import { Random } from '../../simulator/random.ts';
import { unlessHanging } from '../proof/concrete.ts';
import { mismatch } from '../proof/counterexample.ts';
import type { Proved, Undecided } from '../proof/outcome.ts';
import { inferTypes, initialStates, type Sample, type SystemTypes } from '../proof/samples.ts';
import { Situations } from '../proof/situations.ts';
import { type Trial, trialsOf } from '../proof/validation.ts';
import { CODE } from '../smt/erasure.ts';
import type { Model } from '../smt/model.ts';
import { and, type Bool, cached, conjuncts, eq, not, subterms } from '../smt/terms.ts';
import { mayCount } from '../symbolic/captures.ts';
import { hasDictionary } from '../symbolic/conformance.ts';
import { type Failure, reject } from '../symbolic/context.ts';
import { denotes } from '../symbolic/denotation.ts';
import type { Items } from '../symbolic/items.ts';
import { everyTieBreak, type TieBreak } from '../symbolic/ties.ts';
import type { Type } from '../symbolic/types.ts';
import { tuple } from '../symbolic/values.ts';
import {
  type AnyPacket,
  type ConcreteState,
  FORGE,
  NO_EXCEPTION,
  STABLE_VIEW,
} from '../systems/subject.ts';
import type { Role } from './hosts.ts';
import { formulasOf, type Invariant } from './invariants.ts';
import type { Obligation } from './obligations.ts';
import type { Prover } from './prover.ts';
import { obligationOf, RealInputs } from './realInputs.ts';
import type { Run } from './samples.ts';
import type { State } from './system.ts';
import { withConstantNames } from './types.ts';

/** After this many steps, only those are compared that falsify another condition. */
const COMPARED_STEPS = 200;
const MAX_TRIED_STEPS = 600;
const BATCH_SIZE = 20;
/** For each number of hosts. */
const INITIAL_STATES = 5;
const HISTORIES = 2;
const HISTORY_LENGTH = 30;
const MAX_TIE_BREAKS = 100;
const LIMITS = { depth: 3, rounds: 2, instances: 200 };

/** A formula that is true in a real step. */
interface Possibility {
  readonly obligation: Obligation;
  readonly formula: Bool;
  readonly model: Model;
}

/** Where the formulas leave a tie open, one way to break it must agree. With too many ways, nothing is compared. */
function differenceForEveryTie(compare: (tieBreak: TieBreak) => string | undefined) {
  const differences: string[] = [];
  for (const tieBreak of everyTieBreak()) {
    const difference = compare(tieBreak);
    if (difference === undefined || differences.push(difference) > MAX_TIE_BREAKS) return undefined;
  }
  return differences[0];
}

class Validation {
  steps = 0;
  /** By the name of a condition. */
  readonly falsified = new Map<string, Possibility>();
  readonly taken = new Map<Obligation, Possibility>();
  readonly #prover: Prover;
  readonly #isDense: boolean;
  readonly #before;

  constructor(prover: Prover, code: readonly unknown[]) {
    const { hypothesis } = prover;
    this.#prover = prover;
    this.#isDense = mayCount(code);
    this.#before = [
      ...hypothesis.spec
        .invariants(hypothesis.state)
        .map((each) => ({ name: each.name, ...formulasOf(each) })),
      ...hypothesis.invariants.map((each) => ({ name: each.name, ...hypothesis.before(each) })),
    ];
  }

  #inputs(run: Run, state: ConcreteState, tieBreak: TieBreak): RealInputs {
    return new RealInputs(this.#prover.hypothesis, run, state, this.#isDense).breakTies(tieBreak);
  }

  #computes(run: Run, state: State, real: ConcreteState, model: Model): boolean {
    const { roles } = this.#prover.hypothesis.system.hosts;
    const hosts = run.ids.map((id, host) =>
      state.stateOf(roles[run.roles[host] as number] as Role, id),
    );
    const expected = [real.ghost, real.view, ...real.hosts];
    return denotes(tuple(state.ghost, state.view, ...hosts), expected, model);
  }

  compareInitial(run: Run): string | undefined {
    const [{ step, facts }] = this.#prover.hypothesis.obligations;
    for (const state of initialStates(run.subject).slice(-INITIAL_STATES)) {
      const difference = differenceForEveryTie((tieBreak) => {
        const model = this.#inputs(run, state, tieBreak).addStarts(state.hosts).model();
        const isAllowed =
          model.holds(and(facts, step.isEnabled)) && this.#computes(run, step.after, state, model);
        return isAllowed ? undefined : 'The formulas do not allow a real initial state.';
      });
      if (difference) return difference;
    }
    return undefined;
  }

  compareProvenance(run: Run): string | undefined {
    const { provenance } = this.#prover;
    for (const behaviour of run.behaviours.slice(0, HISTORIES)) {
      const history = behaviour.slice(0, HISTORY_LENGTH);
      const first = history[0];
      const last = history.at(-1);
      if (!(provenance && first && last)) continue;
      const state = { ...last.step.after, packets: packetsOf(history) };
      const difference = differenceForEveryTie((tieBreak) => {
        const inputs = this.#inputs(run, state, tieBreak).addStarts(first.state.hosts);
        return inputs.addHistory(provenance, history).model().holds(provenance.formula)
          ? undefined
          : 'The formulas of provenance rule out a real behaviour.';
      });
      if (difference) return difference;
    }
    return undefined;
  }

  compareStep(run: Run, trial: Trial): string | undefined {
    const { isReachable, violated, ofState, ofPackets } = trial;
    if (isReachable && violated.length > 0)
      return `A random behaviour violates "${violated[0]}", although the formulas rule that out.`;
    const isKnown = [...violated, ...ofState, ...ofPackets].every((name) =>
      this.falsified.has(name),
    );
    if (this.steps >= COMPARED_STEPS && isKnown) return undefined;
    const obligation = obligationOf(this.#prover.hypothesis, run, trial);
    if (obligation === undefined) return 'The formulas lack a real step.';
    const { steps } = this;
    const difference = differenceForEveryTie((tieBreak) => {
      const found = this.#compare(run, obligation, trial, tieBreak);
      if (found) this.steps = steps;
      return found;
    });
    return difference && `The formulas for ${obligation.label} ${difference}.`;
  }

  #compare(run: Run, obligation: Obligation, trial: Trial, tieBreak: TieBreak): string | undefined {
    const { system, state } = this.#prover.hypothesis;
    const { step } = obligation;
    const { host, after: real, hasThrown } = trial.step;
    const model = this.#inputs(run, trial.state, tieBreak)
      .addStep(obligation, trial)
      .model(trial.step);
    if (!(model.holds(system.typeFacts) && this.#computes(run, state, trial.state, model)))
      return trial.isReachable ? 'do not allow a real state' : undefined;
    const wasViolated = [...trial.ofState, ...trial.ofPackets];
    if (wasViolated.includes(NO_EXCEPTION)) return undefined;
    const assumed = this.#before.find(
      ({ name, premise }) => !wasViolated.includes(name) && !model.holds(premise),
    );
    if (assumed) return `assume more than "${assumed.name}"`;
    const falsifies = (name: string, claims: readonly { name: string; holds: Bool }[]): boolean => {
      const claim = claims.find((each) => each.name === name && !model.holds(each.holds));
      if (claim)
        cached(this.falsified, name, () => ({ obligation, formula: not(claim.holds), model }));
      return claim !== undefined;
    };
    const ofState = this.#before.map(({ name, conclusion }) => ({ name, holds: conclusion }));
    const overlooked = wasViolated.find((name) => !falsifies(name, ofState));
    if (overlooked) return `miss a violation of "${overlooked}"`;
    const fails = (wanted: Failure['kind']): boolean =>
      step.failures.some(({ kind, condition }) => kind === wanted && model.holds(condition));
    // The proof has shown that no reachable step does.
    if (trial.isReachable && fails('unsupported')) return 'leave the subset in a real step';
    const isInexact = fails('unsupported') || fails('overflow');
    // The real code keeps the view if the host keeps its state. The formulas compute it again.
    if (
      isInexact
      || (wasViolated.includes(STABLE_VIEW) && real.hosts[host] === trial.state.hosts[host])
    )
      return undefined;
    this.steps++;
    if (!model.holds(and(system.hosts.axiom, step.premise, hasThrown || step.isEnabled)))
      return 'do not allow a real step';
    if (!hasThrown) {
      if (!this.#computes(run, step.after, real, model))
        return 'compute another state than the real code';
      if (!sendsExactly(step.sends, trial.step.sends, model))
        return 'send other packets than the real code';
      if (trial.isReachable)
        cached(this.taken, obligation, () => ({ obligation, formula: step.isEnabled, model }));
    }
    const goals = obligation.goals.map(({ name, premise, conclusion }) => ({
      name,
      holds: not(and(premise, not(conclusion))),
    }));
    const isRequired = (name: string): boolean =>
      trial.transition.action !== FORGE || !wasViolated.includes(name);
    const missed = trial.violated.find((name) => !falsifies(name, goals) && isRequired(name));
    return missed && `miss a violation of "${missed}"`;
  }
}

/** The formulas may have more copies of a packet, but not fewer. The order is not compared. */
function sendsExactly(sends: Items, real: readonly AnyPacket[], model: Model): boolean {
  const matches = sends.flatMap(({ variables, guard, value }) =>
    model
      .assignments(variables)
      .filter((each) => each.holds(guard))
      .map((each) => real.filter((packet) => denotes(value, packet, each))),
  );
  const hasAllCopies = (packet: AnyPacket): boolean =>
    matches.filter((each) => each.includes(packet)).length
    >= real.filter((other) => equal(other, packet)).length;
  return matches.every(({ length }) => length > 0) && real.every(hasAllCopies);
}

/** All packets that were sent. A random behaviour forgets old ones. */
const packetsOf = (history: readonly Sample[]): readonly AnyPacket[] => [
  ...new Set(history.flatMap(({ step }) => step.after.packets)),
];

/** For one number of hosts a dictionary would be a union of records, one for each set of keys. */
function typesOf(run: Run, proved: SystemTypes): SystemTypes {
  const sampled = inferTypes(run.subject, run.states);
  const choose = (own: Type, general: Type): Type =>
    hasDictionary(general) ? withConstantNames(general, run) : own;
  return {
    ...sampled,
    hosts: sampled.hosts.map((own, host) =>
      choose(own, proved.hosts[run.roles[host] as number] as Type),
    ),
    ghost: choose(sampled.ghost, proved.ghost),
  };
}

function compareSteps(
  validation: Validation,
  prover: Prover,
  runs: readonly Run[],
  isDone: () => boolean,
) {
  const goals = prover.hypothesis.obligations.flatMap((each) => each.goals);
  const sources = runs
    .filter(({ samples }) => samples.length > 0)
    .map((run) => {
      const { subject, samples } = run;
      return {
        run,
        situations: new Situations(
          { subject, types: typesOf(run, prover.hypothesis.system.types) },
          goals,
          samples,
        ),
      };
    });
  for (let batch = 0; batch * BATCH_SIZE < MAX_TRIED_STEPS && !isDone(); batch++) {
    const source = sources.at(-1 - (batch % sources.length));
    if (source === undefined) break;
    const { run, situations } = source;
    const isReachable = (index: number): boolean => index % 4 === 0;
    const chosen = Array.from({ length: BATCH_SIZE }, (_, index) =>
      isReachable(index) ? situations.reachable() : situations.disturbed(),
    );
    const trials =
      unlessHanging(() => {
        const random = new Random(batch);
        return chosen.flatMap((each, index) =>
          trialsOf(run.subject, each, isReachable(index), random),
        );
      }) ?? reject('a loop that never ends if an invariant is false', 'Give it a bound.');
    for (const trial of trials) {
      const difference = validation.compareStep(run, trial);
      if (difference) return difference;
    }
  }
  return undefined;
}

/** Whether the solver refutes what is true in a real step, given the values of its inputs and the facts that hold in it. */
async function isRefuted(
  prover: Prover,
  { obligation, formula, model }: Possibility,
  lemmas: readonly Invariant[],
  isReachable: boolean,
): Promise<boolean> {
  const facts = conjuncts(prover.factsOf(obligation, lemmas)).filter((each) => model.holds(each));
  const known = and(formula, ...facts);
  const inputs = subterms(known).filter(({ unknown, free }) => unknown?.read && free.length === 0);
  const pinned = inputs.map(
    (input) => input.depth > 0 || input.unknown === CODE || eq(input, model.evaluate(input)),
  );
  const past = isReachable && prover.hasUsedProvenance ? prover.provenance?.formula : undefined;
  const grounding = prover.ground(
    obligation.label,
    and(known, ...pinned, past ?? true),
    'validation',
  );
  return (await grounding.solve(LIMITS)) === 'refuted';
}

export async function validate(
  prover: Prover,
  runs: readonly Run[],
  lemmas: readonly Invariant[],
  conditions: readonly string[],
): Promise<Proved['validation'] | Undecided> {
  const validation = new Validation(prover, (runs[0] as Run).subject.code);
  const neverFalse = () =>
    conditions.filter(
      (name) => ![NO_EXCEPTION, STABLE_VIEW].includes(name) && !validation.falsified.has(name),
    );
  for (const run of runs) {
    const difference =
      validation.compareInitial(run)
      ?? (prover.hasUsedProvenance ? validation.compareProvenance(run) : undefined);
    if (difference) return mismatch(difference);
  }
  const isDone = () => validation.steps >= COMPARED_STEPS && neverFalse().length === 0;
  const difference = compareSteps(validation, prover, runs, isDone);
  if (difference) return mismatch(difference);
  for (const [name, possibility] of validation.falsified)
    if (await isRefuted(prover, possibility, [], false))
      return mismatch(`The solver proves "${name}" for a step that violates it.`);
  for (const possibility of validation.taken.values())
    if (await isRefuted(prover, possibility, lemmas, true))
      return mismatch(`The solver rules out a real step of ${possibility.obligation.label}.`);
  return { steps: validation.steps, neverFalse: neverFalse() };
}
