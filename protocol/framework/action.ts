/**
 * # Hosts and their actions
 *
 * A host is a state machine whose steps are called *actions*. An action is a pure function. From the state of the host
 * and an *input* it computes the next state and the packets to send. The input is everything else that the step depends
 * on: the received packet, the clock reading, and a *choice* if the action is nondeterministic. So the same state and
 * the same input always lead to the same step.
 *
 * This definition is used in two ways:
 *
 * - To *explore* a protocol, try every action with every input that its guard allows.
 * - To *check* an observed step, take the action with its name, and see whether some input leads to what was
 *   observed.
 */
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import type { Verdict } from '../../spec/framework/verdict.ts';

/** The input of an action that receives no packet. */
export interface LocalInput<Choice = unknown> {
  /**
   * The reading of the host's clock, in milliseconds. It has no meaning for actions that do not
   * read the clock.
   */
  readonly now: number;
  /** Resolves the action's nondeterminism, if it has any. */
  readonly choice: Choice;
}

/** The input of an action that receives a packet. */
export interface PacketInput<Message, Choice = unknown> extends LocalInput<Choice> {
  readonly packet: Packet<Message>;
}

/** The result of an action: the next state of the host, and the packets that it sends, in order. */
export interface Step<State, Message> {
  readonly state: State;
  readonly sends: readonly Packet<Message>[];
  /** The chosen values, for display, if the choice itself holds only indices. */
  readonly chose?: readonly unknown[];
  /** The collected messages that the step depends on, if any. */
  readonly used?: readonly unknown[];
}

/** A spontaneous action: the host may take it whenever its guard holds. */
export interface LocalAction<State, Message, Choice = unknown> {
  readonly name: string;
  readonly takes: 'nothing';
  readonly readsClock: boolean;
  /** Whether campaigns sometimes delay the action. Defaults to true for actions that do not read the clock. */
  readonly mayWait?: boolean;
  /**
   * True if the protocol makes progress without this action. A host takes it for reasons outside the protocol, such as
   * a shutdown request. Campaigns take it seldom, and never while they check liveness.
   */
  readonly optional?: boolean;
  /**
   * True if the step changes durable state. A durable host completes such a step only once the change is on disk. If
   * one action of a protocol declares this, all must.
   */
  readonly persists?: boolean;
  /** The possible choices; absent for a deterministic action. The guard may rule out some of them. */
  choices?(state: State, now: number): Iterable<Choice>;
  /** The enabling condition. */
  guard(state: State, input: LocalInput<Choice>): Verdict;
  /** Computes the step. Called only if the guard holds. */
  step(state: State, input: LocalInput<Choice>): Step<State, Message>;
}

/** An action with which the host receives a packet. */
export interface PacketAction<State, Message, Choice = unknown> {
  readonly name: string;
  readonly takes: 'packet';
  /** Whether the action reads the clock, after it has received the packet. */
  readonly readsClock: boolean;
  /** As for a `LocalAction`. */
  readonly persists?: boolean;
  choices?(state: State, now: number, packet: Packet<Message>): Iterable<Choice>;
  guard(state: State, input: PacketInput<Message, Choice>): Verdict;
  step(state: State, input: PacketInput<Message, Choice>): Step<State, Message>;
}

export type Action<State, Message> = LocalAction<State, Message> | PacketAction<State, Message>;

/** The protocol of a service in one configuration. */
export interface Protocol<State, Message> {
  readonly name: string;
  /** The hosts, in the order of the configuration. */
  readonly hosts: readonly EndPoint[];
  readonly actions: readonly Action<State, Message>[];
  init(me: EndPoint): State;
  /**
   * The state of a host after a crash and restart; absent if hosts must not restart. Actions that change the surviving
   * state declare `persists`.
   */
  readonly restart?: (state: State) => State;
  /** Whether this host may restart; by default all may. */
  readonly mayRestart?: (me: EndPoint) => boolean;
  /** Restricts when those hosts crash; by default they may at any time. */
  readonly failureModel?: {
    /** Whether the host with this index may crash now. `ghost` is the checker's ghost state, if it keeps one. */
    allows(host: number, states: readonly State[], ghost?: unknown): boolean;
    /** The limit for all hosts together, which `allows` enforces. */
    readonly maxRestarts: number | undefined;
  };
  /** A short description of a message, not necessarily unique. */
  describe(msg: Message): string;
}

/** The name of the stuttering step, which every host may take. */
export const IDLE = 'idle';

const NO_PACKETS: readonly never[] = [];

/** The step that changes nothing and sends nothing. */
export const unchanged = <State>(state: State): Step<State, never> => ({
  state,
  sends: NO_PACKETS,
});
