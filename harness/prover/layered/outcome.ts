/** # The outcome of a layered proof */
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Undecided } from '../proof/outcome.ts';

export type LayeredOutcome =
  LayeredProved | LayeredPartial | LayeredCounterexample | LayeredUndecided;

export type LayeredCounterexample =
  StepCounterexample | CallCounterexample | LivenessCounterexample;

export type Property = 'safety' | 'liveness';

interface Failed {
  /** Set if it is the proof of liveness that fails. Then all checked obligations of safety hold. */
  readonly property?: 'liveness' | undefined;
}

export interface LayeredProved {
  readonly verdict: 'proved';
  /** The names of the actions, with `restart`. */
  readonly actions: readonly string[];
  /** The inferred types of states, messages and the history, one line each. They are proved, too. */
  readonly types: readonly string[];
  /** The numbers of proof obligations, and of those that needed the solver. */
  readonly obligations: number;
  readonly queries: number;
  /** False if liveness was left out, or if the subject has no theorem of it. */
  readonly checksLiveness: boolean;
}

/** The obligations of some parts hold. That proves no theorem. */
export interface LayeredPartial
  extends Pick<LayeredProved, 'types' | 'obligations' | 'queries' | 'checksLiveness'> {
  readonly verdict: 'partial';
  /** The names of actions and other parts. */
  readonly checked: readonly string[];
  /** All names that could be selected. It is complete unless only actions were. */
  readonly known: readonly string[];
}

/** An obligation that is not proved. Locations are `file:line`, with an absolute path. */
export interface FailedObligation {
  /** An action, or another part of the proof, such as `the initial state` or `the contract of assign`. */
  readonly part: string;
  readonly partLocation: string | undefined;
  /** If the part is that one of some actions is enabled: their names. */
  readonly guards?: readonly string[] | undefined;
  /** For liveness: the theorem, and the lines that enclose the condition. */
  readonly within?: readonly string[];
  readonly condition: string;
  readonly conditionLocation: string | undefined;
}

/**
 * The real action was run on this state and input. Node found all premises true, and the condition false. The state may
 * be unreachable.
 */
export interface StepCounterexample extends FailedObligation, Failed {
  readonly verdict: 'counterexample';
  readonly hosts: readonly string[];
  readonly host: string;
  readonly settings: unknown;
  /** The host's own settings and, if it restarts, its next ones. */
  readonly hostSettings: unknown;
  readonly restartSettings?: unknown;
  /** The fields that steps change. */
  readonly history: Readonly<Record<string, unknown>>;
  /** Absent if the initial state violates the condition. */
  readonly before?: unknown;
  readonly packet?: Packet<unknown> | undefined;
  readonly now?: number | undefined;
  readonly choice?: unknown;
  /** Absent if the action threw. */
  readonly after?: unknown;
  readonly sends: readonly Packet<unknown>[];
  readonly nextHistory?: Readonly<Record<string, unknown>>;
}

/** Likewise for an obligation of liveness. `after` is absent if it is about a state, and not about a step. */
export interface LivenessCounterexample extends StepCounterexample {
  readonly live: readonly string[];
  /** The constants that the theorem and earlier lines have named. */
  readonly constants: Readonly<Record<string, unknown>>;
  /** The actions of which one had to be enabled, each with the false clause of its real guard. */
  readonly disabled: Readonly<Record<string, string>>;
}

/** The real function was called with these arguments, which satisfy its precondition. No host may ever pass them. */
export interface CallCounterexample extends FailedObligation, Failed {
  readonly verdict: 'counterexample';
  readonly callee: string;
  readonly args: readonly unknown[];
  /** Absent if it threw. For a function that mutates its first argument, the new value of that. */
  readonly result?: unknown;
}

export interface LayeredUndecided extends Omit<Undecided, 'cause'>, Failed {
  /**
   * `unproved`: an obligation has neither a proof nor a counterexample. `annotation`: a loop invariant, a contract or an
   * entry of the unread code matches nothing. `contradiction`: the premises of an obligation imply false.
   * `malformed`: a proof of liveness breaks a rule, or uses a name that matches nothing.
   */
  readonly cause: Undecided['cause'] | 'unproved' | 'annotation' | 'contradiction' | 'malformed';
  readonly obligation?: FailedObligation;
}
