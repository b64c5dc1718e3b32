/** # Builders, expected violations and campaign options shared by the hash table's mutations */

import type { Host } from '../../../../protocol/sht/host.ts';
import type { Message } from '../../../../protocol/sht/messages.ts';
import { type Mutation, mutations } from '../../../campaign/generation/mutation.ts';
import type { CampaignOptions } from '../../../campaign/generation/settings.ts';
import type { ProtocolChange } from '../../../simulator/mutation/protocolChanges.ts';
import { CLIENTS_SERVED } from '../audit.ts';

export type ShtMutation = Mutation<Host, Message>;
export type ShtChange = ProtocolChange<Host, Message>;

/** The clause of B3 that covers the entire table. */
export const SPEC_STEP = 'the specification allows the step';

/** The clause of B4. */
export const EXECUTED = 'what a server replies was executed';

/** The clauses of the liveness checks. Which applies depends on whether a move or a client is stuck. */
export const PROGRESS: readonly string[] = [
  CLIENTS_SERVED,
  'once the network delivers, all that hosts hand on lands in time',
];

/** Keys move constantly, a few at a time. */
export const FREQUENT_MOVES: CampaignOptions = {
  hosts: 3,
  compatible: false,
  settings: { delegationKeys: 2, keys: 12, clients: 4 },
};

/** A peer limit so low that hosts forget clients. */
export const FEW_PEERS: CampaignOptions = {
  hosts: 2,
  compatible: false,
  settings: { peers: 3, clients: 6 },
};

/** Hosts restart. */
export const DURABLE: CampaignOptions = { hosts: 2, settings: { durable: true } };

/** Hosts behave like the original. */
export const ORIGINAL: CampaignOptions = { compatible: true };

/** Shard commands wait for their recipients, while further ones arrive. */
export const QUEUED_COMMANDS: CampaignOptions = {
  hosts: 4,
  compatible: false,
  settings: { delegationKeys: 1, keys: 20, clients: 6, underWay: 1 },
};

export type ExpectedShtViolation = Omit<ShtMutation, 'name' | 'change'>;

/** Expects a B3 violation of one of these invariants. A string is a space-separated list of their numbers. */
export const killedBy = (
  clauses: string | readonly string[],
  options: CampaignOptions = {},
): ExpectedShtViolation => ({
  clauses: typeof clauses === 'string' ? clauses.split(' ') : clauses,
  options,
});

/** Builds mutations that share an expected violation. */
export const mutationGroup = mutations<Host, Message>;

export const WRONG_REPLY = { caughtBy: 'B4', clauses: [EXECUTED] } as const;

/** The violation of a protocol that makes no progress. */
export const STUCK = { caughtBy: 'liveness', clauses: PROGRESS } as const;
