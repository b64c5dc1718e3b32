/**
 * # Reads
 *
 * A leader answers a read from its own state, which must include everything that had taken effect when the read was
 * sent (R37). This implies the specification's condition on replies to reads. `protocol/rsl/reads.ts` explains why it
 * holds.
 *
 * ## Departures from IronFleet
 *
 * All of this is new. In IronFleet every request goes through the log.
 */
import { clause, forAll } from '../../../spec/framework/verdict.ts';
import { atMost, below, highest, LOWEST_BALLOT, range, same } from '../values.ts';
import { every, everyLocalStep, everyMessage, everyReplica, type RslInvariants } from './terms.ts';

export const reads: RslInvariants = {
  /**
   * A member confirms a ballot only if it has promised no higher one, and the leader counts a confirmation only for the
   * round that requested it. A round serves its reads once all operations before `round.operation` are executed. If a
   * later operation had been chosen when one of the reads was sent, that operation's quorum does not confirm the leader
   * in this round. So a leader that answers with a quorum's confirmation has executed everything that was chosen before
   * the read was sent.
   */
  R37: [
    everyMessage('confirmed', ({ ballot }, ghost, sender) => {
      // Checked only when the message is sent, because the sender may promise a higher ballot later.
      if (ghost.last === undefined) return undefined;
      const promised = ghost.promisesOf(sender).at(-1)?.msg.ballot ?? LOWEST_BALLOT;
      return clause(
        'no member confirms a ballot below its promise',
        atMost(highest(promised, ghost.marks.of(sender).voted), ballot),
      );
    }),
    every('reads', ({ round, rounds }, { marks }) =>
      forAll(round?.confirmedBy ?? [], (member) => {
        const { confirmed, round: last } = marks.of(member);
        const ballot = round?.ballot ?? LOWEST_BALLOT;
        return clause(
          'every counted confirmation was sent',
          below(ballot, confirmed) || (same(ballot, confirmed) && rounds <= last),
        );
      }),
    ),
    everyReplica(['reads', 'proposer'], ({ reads: { round }, proposer }, ghost) => {
      const { phase, maxBallotSent1a, received1bs } = proposer;
      if (round === undefined || phase !== 2 || !same(round.ballot, maxBallotSent1a)) {
        return undefined;
      }
      const promised = [...received1bs.keys()].map((replica) => ghost.indexOf(replica) ?? -1);
      const confirmed = [...round.confirmedBy];
      return forAll(round.reads, (read) =>
        forAll(range(round.operation, (ghost.sinceOf(read) ?? 0) - 1), (operation) =>
          clause(
            'no quorum confirms a leader that lacks what was chosen before a read was sent',
            !(ghost.isQuorum(promised, operation) && ghost.isQuorum(confirmed, operation)),
          ),
        ),
      );
    }),
    everyLocalStep('reads', ({ before, step: { state, sends } }, ghost) => {
      const { round } = before.reads;
      const { operationsComplete: next } = before.executor;
      if (round === undefined || state.reads.round !== undefined || sends.length === 0) {
        return undefined;
      }
      return (
        clause(
          'a quorum has confirmed a leader that answers reads',
          ghost.isQuorum([...round.confirmedBy], next),
        )
        ?? forAll(round.reads, (read) =>
          clause(
            'a leader that answers a read has executed what was chosen before the read was sent',
            (ghost.sinceOf(read) ?? 0) <= next,
          ),
        )
      );
    }),
  ],
};
