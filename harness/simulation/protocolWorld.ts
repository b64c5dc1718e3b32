/**
 * # The hosts of a protocol, simulated
 *
 * Each host is no more than its state; a monitor checks every step. A host that is given a packet takes an
 * action that receives it, and a host that is woken takes one that needs no packet. Where several are
 * allowed, or an action leaves a choice, chance decides. After a step, or when something was sent to it, a host
 * wants to be woken at once, until it can do nothing more; then, at its next timer.
 */

import { fromJson, toJson, UnreadableError } from '../../impl/framework/json.ts';
import type { Step } from '../../protocol/framework/action.ts';
import { stepOf } from '../../protocol/framework/steps.ts';
import type { Seen } from '../../refinement/framework/monitor.ts';
import { SystemMonitor } from '../../refinement/framework/systemMonitor.ts';
import type { SystemStep } from '../../refinement/framework/systemRefinement.ts';
import {
  type Boundary,
  type StepLocation,
  SystemViolation,
} from '../../refinement/framework/violation.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { type Picked, ProtocolMoves } from './protocolMoves.ts';
import { Random } from './random.ts';
import type { SimulatedProtocol } from './service.ts';
import { STRANGERS } from './strangers.ts';
import { type ForgedMessage, type Move, type SimPacket, World } from './world.ts';

const NOTHING: readonly never[] = [];
/** Probability of delivery to a busy host. */
const DELIVERED_WHEN_BUSY = 0.3;

export class ProtocolWorld<State, Message, Ghost, Spec> extends World<Message> {
  readonly level = 'protocol';
  readonly monitor: SystemMonitor<State, Message, Ghost, Spec>;
  readonly seen: Seen;
  readonly strangers = STRANGERS;
  readonly boundaries: readonly Boundary[];
  readonly restart: ((host: number) => void) | undefined;
  readonly #service: SimulatedProtocol<State, Message, Ghost, Spec>;
  readonly #moves: ProtocolMoves<State, Message>;
  /** The step that is being taken or looked for, and whether the listener was told of it. */
  #host = 0;
  #parcel: SimPacket<Message> | undefined;
  #clock = 0;
  #isTold = false;
  /** What each host's clock read when it could do nothing; nothing if perhaps it can do something. */
  readonly #idleAt: (number | undefined)[];

  constructor(service: SimulatedProtocol<State, Message, Ghost, Spec>) {
    super(service);
    const { protocol } = service.refinement;
    this.#service = service;
    this.monitor = new SystemMonitor(service.refinement);
    this.seen = Object.assign(this.monitor.seen, { messages: 0 });
    const { boundaries = [], isSilent } = service;
    const ofPackets = isSilent ? [] : (['B4'] as const);
    this.boundaries = ['B3', ...ofPackets, ...boundaries.filter((each) => each === 'liveness')];
    this.#moves = new ProtocolMoves(protocol);
    this.#idleAt = this.names.map(() => undefined);
    this.restart = protocol.restart && ((host) => this.#restart(host));
  }

  step(
    host: number,
    parcel: SimPacket<Message> | undefined,
    clock: number,
    chance: Random | undefined,
  ): readonly SimPacket<Message>[] | undefined {
    this.#begin(host, parcel, clock);
    const first = parcel && this.#pickUrgent(host, clock, chance);
    this.left = first !== undefined;
    if (first !== undefined) return this.#take(host, first, undefined, clock);
    const picked = this.#pick(host, parcel, clock, chance);
    if (picked !== undefined) return this.#take(host, picked, parcel, clock);
    if (parcel === undefined) this.#idleAt[host] = clock;
    return undefined;
  }

  again(
    host: number,
    parcel: SimPacket<Message> | undefined,
    clock: number,
    move: Move | undefined,
  ): readonly SimPacket<Message>[] | undefined {
    if (parcel && this.inFlight?.mayArrive(parcel) === false) return undefined;
    this.#begin(host, parcel, clock);
    const picked = move && this.#find(host, parcel, clock, move);
    return picked && this.#take(host, picked, parcel, clock);
  }

  #begin(host: number, parcel: SimPacket<Message> | undefined, clock: number): void {
    this.#host = host;
    this.#parcel = parcel;
    this.#clock = clock;
    this.#isTold = false;
    this.#service.setTime?.(this.time);
  }

  override stuck(): StepLocation {
    const host = this.#host;
    const { name: action = '', takes } = this.#moves.latest ?? {};
    if (!this.#isTold) {
      const parcel = takes === 'packet' ? this.#parcel : undefined;
      this.listener?.event({ type: 'step', host, parcel, clock: this.#clock, move: { action } });
    }
    return { host: this.names[host] as string, step: this.seen.steps, action };
  }

  deadline(host: number, clock: number): number {
    const idleAt = this.#idleAt[host];
    if (idleAt === undefined || clock < idleAt) return Number.NEGATIVE_INFINITY;
    return this.#service.nextDeadline(this.stateOf(host), idleAt);
  }

  override beginFair(seed: number): void {
    super.beginFair(seed);
    this.#moves.beginFair(new Random(seed));
  }

  lie(random: Random, heard: readonly SimPacket<Message>[]): ForgedMessage<Message> {
    const messages = heard.map(({ msg }) => msg);
    return { msg: this.#service.lie(random, messages), fault: 'a stranger lied' };
  }

  override stateOf(host: number): State {
    return this.monitor.states[host] as State;
  }

  messageOf(msg: Message): unknown {
    return msg;
  }

  write(msg: Message): unknown {
    return toJson(msg);
  }

  read(json: unknown): Message {
    const said = fromJson(json);
    if (this.#service.isMessage(said)) return said;
    throw new UnreadableError(`${JSON.stringify(json)} is no message of ${this.#service.name}`);
  }

  /** Besides, an action that declares that it changes what a restart keeps does so at some time. */
  override sometimes(): Readonly<Record<string, boolean>> {
    const persisted = Object.entries(this.monitor.persisted).map(
      ([action, seen]) => [`${action} changed what a restart keeps`, seen] as const,
    );
    return { ...super.sometimes(), ...Object.fromEntries(persisted) };
  }

  override refused(): Readonly<Record<string, number>> {
    return this.#moves.refused();
  }

  override clauses(): Readonly<Record<string, number>> {
    return this.#moves.clauses(this.#service.clauses ?? {});
  }

  #pick(
    host: number,
    parcel: SimPacket<Message> | undefined,
    clock: number,
    chance: Random | undefined,
  ): Picked<State, Message> | undefined {
    const moves = this.#moves;
    const slots =
      parcel === undefined ? moves.local : moves.named(this.#service.receivers(parcel.msg));
    try {
      return moves.pick(slots, host, this.stateOf(host), parcel, clock, chance);
    } catch (error) {
      throw this.#broken(host, 'looks at what it may do', error);
    }
  }

  /** What a busy host does before it receives a packet. */
  #pickUrgent(
    host: number,
    clock: number,
    chance: Random | undefined,
  ): Picked<State, Message> | undefined {
    const state = this.stateOf(host);
    // One action is enough.
    const urgent = this.left ? undefined : this.#service.urgent?.(state);
    if (urgent === undefined || chance?.happens(DELIVERED_WHEN_BUSY)) return undefined;
    const moves = this.#moves;
    try {
      return moves.pick(moves.named(urgent), host, state, undefined, clock, chance);
    } catch (error) {
      throw this.#broken(host, 'looks at what it may do', error);
    }
  }

  #find(
    host: number,
    parcel: SimPacket<Message> | undefined,
    clock: number,
    move: Move,
  ): Picked<State, Message> | undefined {
    const { action, choice } = move;
    const state = this.stateOf(host);
    try {
      if (!('choice' in move)) this.#moves.lookForChoices(action, state, parcel, clock);
      return this.#moves.find(action, state, parcel, clock, choice);
    } catch (error) {
      throw this.#broken(host, action, error);
    }
  }

  #stepOf(
    host: number,
    { action, choice }: Picked<State, Message>,
    packet: SimPacket<Message> | undefined,
    now: number,
  ): Step<State, Message> {
    try {
      return stepOf(action, this.stateOf(host), { packet, now }, choice);
    } catch (error) {
      throw this.#broken(host, action.name, error);
    }
  }

  #take(
    host: number,
    picked: Picked<State, Message>,
    parcel: SimPacket<Message> | undefined,
    clock: number,
  ): readonly SimPacket<Message>[] {
    const { monitor, listener } = this;
    const { action, choice } = picked;
    const { name } = action;
    this.lastAction = name;
    this.#isTold = true;
    if (listener !== undefined) {
      const move: Move = action.choices === undefined ? { action: name } : { action: name, choice };
      listener.event({ type: 'step', host, parcel, clock, move });
    }
    if (parcel !== undefined) this.inFlight?.arrived(parcel);
    const before = monitor.states[host] as State;
    const step = this.#stepOf(host, picked, parcel, clock);
    const now = action.readsClock ? clock : undefined;
    const { time } = this;
    this.#show({ host, action: name, before, packet: parcel, now, time, choice, step });
    if (step.state !== before) this.#idleAt[host] = undefined;
    return step.sends.length === 0 ? NOTHING : this.#parcels(step.sends);
  }

  /** Tells the listener of a step, and checks it. */
  #show(act: SystemStep<State, Message>): void {
    this.listener?.told(act);
    this.monitor.observe(act);
    this.passed(act);
  }

  #parcels(sends: readonly Packet<Message>[]): readonly SimPacket<Message>[] {
    const parcels: SimPacket<Message>[] = [];
    for (const { src, dst, msg } of sends) parcels.push(this.parcelOf(src, dst, msg));
    this.listener?.sent?.(parcels);
    return parcels;
  }

  #restart(host: number): void {
    this.listener?.event({ type: 'restart', host });
    this.#show(this.monitor.restartOf(host));
    this.#idleAt[host] = undefined;
  }

  protected parcelOf(src: EndPoint, dst: EndPoint, msg: Message): SimPacket<Message> {
    const parcel = { src, dst, msg, index: this.countSent(src, dst) };
    this.inFlight?.add(parcel);
    return parcel;
  }

  protected observeSent(parcel: SimPacket<Message>): void {
    this.monitor.hear(parcel);
  }

  /** A guard or a step has thrown an exception. */
  #broken(host: number, action: string, error: unknown): SystemViolation {
    const place = { host: this.names[host] as string, step: this.seen.steps, action };
    const because = [{ failed: String(error) }];
    return new SystemViolation(place, { failed: 'a step ends without an exception', because });
  }
}
