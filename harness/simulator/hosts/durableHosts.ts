/**
 * # Hosts that crash and recover
 *
 * Each host runs on a {@link SimulatedMachine}. After a crash, the disk decides what counts as having happened: a
 * packet whose record survived was received, and a step whose record survived was taken. The pre-crash host catches up
 * on these under the monitor, but its packets are discarded. The recovered host must then match the result of the
 * protocol's restart step (B5).
 *
 * The next snapshot may replace a wrong record before any crash exposes it. So *trial recoveries* read a copy of the
 * disk while the host keeps running, and make the same comparison: when a snapshot starts and when it is complete,
 * after the actions in `recoversAfter`, at random steps, and at the end. A due trial waits for a *quiet* machine: its
 * host has taken the step of every record. Before each flush of the folder, a copy must at least be readable.
 */
import type { DurableHost, Storage } from '../../../impl/framework/durable.ts';
import type { ReceivedPacket } from '../../../impl/framework/io.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { RecoveryViolation } from '../../../refinement/framework/violation.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import { Random } from '../random.ts';
import { SIMULATOR_WAIVERS, type WaiverLog } from '../waivers.ts';
import type { Machines } from '../world.ts';
import type { FramedPacket, WorldEvent } from '../worldEvent.ts';
import type { DiskSettings } from './diskSettings.ts';
import type { RecoveryCheck, StepWrites } from './hostStorage.ts';
import {
  DISK_LOST,
  emptyMachineGoals,
  type MachineFault,
  type MachineGoals,
  PLAIN_FAULT,
  type RecoveryReport,
  type RestartResult,
  SimulatedMachine,
} from './machine.ts';

/** Creates durable hosts and checks their steps. */
export interface DurableHostMonitor<Impl> {
  create(host: number, storage: Storage): Impl;
  /** Runs and checks one step of a host. Returns false if the packet is still queued. */
  observe(host: number, impl: Impl, received: ReceivedPacket | undefined, clock: number): boolean;
  /** Returns the packets that the host sent in its latest step. */
  takeSent(host: number): readonly FramedPacket[];
  /** Whether the host has sent anything in this step so far. */
  readonly hasSent: boolean;
  /** Checks that a step whose record could not be written has changed nothing. */
  observeUnwritten(host: number, impl: Impl): void;
  /**
   * Returns a check of a recovery against the host's state after the latest step. A violation names `action`, by default
   * the start of a snapshot.
   */
  observeSave(host: number, action?: string): RecoveryCheck;
  /** Checks a recovered host. */
  observeRestart(host: number, impl: Impl, recovery: RecoveryReport): void;
  readonly seen: { readonly steps: number };
  readonly lastAction?: string;
  readonly waived?: WaiverLog;
  readonly listener: { event(event: WorldEvent<never>): void } | undefined;
}

/** See `SimulatedService`. */
interface DiskOptions {
  readonly recoversAfter?: readonly string[];
  readonly disks?: DiskSettings | undefined;
}

/** The probability of a trial recovery after any step or disk operation. */
const TRIAL_RATE = 0.01;

const MAX_SHOWN_CRASHES = 3;

const REPLAYED_LOG = 'replaying its log, before the new snapshot replaces that';

const NEW_SNAPSHOT = 'a snapshot has replaced its log';

/**
 * The clusters whose disks were readable throughout their set-up. It is the same in every behaviour, and reading its
 * copies would take as long as a dozen steps.
 */
const CHECKED_SET_UPS = new Set<string>();

export class DurableHosts<Impl extends DurableHost> implements Machines {
  readonly goals: MachineGoals = emptyMachineGoals();
  readonly disks: DiskSettings;
  onRestart: (host: number) => void = () => {};
  readonly #names: readonly EndPoint[];
  readonly #monitor: DurableHostMonitor<Impl>;
  readonly #machines: readonly SimulatedMachine<Impl>[];
  readonly #restarted = new Set<number>();
  readonly gone = new Set<number>();
  /** Includes the disks that are already lost. */
  #maxLostDisks = 0;
  /** The machine of the host that is stepping. */
  #stepping: SimulatedMachine<Impl> | undefined;
  /** The last surviving batch, while a crashed host catches up with its disk. */
  #catchUpBatch: number | undefined;
  /** True once machine faults have ended. */
  #isHealed = false;
  /** Each host's latest clock reading. */
  readonly #clocks: number[];
  /** Describes each host's crashes so far. */
  readonly #crashes: readonly string[][];
  readonly #recoversAfter: readonly string[];
  /** The hosts whose trial recovery waits until their machine is quiet, each with what has made it due. */
  readonly #dueTrials = new Map<number, string>();
  /** Independent of the plan, so that a replay makes the same trials. */
  readonly #random = new Random(0);

  constructor(
    names: readonly EndPoint[],
    monitor: DurableHostMonitor<Impl>,
    { recoversAfter = [], disks = {} }: DiskOptions = {},
  ) {
    this.disks = disks;
    this.#recoversAfter = recoversAfter;
    this.#names = names;
    this.#monitor = monitor;
    this.#clocks = names.map(() => 0);
    this.#crashes = names.map(() => []);
    const setUp = JSON.stringify([names, disks]);
    const isNew = !CHECKED_SET_UPS.has(setUp);
    this.#machines = names.map((name, host) => {
      const create = (storage: Storage) => monitor.create(host, storage);
      const onWrite = () => this.#checkUnsent(host);
      return new SimulatedMachine(name, create, onWrite, this.goals, disks, isNew);
    });
    for (const [host, machine] of this.#machines.entries()) {
      for (const other of this.#machines.slice(host + 1)) machine.exchangeHellos(other);
      machine.endSetUp();
    }
    if (this.#machines.every(({ unreadable }) => unreadable === undefined))
      CHECKED_SET_UPS.add(setUp);
  }

  hostAt(host: number): Impl {
    return this.#at(host).host;
  }

  /** Returns true if a packet is ready for the host to receive. */
  isReady(host: number): boolean {
    return this.#at(host).isReady;
  }

  /**
   * Handles an arriving packet or a wake-up. Returns the packets that the host sends, or `undefined` if it takes no
   * step, as when the packet must wait for the disk. Queued packets are written only at the end of a turn, when the
   * host has no more immediate work.
   */
  step(
    host: number,
    arrived: ReceivedPacket | undefined,
    clock: number,
  ): readonly FramedPacket[] | undefined {
    const machine = this.#at(host);
    this.#stepping = machine;
    this.#clocks[host] = clock;
    if (arrived !== undefined) machine.arrive(arrived);
    const received = machine.next();
    const takesStep = arrived === undefined || received !== undefined;
    const sent = takesStep ? this.#takeStep(host, machine, received) : undefined;
    if (sent !== undefined) this.#recoverCopyIfDue(host, this.#monitor.lastAction ?? 'a step');
    if (machine.host.nextDeadline() > clock) machine.endTurn();
    this.#recoverIfStopped(host, machine);
    return sent;
  }

  /** Returns the disk writes of a host's latest step. */
  writesOf(host: number): StepWrites {
    if (this.#catchUpBatch === undefined) return this.#at(host).stepWrites;
    return { batch: this.#catchUpBatch };
  }

  /** Called when the stepping host receives its packet. */
  markReceived(): void {
    this.#stepping?.markReceived();
  }

  /** Injects a fault into a host's machine. It may take effect later. */
  injectFault(host: number, fault: MachineFault = PLAIN_FAULT): void {
    this.#monitor.listener?.event({ type: 'restart', host, fault });
    const machine = this.#at(host);
    machine.injectFault(fault);
    this.#recoverIfStopped(host, machine);
  }

  set losable(count: number) {
    this.#maxLostDisks = count;
    if (count > 0) this.goals[DISK_LOST] = false;
  }

  get losable(): number {
    return this.#maxLostDisks - this.gone.size;
  }

  isBusy(host: number): boolean {
    return !this.gone.has(host) && this.#machines[host]?.isBusy === true;
  }

  hasPackets(host: number): boolean {
    return !this.gone.has(host) && this.#machines[host]?.hasPackets === true;
  }

  hasWritten(host: number): boolean {
    return this.#machines[host]?.hasWritten === true;
  }

  work(host: number): void {
    if (!this.isBusy(host)) return;
    this.#monitor.listener?.event({ type: 'disk', host });
    const machine = this.#at(host);
    machine.work();
    // After healing, a record that is written in parts must not delay a reply longer than any other.
    while (this.#isHealed && machine.hasPackets && !machine.isReady && machine.isBusy) {
      machine.work();
    }
    const saved = machine.takeCompletedSnapshot();
    if (saved !== undefined) {
      const restore = () => saved.check?.((fresh) => fresh.restore(saved.chunks));
      this.#tryRecovery(host, restore, 'the snapshot that it has just saved');
      this.#dueTrials.set(host, NEW_SNAPSHOT);
    }
    if (machine.pendingSnapshot !== undefined && !machine.isBusy && machine.stopped === undefined)
      throw this.#violation(host, 'saves', { failed: 'a snapshot that has begun is completed' });
    this.#recoverCopyIfDue(host, 'a disk operation');
    this.#recoverIfStopped(host, machine);
  }

  hasRestarted(host: number): boolean {
    return this.#restarted.delete(host);
  }

  heal(): void {
    this.#isHealed = true;
    for (const machine of this.#machines) machine.heal();
  }

  /** Makes a trial recovery of each host whose machine is quiet. */
  recoverCopies(): void {
    for (const [host, machine] of this.#machines.entries())
      if (machine.isQuiet && machine.hasWritten) this.#recoverCopy(host, 'its last step');
  }

  #recoverCopyIfDue(host: number, event: string): void {
    const machine = this.#at(host);
    const isChosen = this.#recoversAfter.includes(event) || this.#random.happens(TRIAL_RATE);
    const cause = this.#dueTrials.get(host) ?? (isChosen ? event : undefined);
    if (cause === undefined) return;
    this.#dueTrials.set(host, cause);
    if (!machine.isQuiet) return;
    this.#dueTrials.delete(host);
    if (cause === NEW_SNAPSHOT || this.#isSmall(machine)) this.#recoverCopy(host, cause);
  }

  #recoverCopy(host: number, cause: string): void {
    this.#monitor.waived?.count(SIMULATOR_WAIVERS.largeDisk, false);
    const check = this.#monitor.observeSave(host, RESTART);
    const recover = () => check((fresh) => this.#at(host).readInto(fresh));
    this.#tryRecovery(host, recover, `a copy of its disk, as if the power went after ${cause}`);
  }

  #isSmall({ isSmall }: SimulatedMachine<Impl>): boolean {
    if (!isSmall) this.#monitor.waived?.count(SIMULATOR_WAIVERS.largeDisk, true);
    return isSmall;
  }

  #at(host: number): SimulatedMachine<Impl> {
    return this.#machines[host] as SimulatedMachine<Impl>;
  }

  #takeStep(
    host: number,
    machine: SimulatedMachine<Impl>,
    received: ReceivedPacket | undefined,
  ): readonly FramedPacket[] | undefined {
    try {
      const isReceived = this.#monitor.observe(host, machine.host, received, this.#clock(host));
      if (!isReceived && received !== undefined) machine.putBack(received);
      this.#observeSave(host, machine);
      return machine.stopped === undefined ? this.#monitor.takeSent(host) : undefined;
    } catch (error) {
      if (machine.stopped === undefined || error instanceof RecoveryViolation) throw error;
      // A machine fault has interrupted the step.
      this.#monitor.observeUnwritten(host, machine.host);
      this.#recover(host, machine, { received });
      return undefined;
    }
  }

  /**
   * Restarts read only a few of all records, because snapshots soon replace them. So when a snapshot starts, recover a
   * fresh host from the records and check it, unless that would be slow.
   */
  #observeSave(host: number, machine: SimulatedMachine<Impl>): void {
    const { pendingSnapshot: snapshot } = machine;
    if (snapshot === undefined || snapshot.check !== undefined) return;
    const check = this.#monitor.observeSave(host);
    snapshot.check = check;
    if (machine.stopped === undefined && this.#isSmall(machine))
      this.#tryRecovery(host, () => check((fresh) => machine.readInto(fresh)), REPLAYED_LOG);
  }

  #clock(host: number): number {
    return this.#clocks[host] as number;
  }

  #recoverIfStopped(host: number, machine: SimulatedMachine<Impl>): void {
    this.#requireReadable(host, machine);
    if (machine.stopped === undefined || this.gone.has(host)) return;
    if (machine.stopped === 'lost' && !this.#rejoinsWithEmptyDisk(host, machine))
      this.gone.add(host);
    else this.#recover(host, machine);
  }

  #requireReadable(host: number, { unreadable }: SimulatedMachine<Impl>): void {
    if (unreadable === undefined) return;
    const source =
      'a copy of its disk, as if the power went before its folder was flushed, now or in a start after a kill';
    throw this.#unrecoverable(host, unreadable, [`    from      ${source}`]);
  }

  #rejoinsWithEmptyDisk(host: number, machine: SimulatedMachine<Impl>): boolean {
    const others = this.#machines.filter(
      (other, index) => other !== machine && !this.gone.has(index),
    );
    return this.#tryRecovery(host, () => machine.rejoinsWithEmptyDisk(others));
  }

  /** Restarts a host. `step` is the step that the crash interrupted, if any. */
  #recover(
    host: number,
    machine: SimulatedMachine<Impl>,
    step?: { readonly received: ReceivedPacket | undefined },
  ): void {
    const oldHost = machine.host;
    const stoppedBy = machine.stopped ?? 'kill';
    this.#crashes[host]?.push(
      `${CRASH_DESCRIPTIONS[stoppedBy]} at step ${this.#monitor.seen.steps}`,
    );
    const result = this.#tryRecovery(host, () => machine.restart());
    this.#requireReadable(host, machine);
    const { kept, savedUpTo } = result;
    this.#catchUpBatch = kept;
    const catchUp = (received: ReceivedPacket | undefined): void => {
      // A busy host takes other steps before it receives the packet.
      while (!this.#monitor.observe(host, oldHost, received, this.#clock(host)));
    };
    if (step !== undefined && result.hasStep) catchUp(step.received);
    for (const packet of result.packets) catchUp(packet);
    // Also finish the work that a surviving packet triggers.
    if (oldHost.isBusy) this.#monitor.observe(host, oldHost, undefined, this.#clock(host));
    this.#catchUpBatch = undefined;
    this.#restarted.add(host);
    try {
      const meanwhile = result.wasSaving ? ' while it saved a snapshot' : '';
      const note = `${CRASH_DESCRIPTIONS[stoppedBy]}${meanwhile}; ${formatDisk(result)}`;
      this.#monitor.observeRestart(host, machine.host, { stoppedBy, kept, savedUpTo, note });
    } catch (error) {
      if (error instanceof RecoveryViolation)
        error.details = [`    disk      ${formatDisk(result)}`];
      throw error;
    }
  }

  /** Runs recovery code, and reports any exception as a violation. `source` names what a trial recovery reads. */
  #tryRecovery<T>(host: number, start: () => T, source?: string): T {
    const details = source === undefined ? [] : [`    from      ${source}`];
    try {
      return start();
    } catch (error) {
      if (error instanceof RecoveryViolation) throw error.withDetails(details);
      throw this.#unrecoverable(host, error, details);
    }
  }

  #unrecoverable(host: number, error: unknown, details: string[]): RecoveryViolation {
    const because = [{ failed: String(error) }];
    const failed = 'a host can recover from what its disk has kept';
    const crashes = this.#crashes[host]?.slice(-MAX_SHOWN_CRASHES) ?? [];
    if (crashes.length > 0) details.push(`    crashes   it ${crashes.join(', and then ')}`);
    return this.#violation(host, RESTART, { failed, because }).withDetails(details);
  }

  /** Other hosts may learn of a step only once it is durable. */
  #checkUnsent(host: number): void {
    if (!this.#monitor.hasSent) return;
    throw this.#violation(host, 'writes', {
      failed: 'a step sends nothing before its record is on disk',
    });
  }

  #violation(host: number, action: string, violation: Violation): RecoveryViolation {
    const location = {
      host: this.#names[host] as EndPoint,
      step: this.#monitor.seen.steps,
      action,
    };
    return new RecoveryViolation(location, violation);
  }
}

const formatDisk = ({ written, kept, savedUpTo }: RestartResult): string =>
  `kept ${kept} of ${written} batches of records`
  + (savedUpTo === 0 ? '' : `, the first ${savedUpTo} as a snapshot`);

const CRASH_DESCRIPTIONS: Readonly<Record<MachineFault['kind'], string>> = {
  kill: 'was killed',
  power: 'lost power',
  flush: 'stopped because a flush failed',
  full: 'stopped because the disk was full',
  lost: 'lost its disk',
};
