/**
 * # How a theorem of liveness is proved
 *
 * Suppose that the goal is not reached, and look at the end of that infinite behaviour. There, counters have stopped, and
 * the same messages are sent again and again. A proof lists what is true there, until it arrives at a contradiction.
 *
 * A *fact* holds from some time on, or always. Finitely many facts hold together from some time on, so a line may use all
 * earlier ones. An *event* is a step that occurs again and again. Each line is about one host, the history of the safety
 * proof, and the constants `c` that the theorem and earlier lines have named. So the number of hosts does not matter.
 *
 * harness/prover/liveness/rules.ts has the temporal formula of each kind of line, and why it is valid.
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

/** All its parts hold. */
export interface Fact<T extends ProofTypes> {
  readonly state?: OfState<T> | undefined;
  readonly history?: OfHistory<T> | undefined;
  readonly constants?: OfConstants<T> | undefined;
}

/** Why some steps of a host occur again and again. Groups and assumptions are named by some of their words. */
export type Cause<T extends ProofTypes> =
  /** The group is enabled once the clock has reached `due`, which only its own actions postpone. */
  | { readonly fair: string; readonly due?: OfState<T, number> }
  /** They receive the packets of the latest `sends`. */
  | 'delivery'
  /** They are the event of the latest `repeats`. */
  | 'event'
  /** They receive the packets of an assumption. Or they choose `peer`, which the latest event offers. */
  | { readonly assumption: string; readonly peer?: Name<T> };

/** Why something happens. */
export type Reason<T extends ProofTypes> =
  /** Until it does, the steps of `by` lower a natural number that no step raises. Without one, they make it happen. */
  | { readonly by: Cause<T>; readonly rank?: OfState<T, number | bigint> }
  /** The opposite leads to a contradiction. */
  | { readonly otherwise: Proof<T> };

/** Names a number that exceeds these ones, up to the time from which all earlier facts hold. */
interface Bound<T extends ProofTypes> {
  readonly as: Name<T>;
  readonly state?: (host: T['host']) => readonly number[];
  readonly history?: (h: T['history']) => readonly number[];
  readonly packet?: (packet: Packet<T['message']>) => readonly number[];
}

interface At<T extends ProofTypes> {
  readonly at: Name<T>;
}

/** The kinds of lines. Each is recognised by the field of its name. */
export interface Lines<T extends ProofTypes> {
  /** It is always true of all hosts and their packets. Without a `bound`, it may use only facts that always hold. */
  invariant: {
    readonly invariant: Omit<Fact<T>, 'constants'> & { readonly packet?: OfPacket<T> };
    readonly bound?: Bound<T>;
  };
  /** It follows from what is known of this host. To hold `always`, it may use only facts that always hold. */
  hence: At<T> & { readonly hence: Fact<T> | 'impossible'; readonly always?: boolean };
  /** It is true of the constants. This distinguishes two cases. */
  holds: { readonly holds: OfConstants<T>; readonly otherwise: Proof<T> };
  /** The lesser of a number and `upTo` never falls. Names its last value. */
  settles: At<T> & {
    readonly settles: OfState<T, number>;
    readonly upTo: OfConstants<T, number>;
    readonly as: Name<T>;
  };
  /** Names a value for which something is true in some state, and stays true. */
  pick: At<T> & {
    readonly pick: Name<T>;
    readonly sort: 'host' | 'number';
    readonly among: OfState<T, readonly unknown[]>;
    readonly suchThat: OfState<T>;
  };
  /** It stays true once it is true, and cannot be false for ever. */
  eventually: At<T> & { readonly eventually: OfState<T> } & Reason<T>;
  /** It would stay true at any time, and cannot be true for ever. So it is always false. */
  never: At<T> & { readonly never: OfState<T>; readonly otherwise: Proof<T> };
  /** From some time on it would stay true, and it cannot be true for ever. So it is false from that time on. */
  ceases: At<T> & { readonly ceases: OfState<T>; readonly otherwise: Proof<T> };
  /** Such steps occur again and again. */
  repeats: At<T> & { readonly repeats: OfStep<T> | 'impossible' } & Reason<T>;
  /** Each step of the latest event is such a step for some index below a bound. Names an index for which they repeat. */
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
