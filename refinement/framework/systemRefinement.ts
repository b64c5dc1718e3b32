/**
 * # How a protocol refines its specification
 *
 * What a checker needs to follow a system of hosts:
 *
 * - its *ghost state* (history variables), which records packets and steps as far as they are needed; hosts never see
 *   it,
 * - the abstraction function, which gives the state of the specification,
 * - the invariants, by their numbers.
 */
import type { Protocol, Step } from '../../protocol/framework/action.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import type { Verdict } from '../../spec/framework/verdict.ts';
import type { NamedInvariants } from './invariantCheck.ts';

/**
 * A step that a host has taken. The monitor, the ghost state, invariants, coverage goals and reports are all given
 * the same object.
 */
export interface SystemStep<State, Message> {
  /** The host's place in the configuration. */
  readonly host: number;
  /**
   * The name of the action; `RESTART` for a host that stopped and started again, and `idle` for one
   * that did nothing.
   */
  readonly action: string;
  readonly before: State;
  readonly packet: Packet<Message> | undefined;
  /** The reading of the host's clock, if it was read and is known. */
  readonly now?: number | undefined;
  /** The world's time, in milliseconds, if it is known. */
  readonly time?: number | undefined;
  /** The choice of an action that leaves something open, if it is known. */
  readonly choice?: unknown;
  readonly step: Step<State, Message>;
}

/** The name under which a restart is reported, which is no action of a protocol. */
export const RESTART = 'restart';

/** The system as an invariant sees it. */
export interface GlobalState<State, Ghost> {
  readonly states: readonly State[];
  readonly ghost: Ghost;
}

export interface SystemRefinement<State, Message, Ghost, Spec> {
  readonly protocol: Protocol<State, Message>;
  /** The initial ghost state, when nothing has been sent. */
  begin(): Ghost;
  /** A copy that `act` and `hear` do not change. */
  copy(ghost: Ghost): Ghost;
  /**
   * The ghost state after a step of a host. It may be the same object, changed in place. To keep
   * the state before, make a copy first.
   */
  act(ghost: Ghost, act: SystemStep<State, Message>): Ghost;
  /**
   * Forgets, in place, what no step to come can refer to, judging by the states of the hosts. The state of the
   * specification may then lack details of the past.
   */
  forget?(ghost: Ghost, states: readonly State[]): void;
  /** The ghost state after a client has sent a packet. */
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
   * Whether that must also hold when a packet is sent again. The explorer, in which packets are never lost, checks each
   * once.
   */
  readonly correspondsAgain?: boolean;
  /** For every new packet, after it is sent. */
  readonly packetInvariants: NamedInvariants<
    [packet: Packet<Message>, whole: GlobalState<State, Ghost>]
  >;
  /**
   * For the host that took the step; for every host if the state of the specification has changed.
   */
  readonly hostInvariants: NamedInvariants<
    [state: State, whole: GlobalState<State, Ghost>, host: number]
  >;
  /** For two successive states of a host, except for a restart. */
  readonly stepInvariants: NamedInvariants<[before: State, after: State]>;
  /** For the states of a host before it stopped and after it has started again. */
  readonly restartInvariants?: NamedInvariants<[before: State, after: State]>;
  /** For the whole system, after every step that has changed something. */
  readonly systemInvariants: NamedInvariants<[whole: GlobalState<State, Ghost>]>;
  /** For the whole system, but only after some steps, because they take long. */
  readonly sampledInvariants: NamedInvariants<[whole: GlobalState<State, Ghost>]>;
  /** Which invariants of hosts and of the whole belong to what the specification promises, such as what clients see. */
  readonly promised?: readonly string[];
}
