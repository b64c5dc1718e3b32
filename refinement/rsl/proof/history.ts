/**
 * # The history of a replicated service
 *
 * The state of the abstract protocol: everything that has happened, as sets of facts. Crashes and log truncation erase none
 * of it. There may be any number of replicas, ballots and operations. Replicas are named by their indices.
 */
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type { Batch, Message, Operation, Request } from '../../../protocol/rsl/messages.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { isMajority } from '../../framework/proof/facts.ts';
import type { Observed } from '../../framework/proof/statement.ts';
import type { RslTypes, Setting } from '../statement.ts';
import type { ReplicatedState } from '../survival.ts';

/** The voters of an operation, as a replica has used them. */
export interface Electorate {
  readonly operation: Operation;
  readonly voters: readonly number[];
}

/** An acceptor will vote in no lower ballot. */
export interface PromiseFact {
  readonly acceptor: number;
  readonly ballot: Ballot;
}

export interface Proposal {
  readonly ballot: Ballot;
  readonly operation: Operation;
  readonly batch: Batch;
}

/** A vote for the proposal of a ballot. */
export interface VoteFact {
  readonly acceptor: number;
  readonly ballot: Ballot;
  readonly operation: Operation;
}

/** A state that a replica has reached. None of its operations was decided in a ballot above `reflected`. */
export interface Execution {
  readonly state: ReplicatedState;
  readonly reflected: Ballot;
}

/** A request that took effect, at an index of its batch. */
export interface LogEntry {
  readonly before: ReplicatedState;
  readonly index: number;
  readonly request: Request;
  readonly reply: Bytes;
}

/** A leader's attempt to answer reads, once it has executed all operations before `operation`. */
export interface Round {
  readonly ballot: Ballot;
  readonly number: number;
  readonly operation: Operation;
  readonly reads: readonly Request[];
}

/** An operation that was decided before a round began. */
export interface Precedence {
  readonly round: Round;
  readonly operation: Operation;
}

export interface Confirmation {
  readonly acceptor: number;
  readonly ballot: Ballot;
  readonly number: number;
}

/** All reads of a round are answered from this state. */
export interface Answer {
  readonly round: Round;
  readonly state: ReplicatedState;
}

/** A replica has reported that no restart takes it back before this operation. */
export interface Checkpoint {
  readonly replica: number;
  readonly operation: Operation;
}

export interface History extends Observed<RslTypes> {
  /** The state after one more request of a batch: see `stateMachine.ts`. */
  readonly execute: (state: ReplicatedState, request: Request) => ReplicatedState;
  /** The requests that replicas have received from their clients, and those among them that were marked as reads. */
  readonly requests: readonly Request[];
  readonly reads: readonly Request[];
  readonly electorates: readonly Electorate[];
  readonly promises: readonly PromiseFact[];
  readonly proposals: readonly Proposal[];
  readonly votes: readonly VoteFact[];
  /** The proposals that a replica has decided to execute. */
  readonly decisions: readonly Proposal[];
  readonly executions: readonly Execution[];
  readonly log: readonly LogEntry[];
  readonly rounds: readonly Round[];
  readonly precedences: readonly Precedence[];
  readonly confirmations: readonly Confirmation[];
  readonly answers: readonly Answer[];
  readonly checkpoints: readonly Checkpoint[];
  /** The votes for operations before this one may be dropped: see `truncation.ts`. */
  readonly truncatable: Operation;
}

export const senderOf = (h: History, { src }: Packet<Message>): number =>
  h.setting.replicas.indexOf(src);

export const isReplicaIndex = (h: History, index: number): boolean =>
  0 <= index && index < h.setting.replicas.length;

/** The voters of the operations from `from` up to, but not including, `until`. */
export interface Term {
  readonly from: Operation;
  readonly until: Operation;
  readonly voters: readonly number[];
}

/** A state knows the voters for one window ahead. */
export function termsOf(
  { parameters }: Setting,
  { operation, configurations = [] }: ReplicatedState,
): readonly Term[] {
  const end = operation + parameters.maxLogLength;
  return configurations.map(({ from, voters }, index) => ({
    from,
    until: Math.min(configurations[index + 1]?.from ?? end, end),
    voters,
  }));
}

/** The voters of an operation, if this state knows them. */
export const votersOf = (
  setting: Setting,
  state: ReplicatedState,
  operation: Operation,
): readonly number[] | undefined =>
  setting.members === undefined
    ? setting.replicas.map((_, index) => index)
    : termsOf(setting, state).find(({ from, until }) => from <= operation && operation < until)
        ?.voters;

/** Whether a majority of an operation's voters has a property. */
export const isQuorum = (
  h: History,
  operation: Operation,
  holds: (acceptor: number) => boolean,
): boolean =>
  h.electorates.some(
    (electorate) => electorate.operation === operation && isMajority(electorate.voters, holds),
  );
