/**
 * # A client that keeps sending its request is answered
 *
 * For fixed replicas: see refinement/framework/liveness/theorem.ts. Other clients may keep sending, too. A client marks a
 * request as a read only in its first packet, so the theorem covers reads and writes alike.
 *
 * No protocol reaches consensus without some assumption about time. Here it is a failure detector that is finally right
 * (Chandra and Toueg, 1996). That views stop changing, and that the last leader is live, is proved.
 *
 * A replica that is cut off for ever counts as stopped: the live ones cannot tell the difference.
 */
import type { Ballot } from '../../protocol/rsl/ballot.ts';
import type { StateSource } from '../../protocol/rsl/catchUp.ts';
import type { ReplicaChoice } from '../../protocol/rsl/failover.ts';
import type { Abandoned } from '../../protocol/rsl/forwarding.ts';
import type { Batch, Message, ReplyCache, Request } from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type {
  Assumption,
  Liveness,
  OfPacket,
  OfStep,
  World,
} from '../framework/liveness/theorem.ts';
import { countKeys } from '../framework/proof/facts.ts';
import { RESTART } from '../framework/systemRefinement.ts';
import type { Setting } from './statement.ts';
import { atMost, below } from './values.ts';

type RequestId = Pick<Request, 'client' | 'seqno'>;

interface Constants extends World<Setting>, RequestId {
  /** A replica that the client reaches. */
  readonly contact: EndPoint;
  /** Before this operation, the client may be evicted from the reply cache. */
  readonly since: number;
  /** The two numbers of a view. */
  readonly viewSeqno: number;
  readonly viewProposer: number;
}

export interface RslLiveness {
  readonly host: Replica;
  readonly message: Message;
  readonly constants: Constants;
}

export const viewOf = (c: Constants): Ballot => ({ seqno: c.viewSeqno, proposer: c.viewProposer });

export const executed = (r: Replica): number => r.executor.operationsComplete;

export const knownCheckpoint = (r: Replica, peer: EndPoint): number =>
  r.acceptor.lastCheckpointed[r.constants.replicas.indexOf(peer)] ?? 0;

export const windowEnd = (r: Replica): number =>
  r.acceptor.logTruncationPoint + r.constants.parameters.maxLogLength;

/** Whether it is the request, or a later one of its client. */
export const covers = ({ client, seqno }: RequestId, id: RequestId): boolean =>
  client === id.client && seqno >= id.seqno;

export const hasRequest = (batch: Batch, id: RequestId): boolean =>
  batch.some((request) => covers(request, id));

export function isCached(cache: ReplyCache, { client, seqno }: RequestId): boolean {
  const latest = cache.get(client);
  return latest !== undefined && latest.seqno >= seqno;
}

const isDecided = ({ executor }: Replica, id: RequestId): boolean =>
  isCached(executor.replyCache, id) || hasRequest(executor.decided?.batch ?? [], id);

const isFollower = (r: Replica): boolean => r.election.view.proposer !== r.constants.index;

const hasDeadLeader = (r: Replica, world: World<unknown>): boolean =>
  !world.isLiveAt(r.election.view.proposer);

const isTheRequest: OfPacket<RslLiveness> = ({ src, msg }, c) =>
  src === c.client
  && msg.type === 'request'
  && msg.seqno === c.seqno
  && msg.isRead !== true
  && msg.request.length <= MAX_REQUEST_BYTES;

/** A replica drops requests only if their client seems to have given up. */
const keepsRequest: OfStep<RslLiveness> = ({ action, choice }, c) =>
  action !== 'dropRequests' || !covers(choice as Abandoned, c);

const fairness: Liveness<RslLiveness>['fairness'] = {
  'a replica sends heartbeats': { actions: ['sendHeartbeat'] },
  'the failure detector reports a dead leader': { actions: ['suspectEarly'], when: hasDeadLeader },
  'epochs end while the leader is dead': {
    actions: ['startEpoch', 'suspect'],
    when: hasDeadLeader,
  },
  // If all replicas had to time out, a leader that does not answer would contradict the assumption that they trust it.
  'epochs end at the contact while it follows': {
    at: 'contact',
    actions: ['startEpoch', 'suspect'],
    when: isFollower,
  },
  'a replica leaves a view that is over': {
    actions: ['changeView', 'nominate'],
    when: hasDeadLeader,
  },
  'a replica enters the view of its promise': { actions: ['followPromise'] },
  'a leader starts phase 1': { actions: ['startPhase1'] },
  'a leader starts phase 2': { actions: ['startPhase2'] },
  'a leader proposes if it has executed all its proposals': {
    actions: ['proposeVoted', 'proposeBatch', 'startBatchTimer'],
    when: (r) => executed(r) >= r.proposer.nextOperation,
  },
  'a replica decides a chosen operation': { actions: ['decide'] },
  'a replica executes a decided operation': { actions: ['execute'] },
  'a replica retries while it lacks promises, votes or operations': {
    actions: ['noteProgress', 'repeat1a', 'repeat2a', 'requestVotes', 'requestSnapshot'],
    when: (r) =>
      r.proposer.phase === 1
      || r.proposer.proposed.size > 0
      || r.acceptor.lastCheckpointed.some((checkpoint) => checkpoint > executed(r)),
  },
  'a durable replica takes checkpoints': { actions: ['takeCheckpoint', 'beginCheckpoint'] },
  'a leader truncates its log if all live replicas have saved its whole window': {
    actions: ['truncateLog', 'beginTruncation'],
    when: (r, world) =>
      r.proposer.phase === 2 && world.everyLive((peer) => knownCheckpoint(r, peer) >= windowEnd(r)),
  },
};

const common: Readonly<Record<string, Assumption<RslLiveness>>> = {
  'the replicas are not compatible': { constants: (c) => !c.setting.parameters.compatible },
  // To assume that counters stay below a limit would assume that the other clients stop.
  'counters have no limit': {
    constants: (c) => c.setting.parameters.maxInteger === Number.POSITIVE_INFINITY,
  },
  'a majority is live, and stops restarting': {
    constants: (c) => c.isMajorityLive,
    at: 'live',
    step: ({ action }) => action !== RESTART,
  },
  'while the leader is dead, the suspicions of live replicas are finally not withdrawn': {
    isDuty: true,
    at: 'live',
    step: ({ action, before, choice }, c) =>
      action !== 'withdrawSuspicion'
      || !hasDeadLeader(before, c)
      || !c.isLiveAt((choice as ReplicaChoice).replica),
  },
};

export const rslLiveness: Liveness<RslLiveness> = {
  fairness,
  theorems: {
    'a client that keeps sending a request to one live replica, its contact, is answered': {
      given: { contact: 'host', client: 'string', seqno: 'number', since: 'number' },
      assumes: {
        ...common,
        'the replicas that are not live finally stop': {
          step: ({ before }, c) => c.isLive(before.constants.me),
        },
        'finally no replica begins to suspect a live leader, except the contact if it follows': {
          isDuty: true,
          at: 'live',
          step: ({ action, before }, c) =>
            (action !== 'suspect' && action !== 'suspectEarly')
            || hasDeadLeader(before, c)
            || (before.constants.me === c.contact && isFollower(before)),
        },
        'finally no leader hands over, and no dead replica is nominated': {
          isDuty: true,
          at: 'live',
          step: ({ action, before, choice }, c) =>
            action === 'nominate'
              ? isFollower(before) && c.isLiveAt((choice as ReplicaChoice).replica)
              : action !== 'handOver',
        },
        'the client keeps sending the request, and does not seem to have given up': {
          isDuty: true,
          at: 'contact',
          receives: isTheRequest,
          step: keepsRequest,
        },
        // Otherwise it may not forward the request: see `mayForwardTo`.
        'when the contact times out, it is finally not behind the checkpoint of a live leader': {
          at: 'contact',
          step: ({ action, before: r }, c) =>
            action !== 'suspect'
            || hasDeadLeader(r, c)
            || (r.acceptor.lastCheckpointed[r.election.view.proposer] ?? 0) <= executed(r),
        },
        // Otherwise each execution of the request could reach the contact in a snapshot that has evicted the reply.
        'from some operation on, other clients do not displace the reply from a full cache': {
          always: true,
          step: ({ action, before, step: { state } }, c) =>
            action !== 'execute'
            || executed(before) < c.since
            || !isDecided(before, c)
            || countKeys(state.executor.replyCache) < c.setting.parameters.maxCachedReplies
            || isCached(state.executor.replyCache, c),
        },
        'a replica that keeps requesting snapshots takes turns among those that are ahead': {
          isDuty: true,
          at: 'live',
          takesTurns: {
            action: 'requestSnapshot',
            isEligible: (r, peer) => knownCheckpoint(r, peer) > executed(r),
            chooses: ({ ask }: StateSource, peer) => ask === peer,
          },
        },
      },
      goal: {
        at: 'contact',
        step: ({ step }, c) =>
          step.sends.some(
            ({ dst, msg }) => dst === c.client && msg.type === 'reply' && msg.seqno >= c.seqno,
          ),
      },
    },

    'timeouts alone end the view of a dead leader, unless the pending request is decided': {
      given: {
        contact: 'host',
        client: 'string',
        seqno: 'number',
        viewSeqno: 'number',
        viewProposer: 'number',
      },
      assumes: {
        ...common,
        'a live replica has reached the view, and its leader is dead': {
          constants: (c) => !c.isLiveAt(c.viewProposer),
          at: 'contact',
          state: (r, c) => atMost(viewOf(c), r.election.view),
        },
        'the client keeps sending the request to all live replicas, and does not seem to have given up':
          { at: 'live', receives: isTheRequest, step: keepsRequest },
      },
      goal: { at: 'live', state: (r, c) => below(viewOf(c), r.election.view) || isDecided(r, c) },
    },
  },
};
