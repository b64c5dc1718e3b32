/**
 * # Obligations and facts, evaluated by Node
 *
 * The argument for each rule is about one behaviour. So the rules must be sound even if their obligations hold only for
 * the transitions of that behaviour. That accepts more proofs than the solver would with any invariants.
 */
import type { EndPoint } from '../../../../../spec/framework/environment.ts';
import type {
  Binding,
  Condition,
  Constants,
  Derivation,
  Known,
  Obligation,
  Transition,
} from '../../../../prover/liveness/obligation.ts';
import type { Scope } from '../../../../prover/liveness/scope.ts';
import { worldOf as smallWorld } from '../../../../prover/liveness/smallCase.ts';
import { cached } from '../../../../prover/smt/terms.ts';
import type { Behaviour } from './fairCycle.ts';
import type { Ranges } from './stateGraph.ts';

/** The values that are tried for a constant. The last exceeds all numbers of the systems under test. */
const NUMBERS = [0, 1, 2, 3, 4];

/** A world, with values for the constants that a theorem is given. */
export function worldOf(hosts: readonly EndPoint[], live: readonly EndPoint[], given: object) {
  const areLive = hosts.map((host) => live.includes(host));
  return { ...given, ...smallWorld(hosts, areLive, undefined, undefined) };
}

/** The known facts, each as a condition on a transition. */
const factsOf = ({ states, steps, packets }: Known): readonly Condition<Transition>[] => [
  ...states.map(({ binding, holds }) => ({
    binding,
    holds: (t: Transition, c: Constants) => holds(t, c) && holds(t.after, c),
  })),
  ...steps,
  ...packets.map(({ binding, holds }) => ({
    binding,
    holds: ({ packet }: Transition, c: Constants) =>
      packet === undefined || !c.hosts.includes(packet.src) || holds(packet, c),
  })),
];

export class Evaluation {
  readonly #constants: Derivation['constants'];
  readonly #world: Constants;
  readonly #indices = new Map<Binding, readonly number[]>();

  constructor({ constants }: Derivation, world: Constants) {
    this.#constants = constants;
    this.#world = world;
  }

  holds({ range, known, given, goal }: Obligation, ranges: Ranges): boolean {
    const fails: Condition<Transition> = { ...goal, holds: (t, c) => goal.holds(t, c) !== true };
    return !this.#isSatisfiable([...factsOf(known), ...given, fails], ranges[range]);
  }

  /** Whether all facts and events of a scope are true of a behaviour, for some values of its constants. */
  describes({ always, eventually, event, delivery }: Scope, behaviour: Behaviour): boolean {
    const throughout = (part: keyof Behaviour, known: Known): readonly Condition<Behaviour>[] =>
      factsOf(known).map(({ binding, holds }) => ({
        binding,
        holds: ({ [part]: ranges }, c) =>
          [...ranges['all steps'], ...ranges['every packet']].every((t) => holds(t, c)),
      }));
    const facts = [...throughout('cycle', eventually), ...throughout('whole', always)];
    // The same facts, ignoring the candidate transition, so that they and an event share the values of the constants.
    const sameFacts = facts.map(({ binding, holds }) => ({
      binding,
      holds: (_: unknown, c: Constants) => holds(behaviour, c),
    }));
    // As in `fairCycle.ts`, a packet that no action takes counts as received.
    const disabled = behaviour.cycle['every packet'].filter((t) => !t.mayTake());
    const repeated = [...behaviour.cycle['its own steps'], ...disabled];
    const recurs = (each: Scope['event']): boolean =>
      each === undefined || this.#isSatisfiable([each.isHost, each.occurs, ...sameFacts], repeated);
    return this.#isSatisfiable(facts, [behaviour]) && recurs(event) && recurs(delivery);
  }

  /** The indices of the constants that a binding reads. A proxy for the values records them. */
  #indicesOf(binding: Binding): readonly number[] {
    return cached(this.#indices, binding, () => {
      const indices: number[] = [];
      binding(this.#world, new Proxy([], { get: (_, index) => void indices.push(Number(index)) }));
      return indices;
    });
  }

  /** Whether one candidate satisfies all conditions. It tries the values of a constant once a condition can see it. */
  #isSatisfiable<Subject>(
    conditions: readonly Condition<Subject>[],
    candidates: readonly Subject[],
    values: Readonly<Record<number, unknown>> = {},
  ): boolean {
    const bound = new Map<Binding, Constants>();
    let remaining = candidates;
    for (const [position, { binding, holds }] of conditions.entries()) {
      if (remaining.length === 0) break;
      const open = this.#indicesOf(binding).find((index) => !(index in values));
      if (open !== undefined)
        return this.#valuesOf(open).some((value) =>
          this.#isSatisfiable(conditions.slice(position), remaining, { ...values, [open]: value }),
        );
      const c = cached(bound, binding, () => binding(this.#world, values as never));
      remaining = remaining.filter((each) => holds(each, c));
    }
    return remaining.length > 0;
  }

  #valuesOf(index: number): readonly unknown[] {
    const { name, sort } = this.#constants[index] as Derivation['constants'][number];
    if (name in this.#world) return [this.#world[name]];
    return sort === 'host' ? this.#world.hosts : NUMBERS;
  }
}
