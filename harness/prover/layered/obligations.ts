/**
 * # The obligations of a safety proof: see refinement/framework/proof/layeredProof.ts
 *
 * They form an induction. The conditions hold at first. Each real action follows the rules, and preserves the
 * invariants of its host and its packets. Any step that follows the rules preserves all other invariants. These imply
 * the theorems.
 */

import { isStated } from '../../../refinement/framework/proof/conditions.ts';
import { and, type Bool, conjuncts, eq, ite, not } from '../smt/terms.ts';
import { type Execution, execute } from '../symbolic/context.ts';
import { iterate } from '../symbolic/control.ts';
import { samePrimitive } from '../symbolic/items.ts';
import { getProperty } from '../symbolic/members.ts';
import { strictEquals, typeOf } from '../symbolic/operators.ts';
import { NO_VALUE, type Value } from '../symbolic/values.ts';
import { INITIAL_STATE } from '../systems/subject.ts';
import type { UnusedAnnotation } from './annotations.ts';
import {
  asGoal,
  every,
  type Goal,
  goalsBy,
  goalsOf,
  isTrue,
  locationOf,
  type Part,
  premiseOf,
} from './checks.ts';
import { persistenceGoal } from './persistence.ts';
import { Premises, srcOf } from './premises.ts';
import { StatementObligations } from './statementObligations.ts';
import type { AnyProof } from './subject.ts';
import type { RecordedStep, Situation, SymbolicSystem } from './symbolicSystem.ts';

const ABSTRACT_STEP = 'a step of the abstract protocol';
export const OWN_NAME = 'a host sends only under its own name';

/** The goals for a step of the host `me`, which changes the history from `h` to `next`. */
export function stepGoals(
  proof: AnyProof,
  h: Value,
  me: Value,
  hostStep: Value,
  next: Value,
  inClaim = <Result>(run: () => Result): Result => run(),
): readonly Goal[] {
  const step = getProperty(hostStep, 'step');
  const sends = getProperty(step, 'sends');
  const isOwn = (packet: Value): Bool =>
    and(
      samePrimitive(getProperty(packet, 'src'), me),
      strictEquals(typeOf(getProperty(packet, 'dst')), 'string'),
    );
  return [
    { name: OWN_NAME, holds: asGoal(execute(() => every(sends, isOwn))) },
    ...goalsOf(proof.rules, h, next, me),
    ...inClaim(() => goalsOf(proof.steps, h, hostStep, next)),
    ...goalsOf(proof.hostInvariants, next, getProperty(step, 'state')),
    ...goalsBy(proof.packetInvariants, (holds) =>
      every(sends, (packet) => isTrue(holds, next, packet)),
    ),
  ];
}

export const initialGoals = (proof: AnyProof, history: Value, state: Value): readonly Goal[] => [
  ...goalsOf(proof.lemmas, history),
  ...goalsOf(proof.invariants, history),
  ...goalsOf(proof.hostInvariants, history, state),
];

const unmatchedIn = (table: string, phrases: readonly string[], names: readonly string[]) =>
  phrases
    .filter((words) => names.filter((name) => name.includes(words)).length !== 1)
    .map((words) => ({
      message: `"${words}" in \`${table}\` is not part of exactly one condition`,
    }));

function triedStepOf({ action, message, locate }: RecordedStep) {
  return { action: action.name, message: message?.type, locate };
}

export class Obligations {
  readonly #proof: AnyProof;
  readonly #system: SymbolicSystem;
  readonly #situation: Situation;
  readonly #premises: Premises;
  readonly #statement: StatementObligations | undefined;
  readonly #actionPremises: Bool;
  /** The conjuncts that hold before a step, given `#conditionsNeverFail`. An action need not prove them again. */
  readonly #unchanged: ReadonlySet<Bool>;

  constructor(proof: AnyProof, system: SymbolicSystem, situation: Situation) {
    const { history, me } = situation;
    this.#proof = proof;
    this.#system = system;
    this.#situation = situation;
    this.#premises = new Premises(proof, system, situation);
    this.#statement = isStated(proof)
      ? new StatementObligations(proof, system, this.#premises)
      : undefined;
    this.#actionPremises = and(
      this.#premises.lemmas,
      system.hosts.has(me.name),
      premiseOf(proof.hostInvariants, history, me.state),
    );
    const held = [
      ...goalsOf(proof.lemmas, history),
      ...goalsOf(proof.hostInvariants, history, me.state),
    ];
    this.#unchanged = new Set(held.flatMap(({ holds }) => conjuncts(holds)));
  }

  get actionParts(): readonly Part[] {
    return this.#situation.steps.map((step) => this.#action(step));
  }

  get contractParts(): readonly Part[] {
    const steps = this.#situation.steps.map(({ result }) => result);
    return this.#system.annotations.contracts.parts((name) =>
      steps.filter(({ calls, next }) => calls.includes(name) && next !== NO_VALUE).map(triedStepOf),
    );
  }

  /** The abstract parts come last, so that a changed protocol fails early. */
  get parts(): readonly Part[] {
    const { lemmas, invariants, corollaries = {}, theorems } = this.#proof;
    return [
      this.#initial(),
      ...this.actionParts,
      this.#stableHosts(),
      ...this.#system.messages.map((message) => this.#stablePacket(message)),
      ...Object.entries(corollaries).map(([name, corollary]) => this.#corollary(name, corollary)),
      ...Object.entries(lemmas).map(([name, lemma]) => this.#preserved(name, lemma, true)),
      ...Object.keys(invariants).map((name) => this.#invariant(name)),
      this.#conditionsNeverFail(),
      ...Object.entries(theorems).map(([name, theorem]) => this.#theorem(name, theorem)),
      ...(this.#statement?.parts ?? []),
    ];
  }

  /** The entries of `uses` and `usesRules` that do not name exactly one condition. */
  get unmatched(): readonly UnusedAnnotation[] {
    const { rules, lemmas, invariants, corollaries, theorems } = this.#proof;
    const { uses = {}, usesRules = {} } = this.#proof;
    const names = [
      ...Object.keys({ ...lemmas, ...invariants, ...corollaries, ...theorems }),
      ...(this.#statement?.names ?? []),
    ];
    const ruleNames = Object.keys({ ...rules, ...lemmas });
    return [
      ...unmatchedIn('uses', Object.entries(uses).flat(2), names),
      ...unmatchedIn('usesRules', Object.keys(usesRules), names),
      ...unmatchedIn('usesRules', Object.values(usesRules).flat(), ruleNames),
    ];
  }

  #initial(): Part {
    const { hosts, protocol, premises } = this.#system;
    const { name } = this.#situation.me;
    const { result: state, failures } = this.#system.init(name);
    return {
      name: INITIAL_STATE,
      goals: initialGoals(this.#proof, protocol.initialHistory, state),
      premises: and(premises, hosts.has(name)),
      failures: [...protocol.failures, ...failures],
      steps: () => [{ action: INITIAL_STATE, message: undefined }],
    };
  }

  #action({ result, failures }: Execution<RecordedStep>): Part {
    return {
      name: result.action.name,
      message: result.message?.name,
      locate: result.locate,
      steps: () => [triedStepOf(result)],
      premises: and(this.#actionPremises, this.#isReceivable(result)),
      failures,
      applies: result.isEnabled,
      goals: this.#actionGoals(result),
    };
  }

  /** The packet of a host satisfies the invariants. That of a stranger has only passed the decoder. */
  #isReceivable({ packet, message }: RecordedStep): Bool {
    if (packet === undefined) return true;
    const { history } = this.#situation;
    const isFromHost = this.#system.hosts.has(srcOf(packet));
    const isTruthful =
      !message?.isOversized && premiseOf(this.#proof.packetInvariants, history, packet);
    return ite(isFromHost, isTruthful, this.#system.wasDecoded(packet));
  }

  #actionGoals({ action, message, step, hostStep, next, locate }: RecordedStep): readonly Goal[] {
    const { history, me } = this.#situation;
    if (message?.isOversized) {
      const isStutter =
        step !== NO_VALUE
        && getProperty(step, 'state') === me.state
        && iterate(getProperty(step, 'sends')).length === 0;
      return [{ name: 'a message with too long a list is ignored', locate, holds: isStutter }];
    }
    if (next === NO_VALUE) return [{ name: 'the step has a result', locate, holds: false }];
    const goals = execute(() =>
      stepGoals(this.#proof, history, me.name, hostStep, next, (run) => this.#system.inClaim(run)),
    ).result;
    const persistence = persistenceGoal(this.#system.protocol, action, me.state, step);
    return [...goals, persistence].map((goal) => ({
      ...goal,
      holds: and(...conjuncts(goal.holds).filter((each) => !this.#unchanged.has(each))),
    }));
  }

  /** The lemmas and the invariants of hosts have no failure in an arbitrary state. `#unchanged` relies on that. */
  #conditionsNeverFail(): Part {
    const { lemmas, hostInvariants } = this.#proof;
    const { history, me } = this.#situation;
    const neverFail = (table: Readonly<Record<string, object>>, ...args: readonly Value[]) =>
      goalsBy(table, (condition) => {
        isTrue(condition, ...args);
        return true;
      });
    const goals = [...neverFail(lemmas, history), ...neverFail(hostInvariants, history, me.state)];
    return { name: 'reading the conditions', premises: this.#actionPremises, goals };
  }

  #stableHosts(): Part {
    const { history, me } = this.#situation;
    const { hostInvariants } = this.#proof;
    const { next, premises } = this.#premises.anyStep;
    const other = this.#system.anyHost('other');
    const isOther = and(this.#system.hosts.has(other.name), not(eq(me.name, other.name)));
    return {
      name: 'a step of another host',
      premises: and(premises, isOther, premiseOf(hostInvariants, history, other.state)),
      goals: goalsOf(hostInvariants, next, other.state),
    };
  }

  #stablePacket(message: SymbolicSystem['messages'][number]): Part {
    const { packetInvariants } = this.#proof;
    const packet = this.#system.anyPacket(message);
    const { next, premises } = this.#premises.anyStep;
    const wasSent = and(
      this.#system.hosts.has(srcOf(packet)),
      premiseOf(packetInvariants, this.#situation.history, packet),
    );
    return {
      name: 'a step after the sending',
      message: message.name,
      premises: and(premises, wasSent),
      goals: goalsOf(packetInvariants, next, packet),
    };
  }

  #corollary(name: string, corollary: object): Part {
    const { next, premises } = this.#premises.anyStep;
    return {
      name: ABSTRACT_STEP,
      premises: and(premises, this.#premises.invariantsFor(name)),
      goals: goalsOf({ [name]: corollary }, this.#situation.history, next),
    };
  }

  #preserved(name: string, invariant: object, knownAfter: Bool): Part {
    return {
      name: ABSTRACT_STEP,
      premises: and(this.#premises.stepFor(name), knownAfter),
      goals: goalsOf({ [name]: invariant }, this.#premises.anyStep.next),
    };
  }

  /** An invariant may also use that the lemmas and the earlier invariants hold after the step. */
  #invariant(name: string): Part {
    const { lemmas, invariants } = this.#proof;
    const { next } = this.#premises.anyStep;
    const earlier = this.#premises.earlierUsedBy(name, invariants);
    const knownAfter = and(premiseOf(lemmas, next), premiseOf(earlier, next));
    return this.#preserved(name, invariants[name] as object, knownAfter);
  }

  #theorem(name: string, theorem: object): Part {
    const { hosts, sent, premises } = this.#premises.systemFor(theorem);
    // A theorem may call the specification, whose loops are obligations of their own.
    const { result: holds, failures } = execute(() =>
      this.#system.inClaim(() => isTrue(theorem, this.#situation.history, hosts, sent)),
    );
    const goal = { name, locate: () => locationOf(theorem), holds };
    const known = and(this.#premises.invariantsFor(name), premises);
    return { name: 'the theorems', premises: known, failures, goals: [goal] };
  }
}
