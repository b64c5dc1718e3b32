/**
 * # Learners and executors
 *
 * A replica counts votes (R23). The value for which a majority has voted is decided (R24), and the replica executes
 * the decided batches in their order and nothing else (R22). Therefore all replies are those of one state machine
 * (R25, R26). A replica may forget an operation only after a majority has a later checkpoint (R15, R17).
 *
 * The replica in whose ballot an operation was decided replies to its clients (R32), and so may one that has forwarded
 * their requests. The others cache the replies for clients that retry.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/RefinementProof/{StateMachine,Requests,Execution}.i.dfy` and
 * `Protocol/RSL/CommonProof/{LogTruncationPoint,ReplyCache,LearnerState}.i.dfy`. R22 includes the reply cache, which
 * is part of the replicated state here. R15 and R17 are about checkpoints, because a crash undoes what a replica has
 * executed since. R32 is new; in IronFleet every replica replies.
 */
import type { Decision } from '../../../protocol/rsl/catchUp.ts';
import type { ExecutedState } from '../../../protocol/rsl/executor.ts';
import type { CachedReply, Operation } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import {
  clause,
  forAll,
  mismatch,
  type Verdict,
  withDetails,
} from '../../../spec/framework/verdict.ts';
import { areEqualStates } from '../../replication/sharedStates.ts';
import type { RslGhost } from '../ghost.ts';
import { supporters } from '../operation.ts';
import { atMost, sameBatch, sameReplies } from '../values.ts';
import {
  allReplicas,
  allSenders,
  every,
  everyEntry,
  everyLocalStep,
  everyMessage,
  everyReplica,
  everySender,
  everyValue,
  type RslInvariants,
} from './terms.ts';

/** The first operation that a replica would execute again after a crash. */
const durableProgress = ({ checkpoint, operationsComplete }: Replica['executor']): Operation =>
  checkpoint?.operationsComplete ?? operationsComplete;

/** R22 for a state that a replica has executed, saved or received. */
function followsFromChosen(state: ExecutedState, { history, setting }: RslGhost): Verdict {
  const { app, configurations, operationsComplete, maxBallotReflected } = state;
  const { replyCache, forgotten } = state;
  const expected = history.stateBefore(operationsComplete);
  const reflected = history.reflectedBefore(operationsComplete);
  if (expected === undefined || reflected === undefined) {
    return clause(
      'every executed operation was chosen',
      mismatch('the number of executed operations', history.length, operationsComplete, 'at most'),
    );
  }
  // Wrong members or a wrong state lead to wrong replies, so replies are checked last.
  const violation =
    clause(
      'the chosen batches lead to the members',
      equal(configurations, expected.configurations)
        || (configurations?.length === 0 && operationsComplete === 0)
        || membersMismatch(expected.configurations, configurations, setting.replicas),
    )
    ?? clause(
      'the chosen batches lead to the application state',
      areEqualStates(app, expected.app) || mismatch('the application state', expected.app, app),
    )
    ?? clause(
      'the chosen batches lead to the reply cache',
      setting.parameters.compatible
        || sameReplies(replyCache, expected.latest)
        || repliesMismatch(expected.latest, replyCache),
    )
    ?? clause(
      'the chosen batches lead to the highest forgotten sequence number',
      forgotten === expected.forgotten
        || mismatch('the highest forgotten sequence number', expected.forgotten, forgotten),
    );
  if (violation === undefined) {
    return clause(
      'no executed ballot is above the reflected one',
      atMost(reflected, maxBallotReflected)
        || mismatch('the reflected ballot', reflected, maxBallotReflected, 'at least'),
    );
  }
  const cause = history.commandViolationIn(operationsComplete - 1, {
    configurations,
    latest: replyCache,
  });
  return cause ? withDetails(cause, violation.details) : violation;
}

type Configurations = ExecutedState['configurations'];

/** Reports the latest members by name if they differ, and otherwise all configurations. */
function membersMismatch(
  expected: Configurations,
  actual: Configurations,
  names: readonly string[],
) {
  const namesOf = (indices: readonly number[]) => indices.map((index) => names[index]);
  const [expectedMembers, actualMembers] = [expected?.at(-1), actual?.at(-1)].map(
    (latest) => latest && { voters: namesOf(latest.voters), learners: namesOf(latest.learners) },
  );
  return equal(expectedMembers, actualMembers)
    ? mismatch('the configurations', expected, actual)
    : mismatch('the members', expectedMembers, actualMembers);
}

function repliesMismatch(
  expected: ExecutedState['replyCache'],
  actual: ExecutedState['replyCache'],
) {
  const clients = [...expected.keys(), ...actual.keys()];
  const client = clients.find((each) => !equal(expected.get(each), actual.get(each)));
  return client === undefined
    ? mismatch('the clients, from the one served first', [...expected.keys()], [...actual.keys()])
    : mismatch(`the last reply to ${client}`, expected.get(client), actual.get(client));
}

const isSameProgress = (a: ExecutedState, b: ExecutedState): boolean =>
  a.operationsComplete === b.operationsComplete
  && a.app === b.app
  && a.replyCache === b.replyCache
  && a.forgotten === b.forgotten
  && a.maxBallotReflected === b.maxBallotReflected
  && a.configurations === b.configurations;

/** R24 for one decision. */
function wasChosen(decision: Decision, ghost: RslGhost): Verdict {
  const { operation } = decision;
  const decided = { ballot: decision.ballot, batch: decision.batch };
  const { votes } = ghost.operation(operation);
  return clause(
    'a decided value was chosen in its ballot or a lower one',
    votes.some(
      ({ ballot, batch, by }) =>
        atMost(ballot, decided.ballot)
        && sameBatch(batch, decided.batch)
        && ghost.isQuorum(by, operation),
    )
      || mismatch(
        `the voters for operation ${operation}`,
        decided,
        supporters(votes, decided),
        'a quorum for',
      ),
  );
}

/** Every replica has durably executed a forgotten operation, so no decision on it can have an effect. */
const wereChosen = (decisions: readonly Decision[], ghost: RslGhost): Verdict =>
  forAll(decisions, (decision) =>
    ghost.hasForgotten(decision.operation) ? undefined : wasChosen(decision, ghost),
  );

export const executors: RslInvariants = {
  /**
   * Logs are truncated only where a majority has a later checkpoint. IronFleet:
   * `LogTruncationPointInvariant`.
   */
  R15: allSenders(['acceptor', 'executor'], (replicas, ghost) => {
    const truncated = Math.max(
      ghost.marks.truncation,
      ...replicas.map(({ acceptor }) => acceptor.logTruncationPoint),
    );
    return clause(
      'a majority has a checkpoint after all truncated operations',
      ghost.isQuorum(
        [...replicas.keys()].filter(
          (index) => durableProgress((replicas[index] as Replica).executor) >= truncated,
        ),
        truncated,
      ),
    );
  }),

  /**
   * A replica keeps every checkpoint that it has reported. IronFleet:
   * `LastCheckpointedOperationReflectsOpsComplete` and `HeartbeatMessagesReflectOpsComplete`.
   */
  R17: [
    everySender('executor', (executor, { marks }, me) =>
      clause(
        'no replica is behind the checkpoint that it has sent',
        marks.of(me).checkpoint <= durableProgress(executor)
          || mismatch(
            'the checkpoint',
            marks.of(me).checkpoint,
            durableProgress(executor),
            'at least',
          ),
      ),
    ),
    allReplicas(['acceptor', 'executor'], (replicas) =>
      forAll(
        replicas,
        ({ acceptor: { lastCheckpointed } }) =>
          clause(
            'an acceptor knows a checkpoint of each replica',
            lastCheckpointed.length === replicas.length,
          )
          ?? clause(
            'no replica is behind the checkpoint that others know of it',
            replicas.every(
              ({ executor }, index) => (lastCheckpointed[index] ?? 0) <= durableProgress(executor),
            ),
          ),
      ),
    ),
  ],

  /**
   * The state of a replica follows from the chosen operations, and so do the states that it saves
   * and sends. IronFleet: `AppStateAlwaysValid` and `TransferredStateAlwaysValid`.
   */
  R22: [
    everyValue(
      'executor',
      (executor): ExecutedState => executor,
      followsFromChosen,
      isSameProgress,
    ),
    everyValue(
      'executor',
      ({ checkpoint }) => checkpoint,
      (checkpoint, ghost) => checkpoint && followsFromChosen(checkpoint, ghost),
    ),
    everyReplica(['pendingCheckpoint', 'executor'], ({ pendingCheckpoint: pending, executor }) =>
      clause(
        'a pending checkpoint is after the last one, and not ahead of the executor',
        pending === undefined
          || (durableProgress(executor) < pending.operationsComplete
            && pending.operationsComplete <= executor.operationsComplete),
      ),
    ),
    every('pendingCheckpoint', (pending, ghost) => pending && followsFromChosen(pending, ghost)),
    everyMessage('appStateSupply', ({ app, operation, ballot, configurations, ...msg }, ghost) =>
      followsFromChosen(
        {
          app,
          operationsComplete: operation,
          maxBallotReflected: ballot,
          replyCache: new Map<EndPoint, CachedReply>(msg.replyCache),
          forgotten: msg.forgotten ?? 0,
          configurations,
        },
        ghost,
      ),
    ),
  ],

  /** Every counted vote was cast. IronFleet: `GetSent2bMessageFromLearnerState`. */
  R23: everyEntry(
    'learner',
    ({ tallies }) => tallies,
    ({ maxBallotSeen }) => maxBallotSeen,
    ([operation, { voters, batch }], ballot, ghost) => {
      const cast = supporters(ghost.operation(operation).votes, { ballot, batch });
      return (
        clause('every tally has a voter', voters.size > 0)
        ?? forAll(voters, (voter) =>
          clause(
            'every counted vote was cast',
            cast.includes(voter)
              || mismatch(`the voters for operation ${operation}`, cast, [...voters], 'some of'),
          ),
        )
      );
    },
  ),

  /** A decided value was chosen. IronFleet: `DecidedOperationWasChosen`. */
  R24: [
    every(
      'executor',
      ({ decided, operationsComplete: operation }, ghost) =>
        decided && wasChosen({ operation, ...decided }, ghost),
    ),
    everyValue('catchUp', ({ log }) => log, wereChosen),
    everyValue('catchUp', ({ fetched }) => fetched, wereChosen),
    everyMessage('decisions', ({ decisions }, ghost) => wereChosen(decisions, ghost)),
  ],

  /**
   * Every stored reply is the reply to a chosen request. IronFleet: `ReplyInReplyCacheIsAllowed`.
   */
  R25: everyEntry(
    'executor',
    ({ replyCache }) => replyCache,
    () => undefined,
    ([client, { seqno, reply }], _context, { history }) =>
      clause(
        'a cached reply is the reply to a chosen request',
        history.hasReplied(client, seqno, reply),
      ),
  ),

  /**
   * Every reply that is sent is the reply to a chosen request, or to a read. IronFleet:
   * `ReplySentIsAllowed`.
   */
  R26: everyMessage('reply', ({ seqno, reply }, ghost, _sender, { dst }) =>
    clause(
      'a reply sent is the reply to a chosen request',
      ghost.history.hasReplied(dst, seqno, reply) || ghost.readsOf(dst, seqno).length > 0,
    ),
  ),

  /**
   * A replica replies to all clients of its own proposals. When it executes other batches, it replies
   * only to clients whose requests it has forwarded.
   */
  R32: everyLocalStep('executor', ({ host, before, step: { state, sends } }, { setting }) => {
    const { decided, operationsComplete } = before.executor;
    if (decided === undefined || operationsComplete === state.executor.operationsComplete) {
      return undefined;
    }
    if (!setting.parameters.compatible && decided.ballot.proposer !== host) {
      return clause(
        'a replica that executes the proposal of another sends no replies',
        sends.every(({ dst }) => before.forwarded.has(dst)),
      );
    }
    // If a client has several requests in the batch, only the last is cached and needs a reply.
    const { replyCache } = state.executor;
    const last = decided.batch.filter(
      ({ client, seqno }) => replyCache.get(client)?.seqno === seqno,
    );
    return clause(
      'a replica that executes its own proposal replies to all clients in it',
      last.every(({ client }) =>
        sends.some(({ dst, msg }) => msg.type === 'reply' && dst === client),
      ),
    );
  }),
};
