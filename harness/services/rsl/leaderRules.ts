/**
 * # Rules that the implementation's leaders follow in addition to the protocol
 *
 * The protocol is safe without these rules, so it allows steps that break them. Such steps cost clients replies or
 * time.
 */
import { handOver } from '../../../protocol/rsl/election.ts';
import { nominate } from '../../../protocol/rsl/failover.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import { clause, type Verdict } from '../../../spec/framework/verdict.ts';
import { hasLaterVote, isInFlight } from './goals.ts';

export const HANDS_OVER = 'a leader that is told to stop hands over';
export const ONE_IN_FLIGHT = 'a leader has one operation of a client in flight at a time';

export function leaderRules(
  { action, before, step }: SystemStep<Replica, Message>,
  isStopping: boolean,
): Verdict {
  if (isStopping && !before.constants.parameters.compatible) {
    const mayHandOver = handOver.guard(before, { now: 0, choice: undefined }) === undefined;
    return clause(HANDS_OVER, action === handOver.name || action === nominate.name || !mayHandOver);
  }
  // If a client's first operation were lost with its leader, executing its second would mark the first one's requests
  // as executed. The exception is a gap before a voted operation, which is filled immediately.
  if (action !== 'proposeBatch' || hasLaterVote(before)) return undefined;
  const { requestQueue } = before.proposer;
  const batch = requestQueue.slice(
    0,
    requestQueue.length - step.state.proposer.requestQueue.length,
  );
  return clause(ONE_IN_FLIGHT, !batch.some(({ client }) => isInFlight(before, client)));
}
