/**
 * # The world of programs
 *
 * Virtual time, a machine for each program, and the faults of a scenario. An event begins a step: one program runs
 * until it can do no more without time passing.
 */
import { AsyncResource } from 'node:async_hooks';
import TinyQueue from 'tinyqueue';
import type { Fault, FaultKind } from '../scenario.ts';
import { runClient } from './client.ts';
import { Disk } from './disk.ts';
import { switchTo } from './globals.ts';
import { hashOf } from './hash.ts';
import type { MachineOrder, Output, Step, WorldOrder } from './messages.ts';
import { Program } from './program.ts';
import type { Tcp } from './tcp.ts';

export interface Machine {
  readonly order: MachineOrder;
  readonly index: number;
  readonly address: string;
  readonly disk: Disk;
  readonly listeners: Map<number, Tcp>;
  /** The ports on which it has ever listened. */
  readonly ports: Set<number>;
  program?: Program;
  starts: number;
  /** The latest port that the system chose. */
  port: number;
  /** Its program takes no step before this time. */
  busyUntil: number;
  /** Its clocks: how fast they run, by how much the wall clock is set, and what has passed in loops. */
  rate: number;
  offset: number;
  spun: number;
}

/** The number of a step once it is told, and otherwise that of its cause. */
type Origin = { number: number | undefined };

export interface Event {
  time: number;
  /** When it was due before it had to wait, and then the order in which events were made. */
  readonly due: number;
  readonly order: number;
  /** Absent for what the network or the adversary does. */
  readonly program?: Program | undefined;
  readonly action: string;
  readonly origin: Origin;
  received?: number | undefined;
  run: (() => void) | undefined;
}

/** Times are multiples of this part of a millisecond, so that sums are exact. */
const GRAIN = 64;

/** A supervisor starts a program again after this time. */
const RESTART_MS = 100;

/** More of what a program prints in one step is not told. */
const MOST_OUTPUT = 10_000;

export class World {
  readonly order: WorldOrder;
  readonly machines: readonly Machine[];
  time = 0;
  events = 0;
  steps = 0;
  packets = 0;
  /** Whether a program has made keys or signatures, which no seed decides. */
  hasSecrets = false;
  step: Step | undefined;
  /** Sockets that were written to in this step. */
  readonly unsent = new Set<Tcp>();
  readonly #queue = new TinyQueue<Event>(
    [],
    (a, b) => a.time - b.time || a.due - b.due || a.order - b.order,
  );
  readonly #report: (step: Step) => void;
  /** Faults that have begun, and those that wait for their program to send. */
  readonly #begun: Fault[] = [];
  readonly #armed = new Set<Fault>();
  #origin: Origin = { number: undefined };
  #made = 0;

  constructor(order: WorldOrder, report: (step: Step) => void) {
    this.order = order;
    this.#report = report;
    this.machines = order.machines.map((each, index) => ({
      ...{ order: each, index, address: `10.0.0.${index + 1}` },
      ...{ disk: new Disk(order.readable, each.saved), listeners: new Map(), ports: new Set() },
      ...{ starts: 0, port: 40_000, busyUntil: 0, rate: 1, offset: 0, spun: 0 },
    }));
    for (const fault of order.faults) {
      this.at(fault.at, () => (fault.afterSending ? this.#armed.add(fault) : this.#begin(fault)));
    }
    this.at(0, () => this.startReady());
  }

  /** Starts the programs that wait for no other one to listen. */
  startReady(): void {
    for (const machine of this.machines) {
      const { after, isLeftOut } = machine.order;
      const isReady = this.machines.every(
        ({ order, ports }) => order.group !== after || order.isLeftOut || ports.size > 0,
      );
      if (machine.starts === 0 && isReady && !isLeftOut) this.#start(machine);
    }
  }

  restart(machine: Machine, delay = RESTART_MS): void {
    this.at(delay, () => this.#start(machine));
  }

  #start(machine: Machine): void {
    const { name, file, client } = machine.order;
    const program = new Program(this, machine, hashOf(name, this.order.seed + machine.starts));
    machine.program = program;
    this.schedule(program, 0, machine.starts++ === 0 ? 'start' : 'restart', () => {
      const loaded = program.modules.main(file);
      (client ? loaded.then(() => runClient(program, client)) : loaded).catch((error) =>
        program.crash(error),
      );
    });
  }

  /** Something that no program does. */
  at(delay: number, run: () => void): void {
    this.schedule(undefined, delay, '', run);
  }

  schedule(program: Program | undefined, delay: number, action: string, run: () => void): Event {
    const time = this.time + Math.ceil(delay * GRAIN) / GRAIN;
    const event = {
      time,
      due: time,
      order: this.#made++,
      program,
      action,
      origin: this.#origin,
      run,
    };
    this.#queue.push(event);
    return event;
  }

  bind = (run: () => void): (() => void) => AsyncResource.bind(run);

  /** Takes the next event up to a time that begins a step. Gives its program, and what that has to run. */
  next(until: number): Required<Pick<Event, 'program' | 'run'>> | undefined {
    while ((this.#queue.peek()?.time ?? Number.POSITIVE_INFINITY) <= until) {
      const event = this.#queue.pop() as Event;
      const { time, program, action, origin, received, run } = event;
      if (run === undefined || program?.isOver) continue;
      this.time = time;
      this.#origin = { ...origin };
      if (program === undefined) {
        run();
      } else if (program.machine.busyUntil > time) {
        event.time = program.machine.busyUntil;
        this.#queue.push(event);
      } else {
        this.events++;
        program.readings = 0;
        switchTo(program);
        const { name } = program.machine.order;
        this.step = {
          program: name,
          time,
          action,
          cause: origin.number,
          received,
          sent: [],
          output: [],
        };
        return { program, run };
      }
    }
    this.time = until;
    return undefined;
  }

  tell(output: Output): void {
    const all = this.step?.output;
    if (output.type !== 'line' || (all?.length ?? 0) < MOST_OUTPUT) all?.push(output);
  }

  /** The program is at rest. */
  finish({ machine }: Program): void {
    const shown = this.#finish();
    const slow = shown && this.faultOf(['slow'], machine);
    if (slow !== undefined) machine.busyUntil = this.time + slow.by;
    for (const fault of shown?.sent.length ? this.#armed : []) {
      if (fault.program === machine.order.name && this.#armed.delete(fault)) this.#begin(fault);
    }
  }

  /** Gives the step if it shows anything. How many others there are depends on the version of Node. */
  #finish(): Step | undefined {
    for (const socket of this.unsent) socket.flush();
    const step = this.step as Step;
    this.step = undefined;
    const isShown = step.received !== undefined || step.output.length > 0 || step.sent.length > 0;
    if (!isShown && step.fault === undefined && !step.action.endsWith('start')) return undefined;
    this.#origin.number = this.steps++;
    this.#report(step);
    return step;
  }

  /** A fault of one of these kinds that a machine has now, or that its link to another has. */
  faultOf(kinds: readonly FaultKind[], machine: Machine, peer?: Machine): Fault | undefined {
    return this.#begun.find(
      (fault) =>
        this.time < fault.at + fault.for
        && kinds.includes(fault.kind)
        && fault.program === machine.order.name
        && (fault.peer === undefined || fault.peer === peer?.order.name),
    );
  }

  /** Most faults only have to be known: the network asks for them. */
  #begin(planned: Fault): void {
    const { time } = this;
    const fault = { ...planned, at: time, for: Math.min(planned.for, this.order.healsAt - time) };
    const { kind, program: name, peer, by } = fault;
    const machine = this.machines.find(({ order }) => order.name === name);
    const program = machine?.program?.isOver === false ? machine.program : undefined;
    if (machine === undefined || fault.for < 0 || (kind === 'crash' && !program)) return;
    this.#begun.push(fault);
    this.#origin = { number: undefined };
    this.step = {
      program: name,
      time,
      action: kind,
      cause: undefined,
      fault,
      sent: [],
      output: [],
    };
    if (kind === 'pause') machine.busyUntil = Math.max(machine.busyUntil, time + fault.for);
    if (kind === 'jump') machine.offset += by;
    if (kind === 'drift') machine.rate = 1 + by / 100;
    if (kind === 'crash') {
      program?.kill();
      this.restart(machine, fault.for);
    }
    if (kind === 'reset' || kind === 'halfOpen') {
      for (const handle of [...(program?.handles ?? [])])
        (handle as Partial<Tcp>).breakOff?.(peer, kind);
    }
    this.#finish();
  }

  end(): void {
    for (const { program } of this.machines) program?.kill();
  }
}
