/**
 * # Proposals and vote routing
 *
 * With each proposal the leader decides whether votes go to all replicas or only to itself. The latter needs fewer
 * messages, but the leader must then announce what is chosen: with its next proposal, or else in a `chosen` message.
 * `learner.ts` explains why the others may trust it.
 *
 * ## Departures from IronFleet
 *
 * In IronFleet, and with `compatible`, votes go to all replicas.
 */
import { clause } from '../../spec/framework/verdict.ts';
import type { Step } from '../framework/action.ts';
import { voteFor } from './acceptor.ts';
import { isBelow } from './ballot.ts';
import { countOwnVote } from './learner.ts';
import { acceptsFrom, toMembers } from './membership.ts';
import type { Accept2a, Batch, Message, Operation } from './messages.ts';
import type { Proposer, ProposerContext } from './proposerState.ts';
import type { RoleAction } from './role.ts';

/** Where the votes for a proposal are sent. */
export interface VoteRouting {
  readonly votesTo: 'all' | 'leader';
}

const TO_ALL: VoteRouting = { votesTo: 'all' };
const TO_LEADER: VoteRouting = { votesTo: 'leader' };

/**
 * The routings that this replica may choose. If votes go to the leader, it votes in the step that proposes, so it must
 * not have promised a higher ballot. The proposal reports this vote to the other replicas, so there must be some.
 */
export const voteRoutings = (r: ProposerContext): readonly VoteRouting[] => {
  const { me, replicas, parameters } = r.constants;
  const hasOthers = replicas.some((other) => other !== me && acceptsFrom(r, other));
  const mayVote = !isBelow(r.proposer.maxBallotSent1a, r.acceptor.maxBallot);
  return !parameters.compatible && hasOthers && mayVote ? [TO_ALL, TO_LEADER] : [TO_ALL];
};

/**
 * The operation before which all proposals of this leader are chosen, because it has executed them. Returns 0 if one
 * was decided in a higher ballot, since its batch may differ from this leader's proposal.
 */
const chosenBefore = ({ proposer, executor }: ProposerContext): Operation =>
  isBelow(proposer.maxBallotSent1a, executor.maxBallotReflected) ? 0 : executor.operationsComplete;

/** `2a`: proposes a batch as the next operation, to all replicas. */
export function propose<Replica extends ProposerContext>(
  r: Replica,
  batch: Batch,
  changes: Partial<Proposer>,
  { votesTo }: VoteRouting = TO_ALL,
): Step<Replica, Message> {
  const { maxBallotSent1a: ballot, nextOperation: operation } = r.proposer;
  const proposal = { type: '2a', ballot, operation, batch } as const;
  const proposer: Proposer = {
    ...r.proposer,
    ...changes,
    nextOperation: operation + 1,
    proposed: withProposed(r, operation, batch),
  };
  if (votesTo === 'leader') return proposeAndCollect({ ...r, proposer }, proposal);
  return { state: { ...r, proposer }, sends: toMembers(r, proposal) };
}

/** An optimisation: the proposal announces what is chosen, and requests that votes go to the leader only. */
function proposeAndCollect<Replica extends ProposerContext>(
  r: Replica,
  proposal: Accept2a,
): Step<Replica, Message> {
  const { proposer } = r;
  const chosen = chosenBefore(r);
  const announced = Math.max(proposer.toldChosen, chosen);
  const state = { ...r, proposer: { ...proposer, toldChosen: announced } };
  const sends = toMembers(r, { ...proposal, chosen });
  // A vote must be on disk before it counts. So a durable leader votes when it receives its own proposal.
  if (r.constants.parameters.durable) return { state, sends };
  return {
    state: { ...state, acceptor: voteFor(r, proposal), learner: countOwnVote(r, proposal) },
    sends: sends.filter(({ dst }) => dst !== r.constants.me),
  };
}

/** Adds a proposal, unless its operation is already executed. */
function withProposed(
  { constants, proposer: { proposed }, executor }: ProposerContext,
  operation: Operation,
  batch: Batch,
): Proposer['proposed'] {
  if (constants.parameters.compatible || operation < executor.operationsComplete) return proposed;
  return new Map(proposed).set(operation, batch);
}

/**
 * `chosen`: announces which operations are chosen. It may be delayed, because the next proposal carries the same
 * information; running replicas wait until a heartbeat is due.
 */
export const announceChosen: RoleAction<ProposerContext> = {
  name: 'announceChosen',
  takes: 'nothing',
  readsClock: true,
  mayWait: true,
  guard: (r) =>
    clause('the proposer is in phase 2', r.proposer.phase === 2)
    ?? clause('more is chosen than it has told', chosenBefore(r) > r.proposer.toldChosen),
  step: (r) => {
    const { maxBallotSent1a: ballot } = r.proposer;
    const operation = chosenBefore(r);
    return {
      state: { ...r, proposer: { ...r.proposer, toldChosen: operation } },
      sends: toMembers(r, { type: 'chosen', ballot, operation }),
    };
  },
};
