/**
 * # A request needs no retry if nothing is lost
 *
 * A new client sends a request once to each host in turn, and waits. A description may need retries too, so a missing
 * answer is no violation by itself. It is one if the description answers as soon as it receives the packets that the
 * hosts have omitted since the request.
 *
 * A host may shed a packet. That explains a request that has had no effect, or an ignored packet, unless it happens to
 * several requests in a row, because the client is alone.
 */
import { describe } from '../../../../protocol/framework/described/handlerProtocol.ts';
import { protocolSteps } from '../../../../refinement/framework/batchSearch.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import type { Audit, HealedPhase } from '../../../simulator/fairness/healedPhase.ts';
import { Random } from '../../../simulator/random.ts';
import { type CompiledClients, isAnswer, randomRequest } from '../../compile/clients.ts';
import { AUDITING_CLIENT } from '../../compile/describedProtocol.ts';
import { deadlineOf } from '../progress.ts';
import {
  type AuditedSystem,
  formatAcceptance,
  type HostState,
  type HostStep,
  type Message,
  stepsReceiving,
} from './auditedSystem.ts';

const NO_RETRY = 'a request needs no retry if nothing is lost';

/** The requests of one audit, and how many in a row may be shed. */
const REQUESTS = 2;
const MAX_SHED = 3;
/** After this time, a request that has had an effect, or may have been shed, is sent again. */
const RETRY_MS = 1_500;
/** Limits the description's steps for each omitted packet. */
const MAX_STEPS = 50;
/** Only this many of the earliest omitted packets are delivered. */
const MAX_OMITTED = 100;

interface Call {
  readonly request: Message;
  /** The packets that hosts held before it. */
  readonly earlier: ReadonlySet<unknown>;
  sentAt: number;
  /** The number of hosts that it was sent to. */
  attempts: number;
  /** True if the latest of them has changed its state or sent to a host, so it has not shed the request. */
  isAccepted: boolean;
  isRetried: boolean;
}

/** A packet that the description needs for the answer. */
interface Omission {
  readonly packet: Packet<Message>;
  readonly isUnsent: boolean;
}

export class FirstAttempts implements Audit<HostState, Message> {
  isDone = false;
  readonly #system: AuditedSystem;
  readonly #phase: HealedPhase<HostState>;
  readonly #clients: CompiledClients;
  readonly #eagerActions: readonly string[];
  #call: Call | undefined;
  #id = 0;
  #answered = 0;
  #shed = 0;
  /** The position in `live` of the host that gets the request. */
  #target: number;

  constructor(
    system: AuditedSystem,
    phase: HealedPhase<HostState>,
    clients: CompiledClients,
    eagerActions: readonly string[],
  ) {
    this.#system = system;
    this.#phase = phase;
    this.#clients = clients;
    this.#eagerActions = eagerActions;
    this.#target = new Random(phase.seed ?? 0).below(phase.live.length);
  }

  step({ before, step, explanation = [] }: HostStep): void {
    const call = this.#call;
    if (call === undefined) return;
    if (explanation.some(({ packet }) => packet?.src === AUDITING_CLIENT)) {
      call.isAccepted ||=
        step.state.state !== before.state || step.sends.some(({ dst }) => dst !== AUDITING_CLIENT);
    }
    if (!step.sends.some((packet) => this.#answers(packet, call))) return;
    this.#call = undefined;
    if (call.isRetried) return;
    this.#shed = 0;
    this.isDone = ++this.#answered === REQUESTS;
  }

  act(time: number): readonly Packet<Uint8Array>[] {
    const call = this.#call;
    if (call === undefined) return this.#send(this.#newCall(), time);
    const { latency, live, deadlineFactor = 1 } = this.#phase;
    const waitedMs = time - call.sentAt;
    if (waitedMs <= latency || (call.isAccepted && waitedMs < RETRY_MS)) return [];
    const omission = call.isRetried ? undefined : this.#findOmission(call, time);
    if (omission === undefined) {
      if (call.isRetried && waitedMs < RETRY_MS) return [];
      this.isDone = call.isRetried || call.attempts === live.length;
      this.#target = (this.#target + 1) % live.length;
      return this.isDone ? [] : this.#send(call, time);
    }
    if (!(omission.isUnsent && call.isAccepted) && this.#shed < MAX_SHED) {
      if (waitedMs < RETRY_MS) return [];
      call.isRetried = true;
      // The number of copies varies, because a host may shed every second packet.
      return Array.from({ length: ++this.#shed }).flatMap(() => this.#send(call, time));
    }
    if (waitedMs > deadlineOf(this.#system.compiled) * deadlineFactor)
      this.#violate(call, omission, waitedMs);
    return [];
  }

  #newCall(): Call {
    // A request that may have been shed is followed by one with the same choices.
    const random = new Random((this.#phase.seed ?? 0) + this.#answered);
    const request = randomRequest(this.#clients, ++this.#id, random);
    const earlier = new Set(this.#omissions().map(({ packet }) => packet));
    this.#call = { request, earlier, sentAt: 0, attempts: 0, isAccepted: false, isRetried: false };
    return this.#call;
  }

  #send(call: Call, time: number): readonly Packet<Uint8Array>[] {
    const { compiled, protocol } = this.#system;
    call.sentAt = time;
    call.attempts++;
    call.isAccepted = false;
    const dst = protocol.hosts[this.#phase.live[this.#target] ?? 0] as string;
    return [{ src: AUDITING_CLIENT, dst, msg: compiled.codec.encode(call.request) }];
  }

  #answers({ dst, msg }: Packet<Message>, { request }: Call): boolean {
    return dst === AUDITING_CLIENT && isAnswer(this.#clients, msg, request);
  }

  /** The unsent packets come first. */
  #omissions(): readonly Omission[] {
    const { live, heldBy } = this.#phase;
    const listed = (kind: 'unsent' | 'ignored'): readonly Omission[] =>
      live
        .flatMap((host) => (heldBy(host)?.[kind] ?? []) as readonly Packet<Message>[])
        .map((packet) => ({ packet, isUnsent: kind === 'unsent' }));
    return [...listed('unsent'), ...listed('ignored')];
  }

  /** Delivers the omitted packets to a copy of the description's hosts. Returns the one that leads to an answer. */
  #findOmission(call: Call, time: number): Omission | undefined {
    const accepted = this.#system.compiled.inexact;
    const omitted = this.#omissions().filter(
      ({ packet }) => !call.earlier.has(packet) && !accepted.includes(packet.msg.type),
    );
    const direct = omitted.find(({ packet }) => this.#answers(packet, call));
    const states = [...this.#phase.states];
    return (
      direct
      ?? omitted.slice(0, MAX_OMITTED).find(({ packet }) => {
        const queue = [packet];
        for (const next of queue.values().take(MAX_STEPS))
          queue.push(...this.#deliver(next, states, time));
        return queue.some((each) => this.#answers(each, call) && !accepted.includes(each.msg.type));
      })
    );
  }

  /** Updates `states`, and returns what the receiver sends. */
  #deliver(packet: Packet<Message>, states: HostState[], time: number): readonly Packet<Message>[] {
    const { hosts, actions } = this.#system.protocol;
    const host = hosts.indexOf(packet.dst);
    const before = states[host];
    if (before === undefined || !this.#phase.live.includes(host)) return [];
    const now = (this.#phase.clocks[host] ?? 0) + time;
    const [received] = stepsReceiving(this.#system, before, packet, now);
    if (received === undefined) return [];
    let { state } = received.step;
    const sends = [...received.step.sends];
    const eager = state.state === before.state ? [] : this.#eagerActions;
    for (const action of actions.filter(({ name }) => eager.includes(name))) {
      const [taken] = protocolSteps(action, state, undefined, now);
      state = taken?.step.state ?? state;
      sends.push(...(taken?.step.sends ?? []));
    }
    states[host] = state;
    return sends;
  }

  #violate({ request }: Call, { packet, isUnsent }: Omission, waitedMs: number): void {
    const { src, dst, msg } = packet;
    const host = this.#system.protocol.hosts.indexOf(isUnsent ? src : dst);
    const deed = isUnsent
      ? `omitted the send of ${describe(msg)} to ${dst}`
      : `ignored ${describe(msg)} from ${src}`;
    const earlier = this.#shed > 0 ? `, like ${this.#shed} requests before it` : '';
    const result = `${describe(request)} got no answer in ${waitedMs} ms${earlier}`;
    this.#phase.violate(
      host,
      NO_RETRY,
      `the host ${deed}\nso ${result}\n${formatAcceptance(msg.type)}`,
    );
  }
}
