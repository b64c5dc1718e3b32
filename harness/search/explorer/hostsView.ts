/** # What a record is told of a model, if it is one of hosts that send packets */
import type { Protocol } from '../../../protocol/framework/action.ts';
import type { SystemRefinement } from '../../../refinement/framework/systemRefinement.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { AnyRefinement } from '../../evidence/record/causes.ts';
import { OUTSIDE } from './hostSteps.ts';
import type { SystemState } from './systemState.ts';
import type { Transition } from './transition.ts';

/** A step, but for the states before and after it. */
export interface ViewedStep {
  /** A host, or a client who sends a packet. */
  readonly who: EndPoint;
  /** The host's place, or -1. */
  readonly host: number;
  readonly action: string;
  readonly packet: Packet<unknown> | undefined;
  readonly now: number | undefined;
  /** What was chosen, for an action that leaves something open. */
  readonly choice: unknown;
  /** The same as values, for a reader. */
  readonly chose?: readonly unknown[];
  readonly sends: readonly Packet<unknown>[];
  /** Those of them that arrive in the same step, because their hosts collect them. */
  readonly arrived?: readonly Packet<unknown>[];
}

export interface HostsView<State, Label> {
  readonly protocol: Protocol<unknown, unknown>;
  readonly refinement: AnyRefinement;
  /** The same for behaviours from this initial state, where there are several. */
  refinementFrom?(initial: State): AnyRefinement;
  /** The hosts' states. */
  statesOf(state: State): readonly unknown[];
  /** The specification's state; nothing where it was not kept. */
  specOf(state: State): unknown;
  /** Equal packets are the same object. Nothing where no host moves. What was chosen may depend on `from`. */
  stepOf(label: Label, from?: State): ViewedStep | undefined;
}

export const hostsOf = <State, Message, Ghost, Spec>(
  refinement: SystemRefinement<State, Message, Ghost, Spec>,
): HostsView<SystemState<State, Message, Ghost>, Transition<State, Message, Ghost>> => ({
  // A record does not know the types.
  protocol: refinement.protocol as unknown as Protocol<unknown, unknown>,
  refinement: refinement as unknown as AnyRefinement,
  statesOf: (s) => s.states(),
  specOf: ({ ghost }) => ghost && refinement.spec(ghost.value),
  stepOf: ({ move: { action, before, packet, now, choice, parts } }) => {
    const sends = parts.map(({ value }) => value);
    const host = before.place;
    const who = host === OUTSIDE ? sends[0]?.src : refinement.protocol.hosts[host];
    return { who: who ?? '', host, action, packet: packet?.value, now, choice, sends };
  },
});
