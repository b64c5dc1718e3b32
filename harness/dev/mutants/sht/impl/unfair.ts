/** # Mutants that make progress in time, but do not meet the conditions of the theorems of liveness */

import { IDLE } from '../../../../simulator/idle.ts';
import { bugsIn, killedBy, type ServiceMutant } from '../../mutant.ts';
import { HOST } from './sourcePaths.ts';

const OPTIONS = { hosts: 3, compatible: false, steps: 300 };
const PROCESSES_FIRST =
  'a host processes its pending message before it receives a packet, as the servers do';

export const unfair: readonly ServiceMutant[] = [
  ...bugsIn(HOST, killedBy('a host resends unacknowledged messages', OPTIONS), {
    'unfair: oversleeps its resend timer': [
      '? this.resentAt + resendPeriod :',
      '? this.resentAt + 1.5 * resendPeriod :',
    ],
  }),
  ...bugsIn(HOST, killedBy(PROCESSES_FIRST, { ...OPTIONS, settings: { durable: false } }), {
    'unfair: lets packets overtake its pending message': [
      'this.isBusy) return processPending',
      "this.isBusy && wake !== 'packet') return processPending",
    ],
  }),
  ...bugsIn(
    HOST,
    killedBy(IDLE, { compatible: false, steps: 50, settings: { durable: true, clients: 6 } }),
    {
      'unfair: postpones forgetting its clients for ever': ['this.#awaitsSnapshot = false;', ''],
    },
  ),
];
