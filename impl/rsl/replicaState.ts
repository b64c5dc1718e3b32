/**
 * # The observable state of a replica
 *
 * Enough to compare the implementation with the protocol's replica after any step, without copying.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Service } from '../apps/service.ts';
import type { Batch, Request } from './batch.ts';
import type { MemberConfiguration } from './configuration.ts';
import type { Ballot, CachedReply, Decision, Promise1b, Vote } from './messages.ts';

/** A read-only map keyed by operation number. `Map` implements it. */
export interface OperationMap<T> {
  readonly size: number;
  get(operation: number): T | undefined;
  forEach(visit: (value: T, operation: number) => void): void;
}

/** An ordered list of requests. An array implements it. */
export interface RequestList extends Iterable<Request> {
  readonly length: number;
}

export interface ReplicaState {
  /** When the next heartbeat is due, by this replica's clock. */
  readonly nextHeartbeat: number;
  readonly retry: {
    readonly time: number;
    readonly view: Ballot;
    readonly operation: number;
    readonly tries: number;
  };
  readonly proposer: {
    readonly phase: 0 | 1 | 2;
    readonly requestQueue: RequestList;
    readonly maxBallotSent1a: Ballot;
    readonly nextOperation: number;
    readonly received1bs: ReadonlyMap<EndPoint, Promise1b>;
    readonly highestRequested: ReadonlyMap<EndPoint, number>;
    readonly batchDeadline: number | undefined;
    readonly proposed: OperationMap<Batch>;
    /** The leader has announced that its proposals before this operation are chosen. */
    readonly toldChosen: number;
  };
  readonly election: {
    readonly view: Ballot;
    /** Replica indices. */
    readonly suspectors: ReadonlySet<number>;
    readonly epochEnd: number;
    readonly epochLength: number;
    readonly receivedThisEpoch: RequestList;
    readonly receivedEarlier: RequestList;
    /** The choice of the latest `dropRequests`. It is no part of the protocol's state. */
    readonly lastDropped?: readonly [client: EndPoint, seqno: number] | undefined;
  };
  readonly acceptor: {
    readonly maxBallot: Ballot;
    readonly votes: OperationMap<Vote>;
    readonly lastCheckpointed: readonly number[];
    readonly logTruncationPoint: number;
  };
  readonly learner: {
    readonly maxBallotSeen: Ballot;
    readonly tallies: OperationMap<{ readonly voters: ReadonlySet<number>; readonly batch: Batch }>;
    readonly chosen: { readonly ballot: Ballot; readonly before: number };
  };
  readonly executor: {
    readonly app: Service;
    readonly operationsComplete: number;
    readonly maxBallotReflected: Ballot;
    /** In LRU order, oldest first. */
    readonly replyCache: ReadonlyMap<EndPoint, CachedReply>;
    /** The highest tracked sequence number that the cache has evicted, or 0. */
    readonly forgotten: number;
    readonly decided: { readonly batch: Batch; readonly ballot: Ballot } | undefined;
    /** The operation of the latest checkpoint, if the replica is durable. */
    readonly checkpoint?: number | undefined;
    /** Absent if membership is fixed. */
    readonly configurations?: readonly MemberConfiguration[] | undefined;
  };
  readonly reads: {
    readonly waiting: RequestList;
    readonly rounds: number;
    readonly round:
      | {
          readonly ballot: Ballot;
          readonly reads: RequestList;
          readonly operation: number;
          readonly confirmedBy: ReadonlySet<number>;
          readonly deadline: number;
        }
      | undefined;
  };
  readonly catchUp: {
    readonly log: readonly Decision[];
    readonly fetched: readonly Decision[];
    readonly graceBytes: number;
  };
  /** The operation of the checkpoint that is being written. */
  readonly pendingCheckpoint: number | undefined;
  readonly forwarded: ReadonlyMap<EndPoint, number>;
}
