/**
 * # Turns the obligations of one theorem of liveness into formulas
 *
 * An obligation gets one part for each transition of its range, such as one for each action. Its premises are the facts
 * of earlier lines, and the conditions of the safety proof that its line cites in `using`.
 */
import type { Sort } from '../../../refinement/framework/liveness/theorem.ts';
import { asGoal, asPremise, isTrue, locationOf, type Part, premiseOf } from '../layered/checks.ts';
import { majoritiesIntersect } from '../layered/majorities.ts';
import { srcOf } from '../layered/premises.ts';
import { arrayOf, INTEGER } from '../layered/shorthands.ts';
import type { AnyProof } from '../layered/subject.ts';
import type { SymbolicSystem } from '../layered/symbolicSystem.ts';
import { and, type Bool, cached, implies, ite, or, type Term } from '../smt/terms.ts';
import { execute, inProof } from '../symbolic/context.ts';
import { havoc } from '../symbolic/encoding.ts';
import { interpret } from '../symbolic/heap.ts';
import { arbitrary } from '../symbolic/inputs.ts';
import { fresh } from '../symbolic/unknowns.ts';
import { RecordValue, tuple, type Value } from '../symbolic/values.ts';
import { anyWorld, onlyHostsAreLive } from './liveHosts.ts';
import type { Binding, Condition, Derivation, Obligation } from './obligation.ts';
import { MalformedProof } from './scope.ts';
import type { SymbolicTransition, Transitions } from './transitions.ts';

export interface LivenessPart extends Part {
  readonly applies: Bool;
  readonly obligation: Obligation;
  readonly transition: SymbolicTransition;
}

const NUMBERS = arrayOf(INTEGER);

const CITABLE = ['rules', 'lemmas', 'invariants', 'hostInvariants', 'packetInvariants'] as const;

/** Lists have any length, unless the search for a counterexample sets `maxLength`. */
export function anyOfSort(name: string, sort: Sort, maxLength?: number): Value {
  if (sort === 'numbers')
    return maxLength === undefined ? havoc(NUMBERS, name) : arbitrary(NUMBERS, name, maxLength);
  if (typeof sort !== 'object') return fresh(name, sort === 'host' ? 'string' : sort);
  const fields = Object.entries(sort).map(([field, part]) => [
    field,
    anyOfSort(field, part, maxLength),
  ]);
  return new RecordValue(Object.fromEntries(fields));
}

export class Formulas {
  readonly #proof: AnyProof;
  readonly #system: SymbolicSystem;
  readonly #transitions: Transitions;
  readonly #probes: readonly Obligation[];
  /** The arguments of every `Binding`: an arbitrary world, and arbitrary values of the constants. */
  readonly #values: readonly Value[];
  readonly #constants = new Map<Binding, Value>();
  readonly #premises = new Map<object | string, Map<unknown, Bool>>();

  constructor(
    proof: AnyProof,
    system: SymbolicSystem,
    transitions: Transitions,
    { constants, probes }: Derivation,
  ) {
    this.#proof = proof;
    this.#system = system;
    this.#transitions = transitions;
    this.#probes = probes;
    this.#values = [
      anyWorld(system.hosts, system.protocol.initialHistory.fields['setting']),
      tuple(...constants.map(({ name, sort }) => anyOfSort(name, sort))),
    ];
  }

  /** Leaves out trivial parts, and steps whose formula is that of stuttering, which has fewer premises. */
  partsOf(obligation: Obligation): readonly LivenessPart[] {
    this.#requireCitable(obligation);
    const { ranges, stuttering } = this.#transitions;
    const parts: LivenessPart[] = [];
    let ofStuttering: { given?: Bool; goal?: Bool } = {};
    for (const transition of ranges[obligation.range]) {
      const given = this.#assume(obligation, obligation.given, transition.value);
      if (given === false) continue;
      const goal = asGoal(this.#evaluate(obligation, obligation.goal, transition.value));
      if (implies(given, goal) === true) continue;
      if (given === ofStuttering.given && goal === ofStuttering.goal) continue;
      if (transition === stuttering) ofStuttering = { given, goal };
      parts.push(this.#part(obligation, transition, given, goal));
    }
    return this.#probes.includes(obligation) ? [this.#anyOf(obligation, parts)] : parts;
  }

  /** A probe looks for contradictory assumptions. It has one part, whose premises are that some transition occurs. */
  #anyOf(probe: Obligation, parts: readonly LivenessPart[]): LivenessPart {
    const premises = or(...parts.map((part) => and(part.premises, part.applies)));
    return { ...this.#part(probe, this.#transitions.stuttering, true, false), premises };
  }

  #part(
    obligation: Obligation,
    transition: SymbolicTransition,
    given: Bool,
    holds: Bool,
  ): LivenessPart {
    const { sentences, demands, near } = obligation;
    const locate = () => near && locationOf(near);
    return {
      obligation,
      transition,
      name: transition.name,
      message: transition.message?.name,
      locate: transition.locate,
      premises: and(
        this.#statePremises(obligation, transition),
        this.#stepPremises(obligation, transition),
      ),
      applies: given,
      goals: [{ name: `${sentences.join(' › ')}: ${demands}`, locate, holds }],
    };
  }

  #statePremises(obligation: Obligation, { before }: SymbolicTransition): Bool {
    const { hosts, premises } = this.#system;
    const { me, host, history } = before.fields;
    const invariants = this.#cite(obligation, 'invariants', history);
    return and(
      premises,
      hosts.has(me as Term),
      onlyHostsAreLive(hosts),
      this.#cite(obligation, 'lemmas', history),
      invariants === true || and(invariants, majoritiesIntersect()),
      this.#cite(obligation, 'hostInvariants', history, host),
      this.#assume(obligation, obligation.known.states, before),
    );
  }

  #stepPremises(obligation: Obligation, transition: SymbolicTransition): Bool {
    const { occurs, before, after, own, packet, message, value } = transition;
    const { me, history } = before.fields;
    const { states, steps, packets } = obligation.known;
    const isRecorded = own !== undefined && !message?.isOversized;
    const wasSent = (): Bool =>
      !message?.isOversized
      && and(
        this.#cite(obligation, 'packetInvariants', history, packet),
        this.#assume(obligation, packets, packet),
      );
    return and(
      occurs,
      packet === undefined
        || ite(this.#system.hosts.has(srcOf(packet)), wasSent(), this.#system.wasDecoded(packet)),
      own === undefined || this.#assume(obligation, steps, value),
      !isRecorded || this.#cite(obligation, 'rules', history, after.fields['history'], me),
      this.#assume(obligation, states, after),
    );
  }

  #requireCitable(obligation: Obligation): void {
    const names = CITABLE.flatMap((table) => Object.keys(this.#proof[table]));
    const unknown = obligation.using.find((words) => !names.some((name) => name.includes(words)));
    if (unknown !== undefined)
      throw new MalformedProof(
        obligation,
        `uses "${unknown}", which the safety proof does not have`,
      );
  }

  /**
   * The cited conditions of one table. Their cache key is the second argument, or the only one: it determines the rest.
   */
  #cite({ using }: Obligation, table: (typeof CITABLE)[number], ...args: readonly Value[]): Bool {
    const cited = Object.entries<object>(this.#proof[table]).filter(([name]) =>
      using.some((words) => name.includes(words)),
    );
    const key = args[1] ?? args[0];
    const premises = cited.map(([name, holds]) =>
      this.#cached(`${table}: ${name}`, key, () => premiseOf({ holds }, ...args)),
    );
    return and(...premises);
  }

  #assume(obligation: Obligation, conditions: readonly Condition<never>[], subject: Value): Bool {
    const assume = (each: Condition<never>): Bool =>
      this.#cached(each, subject, () => asPremise(this.#evaluate(obligation, each, subject)));
    return and(...conditions.map(assume));
  }

  #cached(condition: object | string, subject: Value, build: () => Bool): Bool {
    const bySubject = cached(this.#premises, condition, () => new Map());
    return cached(bySubject, subject, build);
  }

  #evaluate(obligation: Obligation, { binding, holds }: Condition<never>, subject: Value) {
    const c = cached(this.#constants, binding, () => {
      const { result, failures } = execute(() =>
        inProof(() => interpret(binding, ...this.#values)),
      );
      if (failures.length > 0)
        throw new MalformedProof(obligation, 'applies a lemma to a value that may be undefined');
      return result;
    });
    const evaluate = (): Bool => isTrue(holds, subject, c);
    return execute(() => (binding.isOfStatement ? this.#system.inClaim(evaluate) : evaluate()));
  }
}
