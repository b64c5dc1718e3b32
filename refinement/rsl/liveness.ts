/**
 * # A client that keeps sending its request is answered
 *
 * States three theorems: `answered`, `viewEnds` and `changeCompletes`. For all `given` constants `c`, each reaches its
 * `goal` under `fairness` and what it `assumes`. An assumption holds from some time on ("finally"), unless it has
 * `always`. `at` selects its replicas, and `isDuty` means that campaigns check it of the servers.
 * See refinement/framework/liveness/theorem.ts.
 *
 * The rest of this header is about `answered`. Other clients may keep sending, too. The request must not be marked as a
 * read. That still covers reads, because a client marks only the first packet, and not its retransmissions. The answer
 * to a tracked request may be that it is forgotten: see `protocol/rsl/replyCache.ts`.
 *
 * No protocol reaches consensus without some assumption about time. Here it is a failure detector that is finally right
 * (Chandra and Toueg, 1996). A replica suspects the leader when a request times out, so this includes that requests
 * finally stop timing out under a live leader. That views stop changing, and that the last leader is live, is proved.
 *
 * A replica that is cut off for ever counts as stopped: the live ones cannot tell the difference.
 *
 * If members may change, the theorem is about the time after the last change. The *last* members
 * decide the operations from `start` on, and *earlier* ones those before. In `changeCompletes`, the
 * *old* ones decide from `start` on, and the *new* ones from `end` on.
 */
import type { Ballot } from '../../protocol/rsl/ballot.ts';
import type { StateSource } from '../../protocol/rsl/catchUp.ts';
import type { ReplicaChoice } from '../../protocol/rsl/failover.ts';
import type { Abandoned } from '../../protocol/rsl/forwarding.ts';
import type { Batch, MemberConfiguration, Message, Request } from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import type { ClientTable } from '../../protocol/rsl/replyCache.ts';
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { FIRST_TRACKED_SEQNO, isTracked } from '../../spec/replication/seqnos.ts';
import type {
  Assumption,
  Liveness,
  OfPacket,
  OfStep,
  Theorem,
  World,
} from '../framework/liveness/theorem.ts';
import { countKeys, identical, isMajority } from '../framework/proof/facts.ts';
import { RESTART } from '../framework/systemRefinement.ts';
import type { Setting } from './statement.ts';
import { atMost, below } from './values.ts';

type RequestId = Pick<Request, 'client' | 'seqno'>;

interface Constants extends World<Setting>, RequestId {
  /** A replica that the client reaches, or any member that stays during a change. */
  readonly contact: EndPoint;
  /** Before this operation, the client may be evicted from the reply cache. */
  readonly since: number;
  /** The two numbers of a view. */
  readonly viewSeqno: number;
  readonly viewProposer: number;
  /** Whether the client reaches `all` live replicas. With any other value, it may reach only the contact. */
  readonly reach: string;
  /** The first operation of the last members, or of the old ones during a change. It is 0 for the founders. */
  readonly start: number;
  /** Earlier members elect no leader with a higher ballot. */
  readonly inherited: Ballot;
  /** A change replaces the old voters by the new ones from the operation `end` on. */
  readonly oldVoters: readonly number[];
  readonly newVoters: readonly number[];
  readonly end: number;
  /** A replica that has executed the command for that change. */
  readonly informed: EndPoint;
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

export const lastConfiguration = (r: Replica): MemberConfiguration | undefined =>
  r.executor.configurations?.at(-1);

/** Whether the replica has executed the operations before `start`, and has none of them left to propose. */
export const hasCompletedChange = (r: Replica, start: number): boolean =>
  executed(r) >= start && (r.proposer.phase !== 2 || r.proposer.nextOperation >= start);

/** Whether the replica has executed all commands that take effect up to this operation. */
export const knowsMembersOf = (r: Replica, operation: number, c: Constants): boolean =>
  lastConfiguration(r) !== undefined && operation < executed(r) + c.setting.parameters.maxLogLength;

const isMember = ({ voters, learners }: MemberConfiguration, index: number): boolean =>
  voters.includes(index) || learners.includes(index);

export const havePromised = (
  voters: readonly number[] | undefined,
  r: Replica,
  c: Constants,
): boolean =>
  voters !== undefined
  && isMajority(voters, (voter) =>
    [...r.proposer.received1bs.keys()].some((src) => c.hosts.indexOf(src) === voter),
  );

/** False while the replica is joining. */
function lastMembersSatisfy(r: Replica, holds: (last: MemberConfiguration) => boolean): boolean {
  const last = lastConfiguration(r);
  return last !== undefined && holds(last);
}

/** Whether it is the request, or a later one of its client. */
export const covers = ({ client, seqno }: RequestId, id: RequestId): boolean =>
  client === id.client && seqno >= id.seqno;

export const hasRequest = (batch: Batch, id: RequestId): boolean =>
  batch.some((request) => covers(request, id));

/** Whether the cache has an answer: a reply to this request or a later one, or that it is forgotten. */
export function isCached(
  { replyCache, forgotten }: ClientTable,
  { client, seqno }: RequestId,
): boolean {
  const latest = replyCache.get(client);
  const isForgotten = isTracked(seqno) && seqno <= forgotten;
  if (latest === undefined) return isForgotten;
  return latest.seqno >= seqno || (isForgotten && !isTracked(latest.seqno));
}

const isDecided = ({ executor }: Replica, id: RequestId): boolean =>
  isCached(executor, id) || hasRequest(executor.decided?.batch ?? [], id);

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
  // Only the contact must time out under a live leader. If all had to, the assumption that the others finally do not
  // suspect it would already exclude a leader that never answers.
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
    actions: ['proposeVoted', 'proposeBatch', 'fillGap', 'startBatchTimer'],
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

type Assumptions = Readonly<Record<string, Assumption<RslLiveness>>>;

const fixedMembers: Assumptions = {
  'a majority is live': { constants: (c) => c.isMajorityLive },
};

const areDistinctReplicas = (indices: readonly number[], c: Constants): boolean =>
  indices.every((a, i) => a < c.hosts.length && indices.every((b, j) => i === j || a !== b));

const earlierMembers: Assumptions = {
  'earlier members elect no leader beyond some view': {
    always: true,
    step: ({ action, before }, c) =>
      action !== 'startPhase2'
      || executed(before) >= c.start
      || atMost(before.election.view, c.inherited),
  },
  // A quorum of earlier members may have no live replica, so this cannot be derived. In practice, a leader in a lower
  // view that has seen their votes counts none for its own ballot, so it times out and the view rises.
  'the contact reaches that view': {
    at: 'contact',
    state: (r, c) => atMost(c.inherited, r.election.view),
  },
};

const lastMembers: Assumptions = {
  'from some operation on, the members do not change, and a majority of their voters is live': {
    always: true,
    state: (r, c) =>
      !knowsMembersOf(r, c.start, c)
      || lastMembersSatisfy(
        r,
        ({ from, voters }) => from === c.start && isMajority(voters, c.isLiveAt),
      ),
  },
  'the live replicas are among these members, and finally have completed the change': {
    at: 'live',
    state: (r, c) =>
      hasCompletedChange(r, c.start)
      && lastMembersSatisfy(r, (last) =>
        c.everyLive((host) => isMember(last, c.hosts.indexOf(host))),
      ),
    step: ({ before, step }) =>
      identical(lastConfiguration(before)?.voters, lastConfiguration(step.state)?.voters),
  },
  'the voters are distinct replicas, and finally include the contact and any live leader': {
    at: 'live',
    state: (r, c) =>
      lastMembersSatisfy(
        r,
        ({ voters }) =>
          areDistinctReplicas(voters, c)
          && voters.includes(c.hosts.indexOf(c.contact))
          && (hasDeadLeader(r, c) || voters.includes(r.election.view.proposer)),
      ),
  },
  ...earlierMembers,
};

const common: Assumptions = {
  'the replicas are not compatible': { constants: (c) => !c.setting.parameters.compatible },
  // To assume that counters stay below a limit would assume that the other clients stop.
  'counters have no limit': {
    constants: (c) => c.setting.parameters.maxInteger === Number.POSITIVE_INFINITY,
  },
  'the live replicas stop restarting': {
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

const othersStop: Assumptions = {
  'the replicas that are not live finally stop': {
    step: ({ before }, c) => c.isLive(before.constants.me),
  },
};

const takesTurns: Assumptions = {
  'a replica that keeps requesting snapshots takes turns among those that are ahead': {
    isDuty: true,
    at: 'live',
    takesTurns: {
      action: 'requestSnapshot',
      isEligible: (r, peer) => knownCheckpoint(r, peer) > executed(r),
      chooses: ({ ask }: StateSource, peer) => ask === peer,
    },
  },
};

const answered: Theorem<RslLiveness> = {
  given: {
    contact: 'host',
    client: 'string',
    seqno: 'number',
    start: 'number',
    since: 'number',
    reach: 'string',
    inherited: { seqno: 'number', proposer: 'number' },
  },
  assumes: {
    ...common,
    ...othersStop,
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
    'nor does it seem so to a leader': {
      isDuty: true,
      at: 'live',
      step: (step, c) => step.before.proposer.phase === 0 || keepsRequest(step, c),
    },
    // A contact that lags for ever must not forward the request, which could be executed twice: see `mayForwardTo`.
    'the client reaches all live replicas, or else the contact finally keeps up with a live leader’s checkpoints':
      {
        at: 'live',
        receives: (packet, c) => c.reach !== 'all' || isTheRequest(packet, c),
        step: ({ action, before: r }, c) =>
          action !== 'suspect'
          || c.reach === 'all'
          || r.constants.me !== c.contact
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
        || isCached(state.executor, c),
    },
    // A forgotten request ends the wait for all earlier ones of its client, but its rejection answers only tracked ones.
    'unless the request is tracked, no tracked request of its client is decided': {
      always: true,
      step: ({ action, before }, c) =>
        action !== 'execute'
        || isTracked(c.seqno)
        || !hasRequest(before.executor.decided?.batch ?? [], {
          client: c.client,
          seqno: FIRST_TRACKED_SEQNO,
        }),
    },
    ...takesTurns,
  },
  goal: {
    at: 'contact',
    step: ({ step }, c) =>
      step.sends.some(
        ({ dst, msg }) =>
          dst === c.client
          && (msg.type === 'reply' || (msg.type === 'forgotten' && isTracked(c.seqno)))
          && msg.seqno >= c.seqno,
      ),
  },
};

/** Assumes no accurate failure detector: some live replica leaves a dead leader's view, or decides the request. */
const viewEnds: Theorem<RslLiveness> = {
  given: {
    contact: 'host',
    client: 'string',
    seqno: 'number',
    viewSeqno: 'number',
    viewProposer: 'number',
  },
  assumes: {
    ...fixedMembers,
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
};

const isOld = (members: MemberConfiguration | undefined, c: Constants): boolean =>
  members?.from === c.start
  && identical(members.voters, c.oldVoters)
  && c.everyLive((host) => isMember(members, c.hosts.indexOf(host)));

const isNew = (members: MemberConfiguration | undefined, c: Constants): boolean =>
  members?.from === c.end
  && identical(members.voters, c.newVoters)
  && isMember(members, c.hosts.indexOf(c.contact));

const hasRemovedLeader = (r: Replica, c: Constants): boolean =>
  executed(r) >= c.end && !c.newVoters.includes(r.election.view.proposer);

/**
 * The old and the new voters may be disjoint, and the leader may be removed. Every new voter is an old member, because
 * only members can be promoted. No assumption restricts `leadAnew`, or the ballots that the old and new voters elect.
 */
const changeCompletes: Theorem<RslLiveness> = {
  given: {
    contact: 'host',
    informed: 'host',
    start: 'number',
    end: 'number',
    oldVoters: 'numbers',
    newVoters: 'numbers',
    inherited: { seqno: 'number', proposer: 'number' },
  },
  assumes: {
    'a majority of the old voters is live, and a majority of the new ones': {
      constants: (c) => isMajority(c.oldVoters, c.isLiveAt) && isMajority(c.newVoters, c.isLiveAt),
    },
    'the live replicas are old members, the contact is also a new one, and no further change begins':
      {
        always: true,
        constants: (c) => c.start < c.end,
        state: (r, c) =>
          knowsMembersOf(r, c.end, c)
            ? isOld(r.executor.configurations?.at(-2), c) && isNew(lastConfiguration(r), c)
            : !knowsMembersOf(r, c.start, c) || isOld(lastConfiguration(r), c),
      },
    'a live replica has executed the command': {
      at: 'informed',
      state: (r, c) => knowsMembersOf(r, c.end, c),
    },
    'the live replicas have joined, and have completed the previous change, including its election':
      {
        at: 'live',
        state: (r, c) =>
          lastConfiguration(r) !== undefined
          && hasCompletedChange(r, c.start)
          && (r.proposer.phase !== 2 || executed(r) >= c.end || havePromised(c.oldVoters, r, c)),
      },
    ...earlierMembers,
    ...common,
    ...othersStop,
    'finally no replica begins to suspect a live leader, so no request times out under one': {
      at: 'live',
      step: ({ action, before }, c) =>
        (action !== 'suspect' && action !== 'suspectEarly') || hasDeadLeader(before, c),
    },
    // Otherwise the old voters could keep choosing a removed leader, and the new voters a dead one.
    'finally replicas skip the views of dead leaders, and only a removed leader hands over': {
      at: 'live',
      step: ({ action, before, step }, c) =>
        (action !== 'changeView' && action !== 'nominate' && action !== 'handOver')
        || (!hasDeadLeader(step.state, c)
          && (action === 'changeView' || isFollower(before) || hasRemovedLeader(before, c))),
    },
    ...takesTurns,
  },
  goal: { at: 'contact', state: (r, c) => executed(r) >= c.end },
};

export const rslLiveness = (hasMembers: boolean): Liveness<RslLiveness> => ({
  fairness: {
    ...fairness,
    ...(hasMembers && {
      'a leader begins a new ballot if it lacks the promises of new members': {
        actions: ['leadAnew'],
      },
    }),
  },
  theorems: {
    'a client that keeps sending a request to one live replica, its contact, is answered': {
      ...answered,
      assumes: { ...(hasMembers ? lastMembers : fixedMembers), ...answered.assumes },
    },
    ...(hasMembers && {
      'a change of members completes: any live member that stays, the contact, executes all operations of the old members':
        changeCompletes,
    }),
    ...(!hasMembers && {
      'timeouts alone end the view of a dead leader, unless the pending request is decided':
        viewEnds,
    }),
  },
});
