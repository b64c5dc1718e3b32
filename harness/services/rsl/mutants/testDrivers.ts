/** # Test drivers that kill some RSL mutants faster than full behaviours do */
import { CounterService } from '../../../../impl/apps/counter.ts';
import { counter } from '../../../../spec/apps/counter.ts';
import { checkChunkedTransfer } from '../../../simulation/faults/chunkedTransfer.ts';
import { checkArbitraryStates } from '../../../simulation/hosts/arbitraryStates.ts';
import { Random } from '../../../simulation/random.ts';
import type { SystemMutants } from '../../../testing/mutants/mutant.ts';
import { driverFromCheck, messagesAlone } from '../../../testing/mutants/testDrivers.ts';
import { checkApplication } from '../../apps/guidedTrials.ts';
import { arbitraryReplicas } from '../arbitraryReplicas.ts';
import { rslHostCampaign } from '../campaign.ts';
import { APPLICATIONS } from '../configuration.ts';
import { rslHosts } from '../hosts.ts';

/** The number of request sequences per application in one run. */
const SEQUENCES = 5;

function checkApplications(seed: number): number {
  const random = new Random(seed);
  for (let run = 0; run < SEQUENCES; run++)
    for (const name of APPLICATIONS) checkApplication(name, random);
  return APPLICATIONS.length * SEQUENCES;
}

export const testDrivers: SystemMutants['testDrivers'] = {
  'arbitrary states': driverFromCheck((seed) =>
    checkArbitraryStates(
      arbitraryReplicas({ service: CounterService, application: counter }, new Random(seed)),
    ),
  ),
  'applications alone': driverFromCheck(checkApplications),
  'messages alone': messagesAlone(rslHostCampaign, rslHosts),
  'messages in pieces': driverFromCheck(checkChunkedTransfer),
};
