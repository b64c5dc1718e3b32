/**
 * # Multi-Paxos, without messages
 *
 * What acceptors, proposers and learners may do, and why all decisions for an operation have the same batch.
 *
 * A proposal is *chosen* once a quorum has voted for it. It is *blocked* once a quorum has promised a higher ballot without
 * having voted for it. Quorums intersect, so no proposal is both. And a proposal blocks all lower ones that have another batch.
 *
 * Compare Lamport's `Voting.tla`: `isSafe` is its `ShowsSafeAt`. See also Padon and others, "Paxos Made EPR" (2017).
 */
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type { Operation, Request } from '../../../protocol/rsl/messages.ts';
import { MAX_REQUEST_BYTES } from '../../../spec/apps/application.ts';
import { added, has, identical, implies, keeps } from '../../framework/proof/facts.ts';
import type { AbstractProtocol } from '../../framework/proof/layeredProof.ts';
import { atMost, below, same } from '../values.ts';
import { type History, isQuorum, type Proposal } from './history.ts';

export const hasVoted = (
  h: History,
  acceptor: number,
  { ballot, operation }: Pick<Proposal, 'ballot' | 'operation'>,
): boolean => has(h.votes, { acceptor, ballot, operation });

const hasPromised = (h: History, acceptor: number, ballot: Ballot): boolean =>
  has(h.promises, { acceptor, ballot });

export const isChosen = (h: History, proposal: Proposal): boolean =>
  isQuorum(h, proposal.operation, (acceptor) => hasVoted(h, acceptor, proposal));

const isBlocked = (h: History, proposal: Proposal): boolean =>
  isQuorum(
    h,
    proposal.operation,
    (acceptor) =>
      !hasVoted(h, acceptor, proposal)
      && h.promises.some(
        (promise) => promise.acceptor === acceptor && below(proposal.ballot, promise.ballot),
      ),
  );

/** Whether a quorum has promised a ballot, and all its votes for an operation in lower ballots are `allowed`. */
export const hasPromisedWith = (
  h: History,
  ballot: Ballot,
  operation: Operation,
  allowed: (voted: Ballot) => boolean,
): boolean =>
  isQuorum(
    h,
    operation,
    (acceptor) =>
      hasPromised(h, acceptor, ballot)
      && h.votes.every((vote) =>
        implies(
          vote.acceptor === acceptor && vote.operation === operation && below(vote.ballot, ballot),
          () => allowed(vote.ballot),
        ),
      ),
  );

/** A quorum has promised the ballot. If it has voted before, an earlier proposal of this batch is as high as its votes. */
const isSafe = (
  h: History,
  { ballot, operation, batch }: Proposal,
  earlier: readonly Proposal[],
): boolean =>
  hasPromisedWith(h, ballot, operation, (voted) =>
    earlier.some(
      (highest) =>
        highest.operation === operation
        && identical(highest.batch, batch)
        && atMost(voted, highest.ballot)
        && below(highest.ballot, ballot),
    ),
  );

/** Whether a relation holds between any two proposals for the same operation. */
export const everyPair = (
  proposals: readonly Proposal[],
  holds: (a: Proposal, b: Proposal) => boolean,
): boolean =>
  proposals.every((a) =>
    proposals.every((b) => implies(a.operation === b.operation, () => holds(a, b))),
  );

export const haveSameBatch = (a: Proposal, b: Proposal): boolean => identical(a.batch, b.batch);

/** A replica has executed all operations before this one, and none was decided in a higher ballot. */
export const isDecidedBefore = (h: History, ballot: Ballot, operation: Operation): boolean =>
  h.executions.some(
    ({ state, reflected }) => operation <= state.operation && atMost(reflected, ballot),
  );

export const isWithinLimit = ({ request }: Request): boolean => request.length <= MAX_REQUEST_BYTES;

const isRequested = (h: History, { batch }: Proposal): boolean =>
  batch.every((request) => has(h.requests, request));

const areForProposals = (votes: History['votes'], proposals: History['proposals']): boolean =>
  votes.every(({ ballot, operation }) =>
    proposals.some((proposal) => proposal.operation === operation && same(proposal.ballot, ballot)),
  );

export const paxos: AbstractProtocol<History> = {
  rules: {
    'no request, promise, proposal, vote or decision is undone': (h, next) =>
      keeps(h.requests, next.requests)
      && keeps(h.promises, next.promises)
      && keeps(h.proposals, next.proposals)
      && keeps(h.votes, next.votes)
      && keeps(h.decisions, next.decisions),

    'a replica accepts no request beyond the limit': (h, next) =>
      added(h.requests, next.requests).every(isWithinLimit),

    /** Phase 1b. A promise is always allowed: it only restricts the acceptor. */
    'a replica promises only for itself': (h, next, me) =>
      added(h.promises, next.promises).every(
        ({ acceptor }) => acceptor === h.setting.replicas.indexOf(me),
      ),

    /** Phase 2a. The proposer of a ballot proposes at most one batch for each operation, which must be safe. */
    'a replica proposes only in its own ballots (R4)': (h, next, me) =>
      added(h.proposals, next.proposals).every(
        ({ ballot }) => ballot.proposer === h.setting.replicas.indexOf(me),
      ),
    'a ballot has one batch for an operation (R3)': (h, next) =>
      added(h.proposals, next.proposals).every((a) =>
        next.proposals.every((b) =>
          implies(a.operation === b.operation && same(a.ballot, b.ballot), () =>
            haveSameBatch(a, b),
          ),
        ),
      ),
    'a proposal is safe (R5)': (h, next) =>
      added(h.proposals, next.proposals).every((proposal) => isSafe(next, proposal, h.proposals)),
    'a proposal has only requests of clients (R27)': (h, next) =>
      added(h.proposals, next.proposals).every((proposal) => isRequested(h, proposal)),

    /** Phase 2b. An acceptor votes for a proposal, unless it has promised a higher ballot. */
    'a replica votes only for itself, and keeps its promises (R9)': (h, next, me) =>
      added(h.votes, next.votes).every(
        ({ acceptor, ballot }) =>
          acceptor === h.setting.replicas.indexOf(me)
          && next.promises.every((promise) =>
            implies(promise.acceptor === acceptor, atMost(promise.ballot, ballot)),
          ),
      ),
    'a vote is for a proposal (R7)': (h, next) =>
      areForProposals(added(h.votes, next.votes), next.proposals),

    /**
     * A learner decides the next operation of its state. Either it has counted a quorum, or the operation was decided before, in
     * no higher ballot.
     */
    'a decided proposal is chosen, or repeats an earlier decision (R24, R38)': (h, next) =>
      added(h.decisions, next.decisions).every(
        (decision) =>
          has(h.proposals, decision)
          && h.executions.some(({ state }) => state.operation === decision.operation)
          && (isChosen(next, decision)
            || isDecidedBefore(h, decision.ballot, decision.operation + 1)),
      ),
  },

  lemmas: {
    'a ballot has one batch for an operation (R3)': (h) =>
      everyPair(h.proposals, (a, b) =>
        implies(same(a.ballot, b.ballot), () => haveSameBatch(a, b)),
      ),
    'a proposal has only requests of clients (R27)': (h) =>
      h.proposals.every((proposal) => isRequested(h, proposal)),
  },

  invariants: {
    'no request exceeds the limit': (h) => h.requests.every(isWithinLimit),
    'a vote is for a proposal (R7)': (h) => areForProposals(h.votes, h.proposals),
    'a quorum has promised the ballot of a proposal': (h) =>
      h.proposals.every(({ ballot, operation }) =>
        isQuorum(h, operation, (acceptor) => hasPromised(h, acceptor, ballot)),
      ),
    'a proposal blocks all lower ones with another batch (R6)': (h) =>
      everyPair(h.proposals, (lower, higher) =>
        implies(below(lower.ballot, higher.ballot) && !haveSameBatch(lower, higher), () =>
          isBlocked(h, lower),
        ),
      ),
    'a decided batch is chosen, in no higher ballot (R24)': (h) =>
      h.decisions.every(
        (decision) =>
          has(h.proposals, decision)
          && h.proposals.some(
            (chosen) =>
              chosen.operation === decision.operation
              && atMost(chosen.ballot, decision.ballot)
              && isChosen(h, chosen),
          ),
      ),
    'all decisions for an operation have the same batch': (h) =>
      everyPair(h.decisions, haveSameBatch),
  },
};
