/**
 * # B1 as refinement
 *
 * Explains each step of one host by zero or more steps of its protocol. They must reach the same state, and the
 * protocol's network must explain every difference between their packets and the host's (`heldPackets.ts`).
 *
 * Nearly always the explanation is the action of the same name, or else a stutter. For a host that takes several steps
 * at once, `batchSearch.ts` finds them. If it gives up, the step is a violation.
 */
import type { Action } from '../../protocol/framework/action.ts';
import { choicesOf, guardOf } from '../../protocol/framework/steps.ts';
import { type Difference, difference } from '../../spec/framework/difference.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { type Batch, BatchSearch, type ProtocolStep, protocolSteps } from './batchSearch.ts';
import { distance } from './distance.ts';
import { enabledInstead } from './enabledInstead.ts';
import { HeldPackets, isBalanced } from './heldPackets.ts';
import {
  type DecodedIo,
  type HostRefinement,
  NOT_ENABLED,
  SENDS_MISMATCH,
  STATE_MISMATCH,
  sameSends,
  type Tolerance,
} from './hostStep.ts';
import { HostViolation, type StepLocation } from './violation.ts';

export interface Explanation<State, Message> {
  /** Empty for a stutter. */
  readonly steps: readonly ProtocolStep<State, Message>[];
  /** The packets that these steps send, and the host has not sent. */
  readonly unsent?: readonly Packet<Message>[] | undefined;
  /** The packets that these steps receive, unless that is unknown or just the one that the host has received. */
  readonly handled?: readonly Packet<Message>[];
}

const MAX_TIMER_CHANGES = 256;

export class StepMatcher<Impl, State, Message> {
  readonly held: HeldPackets<Message>;
  readonly #refinement: HostRefinement<Impl, State, Message>;
  readonly #tolerance: Tolerance<Impl, State, Message>;
  readonly #actions: ReadonlyMap<string, Action<State, Message>>;
  /** The latest steps for kept packets that changed timers. */
  readonly #timerChanges: ProtocolStep<State, Message>[] = [];

  constructor(
    refinement: HostRefinement<Impl, State, Message>,
    tolerance: Tolerance<Impl, State, Message>,
    wasSent: (packet: Packet<Message>) => boolean,
  ) {
    this.#refinement = refinement;
    this.#tolerance = tolerance;
    this.#actions = new Map(refinement.protocol.actions.map((action) => [action.name, action]));
    this.held = new HeldPackets(tolerance.guaranteesOf, wasSent);
  }

  /** Explains a step that ends in the current state of `impl`. Throws a HostViolation if it cannot. */
  explain(
    location: StepLocation,
    before: State,
    observed: DecodedIo<Message>,
    impl: Impl,
  ): Explanation<State, Message> {
    const { packet, now = 0, sends } = observed;
    const { held } = this;
    const compare = (state: State) => this.#refinement.compare(impl, state, undefined, before);
    const mayDefer = !(packet && this.#tolerance.guaranteesOf(packet)?.isReliable);
    if (packet && mayDefer && sends.length === 0 && held.isBehind(packet) && !compare(before)) {
      held.defer(packet);
      // Without `handled`, because the host may have handled a packet that has no effect.
      return { steps: [] };
    }
    const action = this.#actions.get(location.action);
    const named = action ? this.#stepsOf(action, before, observed) : [];
    const isEqual = ({ step }: ProtocolStep<State, Message>) => sameSends(step.sends, sends);
    if (named.length > 1) named.sort((a, b) => Number(isEqual(b)) - Number(isEqual(a)));
    // A timer of the host's own may stand for an action of the protocol, whose coverage then counts.
    const isOwn = action === undefined && packet === undefined && sends.length > 0;
    const actions = isOwn ? [...this.#actions.values()] : [];
    const alike = actions.flatMap((each) => protocolSteps(each, before, undefined, now));
    for (const candidate of isOwn ? alike.filter(isEqual) : named) {
      const { state, sends: expected } = candidate.step;
      const isPlain = isEqual(candidate) && (sends.length === 0 || held.unsent.length === 0);
      const account = isPlain ? undefined : held.account(expected, sends);
      if ((account && !isBalanced(account)) || compare(state)) continue;
      const unsent = account && held.settle(expected, account);
      if (packet) this.#noteReceived(packet, candidate, unsent);
      return { steps: [candidate], unsent };
    }
    const account = held.account([], sends);
    if (mayDefer && isBalanced(account) && !(packet && account.hasRepeats) && !compare(before)) {
      if (sends.length > 0) held.settle([], account);
      if (packet) held.defer(packet);
      return STUTTER;
    }
    const search = this.#search(before, observed, impl, (state) => state);
    const found = search.run();
    if (found !== undefined) return this.#accept(found);
    const closest = search.closestTo(named);
    const isDisabled = action !== undefined && named.length === 0 && !search.isBatch(closest);
    throw isDisabled
      ? this.#disabled(location, action, before, observed)
      : this.#mismatch(location, closest, sends, compare);
  }

  /**
   * Returns the steps that a killed host has stored and not recorded, given the packets that it has last received and
   * its recovered state. If none lead there, returns the closest.
   */
  unrecorded(
    before: State,
    packets: readonly Packet<Message>[],
    impl: Impl,
  ): readonly ProtocolStep<State, Message>[] {
    const { protocol, compare } = this.#refinement;
    const { restart = (state: State) => state } = protocol;
    for (const packet of packets) this.held.defer(packet);
    if (!compare(impl, restart(before), undefined, before)) return [];
    const search = this.#search(before, { packet: undefined, now: 0, sends: [] }, impl, restart);
    return this.#accept(search.run() ?? search.closestTo([])).steps;
  }

  /** If a timer is not due, the host may have dropped the packets that restarted it, provided that it never replied. */
  #stepsOf(
    action: Action<State, Message>,
    before: State,
    { packet, now = 0 }: DecodedIo<Message>,
  ): ProtocolStep<State, Message>[] {
    const steps = protocolSteps(action, before, packet, now);
    if (packet || steps.length > 0) return steps;
    let state = before;
    for (const kept of this.#timerChanges.toReversed()) {
      if (kept.step.sends.every((reply) => this.held.unsent.includes(reply)))
        state = this.#tolerance.undoTimers(state, kept.before, kept.step.state);
    }
    if (state === before) return steps;
    return protocolSteps(action, state, packet, now).map((step) => ({ ...step, before }));
  }

  /** `observable` maps a state of the protocol to the one that is compared with the host. */
  #search(
    before: State,
    observed: DecodedIo<Message>,
    impl: Impl,
    observable: (state: State) => State,
  ): BatchSearch<State, Message> {
    const { protocol, compare } = this.#refinement;
    const distanceOf = this.#tolerance.distanceTo(impl, before);
    return new BatchSearch(protocol.actions, this.#tolerance, this.held, before, observed, {
      distance: (state) => distanceOf(observable(state)),
      isReached: (state) => !compare(impl, observable(state), undefined, before),
    });
  }

  /** A host that restarts has probably lost the packets that it had queued. */
  restart(): void {
    this.held.waiting = 0;
  }

  /** If a step has no effect, the host may also have deferred its packet. So that is kept, if the network allows. */
  #noteReceived(
    packet: Packet<Message>,
    taken: ProtocolStep<State, Message>,
    unsent: readonly Packet<Message>[] = [],
  ): void {
    const { before, step } = taken;
    const guarantees = this.#tolerance.guaranteesOf(packet);
    const isConsumed =
      this.#tolerance.hasEffect(before, step.state)
      || (guarantees !== undefined && (guarantees.isReliable || unsent.length < step.sends.length));
    if (isConsumed) this.held.consume(packet);
    else this.held.keep(packet, unsent);
    if (isConsumed || step.state === before) return;
    if (this.#timerChanges.push(taken) > MAX_TIMER_CHANGES) this.#timerChanges.shift();
  }

  #accept(batch: Batch<State, Message>): Explanation<State, Message> {
    const { steps, sends, account, deferred, waiting } = batch;
    this.held.deferred = deferred;
    this.held.waiting = waiting;
    const handled = steps.flatMap(({ packet }) => packet ?? []);
    const unsent = this.held.settle(sends, account);
    this.held.withdrawReplies(handled);
    return { steps, unsent, handled };
  }

  #disabled(
    location: StepLocation,
    action: Action<State, Message>,
    before: State,
    { packet, now = 0 }: DecodedIo<Message>,
  ): HostViolation {
    const input = { packet, now };
    const because = [...choicesOf(action, before, input)]
      .slice(0, 1)
      .flatMap((choice) => guardOf(action, before, input, choice) ?? []);
    return new HostViolation(location, { failed: NOT_ENABLED, because }).withDetails(
      enabledInstead(this.#actions.values(), action, before, input),
    );
  }

  /** Reports a difference from the closest steps that the network cannot explain. */
  #mismatch(
    location: StepLocation,
    closest: Batch<State, Message>,
    sends: readonly Packet<Message>[],
    compare: (state: State) => Difference | undefined,
  ): HostViolation {
    const { steps, state, account } = closest;
    const violation = isBalanced(account)
      ? new HostViolation(location, STATE_MISMATCH, compare(state), state)
      : new HostViolation(location, SENDS_MISMATCH, this.#wrongSend(closest, sends), state);
    const names = steps.map(({ action }) => action);
    const [extra] = account.extra;
    const isBound = extra ? this.held.wasSent(extra) : account.missing.length > 0;
    return violation.withDetails([
      ...(isBound ? [GUARANTEED] : []),
      ...(names.join() === location.action || names.length === 0
        ? []
        : [`    closest   the protocol takes ${names.join(', ')}`]),
    ]);
  }

  /** Compares the host's first unexplained packet with the most similar one of the protocol. */
  #wrongSend(
    { account, sends: expected }: Batch<State, Message>,
    sends: readonly Packet<Message>[],
  ): Difference | undefined {
    const [actual] = account.extra;
    if (actual === undefined) return difference(account.missing[0], undefined, 'packets');
    const { unsent } = this.held;
    const open = [...unsent, ...expected].filter((_, index) => !account.settled.has(index));
    const [similar] = open
      .reverse()
      .map((packet) => [packet, distance(packet, actual)] as const)
      .sort(([, a], [, b]) => a - b);
    return difference(similar?.[0], actual, `packets[${sends.indexOf(actual)}]`);
  }
}

const STUTTER = { steps: [], handled: [] };

const GUARANTEED =
  '    because   the `network`, or `exact`, rules out that this packet is lost, repeated or overtaken';
