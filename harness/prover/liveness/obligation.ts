/**
 * # The obligations of a proof of liveness
 *
 * None of them is temporal: each is about one state or one step of one host. Their conditions are ordinary functions, so
 * the prover can interpret them, and Node can evaluate them on a counterexample.
 */
import type { Action } from '../../../protocol/framework/action.ts';
import type { ProofTypes } from '../../../refinement/framework/liveness/proof.ts';
import type { Sort, World } from '../../../refinement/framework/liveness/theorem.ts';
import type { HostStep } from '../../../refinement/framework/proof/layeredProof.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';

/** The live hosts, the settings, and the values that a theorem and its proof have named, such as `leader`. */
export type Constants = World<unknown> & Readonly<Record<string, unknown>>;

export interface Untyped extends ProofTypes {
  readonly constants: Constants;
}

/** Returns the constants that a line can see, by their names. `values` has all that the proof declares. */
export interface Binding {
  (world: World<unknown>, values: readonly unknown[]): Constants;
  /** True if its conditions are part of the statement. No contract of a proof may change their meaning. */
  readonly isOfStatement?: boolean;
}

/** A state, as one host sees it: its name, its own state, and the history of the safety proof. */
export interface Position {
  readonly me: EndPoint;
  readonly host: unknown;
  readonly history: unknown;
}

type Fits = (choice: never) => boolean;

/** A state with an input, and what follows it. */
export interface Transition extends Position {
  readonly now: number;
  readonly packet: Packet<unknown> | undefined;
  /** Whether `isEnabled` holds for this input and one of the actions. Default: all that take such an input. */
  mayTake(actions?: readonly string[], fits?: Fits): boolean;
  /** The step of this host. Absent if another host steps, or none. */
  readonly own: HostStep<unknown, unknown> | undefined;
  readonly choice: unknown;
  readonly after: Position;
}

/**
 * Whether the guard allows a listed choice that fits. The action gets exactly the arguments that it gets in a step,
 * because its loop invariants are proved only for those.
 */
export function isEnabled(
  action: Action<unknown, unknown>,
  { host, now, packet }: Pick<Transition, 'host' | 'now' | 'packet'>,
  fits: Fits = () => true,
): boolean {
  const received = (packet === undefined ? [] : [packet]) as [Packet<unknown>];
  return [...(action.choices?.(host, now, ...received) ?? [undefined])].some((choice) => {
    const input = packet === undefined ? { now, choice } : { now, choice, packet };
    return fits(choice as never) && action.guard(host, input as never) === undefined;
  });
}

/** A predicate, with the constants that it may read. It holds only if it returns `true`. */
export interface Condition<Subject> {
  readonly binding: Binding;
  readonly holds: (subject: Subject, c: Constants) => boolean;
}

/** The facts that an obligation may assume. */
export interface Known {
  /** Of the states before and after the step. */
  readonly states: readonly Condition<Position>[];
  /** Of a step of this host. */
  readonly steps: readonly Condition<Transition>[];
  /** Of a packet that a host has sent. */
  readonly packets: readonly Condition<Packet<unknown>>[];
}

/** The transitions that an obligation is about. Only the last two kinds have a step. */
export type Range =
  | 'the initial state'
  | 'every state'
  /** Every state, with every packet that may arrive. */
  | 'every packet'
  /** Every packet that a host may have sent, to anyone. */
  | 'every sent packet'
  | 'its own steps'
  /** Also those of other hosts, and stuttering. */
  | 'all steps';

/** For any host, constants and transition of the range: if all that is known and given holds, so does the goal. */
export interface Obligation {
  /** The sentences of the line and of those that enclose it, outermost first. */
  readonly sentences: readonly string[];
  /** The goal in words. */
  readonly demands: string;
  /** If the goal is that one of some actions is enabled: their names. */
  readonly guards?: readonly string[];
  /** A function of the line or of one near it, for its location. */
  readonly near: object | undefined;
  readonly range: Range;
  /** The conditions of the safety proof that hold, too. */
  readonly using: readonly string[];
  readonly known: Known;
  readonly given: readonly Condition<Transition>[];
  readonly goal: Condition<Transition>;
}

/** A theorem holds if all obligations do. */
export interface Derivation {
  /** The constants, in the order of the `values` of a binding. Each may have any value of its sort, even a dead host. */
  readonly constants: { readonly name: string; readonly sort: Sort }[];
  readonly obligations: Obligation[];
  /** If one of these can be proved, the assumptions contradict each other. */
  readonly probes: Obligation[];
  /** The obligations without the negated goal. If all can still be proved, the assumptions are contradictory, too. */
  readonly withoutGoal: Obligation[];
  /** The sentences of the groups whose fairness is used. */
  readonly fair: Set<string>;
}
