/** # A protocol and its layered proof, as the prover needs them */

import type { Protocol } from '../../../protocol/framework/action.ts';
import type { Proofs } from '../../../refinement/framework/liveness/proof.ts';
import type { Liveness } from '../../../refinement/framework/liveness/theorem.ts';
import type { LayeredProof } from '../../../refinement/framework/proof/layeredProof.ts';
import type { Grammar } from '../../../refinement/framework/wire.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Type } from '../symbolic/types.ts';
import type { FunctionValue } from '../symbolic/values.ts';
import type { HostSettings } from './hostSettings.ts';

// biome-ignore-start lint/suspicious/noExplicitAny: the prover infers these types from the code
export type AnyProof = LayeredProof<any, any, any>;
export type SubjectLiveness = Liveness<any> & { readonly proofs: Proofs<any> };
export type AnyFunction = (...args: any[]) => unknown;

/** The system for one list of hosts and one choice of settings. */
export interface Instance {
  readonly protocol: Protocol<any, any>;
  /** It may call `init`. Unlike the constructor, it must not throw. */
  initialHistory(): unknown;
}
// biome-ignore-end lint/suspicious/noExplicitAny: see above

/** Code that the prover does not read. The verdict lists it, and a property-based test compares it with its model. */
export interface Unread {
  /** The function or class. */
  readonly name: string;
  /** Its file, from the project's root. */
  readonly file: string;
  /** What is assumed of it, such as `behaves like a Map`. */
  readonly assumption: string;
  /** The function or class itself. One that is not exported is found by its name and file. */
  readonly real?: object;
  /** For a function: simpler code, which is read in its place. */
  readonly model?: AnyFunction;
  /** True if the model holds only where the protocol's constructor checks its settings. */
  readonly isForConstructor?: boolean;
  /** For a function without a model: it is pure, and may return any value of this type. */
  readonly returns?: Type;
  /**
   * Read in its place in the search for a counterexample, which the real code must confirm. It may be `real` itself. Default:
   * the model, or else a constant.
   */
  readonly example?: AnyFunction;
  /** For a class whose instances are modelled as Maps. The first argument of a method is the Map. A counterexample builds Maps with bigint keys by its `from`. */
  readonly statics?: Readonly<Record<string, AnyFunction>>;
  readonly methods?: Readonly<Record<string, AnyFunction>>;
  /** True if the instances that its methods return have their keys in ascending order. */
  readonly isSorted?: boolean;
}

/** The definition of a wire format. The types of messages are derived from it. */
export interface WireFormat {
  readonly grammar: Grammar;
  /** Returns a message for any bytes. */
  read(bytes: Uint8Array): unknown;
  /** What holds for every message that it reads, beyond the type. It is assumed of the packets of strangers. */
  readonly guarantees?: (message: never) => boolean;
}

export interface LayeredSubject {
  /** Such as `fixed replicas`. */
  readonly name: string;
  readonly proof: AnyProof;
  /** Its proofs share the types, contracts and loop invariants of `proof`. */
  readonly liveness?: SubjectLiveness | undefined;
  /** Returns the `setting` that theorems of liveness see in a counterexample, if they assume one that the constructor rejects. */
  readonly idealize?: (setting: never) => unknown;
  /** The type of everything that configures the system, besides its hosts. The proof covers all its values. */
  readonly settings: Type;
  /** The settings that may differ between hosts. Default: none. */
  readonly hostSettings?: HostSettings;
  /** Excludes settings that the protocol rejects. */
  readonly isValid?: (hosts: readonly EndPoint[], settings: never) => boolean;
  /**
   * Calls the protocol's own constructor. It is interpreted for any distinct hosts, and run for a counterexample.
   * Settings for which it throws are not part of the claim.
   */
  build(hosts: readonly EndPoint[], settings: never): Instance;
  /**
   * The actions whose choice the check of a running host (B1) infers with `choiceOf`, and accepts even if `choices`
   * does not list it. The proof covers every value of this type that the guard allows.
   */
  readonly inferredChoices?: Readonly<Record<string, Type>>;
  readonly wire: readonly WireFormat[];
  readonly unread: readonly Unread[];
  /**
   * Functions that users supply, with the types of their results. The proof covers all pure functions in their place.
   * Counterexamples use these.
   */
  readonly parameters?: readonly (readonly [example: AnyFunction, result: Type])[];
  /** Formulas for functions of the proof that cannot be read for unbounded data. Counterexamples use their code. */
  readonly formulas?: ReadonlyMap<unknown, FunctionValue['call']>;
  /** Fields of these names may be `undefined`. Inference would find that out, but needs a round for each place. */
  readonly optionalFields?: readonly string[];
  /** Fields of these names may be `Infinity`. */
  readonly unlimitedFields?: readonly string[];
  /** Bounds on the arrays in fields of these names, in the states and packets of hosts. They are proved. */
  readonly maxLengths?: Readonly<Record<string, number>>;
}
