/** # The parts of the induction: see refinement/framework/proof/layeredProof.ts */

import { isStated } from '../../../refinement/framework/proof/conditions.ts';
import { and, type Bool, conjuncts, eq, ite, not } from '../smt/terms.ts';
import { type Execution, execute } from '../symbolic/context.ts';
import { iterate } from '../symbolic/control.ts';
import { samePrimitive } from '../symbolic/items.ts';
import { getProperty } from '../symbolic/members.ts';
import { strictEquals, typeOf } from '../symbolic/operators.ts';
import { NO_VALUE, type Value } from '../symbolic/values.ts';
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

export const INITIAL_STATE = 'the initial state';
const ABSTRACT_STEP = 'a step of the abstract protocol';
export const OWN_NAME = 'a host sends only under its own name';

/** The goals of the local part. `sends` and `state` are the step's. */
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
    { name: OWN_NAME, locate: () => undefined, holds: asGoal(execute(() => every(sends, isOwn))) },
    ...goalsOf(proof.rules, h, next, me),
    ...inClaim(() => goalsOf(proof.steps, h, hostStep, next)),
    ...goalsOf(proof.hostInvariants, next, getProperty(step, 'state')),
    ...goalsBy(proof.packetInvariants, (holds) =>
      every(sends, (packet) => isTrue(holds, next, packet)),
    ),
  ];
}

const unmatchedIn = (table: string, phrases: readonly string[], names: readonly string[]) =>
  phrases
    .filter((words) => names.filter((name) => name.includes(words)).length !== 1)
    .map((words) => ({
      message: `"${words}" in \`${table}\` is not part of exactly one condition`,
    }));

export class Obligations {
  readonly #proof: AnyProof;
  readonly #system: SymbolicSystem;
  readonly #situation: Situation;
  readonly #premises: Premises;
  readonly #statement: StatementObligations | undefined;
  /** The premises of every action. */
  readonly #local: Bool;
  /** The formulas that are goals for a step that changes nothing. They hold by induction, given `#readable`. */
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
    this.#local = and(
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
      this.#readable(),
      ...Object.entries(theorems).map(([name, theorem]) => this.#theorem(name, theorem)),
      ...(this.#statement?.parts ?? []),
    ];
  }

  /** The entries of `uses` and `usesRules` that do not name exactly one condition. */
  get unmatched(): readonly UnusedAnnotation[] {
    const {
      rules,
      lemmas,
      invariants,
      corollaries,
      theorems,
      uses = {},
      usesRules = {},
    } = this.#proof;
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

  #part(name: string, premises: Bool, goals: readonly Goal[]): Part {
    return { name, locate: () => undefined, premises, failures: [], applies: true, goals };
  }

  #initial(): Part {
    const { lemmas, invariants, hostInvariants } = this.#proof;
    const { hosts, protocol, premises } = this.#system;
    const { name } = this.#situation.me;
    const { initialHistory: first } = protocol;
    const { result: state, failures } = this.#system.init(name);
    const goals = [
      ...goalsOf(lemmas, first),
      ...goalsOf(invariants, first),
      ...goalsOf(hostInvariants, first, state),
    ];
    return {
      ...this.#part(INITIAL_STATE, and(premises, hosts.has(name)), goals),
      failures: [...protocol.failures, ...failures],
      steps: () => [{ action: INITIAL_STATE, message: undefined, locate: () => undefined }],
    };
  }

  #action({ result, failures }: Execution<RecordedStep>): Part {
    const { action, message, packet, isEnabled, step, hostStep, next, locate } = result;
    const { history, me } = this.#situation;
    const isFromHost = packet !== undefined && this.#system.hosts.has(srcOf(packet));
    const isTruthful = message?.isOversized
      ? false
      : packet === undefined || premiseOf(this.#proof.packetInvariants, history, packet);
    const steps = () => [{ action: action.name, message: message?.type, locate }];
    const part = {
      steps,
      name: action.name,
      message: message?.name,
      locate,
      failures,
      applies: isEnabled,
    };
    const premises = and(
      this.#local,
      packet === undefined || ite(isFromHost, isTruthful, this.#system.wasDecoded(packet)),
    );
    if (message?.isOversized || next === NO_VALUE) {
      const isStutter =
        step !== NO_VALUE
        && getProperty(step, 'state') === me.state
        && iterate(getProperty(step, 'sends')).length === 0;
      const name =
        next === NO_VALUE && !message?.isOversized
          ? 'the step has a result'
          : 'a message with too long a list is ignored';
      return {
        ...part,
        premises,
        goals: [{ name, locate, holds: isStutter && message?.isOversized === true }],
      };
    }
    const goals = execute(() =>
      stepGoals(this.#proof, history, me.name, hostStep, next, (run) => this.#system.inClaim(run)),
    ).result;
    const persistence = persistenceGoal(this.#system.protocol, action, me.state, step);
    const isOpen = (conjunct: Bool): boolean => !this.#unchanged.has(conjunct);
    return {
      ...part,
      premises,
      goals: [...goals, persistence].map((goal) => ({
        ...goal,
        holds: and(...conjuncts(goal.holds).filter(isOpen)),
      })),
    };
  }

  /** A true condition has a false goal where it leaves the subset, which may happen only for an arbitrary state. */
  #readable(): Part {
    const { lemmas, hostInvariants } = this.#proof;
    const { history, me } = this.#situation;
    const goalsFor = (table: Readonly<Record<string, object>>, ...args: readonly Value[]) =>
      goalsBy(table, (condition) => {
        isTrue(condition, ...args);
        return true;
      });
    return this.#part('reading the conditions', this.#local, [
      ...goalsFor(lemmas, history),
      ...goalsFor(hostInvariants, history, me.state),
    ]);
  }

  #stableHosts(): Part {
    const { history, me } = this.#situation;
    const { hostInvariants } = this.#proof;
    const { next, premises } = this.#premises.anyStep;
    const other = this.#system.anyHost('other');
    const isOther = and(this.#system.hosts.has(other.name), not(eq(me.name, other.name)));
    return this.#part(
      'a step of another host',
      and(premises, isOther, premiseOf(hostInvariants, history, other.state)),
      goalsOf(hostInvariants, next, other.state),
    );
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
      ...this.#part(
        'a step after the sending',
        and(premises, wasSent),
        goalsOf(packetInvariants, next, packet),
      ),
      message: message.name,
    };
  }

  #corollary(name: string, corollary: object): Part {
    const { next, premises } = this.#premises.anyStep;
    return this.#part(
      ABSTRACT_STEP,
      and(premises, this.#premises.invariantsFor(name)),
      goalsOf({ [name]: corollary }, this.#situation.history, next),
    );
  }

  #preserved(name: string, invariant: object, isKnownAfter: Bool): Part {
    return this.#part(
      ABSTRACT_STEP,
      and(this.#premises.stepFor(name), isKnownAfter),
      goalsOf({ [name]: invariant }, this.#premises.anyStep.next),
    );
  }

  /** An invariant may also use that the lemmas and the earlier invariants hold after the step. */
  #invariant(name: string): Part {
    const { lemmas, invariants } = this.#proof;
    const { next } = this.#premises.anyStep;
    const earlier = this.#premises.earlierUsedBy(name, invariants);
    return this.#preserved(
      name,
      invariants[name] as object,
      and(premiseOf(lemmas, next), premiseOf(earlier, next)),
    );
  }

  #theorem(name: string, theorem: object): Part {
    const { hosts, sent, premises } = this.#premises.systemFor(theorem);
    // A theorem may call the specification, whose loops are obligations of their own.
    const { result: holds, failures } = execute(() =>
      this.#system.inClaim(() => isTrue(theorem, this.#situation.history, hosts, sent)),
    );
    const goal = { name, locate: () => locationOf(theorem), holds };
    const known = and(this.#premises.invariantsFor(name), premises);
    return { ...this.#part('the theorems', known, [goal]), failures };
  }
}
