/**
 * # A system's invariants, by name
 *
 * A campaign checks an invariant only where a step could have broken it. Here each is checked in full: on every packet,
 * every host, and the global state. Checks that share a name, such as R7, count as one invariant. The *ghost* is the
 * state that only checkers read; here it is rebuilt from the hosts' states and the sent packets.
 */
import {
  findViolation,
  invariantCheck,
  type NamedInvariants,
} from '../../refinement/framework/invariantCheck.ts';
import type { GlobalState, SystemRefinement } from '../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { forAll, type Verdict, type Violation } from '../../spec/framework/verdict.ts';
import type { InductionState } from './systemState.ts';

/** Each step of the system is one of the specification, or a stutter. */
export const B3 = 'B3';
/** Nothing on the network contradicts the specification. */
export const B4 = 'B4';

/** A state, with the ghost derived from it. */
export interface StateWithGhost<State, Message, Ghost> extends InductionState<State, Message> {
  readonly ghost: Ghost;
}

type Check<State, Message, Ghost> = (
  globalState: GlobalState<State, Ghost>,
  sent: readonly Packet<Message>[],
) => Verdict;

/** The name of a violated invariant, and the violation. */
export interface ViolatedInvariant {
  readonly invariant: string;
  readonly violation: Violation;
}

export class InvariantTable<State, Message, Ghost, Spec> {
  /** A fast path: checks all state invariants except B4 in one pass. */
  readonly #allHold: (view: StateWithGhost<State, Message, Ghost>) => boolean;
  readonly #checks = new Map<string, Check<State, Message, Ghost>[]>();
  readonly #stepInvariants: NamedInvariants<[before: State, after: State]>;

  constructor(refinement: SystemRefinement<State, Message, Ghost, Spec>) {
    const { correspondence, packetInvariants, hostInvariants } = refinement;
    const { systemInvariants } = refinement;
    for (const [name, invariant] of Object.entries(packetInvariants)) {
      this.#add(name, (globalState, sent) =>
        forAll(sent, (packet) => invariant(packet, globalState)),
      );
    }
    for (const [name, invariant] of Object.entries(hostInvariants)) {
      this.#add(name, (globalState) =>
        forAll(globalState.states.keys(), (host) =>
          invariant(globalState.states[host] as State, globalState, host),
        ),
      );
    }
    // `sampledInvariants` are omitted. A rebuilt ghost records no last step, so the host invariants check the entire
    // state, which covers them.
    for (const [name, invariant] of Object.entries(systemInvariants)) {
      this.#add(name, (globalState) => invariant(globalState));
    }
    this.#add(B4, ({ ghost }, sent) => forAll(sent, (packet) => correspondence(packet, ghost)));
    this.#stepInvariants = refinement.stepInvariants;
    const packets = invariantCheck(packetInvariants);
    const hosts = invariantCheck(hostInvariants);
    const systems = invariantCheck(systemInvariants);
    this.#allHold = ({ hosts: states, sent, ghost }) => {
      const globalState = { states, ghost };
      return (
        sent.every((packet) => findViolation(packets, packet, globalState) === undefined)
        && states.every(
          (state, host) => findViolation(hosts, state, globalState, host) === undefined,
        )
        && findViolation(systems, globalState) === undefined
      );
    };
    // A step invariant has no check on a single state. The empty entry lists it in `names`.
    for (const name of Object.keys(this.#stepInvariants)) {
      if (!this.#checks.has(name)) this.#checks.set(name, []);
    }
  }

  #add(name: string, check: Check<State, Message, Ghost>): void {
    const checks = this.#checks.get(name);
    if (checks === undefined) this.#checks.set(name, [check]);
    else checks.push(check);
  }

  /** In natural order. */
  get names(): readonly string[] {
    return [...this.#checks.keys()].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  }

  check(name: string, { hosts, sent, ghost }: StateWithGhost<State, Message, Ghost>): Verdict {
    const globalState = { states: hosts, ghost };
    return forAll(this.#checks.get(name) ?? [], (check) => check(globalState, sent));
  }

  firstViolated(
    names: readonly string[],
    view: StateWithGhost<State, Message, Ghost>,
  ): ViolatedInvariant | undefined {
    for (const name of this.#candidates(names, view)) {
      const violation = this.check(name, view);
      if (violation !== undefined) return { invariant: name, violation };
    }
    return undefined;
  }

  /** Counts the violated invariants among `names`, stopping at `limit + 1`. */
  countViolated(
    names: readonly string[],
    view: StateWithGhost<State, Message, Ghost>,
    limit: number,
  ): number {
    let count = 0;
    for (const name of this.#candidates(names, view)) {
      if (this.check(name, view) !== undefined && ++count > limit) break;
    }
    return count;
  }

  /** Returns those of `names` that need an individual check. For fewer than half of all, the fast path is skipped. */
  #candidates(
    names: readonly string[],
    view: StateWithGhost<State, Message, Ghost>,
  ): readonly string[] {
    if (2 * names.length < this.#checks.size || !this.#allHold(view)) return names;
    return names.filter((name) => name === B4);
  }

  /** Returns the first step invariant among `names` that a host's step violates. */
  firstViolatedByStep(
    names: Iterable<string>,
    before: State,
    after: State,
  ): ViolatedInvariant | undefined {
    for (const name of names) {
      const violation = this.#stepInvariants[name]?.(before, after);
      if (violation !== undefined) return { invariant: name, violation };
    }
    return undefined;
  }
}
