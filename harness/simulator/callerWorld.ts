/**
 * # A cluster with callers that use the client library
 *
 * A *caller* is a simulated program that uses the real client library. Its *moves* are calls, aborts, reconnections
 * and the like. Callers are indexed after the hosts.
 *
 * The simulator treats callers like hosts: messages and deadlines wake them, they pause, their clocks drift, links to
 * them are cut, and schedules record their steps.
 *
 * A client library needs connections, which deliver all messages in order, but the simulated network loses, duplicates
 * and reorders packets. So when a packet arrives, all earlier messages of its connection are delivered with it, in
 * order: each step takes the oldest, and sets `needsRedelivery` until it has reached the packet itself. Lost packets
 * are retransmitted, as in TCP.
 *
 * Each step is checked against the guarantees of a client library: see {@link ReportedCalls} and `clients/connectionRules.ts`.
 */

import type { Host } from '../../impl/framework/host.ts';
import { ofBytes } from '../../refinement/framework/byteStrings.ts';
import { HistoryViolation } from '../../refinement/framework/linearizability.ts';
import type { SystemStep } from '../../refinement/framework/systemRefinement.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { SimulatedCaller } from './clients/caller.ts';
import type { Callers } from './clients/callers.ts';
import type { AnnouncedMembers } from './clients/connections.ts';
import type { ReportedCalls } from './clients/reportedCalls.ts';
import { Cluster } from './cluster.ts';
import type { Random } from './random.ts';
import type { SimulatedService } from './service.ts';
import type { ActionChoice, FramedPacket } from './worldEvent.ts';

const ONLY_MEMBERS = 'a client library sends requests only to members, as far as it was told';

/** The probability that a caller's step retransmits the lost packets of its connections. */
const RETRANSMIT_RATE = 0.1;

export class CallerWorld<Impl extends Host, State, Message, Ghost, Spec> extends Cluster<
  Impl,
  State,
  Message,
  Ghost,
  Spec
> {
  readonly #callers: readonly SimulatedCaller[];
  readonly #reported: ReportedCalls;
  readonly #effects: Callers<State, Spec>['effects'];
  readonly #membersBy: Callers<State, Spec>['membersBy'];
  #isHealed = false;
  /** The specification's state after the latest step, and how many requests had taken effect. */
  #spec: Spec;
  #effectCount = 0;

  constructor(
    service: SimulatedService<Impl, State, Message, Ghost, Spec>,
    callers: Callers<State, Spec>,
  ) {
    super(service, callers);
    this.#callers = callers.all;
    this.#reported = callers.reported;
    this.#effects = callers.effects;
    this.#membersBy = callers.membersBy;
    this.#spec = this.monitor.spec;
    this.names = [...this.names, ...callers.all.map(({ name }) => name)];
    if (this.machines !== undefined) {
      this.machines.onRestart = (host) => {
        for (const { connections } of callers.all)
          connections.disconnect(host, 'the host restarted');
      };
    }
  }

  /** A caller receives a message, makes a move, or only runs its timers. `random` is undefined after healing. */
  override step(
    index: number,
    packet: FramedPacket | undefined,
    clock: number,
    random: Random | undefined,
  ): readonly FramedPacket[] | undefined {
    const caller = this.#callerAt(index);
    if (caller === undefined) return this.#stepHost(index, packet, clock);
    this.#isHealed = random === undefined;
    if (packet !== undefined) return this.#stepCaller(caller, index, packet, clock, undefined);
    const retransmits = random === undefined || random.happens(RETRANSMIT_RATE); // Always after healing.
    const undelivered = retransmits ? this.#undeliveredTo(caller) : undefined;
    const move = undelivered === undefined ? caller.choose(clock, random) : undefined;
    const hasWork =
      undelivered !== undefined
      || move !== undefined
      || caller.isDue(clock)
      || this.#membershipUpdateFor(caller) !== undefined;
    this.needsRedelivery = false;
    const sent = hasWork ? this.#stepCaller(caller, index, undelivered, clock, move) : undefined;
    return retransmits ? [...(sent ?? []), ...this.#retransmissionsFrom(caller)] : sent;
  }

  override again(
    index: number,
    packet: FramedPacket | undefined,
    clock: number,
    move: ActionChoice | undefined,
  ): readonly FramedPacket[] | undefined {
    const caller = this.#callerAt(index);
    return caller === undefined
      ? this.#stepHost(index, packet, clock)
      : this.#stepCaller(caller, index, packet, clock, move);
  }

  override deadline(index: number, clock: number): number {
    return this.#callerAt(index)?.deadline(clock) ?? super.deadline(index);
  }

  /** Records the requests that took effect in a host's step, once the step has passed its checks. */
  protected override passed(step: SystemStep<State, Message>): void {
    const { spec } = this.monitor;
    if (spec !== this.#spec) {
      this.#spec = spec;
      for (const effect of this.#effects(spec, this.#effectCount)) {
        this.#effectCount++;
        this.#reported.recordEffect(effect);
      }
      this.#checkCalls(step.host);
    }
    super.passed(step);
  }

  /** Throws if the client library has violated a guarantee about calls. */
  #checkCalls(index: number): void {
    const { violation } = this.#reported;
    if (violation === undefined) return;
    const { clause, client, request, error } = violation;
    const caller = this.#callers.find(({ name }) => name === client);
    const about = `the request ${caller?.formatRequest(ofBytes(request))} of ${client}`;
    throw this.#violation(index, clause, about).withDetails([
      ...(error === undefined ? [] : [`    error     ${error}`]),
      ...(caller?.formatEvents() ?? []),
    ]);
  }

  /** Builds a B7 violation for the latest step. */
  #violation(index: number, clause: string, about: string): HistoryViolation {
    const host = this.names[index] as EndPoint;
    const location = { host, step: this.seen.steps, action: this.lastAction, about };
    return new HistoryViolation(location, { failed: clause }, []);
  }

  #callerAt(index: number): SimulatedCaller | undefined {
    return this.#callers[index - this.hosts.length];
  }

  #callerNamed(name: EndPoint | undefined): SimulatedCaller | undefined {
    return this.#callers.find((caller) => caller.name === name);
  }

  /** Runs a step of a host. If the packet is from a caller, the host receives the oldest message of that connection. */
  #stepHost(
    index: number,
    packet: FramedPacket | undefined,
    clock: number,
  ): readonly FramedPacket[] | undefined {
    const connections = this.#callerNamed(packet?.src)?.connections;
    const inFlight = connections?.toHost(index);
    const message = inFlight === undefined ? packet : firstUpTo(packet, inFlight);
    this.needsRedelivery = false;
    // The packet was delivered before, or was lost with its connection.
    if (packet !== undefined && message === undefined) return undefined;
    const sent = this.deliver(index, message, clock);
    const wasHostBusy = this.needsRedelivery;
    if (packet !== undefined && inFlight !== undefined && !wasHostBusy) {
      connections?.dequeueAtHost(index);
      // Continue with the connection's next message, unless the host has stopped reading from this caller.
      this.needsRedelivery =
        firstUpTo(packet, inFlight) !== undefined && !this.isHeld(index, packet.src);
    }
    for (const each of sent ?? []) {
      this.#callerNamed(each.dst)?.connections.enqueueToClient(index, each);
    }
    return sent;
  }

  #stepCaller(
    caller: SimulatedCaller,
    index: number,
    packet: FramedPacket | undefined,
    clock: number,
    move: ActionChoice | undefined,
  ): readonly FramedPacket[] | undefined {
    const { connections } = caller;
    const host = packet === undefined ? -1 : this.names.indexOf(packet.src);
    const isFromHost = this.hosts[host] !== undefined;
    const inFlight = isFromHost ? connections.toClient(host) : [];
    const message = firstUpTo(packet, inFlight);
    this.needsRedelivery = false;
    if (packet !== undefined && message === undefined) return undefined;
    this.listener?.event({ type: 'step', host: index, packet: message, clock, move });
    this.lastAction = message === undefined ? (move?.action ?? 'timer fires') : 'receives';
    try {
      caller.probes.during(() => {
        const update = this.#membershipUpdateFor(caller);
        if (update !== undefined) connections.changeMembers(update);
        caller.advanceTo(clock);
        if (message !== undefined) connections.deliverToClient(host);
        else if (move !== undefined) caller.act(move);
        caller.endStep();
      });
    } catch (error) {
      throw this.#violation(index, 'a client library throws no exception of its own', `${error}`);
    }
    this.needsRedelivery = firstUpTo(packet, inFlight) !== undefined;
    return this.#sendAll(caller, index, message, clock, move);
  }

  /**
   * Returns the newest membership known to a connected host, if it is newer than the caller's. After healing, hosts
   * inform one another, so all of them count.
   */
  #membershipUpdateFor({ connections }: SimulatedCaller): AnnouncedMembers | undefined {
    const membersBy = this.#membersBy;
    if (membersBy === undefined) return undefined;
    const { states } = this.monitor;
    const { open } = connections;
    const sources = this.#isHealed && open.length > 0 ? [...states.keys()] : open;
    return sources
      .flatMap((host) => membersBy(states[host] as State) ?? [])
      .filter((members) => connections.isOlderThan(members))
      .sort((a, b) => b.number - a.number)[0];
  }

  /** Reports a caller's step to the listener, checks it, and sends its messages. */
  #sendAll(
    caller: SimulatedCaller,
    index: number,
    packet: FramedPacket | undefined,
    now: number,
    move: ActionChoice | undefined,
  ): readonly FramedPacket[] {
    const { connections, name: src } = caller;
    const sent = connections.takeSent();
    const sends = sent.map(({ host, message: msg }) => ({
      src,
      dst: this.names[host] as EndPoint,
      msg,
    }));
    const { lastAction: action } = this;
    this.listener?.told({
      host: index,
      action,
      packet,
      now,
      choice: move?.choice,
      step: { sends },
    });
    this.#checkCalls(index);
    const toNonMember = sent.find(({ isToMember }) => !isToMember);
    if (toNonMember !== undefined)
      throw this.#violation(index, ONLY_MEMBERS, `${this.names[toNonMember.host]}`);
    const violation = caller.rules.check(sent);
    if (violation !== undefined)
      throw this.#violation(index, violation.rule, `${this.names[violation.host]}`);
    // The step determines these packets, so they are not recorded as separate events.
    const { listener } = this;
    this.listener = undefined;
    const packets = sends.map(({ dst, msg }) => this.send(src, dst, msg));
    this.listener = listener;
    for (const [i, { host }] of sent.entries()) {
      connections.enqueueToHost(host, packets[i] as FramedPacket);
    }
    this.listener?.passed();
    this.listener?.sent?.(packets);
    return packets;
  }

  /** Returns a message that is still in flight to the caller, if any. */
  #undeliveredTo({ connections }: SimulatedCaller): FramedPacket | undefined {
    for (const host of this.hosts.keys()) {
      const undelivered = connections.toClient(host).at(0);
      if (undelivered !== undefined) return undelivered;
    }
    return undefined;
  }

  /** Returns the last undelivered message to each host. Delivering it also delivers the earlier ones. */
  #retransmissionsFrom({ connections }: SimulatedCaller): readonly FramedPacket[] {
    return [...this.hosts.keys()].flatMap((host) => connections.toHost(host).slice(-1));
  }
}

/** Returns the message to deliver when `packet` arrives: the oldest in flight, unless that was sent after `packet`. */
const firstUpTo = (
  packet: FramedPacket | undefined,
  inFlight: readonly FramedPacket[],
): FramedPacket | undefined => {
  const [oldest] = inFlight;
  return packet !== undefined && oldest !== undefined && oldest.index <= packet.index
    ? oldest
    : undefined;
};
