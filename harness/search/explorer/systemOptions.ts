/** # Options of a system's model */
import type { GlobalState } from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { GhostKind } from './ghostParts.ts';
import type { HostPart } from './hostParts.ts';
import type { HostStepsOptions } from './hostSteps.ts';
import type { Symmetry } from './symmetry.ts';
import type { SystemState } from './systemState.ts';

export interface SystemOptions<Message, Spec> {
  /** Defaults to the protocol's name. */
  readonly name?: string;
  /** Packets from outside that may arrive at any time, any number of times. */
  readonly strangers?: readonly Packet<Message>[];
  /** An action that reads the clock may see any of these values. */
  readonly clockReadings?: readonly number[];
  /** Whether each stuttering step is visited separately, as fairness requires. */
  readonly separate?: boolean;
  /** The size at which the caches are cleared, in units of a few hundred bytes. */
  readonly maxRemembered?: number;
  /** Formats the specification's state. */
  readonly showSpec?: (spec: Spec) => string;
}

/** Adds the options that define a particular instance. */
export interface SystemModelOptions<State, Message, Ghost, Spec>
  extends SystemOptions<Message, Spec>,
    HostStepsOptions<State, Message> {
  /** The initial state. Defaults to the protocol's. */
  readonly beginning?: InitialSystemState<State, Message, Ghost>;
  /** Returns the packets that clients may send in a state. */
  readonly clients?:
    | ((globalState: GlobalState<State, Ghost>) => Iterable<Packet<Message>>)
    | undefined;
  /** States for which this is false are checked, but not expanded. */
  readonly constraint?: ((globalState: GlobalState<State, Ghost>) => boolean) | undefined;
  /** Coverage goals: conditions that some state should satisfy. */
  readonly sometimes?:
    | Readonly<Record<string, (globalState: GlobalState<State, Ghost>) => boolean>>
    | undefined;
  /** The maximum number of restarts in a behaviour, over all hosts. Unlimited by default. */
  readonly restarts?: number;
  /** Defaults to `state`. */
  readonly ghost?: GhostKind;
  /** The renamings for symmetry reduction. */
  readonly symmetry?: Symmetry<Message>;
  /** Whether stuttering steps are counted if the ghost is not part of the state. Defaults to true. */
  readonly countsIdle?: boolean;
  /** Expensive invariants are checked in one of this many states. Defaults to 1. */
  readonly sampleEvery?: number;
  /** Formats a state. After a step, showing only the host that moved may be enough. */
  readonly showState?: (
    s: SystemState<State, Message, Ghost>,
    moved?: HostPart<State, Message, Ghost>,
  ) => string;
}

/** A state to start exploring from, in which the system may already have been running. */
export interface InitialSystemState<State, Message, Ghost> {
  readonly states: readonly State[];
  /** The sent packets that may still arrive; all others are lost. */
  readonly packets: readonly Packet<Message>[];
  readonly ghost: Ghost;
}
