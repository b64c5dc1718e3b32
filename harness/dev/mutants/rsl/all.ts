/** # All mutants of the replicated service */

import { CATALOGUE } from '../../../services/rsl/catalogue.ts';
import { MUTATIONS } from '../../../services/rsl/mistakes.ts';
import type { Level } from '../../../simulator/simulatedLevel.ts';
import { disabledChecks } from '../disabledChecks.ts';
import { falseClauses } from '../falseClauses.ts';
import {
  hostMutants,
  patch,
  protocolMutants,
  type ServiceMutant,
  type SystemMutants,
} from '../mutant.ts';
import { replicaMutants } from './impl/all.ts';
import { applications } from './impl/applications.ts';
import { large } from './impl/large.ts';
import { bothLevels, protocol } from './protocol.ts';

export { testDrivers } from './testDrivers.ts';

const HOSTS = 'harness/services/rsl/hosts.ts';

const IMPL_MUTANTS: readonly (readonly ServiceMutant[])[] = [replicaMutants, applications, large];

const atLevel = (
  level: Level,
  mutants: readonly (readonly ServiceMutant[])[],
): SystemMutants['mutants'] => mutants.flat().map((mutant) => ({ level, ...mutant }));

/** Protocol mutations that B1 does not reliably detect against the correct implementation. */
const NOT_AT_B1: readonly string[] = [
  // The steps differ rarely, or never.
  'votes and does not raise its promise',
  'adopts the first vote that it finds',
  'adopts the last vote that it finds',
  'notes the ballot in which it has executed last, not the highest',
  'says that its proposals are chosen where a higher ballot decided',
  'adopts a state and keeps its own decision',
  'counts beyond the greatest integer: the view after a restart',
  // B3 may kill these first.
  'does not keep what the application has become',
  'restart: a proposer goes on with its ballot from the first operation',
  'restart: an executor forgets what it executed last, but not that it did',
  'restart: an executor goes on with the decision that it had',
  'writes down its state with the replies of the checkpoint before',
  'members: a replica that is joining goes by its own list',
];

export const mutants: SystemMutants['mutants'] = [
  ...atLevel('protocol', [protocol]),
  ...protocolMutants(MUTATIONS),
  ...hostMutants(CATALOGUE, NOT_AT_B1),
  ...atLevel('impl', IMPL_MUTANTS),
  ...bothLevels,
  ...falseClauses('spec/replication/service.ts'),
  ...disabledChecks('impl', {
    B6: [patch(HOSTS, 'parameters, checked, {', 'parameters, service, {')],
    B7: [
      patch(
        HOSTS,
        '...(executesOnce(config) && {\n      historyRecorder:',
        '...(false && {\n      historyRecorder:',
      ),
    ],
    liveness: [patch(HOSTS, 'expect: (states,', 'unused: (states,')],
  }),
  ...disabledChecks('protocol', {
    liveness: [patch(HOSTS, 'expect: (states,', 'unused: (states,')],
  }),
];
