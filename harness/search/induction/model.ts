/**
 * # A small system whose invariants are checked to be inductive
 */
import type { SystemRefinement } from '../../../refinement/framework/systemRefinement.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { Random } from '../../simulation/random.ts';
import type { SystemState } from './systemState.ts';

export interface Model<State, Message, Ghost, Spec> {
  readonly name: string;
  readonly refinement: SystemRefinement<State, Message, Ghost, Spec>;
  /** The ghost of a system in which just these packets were sent, and hosts are in these states. */
  ghostOf(sent: readonly Packet<Message>[], hosts: readonly State[]): Ghost;
  /**
   * Whether it depends on the hosts' states, and knows of no history. Then what a step does to the
   * specification is what the ghost makes of it that is told of the step; else packets tell it.
   */
  readonly dependsOnHosts?: boolean;
  /** What clocks may read. */
  readonly times: readonly number[];
  /** What the system has and these states and steps lack, as a noun phrase. The verdict names it. */
  readonly notChecked?: string;
  /** Who may send packets besides hosts. */
  readonly others: readonly EndPoint[];
  /** What a client sends next in a behaviour, to hosts in these states; nothing if it waits. */
  request?(hosts: readonly State[], random: Random): Packet<Message> | undefined;
  /** A state that matters and to which random behaviours seldom lead. */
  start?(random: Random): SystemState<State, Message>;
}

/** Models whose types are known only to a function that works for all types. */
export interface AnyInduction {
  use<Result>(
    user: <State, Message extends { readonly type: string }, Ghost, Spec>(
      models: readonly Model<State, Message, Ghost, Spec>[],
    ) => Result,
  ): Result;
}

/** Forgets the types. */
export const anyInduction = <State, Message extends { readonly type: string }, Ghost, Spec>(
  models: readonly Model<State, Message, Ghost, Spec>[],
): AnyInduction => ({ use: (user) => user(models) });
