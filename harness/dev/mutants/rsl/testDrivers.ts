/** # Test drivers that kill some RSL mutants faster than full behaviours do */
import { CounterService } from '../../../../impl/apps/counter.ts';
import { counter } from '../../../../spec/apps/counter.ts';
import { checkApplication } from '../../../services/apps/guidedTrials.ts';
import { arbitraryReplicas } from '../../../services/rsl/arbitraryReplicas.ts';
import { rslHostCampaign } from '../../../services/rsl/campaign.ts';
import { APPLICATIONS } from '../../../services/rsl/configuration.ts';
import { rslHosts } from '../../../services/rsl/hosts.ts';
import { checkChunkedTransfer } from '../../../simulator/faults/chunkedTransfer.ts';
import { checkArbitraryStates } from '../../../simulator/hosts/arbitraryStates.ts';
import { Random } from '../../../simulator/random.ts';
import type { SystemMutants } from '../mutant.ts';
import { driverFromCheck, messagesAlone } from '../testDrivers.ts';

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
  'chunked messages': driverFromCheck(checkChunkedTransfer),
};
