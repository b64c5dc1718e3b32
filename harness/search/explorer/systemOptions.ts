/** # What a model of a system may be told */
import type { GlobalState } from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { GhostKind } from './ghostParts.ts';
import type { HostPart } from './hostParts.ts';
import type { HostStepsOptions } from './hostSteps.ts';
import type { Symmetry } from './symmetry.ts';
import type { SystemState } from './systemState.ts';

export interface SystemOptions<Message, Spec> {
  /** What the model is called; by default, as the protocol. */
  readonly name?: string;
  /** Packets from outside that may arrive at any time, any number of times. */
  readonly strangers?: readonly Packet<Message>[];
  /** What clocks read; an action that reads the clock may read any of these. */
  readonly clockReadings?: readonly number[];
  /** Whether steps that change nothing are visited one by one, as questions of fairness need it. */
  readonly separate?: boolean;
  /** How much is remembered, in units of some hundred bytes, before all of it is forgotten. */
  readonly maxRemembered?: number;
  /** The state of the specification for a reader. */
  readonly showSpec?: (spec: Spec) => string;
}

/** What an instance of a system may be besides. */
export interface InstanceOptions<State, Message, Ghost, Spec>
  extends SystemOptions<Message, Spec>,
    HostStepsOptions<State, Message> {
  /** Where behaviours begin; by default, where the protocol says. */
  readonly beginning?: Beginning<State, Message, Ghost>;
  /** What clients, who are no hosts, may send in a state. */
  readonly clients?: ((whole: GlobalState<State, Ghost>) => Iterable<Packet<Message>>) | undefined;
  /** States for which this is false are checked, but not gone on from. */
  readonly constraint?: ((whole: GlobalState<State, Ghost>) => boolean) | undefined;
  /** Coverage goals: what should be so in some states. */
  readonly sometimes?:
    | Readonly<Record<string, (whole: GlobalState<State, Ghost>) => boolean>>
    | undefined;
  /** How many times hosts stop and start again in a behaviour, all together; by default, any number. */
  readonly restarts?: number;
  /** How the ghost belongs to a state; by default, it is a part of it. */
  readonly ghost?: GhostKind;
  /** Renamings under which nothing changes but names. */
  readonly symmetry?: Symmetry<Message>;
  /** Whether steps that change nothing are counted, where the ghost is no part of a state; by default they are. */
  readonly countsIdle?: boolean;
  /** The laws that take long are asked of one state in so many; by default of all. */
  readonly sampleEvery?: number;
  /** A state for a reader; if it follows a step, the host that moved may be enough. */
  readonly showState?: (
    s: SystemState<State, Message, Ghost>,
    moved?: HostPart<State, Message, Ghost>,
  ) => string;
}

/** A state of a system that has been running. */
export interface Beginning<State, Message, Ghost> {
  readonly states: readonly State[];
  /** Of the packets that were sent, those that may still arrive; the others are lost. */
  readonly packets: readonly Packet<Message>[];
  readonly ghost: Ghost;
}
