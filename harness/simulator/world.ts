/**
 * # The world that the simulator drives
 *
 * A world holds the hosts of one behaviour and the packets between them. There are two kinds: one with implementation
 * hosts, which send bytes, and one with protocol hosts, which send messages. The simulator, schedules and shrinking use
 * only this common base class.
 *
 * A world makes no decisions itself. The caller decides which host steps, with which packet and clock reading. Where
 * the protocol is nondeterministic, the caller supplies the randomness, and the resulting choice is reported as part of
 * the event.
 */

import type { ObservedIo } from '../../refinement/framework/hostStep.ts';
import type { MonitorStats } from '../../refinement/framework/monitor.ts';
import type { SystemStep } from '../../refinement/framework/systemRefinement.ts';
import type { Boundary, StepLocation } from '../../refinement/framework/violation.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import type { SimulatedClient } from './clients/client.ts';
import type { HistoryCheckStats } from './clients/historyRecorder.ts';
import type { FairnessMonitor } from './fairness/fairnessMonitor.ts';
import type { ClockErrorLimits } from './faults/clocks.ts';
import type { FaultCounts } from './faults/faults.ts';
import { InFlightPackets } from './faults/inFlight.ts';
import type { OverloadedHost } from './faults/network.ts';
import type { SteadyDelays } from './faults/steadyDelays.ts';
import type { StateCoverage } from './goals/stateCoverage.ts';
import type { DiskSettings } from './hosts/diskSettings.ts';
import type { StepWrites } from './hosts/hostStorage.ts';
import type { MachineFault, RecoveryReport } from './hosts/machine.ts';
import type { BoundedLiveness } from './liveness.ts';
import type { AnyProtocol } from './mutation/protocolChanges.ts';
import type { Random } from './random.ts';
import type { GoalWatcher, SimulatedBase, WorkCounter } from './service.ts';
import type { Level } from './simulatedLevel.ts';
import { WaiverLog } from './waivers.ts';
import type { ActionChoice, FaultEvent, Raise, SimPacket, WorldEvent } from './worldEvent.ts';

/** A step as it is known before it is checked, without the host's states. */
export interface StepReport<Payload> extends Omit<SystemStep<unknown, Payload>, 'before' | 'step'> {
  /** The host's previous state, if it is not the one in the world. */
  readonly before?: unknown;
  readonly step: {
    readonly sends: readonly Packet<Payload>[];
    readonly chose?: readonly unknown[];
  };
  /** The I/O operations of an implementation host, in order. */
  readonly io?: readonly ObservedIo[];
  /** The step's disk writes, if the host has a disk. */
  readonly recorded?: StepWrites | undefined;
  /** For a restart of a host with a disk, the details of its crash and recovery. */
  readonly recovery?: RecoveryReport;
  /** Additional human-readable detail. */
  readonly note?: string;
}

/** Observes the events, steps and faults of a world. */
export interface WorldListener<Payload, P> {
  /** Called with every event before it happens. */
  event(event: WorldEvent<P>): void;
  /** Called with each step before it is checked. If it passes, `passed` is called with the protocol's choices. */
  told(step: StepReport<Payload>): void;
  passed(chose?: readonly unknown[]): void;
  /** Called with the packets that the latest step has sent, unless its host has crashed. */
  sent?(packets: readonly P[]): void;
  /** Called by the simulator for each fault. `passes` is called when virtual time advances. */
  fault?(fault: FaultEvent<P>): void;
  passes?(time: number): void;
}

/** The machines of durable hosts. */
export interface Machines {
  /** Returns true if a host's disk has pending operations. */
  isBusy(host: number): boolean;
  /** Returns true if a host's machine has queued packets that the host has not received. */
  hasPackets(host: number): boolean;
  /** Returns true if a host has written anything since it started. */
  hasWritten(host: number): boolean;
  /** Completes the disk's next pending operation. */
  work(host: number): void;
  /** Returns true if a host has restarted since the last call. */
  hasRestarted(host: number): boolean;
  /** The hosts that have lost their disks, and take no further step. */
  readonly gone: ReadonlySet<number>;
  readonly disks?: DiskSettings;
  /** The number of further disks that may be lost. */
  losable: number;
  /** Ends all machine faults. */
  heal(): void;
  /** Called when a host has restarted. */
  onRestart: (host: number) => void;
}

/** A message that a stranger makes up, and the kind of fault it counts as. */
export interface ForgedMessage<Payload> {
  readonly msg: Payload;
  readonly fault: keyof FaultCounts;
}

/** A simulated system with its state types erased. */
interface AnySimulated<Payload> extends SimulatedBase<unknown, unknown, unknown, unknown, Payload> {
  readonly refinement: { readonly protocol: AnyProtocol };
}

/** The interface that all monitors share. */
interface AnyMonitor {
  readonly states: readonly unknown[];
  readonly ghost: unknown;
  readonly spec: unknown;
  readonly checked: Readonly<Partial<Record<Boundary, number>>>;
  presumed?: { readonly step: number; readonly clause: string } | undefined;
  checkAll(): void;
}

/** After this many turns, a host counts as too busy to receive its queued packets. */
const MAX_TURNS = 20_000;

export abstract class SimWorld<Payload, P extends SimPacket<Payload> = SimPacket<Payload>> {
  abstract readonly level: Level;
  /** Checks every step, and throws on a violation. */
  abstract readonly monitor: AnyMonitor;
  abstract readonly seen: MonitorStats;
  /** The boundaries that are to be checked. */
  abstract readonly boundaries: readonly Boundary[];
  /** The names under which strangers send. */
  abstract readonly strangers: readonly EndPoint[];
  /**
   * Crashes and restarts a host; undefined if hosts cannot restart. A host with a machine crashes when the fault takes
   * effect, which may be later.
   */
  abstract readonly restart: ((host: number, fault?: MachineFault) => void) | undefined;
  readonly machines: Machines | undefined;
  /** Undefined if the network has no delivery guarantees. */
  readonly inFlight: InFlightPackets<P> | undefined;
  /** The hosts, in the order of the configuration, and after them the programs that use them. */
  names: readonly EndPoint[];
  /** The action of the latest step. */
  lastAction = '';
  /** Virtual time since the behaviour began, in milliseconds. */
  time = 0;
  /** The value of `time` when the simulator's own time was 0. */
  #timeOrigin = 0;
  /**
   * True if the packet that woke the host must be delivered again immediately: the host was busy (see `Host.isBusy`),
   * or more messages arrived with the packet.
   */
  needsRedelivery = false;
  /** Normally undefined, because listening slows the run. */
  listener: WorldListener<Payload, P> | undefined;
  /** Notified of every step that passes its checks. */
  coverage: Pick<StateCoverage, 'step'> | undefined;
  /** Undefined unless running hosts must meet the conditions of theorems of liveness. */
  fairness:
    | Pick<
        FairnessMonitor<unknown, unknown>,
        'beginCheck' | 'endCheck' | 'endPhase' | 'advance' | 'step' | 'withAudits'
      >
    | undefined;
  readonly waived = new WaiverLog();
  /** The leaps so far. */
  readonly raises: Raise[] = [];
  /** The input of the latest step, once there has been a leap. */
  latestInput:
    | { readonly host: number; readonly packet: P | undefined; readonly clock: number }
    | undefined;
  /** The number of packets sent, by destination and source. */
  readonly #sent = new Map<EndPoint, Map<EndPoint, number>>();
  readonly #system: AnySimulated<Payload>;
  /** The number of consecutive steps without useful work; 0 if the system does not count it. */
  idleSteps = 0;
  readonly #watcher: GoalWatcher<unknown, unknown, unknown>;
  readonly #workCounter: WorkCounter<unknown, unknown, unknown> | undefined;

  constructor(system: AnySimulated<Payload>) {
    this.#system = system;
    this.waived.countEach(system);
    this.#watcher = system.watch();
    this.#workCounter = system.countWork?.();
    this.names = system.refinement.protocol.hosts;
    this.inFlight = system.channels && new InFlightPackets(this.names, system.channels);
  }

  /** Returns true if this host may crash and restart. */
  mayRestart(host: number): boolean {
    if (this.restart === undefined) return false;
    return this.protocol.mayRestart?.(this.names[host] as EndPoint) !== false;
  }

  /** Returns true if the failure model, too, lets this host crash now. */
  mayCrashNow(host: number): boolean {
    const { states, ghost } = this.monitor;
    return (
      this.mayRestart(host) && this.protocol.failureModel?.allows(host, states, ghost) !== false
    );
  }

  /**
   * Runs one step of a host, woken by a packet or by its deadline. Returns the packets it sends, or `undefined` if it
   * takes no step. `random` resolves nondeterminism; without it, scheduling is round-robin.
   */
  abstract step(
    host: number,
    packet: P | undefined,
    clock: number,
    random: Random | undefined,
  ): readonly P[] | undefined;
  /** Replays a recorded step. Returns `undefined` if the step is not possible. */
  abstract again(
    host: number,
    packet: P | undefined,
    clock: number,
    move: ActionChoice | undefined,
  ): readonly P[] | undefined;
  /** Returns true if the host has paused reading from `src`. Absent if hosts never do so. */
  isHeld?(host: number, src: EndPoint): boolean;
  /** Returns the clock reading at which a host must be woken, given its current reading. */
  abstract deadline(host: number, clock: number): number;
  /**
   * Called when a step does not terminate. Reports the step to the listener if it has not been reported yet, and
   * returns its location. If absent, the last reported step is assumed.
   */
  stuck?(): StepLocation;

  /** Notifies the observers that a step has passed its checks. */
  protected passed(step: SystemStep<unknown, unknown>): void {
    this.coverage?.step(step);
    this.fairness?.step(step);
    this.#watcher.step(step, this.monitor.ghost);
    const isIdle = this.#workCounter?.step(step, this.monitor.ghost) === false;
    this.idleSteps = isIdle ? this.idleSteps + 1 : 0;
    this.listener?.passed(step.step.chose);
  }

  /** See {@link GoalWatcher.onLoss}. */
  onLoss({ msg }: P): void {
    this.#watcher.onLoss?.(this.messageOf(msg));
  }

  /** Evaluates all invariants, including the expensive ones. Throws on a violation. */
  checkAll(): void {
    this.monitor.checkAll();
  }

  /** Returns true if the system's invariants would hold after this change to all states. */
  invariantsHoldAfter(_change: <Data>(data: Data) => Data): boolean {
    return false;
  }

  /** Returns true if a client may send this now. Shrinking may have removed messages that it depends on. */
  maySend(src: EndPoint, payload: Payload): boolean {
    const msg = this.messageOf(payload);
    return this.#system.maySend?.(this.monitor.ghost, { src, msg }) ?? true;
  }

  /** Sends a message from a client or stranger, or one with a raised counter. */
  send(src: EndPoint, dst: EndPoint, msg: Payload, raise?: Raise): P {
    if (raise !== undefined) this.raises.push(raise);
    return this.#inject(this.packetOf(src, dst, msg), undefined, raise);
  }

  /** Replays a captured packet from a stranger. */
  repeat(src: EndPoint, dst: EndPoint, captured: P): P {
    return this.#inject(this.packetOf(src, dst, captured.msg), captured);
  }

  #inject(packet: P, repeats: P | undefined, raise?: Raise): P {
    this.listener?.event({ type: 'send', packet, repeats, ...(raise && { raise }) });
    this.observeSent(packet, raise !== undefined);
    this.listener?.passed();
    return packet;
  }

  protected abstract packetOf(src: EndPoint, dst: EndPoint, msg: Payload): P;
  /** Checks a packet that a client or stranger has sent. */
  protected abstract observeSent(packet: P, isRaised: boolean): void;
  /** Forges a message, possibly based on captured packets. */
  abstract forge(random: Random, captured: readonly P[]): ForgedMessage<Payload>;

  /** Returns the number of packets sent from `src` to `dst` so far. */
  sentSoFar(src: EndPoint, dst: EndPoint): number {
    return this.#sent.get(dst)?.get(src) ?? 0;
  }

  /** Counts a packet, and returns its index on the link. */
  protected countSent(src: EndPoint, dst: EndPoint): number {
    let sent = this.#sent.get(dst);
    if (sent === undefined) {
      sent = new Map();
      this.#sent.set(dst, sent);
    }
    const before = sent.get(src) ?? 0;
    sent.set(src, before + 1);
    return before;
  }

  get system(): string {
    return this.#system.name;
  }

  get protocol(): AnyProtocol {
    return this.#system.refinement.protocol;
  }

  get spec(): unknown {
    return this.monitor.spec;
  }

  /** Returns a host's protocol state, or `undefined` for a client. */
  stateOf(host: number): unknown {
    return this.monitor.states[host];
  }

  /** Converts a payload to a protocol message. */
  abstract messageOf(msg: Payload): unknown;

  /** The inverse of `messageOf`. Returns `undefined` if the message cannot be encoded. */
  payloadOf(_message: unknown): Payload | undefined {
    return undefined;
  }

  /** Formats a payload for display. */
  describe(msg: Payload): string {
    return this.protocol.describe(this.messageOf(msg));
  }

  showSpec(): string {
    return this.#system.showSpec(this.monitor.spec);
  }

  /** Converts a payload to JSON. `read` is the inverse, and throws an UnreadableError for invalid input. */
  abstract write(msg: Payload): unknown;
  abstract read(json: unknown): Payload;

  /** The roles of participants that are neither servers nor clients, by name. */
  get roles(): ReadonlyMap<EndPoint, string> {
    return this.#system.roles ?? new Map();
  }

  clients(random: Random): readonly SimulatedClient<Payload>[] {
    return this.#system.clients?.(random) ?? [];
  }

  /** Limits on clock error, if the specification refers to time. Schedules then record the global time too. */
  get clocks(): ClockErrorLimits | undefined {
    return this.#system.clocks;
  }

  get isClockUptime(): boolean {
    return this.#system.isClockUptime ?? false;
  }

  /** Returns the liveness property to check after healing, if any. */
  expect(): BoundedLiveness<Payload> | undefined {
    return this.describedLiveness();
  }

  /** The system's own liveness property, even in a world that checks another or none. */
  describedLiveness(): BoundedLiveness<Payload> | undefined {
    return this.#system.expect?.(this.monitor.states, this, this.monitor, this.#watcher);
  }

  get followUpRate(): number {
    return this.#system.followUpRate ?? 0;
  }

  get isAfterHandOver(): boolean {
    return this.#system.handOvers?.includes(this.lastAction) ?? false;
  }

  get overloadedHost(): OverloadedHost | undefined {
    return this.#system.overloadedHost;
  }

  get steadyDelays(): SteadyDelays | undefined {
    return this.#system.steadyDelays;
  }

  watchLivelock(): (() => string | undefined) | undefined {
    return this.#system.watchLivelock?.(this.monitor.states);
  }

  get quietPhases(): number {
    return this.#system.quietPhases ?? 0;
  }

  /** Describes what an implementation host still holds or waits for. */
  backlogOf(_host: number): readonly string[] {
    return [];
  }

  /** Called when the simulator's own time starts or continues at `now`. */
  resetTimeOrigin(now = 0): void {
    this.#timeOrigin = this.time - now;
  }

  /** Sets the time of a world that no simulator drives. */
  moveTo(time: number): void {
    this.time = time;
  }

  /** Advances to `now`, which is in the simulator's own time. */
  advanceTo(now: number): void {
    this.time = this.#timeOrigin + now;
    this.listener?.passes?.(now);
    this.fairness?.advance();
  }

  /** Starts the healed phase. The seed resolves the protocol's nondeterminism. */
  beginFair(_seed: number): void {
    this.resetTimeOrigin();
  }

  /** Ends the faults that the world itself simulates. */
  heal(): void {}

  /** Lets hosts receive the packets that their machines have queued, and yields the packets they send. */
  *receiveQueued(hosts: readonly number[], clocks: readonly number[]): Iterable<P> {
    const { machines } = this;
    for (const host of hosts) {
      for (let turn = 0; machines?.hasPackets(host) && turn < MAX_TURNS; turn++) {
        if (machines.isBusy(host)) machines.work(host);
        else yield* this.step(host, undefined, clocks[host] ?? 0, undefined) ?? [];
      }
    }
  }

  /** Checks single steps before the behaviour starts, and returns their number. */
  warmUp(_random: Random, _onStep: ((step: StepReport<Payload>) => void) | undefined): number {
    return 0;
  }

  /** Which coverage goals have been met so far. */
  sometimes(): Readonly<Record<string, boolean>> {
    return this.#watcher.sometimes();
  }

  /** Which premises of liveness properties have held so far, if the system has any. */
  get premises(): Record<string, number> | undefined {
    return this.#watcher.premises?.();
  }

  /** The useful work so far, if the system counts it. */
  get usefulWork(): Readonly<Record<string, number>> | undefined {
    return this.#workCounter?.counts;
  }

  /** The result of the client history check, or `undefined` if no history is recorded. */
  get historyStats(): HistoryCheckStats | undefined {
    return this.#watcher.historyStats?.();
  }

  /** Returns the number of requests checked at B6, if that boundary applies. */
  requests(): number | undefined {
    return undefined;
  }

  /** Returns how often each action was tried and found disabled; empty if that is not counted. */
  disabled(): Readonly<Record<string, number>> {
    return {};
  }

  /** Returns how often each guard clause disabled its action; empty if that is not counted. */
  clauses(): Readonly<Record<string, number>> {
    return {};
  }
}
