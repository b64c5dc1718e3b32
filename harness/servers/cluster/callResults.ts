/**
 * # Adds rare results and errors of system calls to a scenario
 *
 * The servers' calls fail around restarts and resets, as variants of `fullDisk` and `refuse`. These results never occur:
 *
 * - Files: wrong data, `EAGAIN`, a short write to stdout, or an error from a rename that took effect.
 * - `EIO` from `mkdir`, `access`, `fstat`, `ftruncate` or `statfs`.
 * - Sockets: smaller TLS records, `ENOBUFS`, or two working addresses of one machine.
 *
 * Times are in milliseconds.
 */
import { randomRareResults } from '../../programs/rareResults.ts';
import {
  FAULT_KINDS,
  FAULTS,
  type Fault,
  type FaultKind,
  FILE_CALLS,
  SOCKET_CALLS,
} from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import { serverNames } from './deployments.ts';
import type { ServerScenario } from './scenario.ts';

/** The share of behaviours in which system calls may fail, and the share of suitable faults around which they do. */
const BEHAVIOUR_SHARE = 0.5;
const FAULT_SHARE = 0.4;

const FAILING_PERCENTAGES = [10, 30, 50, 100];

/** These system calls seldom occur during a fault, so they get an additional fault of their own. */
const INFREQUENT_CALLS = ['close', 'rename', 'unlink'] as const;

/** How long before and after another fault the calls fail. */
const MARGINS_MS = [20, 300, 1_000];

/** Call this after the workload is drawn, so that the workload does not depend on this function's random numbers. */
export function withCallResults(
  random: Random,
  base: ServerScenario,
  kinds: readonly FaultKind[] = FAULT_KINDS,
): ServerScenario {
  const rareResults = randomRareResults(random);
  const added = random.happens(BEHAVIOUR_SHARE) ? randomFailingCalls(random, base, kinds) : [];
  return { ...base, rareResults, faults: [...base.faults, ...added] };
}

/** Most kinds of call occur only when a server stops, starts or reconnects, so they fail around such faults. */
function randomFailingCalls(
  random: Random,
  { faults, setup }: ServerScenario,
  kinds: readonly FaultKind[],
): Fault[] {
  const servers = serverNames(setup.servers);
  const added: Fault[] = [];
  for (const fault of faults.filter(({ program }) => servers.includes(program))) {
    const { mayKill } = FAULTS[fault.kind];
    const reconnects = mayKill || fault.kind === 'reset';
    const mayFailFiles = mayKill && setup.data && kinds.includes('fullDisk');
    for (const calls of mayFailFiles ? [FILE_CALLS, INFREQUENT_CALLS] : []) {
      if (random.happens(FAULT_SHARE))
        added.push(around(random, fault, 'fullDisk', random.pick(calls)));
    }
    if (reconnects && kinds.includes('refuse') && random.happens(FAULT_SHARE))
      added.push(around(random, fault, 'refuse', random.pick(SOCKET_CALLS)));
  }
  return added;
}

function around(
  random: Random,
  fault: Fault,
  kind: FaultKind,
  failingCall: Fault['failingCall'],
): Fault {
  const at = Math.max(1, fault.at - random.pick(MARGINS_MS));
  const endsAt = fault.at + fault.for + random.pick(MARGINS_MS);
  const by = random.pick(FAILING_PERCENTAGES);
  return { kind, failingCall, program: fault.program, at, for: endsAt - at, by };
}
