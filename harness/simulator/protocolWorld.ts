/**
 * # Simulated protocol hosts
 *
 * Each host is just its state, and a monitor checks every step. A host that is given a packet takes an action that
 * receives it; a host that is woken takes one that needs no packet. If several actions are enabled, or an action has a
 * choice, one is picked at random. After a step or a packet, a host is woken again immediately until no action is
 * enabled, and after that at its next timer.
 */

import { fromJson, toJson, UnreadableError } from '../../impl/framework/json.ts';
import type { Step } from '../../protocol/framework/action.ts';
import { actionOfHandler } from '../../protocol/framework/described/names.ts';
import { stepOf } from '../../protocol/framework/steps.ts';
import type { MonitorStats } from '../../refinement/framework/monitor.ts';
import { SystemMonitor } from '../../refinement/framework/systemMonitor.ts';
import type { SystemStep } from '../../refinement/framework/systemRefinement.ts';
import {
  type Boundary,
  type StepLocation,
  SystemViolation,
} from '../../refinement/framework/violation.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { STRANGERS } from './faults/strangers.ts';
import { ActionScheduler, type EnabledAction } from './hosts/actionScheduler.ts';
import { Random } from './random.ts';
import type { SimulatedProtocol } from './service.ts';
import { type ForgedMessage, SimWorld } from './world.ts';
import type { ActionChoice, SimPacket } from './worldEvent.ts';

const NO_PACKETS: readonly never[] = [];
/** Probability of delivery to a busy host. */
const DELIVERED_WHEN_BUSY = 0.3;

export class ProtocolWorld<State, Message, Ghost, Spec> extends SimWorld<Message> {
  readonly level = 'protocol';
  readonly monitor: SystemMonitor<State, Message, Ghost, Spec>;
  readonly seen: MonitorStats;
  readonly strangers = STRANGERS;
  readonly boundaries: readonly Boundary[];
  readonly restart: ((host: number) => void) | undefined;
  readonly #service: SimulatedProtocol<State, Message, Ghost, Spec>;
  readonly #scheduler: ActionScheduler<State, Message>;
  /** The step being selected or taken, and whether it has been reported to the listener. */
  #host = 0;
  #packet: SimPacket<Message> | undefined;
  #clock = 0;
  #isReported = false;
  /** Each host's clock reading when it was found to have no enabled action, or `undefined` if it may have one. */
  readonly #idleAt: (number | undefined)[];

  constructor(service: SimulatedProtocol<State, Message, Ghost, Spec>) {
    super(service);
    const { protocol } = service.refinement;
    this.#service = service;
    this.monitor = new SystemMonitor(service.refinement);
    this.seen = Object.assign(this.monitor.seen, { messages: 0 });
    const { boundaries = [], isSilent } = service;
    const packetBoundaries = isSilent ? [] : (['B4'] as const);
    this.boundaries = [
      'B3',
      ...packetBoundaries,
      ...boundaries.filter((each) => each === 'liveness'),
    ];
    this.#scheduler = new ActionScheduler(protocol);
    this.#idleAt = this.names.map(() => undefined);
    this.restart = protocol.restart && ((host) => this.#restart(host));
  }

  step(
    host: number,
    packet: SimPacket<Message> | undefined,
    clock: number,
    random: Random | undefined,
  ): readonly SimPacket<Message>[] | undefined {
    this.#begin(host, packet, clock);
    const urgent = packet && this.#pickUrgent(host, clock, random);
    this.needsRedelivery = urgent !== undefined;
    if (urgent !== undefined) return this.#takeStep(host, urgent, undefined, clock);
    const picked = this.#pick(host, packet, clock, random);
    if (picked !== undefined) return this.#takeStep(host, picked, packet, clock);
    if (packet === undefined) this.#idleAt[host] = clock;
    return undefined;
  }

  again(
    host: number,
    packet: SimPacket<Message> | undefined,
    clock: number,
    move: ActionChoice | undefined,
  ): readonly SimPacket<Message>[] | undefined {
    if (packet && this.inFlight?.mayArrive(packet) === false) return undefined;
    this.#begin(host, packet, clock);
    const picked = move && this.#find(host, packet, clock, move);
    return picked && this.#takeStep(host, picked, packet, clock);
  }

  #begin(host: number, packet: SimPacket<Message> | undefined, clock: number): void {
    this.#host = host;
    this.#packet = packet;
    this.#clock = clock;
    this.#isReported = false;
    this.#service.setTime?.(this.time);
  }

  override stuck(): StepLocation {
    const host = this.#host;
    const { name: action = '', takes } = this.#scheduler.lastEvaluated ?? {};
    if (!this.#isReported) {
      const received = takes === 'packet' ? this.#packet : undefined;
      this.listener?.event({
        type: 'step',
        host,
        packet: received,
        clock: this.#clock,
        move: { action },
      });
    }
    return { host: this.names[host] as string, step: this.seen.steps, action };
  }

  deadline(host: number, clock: number): number {
    const idleAt = this.#idleAt[host];
    if (idleAt === undefined || clock < idleAt) return Number.NEGATIVE_INFINITY;
    return this.#service.nextDeadline(this.stateOf(host), idleAt);
  }

  override moveTo(time: number): void {
    super.moveTo(time);
    this.#service.setTime?.(time);
  }

  override beginFair(seed: number): void {
    super.beginFair(seed);
    this.#scheduler.beginFair(new Random(seed));
  }

  forge(random: Random, captured: readonly SimPacket<Message>[]): ForgedMessage<Message> {
    const messages = captured.map(({ msg }) => msg);
    return { msg: this.#service.forge(random, messages), fault: 'a stranger lied' };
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
    const message = fromJson(json);
    if (this.#service.isMessage(message)) return message;
    throw new UnreadableError(`${JSON.stringify(json)} is not a message of ${this.#service.name}`);
  }

  /** Adds a goal for each action that declares that it changes durable state: it must do so at least once. */
  override sometimes(): Readonly<Record<string, boolean>> {
    const persisted = Object.entries(this.monitor.persisted).map(
      ([action, seen]) => [`${action} changed what a restart keeps`, seen] as const,
    );
    return { ...super.sometimes(), ...Object.fromEntries(persisted) };
  }

  override disabled(): Readonly<Record<string, number>> {
    return this.#scheduler.disabled();
  }

  override clauses(): Readonly<Record<string, number>> {
    return this.#scheduler.clauses(this.#service.clauses ?? {});
  }

  #pick(
    host: number,
    packet: SimPacket<Message> | undefined,
    clock: number,
    random: Random | undefined,
  ): EnabledAction<State, Message> | undefined {
    const scheduler = this.#scheduler;
    const slots =
      packet === undefined ? scheduler.local : scheduler.named(this.#service.receivers(packet.msg));
    try {
      return scheduler.pick(slots, host, this.stateOf(host), packet, clock, random);
    } catch (error) {
      throw this.#exceptionViolation(host, 'evaluates its guards', error);
    }
  }

  /** Picks the action that a busy host takes before it receives a packet. */
  #pickUrgent(
    host: number,
    clock: number,
    random: Random | undefined,
  ): EnabledAction<State, Message> | undefined {
    const state = this.stateOf(host);
    // At most one urgent action precedes a packet.
    const urgent = this.needsRedelivery ? undefined : this.#service.urgent?.(state);
    if (urgent === undefined || random?.happens(DELIVERED_WHEN_BUSY)) return undefined;
    const scheduler = this.#scheduler;
    try {
      return scheduler.pick(scheduler.named(urgent), host, state, undefined, clock, random);
    } catch (error) {
      throw this.#exceptionViolation(host, 'evaluates its guards', error);
    }
  }

  #find(
    host: number,
    packet: SimPacket<Message> | undefined,
    clock: number,
    move: ActionChoice,
  ): EnabledAction<State, Message> | undefined {
    const { choice } = move;
    // A failure file of an earlier release has the plain name of a handler such as `idle`.
    const isKnown = this.protocol.actions.some(({ name }) => name === move.action);
    const action = isKnown ? move.action : actionOfHandler(move.action);
    const state = this.stateOf(host);
    try {
      if (!('choice' in move)) this.#scheduler.enumerateChoices(action, state, packet, clock);
      return this.#scheduler.find(action, state, packet, clock, choice);
    } catch (error) {
      throw this.#exceptionViolation(host, action, error);
    }
  }

  #stepOf(
    host: number,
    { action, choice }: EnabledAction<State, Message>,
    packet: SimPacket<Message> | undefined,
    now: number,
  ): Step<State, Message> {
    try {
      return stepOf(action, this.stateOf(host), { packet, now }, choice);
    } catch (error) {
      throw this.#exceptionViolation(host, action.name, error);
    }
  }

  #takeStep(
    host: number,
    picked: EnabledAction<State, Message>,
    packet: SimPacket<Message> | undefined,
    clock: number,
  ): readonly SimPacket<Message>[] {
    const { monitor, listener } = this;
    const { action, choice } = picked;
    const { name } = action;
    this.lastAction = name;
    this.#isReported = true;
    if (listener !== undefined) {
      const move: ActionChoice =
        action.choices === undefined ? { action: name } : { action: name, choice };
      listener.event({ type: 'step', host, packet, clock, move });
    }
    if (packet !== undefined) this.inFlight?.arrived(packet);
    const before = monitor.states[host] as State;
    const step = this.#stepOf(host, picked, packet, clock);
    const now = action.readsClock ? clock : undefined;
    const { time } = this;
    this.#reportAndCheck({ host, action: name, before, packet, now, time, choice, step });
    if (step.state !== before) this.#idleAt[host] = undefined;
    return step.sends.length === 0 ? NO_PACKETS : this.#sendAll(step.sends);
  }

  #reportAndCheck(step: SystemStep<State, Message>): void {
    this.listener?.told(step);
    this.monitor.observe(step);
    this.passed(step);
  }

  #sendAll(sends: readonly Packet<Message>[]): readonly SimPacket<Message>[] {
    const packets: SimPacket<Message>[] = [];
    for (const { src, dst, msg } of sends) packets.push(this.packetOf(src, dst, msg));
    this.listener?.sent?.(packets);
    return packets;
  }

  #restart(host: number): void {
    this.listener?.event({ type: 'restart', host });
    this.#reportAndCheck(this.monitor.restartOf(host));
    this.#idleAt[host] = undefined;
  }

  protected packetOf(src: EndPoint, dst: EndPoint, msg: Message): SimPacket<Message> {
    const packet = { src, dst, msg, index: this.countSent(src, dst) };
    this.inFlight?.add(packet);
    return packet;
  }

  protected observeSent(packet: SimPacket<Message>): void {
    this.monitor.observeExternalPacket(packet);
  }

  /** Builds the violation for an exception in a guard or a step. */
  #exceptionViolation(host: number, action: string, error: unknown): SystemViolation {
    const location = { host: this.names[host] as string, step: this.seen.steps, action };
    const because = [{ failed: String(error) }];
    return new SystemViolation(location, { failed: 'a step ends without an exception', because });
  }
}
