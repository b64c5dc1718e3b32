/**
 * # Injects the faults of a scenario
 *
 * Many faults are passive: the network and the disk look them up with `findActive`.
 * A fault starts at its time `at`, or at a trigger (see `../scenario.ts`) that the world reports through `mark` and the
 * `before…` and `after…` methods. All lead to `#inject`, which records the fault as a step and calls `#apply`.
 */

import { Random } from '../../simulator/random.ts';
import type { FailingCall, Fault, FaultKind } from '../scenario.ts';
import type { ProgramStep } from '../worldMessages.ts';
import { Aims } from './aims.ts';
import { hashOf } from './core/hash.ts';
import type { ProgramWorld, SimProgram, WorldFaults, WorldMachine } from './core/simProgram.ts';
import type { Tcp } from './io/tcp.ts';
import { eventsOf, type MachineEvent, machineEvent, Trigger } from './triggers.ts';

/** The magnitude of a power cut that no unflushed change survives. */
const LOSES_ALL = 1;

export class ScenarioFaults implements WorldFaults {
  readonly history: Fault[] = [];
  readonly encountered = new Set<FaultKind>();
  /** How often each probe has been hit. */
  readonly hits = new Map<string, number>();
  readonly callResults: Record<string, number> = {};
  readonly #world: ProgramWorld;
  readonly #aims: Aims;
  #injected: Fault[] = [];
  /** Faults that trigger when their program sends or writes, each with the number of writes so far. */
  readonly #armed = new Map<Fault, number>();
  readonly #triggers = new Set<Trigger>();
  /** The events marked since the last complete step. If a fault cuts a step short, they are of several machines. */
  readonly #marks: MachineEvent[] = [];

  /** How many steps have observed something. */
  #observations = 0;

  constructor(world: ProgramWorld) {
    this.#world = world;
    this.#aims = new Aims(world.config.faults);
    for (const fault of world.config.faults) {
      // `#aims` triggers an `aim` at a probe, a named point in the code. `beforeChoice` triggers an `atChoice`.
      if (fault.aim || fault.atChoice !== undefined) continue;
      if (fault.after) {
        this.#triggers.add(new Trigger(fault, fault.after));
        continue;
      }
      const hasTrigger = fault.afterSending || fault.atWrite !== undefined;
      // With `fromStart`, no write counts until `beforeStart` resets the count.
      const writes = fault.fromStart ? Number.NEGATIVE_INFINITY : 0;
      world.runAfter(fault.at, () => {
        const { afterObservations = Number.POSITIVE_INFINITY } = fault;
        const wasTriggeredEarly = this.#observations >= afterObservations;
        if (hasTrigger) this.#armed.set(fault, writes);
        else if (!wasTriggeredEarly) this.#inject(fault);
      });
    }
  }

  findActive(
    kinds: readonly FaultKind[],
    machine: WorldMachine,
    peer?: WorldMachine,
  ): Fault | undefined {
    const active = this.#injected.find(
      (fault) =>
        this.#world.time < fault.at + fault.for
        && kinds.includes(fault.kind)
        && fault.failingCall === undefined
        && fault.program === machine.config.name
        && (fault.peer === undefined || fault.peer === peer?.config.name),
    );
    if (active !== undefined) this.encountered.add(active.kind);
    return active;
  }

  findFailing(call: FailingCall, { config }: WorldMachine): Fault | undefined {
    return this.#injected.find(
      (fault) =>
        fault.failingCall === call
        && fault.program === config.name
        && this.#world.time < fault.at + fault.for,
    );
  }

  #armedOn({ config }: WorldMachine): readonly (readonly [Fault, number])[] {
    if (this.#armed.size === 0) return [];
    return [...this.#armed].filter(([{ program }]) => program === config.name);
  }

  beforeStart(machine: WorldMachine): void {
    for (const [fault] of this.#armedOn(machine)) if (fault.fromStart) this.#armed.set(fault, 0);
  }

  mark(program: SimProgram, probe: string): void {
    const world = this.#world;
    const { machine } = program;
    const count = (this.hits.get(probe) ?? 0) + 1;
    this.hits.set(probe, count);
    if (world.time > world.config.healsAt) return;
    if (this.#triggers.size > 0) this.#marks.push(machineEvent(machine.config.name, probe));
    if (!this.#aims.isArmed) return;
    const hit = { probe, machine: machine.config.name, count, time: world.time };
    const fault = this.#aims.onHit(hit, program === machine.program);
    if (fault === undefined) return;
    world.endStep(machine);
    this.#inject(fault);
  }

  afterStep(step: ProgramStep): void {
    for (const fault of this.#aims.afterStep(step)) this.#inject(fault);
    if (this.#world.time > this.#world.config.healsAt) this.#triggers.clear();
    if (this.#triggers.size === 0) return;
    const events = [...this.#marks.splice(0), ...eventsOf(step)];
    for (const trigger of this.#triggers) {
      if (!trigger.observe(step.time, events)) continue;
      this.#triggers.delete(trigger);
      // The victim was not known in advance, and has no link to itself.
      if (trigger.fault.program === trigger.fault.peer) continue;
      if (trigger.delay === 0) this.#inject(trigger.fault);
      else this.#world.runAfter(trigger.delay, () => this.#inject(trigger.fault));
    }
  }

  beforeChoice(choice: number): boolean {
    const faults = this.#world.config.faults.filter(({ atChoice }) => atChoice === choice);
    for (const fault of faults) this.#inject(fault, Number.POSITIVE_INFINITY);
    return faults.length > 0;
  }

  inject(fault: Omit<Fault, 'at'>): void {
    this.#inject({ ...fault, at: 0 }, Number.POSITIVE_INFINITY);
  }

  cutPower({ config }: WorldMachine, duration: number): void {
    this.inject({ kind: 'powerCut', program: config.name, for: duration, by: LOSES_ALL });
  }

  afterObserving(): void {
    const { config, time } = this.#world;
    const count = ++this.#observations;
    for (const fault of config.faults)
      if (fault.afterObservations === count && time < fault.at) this.#inject(fault);
  }

  afterSending(machine: WorldMachine): void {
    for (const [fault] of this.#armedOn(machine))
      if (fault.afterSending && this.#armed.delete(fault)) this.#inject(fault);
  }

  beforeWrite({ machine, result }: SimProgram): void {
    const world = this.#world;
    // Only a command that runs beside the machine's program has a `result`. Its writes trigger nothing.
    for (const [fault, writes] of result ? [] : this.#armedOn(machine)) {
      if (fault.atWrite === undefined) continue;
      this.#armed.set(fault, writes + 1);
      if (writes + 1 < fault.atWrite || world.time > world.config.healsAt) continue;
      this.#armed.delete(fault);
      world.endStep(machine);
      this.#inject(fault);
      return;
    }
  }

  /** Shortens the fault to end by `healsAt`. Drops it if that time has passed, or if it has no target. */
  #inject(planned: Fault, healsAt = this.#world.config.healsAt): void {
    const world = this.#world;
    const { time, machines } = world;
    const fault = { ...planned, at: time, for: Math.min(planned.for, healsAt - time) };
    const machine = machines.find((each) => each.config.name === fault.program);
    const needsProgram = fault.kind === 'crash' || fault.kind === 'stop';
    if (machine === undefined || fault.for < 0) return;
    if (needsProgram && machine.program?.isTerminated !== false) return;
    if (fault.kind === 'failover' && !this.#replicaFor(fault, machine)) return;
    this.#injected = [...this.#injected.filter((each) => time < each.at + each.for), fault];
    this.history.push(fault);
    world.runExternalStep(machine, fault.kind, () => this.#apply(fault, machine), fault);
  }

  /** Returns the replica that can take over. The primary must have started and not have failed yet. */
  #replicaFor({ peer }: Fault, primary: WorldMachine): WorldMachine | undefined {
    if (primary.command === undefined || primary.ports.size === 0) return undefined;
    return this.#world.machines.find(({ config, ports }) => config.name === peer && ports.size > 0);
  }

  #failOver(fault: Fault, primary: WorldMachine): void {
    const replica = this.#replicaFor(fault, primary);
    primary.command = undefined;
    primary.program?.kill(false);
    this.#world.runAfter(fault.for, () => replica?.database?.promote(primary));
  }

  #apply(fault: Fault, machine: WorldMachine): void {
    const { kind, peer, by, at, for: duration } = fault;
    const world = this.#world;
    const { program, running, disk, config } = machine;
    if (kind === 'pause') machine.busyUntil = Math.max(machine.busyUntil, at + duration);
    if (kind === 'disconnect') machine.database?.disconnect(peer);
    if (kind === 'failover') this.#failOver(fault, machine);
    if (kind === 'jump') machine.offset += by;
    if (kind === 'drift') machine.rate = 1 + by / 100;
    if (kind === 'reset' || kind === 'halfOpen') {
      for (const handle of [...running].flatMap(({ handles }) => [...handles]))
        (handle as Partial<Tcp>).breakOff?.(peer, kind);
    }
    if (kind !== 'crash' && kind !== 'stop' && kind !== 'powerCut') return;
    machine.downUntil = Math.max(machine.downUntil, at + duration);
    if (program?.isTerminated === false) program.onEnd.push(() => world.restart(machine, 0));
    if (kind === 'crash') program?.kill();
    if (kind === 'stop') world.stop(machine);
    if (kind !== 'powerCut') return;
    for (const each of running) each.kill(false);
    const random = new Random(hashOf(`${config.name} ${at}`, world.config.seed));
    const losses =
      machine.database?.disk.cutPower(random)
      ?? disk.cutPower(by === LOSES_ALL ? undefined : random);
    for (const text of losses) world.addOutput({ type: 'note', text });
    world.boot(machine);
  }
}
