/**
 * # Mutations of the RSL protocol
 *
 * Each breaks one rule of the protocol. The invariants that they violate, in `refinement/rsl/invariants/`, explain why
 * the rules are needed.
 */
import { disables } from '../../simulator/mutation/protocolChanges.ts';
import { acceptor, learner } from './mistakes/acceptor.ts';
import type { RslChange, RslMutation } from './mistakes/builders.ts';
import { chosen } from './mistakes/chosen.ts';
import { clauseMutations } from './mistakes/clauses.ts';
import { election, limits } from './mistakes/election.ts';
import { executor } from './mistakes/executor.ts';
import { membership } from './mistakes/membership.ts';
import { proposer } from './mistakes/proposer.ts';
import { reads } from './mistakes/reads.ts';
import { transfer } from './mistakes/transfer.ts';
import { votesGoToAll, votesGoToLeader } from './voteRouting.ts';

/** Protocols that differ from ours and are safe. */
export const SAFE_VARIANTS: readonly (readonly [name: string, change: RslChange])[] = [
  ['is unchanged', (protocol) => protocol],
  ['never repeats a promise', disables('repeatPromise')],
  ['never forgets a vote', disables('truncateLog')],
  ['has all votes sent to all', votesGoToAll],
  ['has votes sent to the leader wherever it may', votesGoToLeader],
  ['announces chosen operations only in proposals', disables('announceChosen')],
];

export const MUTATIONS: readonly RslMutation[] = [
  ...clauseMutations,
  ...acceptor,
  ...proposer,
  ...learner,
  ...chosen,
  ...executor,
  ...transfer,
  ...election,
  ...limits,
  ...membership,
  ...reads,
];
