/**
 * # Why a change of members completes
 *
 * A replica is *ahead* once it has executed all operations of the old members. Suppose that the contact never is. Then it
 * exchanges messages with all live replicas, even with those that no longer accept each other's, and so they share its
 * view. None of them gets ahead, or the contact would catch up. So the old members stay in force, and their last leader
 * completes their operations like any others.
 * The *contact* is a live member that stays, and `c.end` is the first operation of the new members.
 */
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { Proof } from '../../framework/liveness/proof.ts';
import { ifType, implies } from '../../framework/proof/facts.ts';
import { executed, havePromised, knownCheckpoint } from '../liveness.ts';
import { catchUp, saving } from './catchUp.ts';
import { ballotsIn, ballotsOf, LIMIT, lastView, maxProposer } from './election.ts';
import { noRivals, promises } from './phase1.ts';
import { phase2 } from './phase2.ts';
import { proposesAgain } from './proposal.ts';
import { ALL_CHECKPOINTS, type Constants, HEARTBEAT, NO_STRANGERS, type Rsl } from './terms.ts';

const isAhead = (r: Replica, c: Constants): boolean => executed(r) >= c.end;

const ownCheckpoint = (r: Replica): number => knownCheckpoint(r, r.constants.me);

/** Ballots from `limit` on have live leaders. A new voter may need `limit + 1` to succeed a removed leader. */
const isBounded = ({ seqno, proposer }: Ballot, c: Constants): boolean =>
  proposer <= maxProposer(c)
  && (seqno < c.limit
    || (c.isLiveAt(proposer) && seqno <= c.limit + (c.newVoters.includes(proposer) ? 1 : 0)));

const boundedViews: Proof<Rsl> = {
  // Shows that being ahead finally coincides with having reported a checkpoint from `c.end` on. No step both executes
  // and reports an operation, so from then on no step can get a replica ahead.
  'finally no further replica completes the change': {
    forEachLive: 'peer',
    proof: {
      'the peer completes the change, or stops executing before that': {
        at: 'peer',
        settles: executed,
        upTo: (c) => c.end,
        as: 'base',
      },
      'the peer saves these operations in a checkpoint': {
        apply: 'saves all',
        with: (c) => ({ replica: c.peer, target: c.base }),
      },
      'the peer reports that checkpoint': {
        at: 'peer',
        eventually: (r, c) => ownCheckpoint(r) >= c.base,
        by: HEARTBEAT,
        using: [...ALL_CHECKPOINTS, ...NO_STRANGERS],
      },
      'so the peer has completed the change exactly if it has reported that': {
        at: 'peer',
        hence: { state: (r, c) => isAhead(r, c) === ownCheckpoint(r) >= c.end },
        using: ['(R17)'],
      },
    },
  },
  'a leader begins a new ballot only after the change, and then the new voters elect it, so the views have an upper bound':
    {
      bound: LIMIT,
      invariant: {
        state: (r, c) =>
          ballotsOf(r).every((ballot) => isBounded(ballot, c))
          && [...r.election.suspectors].every(() => r.election.view.seqno < c.limit)
          && implies(
            r.proposer.phase === 2 && r.election.view.seqno >= c.limit && isAhead(r, c),
            () => r.proposer.nextOperation >= c.end && havePromised(c.newVoters, r, c),
          ),
        packet: ({ msg }, c) =>
          ballotsIn(msg).every((ballot) => isBounded(ballot, c))
          && ifType(msg, 'heartbeat', (msg) => implies(msg.suspicious, msg.view.seqno < c.limit)),
      },
      using: NO_STRANGERS,
    },
};

const noneIsAhead: Proof<Rsl> = {
  // In phase 1, the contact would request no snapshot.
  'the leader reaches phase 2, or has completed the change': {
    at: 'leader',
    eventually: (r, c) => r.proposer.phase === 2 || isAhead(r, c),
    otherwise: promises,
  },
  ...catchUp(
    { at: 'replica', state: (r, c) => !isAhead(r, c) },
    { at: 'source', state: (r, c) => !isAhead(r, c) || c.replica === c.contact },
  ),
  'no live replica completes the change': {
    forEachLive: 'peer',
    proof: {
      'the peer does not complete it': {
        at: 'peer',
        ceases: isAhead,
        otherwise: {
          'the contact catches up with the peer': {
            apply: 'catches up',
            with: (c) => ({ replica: c.contact, source: c.peer, target: c.end }),
          },
          'so the contact has completed the change': { at: 'contact', hence: 'impossible' },
        },
      },
    },
  },
};

export const change: Proof<Rsl> = {
  ...saving,
  ...boundedViews,
  ...lastView,
  ...noRivals,
  ...noneIsAhead,
  ...phase2,
  'the leader catches up with the command, and so has a reason to fill the window': {
    apply: 'catches up',
    with: (c) => ({
      replica: c.leader,
      source: c.informed,
      // Just past the command, which lies one window (`maxLogLength` operations) before the change takes effect.
      target: c.end - c.setting.parameters.maxLogLength + 1,
    }),
  },
  'the leader proposes all operations of the old members, or stops before': {
    at: 'leader',
    settles: (r) => r.proposer.nextOperation,
    upTo: (c) => c.end,
    as: 'next',
  },
  'the leader executes these proposals': {
    apply: 'leader executes all',
    with: (c) => ({ target: c.next }),
  },
  'the leader does not complete the change, so it has stopped proposing': {
    at: 'leader',
    hence: { constants: (c) => c.start <= c.next && c.next < c.end },
  },
  ...proposesAgain((_, c) => c.oldVoters),
};
