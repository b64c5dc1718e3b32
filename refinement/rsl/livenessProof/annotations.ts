/**
 * # The loop invariants and contracts for liveness and `../stepConditions.ts`
 *
 * They strengthen those of `../proof/annotations.ts`, which explains the form. Each key names a function of
 * `protocol/rsl`, and `r` is the replica before the step.
 */
import type { Abandoned } from '../../../protocol/rsl/forwarding.ts';
import type { Batch, Message, Operation, ReplyCache } from '../../../protocol/rsl/messages.ts';
import type { Proposer } from '../../../protocol/rsl/proposerState.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { isTracked } from '../../../spec/replication/seqnos.ts';
import { countKeys, implies, isMajority } from '../../framework/proof/facts.ts';
import type { Annotations, LoopInvariant } from '../../framework/proof/layeredProof.ts';
import { hasRequest, isCached } from '../liveness.ts';
import type { History } from '../proof/history.ts';
import { isCachedOrSentInFull, sendsNewRepliesInFull } from '../stepConditions.ts';

/** The variables of `executeBatch`. */
interface Executing {
  readonly r: Replica;
  readonly replyCache: ReplyCache;
  readonly forgotten: number;
  readonly replies: readonly Packet<Message>[];
}

/** The variables of `dropQueued`. */
interface Dropping extends Abandoned {
  readonly requestQueue: Batch;
}

type Requested = Pick<Proposer, 'highestRequested'>;

const isPrefix = (before: Batch, after: Batch): boolean =>
  before.every(
    ({ client, seqno }, index) => after[index]?.client === client && after[index]?.seqno === seqno,
  );

const loops: Readonly<Record<string, LoopInvariant<History>>> = {
  /** New replies are sent in full. Unless the cache is full, it has all its earlier requests and those of the batch so far. */
  executeBatch: ({ r, replyCache, forgotten, replies }: Executing, seen: Batch) =>
    sendsNewRepliesInFull(r, replies)
    && [...replyCache].every(([client, { seqno }]) =>
      isCachedOrSentInFull(r, replies, client, seqno),
    )
    && implies(
      !r.constants.parameters.compatible
        && countKeys(replyCache) < r.constants.parameters.maxCachedReplies,
      () =>
        seen.every((request) => isCached({ replyCache, forgotten }, request))
        && [...r.executor.replyCache].every(
          ([client, { seqno }]) => (replyCache.get(client)?.seqno ?? seqno - 1) >= seqno,
        )
        && forgotten >= r.executor.forgotten
        && [...replyCache].every(
          ([client, { seqno }]) =>
            !isTracked(seqno)
            || seqno > r.executor.forgotten
            || isTracked(r.executor.replyCache.get(client)?.seqno ?? 0),
        ),
    ),

  /** A request that stays is no further from the front of the queue. */
  dropQueued: ({ requestQueue, client, seqno }: Dropping, seen: Batch) =>
    requestQueue.length <= seen.length
    && seen.every(
      (request, index) =>
        (request.client === client && request.seqno <= seqno)
        || requestQueue.some(
          (kept, position) =>
            position <= index && kept.client === request.client && kept.seqno === request.seqno,
        ),
    ),

  /** Entries are only deleted, and none is left for an executed request. */
  forgetRequested: ({ highestRequested }: Requested, seen: Batch, _, atFirst: Requested) =>
    [...highestRequested].every(
      ([client, seqno]) =>
        atFirst.highestRequested.get(client) === seqno && !hasRequest(seen, { client, seqno }),
    ),

  /** Requests are only appended, and one that newly counts as queued is in the queue. */
  'giveUpReads.step': ({ r, state: { proposer, election } }: { r: Replica; state: Replica }) =>
    isPrefix(r.proposer.requestQueue, proposer.requestQueue)
    && implies(r.constants.parameters.maxInteger === Number.POSITIVE_INFINITY, () =>
      isPrefix(r.election.receivedThisEpoch, election.receivedThisEpoch),
    )
    && [...proposer.highestRequested].every(
      ([client, seqno]) =>
        r.proposer.highestRequested.get(client) === seqno
        || hasRequest(proposer.requestQueue, { client, seqno }),
    ),
};

const contracts: Annotations<History>['contracts'] = {
  /** An empty contract makes it a pure function of these fields, so the two guards that call it get the same result. */
  isBatchFull: {
    reads: [
      'proposer.requestQueue',
      'constants.parameters.maxBatchSize',
      'constants.parameters.maxBatchBytes',
    ],
  },
};

/** True if an operation's voters are known, and a majority of them has reported a checkpoint at or after it. */
function isReachedByQuorum(
  { constants, executor, acceptor }: Replica,
  operation: Operation,
): boolean {
  const configuration = executor.configurations?.findLast(({ from }) => from <= operation);
  const { lastCheckpointed } = acceptor;
  return (
    configuration !== undefined
    && operation < executor.operationsComplete + constants.parameters.maxLogLength
    && isMajority(
      configuration.voters,
      (voter) => (lastCheckpointed[voter] ?? operation - 1) >= operation,
    )
  );
}

const membershipContracts: Annotations<History>['contracts'] = {
  /** This has a contract because the solver fails on a query in which its search is inlined twice. */
  latestCheckpoint: {
    reads: [
      'acceptor.lastCheckpointed',
      'executor.operationsComplete',
      'executor.configurations',
      'constants.parameters.maxLogLength',
    ],
    ensures: {
      'a quorum has reached the result': (latest: Operation, r: Replica) =>
        implies(
          latest !== 0,
          () => r.acceptor.lastCheckpointed.includes(latest) && isReachedByQuorum(r, latest),
        ),
      'no quorum has reached a later checkpoint': (latest: Operation, r: Replica) =>
        r.acceptor.lastCheckpointed.every((each) =>
          implies(each > latest, () => !isReachedByQuorum(r, each)),
        ),
    },
  },
};

/** Adds these loop invariants and contracts to those of the safety proof, which then proves them. */
export function withLivenessAnnotations<Proof extends Annotations<History>>(
  safety: Proof,
  hasMembers: boolean,
): Proof {
  const joined = { ...safety.loops };
  for (const [name, holds] of Object.entries(loops)) {
    const other = joined[name];
    joined[name] = other ? (...args) => other(...args) && holds(...args) : holds;
  }
  return {
    ...safety,
    loops: joined,
    contracts: { ...safety.contracts, ...contracts, ...(hasMembers && membershipContracts) },
    // The proofs of these functions must know that `filter` keeps the order of the elements.
    needOrder: ['afterExecuting', 'supplyDecisions.step'],
  };
}
