/**
 * # Hosts that lose power and start again
 *
 * Each runs on a {@link Machine}. When one has stopped, its disk decides what had happened: a packet
 * whose record was kept had been received, and a step whose record was kept had been taken. The host from
 * before the stop does so now, under watch, though nothing that it sends then arrives. After that, what
 * has recovered must be what the protocol's restart step makes of it (B5).
 */
import type { DurableHost, Storage } from '../../impl/framework/durable.ts';
import type { ReceivedPacket } from '../../impl/framework/io.ts';
import { RESTART } from '../../refinement/framework/systemRefinement.ts';
import { RecoveryViolation } from '../../refinement/framework/violation.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Violation } from '../../spec/framework/verdict.ts';
import type { Envelope } from './cluster.ts';
import type { RecoveryCheck } from './hostStorage.ts';
import {
  DISK_LOST,
  type Leftover,
  Machine,
  type MachineFault,
  type MachineGoals,
  noGoalsYet,
  PLAIN_FAULT,
} from './machine.ts';
import type { Machines, WorldEvent } from './world.ts';

/** Who watches the hosts. */
export interface HostWatch<Impl> {
  create(host: number, storage: Storage): Impl;
  /** Lets a host take a step and checks it; tells whether it received the packet. */
  observe(host: number, impl: Impl, received: ReceivedPacket | undefined, clock: number): boolean;
  /** What the host has sent in its latest step. */
  takeSent(host: number): readonly Envelope[];
  /** Whether the host has sent anything in this step so far. */
  readonly hasSent: boolean;
  /** Checks that a step that could not be written down has changed nothing. */
  observeUnwritten(host: number, impl: Impl): void;
  /**
   * A host saves its whole state as it is after its latest step. Gives the check of the records that the
   * state replaces, and of its pieces when they are on disk.
   */
  observeSave(host: number): RecoveryCheck;
  /** Checks what has recovered. */
  observeRestart(host: number, impl: Impl, recovery: Recovery): void;
  readonly seen: { readonly steps: number };
  readonly listener: { event(event: WorldEvent<never>): void } | undefined;
}

/** What a step of a host left on its disk. */
export interface Recorded {
  /** The batch that has the record of the step, or of the packet that it received. */
  readonly batch?: number | undefined;
  /** Whether the host began to save its whole state. */
  readonly saves?: boolean;
}

/** How a host came to start again. */
export interface Recovery extends Pick<Leftover, 'kept' | 'savedUpTo'> {
  readonly stoppedBy: MachineFault['kind'];
  /** The same in words. */
  readonly note: string;
}

export class DurableHosts<Impl extends DurableHost> implements Machines {
  readonly goals: MachineGoals = noGoalsYet();
  onRestart: (host: number) => void = () => {};
  readonly #names: readonly EndPoint[];
  readonly #watch: HostWatch<Impl>;
  readonly #machines: readonly Machine<Impl>[];
  readonly #restarted = new Set<number>();
  readonly gone = new Set<number>();
  /** How many hosts may lose their disks, those that have included. */
  #losable = 0;
  /** That of the host that steps now. */
  #stepping: Machine<Impl> | undefined;
  /** While a stopped host ends what its disk kept: the last batch. */
  #ending: number | undefined;
  /** Whether the machines work. */
  #isHealed = false;
  /** What each host's clock read last. */
  readonly #clocks: number[];

  constructor(names: readonly EndPoint[], watch: HostWatch<Impl>) {
    this.#names = names;
    this.#watch = watch;
    this.#clocks = names.map(() => 0);
    this.#machines = names.map((name, host) => {
      const create = (storage: Storage) => watch.create(host, storage);
      return new Machine(name, create, () => this.#checkUnsent(host), this.goals);
    });
    for (const [host, machine] of this.#machines.entries()) {
      for (const other of this.#machines.slice(host + 1)) machine.meet(other);
    }
  }

  hostAt(host: number): Impl {
    return this.#at(host).host;
  }

  /** Whether a packet waits that a host may receive. */
  isReady(host: number): boolean {
    return this.#at(host).isReady;
  }

  /**
   * A packet arrives, or a host is woken. Gives what the host sends in its step; nothing where it takes
   * none, for a packet may have to wait for the disk. A turn ends when the host has nothing more to do
   * now: only then is written what has come meanwhile.
   */
  step(
    host: number,
    arrived: ReceivedPacket | undefined,
    clock: number,
  ): readonly Envelope[] | undefined {
    const machine = this.#at(host);
    this.#stepping = machine;
    this.#clocks[host] = clock;
    if (arrived !== undefined) machine.arrive(arrived);
    const received = machine.next();
    const steps = arrived === undefined || received !== undefined;
    const sent = steps ? this.#take(host, machine, received) : undefined;
    if (machine.host.nextDeadline() > clock) machine.endTurn();
    this.#recoverIfStopped(host, machine);
    return sent;
  }

  /** What the latest step of a host left on its disk. */
  recordedBy(host: number): Recorded {
    if (this.#ending === undefined) return this.#at(host).recorded;
    return { batch: this.#ending };
  }

  /** The host that steps now has received its packet. */
  hasReceived(): void {
    this.#stepping?.hasReceived();
  }

  /** Something goes wrong with the machine of a host, now or soon. */
  befall(host: number, fault: MachineFault = PLAIN_FAULT): void {
    this.#watch.listener?.event({ type: 'restart', host, fault });
    const machine = this.#at(host);
    machine.befall(fault);
    this.#recoverIfStopped(host, machine);
  }

  set losable(count: number) {
    this.#losable = count;
    if (count > 0) this.goals[DISK_LOST] = false;
  }

  get losable(): number {
    return this.#losable - this.gone.size;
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
    this.#watch.listener?.event({ type: 'disk', host });
    const machine = this.#at(host);
    machine.work();
    // Once machines work, a record that is written in parts delays an answer no longer than any other.
    while (this.#isHealed && machine.hasPackets && !machine.isReady && machine.isBusy) {
      machine.work();
    }
    const saved = machine.takeSaved();
    if (saved !== undefined)
      this.#start(host, () => saved.check?.((fresh) => fresh.restore(saved.pieces)));
    this.#recoverIfStopped(host, machine);
  }

  hasRestarted(host: number): boolean {
    return this.#restarted.delete(host);
  }

  heal(): void {
    this.#isHealed = true;
    for (const machine of this.#machines) machine.heal();
  }

  #at(host: number): Machine<Impl> {
    return this.#machines[host] as Machine<Impl>;
  }

  #take(
    host: number,
    machine: Machine<Impl>,
    received: ReceivedPacket | undefined,
  ): readonly Envelope[] | undefined {
    try {
      const isReceived = this.#watch.observe(host, machine.host, received, this.#clock(host));
      if (!isReceived && received !== undefined) machine.putBack(received);
      this.#observeSave(host, machine);
      return machine.stopped === undefined ? this.#watch.takeSent(host) : undefined;
    } catch (error) {
      if (machine.stopped === undefined || error instanceof RecoveryViolation) throw error;
      this.#watch.observeUnwritten(host, machine.host);
      this.#recover(host, machine, { received });
      return undefined;
    }
  }

  /**
   * A restart reads few of all records, because whole states soon replace them. So a new host recovers from them
   * before that, unless it would take long.
   */
  #observeSave(host: number, machine: Machine<Impl>): void {
    const { saving } = machine;
    if (saving === undefined || saving.check !== undefined) return;
    const check = this.#watch.observeSave(host);
    saving.check = check;
    if (machine.stopped === undefined && machine.isSmall)
      this.#start(host, () => check((fresh) => machine.readInto(fresh)));
  }

  #clock(host: number): number {
    return this.#clocks[host] as number;
  }

  #recoverIfStopped(host: number, machine: Machine<Impl>): void {
    if (machine.stopped === undefined || this.gone.has(host)) return;
    if (machine.stopped === 'lost' && !this.#beginsAnew(host, machine)) this.gone.add(host);
    else this.#recover(host, machine);
  }

  #beginsAnew(host: number, machine: Machine<Impl>): boolean {
    const others = this.#machines.filter(
      (other, place) => other !== machine && !this.gone.has(place),
    );
    return this.#start(host, () => machine.beginsAnew(others));
  }

  /** Starts a host again. `step` is the step in which it was stopped. */
  #recover(
    host: number,
    machine: Machine<Impl>,
    step?: { readonly received: ReceivedPacket | undefined },
  ): void {
    const before = machine.host;
    const stoppedBy = machine.stopped ?? 'kill';
    const leftover = this.#start(host, () => machine.restart());
    const { kept, savedUpTo } = leftover;
    this.#ending = kept;
    const end = (received: ReceivedPacket | undefined): void => {
      while (!this.#watch.observe(host, before, received, this.#clock(host)));
    };
    if (step !== undefined && leftover.hasStep) end(step.received);
    for (const packet of leftover.packets) end(packet);
    // What follows from a kept packet is done, too.
    if (before.isBusy) this.#watch.observe(host, before, undefined, this.#clock(host));
    this.#ending = undefined;
    this.#restarted.add(host);
    try {
      const meanwhile = leftover.wasSaving ? ' while it saved its whole state' : '';
      const note = `${TOLD[stoppedBy]}${meanwhile}; ${tellDisk(leftover)}`;
      this.#watch.observeRestart(host, machine.host, { stoppedBy, kept, savedUpTo, note });
    } catch (error) {
      if (error instanceof RecoveryViolation) error.story = [`    disk      ${tellDisk(leftover)}`];
      throw error;
    }
  }

  /** Starts a host; a store that cannot be opened is refused. */
  #start<T>(host: number, start: () => T): T {
    try {
      return start();
    } catch (error) {
      if (error instanceof RecoveryViolation) throw error;
      const because = [{ failed: String(error) }];
      throw this.#refusal(host, RESTART, {
        failed: 'a host can recover from what its disk has kept',
        because,
      });
    }
  }

  /** Others may learn of a step only when the host can no longer forget it. */
  #checkUnsent(host: number): void {
    if (!this.#watch.hasSent) return;
    throw this.#refusal(host, 'writes', {
      failed: 'a step sends nothing before its record is on disk',
    });
  }

  #refusal(host: number, action: string, refusal: Violation): RecoveryViolation {
    const place = { host: this.#names[host] as EndPoint, step: this.#watch.seen.steps, action };
    return new RecoveryViolation(place, refusal);
  }
}

const tellDisk = ({ written, kept, savedUpTo }: Leftover): string =>
  `kept ${kept} of ${written} batches of records`
  + (savedUpTo === 0 ? '' : `, the first ${savedUpTo} as a whole state`);

/** Why a host has stopped, for a reader. */
const TOLD: Readonly<Record<MachineFault['kind'], string>> = {
  kill: 'was killed',
  power: 'lost power',
  flush: 'stopped as a flush failed',
  full: 'stopped as the disk was full',
  lost: 'lost its whole disk',
};
