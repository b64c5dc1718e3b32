/**
 * # The proposer's state
 *
 * What a leader remembers, and how the other roles update it when a request arrives, an operation is executed or the
 * view changes. The proposer's own actions are in `proposer.ts` and `proposal.ts`.
 *
 * ## Departures from IronFleet
 *
 * Follows `LProposer` of `Protocol/RSL/Proposer.i.dfy`. New are `proposed`, `toldChosen`, restarts, and that executed
 * requests are forgotten.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Acceptor } from './acceptor.ts';
import type { Ballot } from './ballot.ts';
import type { Constants } from './configuration.ts';
import type { LearnerContext } from './learner.ts';
import type { Batch, Operation, Promise1b, Request } from './messages.ts';

export interface Proposer {
  /** 0: not leading; 1: collecting promises; 2: proposing. */
  readonly phase: 0 | 1 | 2;
  /** Requests to propose, in this order. */
  readonly requestQueue: readonly Request[];
  /** The highest ballot that this replica has ever begun. It never begins one twice. */
  readonly maxBallotSent1a: Ballot;
  readonly nextOperation: Operation;
  /** The promises for that ballot, by sender. */
  readonly received1bs: ReadonlyMap<EndPoint, Promise1b>;
  /**
   * For each client the highest number of a request that was queued in this view and is not
   * executed here yet.
   */
  readonly highestRequested: ReadonlyMap<EndPoint, number>;
  /** When a batch is proposed although it is not full, by this replica's clock. */
  readonly batchDeadline: number | undefined;
  /**
   * The proposals in that ballot that are not executed here yet, to be repeated if messages are
   * lost.
   */
  readonly proposed: ReadonlyMap<Operation, Batch>;
  /** The leader has announced that all its proposals for operations before this one are chosen. */
  readonly toldChosen: Operation;
}

/**
 * The part of a replica that the proposer's actions use. They change the proposer, and may truncate the acceptor's log.
 */
export interface ProposerContext extends LearnerContext {
  readonly proposer: Proposer;
  readonly acceptor: Acceptor;
  readonly executor: LearnerContext['executor'] & { readonly maxBallotReflected: Ballot };
  readonly election: {
    readonly view: Ballot;
    readonly receivedEarlier: readonly Request[];
    readonly receivedThisEpoch: readonly Request[];
  };
}

export const NO_PROPOSALS: ReadonlyMap<Operation, Batch> = new Map();

export const initProposer = ({ index }: Constants): Proposer => ({
  phase: 0,
  requestQueue: [],
  maxBallotSent1a: { seqno: 0, proposer: index },
  nextOperation: 0,
  received1bs: new Map(),
  highestRequested: new Map(),
  batchDeadline: undefined,
  proposed: NO_PROPOSALS,
  toldChosen: 0,
});

/** A restarted proposer remembers only which ballots it has begun. */
export const restartProposer = (p: Proposer, constants: Constants): Proposer => ({
  ...initProposer(constants),
  maxBallotSent1a: p.maxBallotSent1a,
});

/** The proposer when a new view begins: it no longer leads, or must begin a new ballot. */
export const stepDown = (p: Proposer): Proposer => ({
  ...p,
  phase: 0,
  requestQueue: [],
  proposed: NO_PROPOSALS,
});

/** Drops the proposals before `operation`, which are executed. */
export function forgetProposed(p: Proposer, operation: Operation): Proposer {
  if (p.proposed.size === 0) return p;
  const proposed = new Map<Operation, Batch>();
  for (const [later, batch] of p.proposed) if (later >= operation) proposed.set(later, batch);
  return { ...p, proposed };
}

/** Forgets that executed requests were queued: from now on the reply cache filters their duplicates. */
export function forgetRequested(
  p: Proposer,
  { parameters }: Constants,
  executed: Iterable<Pick<Request, 'client' | 'seqno'>>,
): Proposer {
  if (parameters.compatible || p.highestRequested.size === 0) return p;
  const highestRequested = new Map(p.highestRequested);
  for (const { client, seqno } of executed) {
    if ((highestRequested.get(client) ?? Infinity) <= seqno) highestRequested.delete(client);
  }
  return { ...p, highestRequested };
}

/** Removes a client's requests up to a number from a leader's queue. They can then be queued again. */
export function dropQueued(
  p: Proposer,
  { client, seqno }: Pick<Request, 'client' | 'seqno'>,
): Proposer {
  if (p.phase === 0) return p;
  const requestQueue: Request[] = [];
  for (const request of p.requestQueue) {
    if (request.client !== client || request.seqno > seqno) requestQueue.push(request);
  }
  const highestRequested = new Map(p.highestRequested);
  if ((highestRequested.get(client) ?? Infinity) <= seqno) highestRequested.delete(client);
  return { ...p, requestQueue, highestRequested };
}

/** Queues a request if this replica leads, unless this one or a later one of its client was queued before. */
export function queueRequest(p: Proposer, request: Request): Proposer {
  const highest = p.highestRequested.get(request.client);
  if (p.phase === 0 || (highest !== undefined && request.seqno <= highest)) return p;
  return {
    ...p,
    requestQueue: [...p.requestQueue, request],
    highestRequested: new Map(p.highestRequested).set(request.client, request.seqno),
  };
}
