/**
 * # A small system whose invariants are checked to be inductive
 *
 * Invariants may read *ghost* state, which a campaign accumulates step by step. Induction starts from generated states
 * that have no past, so a model must rebuild the ghost from the state alone. See `induction.ts` for the method.
 */
import type { SystemRefinement } from '../../refinement/framework/systemRefinement.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import type { Random } from '../simulator/random.ts';
import type { Gap } from '../traces/gaps.ts';
import type { InductionState } from './systemState.ts';

export interface InductionModel<State, Message, Ghost, Spec> {
  readonly name: string;
  readonly refinement: SystemRefinement<State, Message, Ghost, Spec>;
  /** Builds the ghost for exactly these sent packets and host states. */
  ghostOf(sent: readonly Packet<Message>[], hosts: readonly State[]): Ghost;
  /**
   * True if the ghost depends on the hosts' states and has no history. A step's effect on the specification is then
   * found by applying the step to the ghost, instead of from the packets.
   */
  readonly dependsOnHosts?: boolean;
  /** The possible clock readings. */
  readonly times: readonly number[];
  /** The parts of the user's description that induction cannot check, such as clocks. They are reported. */
  readonly gaps?: readonly Gap[];
  /** The actions of a description that some sampled state must enable. */
  readonly requiredActions?: readonly string[];
  /** The sentence that states the failure model, if there is one. Some sampled state must then allow a crash. */
  readonly failureModel?: string | undefined;
  /** The names of the senders that are not hosts: clients and strangers. */
  readonly others: readonly EndPoint[];
  /** Generates a client's next request in a random behaviour, or `undefined` if it waits. */
  request?(hosts: readonly State[], random: Random): Packet<Message> | undefined;
  /** Generates an important state that random behaviours seldom reach. */
  start?(random: Random): InductionState<State, Message>;
}

/** Models with hidden type parameters (an existential type), accessible through a generic callback. */
export interface AnyInduction {
  use<Result>(
    callback: <State, Message extends { readonly type: string }, Ghost, Spec>(
      models: readonly InductionModel<State, Message, Ghost, Spec>[],
    ) => Result,
  ): Result;
}

/** Hides the models' type parameters. */
export const anyInduction = <State, Message extends { readonly type: string }, Ghost, Spec>(
  models: readonly InductionModel<State, Message, Ghost, Spec>[],
): AnyInduction => ({ use: (callback) => callback(models) });
