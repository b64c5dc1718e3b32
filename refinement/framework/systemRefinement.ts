/**
 * # How a protocol refines its specification
 *
 * To follow a system of hosts, a checker needs:
 *
 * - its *ghost state* (history variables), which records packets and steps as far as they are needed; hosts never see
 *   it,
 * - the abstraction function, which returns the state of the specification,
 * - the invariants, by their numbers.
 */

import type { Protocol, Step } from '../../protocol/framework/action.ts';
import type { ChannelGuarantees } from '../../protocol/framework/described/network.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import type { Verdict } from '../../spec/framework/verdict.ts';
import type { NamedInvariants } from './invariantCheck.ts';

/**
 * A step that a host has taken. The monitor, the ghost state, invariants, coverage goals and reports are all given
 * the same object.
 */
export interface SystemStep<State, Message> {
  /** The host's index in the configuration. */
  readonly host: number;
  /** The name of the action; `RESTART` for a restart, and `idle` if the host did nothing. */
  readonly action: string;
  readonly before: State;
  readonly packet: Packet<Message> | undefined;
  /** The reading of the host's clock, if it was read and is known. */
  readonly now?: number | undefined;
  /** Global time in milliseconds, if known. */
  readonly time?: number | undefined;
  /** The choice made by a nondeterministic action, if known. */
  readonly choice?: unknown;
  readonly step: Step<State, Message>;
  /** For a running host, the packets that its protocol sends in this step, and that it has not sent. */
  readonly unsent?: readonly Packet<Message>[] | undefined;
  /** For a running host, the packets that it has handled in this step, if they are not just `packet`. */
  readonly handled?: readonly Packet<Message>[] | undefined;
  /** For a running host that may differ from its protocol, the protocol's steps that explain this one. */
  readonly explanation?: readonly Pick<SystemStep<State, Message>, 'action' | 'packet'>[];
}

/** The action name reported for a restart, which is not a protocol action. */
export const RESTART = 'restart';

/** The system as an invariant sees it. */
export interface GlobalState<State, Ghost> {
  readonly states: readonly State[];
  readonly ghost: Ghost;
}

/** Evaluates the conditions of a proof on one behaviour. */
export interface ProofCheck<State, Message> {
  /** Evaluates the conditions on a step of the host `me`. `newPackets` are those that it sends for the first time. */
  checkStep(
    me: EndPoint,
    step: SystemStep<State, Message>,
    newPackets: readonly Packet<Message>[],
  ): Verdict;
  /** Evaluates the whole inductive invariant and the theorems, which is expensive. */
  checkState(states: readonly State[]): Verdict;
}

export interface SystemRefinement<State, Message, Ghost, Spec> {
  readonly protocol: Protocol<State, Message>;
  /** The initial ghost state, when nothing has been sent. */
  begin(): Ghost;
  /** Returns a copy that later updates of the ghost state do not affect. */
  copy(ghost: Ghost): Ghost;
  /**
   * Returns the ghost state after a step of a host. May mutate and return its argument, so copy that first to keep the
   * old state.
   */
  act(ghost: Ghost, step: SystemStep<State, Message>): Ghost;
  /**
   * Mutates the ghost state to discard data that no future step can refer to, given the states of the hosts. The state
   * of the specification may then lack details of the past.
   */
  forget?(ghost: Ghost, states: readonly State[]): void;
  /** Returns the ghost state after a client has sent a packet. */
  hear(ghost: Ghost, packet: Packet<Message>): Ghost;
  /**
   * The abstraction function: the state of the specification. It is the same object as before if
   * the step was a stutter.
   */
  spec(ghost: Ghost): Spec;
  readonly init: (s: Spec) => Verdict;
  readonly next: (s: Spec, t: Spec) => Verdict;
  /** B4, for every new packet. */
  readonly correspondence: (packet: Packet<Message>, ghost: Ghost) => Verdict;
  /**
   * Whether `correspondence` must also hold for retransmitted packets. The explorer, in which packets are never lost,
   * checks each packet once.
   */
  readonly correspondsAgain?: boolean;
  /** True if `hear` also gets a packet that was sent before, since a new call may equal an earlier one. */
  readonly hearsAgain?: boolean;
  /** For every new packet, after it is sent. */
  readonly packetInvariants: NamedInvariants<
    [packet: Packet<Message>, globalState: GlobalState<State, Ghost>]
  >;
  /** For any two packets of hosts that may both still arrive. The monitor needs `network` for these. */
  readonly pairInvariants?: NamedInvariants<
    [first: Packet<Message>, second: Packet<Message>, globalState: GlobalState<State, Ghost>]
  >;
  /**
   * For the host that took the step; for every host if the state of the specification has changed.
   */
  readonly hostInvariants: NamedInvariants<
    [state: State, globalState: GlobalState<State, Ghost>, host: number]
  >;
  /** For two successive states of a host, except for a restart. */
  readonly stepInvariants: NamedInvariants<[before: State, after: State]>;
  /** For the states of a host before and after a restart. */
  readonly restartInvariants?: NamedInvariants<[before: State, after: State]>;
  /** For the whole system, after every step that has changed something. */
  readonly systemInvariants: NamedInvariants<[globalState: GlobalState<State, Ghost>]>;
  /** For the whole system, but only periodically, because they are expensive. */
  readonly sampledInvariants: NamedInvariants<[globalState: GlobalState<State, Ghost>]>;
  /**
   * The names of the host and system invariants that count as guarantees of the specification, such as those about what
   * clients see.
   */
  readonly promised?: readonly string[];
}

/** A refinement as the monitor of a behaviour uses it. */
export interface MonitoredRefinement<State, Message, Ghost, Spec>
  extends SystemRefinement<State, Message, Ghost, Spec> {
  /** With this, the monitor checks the packet and pair invariants for packets that may still arrive. */
  readonly network?: { readonly channels: ChannelGuarantees | undefined } | undefined;
  /** A proof whose conditions the monitor evaluates in the first `steps` steps, after all other checks of a step. */
  readonly proof?: {
    readonly steps: number;
    begin(protocol: Protocol<State, Message>): ProofCheck<State, Message>;
  };
}
