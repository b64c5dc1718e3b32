/**
 * # All laws by their numbers, asked of a state
 *
 * A campaign asks a law only where it could have become untrue. Here every law is asked of all that
 * it is about: every packet, every host, the whole. What goes by one number is one law, wherever it
 * is asked.
 */
import {
  firstBroken,
  invariantCheck,
  type NamedInvariants,
} from '../../../refinement/framework/invariantCheck.ts';
import type {
  GlobalState,
  SystemRefinement,
} from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { forAll, type Verdict, type Violation } from '../../../spec/framework/verdict.ts';
import type { SystemState } from './systemState.ts';

/** Each step of the system is one of the specification, or a stutter. */
export const B3 = 'B3';
/** Nothing on the network contradicts the specification. */
export const B4 = 'B4';

/** A state and what the checker makes of the packets in it. */
export interface View<State, Message, Ghost> extends SystemState<State, Message> {
  readonly ghost: Ghost;
}

type Check<State, Message, Ghost> = (
  whole: GlobalState<State, Ghost>,
  sent: readonly Packet<Message>[],
) => Verdict;

/** A law that is broken, and why. */
export interface Broken {
  readonly law: string;
  readonly refusal: Violation;
}

export class NumberedLaws<State, Message, Ghost, Spec> {
  /** Whether all invariants hold, which is quicker than to ask one after the other. */
  readonly #allHold: (view: View<State, Message, Ghost>) => boolean;
  readonly #checks = new Map<string, Check<State, Message, Ghost>[]>();
  readonly #steps: NamedInvariants<[before: State, after: State]>;

  constructor(refinement: SystemRefinement<State, Message, Ghost, Spec>) {
    const { correspondence, packetInvariants, hostInvariants } = refinement;
    const { systemInvariants } = refinement;
    for (const [number, law] of Object.entries(packetInvariants)) {
      this.#add(number, (whole, sent) => forAll(sent, (packet) => law(packet, whole)));
    }
    for (const [number, law] of Object.entries(hostInvariants)) {
      this.#add(number, (whole) =>
        forAll(whole.states.keys(), (host) => law(whole.states[host] as State, whole, host)),
      );
    }
    // The ghost knows of no step, so the laws of hosts look at everything, as the sampled ones would.
    for (const [number, law] of Object.entries(systemInvariants)) {
      this.#add(number, (whole) => law(whole));
    }
    this.#add(B4, ({ ghost }, sent) => forAll(sent, (packet) => correspondence(packet, ghost)));
    this.#steps = refinement.stepInvariants;
    const packets = invariantCheck(packetInvariants);
    const hosts = invariantCheck(hostInvariants);
    const systems = invariantCheck(systemInvariants);
    this.#allHold = ({ hosts: states, sent, ghost }) => {
      const whole = { states, ghost };
      return (
        sent.every((packet) => firstBroken(packets, packet, whole) === undefined)
        && states.every((state, host) => firstBroken(hosts, state, whole, host) === undefined)
        && firstBroken(systems, whole) === undefined
      );
    };
    for (const number of Object.keys(this.#steps)) {
      if (!this.#checks.has(number)) this.#checks.set(number, []);
    }
  }

  #add(number: string, check: Check<State, Message, Ghost>): void {
    const checks = this.#checks.get(number);
    if (checks === undefined) this.#checks.set(number, [check]);
    else checks.push(check);
  }

  /** Every number, in order. */
  get numbers(): readonly string[] {
    return [...this.#checks.keys()].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  }

  /** Why one law does not hold. */
  why(law: string, { hosts, sent, ghost }: View<State, Message, Ghost>): Verdict {
    const whole = { states: hosts, ghost };
    return forAll(this.#checks.get(law) ?? [], (check) => check(whole, sent));
  }

  /** The first of some laws that does not hold. */
  broken(laws: readonly string[], view: View<State, Message, Ghost>): Broken | undefined {
    for (const law of this.#suspects(laws, view)) {
      const refusal = this.why(law, view);
      if (refusal !== undefined) return { law, refusal };
    }
    return undefined;
  }

  /** How many of some laws do not hold; of more than `most` it is only told that they are more. */
  countBroken(laws: readonly string[], view: View<State, Message, Ghost>, most: number): number {
    let count = 0;
    for (const law of this.#suspects(laws, view)) {
      if (this.why(law, view) !== undefined && ++count > most) break;
    }
    return count;
  }

  /** Those of some laws that may not hold. */
  #suspects(laws: readonly string[], view: View<State, Message, Ghost>): readonly string[] {
    if (2 * laws.length < this.#checks.size || !this.#allHold(view)) return laws;
    return laws.filter((law) => law === B4);
  }

  /** The first of some laws of steps that does not hold of a host's step. */
  brokenByStep(laws: Iterable<string>, before: State, after: State): Broken | undefined {
    for (const law of laws) {
      const refusal = this.#steps[law]?.(before, after);
      if (refusal !== undefined) return { law, refusal };
    }
    return undefined;
  }
}
