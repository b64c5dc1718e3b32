/** # Mutations that cause stale reads */
import type { ReadRound, Reads } from '../../../../protocol/rsl/reads.ts';
import type { CampaignOptions } from '../../../campaign/generation/settings.ts';
import { editsState, misreadsState } from '../../../simulator/mutation/protocolChanges.ts';
import { mutationGroup, type RslChange, STALE_READ, withQuorum } from './builders.ts';
import { countsAnyReplica } from './membership.ts';

/** Leaders change often while clients read, and a deposed leader finds out late. */
export const READ_CAMPAIGN: CampaignOptions = {
  hosts: 3,
  compatible: false,
  settings: {
    application: 'kv',
    members: false,
    viewTimeout: 25,
    heartbeat: 100,
    retry: 100,
    clients: 6,
  },
};

const READ_MEMBERSHIP_CAMPAIGN: CampaignOptions = {
  compatible: false,
  settings: { ...READ_CAMPAIGN.settings, members: true, window: 2 },
};

const staleRead = { clauses: ['R37', STALE_READ], options: READ_CAMPAIGN };

/** Alters the confirmation round after these actions. */
const roundWith = (
  names: string,
  change: (round: ReadRound, reads: Reads, executed: number) => Partial<ReadRound>,
): RslChange =>
  editsState(names, ({ reads, executor }) => {
    const { round } = reads;
    if (round === undefined) return {};
    const changed = { ...round, ...change(round, reads, executor.operationsComplete) };
    return { reads: { ...reads, round: changed } };
  });

export const reads = [
  ...mutationGroup(staleRead, {
    'answers reads when one fewer than a quorum has confirmed': misreadsState('answerReads', (r) =>
      withQuorum(r, (quorum) => quorum - 1),
    ),
    'answers reads from before the last write': roundWith(
      'startRound',
      (_round, _reads, executed) => ({
        operation: executed,
      }),
    ),
    'answers reads that came after members had confirmed': editsState(
      'receiveRead',
      ({ reads: current }) => {
        const { round, waiting, rounds } = current;
        if (round === undefined) return {};
        const merged = { ...round, reads: [...round.reads, ...waiting] };
        return { reads: { waiting: [], rounds, round: merged } };
      },
    ),
  }),
  ...mutationGroup(
    { ...staleRead, options: READ_MEMBERSHIP_CAMPAIGN },
    {
      'answers reads when others than voters have confirmed': countsAnyReplica(
        (last) => last && Math.floor(last.voters.length / 2) + 1,
        'answerReads',
      ),
    },
  ),
];
