/**
 * # The learner
 *
 * Counts votes. When a quorum has voted for a batch in one ballot, the batch is irrevocably *chosen*, whether or not
 * any replica knows it. When a replica has counted such a quorum, the batch is *decided* for this replica. Votes in
 * different ballots do not add up to a quorum, so a learner counts only votes in the highest ballot that it has seen.
 *
 * **Votes that go to the leader only.** A leader may request that votes go only to itself. Then it alone counts them,
 * and announces the operation before which its proposals are chosen. That is enough for a follower, which has the batch
 * from its own vote. It may trust the leader for two reasons:
 *
 * - *The operation is chosen.* The leader announces only operations that it has executed itself.
 * - *It is chosen with this batch.* It was chosen in the leader's ballot or a lower one, and all ballots from that one on
 *   propose the same batch (see `proposer.ts`). So the leader has proposed it, and the follower has voted for it.
 *
 * The second reason holds only for votes in the ballot of this leader. A vote in an older ballot may be for another
 * batch, so it does not count. This is invariant R38 (`refinement/rsl/invariants/agreement.ts`).
 *
 * See Lamport, "Paxos Made Simple" (2001), section 2.3.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/Learner.i.dfy`, which counts all votes, however far ahead. So do replicas with `compatible`.
 * Votes that go to the leader only are new.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause, type Verdict } from '../../spec/framework/verdict.ts';
import { type Ballot, isBelow, isSame, NO_BALLOT } from './ballot.ts';
import { replicaIndex } from './configuration.ts';
import type { MembershipContext } from './membership.ts';
import type { Batch, CastVote, Operation } from './messages.ts';
import { fromReplica } from './receiving.ts';
import type { RoleReceiver } from './role.ts';

/** The replicas that voted for an operation, by their indices, and the batch. */
export interface VoteTally {
  readonly voters: ReadonlySet<number>;
  readonly batch: Batch;
}

export interface Learner {
  /** The highest ballot in which a vote has arrived. All tallies are of this ballot. */
  readonly maxBallotSeen: Ballot;
  readonly tallies: ReadonlyMap<Operation, VoteTally>;
  /** The latest announcement from the leader with the highest ballot. */
  readonly chosen: ChosenPrefix;
}

/** All proposals of this ballot for operations below `before` are chosen. */
export interface ChosenPrefix {
  readonly ballot: Ballot;
  readonly before: Operation;
}

/** The part of a replica that the learner's actions use. */
export interface LearnerContext extends MembershipContext {
  readonly learner: Learner;
  readonly executor: MembershipContext['executor'] & { readonly decided: unknown };
}

/** Adds the state that a leader needs to count votes for its own proposals. */
interface LeaderContext extends LearnerContext {
  readonly proposer: {
    readonly maxBallotSent1a: Ballot;
    readonly proposed: ReadonlyMap<Operation, Batch>;
  };
}

export const initLearner = (): Learner => ({
  maxBallotSeen: NO_BALLOT,
  tallies: new Map(),
  chosen: { ballot: NO_BALLOT, before: 0 },
});

/** Whether this replica has not yet decided the operation. */
const isUndecided = ({ executor }: LearnerContext, operation: Operation): boolean =>
  executor.operationsComplete < operation
  || (executor.operationsComplete === operation && executor.decided === undefined);

/**
 * Whether an operation is less than two windows ahead of this replica, which bounds the number of tallies. A replica
 * that is further behind catches up by state transfer.
 */
const isWithinReach = (
  { constants: { parameters }, executor }: LearnerContext,
  operation: Operation,
) => parameters.compatible || operation - executor.operationsComplete < 2 * parameters.maxLogLength;

const mayCount = (
  r: LearnerContext,
  { ballot, operation }: Omit<CastVote, 'batch'>,
  src: EndPoint,
): Verdict =>
  clause('its operation is undecided', isUndecided(r, operation))
  ?? clause('its operation is not too far ahead', isWithinReach(r, operation))
  ?? clause('its ballot is not below the highest seen', !isBelow(ballot, r.learner.maxBallotSeen))
  ?? clause('the vote is not yet counted', !isCounted(r, ballot, operation, src));

/** The learner after it has counted a vote. */
function countVote(
  { constants, learner }: LearnerContext,
  { ballot, operation, batch }: CastVote,
  src: EndPoint,
): Learner {
  const { maxBallotSeen, tallies } = learner;
  // A higher ballot begins a new count.
  const counted = isBelow(maxBallotSeen, ballot)
    ? new Map<Operation, VoteTally>()
    : new Map(tallies);
  const before = counted.get(operation);
  const voters = new Set(before?.voters).add(replicaIndex(constants, src));
  counted.set(operation, { voters, batch: before?.batch ?? batch });
  return { ...learner, maxBallotSeen: ballot, tallies: counted };
}

/** Counts one replica's vote. */
export const learn: RoleReceiver<LearnerContext> = fromReplica('2b', {
  name: 'learn',
  guard: (r, vote, src) => mayCount(r, vote, src),
  step: (r, vote, src) => ({ state: { ...r, learner: countVote(r, vote, src) }, sends: [] }),
});

/** Counts a vote that went to this replica only, for its own proposal. */
export const learnAccepted: RoleReceiver<LeaderContext> = fromReplica('accepted', {
  name: 'learnAccepted',
  guard: (r, vote, src) =>
    mayCount(r, vote, src)
    ?? clause(
      'it is for a proposal of this replica',
      isSame(vote.ballot, r.proposer.maxBallotSent1a) && r.proposer.proposed.has(vote.operation),
    ),
  step: (r, vote, src) => {
    const batch = r.proposer.proposed.get(vote.operation) ?? [];
    return { state: { ...r, learner: countVote(r, { ...vote, batch }, src) }, sends: [] };
  },
});

/** The learner of a leader after it has voted for its own proposal. */
export const countOwnVote = (r: LearnerContext, vote: CastVote): Learner =>
  mayCount(r, vote, r.constants.me) === undefined ? countVote(r, vote, r.constants.me) : r.learner;

const isNewer = ({ chosen }: Learner, { ballot, before }: ChosenPrefix): boolean =>
  isBelow(chosen.ballot, ballot) || (isSame(chosen.ballot, ballot) && chosen.before < before);

/** Records a leader's announcement, unless it is stale. */
export const recordChosen = (learner: Learner, chosen: ChosenPrefix): Learner =>
  isNewer(learner, chosen) ? { ...learner, chosen } : learner;

/** Handles the leader's announcement of chosen operations. */
export const onChosen: RoleReceiver<LearnerContext> = fromReplica('chosen', {
  name: 'onChosen',
  guard: ({ learner }, { ballot, operation: before }) =>
    clause('more is chosen than this replica knows', isNewer(learner, { ballot, before })),
  step: (r, { ballot, operation: before }) => ({
    state: { ...r, learner: recordChosen(r.learner, { ballot, before }) },
    sends: [],
  }),
});

const isCounted = (
  { constants, learner: { maxBallotSeen, tallies } }: LearnerContext,
  ballot: Ballot,
  operation: Operation,
  src: EndPoint,
): boolean =>
  isSame(ballot, maxBallotSeen)
  && tallies.get(operation)?.voters.has(replicaIndex(constants, src)) === true;

/** The learner without its tallies for operations before `from`. */
export function forgetBefore(l: Learner, from: Operation): Learner {
  const tallies = new Map<Operation, VoteTally>();
  for (const [operation, tally] of l.tallies) if (operation >= from) tallies.set(operation, tally);
  return { ...l, tallies };
}
