/**
 * # The induction step
 *
 * An invariant is *inductive* if no step leads from a state that satisfies it to one that does not. If it also holds
 * initially, it holds in every reachable state; this is how invariants of infinite-state systems are proved. A campaign
 * shows less, because it visits only reachable states, and few of them.
 *
 * This module takes a step from a state that satisfies some invariants, the *hypothesis*, and checks that others, the
 * *conclusion*, hold afterwards. A failure is a *counterexample to induction*: either the state is unreachable and the
 * invariants are too weak to exclude it, or the protocol is wrong.
 *
 * Two checks are named like invariants: B3, that the specification allows a step, and B4, that no packet contradicts
 * the specification. The *ghost* is state that only checkers read. It is rebuilt from the sent packets, and with
 * `dependsOnHosts` from the hosts' states too.
 */
import { RESTART } from '../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { forAll } from '../../spec/framework/verdict.ts';
import { enabledSteps, type InductionEvent, isHostStep, stateAfter } from './event.ts';
import {
  B3,
  B4,
  InvariantTable,
  type StateWithGhost,
  type ViolatedInvariant,
} from './invariantTable.ts';
import type { InductionModel } from './model.ts';
import type { StateMutator } from './stateMutator.ts';
import { type InductionState, newPackets } from './systemState.ts';
import { mutatorFor } from './walk.ts';

/** The invariants that are assumed before a step, and those that are checked after it. */
export interface Claim {
  readonly hypothesis: readonly string[];
  readonly conclusion: readonly string[];
}

/** A step from a state in which the hypothesis holds to one in which the conclusion does not. */
export interface InductionCounterexample<State, Message> extends ViolatedInvariant {
  readonly state: InductionState<State, Message>;
  readonly event: InductionEvent<State, Message>;
}

export class Induction<State, Message extends object, Ghost, Spec> {
  readonly model: InductionModel<State, Message, Ghost, Spec>;
  readonly invariants: InvariantTable<State, Message, Ghost, Spec>;
  readonly claim: Claim;
  constructor(
    model: InductionModel<State, Message, Ghost, Spec>,
    claim: (all: readonly string[]) => Claim = fullClaim,
  ) {
    this.model = model;
    this.invariants = new InvariantTable(model.refinement);
    this.claim = claim(this.invariantNames);
  }

  get mutator(): StateMutator<State, Message> {
    return mutatorFor(this.model);
  }

  /**
   * The names of all state invariants. With `dependsOnHosts`, B4 is excluded: it is checked with B3, on the
   * packets that a step sends.
   */
  get invariantNames(): readonly string[] {
    const { names } = this.invariants;
    return this.model.dependsOnHosts ? names.filter((name) => name !== B4) : names;
  }

  view(s: InductionState<State, Message>): StateWithGhost<State, Message, Ghost> {
    return { ...s, ghost: this.model.ghostOf(s.sent, s.hosts) };
  }

  /** Counts the violated invariants of the hypothesis, stopping at `limit + 1`. */
  readonly distance = (
    s: InductionState<State, Message>,
    limit = Number.POSITIVE_INFINITY,
  ): number => this.invariants.countViolated(this.claim.hypothesis, this.view(s), limit);

  /**
   * Returns the first invariant of the conclusion that an event violates. An event that changes nothing is not checked.
   */
  violationAfter(
    before: StateWithGhost<State, Message, Ghost>,
    event: InductionEvent<State, Message>,
  ): ViolatedInvariant | undefined {
    const s = stateAfter(before, event);
    if (s === before) return undefined;
    // The ghost is rebuilt, not updated. It records no last step, so every invariant checks the entire state.
    const { ghostOf, dependsOnHosts = false } = this.model;
    const isSame = s.sent === before.sent && !dependsOnHosts;
    const after = { ...s, ghost: isSame ? before.ghost : ghostOf(s.sent, s.hosts) };
    const { conclusion } = this.claim;
    return (
      (conclusion.includes(B3) ? this.#checkSpec(before, event, after) : undefined)
      ?? (isHostStep(event) && event.action !== RESTART
        ? this.invariants.firstViolatedByStep(conclusion, event.before, event.step.state)
        : undefined)
      ?? this.invariants.firstViolated(conclusion, after)
    );
  }

  /**
   * Checks that the specification allows the event. With `dependsOnHosts`, the step is applied to the old ghost, and
   * the step's new packets must agree with the result.
   */
  #checkSpec(
    before: StateWithGhost<State, Message, Ghost>,
    event: InductionEvent<State, Message>,
    after: StateWithGhost<State, Message, Ghost>,
  ): ViolatedInvariant | undefined {
    const { spec, next, act, copy, correspondence } = this.model.refinement;
    const { dependsOnHosts } = this.model;
    if (dependsOnHosts && !isHostStep(event)) return undefined;
    const ghost =
      dependsOnHosts && isHostStep(event) ? act(copy(before.ghost), event) : after.ghost;
    const from = spec(before.ghost);
    const to = spec(ghost);
    const violation = from === to ? undefined : next(from, to);
    if (violation !== undefined) return { invariant: B3, violation };
    if (!dependsOnHosts || !isHostStep(event)) return undefined;
    const fresh = newPackets(before.sent, event.step.sends);
    const packetViolation = forAll(fresh, (packet) => correspondence(packet, ghost));
    return packetViolation && { invariant: B4, violation: packetViolation };
  }

  /**
   * Tries every enabled step from a state that satisfies the hypothesis, and the sending of each of `packets` by a
   * stranger. `onEvent` is called before each event is checked.
   */
  *counterexamples(
    state: InductionState<State, Message>,
    packets: readonly Packet<Message>[] = [],
    onEvent: (event: InductionEvent<State, Message>, changes: boolean) => void = () => {},
  ): Iterable<InductionCounterexample<State, Message>> {
    const view = this.view(state);
    const { refinement, times } = this.model;
    const strangerSends = packets.map(
      (packet) => ({ action: 'a stranger sends', packet }) as const,
    );
    for (const events of [enabledSteps(refinement.protocol, state, times), strangerSends]) {
      for (const event of events) {
        onEvent(event, stateAfter(view, event) !== view);
        const violation = this.violationAfter(view, event);
        if (violation !== undefined) yield { ...violation, state, event };
      }
    }
  }
}

/** Claims that the conjunction of all invariants is inductive, and that B3 and B4 hold. */
export const fullClaim = (all: readonly string[]): Claim => ({
  hypothesis: all,
  conclusion: [B3, ...all],
});

/** Claims that one invariant is inductive relative to `others`. */
export const relativeClaim =
  (invariant: string, others: readonly string[] = []) =>
  (): Claim => ({
    hypothesis:
      invariant === B3 ? others : [invariant, ...others.filter((other) => other !== invariant)],
    conclusion: [invariant],
  });
