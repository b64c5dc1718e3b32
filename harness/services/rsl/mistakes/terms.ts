/** # What mistakes of the replicated service have in common. */
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { type Mutation, mutations } from '../../../search/campaign/mutation.ts';
import type { CampaignOptions } from '../../../search/campaign/services.ts';
import type { ProtocolChange } from '../../../simulation/protocolChanges.ts';

export type RslMistake = Mutation<Replica, Message>;
export type RslChange = ProtocolChange<Replica, Message>;

/** Where members change, a behaviour takes many steps. */
const FIXED = { settings: { members: false } };

type Refused = Omit<RslMistake, 'name' | 'change'>;

/** Refused at B3 by one of these invariants, of which a string has the numbers. */
export const by = (
  clauses: string | readonly string[],
  options: CampaignOptions = FIXED,
): Refused => ({ clauses: typeof clauses === 'string' ? clauses.split(' ') : clauses, options });

export const within = (refused: Refused, options: CampaignOptions): Refused => ({
  ...refused,
  options,
});

/** Mistakes that the same refuses. */
export const wrong = (
  refused: Refused,
  changes: Readonly<Record<string, RslChange>>,
): readonly RslMistake[] => mutations({ options: FIXED, ...refused }, changes);

/** The laws of liveness. */
const ANSWERED = 'once a quorum lives and the network delivers, a request is answered in time';
export const CAUGHT_UP =
  'once a quorum lives and the network delivers, every live replica answers in time';
export const REACHED =
  'once a quorum lives and the network delivers, any live replica has a request answered in time';
export const QUIET =
  'once nobody asks for more, nothing waits anywhere and views end no more, in time';

/** Which of them applies depends on the configuration. */
export const PROGRESS: readonly string[] = [ANSWERED, CAUGHT_UP, REACHED];

/** What refuses a protocol that stands still. */
export const STUCK = { refusedBy: 'liveness', clauses: [...PROGRESS, QUIET] } as const;

/** What refuses a wrong reply. */
export const WRONG_REPLY = {
  refusedBy: 'B4',
  clauses: ['what a server replies was executed'],
} as const;

/** What refuses a reply to a read from a state that is out of date. */
export const OUT_OF_DATE = 'a reply to a read is right in a state since the read was sent';

/** Leaders often come and go, and clients keep them busy. */
export const RESTLESS: CampaignOptions = {
  hosts: 3,
  compatible: true,
  settings: { viewTimeout: 5, heartbeat: 20, batch: 1, clients: 6 },
};

/** All sorts of configurations. */
export const VARIED: readonly CampaignOptions[] = [
  FIXED,
  RESTLESS,
  { compatible: false, settings: { members: true, viewTimeout: 5, heartbeat: 20, window: 2 } },
  { settings: { members: false, maxInteger: 3, viewTimeout: 5 } },
  { hosts: 3, compatible: false, settings: { members: false, window: 1, viewTimeout: 25 } },
];

/** The only leader waits long for the promise of the other replica. */
export const LONELY: CampaignOptions = {
  hosts: 2,
  compatible: true,
  settings: { viewTimeout: 1_000, clients: 1 },
};

/** One leader follows the other. */
export const CHANGING: CampaignOptions = { hosts: 3, settings: { viewTimeout: 25 } };

/** Replicas may go on where others are not. */
export const CATCHING_UP: CampaignOptions = {
  hosts: 3,
  compatible: false,
  settings: { members: false, window: 1, viewTimeout: 25 },
};

/** What a replica takes for its parameters, or for the size of a quorum. */
export const withParameters = (
  { constants }: Replica,
  change: (parameters: Replica['constants']['parameters']) => object,
): Pick<Replica, 'constants'> => ({
  constants: {
    ...constants,
    parameters: { ...constants.parameters, ...change(constants.parameters) },
  },
});

export const withQuorum = (
  { constants }: Replica,
  change: (quorum: number) => number,
): Pick<Replica, 'constants'> => ({
  constants: { ...constants, quorum: change(constants.quorum) },
});
