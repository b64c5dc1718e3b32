/**
 * # Data that grows and shrinks
 *
 * A few keys never split or merge a page, and fill no chunk of a snapshot, a backup or a move. So a client fills the
 * service with many keys, and then drains and fills it in turn. Times are in milliseconds.
 */

import { FAULT_KINDS, type FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import { hasAimedFaults, randomAimedFaults } from './aimedFaults.ts';
import { OPERATOR, type ServiceDeployment } from './deployments.ts';
import { EPISODE_MS, nextId, type ServerScenario, type ServerSetup } from './scenario.ts';

type Bulk = NonNullable<ServerSetup['bulk']>;

/** A little data for servers with lowered limits, and larger data sets that reach the default limits. */
const FOR_SMALL_LIMITS: Bulk = { keys: 24, lengths: [0, 8, 8, 8, 60, 250] };
const FOR_REAL_LIMITS: readonly Bulk[] = [
  { keys: 600, lengths: [0, 8, 8, 8, 8, 100, 100, 3_000] },
  { keys: 150, lengths: [0, 100, 1_000, 1_000, 8_000] },
  { keys: 150, lengths: [8, 1_000, 2_000, 3_000] },
  { keys: 20, lengths: [0, 8, 8, 8, 5_000, 20_000, 70_000, 300_000] },
];

/**
 * A Redis port drops a half-closed connection after this many packet delays without a reply. The bulk client's last
 * pipeline may take longer in all, so it fails unless each reply restarts that timeout.
 */
const WITHDRAWAL_PACKETS = 30;

/** Without faults, the first keys are stored by then. */
const FILLED_MS = 250;

/** The oracles of sessions and locks, and the bounds on pauses, do not allow for further data. */
export const canHaveBulkData = ({ setup, calls }: ServerScenario): boolean =>
  calls.some(({ op }) => op === 'set') && !setup.sessions && !setup.calm;

export function withBulkData(
  random: Random,
  served: ServiceDeployment,
  base: ServerScenario,
  kinds: readonly FaultKind[] = FAULT_KINDS,
): ServerScenario {
  const { limits = {}, ...rest } = base.setup;
  const withdrawalMs = WITHDRAWAL_PACKETS * base.latency;
  // Large data is too costly for traces and twins (`twins/hostTwin.ts`). Leaving out `limits` turns twins off.
  const setup =
    Object.keys(limits).length > 0
      ? { ...base.setup, limits: { ...limits, withdrawalMs }, bulk: FOR_SMALL_LIMITS }
      : { ...rest, trace: false, bulk: random.pick(FOR_REAL_LIMITS) };
  const count = 2 + random.below(3);
  const until = Math.min(base.healsAt, EPISODE_MS);
  const firstId = nextId(base.calls);
  const phases = Array.from({ length: count }, (_, index) => ({
    client: 'bulk',
    op: index % 2 === 0 ? ('fill' as const) : ('drain' as const),
    at: Math.floor((index * until) / count),
    id: firstId + index,
  }));
  const calls = base.calls.map((call) =>
    call.client === OPERATOR ? { ...call, at: Math.max(call.at, FILLED_MS) } : call,
  );
  // Further faults wait for the packets of the fills and drains.
  const aims = { kinds, from: 1, until, count: hasAimedFaults(base) ? 2 : 0 };
  const faults = [
    ...base.faults,
    ...randomAimedFaults(random, served, { ...base, calls: phases }, aims),
  ];
  return { ...base, setup, faults, calls: [...calls, ...phases].sort((a, b) => a.at - b.at) };
}
