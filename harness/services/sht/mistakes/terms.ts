/** # What several mistakes and mutants of the hash table have in common. */
import type { Host } from '../../../../protocol/sht/host.ts';
import type { Message } from '../../../../protocol/sht/messages.ts';
import { type Mutation, mutations } from '../../../search/campaign/mutation.ts';
import type { CampaignOptions } from '../../../search/campaign/services.ts';
import type { ProtocolChange } from '../../../simulation/protocolChanges.ts';

export type ShtMistake = Mutation<Host, Message>;
export type ShtChange = ProtocolChange<Host, Message>;

/** The law of B3 that speaks of the table as a whole. */
export const SPECIFIED = 'the specification allows the step';

/** The law of B4. */
export const EXECUTED = 'what a server replies was executed';

/** The laws of liveness; which of them is asked depends on whether there is room for a newcomer. */
export const LANDS: readonly string[] = [
  'once the network delivers, all that hosts hand on lands in time, and clients are served',
  'once the network delivers, all that hosts hand on lands in time',
];

/** A service in which keys come and go all the time, a few at once. */
export const RESTLESS: CampaignOptions = {
  hosts: 3,
  compatible: false,
  settings: { delegationKeys: 2, keys: 12, clients: 4 },
};

/** A service of hosts that forget clients. */
export const FORGETFUL: CampaignOptions = {
  hosts: 2,
  compatible: false,
  settings: { peers: 3, clients: 6 },
};

/** A service of hosts that start again. */
export const DURABLE: CampaignOptions = { hosts: 2, settings: { durable: true } };

/** A service of the original. */
export const ORIGINAL: CampaignOptions = { compatible: true };

/** A service in which orders wait for their recipients, and others come meanwhile. */
export const CROWDED: CampaignOptions = {
  hosts: 4,
  compatible: false,
  settings: { delegationKeys: 1, keys: 20, clients: 6, underWay: 1 },
};

export type Refused = Omit<ShtMistake, 'name' | 'change'>;

/** Refused at B3 by one of these invariants, of which a string has the numbers. */
export const by = (
  clauses: string | readonly string[],
  options: CampaignOptions = {},
): Refused => ({
  clauses: typeof clauses === 'string' ? clauses.split(' ') : clauses,
  options,
});

/** Mistakes that the same refuses. */
export const wrong = (
  refused: Refused,
  changes: Readonly<Record<string, ShtChange>>,
): readonly ShtMistake[] => mutations(refused, changes);

/** What refuses a wrong reply. */
export const WRONG_REPLY = { refusedBy: 'B4', clauses: [EXECUTED] } as const;

/** What refuses a protocol that stands still. */
export const STUCK = { refusedBy: 'liveness', clauses: LANDS } as const;
