/**
 * # A behaviour whose steps are chosen by hand
 *
 * The model lists the enabled steps, and the reader picks one. The reader also plays the network: a packet stays in
 * flight until it is delivered or lost. Each step is checked as in the explorer.
 */
import { RESTART } from '../../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import type { Violation } from '../../../../spec/framework/verdict.ts';
import { explore } from '../../../explorer/engine/breadthFirst.ts';
import type { ViewedStep } from '../../../explorer/engine/hostsView.ts';
import { actionOf, type BehaviourStep, type Model } from '../../../explorer/engine/model.ts';
import { recordOfBehaviour } from '../../../explorer/results/modelRecorder.ts';
import { behaviourData } from '../../../reports/report/behaviourData.ts';
import type { PageBehaviour } from '../../../reports/report/pageData.ts';
import { annotateSteps, isIgnored } from './annotateSteps.ts';
import { NO_MUTATION, type SteppableModel, type SteppedSystem } from './steppedSystem.ts';

/** An enabled step and its successor state. */
export interface Choice extends ViewedStep {
  readonly label: unknown;
  readonly state: unknown;
}

type Step = () => void;
type HostStates = readonly unknown[];

/** In the model, packets with equal content are the same object. */
interface InFlightPacket {
  readonly packet: Packet<unknown>;
  /** A distinct object that identifies this particular send. */
  readonly copy: Packet<unknown>;
  /** The step that sent it, and its index among that step's packets. */
  readonly step: number;
  readonly index: number;
}

/** A network fault that the reader injected. */
interface Fault {
  readonly packet: Packet<unknown>;
  readonly fate: 'lost' | 'duplicated';
}

interface StepperState {
  readonly state: unknown;
  readonly steps: readonly BehaviourStep<unknown, Choice>[];
  readonly inFlight: readonly InFlightPacket[];
  /** The latest fault, if no host has taken a step since. */
  readonly fault?: Fault;
  /** The violation caused by the last step. It ends the behaviour. */
  readonly violation: Violation | undefined;
}

export class Stepper {
  readonly #system: SteppedSystem;
  readonly #rule: string;
  readonly #model: SteppableModel<unknown, unknown>;
  readonly #initial: unknown;
  /** The last element is the current state. */
  #undoStack: readonly [StepperState, ...StepperState[]];

  constructor(system: SteppedSystem, rule = NO_MUTATION) {
    const model = system.model(rule);
    const [initial] = model.initial();
    if (initial === undefined) throw new Error(`${model.name} has no initial state`);
    this.#system = system;
    this.#rule = rule;
    this.#model = model;
    this.#initial = initial;
    this.#undoStack = [{ state: initial, steps: [], inFlight: [], violation: undefined }];
  }

  get #current(): StepperState {
    return this.#undoStack.at(-1) as StepperState;
  }

  get violation(): Violation | undefined {
    return this.#current.violation;
  }

  get canUndo(): boolean {
    return this.#undoStack.length > 1;
  }

  /** The hosts with their states, in the order of the configuration. */
  get hosts(): readonly (readonly [name: string, state: unknown])[] {
    const states = this.#model.hosts.statesOf(this.#current.state);
    return this.#model.hosts.protocol.hosts.map((name, index) => [name, states[index]]);
  }

  /** The specification's state as text. If a violating step changed it, the states before and after that step. */
  get specification(): readonly [valid: string, violating?: string] {
    const { state, steps, violation } = this.#current;
    const show = (each: unknown): string => this.#model.showState?.(each) ?? '';
    if (violation === undefined) return [show(state)];
    const before = show(steps.at(-2)?.state ?? this.#initial);
    const after = show(state);
    return before === after ? [before] : [before, after];
  }

  /** True if the selected mistake can leave the hosts stuck. */
  get breaksLiveness(): boolean {
    const [, , breaksLiveness = false] =
      this.#system.mutations.find(([name]) => name === this.#rule) ?? [];
    return breaksLiveness;
  }

  /** True if every enabled step is a restart or ignores its packet. */
  get isDeadEnd(): boolean {
    const { state, violation } = this.#current;
    const stateOf = (host: number, globalState: unknown) =>
      this.#model.hosts.statesOf(globalState)[host];
    return (
      violation === undefined
      && this.choices().every(({ action, host, packet, sends, state: next }) => {
        const before = stateOf(host, state);
        const after = stateOf(host, next);
        return action === RESTART || isIgnored({ packet, sends, before, after });
      })
    );
  }

  /** The number of copies of each packet in flight, in send order. */
  get inFlight(): ReadonlyMap<Packet<unknown>, number> {
    const counts = new Map<Packet<unknown>, number>();
    for (const { packet } of this.#current.inFlight)
      counts.set(packet, (counts.get(packet) ?? 0) + 1);
    return counts;
  }

  /** The last event, if it was a network fault. */
  get fault(): Fault | undefined {
    return this.#current.fault;
  }

  describe({ msg }: Packet<unknown>): string {
    return this.#model.hosts.protocol.describe(msg);
  }

  /** Returns the enabled steps: spontaneous actions, and deliveries of packets in flight. */
  choices(): readonly Choice[] {
    const { state, violation } = this.#current;
    if (violation !== undefined) return [];
    const { inFlight } = this;
    const choices: Choice[] = [];
    this.#model.successors(state, (label, next) => {
      const step = this.#model.hosts.stepOf(label);
      if (step === undefined || (step.packet && !inFlight.has(step.packet))) return;
      choices.push({ ...step, label, state: next });
    });
    return choices;
  }

  take(choice: Choice): void {
    const { state, steps, inFlight } = this.#current;
    const { label, state: next, packet, sends, action } = choice;
    const delivered = inFlight.find((sent) => sent.packet === packet);
    const sent = sends.map(
      (each, index): InFlightPacket => ({
        packet: each,
        copy: { ...each },
        step: steps.length,
        index,
      }),
    );
    const taken: Choice = {
      ...choice,
      now: undefined, // Time stands still.
      packet: delivered?.copy,
      sends: sent.map(({ copy }) => copy),
    };
    const updated = {
      state: next,
      steps: [...steps, { action, label: taken, state: next }],
      inFlight: [...inFlight.filter((each) => each !== delivered), ...sent],
      violation: this.#model.checkStep?.(state, label, next) ?? this.#model.checkState?.(next),
    };
    this.#undoStack = [...this.#undoStack, updated];
  }

  /** Drops one copy of a packet. */
  lose(packet: Packet<unknown>): void {
    const lost = this.#current.inFlight.find((sent) => sent.packet === packet);
    const inFlight = this.#current.inFlight.filter((sent) => sent !== lost);
    const fault = { packet, fate: 'lost' } as const;
    this.#undoStack = [...this.#undoStack, { ...this.#current, inFlight, fault }];
  }

  /** Adds another copy of a packet in flight. */
  duplicate(packet: Packet<unknown>): void {
    const { inFlight } = this.#current;
    const copies = inFlight.filter((sent) => sent.packet === packet).slice(0, 1);
    const fault = { packet, fate: 'duplicated' } as const;
    const updated = {
      ...this.#current,
      inFlight: [...inFlight, ...copies.map((sent) => ({ ...sent }))],
      fault,
    };
    this.#undoStack = [...this.#undoStack, updated];
  }

  undo(): void {
    const [first, ...others] = this.#undoStack;
    this.#undoStack = [first, ...others.slice(0, -1)];
  }

  reset(): void {
    this.#undoStack = [this.#undoStack[0]];
  }

  /**
   * Returns the steps of a shortest demonstration, to be run in order from the initial state. The correct protocol
   * reaches the system's goal; a mutant reaches a violation or a dead end.
   */
  example(): readonly Step[] {
    if (this.#rule === NO_MUTATION) return this.#shortestPath((hosts) => this.#system.goal(hosts));
    if (!this.breaksLiveness) return this.#shortestPath();
    const loseAll = (): void => {
      for (const [packet, count] of this.inFlight) {
        for (let copy = 0; copy < count; copy++) this.lose(packet);
      }
    };
    return [...this.#shortestPath((_, state) => this.#needsPackets(state)), loseAll];
  }

  /** True if no action other than a restart is enabled until a packet arrives. */
  #needsPackets(state: unknown): boolean {
    let needsPackets = true;
    this.#model.successors(state, (label) => {
      const { packet, action } = this.#model.hosts.stepOf(label) ?? {};
      if (packet === undefined && action !== RESTART) needsPackets = false;
    });
    return needsPackets;
  }

  /**
   * Finds a shortest path to `goal`, or by default to a violation. Packets that are delivered more than once are
   * duplicated first.
   */
  #shortestPath(goal?: (hosts: HostStates, state: unknown) => boolean): readonly Step[] {
    const { counterexample } = explore(goal ? this.#withNegatedGoal(goal) : this.#model);
    const steps = (counterexample?.behaviour.steps ?? []).flatMap(({ label, state }) => {
      const step = this.#model.hosts.stepOf(label);
      return step ? [{ ...step, label, state }] : [];
    });
    return steps.map((step, index) => {
      const { packet } = step;
      const isNeededAgain = (later: ViewedStep): boolean => later.packet === packet;
      return () => {
        // The model only keeps the details of the steps that it generated last, so generate them again.
        const match = this.choices().find((choice) => this.#isSame(choice, step));
        if (packet && steps.slice(index + 1).some(isNeededAgain)) this.duplicate(packet);
        if (match !== undefined) this.take(match);
      };
    });
  }

  #isSame(a: Choice, b: Choice): boolean {
    const [left, right] = [a.state, b.state].map((state) => this.#model.fingerprint(state));
    return (
      a.who === b.who
      && a.action === b.action
      && a.packet === b.packet
      && left?.hi === right?.hi
      && left?.lo === right?.lo
    );
  }

  /** Returns the model with "the goal is not reached" as its invariant, so a counterexample is a path to the goal. */
  #withNegatedGoal(goal: (hosts: HostStates, state: unknown) => boolean): Model<unknown, unknown> {
    const model = this.#model;
    return {
      name: model.name,
      initial: () => model.initial(),
      successors: (state, visit) => model.successors(state, visit),
      fingerprint: (state) => model.fingerprint(state),
      actionOf: (label) => actionOf(model, label),
      isSame: () => true,
      checkState: (state) =>
        goal(model.hosts.statesOf(state), state)
          ? { failed: 'the goal is not reached' }
          : undefined,
    };
  }

  /** Returns the steps taken so far, for display. */
  behaviour(): PageBehaviour {
    const { steps, violation, inFlight } = this.#current;
    const { name, sources, model } = this.#system;
    const record = recordOfBehaviour(name, this.#modelOfTakenSteps(), {
      initial: this.#initial,
      steps,
      violation,
    });
    const { protocol } = (this.#rule === NO_MUTATION ? this.#model : model(NO_MUTATION)).hosts;
    const page = annotateSteps(behaviourData(record, sources), record, protocol, this.#system);
    const inFlightIndices = new Set(
      inFlight.map(({ step, index }) => record.steps[step]?.sent[index]),
    );
    return {
      ...page,
      packets: page.packets.map((packet, index) =>
        packet.receivedBy.length > 0
          ? packet
          : { ...packet, fate: inFlightIndices.has(index) ? 'in flight' : 'lost' },
      ),
    };
  }

  /** Returns a model whose labels are the steps taken, each with its own copies of the packets. */
  #modelOfTakenSteps(): Model<unknown, Choice> {
    const model = this.#model;
    return {
      name: model.name,
      initial: () => model.initial(),
      successors: () => {},
      hosts: { ...model.hosts, stepOf: (taken) => taken },
      showState: (state, taken) => model.showState?.(state, taken?.label) ?? '',
    };
  }
}
