/** # The useful work of the replicated service */
import { type Ballot, isBelow, NO_BALLOT } from '../../../protocol/rsl/ballot.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { RslGhost } from '../../../refinement/rsl/ghost.ts';
import type { WorkCounter } from '../../simulator/service.ts';

/**
 * A request counts once, when the specification executes it. The leader changes when another replica begins phase 2 in
 * a higher ballot, so neither the first election nor a re-election counts.
 */
export function countWork(): WorkCounter<Replica, Message, RslGhost> {
  const counts = { 'executed requests': 0, 'changes of leader': 0 };
  let latest = NO_BALLOT;
  const changesLeader = (ballot: Ballot): boolean => {
    if (!isBelow(latest, ballot)) return false;
    const previous = latest;
    latest = ballot;
    return previous !== NO_BALLOT && previous.proposer !== ballot.proposer;
  };
  return {
    counts,
    step: ({ action, before }, { history }) => {
      const { length } = history.state.executed;
      const hasExecuted = length > counts['executed requests'];
      const hasChanged = action === 'startPhase2' && changesLeader(before.proposer.maxBallotSent1a);
      counts['executed requests'] = length;
      if (hasChanged) counts['changes of leader']++;
      return hasExecuted || hasChanged;
    },
  };
}
