/**
 * # Incremental invariant checks in the explorer
 *
 * Each state is checked once, when it is first reached. As in a monitor, all invariants are known to hold in its
 * predecessor, so only what the step may have changed is checked. The step itself and its new packets are checked even
 * if it leads to a known state. `ghostParts.ts` defines the three kinds of ghost, and `transition.ts` the flags `moved`
 * and `holds`.
 *
 * The verdict for a transition and a ghost is cached in the transition, unless an invariant read other hosts and so may
 * have a different result next time.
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
import { atBoundary, B3, B4, checkInvariants, checkSpecStep } from './boundaryChecks.ts';
import { detachedGhost, type GhostKind, type GhostPart, GhostParts } from './ghostParts.ts';
import { OUTSIDE } from './hostSteps.ts';
import type { PacketPart } from './packetSets.ts';
import { globalStateOf, type SystemState } from './systemState.ts';
import type { Transition } from './transition.ts';

export class SystemChecks<State, Message, Ghost, Spec> {
  readonly #refinement: SystemRefinement<State, Message, Ghost, Spec>;
  readonly #kind: GhostKind;
  readonly #sampleEvery: number;
  readonly #ghosts = new GhostParts<Ghost>();
  readonly #hostInvariants: InvariantCheck<
    [state: State, globalState: GlobalState<State, Ghost>, host: number]
  >;
  readonly #packetInvariants: InvariantCheck<
    [packet: Packet<Message>, globalState: GlobalState<State, Ghost>]
  >;
  readonly #systemInvariants: InvariantCheck<[globalState: GlobalState<State, Ghost>]>;
  readonly #sampledInvariants: InvariantCheck<[globalState: GlobalState<State, Ghost>]>;
  /** Recent pairs of a move's id and a packet set's id that passed the checks. */
  readonly #passed = new RecentPairs();
  /** True once a host invariant has read other hosts. All hosts are then checked after every step. */
  #readsOtherHosts = false;

  /** Expensive invariants are checked in one of every `sampleEvery` states. */
  constructor(
    refinement: SystemRefinement<State, Message, Ghost, Spec>,
    kind: GhostKind,
    sampleEvery: number,
  ) {
    this.#refinement = refinement;
    this.#kind = kind;
    this.#sampleEvery = sampleEvery;
    this.#hostInvariants = invariantCheck(refinement.hostInvariants);
    this.#packetInvariants = invariantCheck(refinement.packetInvariants);
    this.#systemInvariants = invariantCheck(refinement.systemInvariants);
    this.#sampledInvariants = invariantCheck(refinement.sampledInvariants);
  }

  /** Wraps a ghost, and interns it if it is part of the state. */
  ghostPart(ghost: Ghost): GhostPart<Ghost> {
    return this.#kind === 'state' ? this.#ghosts.intern(ghost) : detachedGhost(ghost);
  }

  /** Computes the ghost after a transition from `s`, checks the step, and stores both results in the transition. */
  evaluate(
    transition: Transition<State, Message, Ghost>,
    s: SystemState<State, Message, Ghost>,
  ): void {
    const { move, fresh } = transition;
    const from = s.ghost as GhostPart<Ghost>;
    if (this.#kind === 'packets') {
      this.#evaluateByPackets(transition, from);
      return;
    }
    const refinement = this.#refinement;
    const before = refinement.spec(from.value);
    const ghost = this.#ghostAfter(from.value, transition);
    const spec = refinement.spec(ghost);
    const to = ghost === from.value ? from : this.ghostPart(ghost);
    const moved = this.#kind === 'state' ? to !== from : spec !== before;
    const violation = checkSpecStep(refinement, before, spec) ?? move.violation;
    if (violation !== undefined || fresh.length === 0)
      transition.setResult(from, to, violation, moved);
    else {
      const { place: hostIndex } = move.before;
      const globalState = new TrackedGlobalState(ghost, () =>
        hostIndex === OUTSIDE ? s.states() : s.states().with(hostIndex, move.after.value),
      );
      const packetViolation = this.#checkSends(transition, s, globalState);
      transition.setResult(
        globalState.hostsWereRead ? undefined : from,
        to,
        packetViolation,
        moved,
      );
    }
  }

  /** Like {@link evaluate}, for a ghost that depends only on the set of packets sent. */
  #evaluateByPackets(transition: Transition<State, Message, Ghost>, from: GhostPart<Ghost>): void {
    const { move, fresh, sent } = transition;
    if (fresh.length === 0) {
      transition.setResult(from, from, move.violation, false);
      return;
    }
    const refinement = this.#refinement;
    if (sent.ghost === undefined) {
      sent.ghost = detachedGhost(this.#ghostAfter(from.value, transition));
      sent.ghost.toldOf = transition;
    }
    const before = refinement.spec(from.value);
    const spec = refinement.spec(sent.ghost.value);
    const moved = before !== spec && !equal(before, spec);
    const violation =
      move.violation ?? (moved ? checkSpecStep(refinement, before, spec) : undefined);
    transition.setResult(from, sent.ghost, violation, moved);
  }

  /** Checks the state `t`, reached from `s` by a transition that has been evaluated. */
  checkSuccessor(
    transition: Transition<State, Message, Ghost>,
    s: SystemState<State, Message, Ghost>,
    t: SystemState<State, Message, Ghost>,
  ): Verdict {
    if (!transition.holds || this.#readsOtherHosts) {
      const globalState = new TrackedGlobalState(this.#ghostAt(transition, s, t), () => t.states());
      const violation =
        this.#checkParts(transition, s, t, globalState)
        ?? checkInvariants(this.#systemInvariants, globalState);
      if (violation !== undefined) return violation;
      transition.holds = !transition.moved && !globalState.hostsWereRead;
    }
    return (t.lo >>> 0) % this.#sampleEvery === 0
      ? checkInvariants(this.#sampledInvariants, globalStateOf(t))
      : undefined;
  }

  /** Checks an initial state in full. */
  checkInitial(
    s: SystemState<State, Message, Ghost>,
    packets: Iterable<PacketPart<Message>>,
  ): Verdict {
    const refinement = this.#refinement;
    const globalState = globalStateOf(s);
    return (
      atBoundary(B3, refinement.init(refinement.spec(refinement.begin())))
      ?? forAll(packets, ({ value }) => this.#checkPacket(value, globalState))
      ?? forAll(globalState.states.entries(), ([host, state]) =>
        checkInvariants(this.#hostInvariants, state, globalState, host),
      )
      ?? checkInvariants(this.#systemInvariants, globalState)
      ?? checkInvariants(this.#sampledInvariants, globalState)
    );
  }

  /** Returns the ghost after a transition, without mutating `ghost`. */
  #ghostAfter(ghost: Ghost, transition: Transition<State, Message, Ghost>): Ghost {
    const refinement = this.#refinement;
    const { before, step } = transition.move;
    const copy = refinement.copy(ghost);
    return before.place === OUTSIDE
      ? step.sends.reduce((current, packet) => refinement.hear(current, packet), copy)
      : refinement.act(copy, transition.systemStep());
  }

  /**
   * Returns the ghost of `t` with the transition applied. A ghost of the kind `packets` records at most the last step
   * besides the packets, so it needs no copy if no packet is new.
   */
  #ghostAt(
    transition: Transition<State, Message, Ghost>,
    s: SystemState<State, Message, Ghost>,
    t: SystemState<State, Message, Ghost>,
  ): Ghost {
    const part = t.ghost as GhostPart<Ghost>;
    if (this.#kind !== 'packets' || part.toldOf === transition) return part.value;
    // Keep the packet set's cached ghost: a replacement would be long-lived for no benefit.
    if (transition.fresh.length > 0) {
      return this.#ghostAfter((s.ghost as GhostPart<Ghost>).value, transition);
    }
    part.value = this.#refinement.act(part.value, transition.systemStep());
    part.toldOf = undefined;
    return part.value;
  }

  /**
   * Checks the hosts and, for a ghost of the kind `packets`, the new packets. For that kind the result depends only on
   * the move and the packet set, unless an invariant read other hosts.
   */
  #checkParts(
    transition: Transition<State, Message, Ghost>,
    s: SystemState<State, Message, Ghost>,
    t: SystemState<State, Message, Ghost>,
    globalState: TrackedGlobalState<State, Ghost>,
  ): Verdict {
    if (this.#kind !== 'packets') return this.#checkHosts(transition, t, globalState);
    const { move, moved } = transition;
    const isCached = !moved && !this.#readsOtherHosts && this.#passed.has(move.id, s.sent.id);
    if (isCached) return undefined;
    const violation =
      this.#checkHosts(transition, t, globalState) ?? this.#checkSends(transition, s, globalState);
    if (violation === undefined && !moved && !globalState.hostsWereRead)
      this.#passed.add(move.id, s.sent.id);
    return violation;
  }

  /** Checks the host that took the step, or all hosts if others may be affected. */
  #checkHosts(
    { moved, move }: Transition<State, Message, Ghost>,
    t: SystemState<State, Message, Ghost>,
    globalState: TrackedGlobalState<State, Ghost>,
  ): Verdict {
    const { place: hostIndex } = move.before;
    const invariants = this.#hostInvariants;
    if (!moved && !this.#readsOtherHosts) {
      const violation =
        hostIndex === OUTSIDE
          ? undefined
          : checkInvariants(invariants, move.after.value, globalState, hostIndex);
      if (violation !== undefined || !globalState.hostsWereRead) return violation;
    }
    for (const host of t.hosts) {
      const violation = checkInvariants(invariants, host.value, globalState, host.place);
      if (violation !== undefined) return violation;
    }
    this.#readsOtherHosts ||= globalState.hostsWereRead;
    return undefined;
  }

  /** Checks the step's new packets, in the form in which it sent them. */
  #checkSends(
    { move: { step, parts } }: Transition<State, Message, Ghost>,
    { sent }: SystemState<State, Message, Ghost>,
    globalState: GlobalState<State, Ghost>,
  ): Verdict {
    for (const [index, packet] of step.sends.entries()) {
      if (sent.has(parts[index] as PacketPart<Message>)) continue;
      const violation = this.#checkPacket(packet, globalState);
      if (violation !== undefined) return violation;
    }
    return undefined;
  }

  #checkPacket(packet: Packet<Message>, globalState: GlobalState<State, Ghost>): Verdict {
    return (
      atBoundary(B4, this.#refinement.correspondence(packet, globalState.ghost))
      ?? checkInvariants(this.#packetInvariants, packet, globalState)
    );
  }
}

const CACHE_SIZE = 2 ** 18;

/**
 * A set of recently added pairs of numbers. It is a direct-mapped cache: a pair evicts the one in its slot, so the set
 * never grows.
 */
export class RecentPairs {
  /** Stores each number plus one, so that 0 marks an empty slot. */
  readonly #pairs = new Int32Array(2 * CACHE_SIZE);

  has(first: number, second: number): boolean {
    const slot = slotOf(first, second);
    return this.#pairs[slot] === first + 1 && this.#pairs[slot + 1] === second + 1;
  }

  add(first: number, second: number): void {
    const slot = slotOf(first, second);
    this.#pairs[slot] = first + 1;
    this.#pairs[slot + 1] = second + 1;
  }
}

const slotOf = (first: number, second: number): number =>
  2 * ((Math.imul(first, 0x9e3779b1) ^ Math.imul(second, 0x85ebca77)) >>> 14);

/**
 * A global state that records whether the hosts' states were read. A typical host or packet invariant reads only the
 * ghost, so its verdict can be cached for the same host or packet and the same ghost.
 */
export class TrackedGlobalState<State, Ghost> implements GlobalState<State, Ghost> {
  readonly ghost: Ghost;
  hostsWereRead = false;
  readonly #getStates: () => readonly State[];
  #states: readonly State[] | undefined;

  constructor(ghost: Ghost, states: () => readonly State[]) {
    this.ghost = ghost;
    this.#getStates = states;
  }

  get states(): readonly State[] {
    this.hostsWereRead = true;
    this.#states ??= this.#getStates();
    return this.#states;
  }
}
