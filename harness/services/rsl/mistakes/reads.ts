/** # Mistakes in reads: each answers from a state that is out of date. */
import type { Reads, Round } from '../../../../protocol/rsl/reads.ts';
import type { CampaignOptions } from '../../../search/campaign/services.ts';
import { asIf, leaves } from '../../../simulation/protocolChanges.ts';
import { countsAny } from './membership.ts';
import { OUT_OF_DATE, type RslChange, withQuorum, wrong } from './terms.ts';

/** Leaders often come and go while clients read, and those that are replaced learn of it late. */
export const READING: CampaignOptions = {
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

const READING_MEMBERS: CampaignOptions = {
  compatible: false,
  settings: { ...READING.settings, members: true, window: 2 },
};

const refused = { clauses: ['R37', OUT_OF_DATE], options: READING };

/** The round is another after these actions. */
const roundWith = (
  names: string,
  change: (round: Round, reads: Reads, executed: number) => Partial<Round>,
): RslChange =>
  leaves(names, ({ reads, executor }) => {
    const { round } = reads;
    if (round === undefined) return {};
    const changed = { ...round, ...change(round, reads, executor.operationsComplete) };
    return { reads: { ...reads, round: changed } };
  });

export const reads = [
  ...wrong(refused, {
    'answers reads when one fewer than a quorum has confirmed': asIf('answerReads', (r) =>
      withQuorum(r, (quorum) => quorum - 1),
    ),
    'answers reads from before the last write': roundWith(
      'startRound',
      (_round, _reads, executed) => ({
        operation: executed,
      }),
    ),
    'answers reads that came after members had confirmed': leaves(
      'receiveRead',
      ({ reads: all }) => {
        const { round, waiting, rounds } = all;
        if (round === undefined) return {};
        const together = { ...round, reads: [...round.reads, ...waiting] };
        return { reads: { waiting: [], rounds, round: together } };
      },
    ),
  }),
  ...wrong(
    { ...refused, options: READING_MEMBERS },
    {
      'answers reads when others than voters have confirmed': countsAny(
        (last) => last && Math.floor(last.voters.length / 2) + 1,
        'answerReads',
      ),
    },
  ),
];
