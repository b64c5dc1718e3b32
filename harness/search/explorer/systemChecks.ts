/**
 * # The laws of a system, where the explorer asks them
 *
 * A state is what it is, whichever way it is reached. So it is checked once, when it is found, and
 * as a monitor would check it that came this way: all laws hold in the state before, so only what
 * the step may have changed is looked at. The step itself, and the packets that are new, are checked
 * wherever it leads.
 *
 * What a law says of a transition beside a ghost is remembered with the transition. If it looks at
 * other hosts it may say something else there another time, and is asked again.
 */
import {
  type InvariantCheck,
  invariantCheck,
} from '../../../refinement/framework/invariantCheck.ts';
import type {
  GlobalState,
  SystemRefinement,
} from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { forAll, type Verdict } from '../../../spec/framework/verdict.ts';
import { detachedGhost, type GhostKind, type GhostPart, GhostParts } from './ghostParts.ts';
import { OUTSIDE } from './hostSteps.ts';
import type { PacketPart } from './packetSets.ts';
import { B3, B4, brokenLaw, checkSpecStep, under } from './systemLaws.ts';
import { type SystemState, wholeOf } from './systemState.ts';
import type { Transition } from './transition.ts';

export class SystemChecks<State, Message, Ghost, Spec> {
  readonly #refinement: SystemRefinement<State, Message, Ghost, Spec>;
  readonly #kind: GhostKind;
  readonly #sampleEvery: number;
  readonly #ghosts = new GhostParts<Ghost>();
  readonly #hostLaws: InvariantCheck<
    [state: State, whole: GlobalState<State, Ghost>, host: number]
  >;
  readonly #packetLaws: InvariantCheck<[packet: Packet<Message>, whole: GlobalState<State, Ghost>]>;
  readonly #systemLaws: InvariantCheck<[whole: GlobalState<State, Ghost>]>;
  readonly #sampledLaws: InvariantCheck<[whole: GlobalState<State, Ghost>]>;
  /** The moves, each after a set of packets, of which laws were asked lately that hold there. */
  readonly #held = new RecentPairs();
  /** Whether a law of one host was seen to look at others; then all are asked after every step. */
  #hostLawsLook = false;

  /** The laws that take long are asked of one state in so many. */
  constructor(
    refinement: SystemRefinement<State, Message, Ghost, Spec>,
    kind: GhostKind,
    sampleEvery: number,
  ) {
    this.#refinement = refinement;
    this.#kind = kind;
    this.#sampleEvery = sampleEvery;
    this.#hostLaws = invariantCheck(refinement.hostInvariants);
    this.#packetLaws = invariantCheck(refinement.packetInvariants);
    this.#systemLaws = invariantCheck(refinement.systemInvariants);
    this.#sampledLaws = invariantCheck(refinement.sampledInvariants);
  }

  /** A ghost as a part of a state, or beside it. */
  part(ghost: Ghost): GhostPart<Ghost> {
    return this.#kind === 'state' ? this.#ghosts.intern(ghost) : detachedGhost(ghost);
  }

  /** Finds out where a transition leads the ghost of a state, and whether it may. */
  settle(
    transition: Transition<State, Message, Ghost>,
    s: SystemState<State, Message, Ghost>,
  ): void {
    const { move, fresh } = transition;
    const from = s.ghost as GhostPart<Ghost>;
    if (this.#kind === 'packets') {
      this.#settleByPackets(transition, from);
      return;
    }
    const refinement = this.#refinement;
    const before = refinement.spec(from.value);
    const ghost = this.#told(from.value, transition);
    const spec = refinement.spec(ghost);
    const to = ghost === from.value ? from : this.part(ghost);
    const moved = this.#kind === 'state' ? to !== from : spec !== before;
    const refusal = checkSpecStep(refinement, before, spec) ?? move.refusal;
    if (refusal !== undefined || fresh.length === 0) transition.settle(from, to, refusal, moved);
    else {
      const { place } = move.before;
      const whole = new WatchedWhole(ghost, () =>
        place === OUTSIDE ? s.states() : s.states().with(place, move.after.value),
      );
      const contradicted = this.#checkSends(transition, s, whole);
      transition.settle(whole.looked ? undefined : from, to, contradicted, moved);
    }
  }

  /** The same, where the ghost after it is that of the packets, by whichever steps they were sent. */
  #settleByPackets(transition: Transition<State, Message, Ghost>, from: GhostPart<Ghost>): void {
    const { move, fresh, sent } = transition;
    if (fresh.length === 0) {
      transition.settle(from, from, move.refusal, false);
      return;
    }
    const refinement = this.#refinement;
    if (sent.ghost === undefined) {
      sent.ghost = detachedGhost(this.#told(from.value, transition));
      sent.ghost.toldOf = transition;
    }
    const [before, spec] = [refinement.spec(from.value), refinement.spec(sent.ghost.value)];
    const moved = before !== spec && !equal(before, spec);
    const refusal = move.refusal ?? (moved ? checkSpecStep(refinement, before, spec) : undefined);
    transition.settle(from, sent.ghost, refusal, moved);
  }

  /** What the laws say of a state to which a transition leads that is settled. */
  checkArrival(
    transition: Transition<State, Message, Ghost>,
    s: SystemState<State, Message, Ghost>,
    t: SystemState<State, Message, Ghost>,
  ): Verdict {
    if (!transition.holds || this.#hostLawsLook) {
      const whole = new WatchedWhole(this.#ghostAt(transition, s, t), () => t.states());
      const refusal =
        this.#checkParts(transition, s, t, whole) ?? brokenLaw(this.#systemLaws, whole);
      if (refusal !== undefined) return refusal;
      transition.holds = !transition.moved && !whole.looked;
    }
    return (t.lo >>> 0) % this.#sampleEvery === 0
      ? brokenLaw(this.#sampledLaws, wholeOf(t))
      : undefined;
  }

  /** What the laws say of a state in which behaviours begin, of which nothing is known. */
  checkStart(
    s: SystemState<State, Message, Ghost>,
    packets: Iterable<PacketPart<Message>>,
  ): Verdict {
    const refinement = this.#refinement;
    const whole = wholeOf(s);
    return (
      under(B3, refinement.init(refinement.spec(refinement.begin())))
      ?? forAll(packets, ({ value }) => this.#checkPacket(value, whole))
      ?? forAll(whole.states.entries(), ([host, state]) =>
        brokenLaw(this.#hostLaws, state, whole, host),
      )
      ?? brokenLaw(this.#systemLaws, whole)
      ?? brokenLaw(this.#sampledLaws, whole)
    );
  }

  /** The ghost after a transition; the one before stays as it is. */
  #told(ghost: Ghost, transition: Transition<State, Message, Ghost>): Ghost {
    const refinement = this.#refinement;
    const { before, step } = transition.move;
    const told = refinement.copy(ghost);
    return before.place === OUTSIDE
      ? step.sends.reduce((heard, packet) => refinement.hear(heard, packet), told)
      : refinement.act(told, transition.act());
  }

  /**
   * The ghost of a state, told of the step that leads there. Where it follows from the packets sent,
   * it remembers besides at most the step that it was told of last; so where no packet is new it is
   * told without a copy.
   */
  #ghostAt(
    transition: Transition<State, Message, Ghost>,
    s: SystemState<State, Message, Ghost>,
    t: SystemState<State, Message, Ghost>,
  ): Ghost {
    const part = t.ghost as GhostPart<Ghost>;
    if (this.#kind !== 'packets' || part.toldOf === transition) return part.value;
    // What is remembered of the packets for good is not replaced: it would live long for nothing.
    if (transition.fresh.length > 0) {
      return this.#told((s.ghost as GhostPart<Ghost>).value, transition);
    }
    part.value = this.#refinement.act(part.value, transition.act());
    part.toldOf = undefined;
    return part.value;
  }

  /**
   * The hosts, and where the ghost follows from the packets, those that are new. Then the same move after the
   * same packets gives the same answer, whatever the other hosts are, if the laws did not look at them.
   */
  #checkParts(
    transition: Transition<State, Message, Ghost>,
    s: SystemState<State, Message, Ghost>,
    t: SystemState<State, Message, Ghost>,
    whole: WatchedWhole<State, Ghost>,
  ): Verdict {
    if (this.#kind !== 'packets') return this.#checkHosts(transition, t, whole);
    const { move, moved } = transition;
    const known = !moved && !this.#hostLawsLook && this.#held.has(move.id, s.sent.id);
    if (known) return undefined;
    const refusal =
      this.#checkHosts(transition, t, whole) ?? this.#checkSends(transition, s, whole);
    if (refusal === undefined && !moved && !whole.looked) this.#held.add(move.id, s.sent.id);
    return refusal;
  }

  /** The host that took the step, or all of them. */
  #checkHosts(
    { moved, move }: Transition<State, Message, Ghost>,
    t: SystemState<State, Message, Ghost>,
    whole: WatchedWhole<State, Ghost>,
  ): Verdict {
    const { place } = move.before;
    const laws = this.#hostLaws;
    if (!moved && !this.#hostLawsLook) {
      const refusal =
        place === OUTSIDE ? undefined : brokenLaw(laws, move.after.value, whole, place);
      if (refusal !== undefined || !whole.looked) return refusal;
    }
    for (const host of t.hosts) {
      const refusal = brokenLaw(laws, host.value, whole, host.place);
      if (refusal !== undefined) return refusal;
    }
    this.#hostLawsLook ||= whole.looked;
    return undefined;
  }

  /** The packets of a step that are new, as the step sends them. */
  #checkSends(
    { move: { step, parts } }: Transition<State, Message, Ghost>,
    { sent }: SystemState<State, Message, Ghost>,
    whole: GlobalState<State, Ghost>,
  ): Verdict {
    for (const [index, packet] of step.sends.entries()) {
      if (sent.has(parts[index] as PacketPart<Message>)) continue;
      const refusal = this.#checkPacket(packet, whole);
      if (refusal !== undefined) return refusal;
    }
    return undefined;
  }

  #checkPacket(packet: Packet<Message>, whole: GlobalState<State, Ghost>): Verdict {
    return (
      under(B4, this.#refinement.correspondence(packet, whole.ghost))
      ?? brokenLaw(this.#packetLaws, packet, whole)
    );
  }
}

const PLACES = 2 ** 18;

/**
 * Pairs of numbers that came up lately. A direct-mapped cache: a pair may take the place of another, which is then
 * forgotten. So it never grows.
 */
export class RecentPairs {
  /** Both numbers of each, increased by 1, as 0 says that there is none. */
  readonly #pairs = new Int32Array(2 * PLACES);

  has(one: number, other: number): boolean {
    const at = placeOf(one, other);
    return this.#pairs[at] === one + 1 && this.#pairs[at + 1] === other + 1;
  }

  add(one: number, other: number): void {
    const at = placeOf(one, other);
    this.#pairs[at] = one + 1;
    this.#pairs[at + 1] = other + 1;
  }
}

const placeOf = (one: number, other: number): number =>
  2 * ((Math.imul(one, 0x9e3779b1) ^ Math.imul(other, 0x85ebca77)) >>> 14);

/**
 * What a law of one part of a system sees of the rest. Most laws of a host or a packet look at the ghost beside it
 * and at nothing else, so their verdict on the same part beside the same ghost is always the same. A watched whole
 * tells whether that was so.
 */
export class WatchedWhole<State, Ghost> implements GlobalState<State, Ghost> {
  readonly ghost: Ghost;
  /** Whether the hosts were looked at. */
  looked = false;
  readonly #find: () => readonly State[];
  #states: readonly State[] | undefined;

  constructor(ghost: Ghost, states: () => readonly State[]) {
    this.ghost = ghost;
    this.#find = states;
  }

  get states(): readonly State[] {
    this.looked = true;
    this.#states ??= this.#find();
    return this.#states;
  }
}
