/** # The useful work of the hash table */
import type { Host } from '../../../protocol/sht/host.ts';
import type { Message } from '../../../protocol/sht/messages.ts';
import type { Ghost } from '../../../refinement/sht/ghost.ts';
import type { WorkCounter } from '../../simulator/service.ts';

/** A move is one delegation that its recipient adopts, so a range that moves in chunks counts several times. */
export function countWork(): WorkCounter<Host, Message, Ghost> {
  const counts = { 'executed requests': 0, moves: 0 };
  return {
    counts,
    step: ({ action }, { history }) => {
      const { length } = history.state.executed;
      const hasExecuted = length > counts['executed requests'];
      const hasMoved = action === 'adopt';
      counts['executed requests'] = length;
      if (hasMoved) counts.moves++;
      return hasExecuted || hasMoved;
    },
  };
}
