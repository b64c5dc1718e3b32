/**
 * # Reads, without messages
 *
 * A leader begins a *round* for reads that it has received. The history notes which operations are decided by then: they
 * *precede* the round. The leader answers from a state whose next operation E does not precede the round, so that state has all
 * that had taken effect when the reads were sent.
 *
 * Suppose that E precedes the round. Then a quorum had voted for a proposal before the round began. Its ballot is not the
 * round's, in which E had not been proposed. It is not higher, because one of those voters has confirmed the round. And it is
 * not lower, because one of them has promised the round's ballot without a vote for E.
 */
import { added, has, identical, implies, keeps } from '../../framework/proof/facts.ts';
import type { AbstractProtocol } from '../../framework/proof/layeredProof.ts';
import { atMost, same } from '../values.ts';
import { type Confirmation, type History, isQuorum, type Round } from './history.ts';
import { hasPromisedWith, hasVoted } from './paxos.ts';

export const hasConfirmed = (
  h: History,
  acceptor: number,
  { ballot, number }: Pick<Round, 'ballot' | 'number'>,
): boolean => has(h.confirmations, { acceptor, ballot, number });

export const hasBegun = (h: History, { ballot, number }: Omit<Confirmation, 'acceptor'>): boolean =>
  h.rounds.some((round) => same(round.ballot, ballot) && round.number === number);

/** The clients have marked these requests as reads, and the application agrees. */
export const areReads = (h: History, reads: Round['reads']): boolean =>
  reads.every((read) => has(h.reads, read) && h.setting.application.reads?.(read.request) === true);

export const reads: AbstractProtocol<History> = {
  rules: {
    'no read, round, confirmation or answer is undone': (h, next) =>
      keeps(h.reads, next.reads)
      && keeps(h.rounds, next.rounds)
      && keeps(h.precedences, next.precedences)
      && keeps(h.confirmations, next.confirmations)
      && keeps(h.answers, next.answers),

    /** A leader begins a round with a new number, for reads that it has already received. */
    'a round is new, and waits for all proposals of its ballot': (h, next, me) =>
      added(h.rounds, next.rounds).every(
        (round) =>
          round.ballot.proposer === h.setting.replicas.indexOf(me)
          && !hasBegun(h, round)
          && areReads(h, round.reads)
          && h.proposals.every(({ ballot, operation }) =>
            implies(same(ballot, round.ballot), operation < round.operation),
          ),
      ),
    'what is decided when a round begins precedes it, and nothing else': (h, next) =>
      added(h.rounds, next.rounds).every((round) =>
        h.decisions.every(({ operation }) => has(next.precedences, { round, operation })),
      )
      && added(h.precedences, next.precedences).every(
        ({ round, operation }) =>
          has(next.rounds, round)
          && !has(h.rounds, round)
          && h.decisions.some((decision) => decision.operation === operation),
      ),

    /** An acceptor confirms a round after it has begun, unless it has voted in a higher ballot. */
    'a replica confirms no ballot below its votes (R37)': (h, next) =>
      added(h.confirmations, next.confirmations).every(
        (confirmation) =>
          hasBegun(h, confirmation)
          && h.votes.every(({ acceptor, ballot }) =>
            implies(acceptor === confirmation.acceptor, atMost(ballot, confirmation.ballot)),
          ),
      ),

    /**
     * The leader answers once it has executed the operations before `round.operation`, a quorum has confirmed, and a
     * quorum has promised without an earlier vote for the next operation: `() => false` allows no such vote.
     */
    'reads are answered from a confirmed state': (h, next) =>
      added(h.answers, next.answers).every(
        ({ round, state }) =>
          has(h.rounds, round)
          && h.executions.some((execution) => identical(execution.state, state))
          && round.operation <= state.operation
          && isQuorum(next, state.operation, (acceptor) => hasConfirmed(h, acceptor, round))
          && hasPromisedWith(next, round.ballot, state.operation, () => false),
      ),
  },

  lemmas: {},

  invariants: {
    'a round has only reads of clients': (h) => h.rounds.every((round) => areReads(h, round.reads)),
    'only a round that has begun is confirmed': (h) =>
      h.confirmations.every((confirmation) => hasBegun(h, confirmation)),
    'an operation precedes a round that has begun': (h) =>
      h.precedences.every(({ round }) => has(h.rounds, round)),
    'what precedes a round was chosen before it was confirmed': (h) =>
      h.precedences.every(({ round, operation }) =>
        h.proposals.some(
          (chosen) =>
            chosen.operation === operation
            && implies(same(chosen.ballot, round.ballot), operation < round.operation)
            && isQuorum(
              h,
              operation,
              (acceptor) =>
                hasVoted(h, acceptor, chosen)
                && implies(hasConfirmed(h, acceptor, round), atMost(chosen.ballot, round.ballot)),
            ),
        ),
      ),
    'the operations that precede a round have no gaps': (h) =>
      h.precedences.every(
        ({ round, operation }) =>
          h.executions.some(({ state }) => state.operation === operation)
          && h.executions.every(({ state }) =>
            implies(operation >= state.operation, () =>
              has(h.precedences, { round, operation: state.operation }),
            ),
          ),
      ),
    'an answer is from a state whose next operation does not precede its round': (h) =>
      h.answers.every(
        ({ round, state }) =>
          has(h.rounds, round)
          && h.executions.some((execution) => identical(execution.state, state))
          && !has(h.precedences, { round, operation: state.operation }),
      ),
  },
};
