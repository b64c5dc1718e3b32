/**
 * # Hosts and their actions
 *
 * A host is a state machine whose steps are called *actions*. An action is a pure function. From the state of the
 * host and an *input* it computes the next state and the packets to send. The input is everything else that the step
 * depends on: the packet that it receives, the reading of the clock, and a *choice*, if the protocol leaves something
 * open. So the same state and the same input always lead to the same step.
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
  /** What is chosen, by an action that leaves something open. */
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
  /** The values that were chosen, for a reader, where the choice only says which ones of several. */
  readonly chose?: readonly unknown[];
  /** The collected messages without which the step is not possible, if there are any. */
  readonly used?: readonly unknown[];
}

/** An action that the host takes on its own, at any time that its guard allows. */
export interface LocalAction<State, Message, Choice = unknown> {
  readonly name: string;
  readonly takes: 'nothing';
  readonly readsClock: boolean;
  /** Whether campaigns delay it at times; by default those that read no clock. */
  readonly mayWait?: boolean;
  /**
   * Whether the protocol makes progress without it. A host takes such a step for reasons that the protocol does not
   * know, for example because it is told to stop. Campaigns take it seldom, and never where progress is promised.
   */
  readonly optional?: boolean;
  /**
   * Whether the step changes what a restart keeps. A durable host takes such a step only once the
   * change is on disk. If one action of a protocol declares this, all must.
   */
  readonly persists?: boolean;
  /** The possible choices; absent if nothing is left open. The guard may refuse some of them. */
  choices?(state: State, now: number): Iterable<Choice>;
  /** When the action may be taken. */
  guard(state: State, input: LocalInput<Choice>): Verdict;
  /** The step. It is computed only if the guard allows it. */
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
   * The state of a host that has stopped without warning and starts again; absent if hosts must not
   * start again. The actions that change what it keeps declare `persists`.
   */
  readonly restart?: (state: State) => State;
  /** Whether this host may restart; by default all may. */
  readonly mayRestart?: (me: EndPoint) => boolean;
  /** A short text for a message. Different messages may have the same. */
  describe(msg: Message): string;
}

/** The name of the step in which nothing happens. Every host may take it. */
export const IDLE = 'idle';

const NOTHING: readonly never[] = [];

/** The step that changes nothing and sends nothing. */
export const unchanged = <State>(state: State): Step<State, never> => ({ state, sends: NOTHING });
