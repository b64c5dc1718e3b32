/**
 * # What a proof is about
 *
 * A system in one configuration, given twice: as the refinement that campaigns run, and as the same functions applied to
 * symbolic values. The first confirms counterexamples, and the second is compared with it.
 */

import type { ChannelGuarantees } from '../../../protocol/framework/described/network.ts';
import type {
  GlobalState,
  SystemRefinement,
} from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { AnyMessage, Messages } from '../../../spec/framework/support/messages.ts';
import type { Bool, Int } from '../smt/terms.ts';
import { type Execution, execute } from '../symbolic/context.ts';
import type { Items } from '../symbolic/items.ts';
import { atSite } from '../symbolic/tooLarge.ts';
import type { Type } from '../symbolic/types.ts';
import type { RecordValue, Value } from '../symbolic/values.ts';

/** The conditions that are not invariants. */
export const NO_EXCEPTION = 'no function throws';
export const REFINES = 'B3 (protocol refines specification)';
export const CORRESPONDS = 'B4 (packets match specification)';
/** A view with memory stays the same if it is computed again. So it does not matter whether a checker skips that. */
export const STABLE_VIEW = '`spec.view` changes only with the state';

export type Fields = Readonly<Record<string, unknown>>;
export type AnyPacket = Packet<AnyMessage>;

export interface ConcreteState {
  readonly hosts: readonly Fields[];
  readonly ghost: unknown;
  /** Present if `spec.view` reads the previous view, which is then part of the state. */
  readonly view?: unknown;
  /** The packets of hosts that may still arrive or were collected, oldest first. */
  readonly packets: readonly AnyPacket[];
}

export interface ConcreteStep {
  readonly host: number;
  readonly action: string;
  readonly packet: AnyPacket | undefined;
  readonly chose: readonly unknown[];
  readonly sends: readonly AnyPacket[];
  readonly after: ConcreteState;
}

/** An action or the restart of one host. */
export interface Transition {
  readonly host: number;
  readonly action: string;
  /** The type of the message that it receives. */
  readonly type?: string;
  /** True if a client or a stranger has sent that message. */
  readonly isExternal?: boolean;
}

export const INITIAL_STATE = 'the initial state';

/** The step in which the packet of a client or a stranger enters the network. */
export const FORGE = 'an external sender sends';

export interface Subject {
  readonly hosts: readonly string[];
  /** Sentences that say which behaviours the claim covers. */
  readonly scope: readonly string[];
  /** The names of the hosts that run the same program. */
  readonly roles: readonly (readonly string[])[];
  readonly messages: Messages;
  /** Who sends messages besides hosts. Strangers can do all that clients can. */
  readonly externalSender: 'client' | 'stranger' | undefined;
  /** The messages that they may send, by type. */
  readonly forgeable: ReadonlyMap<string, Type>;
  /** `undefined` for a lossy network. */
  readonly channels: ChannelGuarantees | undefined;
  readonly collects: readonly string[];
  readonly transitions: readonly Transition[];
  /** The user's functions, or tables of them. */
  readonly code: readonly unknown[];
  /** The fields of the records that the framework passes to them, other than states and messages. */
  readonly fixedFields: readonly (readonly string[])[];
  readonly concrete: ConcreteSystem;
  readonly symbolic: SymbolicSystem;
}

// biome-ignore lint/suspicious/noExplicitAny: each subject has its own types, and only passes values to its own refinement
type Any = any;

/** A state as the refinement represents it. */
export interface Embedded extends GlobalState<Any, Any> {
  readonly refinement: SystemRefinement<Any, Any, Any, Any>;
}

export interface ConcreteSystem {
  /** All initial states, or examples if there are infinitely many. */
  readonly initial: readonly Embedded[];
  embed(state: ConcreteState): Embedded;
  project(state: Embedded): Omit<ConcreteState, 'packets'>;
  /** The states that a host may have after a restart. */
  restarts(
    state: Embedded,
    host: number,
  ): readonly { readonly state: unknown; readonly choice?: readonly number[] }[];
}

export interface SymbolicState {
  readonly hosts: readonly RecordValue[];
  readonly ghost: Value;
  readonly view?: Value;
}

/** An evaluated predicate. */
export interface Condition extends Execution<Bool> {
  readonly name: string;
}

export const condition = (name: string, holds: () => Bool): Condition => ({
  name,
  ...atSite({ condition: name }, () => execute(holds)),
});

/** A call of `choose` or `quorum`, which happens if `guard` holds. Its result is the input of this name. */
export interface Choice {
  readonly input: string;
  readonly guard: Bool;
  readonly quorum?: Items;
  /** The size of a quorum whose items are unbounded. */
  readonly size?: Int;
}

/** The name of the input that holds the option which a call of `choose` has returned. */
export const chosenValueOf = (input: string): string => `${input}.value`;

export interface SymbolicStep {
  readonly isEnabled: Bool;
  readonly after: SymbolicState;
  readonly sends: Items;
  readonly choices: readonly Choice[];
  /** None of them may happen, whether or not the step is enabled. */
  readonly failures: Condition['failures'];
  /** B3, and invariants of steps. */
  conditions(): readonly Condition[];
}

export interface SymbolicInput {
  readonly packet: RecordValue | undefined;
  readonly now: Value;
  /** Any packet of this type that a host may have sent, or `undefined` if there is none. */
  anyPacket(type: string, input: string): RecordValue | undefined;
}

/** A problem in the user's code. */
export interface Finding {
  readonly message: string;
  /** What to do instead. */
  readonly hint: string;
  /** `file:line`, with an absolute path. */
  readonly location?: string | undefined;
}

export interface SymbolicSystem {
  /** The step into any initial state. */
  initial(): SymbolicStep;
  step(state: SymbolicState, transition: Transition, input: SymbolicInput): SymbolicStep;
  invariants(state: SymbolicState): readonly Condition[];
  packetInvariants(packet: Value, state: SymbolicState): readonly Condition[];
  pairInvariants?(first: Value, second: Value, state: SymbolicState): readonly Condition[];
  correspondence(packet: Value, state: SymbolicState): readonly Condition[];
  /** Interprets the functions that are no part of the claim, for their side effects. */
  runUnproved(state: SymbolicState): void;
  /** After all of the above have been used, finds a part of the specification that checks nothing. */
  findEmptyCheck(state: SymbolicState): Finding | undefined;
}

/** Adds the transitions for the packets of clients or strangers. */
export const withExternalPackets = (
  transitions: readonly Transition[],
  hosts: readonly string[],
  types: readonly string[],
): readonly Transition[] => [
  ...transitions,
  ...[
    ...hosts.flatMap((_, host) => types.map((type) => ({ host, action: FORGE, type }))),
    ...transitions.filter(({ type }) => type !== undefined && types.includes(type)),
  ].map((transition) => ({ ...transition, isExternal: true })),
];

export const LOSSY_SCOPE = 'The network may lose, delay, duplicate and reorder packets.';
export const STRANGER_SCOPE = 'Strangers may send any message.';
export const clientScope = (types: readonly string[]): string =>
  `Any number of clients may send any ${types.map((type) => `\`${type}\``).join(' or ')} at any time.`;
export const restartScope = (mayRestart: boolean): string =>
  mayRestart ? 'Durable hosts may restart at any time.' : 'Hosts do not restart.';
