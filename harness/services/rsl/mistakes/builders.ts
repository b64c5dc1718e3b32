/** # Builders, expected violations and campaign options shared by the RSL mutations */
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { type Mutation, mutations } from '../../../campaign/generation/mutation.ts';
import type { CampaignOptions } from '../../../campaign/generation/settings.ts';
import type { ProtocolChange } from '../../../simulator/mutation/protocolChanges.ts';
import { AVAILABLE } from '../availability.ts';
import { JOINS, REJOINS } from '../rejoining.ts';

export type RslMutation = Mutation<Replica, Message>;
export type RslChange = ProtocolChange<Replica, Message>;

/** The default, because behaviours with membership changes are long. */
const FIXED_MEMBERS = { settings: { members: false } };

type ExpectedViolation = Omit<RslMutation, 'name' | 'change'>;

/** Expects a B3 violation of one of these invariants. A string is a space-separated list of their numbers. */
export const killedBy = (
  clauses: string | readonly string[],
  options: CampaignOptions = FIXED_MEMBERS,
): ExpectedViolation => ({
  clauses: typeof clauses === 'string' ? clauses.split(' ') : clauses,
  options,
});

export const withCampaign = (
  expected: ExpectedViolation,
  options: CampaignOptions,
): ExpectedViolation => ({
  ...expected,
  options,
});

/** Builds mutations that share an expected violation. */
export const mutationGroup = (
  expected: ExpectedViolation,
  changes: Readonly<Record<string, RslChange>>,
): readonly RslMutation[] => mutations({ options: FIXED_MEMBERS, ...expected }, changes);

/** The clauses of the liveness checks. */
const ANSWERED = 'once a quorum lives and the network delivers, a request is answered in time';
export const CAUGHT_UP =
  'once a quorum lives and the network delivers, every live replica answers in time';
export const ANSWERED_VIA_ANY =
  'once a quorum lives and the network delivers, any live replica has a request answered in time';
export const QUIESCENT =
  'once nobody asks for more, nothing waits anywhere and views end no more, in time';

/** Which of them applies depends on the configuration. */
export const PROGRESS: readonly string[] = [
  ANSWERED,
  CAUGHT_UP,
  ANSWERED_VIA_ANY,
  AVAILABLE,
  JOINS,
  REJOINS,
];

/** The violation of a protocol that makes no progress. */
export const STUCK = { caughtBy: 'liveness', clauses: [...PROGRESS, QUIESCENT] } as const;

export const WRONG_REPLY = {
  caughtBy: 'B4',
  clauses: ['what a server replies was executed'],
} as const;

/** Violated if a restart keeps state that the actions do not declare as durable. */
export const DECLARED = 'an action that changes what a restart keeps declares it';

export const STALE_READ = 'a reply to a read is right in a state since the read was sent';

/** Frequent leader changes under load. */
export const UNSTABLE_LEADERS: CampaignOptions = {
  hosts: 3,
  compatible: true,
  settings: { viewTimeout: 5, heartbeat: 20, batch: 1, clients: 6 },
};

/** A broad mix of configurations. */
export const VARIED: readonly CampaignOptions[] = [
  FIXED_MEMBERS,
  UNSTABLE_LEADERS,
  { compatible: false, settings: { members: true, viewTimeout: 5, heartbeat: 20, window: 2 } },
  { settings: { members: false, maxInteger: 3, viewTimeout: 5 } },
  { hosts: 3, compatible: false, settings: { members: false, window: 1, viewTimeout: 25 } },
];

/** A stable leader that waits a long time for the other replica's promise. */
export const TWO_REPLICAS: CampaignOptions = {
  hosts: 2,
  compatible: true,
  settings: { viewTimeout: 1_000, clients: 1 },
};

export const LEADER_CHANGES: CampaignOptions = { hosts: 3, settings: { viewTimeout: 25 } };

/** A small window, so that a quorum can leave a replica behind. */
export const CATCHING_UP: CampaignOptions = {
  hosts: 3,
  compatible: false,
  settings: { members: false, window: 1, viewTimeout: 25 },
};

/** Overrides a replica's parameters. */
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
