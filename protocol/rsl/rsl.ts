/**
 * # The protocol of a replicated service
 *
 * Replicas run one application and look to clients like a single machine that never fails. For this they execute the
 * same requests in the same order. A *batch* of requests is executed together, as one *operation*; operations are
 * numbered from 0. Replicas agree on the batch of each operation with Paxos. One replica leads: it proposes batches,
 * and the others vote. If it fails, another one takes over.
 *
 * ## The twelve actions of Multi-Paxos
 *
 * ```text
 * Once for a leader:  startPhase1 -1a-> promise -1b-> collectPromise, startPhase2, proposeVoted or fillGap
 * For each request:   receiveRequest, proposeBatch -2a-> vote -2b-> learn, decide, execute -reply->
 * ```
 *
 * An arrow is a message. Once for all operations, a new leader gets promises from a quorum, with their earlier votes.
 * It proposes those batches again, and fills the gaps between them. After that, a request needs only phase 2: the leader
 * proposes, the replicas vote, and each one that counts a quorum of votes executes the batch.
 *
 * By default, servers send a vote only to the leader, where `learnAccepted` takes the place of `learn`.
 *
 * At first, read only these actions, and skip every branch on a mode, on `chosen` and on `configurations`.
 *
 * ## The other actions, by purpose
 *
 * - Wait for a larger batch: `startBatchTimer`
 * - Send votes to the leader only: `learnAccepted`, `announceChosen`, `onChosen`
 * - Answer a repeated request: `answerFromCache`
 * - Read without the log: `receiveRead`, `startRound`, `confirm`, `collectConfirmation`, `answerReads`, `giveUpReads`
 * - Replace a leader: `sendHeartbeat`, `onHeartbeat`, `startEpoch`, `suspect`, `changeView`
 * - Fail over quickly, also if only some links work: `suspectEarly`, `handOver`, `withdrawSuspicion`, `nominate`,
 *   `followPromise`, `resetEpoch`, `expediteHeartbeat`
 * - Serve clients through a follower: `forwardPending`, `receivePassed`, `takeOverReplies`, `dropRequests`
 * - Resend lost messages: `noteProgress`, `repeat1a`, `repeatPromise`, `repeat2a`, `requestVotes`, `repeatVotes`
 * - Catch up from a log: `requestDecisions`, `supplyDecisions`, `receiveDecisions`
 * - Catch up from a snapshot: `requestState`, `requestSnapshot`, `supplyState`, `adoptState`
 * - Save the state and bound the log: `takeCheckpoint`, `truncateLog`
 * - Do both in the background: `beginCheckpoint`, `completeCheckpoint`, `beginTruncation`, `completeTruncation`
 * - Get promises from new members: `leadAnew`
 * - Drop any other packet: `ignore`
 *
 * ## The files
 *
 * This module lists all actions of a replica. What they do is in the other files, to be read in this order:
 *
 * 1. `ballot.ts`: attempts to lead, and their order
 * 2. `messages.ts`: what clients and replicas send to each other
 * 3. `acceptor.ts`: promises and votes, the memory of Paxos
 * 4. `proposerState.ts`: what a leader remembers
 * 5. `proposer.ts`: which batch a leader may propose
 * 6. `proposal.ts`: where votes go, and how chosen operations are announced
 * 7. `learner.ts`: counts votes until a batch is chosen
 * 8. `executor.ts`: runs the application and replies to clients
 * 9. `replyCache.ts`: why a request is executed only once
 * 10. `clients.ts`: what replicas do with requests
 * 11. `reads.ts`: how the leader answers read-only requests
 * 12. `catchUp.ts`: how a replica gets the operations that it has missed
 * 13. `stateTransfer.ts`: how a replica that is far behind catches up
 * 14. `election.ts`: when another replica leads
 * 15. `failover.ts`: how that is fast, also if only some links work
 * 16. `forwarding.ts`: how a client is served that reaches only a follower
 * 17. `retry.ts`: what is sent again because the network loses messages
 * 18. `membership.ts`: how replicas are added and removed
 * 19. `replica.ts`: all roles together, and what survives a crash
 * 20. `backgroundWrites.ts`: how a replica keeps working while its disk is slow
 *
 * Look these up when you need them:
 *
 * - `configuration.ts`: the constants and parameters of a replica
 * - `role.ts`: the types of actions that see only a part of a replica
 * - `receiving.ts`: helpers to define actions that receive a message
 *
 * Until you come to `membership.ts`, assume that the replicas are fixed. Then `isQuorum` means a majority of all
 * replicas, and `toMembers` sends a message to all of them.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/Replica.i.dfy`, where an action may find nothing to do. Here a guard defines when it is
 * enabled. With the parameter `compatible`, replicas do only what IronFleet's do, so a cluster may have both.
 */
import type { Application } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause } from '../../spec/framework/verdict.ts';
import { type Action, type PacketAction, type Protocol, unchanged } from '../framework/action.ts';
import { promise, repeatPromise, repeatVotes, truncateLog, vote } from './acceptor.ts';
import {
  beginCheckpoint,
  beginTruncation,
  completeCheckpoint,
  completeTruncation,
} from './backgroundWrites.ts';
import { receiveDecisions, requestDecisions, supplyDecisions } from './catchUp.ts';
import { answerFromCache, receivePassed, receiveRequest } from './clients.ts';
import {
  type Constants,
  configurationErrors,
  type MembershipOptions,
  type Parameters,
  quorumOf,
} from './configuration.ts';
import { changeView, handOver, leadAnew, startEpoch, suspect, suspectEarly } from './election.ts';
import { decide, execute, takeCheckpoint } from './executor.ts';
import {
  expediteHeartbeat,
  followPromise,
  nominate,
  resetEpoch,
  withdrawSuspicion,
} from './failover.ts';
import { dropRequests, forwardPending, takeOverReplies } from './forwarding.ts';
import { learn, learnAccepted, onChosen } from './learner.ts';
import { describe, type Message } from './messages.ts';
import { announceChosen } from './proposal.ts';
import {
  collectPromise,
  fillGap,
  proposeBatch,
  proposeVoted,
  startBatchTimer,
  startPhase1,
  startPhase2,
} from './proposer.ts';
import {
  answerReads,
  collectConfirmation,
  confirm,
  giveUpReads,
  receiveRead,
  startRound,
} from './reads.ts';
import {
  initReplica,
  onHeartbeat,
  type Replica,
  restartReplica,
  sendHeartbeat,
} from './replica.ts';
import { noteProgress, repeat1a, repeat2a, requestSnapshot, requestVotes } from './retry.ts';
import { adoptState, requestState, supplyState } from './stateTransfer.ts';

/**
 * For each type of message the actions that may receive it. A leader may also receive a request as a read, with
 * `receiveRead`.
 */
export const RECEIVED_BY: Readonly<
  Record<Message['type'], readonly PacketAction<Replica, Message>[]>
> = {
  request: [answerFromCache, receiveRequest],
  reply: [],
  forgotten: [],
  '1a': [promise, repeatPromise],
  '1b': [collectPromise],
  '2a': [vote],
  '2b': [learn],
  accepted: [learnAccepted],
  chosen: [onChosen],
  heartbeat: [onHeartbeat],
  startingPhase2: [requestState],
  appStateRequest: [supplyState, supplyDecisions],
  appStateSupply: [adoptState],
  decisions: [receiveDecisions],
  voteRequest: [repeatVotes],
  passedRequest: [receivePassed],
  confirm: [confirm],
  confirmed: [collectConfirmation],
  checkpoint: [completeCheckpoint],
  truncate: [completeTruncation],
  invalid: [],
};

/** Drops a packet that no other action takes. */
export const ignore: PacketAction<Replica, Message> = {
  name: 'ignore',
  takes: 'packet',
  readsClock: false,
  guard: (r, input) =>
    clause(
      'no other action takes the packet',
      RECEIVED_BY[input.packet.msg.type].every(
        (action) =>
          !isAvailable(action, r.constants.parameters) || action.guard(r, input) !== undefined,
      ),
    ),
  step: (r) => unchanged(r),
};

const FAILOVER: readonly Action<Replica, Message>[] = [
  withdrawSuspicion,
  nominate,
  followPromise,
  resetEpoch,
  expediteHeartbeat,
  forwardPending,
  takeOverReplies,
  dropRequests,
];

/** Actions that compatible replicas do not take, because IronFleet does not have them. */
const NOT_COMPATIBLE = new Set<Action<Replica, Message>>([
  repeatPromise,
  repeatVotes,
  receivePassed,
  noteProgress,
  repeat1a,
  repeat2a,
  requestVotes,
  requestSnapshot,
  suspectEarly,
  handOver,
  startRound,
  confirm,
  collectConfirmation,
  giveUpReads,
  learnAccepted,
  onChosen,
  announceChosen,
  requestDecisions,
  supplyDecisions,
  receiveDecisions,
  ...FAILOVER,
]);

/** Actions that need a disk. */
const ONLY_DURABLE = new Set<Action<Replica, Message>>([
  takeCheckpoint,
  beginCheckpoint,
  completeCheckpoint,
  beginTruncation,
  completeTruncation,
]);

const isAvailable = (
  action: Action<Replica, Message>,
  { compatible, durable }: Parameters,
): boolean => !(compatible && NOT_COMPATIBLE.has(action)) && (durable || !ONLY_DURABLE.has(action));

/** Seeds and searches depend on the order of the actions, so only the header groups them by purpose. */
const actionsFor = (
  application: Application,
  parameters: Parameters,
  members: MembershipOptions | undefined,
): readonly Action<Replica, Message>[] => {
  const all: readonly Action<Replica, Message>[] = [
    ...Object.values(RECEIVED_BY).flat(),
    ignore,
    startPhase1,
    startPhase2,
    proposeVoted,
    proposeBatch,
    fillGap,
    announceChosen,
    startBatchTimer,
    truncateLog,
    decide,
    execute(application),
    startEpoch,
    suspect,
    suspectEarly,
    changeView,
    handOver,
    leadAnew,
    sendHeartbeat,
    noteProgress,
    repeat1a,
    repeat2a,
    requestVotes,
    requestSnapshot,
    takeCheckpoint,
    ...(parameters.compatible ? [] : [receiveRead(application), answerReads(application)]),
    startRound,
    giveUpReads,
    ...FAILOVER,
    requestDecisions,
    beginCheckpoint,
    beginTruncation,
  ];
  return all
    .filter((action) => isAvailable(action, parameters))
    .filter((action) => members !== undefined || action !== leadAnew);
};

/** The constants of a replica. Throws a RangeError if `me` is not one of the replicas. */
export function constantsOf(
  replicas: readonly EndPoint[],
  parameters: Parameters,
  me: EndPoint,
  members?: MembershipOptions,
): Constants {
  const index = replicas.indexOf(me);
  if (index < 0) throw new RangeError(`${me} is not a replica`);
  const quorum = quorumOf(replicas.length);
  return { me, index, replicas, quorum, parameters, ...(members && { members }) };
}

/**
 * The protocol that replicates an application. If `members` is given, the members may change, and `replicas` are all
 * that ever take part. Throws a RangeError with the reason if the replicas or the parameters are not valid.
 */
export function rsl(
  application: Application,
  replicas: readonly EndPoint[],
  parameters: Parameters,
  members?: MembershipOptions,
): Protocol<Replica, Message> {
  const [error] = configurationErrors(replicas, parameters, members);
  if (error !== undefined) throw new RangeError(error);
  return {
    name: 'rsl',
    hosts: replicas,
    actions: actionsFor(application, parameters, members),
    init: (me) => initReplica(constantsOf(replicas, parameters, me, members), application),
    ...(parameters.durable && { restart: restartReplica }),
    describe,
  };
}
