/**
 * # Models
 *
 * A model is the explorer's input: initial states, and the steps from each state. It must be finite, or be made finite
 * by a constraint.
 */
import type { Fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import type { Verdict, Violation } from '../../../spec/framework/verdict.ts';
import type { HostsView } from './hostsView.ts';

/**
 * Called for each enabled step. `times` is its multiplicity: the number of steps that lead to the same state and that
 * the model's labels do not distinguish.
 */
export type Visit<State, Label> = (label: Label, next: State, times?: number) => void;

/**
 * A state machine. `Label` names a step; by default it is a string, and the action's name.
 *
 * All functions must be pure: the explorer rebuilds the path to a state by calling them again, and expects the same
 * successors.
 */
export interface Model<State, Label = string> {
  readonly name: string;
  initial(): Iterable<State>;
  /** If the model starts after a scenario, the behaviour that ends in its one initial state. */
  readonly leadIn?: Behaviour<State, Label> | undefined;
  /** Calls `visit` for every step from `state`. A stuttering step may pass `state` itself. */
  successors(state: State, visit: Visit<State, Label>): void;
  /** The names of all actions, so that one which is never taken shows up with a count of 0. */
  readonly actions?: readonly string[];
  /** The action that a step belongs to; by default the label itself. */
  actionOf?(label: Label): string;
  /** A 64-bit hash of the state; by default computed from its contents. */
  fingerprint?(state: State): Fingerprint;
  /**
   * Whether two states with the same fingerprint are known to lead to the same states, so that the explorer
   * need not compare their successors.
   */
  isSame?(a: State, b: State): boolean;
  /** The names of the checks, for reports. */
  readonly checks?: readonly string[];
  /** Checks a state; see {@link invariants}. */
  checkState?(state: State): Verdict;
  checkStep?(state: State, label: Label, next: State): Verdict;
  /** States for which this is false are checked and counted, but not expanded. */
  constraint?(state: State): boolean;
  /**
   * Creates a new encoder of states, which lets the frontier spill to disk. States with the same fingerprint are then
   * merged without comparison.
   */
  packing?(): Packing<State> | undefined;
  /** Whether a step is a fault, such as a crash. A state from which only faults lead is a deadlock. */
  isFault?(label: Label): boolean;
  /** Whether work is pending in a state, so that a deadlock there is not the end of a behaviour. */
  hasPendingWork?(state: State): boolean;
  /**
   * Called when a search ends. Throws if the model was found not to be pure; `impurity` is the message then. After a
   * violation, `notChecked` may stay incomplete.
   */
  finish?(hasViolation?: boolean): void;
  readonly impurity?: string | undefined;
  /**
   * How the iteration order of Sets, Maps and records has affected the search: `merged` if equal states in different
   * orders were merged, and `read` if a step depends on it. Such a model has a variant that keeps order.
   */
  readonly iterationOrder?: 'merged' | 'read' | undefined;
  /** Aspects that the search could not check, each as a noun phrase. */
  readonly notChecked?: readonly string[];
  /** Legal but probably unintended behaviour, one sentence each. */
  readonly warnings?: readonly string[];
  /** The work that the model has done, if the cost of its states can vary widely. A unit is about one hashed value. */
  readonly work?: number;
  /** The coverage goals that no checked state has met. */
  readonly unmet?: readonly string[];
  /** The number of states that the checked ones represent under symmetry reduction. */
  readonly standFor?: number | undefined;
  /** For behaviour records, if this is a model of hosts. */
  readonly hosts?: HostsView<State, Label>;
  /** For behaviour records of other models with several participants. By default the model is the only participant. */
  readonly participants?: ParticipantsView<State, Label>;
  /** Formats a state for reports. `label` is the step that led to it, if any. */
  showState?(state: State, label?: Label): string;
  showLabel?(label: Label): string;
}

/** Attributes a model's state and steps to its participants. */
export interface ParticipantsView<State, Label> {
  /** Returns each participant's part of a state, by name. The initial state must include all participants. */
  statesOf(state: State): Readonly<Record<string, unknown>>;
  /** Returns the participant that takes a step. */
  nameOf(label: Label): string;
}

/** One step of a behaviour, and the state that it leads to. */
export interface BehaviourStep<State, Label> {
  readonly action: string;
  readonly label: Label;
  readonly state: State;
}

/** A path through a model from one of its initial states. */
export interface Behaviour<State, Label> {
  readonly initial: State;
  readonly steps: readonly BehaviourStep<State, Label>[];
}

/** Prepends the model's lead-in to a behaviour that starts at its end. */
export function withLeadIn<State, Label>(
  { leadIn }: Pick<Model<State, Label>, 'leadIn'>,
  behaviour: Behaviour<State, Label>,
): Behaviour<State, Label> {
  if (leadIn === undefined || behaviour.initial === leadIn.initial) return behaviour;
  return { initial: leadIn.initial, steps: [...leadIn.steps, ...behaviour.steps] };
}

/** A violation, and a shortest behaviour that leads to it. */
export interface Counterexample<State, Label> {
  readonly violation: Violation;
  readonly behaviour: Behaviour<State, Label>;
}

/**
 * Combines named invariants into a `checkState` function, which reports the first violation under its invariant's name.
 */
export const invariants = <State>(
  checks: Readonly<Record<string, (state: State) => Verdict>>,
): ((state: State) => Verdict) => {
  const named = Object.entries(checks);
  return (state) => {
    for (const [failed, check] of named) {
      const violation = check(state);
      if (violation !== undefined) return { failed, because: [violation] };
    }
    return undefined;
  };
};

/** The action that a step belongs to. */
export const actionOf = <State, Label>(model: Model<State, Label>, label: Label): string =>
  model.actionOf?.(label) ?? String(label);

/**
 * Encodes states as 32-bit words, which take less memory and can be written to a file. The words refer to parts that
 * the packing holds, so it must live as long as the packed states.
 */
export interface Packing<State> {
  /** The number of words that every state takes. `more` returns the additional words of a particular state. */
  readonly length: number;
  more?(state: State): number;
  pack(state: State, into: Int32Array, offset: number): void;
  unpack(from: Int32Array, offset: number, length: number): State;
}
