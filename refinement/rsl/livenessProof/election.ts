/**
 * # Why the live replicas end up in one view, whose leader is live
 *
 * No quorum suspects a live leader, so views stop rising (`boundedViews`). Heartbeats spread the last one (`lastView`).
 * If its leader were dead, a quorum would end it (`viewEnds`). `proof.ts` explains how to read the lines.
 * The *contact* is a live replica that the client reaches. `c.limit` exceeds both numbers of all *old* ballots: those
 * from the time before the assumptions hold.
 */
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { Cause, Lines, Proof } from '../../framework/liveness/proof.ts';
import { ifType, implies } from '../../framework/proof/facts.ts';
import { viewOf } from '../liveness.ts';
import { atMost } from '../values.ts';
import {
  becomesOverdue,
  type Constants,
  endOfEpoch,
  HEARTBEAT,
  isElectedByLastMembers,
  isFixed,
  isView,
  NO_STRANGERS,
  type Rsl,
} from './terms.ts';

/** The ballots that may become the view of a replica. */
export const ballotsOf = ({ election, acceptor, proposer }: Replica): readonly Ballot[] => [
  election.view,
  acceptor.maxBallot,
  proposer.maxBallotSent1a,
];

export function ballotsIn(msg: Message): readonly Ballot[] {
  if (msg.type === 'heartbeat') return [msg.view];
  return msg.type === '1a' || msg.type === '2a' ? [msg.ballot] : [];
}

const numbersOf = ({ seqno, proposer }: Ballot): readonly number[] => [seqno, proposer];

export const LIMIT: NonNullable<Lines<Rsl>['invariant']['bound']> = {
  as: 'limit',
  state: (r) => ballotsOf(r).flatMap(numbersOf),
  packet: ({ msg }) => ballotsIn(msg).flatMap(numbersOf),
};

/** Bounds the proposer of any ballot: it is that of an old ballot, or the index of a replica. */
export const maxProposer = (c: Constants): number => Math.max(c.limit, c.hosts.length);

/** Views rise no further than the contact's at `limit`, except by a nomination, which names a live replica. */
const isBounded = (ballot: Ballot, c: Constants): boolean =>
  ballot.proposer <= maxProposer(c)
  && (atMost(ballot, { seqno: c.limit, proposer: c.hosts.indexOf(c.contact) })
    || (c.isLiveAt(ballot.proposer) && ballot.seqno <= c.limit + 1));

/** Replica `index` suspects only an old view or a dead leader, unless it is the contact and does not lead. */
const maySuspect = (index: number, view: Ballot, c: Constants): boolean =>
  view.seqno < c.limit
  || !c.isLiveAt(view.proposer)
  || (index === c.hosts.indexOf(c.contact) && index !== view.proposer);

const spreading: Proof<Rsl> = {
  'if the contact or another live replica reaches a view, both do': {
    lemma: { replica: 'host', source: 'host', ballot: { seqno: 'number', proposer: 'number' } },
    premises: [
      {
        at: 'source',
        constants: (c) => c.source === c.contact || c.replica === c.contact,
        state: (r, c) => atMost(c.ballot, r.election.view),
      },
    ],
    proof: {
      'the first replica keeps sending heartbeats with that view or a later one': {
        at: 'source',
        to: 'replica',
        sends: (msg, c) => msg.type === 'heartbeat' && atMost(c.ballot, msg.view),
        by: HEARTBEAT,
      },
      'the other replica receives one, and enters its view': {
        at: 'replica',
        eventually: (r, c) => atMost(c.ballot, r.election.view),
        by: 'delivery',
      },
    },
  },
};

const followsContact: Proof<Rsl> = {
  'the peer reaches the view of the contact': {
    apply: 'reaches a view',
    with: (c) => ({ replica: c.peer, source: c.contact, ballot: viewOf(c) }),
  },
};

/** After the lines of `preparation`, the steps of `by` make any live replica suspect the leader. */
const viewEnds = (preparation: Proof<Rsl>, by: Cause<Rsl>): Proof<Rsl> => ({
  'the contact learns that every live replica suspects the leader': {
    forEachLive: 'peer',
    proof: {
      ...preparation,
      'the peer suspects the dead leader': {
        at: 'peer',
        eventually: (r) => r.election.suspectors.has(r.constants.index),
        by,
      },
      'the peer reports its suspicion in every heartbeat': {
        at: 'peer',
        to: 'contact',
        sends: (msg, c) => msg.type === 'heartbeat' && isView(msg.view, c) && msg.suspicious,
        by: HEARTBEAT,
      },
      'the contact receives one, and counts the suspicion': {
        at: 'contact',
        eventually: (r, c) => r.election.suspectors.has(c.hosts.indexOf(c.peer)),
        by: 'delivery',
      },
    },
  },
  'the live replicas are a quorum, so the contact leaves the view': {
    at: 'contact',
    repeats: 'impossible',
    by: { fair: 'leaves a view' },
  },
});

export const boundedViews: Proof<Rsl> = {
  'no quorum suspects a new live leader, so the views have an upper bound': {
    bound: LIMIT,
    invariant: {
      state: (r, c) =>
        ballotsOf(r).every((ballot) => isBounded(ballot, c))
        && [...r.election.suspectors].every((index) => maySuspect(index, r.election.view, c))
        && implies(r.proposer.phase === 2 && r.election.view.seqno >= c.limit, () =>
          isElectedByLastMembers(r, c),
        ),
      packet: ({ src, msg }, c) =>
        ballotsIn(msg).every((ballot) => isBounded(ballot, c))
        && ifType(msg, 'heartbeat', (msg) =>
          implies(msg.suspicious, () => maySuspect(c.hosts.indexOf(src), msg.view, c)),
        ),
    },
    using: NO_STRANGERS,
  },
};

export const lastView: Proof<Rsl> = {
  'the sequence number of the contact’s view stops rising': {
    at: 'contact',
    settles: (r) => r.election.view.seqno,
    upTo: (c) => c.limit + 1,
    as: 'viewSeqno',
  },
  'the contact stays in one view, the last view': {
    at: 'contact',
    settles: (r) => r.election.view.proposer,
    upTo: maxProposer,
    as: 'viewProposer',
  },
  ...spreading,
  'all live replicas stay in the last view': {
    forEachLive: 'peer',
    proof: {
      ...followsContact,
      'the peer is in no later view': {
        at: 'peer',
        ceases: (r, c) => !atMost(r.election.view, viewOf(c)),
        otherwise: {
          'the contact follows the peer into a later view': {
            apply: 'reaches a view',
            with: (c) => ({
              replica: c.contact,
              source: c.peer,
              ballot: { seqno: c.viewSeqno, proposer: c.viewProposer + 1 },
            }),
          },
          'but the contact stays in the last view': { at: 'contact', hence: 'impossible' },
        },
      },
      'so the peer is in the last view': {
        at: 'peer',
        hence: { state: (r, c) => isView(r.election.view, c) },
      },
    },
  },
  'the leader of the last view is not dead': {
    holds: (c) => c.isLiveAt(c.viewProposer),
    otherwise: viewEnds({}, { fair: 'failure detector' }),
  },
  'so one live replica is the leader for ever': {
    at: 'contact',
    pick: 'leader',
    sort: 'host',
    among: (_, c) => [c.hosts[c.viewProposer]],
    suchThat: (_, c) => c.hosts.indexOf(c.leader) === c.viewProposer,
  },
  'the last view is a ballot of that leader, and no earlier members have elected a later one': {
    at: 'contact',
    hence: {
      constants: (c) =>
        c.viewSeqno >= 1
        && c.hosts.indexOf(c.leader) === c.viewProposer
        && implies(!isFixed(c), () => atMost(c.inherited, viewOf(c))),
    },
  },
};

const TIMEOUT = endOfEpoch('while the leader is dead');

/** Proves a separate theorem: timeouts alone end the view of a dead leader, without the failure detector. */
export const timeouts: Proof<Rsl> = {
  ...spreading,
  ...viewEnds({ ...followsContact, ...becomesOverdue('peer', TIMEOUT) }, TIMEOUT),
};
