/**
 * # Comparing replicas (B1)
 *
 * Compares the state of a running replica with the state that the protocol says it is in, field by field and without
 * copies. Order counts in queues and in the reply cache.
 *
 * Batches and promises never change. So pairs that were found to be equal are remembered, and not compared again. The
 * state of the application is compared only if the protocol's has changed. From time to time everything remembered is
 * forgotten, so that a forbidden change in place is found, too.
 */

import type * as batch from '../../impl/rsl/batch.ts';
import type * as running from '../../impl/rsl/configuration.ts';
import type * as impl from '../../impl/rsl/messages.ts';
import type { ReplicaState } from '../../impl/rsl/replicaState.ts';
import type { Acceptor } from '../../protocol/rsl/acceptor.ts';
import type { Ballot } from '../../protocol/rsl/ballot.ts';
import type { Election } from '../../protocol/rsl/election.ts';
import type { Executor } from '../../protocol/rsl/executor.ts';
import type { ChosenPrefix, Learner, VoteTally } from '../../protocol/rsl/learner.ts';
import type { MemberConfiguration } from '../../protocol/rsl/membership.ts';
import type { Batch, CachedReply, Promise1b, Request, Vote } from '../../protocol/rsl/messages.ts';
import type { Proposer } from '../../protocol/rsl/proposer.ts';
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
  perHostComparison(() => new OneReplica(application).compare);

/** After this many comparisons of a replica, everything remembered of it is forgotten. */
const FORGET_EVERY = 64;

/** Compares one running replica after each of its steps. */
class OneReplica {
  readonly compare: Comparison<ReplicaState, Replica>;
  readonly #application: Application;
  /**
   * For objects of the running replica, the objects of the protocol that were found to be equal.
   */
  readonly #found = new Map<object, object>();
  /** The protocol's application state that was last found to be equal; nothing if not known. */
  #app: { readonly state: AppState } | undefined;

  constructor(application: Application) {
    this.#application = application;
    const inAll = inReplica(
      (compare) => this.#remembering(compare),
      (actual, expected) => this.#sameApp(actual, expected),
    );
    let comparisons = 0;
    this.compare = (actual, expected, known) => {
      if (comparisons++ % FORGET_EVERY === 0) {
        this.#found.clear();
        this.#app = undefined;
      }
      return inAll(actual, expected, known);
    };
  }

  #remembering<A extends object, E extends object>(compare: Comparison<A, E>): Comparison<A, E> {
    return (actual, expected) => {
      if (this.#found.get(expected) === actual) return undefined;
      const differs = compare(actual, expected);
      if (differs === undefined) this.#found.set(expected, actual);
      return differs;
    };
  }

  /** Compares serialized states: equal states have equal bytes. */
  #sameApp(app: ReplicaState['executor']['app'], state: AppState): Difference | undefined {
    if (this.#app !== undefined && Object.is(this.#app.state, state)) return undefined;
    const differs = sameBytes(app.serialize(), this.#application.serialize(state));
    if (differs === undefined) this.#app = { state };
    return differs;
  }
}

const sameBallot = (actual: impl.Ballot, expected: Ballot): Difference | undefined =>
  actual.seqno === expected.seqno && actual.proposer === expected.proposer
    ? undefined
    : inBallot(actual, expected);

const inBallot = compareFields<impl.Ballot, Ballot>({ seqno: same, proposer: same });

const inRequest = compareFields<batch.Request, Request>({
  client: same,
  seqno: same,
  request: sameBytes,
});

const inReply = compareFields<impl.CachedReply, CachedReply>({
  seqno: same,
  reply: (reply, expected) =>
    typeof reply === 'number' || typeof expected === 'number'
      ? same(reply, expected)
      : sameBytes(reply, expected),
});

const inEntry: Comparison<
  readonly [client: string, impl.CachedReply],
  readonly [client: string, CachedReply]
> = ([client, actual], [expectedClient, expected]) =>
  same(client, expectedClient) ?? inReply(actual, expected);

const inConfiguration = compareFields<running.Configuration, MemberConfiguration>({
  number: same,
  from: same,
  voters: listComparison(same),
  learners: listComparison(same),
  next: same,
  file: sameBytes,
});

const inRetry = compareFields<ReplicaState['retry'], Retry>({
  time: same,
  view: sameBallot,
  operation: same,
  tries: same,
});

const inElection = compareFields<ReplicaState['election'], Election>({
  view: sameBallot,
  suspectors: compareSets,
  epochEnd: same,
  epochLength: same,
  receivedThisEpoch: listComparison(inRequest),
  receivedEarlier: listComparison(inRequest),
});

/** A comparison that remembers which objects were found to be equal. */
type Remembering = <A extends object, E extends object>(
  compare: Comparison<A, E>,
) => Comparison<A, E>;

type Parts = ReplicaState;
type ImplTally = NonNullable<ReturnType<Parts['learner']['tallies']['get']>>;

function inReplica(
  remembering: Remembering,
  inApp: Comparison<Parts['executor']['app'], AppState>,
): Comparison<ReplicaState, Replica> {
  const inBatch = remembering<batch.Batch, Batch>(({ requests }, expected) =>
    compareSequences(requests, expected, inRequest),
  );
  const inVote = compareFields<impl.Vote, Vote>({ ballot: sameBallot, batch: inBatch });
  const inKeptPromise = remembering(inPromise(inVote));
  const inProposer = compareFields<Parts['proposer'], Proposer>({
    phase: same,
    requestQueue: listComparison(inRequest),
    maxBallotSent1a: sameBallot,
    nextOperation: same,
    received1bs: mapComparison(inKeptPromise),
    highestRequested: mapComparison(same),
    batchDeadline: same,
    proposed: mapComparison(inBatch),
    toldChosen: same,
  });
  const inAcceptor = compareFields<Parts['acceptor'], Acceptor>({
    maxBallot: sameBallot,
    votes: mapComparison(inVote),
    lastCheckpointed: listComparison(same),
    logTruncationPoint: same,
  });
  const inTally = compareFields<ImplTally, VoteTally>({ voters: compareSets, batch: inBatch });
  const inLearner = compareFields<Parts['learner'], Learner>({
    maxBallotSeen: sameBallot,
    tallies: mapComparison(inTally),
    chosen: compareFields<Parts['learner']['chosen'], ChosenPrefix>({
      ballot: sameBallot,
      before: same,
    }),
  });
  const inExecutor = compareFields<Parts['executor'], Executor>({
    app: inApp,
    operationsComplete: same,
    maxBallotReflected: sameBallot,
    replyCache: listComparison(inEntry),
    configurations: compareOptional(listComparison(inConfiguration)),
    decided: compareOptional(inVote),
    // A running replica has the state of its checkpoint only on disk.
    checkpoint: (actual, expected) => same(actual, expected?.operationsComplete),
  });
  const inReads = compareFields<Parts['reads'], Reads>({
    waiting: listComparison(inRequest),
    rounds: same,
    round: compareOptional(
      compareFields<NonNullable<Parts['reads']['round']>, ReadRound>({
        ballot: sameBallot,
        reads: listComparison(inRequest),
        operation: same,
        confirmedBy: compareSets,
        deadline: same,
      }),
    ),
  });
  return compareFields<ReplicaState, Replica>({
    constants: 'constant',
    nextHeartbeat: same,
    retry: inRetry,
    proposer: inProposer,
    election: inElection,
    acceptor: inAcceptor,
    learner: inLearner,
    executor: inExecutor,
    reads: inReads,
  });
}

const inPromise = (inVote: Comparison<impl.Vote, Vote>): Comparison<impl.Promise1b, Promise1b> =>
  compareFields<impl.Promise1b, Promise1b>({
    type: same,
    ballot: sameBallot,
    logTruncationPoint: same,
    votes: (actual, expected) => compareMaps(new Map(actual), expected, inVote),
  });
