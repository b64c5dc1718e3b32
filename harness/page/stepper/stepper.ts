/**
 * # A behaviour whose steps are chosen by hand
 *
 * The model lists the enabled steps, and the reader picks one. The reader also plays the network: a packet stays in
 * flight until it is delivered or lost. Each step is checked as in the explorer.
 */
import { fromJson } from '../../../impl/framework/json.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import type { ViewedStep } from '../../explorer/engine/hostsView.ts';
import type { BehaviourStep, Model } from '../../explorer/engine/model.ts';
import { recordOfBehaviour } from '../../explorer/results/modelRecorder.ts';
import { behaviourData } from '../../reports/report/behaviourData.ts';
import type { PageBehaviour } from '../../reports/report/pageData.ts';
import { annotateSteps, isIgnored } from './annotateSteps.ts';
import { clauseOf, effectOf, hashOf, type Script, type ScriptedStep } from './demonstration.ts';
import {
  NO_MUTATION,
  type SelectedSettings,
  type SteppableModel,
  type SteppedInstance,
  type SteppedSystem,
} from './steppedSystem.ts';

/** An enabled step and its successor state. */
export interface Choice extends ViewedStep {
  readonly label: unknown;
  readonly state: unknown;
  readonly violation: Violation | undefined;
}

type Step = () => void;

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
  readonly initial: unknown;
  readonly state: unknown;
  readonly steps: readonly BehaviourStep<unknown, Choice>[];
  readonly inFlight: readonly InFlightPacket[];
  /** The latest fault, if no host has taken a step since. */
  readonly fault?: Fault;
  /** The violation caused by the last step. It ends the behaviour. */
  readonly violation: Violation | undefined;
}

export class Stepper {
  readonly instance: SteppedInstance;
  readonly #system: SteppedSystem;
  readonly #rule: string;
  readonly #model: SteppableModel<unknown, unknown>;
  readonly #correct: SteppedInstance;
  readonly #initials: readonly unknown[];
  /** The last element is the current state. */
  #undoStack: readonly [StepperState, ...StepperState[]];

  constructor(system: SteppedSystem, rule = NO_MUTATION, settings: SelectedSettings = {}) {
    this.instance = system.instance(rule, settings);
    this.#correct = rule === NO_MUTATION ? this.instance : system.instance(NO_MUTATION, settings);
    this.#system = system;
    this.#rule = rule;
    this.#model = this.instance.model;
    this.#initials = [...this.#model.initial()];
    this.#undoStack = [this.#startingAt(this.#initials[0])];
  }

  #startingAt(initial: unknown): StepperState {
    const violation = this.#model.checkState?.(initial);
    return { initial, state: initial, steps: [], inFlight: [], violation };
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

  /** The hosts' states before the last event. */
  get previousStates(): readonly unknown[] {
    return this.#model.hosts.statesOf((this.#undoStack.at(-2) ?? this.#current).state);
  }

  /** The index of the initial state. */
  get initialIndex(): number {
    return this.#initials.indexOf(this.#current.initial);
  }

  /** The specification's state as text. If a violating step changed it, the states before and after that step. */
  get specification(): readonly [valid: string, violating?: string] {
    const { initial, state, steps, violation } = this.#current;
    const show = (each: unknown): string => this.#model.showState?.(each) ?? '';
    if (violation === undefined) return [show(state)];
    const before = show(steps.at(-2)?.state ?? initial);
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
    return this.#choicesOf((state, visit) => this.#model.successors(state, visit));
  }

  #choicesOf(successors: Model<unknown, unknown>['successors']): readonly Choice[] {
    const { state, violation } = this.#current;
    if (violation !== undefined) return [];
    const { inFlight } = this;
    const model = this.#model;
    const choices: Choice[] = [];
    successors(state, (label, next) => {
      const step = model.hosts.stepOf(label);
      if (step === undefined || (step.packet && !inFlight.has(step.packet))) return;
      // A model can check a step only while it is being visited.
      const verdict = model.checkStep?.(state, label, next) ?? model.checkState?.(next);
      choices.push({ ...step, label, state: next, violation: verdict });
    });
    return choices;
  }

  /** Takes a step. If time passes for a host, it also passes for the others, until one has a choice. */
  take(choice: Choice): void {
    const earlier = this.#undoStack;
    this.#takeOne(choice);
    while (this.instance.isWithinTick?.(this.#current.state)) {
      const [only, other] = this.choices();
      if (only === undefined || other !== undefined) break;
      this.#takeOne(only);
    }
    this.#undoStack = [...earlier, this.#current];
  }

  #takeOne(choice: Choice): void {
    const { initial, steps, inFlight } = this.#current;
    const { state, packet, sends, action, violation } = choice;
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
      now: undefined, // Hosts hold their own time, if any.
      packet: delivered?.copy,
      sends: sent.map(({ copy }) => copy),
    };
    this.#push({
      initial,
      state,
      steps: [...steps, { action, label: taken, state }],
      inFlight: [...inFlight.filter((each) => each !== delivered), ...sent],
      violation,
    });
  }

  #push(state: StepperState): void {
    this.#undoStack = [...this.#undoStack, state];
  }

  mayLose(packet: Packet<unknown>): boolean {
    return this.#stateWithout(packet) !== undefined;
  }

  mayDuplicate(packet: Packet<unknown>): boolean {
    return this.instance.isGuaranteed?.(packet) !== true;
  }

  /** The model's state after the loss of a packet, or `undefined` if the network cannot lose it. */
  #stateWithout(packet: Packet<unknown>): unknown {
    const { state } = this.#current;
    if (this.mayDuplicate(packet)) return state;
    let after: unknown;
    this.#model.successors(state, (label, next) => {
      if (this.instance.lostBy?.(label) === packet) after ??= next;
    });
    return after;
  }

  /** Drops the oldest copy of a packet. */
  lose(packet: Packet<unknown>): void {
    const state = this.#stateWithout(packet);
    if (state === undefined) return;
    const lost = this.#current.inFlight.find((sent) => sent.packet === packet);
    const inFlight = this.#current.inFlight.filter((sent) => sent !== lost);
    this.#push({ ...this.#current, state, inFlight, fault: { packet, fate: 'lost' } });
  }

  /** Adds another copy of a packet in flight. */
  duplicate(packet: Packet<unknown>): void {
    const { inFlight } = this.#current;
    const copies = inFlight.filter((sent) => sent.packet === packet).slice(0, 1);
    this.#push({
      ...this.#current,
      inFlight: [...inFlight, ...copies.map((sent) => ({ ...sent }))],
      fault: { packet, fate: 'duplicated' },
    });
  }

  undo(): void {
    const [first, ...others] = this.#undoStack;
    this.#undoStack = [first, ...others.slice(0, -1)];
  }

  /** Starts again, from the initial state with this index. */
  reset(index = this.initialIndex): void {
    this.#undoStack = [this.#startingAt(this.#initials[index])];
  }

  /**
   * Starts again, and returns the steps of a script, to be run in order. Throws an Error if one of them is not enabled,
   * or if the verdict differs.
   */
  replay({ initial, steps, losesRest, violates }: Script): readonly Step[] {
    this.reset(initial);
    for (const step of steps) if (this.violation === undefined) this.#follow(step);
    const violated = this.violation && clauseOf(this.violation);
    if (violated !== violates)
      throw new Error(
        `a behaviour violates ${violated ?? 'nothing'}, instead of ${violates ?? 'nothing'}`,
      );
    for (const { packet } of losesRest ? this.#current.inFlight : []) this.lose(packet);
    const [, ...states] = this.#undoStack;
    this.reset();
    return states
      .filter((each) => each === states.at(-1) || !this.instance.isWithinTick?.(each.state))
      .map((state) => () => this.#push(state));
  }

  #follow(step: ScriptedStep): void {
    const inFlight = (hash?: string) =>
      [...this.inFlight].find(([each]) => hashOf(each) === hash) ?? [];
    if ('loses' in step) {
      const [lost] = inFlight(step.loses);
      if (lost !== undefined) this.lose(lost);
    } else if ('sends' in step) {
      const packet = fromJson(JSON.parse(step.sends)) as Packet<unknown>;
      const choices = this.#choicesOf((state, visit) => this.instance.send?.(state, packet, visit));
      for (const choice of choices) this.#takeOne(choice);
    } else {
      const [packet, copies] = inFlight(step.duplicates);
      if (packet && copies === 1 && this.mayDuplicate(packet)) this.duplicate(packet);
      const choices = this.choices();
      const match = choices.find(
        (choice) =>
          effectOf(choice, this.#model.hosts.statesOf(choice.state)[choice.host]) === step.effect,
      );
      const other = choices.find(({ who, action }) => `${who} ${action}` === step.step);
      const reason = other?.violation
        ? `violates ${clauseOf(other.violation)}`
        : 'has another effect';
      if (match !== undefined) this.#takeOne(match);
      else if (!step.isOptional) throw new Error(`the step "${step.step}" ${reason}`);
    }
  }

  /** Returns the steps taken so far, for display. */
  behaviour(): PageBehaviour {
    const { initial, steps, violation, inFlight } = this.#current;
    const { name, sources } = this.#system;
    const record = recordOfBehaviour(name, this.#modelOfTakenSteps(), {
      initial,
      steps,
      violation,
    });
    const { protocol } = this.#correct.model.hosts;
    const data = behaviourData(record, sources);
    const page = annotateSteps(data, record, protocol, sources, this.instance);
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
