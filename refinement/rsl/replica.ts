/**
 * # Comparing replicas (B1)
 *
 * Compares the state of a running replica with its protocol state, field by field and without copies. Order matters in
 * queues and in the reply cache.
 *
 * Batches and promises are immutable, so pairs that compared equal are cached and not compared again. The application
 * state is compared only if the protocol's has changed. The cache is cleared periodically, so that an illegal mutation
 * is also detected.
 */

import type * as batch from '../../impl/rsl/batch.ts';
import type * as running from '../../impl/rsl/configuration.ts';
import type * as impl from '../../impl/rsl/messages.ts';
import type { ReplicaState } from '../../impl/rsl/replicaState.ts';
import type { Acceptor } from '../../protocol/rsl/acceptor.ts';
import type { Ballot } from '../../protocol/rsl/ballot.ts';
import type { CatchUp, Decision } from '../../protocol/rsl/catchUp.ts';
import type { Election } from '../../protocol/rsl/election.ts';
import type { Executor } from '../../protocol/rsl/executor.ts';
import type { ChosenPrefix, Learner, VoteTally } from '../../protocol/rsl/learner.ts';
import type {
  Batch,
  CachedReply,
  MemberConfiguration,
  Promise1b,
  Request,
  Vote,
} from '../../protocol/rsl/messages.ts';
import type { Proposer } from '../../protocol/rsl/proposerState.ts';
import type { ReadRound, Reads } from '../../protocol/rsl/reads.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import type { Retry } from '../../protocol/rsl/retry.ts';
import type { Application, AppState } from '../../spec/apps/application.ts';
import type { Difference } from '../../spec/framework/difference.ts';
import {
  type Comparison,
  compareFields,
  compareMaps,
  compareOptional,
  compareSequences,
  compareSets,
  listComparison,
  mapComparison,
  perHostComparison,
  same,
  sameBytes,
} from '../framework/comparison.ts';

/** Compares replicas that run this application. */
export const replicaComparison = (application: Application): Comparison<ReplicaState, Replica> =>
  perHostComparison(
    (): ReplicaCache => ({ knownEqual: new Map(), app: undefined, comparisons: 0 }),
    (cache) => new ReplicaComparer(application, cache).compare,
  );

/** A replica's cache is cleared after this many comparisons. */
const CACHE_RESET_INTERVAL = 64;

interface ReplicaCache {
  /** Maps objects of the protocol to the objects of the running replica that compared equal to them. */
  readonly knownEqual: Map<object, object>;
  /** The protocol's application state that last compared equal, if any. */
  app: { readonly state: AppState } | undefined;
  comparisons: number;
}

/** Compares running replicas after each of their steps. */
class ReplicaComparer {
  readonly compare: Comparison<ReplicaState, Replica>;
  readonly #application: Application;
  readonly #cache: () => ReplicaCache;

  constructor(application: Application, currentCache: () => ReplicaCache) {
    this.#application = application;
    this.#cache = currentCache;
    const compareAll = buildReplicaComparison(
      (compare) => this.#memoise(compare),
      (actual, expected) => this.#sameApp(actual, expected),
    );
    this.compare = (actual, expected, known) => {
      const cache = currentCache();
      if (cache.comparisons++ % CACHE_RESET_INTERVAL === 0) {
        cache.knownEqual.clear();
        cache.app = undefined;
      }
      return compareAll(actual, expected, known);
    };
  }

  #memoise<A extends object, E extends object>(compare: Comparison<A, E>): Comparison<A, E> {
    return (actual, expected) => {
      const { knownEqual } = this.#cache();
      if (knownEqual.get(expected) === actual) return undefined;
      const diff = compare(actual, expected);
      if (diff === undefined) knownEqual.set(expected, actual);
      return diff;
    };
  }

  /** Compares serialized states: equal states have equal bytes. */
  #sameApp(app: ReplicaState['executor']['app'], state: AppState): Difference | undefined {
    const cache = this.#cache();
    if (cache.app !== undefined && Object.is(cache.app.state, state)) return undefined;
    const diff = sameBytes(app.serialize(), this.#application.serialize(state));
    if (diff === undefined) cache.app = { state };
    return diff;
  }
}

const sameBallot = (actual: impl.Ballot, expected: Ballot): Difference | undefined =>
  actual.seqno === expected.seqno && actual.proposer === expected.proposer
    ? undefined
    : compareBallot(actual, expected);

const compareBallot = compareFields<impl.Ballot, Ballot>({ seqno: same, proposer: same });

const compareRequest = compareFields<batch.Request, Request>({
  client: same,
  seqno: same,
  request: sameBytes,
});

const compareReply = compareFields<impl.CachedReply, CachedReply>({
  seqno: same,
  reply: (reply, expected) =>
    typeof reply === 'number' || typeof expected === 'number'
      ? same(reply, expected)
      : sameBytes(reply, expected),
});

const compareCacheEntry: Comparison<
  readonly [client: string, impl.CachedReply],
  readonly [client: string, CachedReply]
> = ([client, actual], [expectedClient, expected]) =>
  same(client, expectedClient) ?? compareReply(actual, expected);

const compareConfiguration = compareFields<running.MemberConfiguration, MemberConfiguration>({
  number: same,
  from: same,
  voters: listComparison(same),
  learners: listComparison(same),
  next: same,
  file: sameBytes,
});

const compareRetry = compareFields<ReplicaState['retry'], Retry>({
  time: same,
  view: sameBallot,
  operation: same,
  tries: same,
});

const compareElection = compareFields<ReplicaState['election'], Election>({
  view: sameBallot,
  suspectors: compareSets,
  epochEnd: same,
  epochLength: same,
  receivedThisEpoch: listComparison(compareRequest),
  receivedEarlier: listComparison(compareRequest),
});

const compareReads = compareFields<ReplicaState['reads'], Reads>({
  waiting: listComparison(compareRequest),
  rounds: same,
  round: compareOptional(
    compareFields<NonNullable<ReplicaState['reads']['round']>, ReadRound>({
      ballot: sameBallot,
      reads: listComparison(compareRequest),
      operation: same,
      confirmedBy: compareSets,
      deadline: same,
    }),
  ),
});

/** Wraps a comparison so that it caches equal pairs. */
type Memoiser = <A extends object, E extends object>(compare: Comparison<A, E>) => Comparison<A, E>;

type Parts = ReplicaState;
type ImplTally = NonNullable<ReturnType<Parts['learner']['tallies']['get']>>;

function buildReplicaComparison(
  memoise: Memoiser,
  compareApp: Comparison<Parts['executor']['app'], AppState>,
): Comparison<ReplicaState, Replica> {
  const compareBatch = memoise<batch.Batch, Batch>(({ requests }, expected) =>
    compareSequences(requests, expected, compareRequest),
  );
  const compareVote = compareFields<impl.Vote, Vote>({ ballot: sameBallot, batch: compareBatch });
  const comparePromise = memoise(promiseComparison(compareVote));
  const compareProposer = compareFields<Parts['proposer'], Proposer>({
    phase: same,
    requestQueue: listComparison(compareRequest),
    maxBallotSent1a: sameBallot,
    nextOperation: same,
    received1bs: mapComparison(comparePromise),
    highestRequested: mapComparison(same),
    batchDeadline: same,
    proposed: mapComparison(compareBatch),
    toldChosen: same,
  });
  const compareAcceptor = compareFields<Parts['acceptor'], Acceptor>({
    maxBallot: sameBallot,
    votes: mapComparison(compareVote),
    lastCheckpointed: listComparison(same),
    logTruncationPoint: same,
  });
  const compareTally = compareFields<ImplTally, VoteTally>({
    voters: compareSets,
    batch: compareBatch,
  });
  const compareLearner = compareFields<Parts['learner'], Learner>({
    maxBallotSeen: sameBallot,
    tallies: mapComparison(compareTally),
    chosen: compareFields<Parts['learner']['chosen'], ChosenPrefix>({
      ballot: sameBallot,
      before: same,
    }),
  });
  const compareExecutor = compareFields<Parts['executor'], Executor>({
    app: compareApp,
    operationsComplete: same,
    maxBallotReflected: sameBallot,
    replyCache: listComparison(compareCacheEntry),
    forgotten: same,
    configurations: compareOptional(listComparison(compareConfiguration)),
    decided: compareOptional(compareVote),
    // A running replica has the state of its checkpoint only on disk.
    checkpoint: (actual, expected) => same(actual, expected?.operationsComplete),
  });
  return compareFields<ReplicaState, Replica>({
    constants: 'constant',
    nextHeartbeat: same,
    retry: compareRetry,
    proposer: compareProposer,
    election: compareElection,
    acceptor: compareAcceptor,
    learner: compareLearner,
    executor: compareExecutor,
    reads: compareReads,
    catchUp: catchUpComparison(memoise, compareBatch),
    pendingCheckpoint: (actual, expected) => same(actual, expected?.operationsComplete),
    forwarded: mapComparison(same),
  });
}

function catchUpComparison(
  memoise: Memoiser,
  compareBatch: Comparison<batch.Batch, Batch>,
): Comparison<Parts['catchUp'], CatchUp> {
  const compareDecision = compareFields<impl.Decision, Decision>({
    ballot: sameBallot,
    operation: same,
    batch: compareBatch,
  });
  const compareDecisions = listComparison(memoise(compareDecision));
  return compareFields({ log: compareDecisions, fetched: compareDecisions, graceBytes: same });
}

const promiseComparison = (
  compareVote: Comparison<impl.Vote, Vote>,
): Comparison<impl.Promise1b, Promise1b> =>
  compareFields<impl.Promise1b, Promise1b>({
    type: same,
    ballot: sameBallot,
    logTruncationPoint: same,
    votes: (actual, expected) => compareMaps(new Map(actual), expected, compareVote),
  });
