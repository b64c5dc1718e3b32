/**
 * # Hosts, and callers that use them through the client library
 *
 * The simulator treats callers as it treats hosts: messages and deadlines wake them, they pause, their
 * clocks drift, links to them are cut, and schedules record their steps.
 *
 * A client library needs connections, which deliver all messages in order. The simulated network loses,
 * repeats and reorders parcels. So when a parcel arrives, all earlier messages of its connection arrive
 * with it, in order; and lost parcels are sent again, as TCP does.
 *
 * Each step is checked for what a client library promises: see {@link ReportedCalls} and `connectionRules.ts`.
 */
import type { Host } from '../../impl/framework/io.ts';
import type { SystemStep } from '../../refinement/framework/systemRefinement.ts';
import { HistoryViolation } from '../../refinement/framework/violation.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Caller } from './caller.ts';
import type { Callers } from './callers.ts';
import { Cluster, type Envelope } from './cluster.ts';
import type { Members } from './connections.ts';
import type { Random } from './random.ts';
import type { ReportedCalls } from './reportedCalls.ts';
import type { SimulatedService } from './service.ts';
import type { Move } from './world.ts';

const ONLY_MEMBERS = 'a client library sends requests only to members, as far as it was told';

/** How often a caller's step sends lost parcels of its connections again. */
const RESENDS = 0.1;

export class CallerWorld<Impl extends Host, State, Message, Ghost, Spec> extends Cluster<
  Impl,
  State,
  Message,
  Ghost,
  Spec
> {
  readonly #callers: readonly Caller[];
  readonly #reported: ReportedCalls;
  readonly #effects: Callers<State, Spec>['effects'];
  readonly #membersBy: Callers<State, Spec>['membersBy'];
  /** Whether the network works. */
  #isHealed = false;
  /** The specification's state after the latest step, and how many requests had taken effect. */
  #spec: Spec;
  #tookEffect = 0;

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
        for (const { connections } of callers.all) connections.disconnect(host);
      };
    }
  }

  override step(
    place: number,
    parcel: Envelope | undefined,
    clock: number,
    chance: Random | undefined,
  ): readonly Envelope[] | undefined {
    const caller = this.#callerAt(place);
    if (caller === undefined) return this.#stepHost(place, parcel, clock);
    this.#isHealed = chance === undefined;
    if (parcel !== undefined) return this.#stepCaller(caller, place, parcel, clock, undefined);
    const resends = chance === undefined || chance.happens(RESENDS);
    const late = resends ? this.#lateFor(caller) : undefined;
    const move = late === undefined ? caller.choose(clock, chance) : undefined;
    const acts =
      late !== undefined
      || move !== undefined
      || caller.isDue(clock)
      || this.#newsFor(caller) !== undefined;
    this.left = false;
    const sent = acts ? this.#stepCaller(caller, place, late, clock, move) : undefined;
    return resends ? [...(sent ?? []), ...this.#unconfirmed(caller)] : sent;
  }

  override again(
    place: number,
    parcel: Envelope | undefined,
    clock: number,
    move: Move | undefined,
  ): readonly Envelope[] | undefined {
    const caller = this.#callerAt(place);
    return caller === undefined
      ? this.#stepHost(place, parcel, clock)
      : this.#stepCaller(caller, place, parcel, clock, move);
  }

  override deadline(place: number, clock: number): number {
    return this.#callerAt(place)?.deadline(clock) ?? super.deadline(place);
  }

  /** A step of a host has passed, in which requests may have taken effect. */
  protected override passed(act: SystemStep<State, Message>): void {
    const { spec } = this.monitor;
    if (spec !== this.#spec) {
      this.#spec = spec;
      for (const effect of this.#effects(spec, this.#tookEffect)) {
        this.#tookEffect++;
        this.#reported.tookEffect(effect);
      }
      this.#checkCalls(act.host);
    }
    super.passed(act);
  }

  /** Throws if the client library has broken a promise about calls. */
  #checkCalls(place: number): void {
    const { broken } = this.#reported;
    if (broken !== undefined)
      throw this.#refusal(place, broken.law, `a request of ${broken.client}`);
  }

  /** B7 refuses the latest step. */
  #refusal(place: number, law: string, about: string): HistoryViolation {
    const host = this.names[place] as EndPoint;
    const at = { host, step: this.seen.steps, action: this.lastAction, about };
    return new HistoryViolation(at, { failed: law }, []);
  }

  #callerAt(place: number): Caller | undefined {
    return this.#callers[place - this.hosts.length];
  }

  #callerNamed(name: EndPoint | undefined): Caller | undefined {
    return this.#callers.find((caller) => caller.name === name);
  }

  /** A host takes a step. From a caller it receives the oldest message of their connection. */
  #stepHost(
    place: number,
    parcel: Envelope | undefined,
    clock: number,
  ): readonly Envelope[] | undefined {
    const connections = this.#callerNamed(parcel?.src)?.connections;
    const inFlight = connections?.toHost(place);
    const message = inFlight === undefined ? parcel : firstUpTo(parcel, inFlight);
    this.left = false;
    if (parcel !== undefined && message === undefined) return undefined;
    const sent = this.deliver(place, message, clock);
    if (parcel !== undefined && inFlight !== undefined && !this.left) {
      connections?.arrivedAtHost(place);
      this.left = firstUpTo(parcel, inFlight) !== undefined && !this.isHeld(place, parcel.src);
    }
    for (const each of sent ?? []) {
      this.#callerNamed(each.dst)?.connections.carryToClient(place, each);
    }
    return sent;
  }

  #stepCaller(
    caller: Caller,
    place: number,
    parcel: Envelope | undefined,
    clock: number,
    move: Move | undefined,
  ): readonly Envelope[] | undefined {
    const { connections } = caller;
    const host = parcel === undefined ? -1 : this.names.indexOf(parcel.src);
    const inFlight = this.hosts[host] === undefined ? [] : connections.toClient(host);
    const message = firstUpTo(parcel, inFlight);
    this.left = false;
    if (parcel !== undefined && message === undefined) return undefined;
    this.listener?.event({ type: 'step', host: place, parcel: message, clock, move });
    this.lastAction = message === undefined ? (move?.action ?? 'timer fires') : 'receives';
    try {
      const news = this.#newsFor(caller);
      if (news !== undefined) connections.changeMembers(news);
      caller.pass(clock);
      if (message !== undefined) connections.arriveAtClient(host);
      else if (move !== undefined) caller.act(move);
      caller.endStep();
    } catch (error) {
      throw this.#refusal(place, 'a client library throws no exception of its own', `${error}`);
    }
    this.left = firstUpTo(parcel, inFlight) !== undefined;
    return this.#sendAll(caller, place, message, clock, move);
  }

  /**
   * The newest members that a connected host tells the caller, if they are news. Once the network works,
   * hosts tell one another.
   */
  #newsFor({ connections }: Caller): Members | undefined {
    const membersBy = this.#membersBy;
    if (membersBy === undefined) return undefined;
    const { states } = this.monitor;
    const { open } = connections;
    const telling = this.#isHealed && open.length > 0 ? [...states.keys()] : open;
    return telling
      .flatMap((host) => membersBy(states[host] as State) ?? [])
      .filter((members) => connections.isOlderThan(members))
      .sort((a, b) => b.number - a.number)[0];
  }

  /** Sends the messages of a caller's step, and tells the listener of the step. */
  #sendAll(
    caller: Caller,
    place: number,
    packet: Envelope | undefined,
    now: number,
    move: Move | undefined,
  ): readonly Envelope[] {
    const { connections, name: src } = caller;
    const sent = connections.takeSent();
    const sends = sent.map(({ host, message: msg }) => ({
      src,
      dst: this.names[host] as EndPoint,
      msg,
    }));
    const { lastAction: action } = this;
    this.listener?.told({
      host: place,
      action,
      packet,
      now,
      choice: move?.choice,
      step: { sends },
    });
    this.#checkCalls(place);
    const former = sent.find(({ isToMember }) => !isToMember);
    if (former !== undefined)
      throw this.#refusal(place, ONLY_MEMBERS, `${this.names[former.host]}`);
    const broken = caller.rules.check(sent);
    if (broken !== undefined) throw this.#refusal(place, broken.rule, `${this.names[broken.host]}`);
    // These packets follow from the step, so they are no events of their own.
    const { listener } = this;
    this.listener = undefined;
    const parcels = sends.map(({ dst, msg }) => this.send(src, dst, msg));
    this.listener = listener;
    for (const [at, { host }] of sent.entries()) {
      connections.carryToHost(host, parcels[at] as Envelope);
    }
    this.listener?.passed();
    this.listener?.sent?.(parcels);
    return parcels;
  }

  /** A message to a caller that has not arrived, if there is one. */
  #lateFor({ connections }: Caller): Envelope | undefined {
    for (const host of this.hosts.keys()) {
      const late = connections.toClient(host).at(0);
      if (late !== undefined) return late;
    }
    return undefined;
  }

  /** Of the messages to each host that have not arrived, the last: the others arrive with it. */
  #unconfirmed({ connections }: Caller): readonly Envelope[] {
    return [...this.hosts.keys()].flatMap((host) => connections.toHost(host).slice(-1));
  }
}

/** The oldest message in flight, unless it was sent after this one. */
const firstUpTo = (
  parcel: Envelope | undefined,
  inFlight: readonly Envelope[],
): Envelope | undefined => {
  const [oldest] = inFlight;
  return parcel !== undefined && oldest !== undefined && oldest.index <= parcel.index
    ? oldest
    : undefined;
};
