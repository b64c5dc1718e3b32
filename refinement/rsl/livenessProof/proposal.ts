/**
 * # Why the last leader proposes a request whose reply no live replica has cached
 *
 * The proof is by contradiction, and starts at `proposal`, at the end of this file. Suppose that it is never proposed.
 *
 * 1. The leader queues the request, or else it would receive it again and again (`ifNeverQueued`).
 * 2. Only finitely many proposals can precede it, so the leader stops at some operation `c.next` (`ifNeverProposed`).
 * 3. The log's window comes to include that operation, or else the log would be truncated (`ifWindowStaysFull`).
 * 4. So the leader proposes again, although it has stopped (`proposesAgain`).
 *
 * Each line is a sentence with its formal claim, about the replica `r` that `at` names. `terms.ts` has the constants
 * `c`. `repeats: 'impossible'` closes a case: the steps of `by` must occur, but would contradict the earlier lines.
 */
import type { Operation } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { Cause, Proof } from '../../framework/liveness/proof.ts';
import { implies, isMajority } from '../../framework/proof/facts.ts';
import {
  covers,
  executed,
  hasRequest,
  knownCheckpoint,
  lastConfiguration,
  windowEnd,
} from '../liveness.ts';
import type { History, Proposal } from '../proof/history.ts';
import { duplicates, freshOperations } from './duplicates.ts';
import {
  ALL_CHECKPOINTS,
  becomesOverdue,
  type Constants,
  endOfEpoch,
  HEARTBEAT,
  isElectedByLastMembers,
  isFixed,
  isView,
  REPORTED_CHECKPOINTS,
  REQUEST,
  type Rsl,
} from './terms.ts';

const TIMEOUT = endOfEpoch('at the contact');
const TRUNCATION: Cause<Rsl> = { fair: 'truncates' };

const proposesRequest = ({ ballot, operation, batch }: Proposal, c: Constants): boolean =>
  isView(ballot, c) && operation >= c.base && hasRequest(batch, c);

const isProposed = (_: Replica, c: Constants, h: History): boolean =>
  h.proposals.some((each) => proposesRequest(each, c));

/** From this operation on, each proposal takes at least one request from the queue. */
const firstFree = (r: Replica, c: Constants): Operation =>
  Math.max(r.proposer.nextOperation, c.firstNew);

const queuesDirectly = (by: Cause<Rsl>): Proof<Rsl> => ({
  'the leader receives the request from the client, and queues it': {
    at: 'leader',
    repeats: 'impossible',
    by,
  },
});

const ifNeverQueued: Proof<Rsl> = {
  ...duplicates,
  'the request is neither queued nor in flight, so the leader does not take it for a duplicate': {
    at: 'leader',
    hence: {
      state: (r, c) => (r.proposer.highestRequested.get(c.client) ?? c.seqno - 1) < c.seqno,
    },
    using: ['remembers only its proposals'],
  },
  'the client does not reach all live replicas': {
    holds: (c) => c.reach !== 'all',
    otherwise: queuesDirectly({ assumption: 'reaches all' }),
  },
  'the contact is not the leader': {
    holds: (c) => c.contact !== c.leader,
    otherwise: queuesDirectly(REQUEST),
  },
  ...becomesOverdue('contact', TIMEOUT),
  'the contact forwards the request to the leader at the end of every epoch': {
    at: 'contact',
    to: 'leader',
    sends: (msg, c) => msg.type === 'passedRequest' && covers(msg.request, c),
    by: TIMEOUT,
  },
  'the leader receives the request from the contact, and queues it': {
    at: 'leader',
    repeats: 'impossible',
    by: 'delivery',
  },
};

type VotersInForce = (r: Replica, c: Constants) => readonly number[] | undefined;

/** The least reported checkpoint from `c.next` on is executed here, and a majority of its voters has reached it. */
function isLeastCheckpointTruncatable(r: Replica, c: Constants, votersOf: VotersInForce): boolean {
  const { lastCheckpointed } = r.acceptor;
  const least = Math.min(...lastCheckpointed.filter((checkpoint) => checkpoint >= c.next));
  const voters = votersOf(r, c);
  return (
    c.next <= least
    && least <= executed(r)
    && voters !== undefined
    && isMajority(voters, (voter) => (lastCheckpointed[voter] ?? -1) >= least)
  );
}

const ifWindowStaysFull = (votersOf: VotersInForce): Proof<Rsl> => ({
  'the leader learns that every live replica has saved all proposed operations': {
    forEachLive: 'peer',
    proof: {
      'the peer catches up with the leader': {
        apply: 'catches up',
        with: (c) => ({ replica: c.peer, source: c.leader, target: c.next }),
      },
      'the peer saves these operations in a checkpoint': {
        apply: 'saves all',
        with: (c) => ({ replica: c.peer, target: c.next }),
      },
      'the peer reports its checkpoint in every heartbeat': {
        at: 'peer',
        to: 'leader',
        sends: (msg, c) => msg.type === 'heartbeat' && msg.checkpoint >= c.next,
        by: HEARTBEAT,
      },
      'the leader receives one, and records the checkpoint': {
        at: 'leader',
        eventually: (r, c) => knownCheckpoint(r, c.peer) >= c.next,
        by: 'delivery',
        using: REPORTED_CHECKPOINTS,
      },
    },
  },
  'the leader has reached the least such checkpoint, so it knows the voters of that operation': {
    at: 'leader',
    hence: {
      state: (r, c) => implies(!isFixed(c), () => isLeastCheckpointTruncatable(r, c, votersOf)),
    },
    using: ['(R17)', ...ALL_CHECKPOINTS],
  },
  'the live replicas are a quorum, so the leader keeps writing a new truncation point': {
    at: 'leader',
    to: 'leader',
    sends: (msg, c) => msg.type === 'truncate' && msg.operation >= c.next,
    by: TRUNCATION,
    using: ALL_CHECKPOINTS,
  },
  'the leader is durable, or else it would truncate its log in one step': {
    at: 'leader',
    eventually: (r) => r.constants.parameters.durable,
    by: TRUNCATION,
    using: ALL_CHECKPOINTS,
  },
  'one write completes, which moves the window': {
    at: 'leader',
    repeats: 'impossible',
    by: 'delivery',
  },
});

/** A leader that has a reason to propose does not stop at `next`. */
export const proposesAgain = (votersOf: VotersInForce): Proof<Rsl> => ({
  'the window includes the next operation': {
    at: 'leader',
    eventually: (r, c) => c.next < windowEnd(r),
    otherwise: ifWindowStaysFull(votersOf),
  },
  'the leader proposes again, at the latest when the batch timer expires': {
    at: 'leader',
    repeats: 'impossible',
    by: { fair: 'proposes', due: (r) => r.proposer.batchDeadline ?? 0 },
    rank: (r) => (r.proposer.batchDeadline === undefined ? 1 : 0),
    using: ['(R16, R34)'],
  },
});

const reelection: Proof<Rsl> = {
  'a majority of the last members has promised, or else the leader would leave the last view': {
    at: 'leader',
    eventually: isElectedByLastMembers,
    by: { fair: 'new ballot' },
  },
};

const ifNeverProposed = (hasMembers: boolean): Proof<Rsl> => ({
  ...freshOperations,
  'the leader queues the request': {
    at: 'leader',
    eventually: (r, c) => hasRequest(r.proposer.requestQueue, c),
    otherwise: ifNeverQueued,
  },
  'no other request overtakes it, so only finitely many proposals come first': {
    at: 'leader',
    pick: 'latest',
    sort: 'number',
    among: (r, c) => [firstFree(r, c) + r.proposer.requestQueue.length],
    suchThat: (r, c) =>
      r.proposer.requestQueue.some(
        (request, index) => covers(request, c) && firstFree(r, c) + index < c.latest,
      ),
    using: ['(R21)'],
  },
  'so the leader stops proposing': {
    at: 'leader',
    settles: (r) => r.proposer.nextOperation,
    upTo: (c) => c.latest,
    as: 'next',
  },
  'the leader executes all its proposals': {
    apply: 'leader executes all',
    with: (c) => ({ target: c.next }),
  },
  ...(hasMembers && reelection),
  ...proposesAgain((r) => lastConfiguration(r)?.voters),
});

export const proposal = (hasMembers: boolean): Proof<Rsl> => ({
  'the leader proposes the request': {
    at: 'leader',
    eventually: isProposed,
    otherwise: ifNeverProposed(hasMembers),
  },
  'that proposal is for some operation': {
    at: 'leader',
    pick: 'slot',
    sort: 'number',
    among: (_, __, h) => h.proposals.map(({ operation }) => operation),
    suchThat: (_, c, h) =>
      h.proposals.some((each) => each.operation === c.slot && proposesRequest(each, c)),
  },
});
