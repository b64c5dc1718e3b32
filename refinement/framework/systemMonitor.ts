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
 * The first violation is thrown as a `BoundaryViolation`, after which the monitor cannot be used any more. If a step
 * violates both the specification and an invariant of its host, the invariant is reported, because it is closer to the
 * cause; the other violations are listed with it.
 */
import { IDLE, type Step } from '../../protocol/framework/action.ts';
import { PersistenceCheck } from '../../protocol/framework/persistenceCheck.ts';
import { difference, showBoth } from '../../spec/framework/difference.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { clause, type Verdict, type Violation } from '../../spec/framework/verdict.ts';
import { allViolations, type InvariantCheck, invariantCheck } from './invariantCheck.ts';
import { PacketKeys } from './packetKeys.ts';
import { PacketSet } from './packetSet.ts';
import { PendingPackets } from './pendingPackets.ts';
import {
  type GlobalState,
  type MonitoredRefinement,
  type ProofCheck,
  RESTART,
  type SystemStep,
} from './systemRefinement.ts';
import type { StepLocation } from './violation.ts';
import { PacketViolation, SystemViolation } from './violation.ts';

/** Counts of what a system monitor has checked so far. */
export interface SystemStats {
  /** Steps of hosts, and how many of them were steps of the specification. */
  steps: number;
  specSteps: number;
  /** The steps in which the conditions of a proof were evaluated, if there were any. */
  proofSteps?: number;
  /** Distinct packets that were sent and checked. */
  packets: number;
  /** How often each action was taken. Includes restarts if the protocol allows them. */
  readonly actions: Record<string, number>;
}

/** The number of steps between evaluations of the sampled invariants. */
const SAMPLE_EVERY = 64;
/**
 * An action's persistence declaration is checked on its first step, and then at this interval. Every step is checked
 * until a declared change has been observed.
 */
const PERSISTENCE_EVERY = 16;

export const ALLOWED = 'the specification allows the step';

const NO_PACKETS: readonly never[] = [];

export class SystemMonitor<State, Message, Ghost, Spec> {
  readonly seen: SystemStats;
  readonly #refinement: MonitoredRefinement<State, Message, Ghost, Spec>;
  readonly #sampleEvery: number;
  readonly #indexOf: ReadonlyMap<EndPoint, number>;
  readonly #states: State[];
  readonly #globalState: { readonly states: readonly State[]; ghost: Ghost };
  readonly #persistence: PersistenceCheck<State>;
  readonly #keys = new PacketKeys();
  readonly #sent = new PacketSet();
  readonly #pending: PendingPackets<Message> | undefined;
  #spec: Spec;
  /** Dropped after the last step that it has to check. */
  #proof: ProofCheck<State, Message> | undefined;
  /** The participant that is taking the current step, for violation reports. */
  #actor = 'the system';
  #action = 'begins';
  readonly #packetInvariants: InvariantCheck<
    [packet: Packet<Message>, globalState: GlobalState<State, Ghost>]
  >;
  readonly #pairInvariants:
    | InvariantCheck<[Packet<Message>, Packet<Message>, GlobalState<State, Ghost>]>
    | undefined;
  readonly #hostInvariants: InvariantCheck<
    [state: State, globalState: GlobalState<State, Ghost>, host: number]
  >;
  readonly #stepInvariants: InvariantCheck<[before: State, after: State]>;
  readonly #restartInvariants: InvariantCheck<[before: State, after: State]>;
  readonly #systemInvariants: InvariantCheck<[globalState: GlobalState<State, Ghost>]>;
  readonly #sampledInvariants: InvariantCheck<[globalState: GlobalState<State, Ghost>]>;

  /** Throws a RangeError unless `sampleEvery` is at least one. */
  constructor(
    refinement: MonitoredRefinement<State, Message, Ghost, Spec>,
    sampleEvery = SAMPLE_EVERY,
  ) {
    if (!(sampleEvery >= 1))
      throw new RangeError(`sampleEvery must be at least 1, not ${sampleEvery}`);
    const { protocol } = refinement;
    this.#refinement = refinement;
    this.#sampleEvery = sampleEvery;
    this.#indexOf = new Map(protocol.hosts.map((host, index) => [host, index]));
    this.#states = protocol.hosts.map((host) => protocol.init(host));
    this.#globalState = { states: this.#states, ghost: refinement.begin() };
    this.#spec = refinement.spec(this.#globalState.ghost);
    this.#packetInvariants = invariantCheck(refinement.packetInvariants);
    const { network, pairInvariants = {} } = refinement;
    this.#pending = network && new PendingPackets(network.channels);
    this.#pairInvariants =
      Object.keys(pairInvariants).length > 0 ? invariantCheck(pairInvariants) : undefined;
    this.#hostInvariants = invariantCheck(refinement.hostInvariants);
    this.#stepInvariants = invariantCheck(refinement.stepInvariants);
    this.#restartInvariants = invariantCheck(refinement.restartInvariants ?? {});
    this.#systemInvariants = invariantCheck(refinement.systemInvariants);
    this.#sampledInvariants = invariantCheck(refinement.sampledInvariants);
    this.#persistence = new PersistenceCheck(protocol);
    const names = protocol.actions.map(({ name }) => name);
    if (protocol.restart) names.push(RESTART);
    const actions = Object.fromEntries(names.map((name) => [name, 0]));
    this.seen = { steps: 0, specSteps: 0, packets: 0, actions };
    this.#assertB3(refinement.init(this.#spec));
    this.#checkHosts();
    this.#checkSystem(this.#systemInvariants);
    this.#proof = refinement.proof?.begin(protocol);
    this.#assertB3(this.#proof?.checkState(this.#states));
  }

  get states(): readonly State[] {
    return this.#states;
  }

  get ghost(): Ghost {
    return this.#globalState.ghost;
  }

  get spec(): Spec {
    return this.#spec;
  }

  /** For each action that declares a change to durable state, whether such a change was observed. */
  get persisted(): Readonly<Record<string, boolean>> {
    return this.#persistence.seen;
  }

  /** How many steps (B3) and packets (B4) were checked. */
  get checked(): { readonly B3: number; readonly B4: number } {
    return { B3: this.seen.steps, B4: this.seen.packets };
  }

  /**
   * Checks an action of a host, given the received packet, if any. Throws a RangeError if there is no such host.
   */
  act(
    host: number,
    action: string,
    packet: Packet<Message> | undefined,
    step: Step<State, Message>,
  ): void {
    this.observe({ host, action, before: this.#stateOf(host), packet, now: undefined, step });
  }

  /**
   * Restarts a host with the state that its protocol preserves. Throws a RangeError if there is no such host, or if the
   * protocol has no restart step.
   */
  restart(host: number): void {
    this.observe(this.restartOf(host));
  }

  /** Returns the restart step of a host without applying it. Throws a RangeError as `restart` does. */
  restartOf(host: number): SystemStep<State, Message> {
    const { restart } = this.#refinement.protocol;
    if (restart === undefined) throw new RangeError('hosts of this protocol cannot restart');
    const before = this.#stateOf(host);
    const step = { state: restart(before), sends: NO_PACKETS };
    return { host, action: RESTART, before, packet: undefined, step };
  }

  /**
   * Checks and applies a step of a host. Throws a RangeError if there is no such host, or if the step does not start
   * from the host's current state.
   */
  observe(systemStep: SystemStep<State, Message>): void {
    try {
      this.#observe(systemStep);
    } catch (error) {
      throw error instanceof SystemViolation ? this.#nearestToCause(error, systemStep) : error;
    }
  }

  #nearestToCause(
    error: SystemViolation,
    { host, action, before, step }: SystemStep<State, Message>,
  ) {
    const { stepInvariants, restartInvariants = {}, hostInvariants } = this.#refinement;
    this.#states[host] = step.state;
    const all = [
      ...allViolations(action === RESTART ? restartInvariants : stepInvariants, before, step.state),
      ...allViolations(hostInvariants, step.state, this.#globalState, host),
    ].map((violation) => new SystemViolation(this.#location(), violation));
    const first = (error.reason.failed === ALLOWED && all[0]) || error;
    const others = new Set([error, ...all].map(({ clause }) => clause));
    others.delete(first.clause);
    first.others = [...others];
    return first;
  }

  #observe(systemStep: SystemStep<State, Message>): void {
    const { host, action, before, packet, step } = systemStep;
    if (before !== this.#stateOf(host)) {
      throw new RangeError(`${action} does not begin in the state that host ${host} is in`);
    }
    this.#actor = this.#refinement.protocol.hosts[host] as EndPoint;
    this.#action = action;
    if (packet !== undefined) this.#checkReceived(packet);
    const newPackets = this.#recordSent(step.sends);
    const globalState = this.#globalState;
    const ghost = this.#refinement.act(globalState.ghost, systemStep);
    const isNoOp = step.state === before && ghost === globalState.ghost && newPackets.length === 0;
    globalState.ghost = ghost;
    const specChanged = this.#advanceSpec();
    this.#states[host] = step.state;
    const { seen } = this;
    const timesTaken = seen.actions[action] ?? 0;
    if (action === RESTART) {
      this.#assertB3(this.#restartInvariants(before, step.state));
    } else if (step.state !== before) {
      this.#assertB3(this.#stepInvariants(before, step.state));
      if (timesTaken % PERSISTENCE_EVERY === 0 || this.persisted[action] === false) {
        this.#assertB3(this.#persistence.check(action, before, step.state));
      }
    }
    if (specChanged) this.#checkHosts();
    else if (!isNoOp) this.#checkHost(host);
    if (specChanged || !isNoOp) this.#checkSystem(this.#systemInvariants);
    for (const packet of newPackets) this.#checkPacket(packet);
    if (this.#refinement.correspondsAgain) {
      for (const packet of step.sends) this.#checkCorrespondence(packet);
    }
    if (this.#pending) this.#updatePending(this.#pending, systemStep);
    if ((seen.steps + 1) % this.#sampleEvery === 0) this.#checkSampled();
    if (this.#proof && action !== IDLE) this.#checkProof(this.#proof, systemStep, newPackets);
    seen.steps++;
    seen.actions[action] = timesTaken + 1;
  }

  #updatePending(
    pending: PendingPackets<Message>,
    { packet, step }: SystemStep<State, Message>,
  ): void {
    if (packet !== undefined) pending.receive(packet);
    for (const sent of step.sends) {
      const index = pending.add(sent);
      if (index !== undefined) this.#checkPairs(pending, index);
    }
  }

  #checkPairs(pending: PendingPackets<Message>, index: number): void {
    if (this.#pairInvariants === undefined) return;
    for (const pair of pending.pairsOf(index)) {
      const violation = this.#pairInvariants(...pair, this.#globalState);
      if (violation === undefined) continue;
      this.#assertB3(violation, pair.map((each) => this.#packetAsCause(each).failed).join(' and '));
    }
  }

  /** A change of state can break the invariants of packets that were sent before. */
  #checkSampled(): void {
    this.#checkSystem(this.#sampledInvariants);
    const pending = this.#pending;
    if (pending === undefined) return;
    for (const [index, packet] of pending.all.entries()) {
      this.#checkPacketInvariants(packet);
      this.#checkPairs(pending, index);
    }
  }

  #checkProof(
    proof: ProofCheck<State, Message>,
    systemStep: SystemStep<State, Message>,
    newPackets: readonly Packet<Message>[],
  ): void {
    const count = (this.seen.proofSteps ?? 0) + 1;
    this.seen.proofSteps = count;
    this.#assertB3(proof.checkStep(this.#actor, systemStep, newPackets));
    const isLast = count === this.#refinement.proof?.steps;
    if (isLast || count % this.#sampleEvery === 0) this.#assertB3(proof.checkState(this.#states));
    if (isLast) this.#proof = undefined;
  }

  /** Records and checks a packet sent by a client. With `mayImpersonate`, one under a host's name is only recorded. */
  observeExternalPacket(packet: Packet<Message>, mayImpersonate = false): void {
    if (mayImpersonate && this.#indexOf.has(packet.src)) {
      this.#sent.add(this.#keys.of(packet));
      return;
    }
    this.#actor = packet.src;
    this.#action = 'sends';
    this.#assertB4(
      clause('only hosts send under the names of hosts', !this.#indexOf.has(packet.src)),
    );
    const isNew = this.#sent.add(this.#keys.of(packet));
    if (!isNew && !this.#refinement.hearsAgain) return;
    this.#globalState.ghost = this.#refinement.hear(this.#globalState.ghost, packet);
    if (this.#advanceSpec()) {
      this.#checkHosts();
      this.#checkSystem(this.#systemInvariants);
    }
    if (isNew) this.#checkPacket(packet);
  }

  wasSent(packet: Packet<Message>): boolean {
    return this.#sent.has(this.#keys.of(packet));
  }

  /** Frees memory. Future steps are checked as before. */
  forget(): void {
    const { ghost } = this.#globalState;
    this.#refinement.forget?.(ghost, this.#states);
    this.#spec = this.#refinement.spec(ghost);
  }

  /** Evaluates all invariants of hosts and of the system, the sampled ones too. */
  checkAll(): void {
    this.#actor = 'the system';
    this.#action = 'is checked';
    this.#checkHosts();
    this.#checkSystem(this.#systemInvariants);
    this.#checkSampled();
    this.#assertB3(this.#proof?.checkState(this.#states));
  }

  #stateOf(host: number): State {
    if (this.#states.length > host && host >= 0) return this.#states[host] as State;
    throw new RangeError(`there is no host ${host}`);
  }

  /** Packets may arrive late, twice, out of order or never, but each must have been sent. */
  #checkReceived(packet: Packet<Message>): void {
    if (packet.dst === this.#actor && this.wasSent(packet)) return;
    this.#assertB4(
      packet.dst === this.#actor
        ? {
            failed: 'a packet is received only after it was sent',
            because: [this.#packetAsCause(packet)],
          }
        : {
            failed: 'a packet is received by its destination',
            because: [this.#packetAsCause(packet)],
          },
    );
  }

  /** Records the packets that the host sends. Returns those that are new. */
  #recordSent(packets: readonly Packet<Message>[]): readonly Packet<Message>[] {
    let newPackets: Packet<Message>[] | undefined;
    for (const packet of packets) {
      if (packet.src !== this.#actor) {
        const clauseName = 'a host sends under its own name';
        this.#assertB4({ failed: clauseName, because: [this.#packetAsCause(packet)] });
      }
      if (!this.#sent.add(this.#keys.of(packet))) continue;
      if (newPackets === undefined) newPackets = [packet];
      else newPackets.push(packet);
    }
    if (newPackets === undefined) return NO_PACKETS;
    return newPackets;
  }

  /**
   * B3: checks that the specification allows the step implied by the ghost state. Returns whether the specification's
   * state has changed.
   */
  #advanceSpec(): boolean {
    const spec = this.#refinement.spec(this.#globalState.ghost);
    if (spec === this.#spec) return false;
    const violation = this.#refinement.next(this.#spec, spec);
    if (violation !== undefined) {
      const error = new SystemViolation(this.#location(), {
        failed: ALLOWED,
        because: [violation],
      });
      error.details = formatChange(this.#spec, spec);
      throw error;
    }
    this.seen.specSteps++;
    this.#spec = spec;
    return true;
  }

  #checkHosts(): void {
    for (let host = 0; host < this.#states.length; host++) this.#checkHost(host);
  }

  #checkHost(host: number): void {
    const violation = this.#hostInvariants(this.#states[host] as State, this.#globalState, host);
    if (violation !== undefined) this.#assertB3(violation, this.#refinement.protocol.hosts[host]);
  }

  #checkSystem(invariants: InvariantCheck<[globalState: GlobalState<State, Ghost>]>): void {
    this.#assertB3(invariants(this.#globalState));
  }

  /** B4 and the invariants of packets, for a packet that is sent for the first time. */
  #checkPacket(packet: Packet<Message>): void {
    this.seen.packets++;
    this.#checkCorrespondence(packet);
    this.#checkPacketInvariants(packet);
  }

  #checkPacketInvariants(packet: Packet<Message>): void {
    const violation = this.#packetInvariants(packet, this.#globalState);
    if (violation !== undefined) this.#assertB3(violation, this.#packetAsCause(packet).failed);
  }

  #checkCorrespondence(packet: Packet<Message>): void {
    const violation = this.#refinement.correspondence(packet, this.#globalState.ghost);
    if (violation !== undefined) this.#assertB4(violation, this.#packetAsCause(packet).failed);
  }

  /** Throws the violation, if any, as a `SystemViolation`. */
  #assertB3(violation: Verdict, about?: string): void {
    if (violation !== undefined) throw new SystemViolation(this.#location(about), violation);
  }

  /** Throws the violation, if any, as a `PacketViolation`. */
  #assertB4(violation: Verdict, about?: string): void {
    if (violation !== undefined) throw new PacketViolation(this.#location(about), violation);
  }

  #location(about?: string): StepLocation {
    const location = { host: this.#actor, step: this.seen.steps, action: this.#action };
    return about === undefined ? location : { ...location, about };
  }

  #packetAsCause({ src, dst, msg }: Packet<Message>): Violation {
    return { failed: `${src}>${dst}:${this.#refinement.protocol.describe(msg)}` };
  }
}

/** Formats the first difference between two states of the specification. */
function formatChange(before: unknown, after: unknown): readonly string[] {
  const change = difference(before, after);
  if (change === undefined) return [];
  const { path } = change;
  const [oldValue, newValue] = showBoth(change.expected, change.actual);
  return [
    ...(path === '' ? [] : [`    at        ${path}`]),
    `    before    ${oldValue}`,
    `    after     ${newValue}`,
  ];
}
