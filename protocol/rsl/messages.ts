/**
 * # Messages
 *
 * The messages between replicas and clients. `1a`, `1b`, `2a` and `2b` are the four messages of Paxos: the request for a
 * promise, the *promise*, the *proposal* and the *vote*. `accepted` is a message of its own: a vote that goes to the
 * leader only.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/{Types,Message}.i.dfy`. New are `accepted`, `chosen`, `voteRequest`, `passedRequest`, `confirm`,
 * `confirmed`, `decisions`, `checkpoint`, `truncate` and `forgotten`, the `chosen` field of `2a`, and the client table and
 * configurations in `appStateSupply`.
 */
import type { AppState } from '../../spec/apps/application.ts';
import type { Bytes } from '../../spec/framework/bytes.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { type Ballot, showBallot } from './ballot.ts';
import type { Constants } from './configuration.ts';

/** A request. Its client and number identify it. */
export interface Request {
  readonly client: EndPoint;
  readonly seqno: number;
  readonly request: Bytes;
}

/** Requests that are executed together, in this order: the value that Paxos agrees on. */
export type Batch = readonly Request[];

/** The length of all requests of a batch together, in bytes. */
export function bytesOf(batch: Batch): number {
  let bytes = 0;
  for (const { request } of batch) bytes += request.length;
  return bytes;
}

/** The number of an operation: its position in the replicated log, counting from 0. */
export type Operation = number;

export interface Vote {
  readonly ballot: Ballot;
  readonly batch: Batch;
}

export type Votes = ReadonlyMap<Operation, Vote>;

/** A vote and its operation. */
export interface CastVote extends Vote {
  readonly operation: Operation;
}

/**
 * A reply as a client receives it: its bytes, or only its length if it is too long for a message or no longer cached.
 */
export type ReplyOrLength = Bytes | number;

/** The latest reply to a client, or its length, and the number of the request. */
export interface CachedReply {
  readonly seqno: number;
  readonly reply: ReplyOrLength;
}

/** The latest reply to each client, in the order in which the clients were last served. */
export type ReplyCache = ReadonlyMap<EndPoint, CachedReply>;

/** The members for the operations from `from` up to the next configuration: see `membership.ts`. */
export interface MemberConfiguration {
  /** Configurations are numbered from 0. */
  readonly number: number;
  readonly from: Operation;
  /** The indices of the voting members. */
  readonly voters: readonly number[];
  /** The non-voting members; unrelated to the role in `learner.ts`. */
  readonly learners: readonly number[];
  /** The index of the next replica that may join. */
  readonly next: number;
  /** The members' public keys and addresses, for servers. Opaque to the protocol. */
  readonly file: Bytes;
}

export type Message =
  /** From a client to any replica; the client is the packet's source. */
  | {
      readonly type: 'request';
      readonly seqno: number;
      readonly request: Bytes;
      /** The client marks the request as read-only, so it needs no log entry: see `reads.ts`. */
      readonly isRead?: true;
    }
  /** To the client: from the replica that proposed the request, and from any replica that receives a retry. */
  | { readonly type: 'reply'; readonly seqno: number; readonly reply: ReplyOrLength }
  /** To the client: its requests up to this number may have been executed, and will not be from now on. */
  | { readonly type: 'forgotten'; readonly seqno: number }
  /** Requests the promise to vote in no lower ballot. */
  | { readonly type: '1a'; readonly ballot: Ballot }
  | Promise1b
  | Accept2a
  /** A vote for the proposal of this ballot, sent to all replicas. */
  | ({ readonly type: '2b' } & CastVote)
  /** A vote for the proposal of this ballot, sent to its proposer only, which knows the batch. */
  | { readonly type: 'accepted'; readonly ballot: Ballot; readonly operation: Operation }
  /** From the leader: all its proposals in this ballot for operations before this one are chosen. */
  | { readonly type: 'chosen'; readonly ballot: Ballot; readonly operation: Operation }
  /** Sent by every replica, periodically. */
  | {
      readonly type: 'heartbeat';
      readonly view: Ballot;
      /** Whether the sender suspects the leader of this view. */
      readonly suspicious: boolean;
      /** The sender has executed all operations before this one, and no crash undoes that. */
      readonly checkpoint: Operation;
    }
  /** The leader of this ballot has enough promises, and proposes operations from this one on. */
  | {
      readonly type: 'startingPhase2';
      readonly ballot: Ballot;
      readonly logTruncationPoint: Operation;
    }
  /**
   * Requests a state in which all operations before this one are executed, and none that was decided in a higher
   * ballot.
   */
  | {
      readonly type: 'appStateRequest';
      readonly ballot: Ballot;
      readonly operation: Operation;
    }
  /** The state of a replica: the answer to such a request. */
  | {
      readonly type: 'appStateSupply';
      /** No operation that is reflected in the state was decided in a higher ballot. */
      readonly ballot: Ballot;
      /** The operation that is to be executed next in this state. */
      readonly operation: Operation;
      readonly app: AppState;
      /** In the order of the cache; absent if the sender is compatible with IronFleet. */
      readonly replyCache: readonly (readonly [EndPoint, CachedReply])[] | undefined;
      /** The highest tracked sequence number that the cache has evicted; absent if there is none. */
      readonly forgotten?: number | undefined;
      /** The members; absent if replicas are fixed. */
      readonly configurations?: readonly MemberConfiguration[] | undefined;
    }
  /** The other answer to such a request: the batches of consecutive executed operations. See `catchUp.ts`. */
  | { readonly type: 'decisions'; readonly decisions: readonly CastVote[] }
  /** Requests the votes for this operation and all later ones. */
  | { readonly type: 'voteRequest'; readonly operation: Operation }
  /** A pending request, forwarded by another replica: see `election.ts`. */
  | { readonly type: 'passedRequest'; readonly request: Request }
  /** From a leader: requests confirmation that no higher ballot is promised. */
  | { readonly type: 'confirm'; readonly ballot: Ballot; readonly round: number }
  /** The answer, which counts for this round only. */
  | { readonly type: 'confirmed'; readonly ballot: Ballot; readonly round: number }
  /** From a replica to itself: its state before this operation becomes its checkpoint. See `backgroundWrites.ts`. */
  | { readonly type: 'checkpoint'; readonly operation: Operation }
  /** From a replica to itself: its votes before this operation are dropped. */
  | { readonly type: 'truncate'; readonly operation: Operation }
  /** Malformed bytes. No replica sends them. */
  | { readonly type: 'invalid' };

/**
 * The promise to vote in no lower ballot than this one, with all votes that the sender has cast from
 * `logTruncationPoint` on.
 */
export interface Promise1b {
  readonly type: '1b';
  readonly ballot: Ballot;
  readonly logTruncationPoint: Operation;
  readonly votes: Votes;
}

/** A proposal, which requests votes for this batch. */
export interface Accept2a extends CastVote {
  readonly type: '2a';
  /**
   * If present, votes go to the proposer only, and all its proposals in this ballot for operations before this one are
   * chosen.
   */
  readonly chosen?: Operation | undefined;
}

/** Whether two requests have the same client and number, which identify them. */
export const isSameRequest = (a: Request, b: Request): boolean =>
  a.client === b.client && a.seqno === b.seqno;

/**
 * Whether `request` need not be executed after `executed`, which is the same request or a later one of its client.
 */
export const isSatisfiedBy = (request: Request, executed: Request): boolean =>
  request.client === executed.client && request.seqno <= executed.seqno;

export const send = ({ me }: Constants, dst: EndPoint, msg: Message): Packet<Message> => ({
  src: me,
  dst,
  msg,
});

/** The packets of a message to all replicas, or to some. A replica sends to itself over the network, too. */
export const broadcast = (
  constants: Constants,
  msg: Message,
  replicas = constants.replicas,
): Packet<Message>[] => replicas.map((dst) => send(constants, dst, msg));

const showBatch = (batch: Batch): string =>
  `[${batch.map(({ client, seqno }) => `${client}#${seqno}`).join(' ')}]`;

/** A short description of a message. */
export function describe(msg: Message): string {
  switch (msg.type) {
    case 'request':
      return `${msg.isRead ? 'read' : 'request'}(#${msg.seqno})`;
    case 'reply':
    case 'forgotten':
      return `${msg.type}(#${msg.seqno})`;
    case '1a':
      return `1a(ballot ${showBallot(msg.ballot)})`;
    case '1b': {
      const votes = [...msg.votes].map(
        ([operation, { ballot, batch }]) =>
          `operation ${operation}: ${showBatch(batch)} in ballot ${showBallot(ballot)}`,
      );
      return `1b(ballot ${showBallot(msg.ballot)}, votes {${votes.join(', ')}} from operation ${msg.logTruncationPoint})`;
    }
    case '2a':
    case '2b': {
      const hasChosen = msg.type === '2a' && msg.chosen !== undefined;
      const suffix = hasChosen ? `, chosen before ${msg.chosen}` : '';
      return `${msg.type}(ballot ${showBallot(msg.ballot)}, operation ${msg.operation}: ${showBatch(msg.batch)}${suffix})`;
    }
    case 'heartbeat': {
      const suspicion = msg.suspicious ? ' suspicious' : '';
      return `heartbeat(view ${showBallot(msg.view)}${suspicion} checkpoint ${msg.checkpoint})`;
    }
    case 'startingPhase2':
      return `startingPhase2(ballot ${showBallot(msg.ballot)}, from operation ${msg.logTruncationPoint})`;
    case 'appStateRequest':
    case 'appStateSupply':
      return `${msg.type}(ballot ${showBallot(msg.ballot)}, operation ${msg.operation})`;
    case 'decisions': {
      const decisions = msg.decisions.map(
        ({ operation, batch }) => `operation ${operation}: ${showBatch(batch)}`,
      );
      return `decisions(${decisions.join(', ')})`;
    }
    case 'voteRequest':
    case 'checkpoint':
    case 'truncate':
      return `${msg.type}(operation ${msg.operation})`;
    case 'passedRequest':
      return `passedRequest(${showBatch([msg.request])})`;
    case 'accepted':
      return `accepted(ballot ${showBallot(msg.ballot)}, operation ${msg.operation})`;
    case 'chosen':
      return `chosen(ballot ${showBallot(msg.ballot)}, before operation ${msg.operation})`;
    case 'confirm':
    case 'confirmed':
      return `${msg.type}(ballot ${showBallot(msg.ballot)}, round ${msg.round})`;
    case 'invalid':
      return 'invalid';
  }
}
