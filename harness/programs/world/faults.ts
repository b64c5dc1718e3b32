/** # The faults of a scenario, as they happen. Most only have to be known: the network and the disk ask for them. */
import { Random } from '../../simulation/random.ts';
import type { Fault, FaultKind } from '../scenario.ts';
import { hashOf } from './hash.ts';
import type { Program } from './program.ts';
import type { Tcp } from './tcp.ts';
import type { Machine, World } from './world.ts';

export class Faults {
  /** The kinds that `of` has found. */
  readonly encountered = new Set<FaultKind>();
  readonly #world: World;
  #begun: Fault[] = [];
  /** Those that wait for their program to send or to write, with how often it has written. */
  readonly #armed = new Map<Fault, number>();

  /** How many steps have observed something. */
  #observations = 0;

  constructor(world: World) {
    this.#world = world;
    for (const fault of world.order.faults) {
      const waits = fault.afterSending || fault.atWrite !== undefined;
      const writes = fault.fromStart ? Number.NEGATIVE_INFINITY : 0;
      world.at(fault.at, () => {
        if (waits) this.#armed.set(fault, writes);
        else if (this.#observations < (fault.afterObservations ?? Number.POSITIVE_INFINITY))
          this.#begin(fault);
      });
    }
  }

  /** A fault of one of these kinds that a machine has now, or that its link to another has. */
  of(kinds: readonly FaultKind[], machine: Machine, peer?: Machine): Fault | undefined {
    const found = this.#begun.find(
      (fault) =>
        this.#world.time < fault.at + fault.for
        && kinds.includes(fault.kind)
        && fault.program === machine.order.name
        && (fault.peer === undefined || fault.peer === peer?.order.name),
    );
    if (found !== undefined) this.encountered.add(found.kind);
    return found;
  }

  #armedAt({ order }: Machine): readonly (readonly [Fault, number])[] {
    return [...this.#armed].filter(([{ program }]) => program === order.name);
  }

  beforeStart(machine: Machine): void {
    for (const [fault] of this.#armedAt(machine)) if (fault.fromStart) this.#armed.set(fault, 0);
  }

  afterObserving(): void {
    const [{ order, time }, count] = [this.#world, ++this.#observations];
    for (const fault of order.faults)
      if (fault.afterObservations === count && time < fault.at) this.#begin(fault);
  }

  afterSending(machine: Machine): void {
    for (const [fault] of this.#armedAt(machine))
      if (fault.afterSending && this.#armed.delete(fault)) this.#begin(fault);
  }

  /** A fault that waits for this change of the disk ends the program's step here. */
  beforeWrite({ machine, result }: Program): void {
    const world = this.#world;
    for (const [fault, writes] of result ? [] : this.#armedAt(machine)) {
      if (fault.atWrite === undefined) continue;
      this.#armed.set(fault, writes + 1);
      if (writes + 1 < fault.atWrite || world.time > world.order.healsAt) continue;
      this.#armed.delete(fault);
      world.endStep(machine);
      this.#begin(fault);
      return;
    }
  }

  #begin(planned: Fault): void {
    const world = this.#world;
    const { time, order, machines } = world;
    const fault = { ...planned, at: time, for: Math.min(planned.for, order.healsAt - time) };
    const machine = machines.find((each) => each.order.name === fault.program);
    const needsProgram = fault.kind === 'crash' || fault.kind === 'stop';
    if (machine === undefined || fault.for < 0) return;
    if (needsProgram && machine.program?.isOver !== false) return;
    if (fault.kind === 'failover' && !this.#replicaFor(fault, machine)) return;
    this.#begun = [...this.#begun.filter((each) => time < each.at + each.for), fault];
    world.stepOn(machine, fault.kind, () => this.#apply(fault, machine), fault);
  }

  /** The replica that can take the place of a primary, which must have started and not have failed yet. */
  #replicaFor({ peer }: Fault, primary: Machine): Machine | undefined {
    if (primary.command === undefined || primary.ports.size === 0) return undefined;
    return this.#world.machines.find(({ order, ports }) => order.name === peer && ports.size > 0);
  }

  #failOver(fault: Fault, primary: Machine): void {
    const replica = this.#replicaFor(fault, primary);
    primary.command = undefined;
    primary.program?.kill(false);
    this.#world.at(fault.for, () => replica?.database?.promote(primary));
  }

  #apply(fault: Fault, machine: Machine): void {
    const { kind, peer, by, at, for: lasts } = fault;
    const [world, { program, running, disk, order }] = [this.#world, machine];
    if (kind === 'pause') machine.busyUntil = Math.max(machine.busyUntil, at + lasts);
    if (kind === 'disconnect') machine.database?.disconnect(peer);
    if (kind === 'failover') this.#failOver(fault, machine);
    if (kind === 'jump') machine.offset += by;
    if (kind === 'drift') machine.rate = 1 + by / 100;
    if (kind === 'reset' || kind === 'halfOpen') {
      for (const handle of [...running].flatMap(({ handles }) => [...handles]))
        (handle as Partial<Tcp>).breakOff?.(peer, kind);
    }
    if (kind !== 'crash' && kind !== 'stop' && kind !== 'powerCut') return;
    machine.downUntil = Math.max(machine.downUntil, at + lasts);
    if (program?.isOver === false) program.onEnd.push(() => world.restart(machine, 0));
    if (kind === 'crash') program?.kill();
    if (kind === 'stop') world.stop(machine);
    if (kind !== 'powerCut') return;
    for (const each of running) each.kill(false);
    const random = new Random(hashOf(`${order.name} ${at}`, world.order.seed));
    for (const text of (machine.database?.disk ?? disk).cutPower(random))
      world.tell({ type: 'note', text });
    world.boot(machine);
  }
}
