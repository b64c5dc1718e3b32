/**
 * # Comparing replicas with summaries (B1)
 *
 * A trace does not contain the complete states of running replicas, only counters and sizes. The checker replays the
 * packets through the protocol to compute the complete state, and compares each number with it. An error that a summary
 * does not show is detected later, in the packets that the replica sends.
 */

import type { ReplicaSummary } from '../../impl/rsl/summary.ts';
import type { Ballot } from '../../protocol/rsl/ballot.ts';
import type { MembershipOptions } from '../../protocol/rsl/configuration.ts';
import type { Message } from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import type { EvictionChoice } from '../../protocol/rsl/replyCache.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { State } from '../../spec/replication/service.ts';
import { summaryComparison } from '../framework/comparison.ts';
import type { Refinement } from '../framework/monitor.ts';
import type { RslGhost } from './ghost.ts';
import {
  choiceFromSends,
  dropChoice,
  type HostParameters,
  messageReaders,
  protocolParameters,
  type ReplicatedApplication,
} from './host.ts';
import { servedApplication } from './servedApplication.ts';
import { rslRefinement } from './service.ts';

const pair = ({ seqno, proposer }: Ballot): readonly [number, number] => [seqno, proposer];

/** Finds where a summary differs from a state of the protocol. */
export const compareSummary = summaryComparison<Omit<ReplicaSummary, 'dropped'>, Replica>({
  nextHeartbeat: (r) => r.nextHeartbeat,
  retryTime: ({ retry }) => retry.time,
  retryView: ({ retry }) => pair(retry.view),
  retryOperation: ({ retry }) => retry.operation,
  retryTries: ({ retry }) => retry.tries,
  phase: ({ proposer }) => proposer.phase,
  queue: ({ proposer }) => proposer.requestQueue.length,
  ballot: ({ proposer }) => pair(proposer.maxBallotSent1a),
  nextOperation: ({ proposer }) => proposer.nextOperation,
  promises: ({ proposer }) => proposer.received1bs.size,
  requested: ({ proposer }) => proposer.highestRequested.size,
  batchDeadline: ({ proposer }) => proposer.batchDeadline,
  proposed: ({ proposer }) => proposer.proposed.size,
  view: ({ election }) => pair(election.view),
  suspectors: ({ election }) => [...election.suspectors].sort((a, b) => a - b),
  epochEnd: ({ election }) => election.epochEnd,
  epochLength: ({ election }) => election.epochLength,
  waiting: ({ election }) => election.receivedThisEpoch.length,
  waitingLonger: ({ election }) => election.receivedEarlier.length,
  promised: ({ acceptor }) => pair(acceptor.maxBallot),
  votes: ({ acceptor }) => acceptor.votes.size,
  checkpoints: ({ acceptor }) => acceptor.lastCheckpointed,
  truncationPoint: ({ acceptor }) => acceptor.logTruncationPoint,
  seen: ({ learner }) => pair(learner.maxBallotSeen),
  tallies: ({ learner }) => learner.tallies.size,
  complete: ({ executor }) => executor.operationsComplete,
  reflected: ({ executor }) => pair(executor.maxBallotReflected),
  replies: ({ executor }) => executor.replyCache.size,
  decided: ({ executor }) => executor.decided !== undefined,
  checkpoint: ({ executor }) => executor.checkpoint?.operationsComplete,
  reads: ({ reads }) => reads.waiting.length + (reads.round?.reads.length ?? 0),
  rounds: ({ reads }) => reads.rounds,
  confirmations: ({ reads }) => reads.round?.confirmedBy.size ?? 0,
  configurations: ({ executor }) => executor.configurations?.map(({ number }) => number),
});

/**
 * All checks of replicas whose states are known only from summaries. Throws a RangeError if the replicas or the
 * parameters are invalid.
 */
export const summaryRefinement = (
  replicated: ReplicatedApplication,
  replicas: readonly EndPoint[],
  parameters: HostParameters,
  members?: MembershipOptions,
): Refinement<ReplicaSummary, Replica, Message, RslGhost, State> => {
  const { application } = replicated;
  return {
    ...rslRefinement(
      servedApplication(application, parameters),
      replicas,
      protocolParameters(parameters),
      members,
    ),
    ...messageReaders(replicated, parameters),
    compare: compareSummary,
    choiceOf: (step) => {
      if (step.action === 'dropRequests') return dropChoice(step.impl.dropped);
      return parameters.compatible && step.action === 'execute'
        ? lruEvictionChoice(step.before)
        : choiceFromSends(step);
    },
  };
};

/**
 * The clients that a compatible replica evicts from its reply cache. A summary does not show them, so this assumes LRU
 * eviction, as in running replicas.
 */
function lruEvictionChoice({
  constants,
  executor: { replyCache, decided },
}: Replica): EvictionChoice {
  const { maxCachedReplies } = constants.parameters;
  const cached = new Set(replyCache.keys());
  const evicted = new Set<EndPoint>();
  for (const { client } of decided?.batch ?? []) {
    cached.delete(client);
    cached.add(client);
    evicted.delete(client);
    if (cached.size <= maxCachedReplies) continue;
    for (const oldest of cached) {
      cached.delete(oldest);
      evicted.add(oldest);
      break;
    }
  }
  return { forget: [...evicted] };
}
