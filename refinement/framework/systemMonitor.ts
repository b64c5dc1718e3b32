/**
 * # The monitor of a system
 *
 * Follows a behaviour of a protocol's hosts and checks that each step of the system is a step of the specification or
 * a stutter (B3), that no packet contradicts the specification (B4), and that all invariants hold. It keeps the state
 * of each host, the packets sent so far, the ghost state, and the state of the specification that follows from them.
 * The caller must make sure that the protocol allows each step.
 *
 * A packet is checked when it is first sent. Hosts that took no step are checked only if the state of the
 * specification has changed. All packets of a step are in the ghost state before an invariant is evaluated.
 *
 * The first violation is thrown as a `BoundaryViolation`. If a step violates both the specification and an invariant of
 * its host, that is the invariant, which is nearer to the cause; the others are named. After
 * that the monitor cannot be used any more.
 */
import type { Step } from '../../protocol/framework/action.ts';
import { Persistence } from '../../protocol/framework/persistence.ts';
import { difference, showBoth } from '../../spec/framework/difference.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { clause, type Verdict, type Violation } from '../../spec/framework/verdict.ts';
import { allBroken, type InvariantCheck, invariantCheck } from './invariantCheck.ts';
import { PacketKeys } from './packetKeys.ts';
import { PacketSet } from './packetSet.ts';
import {
  type GlobalState,
  RESTART,
  type SystemRefinement,
  type SystemStep,
} from './systemRefinement.ts';
import type { StepLocation } from './violation.ts';
import { PacketViolation, SystemViolation } from './violation.ts';

/** What a monitor has seen so far of a system. */
export interface SystemSeen {
  /** Steps of hosts, and how many of them were steps of the specification. */
  steps: number;
  specSteps: number;
  /** Different packets that were sent and checked. */
  packets: number;
  /** How often each action was taken, restarts among them where hosts may start again. */
  readonly actions: Record<string, number>;
}

/** After how many steps the sampled invariants are evaluated again. */
const SAMPLE_EVERY = 64;
/**
 * One in this many steps of an action is compared with what the action declares, and the first is. If
 * the action declares a change that has not been seen yet, all are.
 */
const PERSISTENCE_EVERY = 16;

export const ALLOWED = 'the specification allows the step';

const NOTHING: readonly never[] = [];

export class SystemMonitor<State, Message, Ghost, Spec> {
  readonly seen: SystemSeen;
  readonly #refinement: SystemRefinement<State, Message, Ghost, Spec>;
  readonly #sampleEvery: number;
  readonly #indexOf: ReadonlyMap<EndPoint, number>;
  readonly #states: State[];
  readonly #whole: { readonly states: readonly State[]; ghost: Ghost };
  readonly #persistence: Persistence<State>;
  readonly #keys = new PacketKeys();
  readonly #sent = new PacketSet();
  #spec: Spec;
  /** The participant that acts, for refusals. */
  #actor = 'the system';
  #action = 'begins';
  readonly #packetLaws: InvariantCheck<[packet: Packet<Message>, whole: GlobalState<State, Ghost>]>;
  readonly #hostLaws: InvariantCheck<
    [state: State, whole: GlobalState<State, Ghost>, host: number]
  >;
  readonly #stepLaws: InvariantCheck<[before: State, after: State]>;
  readonly #restartLaws: InvariantCheck<[before: State, after: State]>;
  readonly #systemLaws: InvariantCheck<[whole: GlobalState<State, Ghost>]>;
  readonly #sampledLaws: InvariantCheck<[whole: GlobalState<State, Ghost>]>;

  /** Throws a RangeError unless `sampleEvery` is at least one. */
  constructor(
    refinement: SystemRefinement<State, Message, Ghost, Spec>,
    sampleEvery = SAMPLE_EVERY,
  ) {
    if (!(sampleEvery >= 1)) throw new RangeError(`a sample of every ${sampleEvery} steps`);
    const { protocol } = refinement;
    this.#refinement = refinement;
    this.#sampleEvery = sampleEvery;
    this.#indexOf = new Map(protocol.hosts.map((host, index) => [host, index]));
    this.#states = protocol.hosts.map((host) => protocol.init(host));
    this.#whole = { states: this.#states, ghost: refinement.begin() };
    this.#spec = refinement.spec(this.#whole.ghost);
    this.#packetLaws = invariantCheck(refinement.packetInvariants);
    this.#hostLaws = invariantCheck(refinement.hostInvariants);
    this.#stepLaws = invariantCheck(refinement.stepInvariants);
    this.#restartLaws = invariantCheck(refinement.restartInvariants ?? {});
    this.#systemLaws = invariantCheck(refinement.systemInvariants);
    this.#sampledLaws = invariantCheck(refinement.sampledInvariants);
    this.#persistence = new Persistence(protocol);
    const names = protocol.actions.map(({ name }) => name);
    if (protocol.restart) names.push(RESTART);
    const actions = Object.fromEntries(names.map((name) => [name, 0]));
    this.seen = { steps: 0, specSteps: 0, packets: 0, actions };
    this.#uphold(refinement.init(this.#spec));
    this.#checkHosts();
    this.#checkSystem(this.#systemLaws);
  }

  get states(): readonly State[] {
    return this.#states;
  }

  get ghost(): Ghost {
    return this.#whole.ghost;
  }

  get spec(): Spec {
    return this.#spec;
  }

  /** Which actions were seen to change what a restart keeps, of those that declare that they do. */
  get persisted(): Readonly<Record<string, boolean>> {
    return this.#persistence.seen;
  }

  /** How many steps (B3) and packets (B4) were checked. */
  get checked(): { readonly B3: number; readonly B4: number } {
    return { B3: this.seen.steps, B4: this.seen.packets };
  }

  /**
   * A host takes an action, with the packet that it received and what its clock read, if the action
   * receives one and reads it. Throws a RangeError if there is no such host.
   */
  act(
    host: number,
    action: string,
    packet: Packet<Message> | undefined,
    step: Step<State, Message>,
    now?: number,
  ): void {
    this.observe({ host, action, before: this.#stateOf(host), packet, now, step });
  }

  /**
   * A host stops and starts again, with what its protocol lets it keep. Throws a RangeError if
   * there is no such host, or if its protocol does not allow it.
   */
  restart(host: number): void {
    this.observe(this.restartOf(host));
  }

  /** What it is when a host stops now and starts again; throws a RangeError as `restart` does. */
  restartOf(host: number): SystemStep<State, Message> {
    const { restart } = this.#refinement.protocol;
    if (restart === undefined) throw new RangeError('hosts of this protocol do not start again');
    const before = this.#stateOf(host);
    const step = { state: restart(before), sends: NOTHING };
    return { host, action: RESTART, before, packet: undefined, step };
  }

  /**
   * A host takes a step. Throws a RangeError if there is no such host, or if the step does not
   * begin in the state that the host is in.
   */
  observe(act: SystemStep<State, Message>): void {
    try {
      this.#observe(act);
    } catch (error) {
      throw error instanceof SystemViolation ? this.#nearestToCause(error, act) : error;
    }
  }

  #nearestToCause(
    found: SystemViolation,
    { host, action, before, step }: SystemStep<State, Message>,
  ) {
    const { stepInvariants, restartInvariants = {}, hostInvariants } = this.#refinement;
    this.#states[host] = step.state;
    const all = [
      ...allBroken(action === RESTART ? restartInvariants : stepInvariants, before, step.state),
      ...allBroken(hostInvariants, step.state, this.#whole, host),
    ].map((refusal) => new SystemViolation(this.#place(), refusal));
    const first = (found.refusal.failed === ALLOWED && all[0]) || found;
    const others = new Set([found, ...all].map(({ clause }) => clause));
    others.delete(first.clause);
    first.others = [...others];
    return first;
  }

  #observe(act: SystemStep<State, Message>): void {
    const { host, action, before, packet, step } = act;
    if (before !== this.#stateOf(host)) {
      throw new RangeError(`${action} does not begin in the state that host ${host} is in`);
    }
    this.#actor = this.#refinement.protocol.hosts[host] as EndPoint;
    this.#action = action;
    if (packet !== undefined) this.#checkReceived(packet);
    const fresh = this.#send(step.sends);
    const whole = this.#whole;
    const ghost = this.#refinement.act(whole.ghost, act);
    const stays = step.state === before && ghost === whole.ghost && fresh.length === 0;
    whole.ghost = ghost;
    const moved = this.#follow();
    this.#states[host] = step.state;
    const { seen } = this;
    const taken = seen.actions[action] ?? 0;
    if (action === RESTART) {
      this.#uphold(this.#restartLaws(before, step.state));
    } else if (step.state !== before) {
      this.#uphold(this.#stepLaws(before, step.state));
      if (taken % PERSISTENCE_EVERY === 0 || this.persisted[action] === false) {
        this.#uphold(this.#persistence.check(action, before, step.state));
      }
    }
    if (moved) this.#checkHosts();
    else if (!stays) this.#checkHost(host);
    if (moved || !stays) this.#checkSystem(this.#systemLaws);
    for (const packet of fresh) this.#checkPacket(packet);
    if (this.#refinement.correspondsAgain) {
      for (const packet of step.sends) this.#checkCorrespondence(packet);
    }
    if ((seen.steps + 1) % this.#sampleEvery === 0) this.#checkSystem(this.#sampledLaws);
    seen.steps++;
    seen.actions[action] = taken + 1;
  }

  /** A packet was sent by a client. */
  hear(packet: Packet<Message>): void {
    this.#actor = packet.src;
    this.#action = 'sends';
    this.#require(
      clause('only hosts send under the names of hosts', !this.#indexOf.has(packet.src)),
    );
    if (!this.#sent.add(this.#keys.of(packet))) return;
    this.#whole.ghost = this.#refinement.hear(this.#whole.ghost, packet);
    if (this.#follow()) {
      this.#checkHosts();
      this.#checkSystem(this.#systemLaws);
    }
    this.#checkPacket(packet);
  }

  /** Frees memory. Steps to come are checked as before. */
  forget(): void {
    const { ghost } = this.#whole;
    this.#refinement.forget?.(ghost, this.#states);
    this.#spec = this.#refinement.spec(ghost);
  }

  /** Evaluates all invariants of hosts and of the system, the sampled ones too. */
  checkAll(): void {
    this.#actor = 'the system';
    this.#action = 'is checked';
    this.#checkHosts();
    this.#checkSystem(this.#systemLaws);
    this.#checkSystem(this.#sampledLaws);
  }

  #stateOf(host: number): State {
    if (this.#states.length > host && host >= 0) return this.#states[host] as State;
    throw new RangeError(`there is no host ${host}`);
  }

  /** Packets may arrive late, twice, out of order or never, but each must have been sent. */
  #checkReceived(packet: Packet<Message>): void {
    if (packet.dst === this.#actor && this.#sent.has(this.#keys.of(packet))) return;
    this.#require(
      packet.dst === this.#actor
        ? { failed: 'a packet is received only after it was sent', because: [this.#named(packet)] }
        : { failed: 'a packet is received by its destination', because: [this.#named(packet)] },
    );
  }

  /** Records the packets that the host sends. Returns those that are new. */
  #send(packets: readonly Packet<Message>[]): readonly Packet<Message>[] {
    let fresh: Packet<Message>[] | undefined;
    for (const packet of packets) {
      if (packet.src !== this.#actor) {
        const law = 'a host sends under its own name';
        this.#require({ failed: law, because: [this.#named(packet)] });
      }
      if (!this.#sent.add(this.#keys.of(packet))) continue;
      if (fresh === undefined) fresh = [packet];
      else fresh.push(packet);
    }
    if (fresh === undefined) return NOTHING;
    return fresh;
  }

  /**
   * B3: the step of the specification that follows from the ghost state is allowed. Returns whether
   * its state has changed.
   */
  #follow(): boolean {
    const spec = this.#refinement.spec(this.#whole.ghost);
    if (spec === this.#spec) return false;
    const refusal = this.#refinement.next(this.#spec, spec);
    if (refusal !== undefined) {
      const found = new SystemViolation(this.#place(), { failed: ALLOWED, because: [refusal] });
      found.story = tellChange(this.#spec, spec);
      throw found;
    }
    this.seen.specSteps++;
    this.#spec = spec;
    return true;
  }

  #checkHosts(): void {
    for (let host = 0; host < this.#states.length; host++) this.#checkHost(host);
  }

  #checkHost(host: number): void {
    const broken = this.#hostLaws(this.#states[host] as State, this.#whole, host);
    if (broken !== undefined) this.#uphold(broken, this.#refinement.protocol.hosts[host]);
  }

  #checkSystem(laws: InvariantCheck<[whole: GlobalState<State, Ghost>]>): void {
    this.#uphold(laws(this.#whole));
  }

  /** B4 and the invariants of packets, for a packet that is sent for the first time. */
  #checkPacket(packet: Packet<Message>): void {
    this.seen.packets++;
    this.#checkCorrespondence(packet);
    const broken = this.#packetLaws(packet, this.#whole);
    if (broken !== undefined) this.#uphold(broken, this.#named(packet).failed);
  }

  #checkCorrespondence(packet: Packet<Message>): void {
    const refusal = this.#refinement.correspondence(packet, this.#whole.ghost);
    if (refusal !== undefined) this.#require(refusal, this.#named(packet).failed);
  }

  /** Throws a refusal at B3, if there is one. */
  #uphold(refusal: Verdict, about?: string): void {
    if (refusal !== undefined) throw new SystemViolation(this.#place(about), refusal);
  }

  /** Throws a refusal at B4, if there is one. */
  #require(refusal: Verdict, about?: string): void {
    if (refusal !== undefined) throw new PacketViolation(this.#place(about), refusal);
  }

  #place(about?: string): StepLocation {
    const place = { host: this.#actor, step: this.seen.steps, action: this.#action };
    return about === undefined ? place : { ...place, about };
  }

  #named({ src, dst, msg }: Packet<Message>): Violation {
    return { failed: `${src}>${dst}:${this.#refinement.protocol.describe(msg)}` };
  }
}

/** The first place where the specification's state has changed, and how. */
function tellChange(before: unknown, after: unknown): readonly string[] {
  const change = difference(before, after);
  if (change === undefined) return [];
  const { path } = change;
  const [was, is] = showBoth(change.expected, change.actual);
  return [
    ...(path === '' ? [] : [`    at        ${path}`]),
    `    before    ${was}`,
    `    after     ${is}`,
  ];
}
