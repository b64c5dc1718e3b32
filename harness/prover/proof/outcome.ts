/** # The outcome of a proof for one number of hosts and one choice of settings */

import type { Violation } from '../../../spec/framework/verdict.ts';
import type { ConcreteState, ConcreteStep, Finding } from '../systems/subject.ts';
import type { CheckResult } from './checks.ts';

export type Outcome = Proved | PartlyProved | Counterexample | Undecided;

interface WithChecks {
  /** The result of each selected check. Absent if the proof has ended for another reason than a check. */
  readonly checks?: readonly CheckResult[];
}

/** The selected checks hold. */
export interface PartlyProved extends WithChecks, Pick<Proved, 'types'> {
  readonly verdict: 'partial';
}

/** An entry of a table of a description. */
export interface InferredInvariant {
  readonly table: string;
  readonly name: string;
  readonly source: string;
}

export interface Proved {
  readonly verdict: 'proved';
  /** The names of the conditions that hold. */
  readonly conditions: readonly string[];
  /** The inferred types of states and messages. They were proved together with the invariants. */
  readonly types: readonly string[];
  /** The actions that no random behaviour took. */
  readonly neverTaken: readonly string[];
  /** The checks of the source that were cut short. */
  readonly notChecked: readonly string[];
  /** The comparison of the formulas with the real code. */
  readonly validation: {
    readonly steps: number;
    /** The conditions that were true in all of these steps. */
    readonly neverFalse: readonly string[];
  };
  /** The conditions that no state of the inferred types can make false. */
  readonly tautologies: readonly string[];
  /** The proof assumes that counters change by less than 2 to this power. */
  readonly counterBits: number;
  /** Present if the proof covers every number of hosts from this one on. */
  readonly leastHosts?: number;
  /** True if the proof is that of `../parameterized`, which treats the names of hosts as unknown. */
  readonly isParameterized?: boolean;
  /** The invariants that were inferred, and proved with the others. */
  readonly inferred?: readonly InferredInvariant[];
}

/** The real code has confirmed it. */
export interface Counterexample extends WithChecks {
  readonly verdict: 'counterexample';
  readonly condition: string;
  readonly violation: Violation;
  /** With a step, it satisfies all invariants and may be unreachable. Without one, it is an initial state. */
  readonly state: ConcreteState;
  readonly step?: ConcreteStep;
}

export interface Undecided extends Finding, WithChecks {
  readonly verdict: 'undecided';
  /** `mismatch` means that the formulas disagree with the real code, and `vacuous` that a check is always true. */
  readonly cause: 'unsupported' | 'solver' | 'mismatch' | 'overflow' | 'vacuous';
  /** Further code outside the subset. */
  readonly others?: readonly Finding[];
  /** Why the searches after the failed proof did not finish, as sentences. */
  readonly searchErrors?: readonly string[];
}
