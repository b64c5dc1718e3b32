/** # All mutants of the hash table, grouped by the boundary that must kill them */

import { arbitraryHosts } from '../../../services/sht/arbitraryHosts.ts';
import { shtHostCampaign } from '../../../services/sht/campaign.ts';
import { CATALOGUE } from '../../../services/sht/catalogue.ts';
import type { ShtConfig } from '../../../services/sht/configuration.ts';
import { shtHosts } from '../../../services/sht/hosts.ts';
import { clauseMutations } from '../../../services/sht/mistakes/clauses.ts';
import { MUTATIONS } from '../../../services/sht/mistakes.ts';
import { checkArbitraryStates } from '../../../simulator/hosts/arbitraryStates.ts';
import { Random } from '../../../simulator/random.ts';
import type { Level } from '../../../simulator/simulatedLevel.ts';
import { disabledChecks } from '../disabledChecks.ts';
import { falseClauses } from '../falseClauses.ts';
import {
  hostMutants,
  type Mutant,
  patch,
  protocolMutants,
  type ServiceMutant,
  type SystemMutants,
} from '../mutant.ts';
import { behavioursFromCheck, messagesAlone } from '../testDrivers.ts';
import { bothLevels } from './bothLevels.ts';
import { blackBox } from './impl/blackBox.ts';
import { largeRecovery, largeSteps } from './impl/large.ts';
import { lastingDamage, library, staleOwners, unavailable } from './impl/library.ts';
import {
  ioOrder,
  pacing,
  pacingLiveness,
  recovery,
  liveness as runningLiveness,
  wrongIo,
} from './impl/order.ts';
import { steps } from './impl/steps.ts';
import { unfair } from './impl/unfair.ts';
import { decoding, encoding, wrongContents } from './impl/wire.ts';

const HOSTS = 'harness/services/sht/hosts.ts';

const killedAt = (
  level: Level,
  caughtBy: Mutant['caughtBy'],
  ...mutants: readonly (readonly ServiceMutant[])[]
): SystemMutants['mutants'] => mutants.flat().map((mutant) => ({ level, caughtBy, ...mutant }));

/** Protocol mutations that B1 does not reliably detect against the correct implementation. */
const NOT_AT_B1: readonly string[] = [
  // B3 may kill these first.
  'does not set what has a value',
  'changes its parameters',
  'serve: says that a set is done, and does not set',
];

export const mutants: SystemMutants['mutants'] = [
  ...protocolMutants(MUTATIONS),
  ...hostMutants(CATALOGUE, NOT_AT_B1),
  ...protocolMutants(clauseMutations),
  ...killedAt('impl', 'B0', decoding, encoding),
  ...killedAt('impl', 'B1', wrongContents, steps, largeSteps, wrongIo, pacing),
  ...killedAt('impl', 'B2', ioOrder),
  ...killedAt('impl', 'B5', recovery, largeRecovery),
  ...killedAt('impl', 'B7', blackBox, library),
  ...killedAt(
    'impl',
    'liveness',
    runningLiveness,
    pacingLiveness,
    staleOwners,
    unavailable,
    lastingDamage,
    unfair,
  ),
  ...bothLevels,
  ...falseClauses('spec/sht/service.ts'),
  ...disabledChecks('impl', {
    B7: [patch(HOSTS, 'historyRecorder: (', 'unused: (')],
    liveness: [patch(HOSTS, 'expect: (states) => {', 'unused: (states) => {')],
  }),
  ...disabledChecks('protocol', {
    liveness: [
      patch('harness/services/sht/hosts.ts', 'expect: (states) => {', 'unused: (states) => {'),
    ],
  }),
];

export const testDrivers: SystemMutants['testDrivers'] = {
  'messages alone': messagesAlone(shtHostCampaign, shtHosts),
  // Uses the same configurations as the campaign.
  'arbitrary states': {
    shapes: (options) => shtHostCampaign.shapes(options),
    behaviours: (config) =>
      behavioursFromCheck((seed) =>
        checkArbitraryStates(arbitraryHosts(config as ShtConfig, new Random(seed))),
      ),
  },
};
