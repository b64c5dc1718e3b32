/**
 * # How a theorem of liveness is proved
 *
 * A proof is by contradiction. Suppose that an infinite behaviour never reaches the goal. From some time on its
 * counters have stopped, and the same messages are sent again and again. A proof is a list of *lines*, each a claim
 * about that behaviour with its justification, and the last of them is a contradiction.
 *
 * A *fact* holds from some time on, or always. Finitely many facts hold together from some time on, so a line may use all
 * earlier ones. An *event* is a step that occurs again and again. Each line is about one host, the history of the safety
 * proof, and the constants `c` that the theorem and earlier lines have named. So the number of hosts does not matter.
 *
 * harness/prover/liveness/rules.ts has the temporal formula of each kind of line, and why it is valid.
 * refinement/lock/livenessProof.ts is a short example. Proofs cite by substring: `{ fair: 'grants' }` means the fair
 * group 'a holder grants the lock'. Assumptions, lemmas, theorems and invariants are cited in the same way.
 */
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Name, OfPacket, OfStep, Sorts, Types } from './theorem.ts';

export interface ProofTypes extends Types {
  readonly history: unknown;
}

export type OfState<T extends ProofTypes, Result = boolean> = (
  host: T['host'],
  c: T['constants'],
  h: T['history'],
) => Result;
type OfHistory<T extends ProofTypes, Result = boolean> = (
  h: T['history'],
  c: T['constants'],
) => Result;
type OfConstants<T extends ProofTypes, Result = boolean> = (c: T['constants']) => Result;

/** A conjunction of conditions on a host's state, on the history, and on the constants. */
export interface Fact<T extends ProofTypes> {
  readonly state?: OfState<T> | undefined;
  readonly history?: OfHistory<T> | undefined;
  readonly constants?: OfConstants<T> | undefined;
}

/** Why some steps of a host occur again and again. `theorem.ts` defines fair groups and assumptions. */
export type Cause<T extends ProofTypes> =
  /** A fair group of actions is enabled once the clock has reached `due`, which only its own actions postpone. */
  | { readonly fair: string; readonly due?: OfState<T, number> }
  /** The steps receive the packets of the latest `sends` line. */
  | 'delivery'
  /** The steps are the event of the latest `repeats` line. */
  | 'event'
  /** The steps receive what an assumption `receives`. If it has `takesTurns`, they are those that choose `peer`. */
  | { readonly assumption: string; readonly peer?: Name<T> };

/** The justification of a line: progress under a `Cause`, or a proof by contradiction. */
export type Reason<T extends ProofTypes> =
  /** The steps of `by` make it true, or else lower `rank`, a natural number that no step raises until then. */
  | { readonly by: Cause<T>; readonly rank?: OfState<T, number | bigint> }
  /** The opposite leads to a contradiction. */
  | { readonly otherwise: Proof<T> };

/**
 * Introduces a constant `as`, above all numbers that these functions return until the earlier facts all hold. It exists
 * because there are only finitely many states and packets until then. The induction starts at that time.
 */
interface Bound<T extends ProofTypes> {
  readonly as: Name<T>;
  readonly state?: (host: T['host']) => readonly number[];
  readonly history?: (h: T['history']) => readonly number[];
  readonly packet?: (packet: Packet<T['message']>) => readonly number[];
}

interface At<T extends ProofTypes> {
  readonly at: Name<T>;
}

/** The kinds of lines. A line has its *claim* in the field that is named after its kind, and `at` names its host. */
export interface Lines<T extends ProofTypes> {
  /** Always true of all hosts and their packets. Without a `bound`, it may use only facts that always hold. */
  invariant: {
    readonly invariant: Omit<Fact<T>, 'constants'> & { readonly packet?: OfPacket<T> };
    readonly bound?: Bound<T>;
  };
  /** The claim follows from what is known of this host. To hold `always`, it may use only facts that always hold. */
  hence: At<T> & { readonly hence: Fact<T> | 'impossible'; readonly always?: boolean };
  /** A case distinction: the claim is true of the constants, because `otherwise` refutes its opposite. */
  holds: { readonly holds: OfConstants<T>; readonly otherwise: Proof<T> };
  /** The minimum of a number and `upTo` never falls, so it stops changing. `as` names its last value. */
  settles: At<T> & {
    readonly settles: OfState<T, number>;
    readonly upTo: OfConstants<T, number>;
    readonly as: Name<T>;
  };
  /** Names a value from `among` for which `suchThat` is true in some state, and stays true. */
  pick: At<T> & {
    readonly pick: Name<T>;
    readonly sort: 'host' | 'number';
    readonly among: OfState<T, readonly unknown[]>;
    readonly suchThat: OfState<T>;
  };
  /** The claim stays true once it is true, and cannot be false for ever. */
  eventually: At<T> & { readonly eventually: OfState<T> } & Reason<T>;
  /** The condition is always false: once true, it would stay true for ever, which `otherwise` refutes. */
  never: At<T> & { readonly never: OfState<T>; readonly otherwise: Proof<T> };
  /** Like `never`, but only from some time on. */
  ceases: At<T> & { readonly ceases: OfState<T>; readonly otherwise: Proof<T> };
  /** Such steps occur again and again. With `'impossible'`, the steps of `by` contradict the earlier lines. */
  repeats: At<T> & { readonly repeats: OfStep<T> | 'impossible' } & Reason<T>;
  /**
   * Each step of the latest event satisfies the claim for some value of the constant `as` in [0, `below`). So one value
   * does so again and again. From here on `as` names it, and its steps are the latest event.
   */
  pigeonhole: {
    readonly pigeonhole: OfStep<T>;
    readonly below: OfConstants<T, number>;
    readonly as: Name<T>;
  };
  /** Such messages are sent again and again. */
  sends: At<T> & {
    readonly to: Name<T>;
    readonly sends: (msg: T['message'], c: T['constants']) => boolean;
  } & Reason<T>;
  /** The last claim of the proof holds for each live host, and so for all together. */
  forEachLive: { readonly forEachLive: Name<T>; readonly proof: Proof<T> };
  /** The last claim of the proof holds for any values that satisfy the premises. */
  lemma: {
    readonly lemma: Sorts;
    readonly premises: readonly (At<T> & Fact<T>)[];
    readonly proof: Proof<T>;
  };
  /** Uses the lemma whose sentence has these words. */
  apply: { readonly apply: string; readonly with: OfConstants<T, Partial<T['constants']>> };
}

export type Line<T extends ProofTypes> = Lines<T>[keyof Lines<T>] & {
  /** Some words of each rule or invariant of the safety proof that this line needs. */
  readonly using?: readonly string[];
};

/** Lines, each under a sentence that states it. */
export type Proof<T extends ProofTypes> = { readonly [sentence: string]: Line<T> };

/** For some words of each theorem, the proof that its opposite is impossible. */
export type Proofs<T extends ProofTypes> = Readonly<Record<string, Proof<T>>>;
