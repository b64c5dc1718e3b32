/**
 * # Replica summary
 *
 * The JSON data that a trace records about a replica after each step. Lists and maps are reduced to their sizes. The
 * full state can be reconstructed from the packets, and is checked against these numbers.
 */
import type { Ballot } from './messages.ts';
import type { ReplicaState } from './replicaState.ts';

/** The number and the proposer of a ballot or a view. */
const ballotOf = ({ seqno, proposer }: Ballot): readonly [seqno: number, proposer: number] => [
  seqno,
  proposer,
];

const listOf = (numbers: Iterable<number>): readonly number[] => [...numbers];

export type ReplicaSummary = ReturnType<typeof summarize>;

export function summarize(r: ReplicaState) {
  const { proposer, election, acceptor, learner, executor, retry, reads } = r;
  const { batchDeadline } = proposer;
  return {
    nextHeartbeat: r.nextHeartbeat,
    retryTime: retry.time,
    retryView: ballotOf(retry.view),
    retryOperation: retry.operation,
    retryTries: retry.tries,
    phase: proposer.phase,
    queue: proposer.requestQueue.length,
    /** The highest ballot that the replica has started. */
    ballot: ballotOf(proposer.maxBallotSent1a),
    nextOperation: proposer.nextOperation,
    promises: proposer.received1bs.size,
    /** How many clients have requests queued. */
    requested: proposer.highestRequested.size,
    ...(batchDeadline !== undefined && { batchDeadline }),
    proposed: proposer.proposed.size,
    view: ballotOf(election.view),
    suspectors: listOf([...election.suspectors].sort((a, b) => a - b)),
    epochEnd: election.epochEnd,
    epochLength: election.epochLength,
    waiting: election.receivedThisEpoch.length,
    waitingLonger: election.receivedEarlier.length,
    /** The sizes do not show which requests were dropped. */
    ...(election.lastDropped && { dropped: election.lastDropped }),
    /** The ballot that it has promised. */
    promised: ballotOf(acceptor.maxBallot),
    votes: acceptor.votes.size,
    /** The announced checkpoint of each replica, by index. */
    checkpoints: listOf(acceptor.lastCheckpointed),
    truncationPoint: acceptor.logTruncationPoint,
    /** The highest ballot in which it has seen a vote. */
    seen: ballotOf(learner.maxBallotSeen),
    tallies: learner.tallies.size,
    complete: executor.operationsComplete,
    reflected: ballotOf(executor.maxBallotReflected),
    replies: executor.replyCache.size,
    decided: executor.decided !== undefined,
    /** Absent if the replica is not durable. */
    ...(executor.checkpoint !== undefined && { checkpoint: executor.checkpoint }),
    /** The number of pending reads, and of confirmation rounds so far. */
    reads: reads.waiting.length + (reads.round?.reads.length ?? 0),
    rounds: reads.rounds,
    confirmations: reads.round?.confirmedBy.size ?? 0,
    /** The numbers of the known configurations. Absent if membership is fixed. */
    ...(executor.configurations && {
      configurations: listOf(executor.configurations.map(({ number }) => number)),
    }),
  };
}
