/** # The parts of the induction: see refinement/framework/proof/layeredProof.ts */

import {
  and,
  apply,
  type Bool,
  conjuncts,
  eq,
  forall,
  isBelow,
  ite,
  not,
  type Term,
  variable,
} from '../smt/terms.ts';
import { type Execution, execute, inRegion } from '../symbolic/context.ts';
import { asBool, iterate, mapItems } from '../symbolic/control.ts';
import { lift } from '../symbolic/heap.ts';
import { all, samePrimitive } from '../symbolic/items.ts';
import { getProperty } from '../symbolic/members.ts';
import { strictEquals, typeOf } from '../symbolic/operators.ts';
import {
  Collection,
  type FunctionValue,
  type Item,
  NO_VALUE,
  type RecordValue,
  type Value,
} from '../symbolic/values.ts';
import type { UnusedAnnotation } from './annotations.ts';
import {
  asGoal,
  asPremise,
  type Goal,
  goalsBy,
  goalsOf,
  isTrue,
  locationOf,
  type Part,
  premiseOf,
} from './checks.ts';
import { majoritiesIntersect } from './majorities.ts';
import type { AnyProof } from './subject.ts';
import type { RecordedStep, Situation, SymbolicSystem } from './symbolicSystem.ts';

export const INITIAL_STATE = 'the initial state';
const ABSTRACT_STEP = 'a step of the abstract protocol';
export const OWN_NAME = 'a host sends only under its own name';

/** Whether a condition holds for every element. */
const every = (elements: Value, holds: (element: Value) => Bool): Bool =>
  all(
    mapItems(iterate(elements), ({ value }) => holds(value)),
    ({ value }) => asBool(value),
  );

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

const srcOf = (packet: RecordValue): Term => packet.fields['src'] as Term;

export class Obligations {
  readonly #proof: AnyProof;
  readonly #system: SymbolicSystem;
  readonly #situation: Situation;
  readonly #lemmas: Bool;
  readonly #anyStep: { readonly next: RecordValue; readonly premises: Bool };
  /** The premises of every action. */
  readonly #local: Bool;
  /** The formulas that are goals for a step that changes nothing. They hold by induction. */
  readonly #unchanged: ReadonlySet<Bool>;

  constructor(proof: AnyProof, system: SymbolicSystem, situation: Situation) {
    const { history, me } = situation;
    this.#proof = proof;
    this.#system = system;
    this.#situation = situation;
    this.#lemmas = and(system.premises, premiseOf(proof.lemmas, history));
    this.#local = and(
      this.#lemmas,
      system.hosts.has(me.name),
      premiseOf(proof.hostInvariants, history, me.state),
    );
    this.#anyStep = this.#buildAnyStep();
    const held = [
      ...goalsOf(proof.lemmas, history),
      ...goalsOf(proof.hostInvariants, history, me.state),
    ];
    this.#unchanged = new Set(held.flatMap(({ holds }) => conjuncts(holds)));
  }

  /** The abstract parts come last, so that a changed protocol fails early. */
  get parts(): readonly Part[] {
    const { lemmas, invariants, corollaries = {}, theorems } = this.#proof;
    return [
      this.#initial(),
      ...this.#situation.steps.map((step) => this.#action(step)),
      this.#stableHosts(),
      ...this.#system.messages.map((message) => this.#stablePacket(message)),
      ...Object.entries(corollaries).map(([name, corollary]) => this.#corollary(name, corollary)),
      ...Object.entries(lemmas).map(([name, lemma]) => this.#preserved(name, lemma, true)),
      ...Object.keys(invariants).map((name) => this.#invariant(name)),
      ...Object.entries(theorems).map(([name, theorem]) => this.#theorem(name, theorem)),
    ];
  }

  /** The entries of `uses` that do not name exactly one condition. */
  get unmatched(): readonly UnusedAnnotation[] {
    const { lemmas, invariants, corollaries, theorems, uses = {} } = this.#proof;
    const names = Object.keys({ ...lemmas, ...invariants, ...corollaries, ...theorems });
    return Object.entries(uses)
      .flat(2)
      .filter((words) => names.filter((name) => name.includes(words)).length !== 1)
      .map((words) => ({ message: `"${words}" in \`uses\` is not part of exactly one condition` }));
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
    const isOpen = (conjunct: Bool): boolean => !this.#unchanged.has(conjunct);
    return {
      ...part,
      premises,
      goals: goals.map((goal) => ({
        ...goal,
        holds: and(...conjuncts(goal.holds).filter(isOpen)),
      })),
    };
  }

  /** Any step of a host that follows the rules. */
  #buildAnyStep(): { readonly next: RecordValue; readonly premises: Bool } {
    const { history, me } = this.#situation;
    const next = this.#system.anyHistory('next.');
    const isStep = and(
      this.#system.hosts.has(me.name),
      premiseOf(this.#proof.rules, history, next, me.name),
    );
    return { next, premises: and(this.#lemmas, isStep) };
  }

  #stableHosts(): Part {
    const { history, me } = this.#situation;
    const { hostInvariants } = this.#proof;
    const { next, premises } = this.#anyStep;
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
    const { next, premises } = this.#anyStep;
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

  /** The conditions that the proof of another one uses. */
  #usedBy(
    name: string,
    conditions: Readonly<Record<string, object>> = {},
  ): readonly (readonly [string, object])[] {
    const [, used] =
      Object.entries(this.#proof.uses ?? {}).find(([words]) => name.includes(words)) ?? [];
    return Object.entries(conditions).filter(
      ([other]) => other === name || (used?.some((words) => other.includes(words)) ?? true),
    );
  }

  #invariantsFor(name: string): Bool {
    const used = Object.fromEntries(this.#usedBy(name, this.#proof.invariants));
    return and(this.#lemmas, majoritiesIntersect(), premiseOf(used, this.#situation.history));
  }

  #corollary(name: string, corollary: object): Part {
    const { next, premises } = this.#anyStep;
    return this.#part(
      ABSTRACT_STEP,
      and(premises, this.#invariantsFor(name)),
      goalsOf({ [name]: corollary }, this.#situation.history, next),
    );
  }

  #preserved(name: string, invariant: object, isKnownAfter: Bool): Part {
    const { next, premises } = this.#anyStep;
    const corollaries = Object.fromEntries(this.#usedBy(name, this.#proof.corollaries));
    const isStep = and(premises, premiseOf(corollaries, this.#situation.history, next));
    return this.#part(
      ABSTRACT_STEP,
      and(isStep, this.#invariantsFor(name), isKnownAfter),
      goalsOf({ [name]: invariant }, next),
    );
  }

  /** An invariant may also use that the lemmas and the earlier invariants hold after the step. */
  #invariant(name: string): Part {
    const { lemmas, invariants } = this.#proof;
    const { next } = this.#anyStep;
    const used = this.#usedBy(name, invariants);
    const earlier = Object.fromEntries(
      used.slice(
        0,
        used.findIndex(([other]) => other === name),
      ),
    );
    return this.#preserved(
      name,
      invariants[name] as object,
      and(premiseOf(lemmas, next), premiseOf(earlier, next)),
    );
  }

  /** An unbounded array, and the premise that all its elements satisfy the conditions. */
  #allOf(
    items: readonly Item[],
    conditions: AnyProof['hostInvariants' | 'packetInvariants'],
  ): readonly [Collection, Bool] {
    const array = new Collection('array', items);
    const { history } = this.#situation;
    const holds = Object.values(conditions).map((condition) =>
      asPremise(execute(() => every(array, (each) => isTrue(condition, history, each)))),
    );
    return [array, and(...holds)];
  }

  #theorem(name: string, theorem: AnyProof['theorems'][string]): Part {
    const system = this.#system;
    const { hosts } = system;
    const { arity } = lift(theorem) as FunctionValue;
    const itemOf = (label: string, build: (index: Term) => Value): Item => {
      const index = variable('number');
      const guard = apply({ name: label, sort: 'boolean', isTrigger: true }, [index]);
      return {
        variables: [index],
        guard,
        value: execute(() => inRegion([index], false, () => build(index))).result,
      };
    };
    const host = itemOf('isHost', (index) => system.anyState(hosts.nameOf(index), 'host'));
    const packets = system.messages.map((message) =>
      itemOf('isSent', () => system.anyPacket(message)),
    );
    const [states, know] = this.#allOf(
      arity > 1 ? [{ ...host, count: hosts.count }] : [],
      this.#proof.hostInvariants,
    );
    const [sent, say] = this.#allOf(arity > 2 ? packets : [], this.#proof.packetInvariants);
    const index = host.variables[0] as Term;
    const areHosts = forall([index], eq(host.guard, isBelow(index, hosts.count)));
    const areFromHosts = all(sent.items, ({ value }) => hosts.has(srcOf(value as RecordValue)));
    // A theorem may call the specification, whose loops are obligations of their own.
    const { result: holds, failures } = execute(() =>
      system.inClaim(() => isTrue(theorem, this.#situation.history, states, sent)),
    );
    const goal = { name, locate: () => locationOf(theorem), holds };
    const premises = and(this.#invariantsFor(name), areHosts, know, areFromHosts, say);
    return { ...this.#part('the theorems', premises, [goal]), failures };
  }
}
