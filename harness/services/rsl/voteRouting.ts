/** # Protocol variants that fix where votes are sent: to all replicas, or only to the leader */
import type { LocalAction } from '../../../protocol/framework/action.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { VoteRouting } from '../../../protocol/rsl/proposal.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { both, disables } from '../../simulator/mutation/protocolChanges.ts';
import type { RslChange } from './mistakes/builders.ts';

/** The actions that request votes. */
export const PROPOSE = 'proposeVoted proposeBatch fillGap';

type Choices = NonNullable<LocalAction<Replica, Message, VoteRouting>['choices']>;

/** Changes the routings that a leader can choose from when it proposes. */
const withRoutingChoices =
  (change: (routings: readonly VoteRouting[]) => readonly VoteRouting[]): RslChange =>
  (protocol) => ({
    ...protocol,
    actions: protocol.actions.map((action) => {
      if (!PROPOSE.split(' ').includes(action.name)) return action;
      const { choices, ...proposal } = action as LocalAction<Replica, Message, VoteRouting>;
      const changed: Choices = (r, now) => change([...(choices?.(r, now) ?? [])]);
      return { ...proposal, choices: changed } as typeof action;
    }),
  });

/** Leaders choose this destination whenever the protocol allows it. */
const preferVotesTo = (votesTo: VoteRouting['votesTo']): RslChange =>
  withRoutingChoices((routings) => {
    const preferred = routings.filter((routing) => routing.votesTo === votesTo);
    return preferred.length > 0 ? preferred : routings;
  });

/** Every replica counts the votes, so the leader need not announce chosen operations. */
export const votesGoToAll: RslChange = both(preferVotesTo('all'), disables('announceChosen'));

export const votesGoToLeader: RslChange = preferVotesTo('leader');

/** Sends votes only to the leader, even where the protocol forbids it. */
export const votesAlwaysGoToLeader: RslChange = withRoutingChoices(() => [{ votesTo: 'leader' }]);
