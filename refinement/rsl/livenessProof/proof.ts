/**
 * # Why a request is answered
 *
 * The proofs of `../liveness.ts`. refinement/framework/liveness/proof.ts explains the method. Read them in this order:
 *
 * 1. `election.ts`: views stop changing, and the last leader is live
 * 2. `phase1.ts`: that leader gets the promises of a quorum
 * 3. `catchUp.ts`: no live replica stays behind
 * 4. `phase2.ts`: the leader's proposals are executed
 * 5. `proposal.ts`: the leader proposes the request
 * 6. `duplicates.ts`: the leader does not mistake it for a duplicate
 * 7. `reply.ts`: the contact answers from its cache
 * 8. `change.ts`: a change of members completes, for much the same reasons
 *
 * A line is a sentence with its formal claim about the replica `r` that `at` names. `otherwise` refutes the opposite.
 * *The peer* is any live replica, and *the contact* is one that the client reaches. `terms.ts` has the other constants `c`.
 */
import type { Proof, Proofs } from '../../framework/liveness/proof.ts';
import { ifDefined, implies } from '../../framework/proof/facts.ts';
import { executed } from '../liveness.ts';
import { below, same } from '../values.ts';
import { catchUp, saving } from './catchUp.ts';
import { change } from './change.ts';
import { boundedViews, lastView, timeouts } from './election.ts';
import { phase1 } from './phase1.ts';
import { phase2 } from './phase2.ts';
import { proposal } from './proposal.ts';
import { execution, noCachedReply } from './reply.ts';
import { isFixed, type Rsl, saved } from './terms.ts';

const invariants: Proof<Rsl> = {
  'a replica leads exactly if it has begun the ballot of its view': {
    invariant: {
      state: ({ constants, proposer: p, election: { view } }, c) =>
        p.maxBallotSent1a.proposer === constants.index
        && view.seqno >= 1
        && (p.phase === 0
          ? below(p.maxBallotSent1a, view)
          : same(p.maxBallotSent1a, view) && (p.phase === 1 || p.phase === 2))
        && implies(p.phase === 2 && isFixed(c), p.received1bs.size >= constants.quorum),
    },
  },
  'a pending checkpoint lies between the saved one and the current state': {
    invariant: {
      state: (r) =>
        r.constants.parameters.durable === (r.executor.checkpoint !== undefined)
        && 0 <= saved(r)
        && saved(r) <= executed(r)
        && ifDefined(
          r.pendingCheckpoint,
          (pending) =>
            r.constants.parameters.durable
            && saved(r) < pending.operationsComplete
            && pending.operationsComplete <= executed(r),
        ),
    },
  },
  'the counters of a replica are not negative': {
    invariant: {
      state: (r) =>
        r.retry.tries >= 0 && r.acceptor.logTruncationPoint >= 0 && r.proposer.nextOperation >= 0,
    },
  },
};

export const rslLivenessProofs = (hasMembers: boolean): Proofs<Rsl> => ({
  'is answered': {
    ...invariants,
    ...boundedViews,
    ...lastView,
    ...phase1,
    ...saving,
    ...catchUp(),
    ...phase2,
    ...noCachedReply,
    ...proposal(hasMembers),
    ...execution,
  },
  'a change of members': { ...invariants, ...change },
  'timeouts alone': timeouts,
});
