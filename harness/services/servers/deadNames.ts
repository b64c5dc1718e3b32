/** # Adds names that time out to a scenario. They matter only while a server is redialled, so they follow other faults. */
import { FAULT_KINDS, FAULTS, type Fault, type FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulation/random.ts';
import { serverNames } from './deployments.ts';
import type { ServerScenario } from './scenario.ts';

const BEHAVIOUR_SHARE = 0.3;

/** The default of glibc, and the time for which the name server is silent. */
const TIMEOUT_MS = 10_000;
const OUTAGE_MS = 3_000;

export function withDeadNames(
  random: Random,
  base: ServerScenario,
  kinds: readonly FaultKind[] = FAULT_KINDS,
): ServerScenario {
  const servers = serverNames(base.setup.servers);
  const losses = base.faults.filter(
    ({ kind, program }) => servers.includes(program) && (FAULTS[kind].mayKill || kind === 'reset'),
  );
  if (!kinds.includes('dns') || losses.length === 0 || !random.happens(BEHAVIOUR_SHARE))
    return base;
  const { program: lost, at } = random.pick(losses);
  const names = random.happens(0.5) && { peer: lost };
  const added = [...servers.filter((server) => server !== lost), 'library1'].map(
    (program): Fault => ({ kind: 'dns', program, ...names, at, for: OUTAGE_MS, by: TIMEOUT_MS }),
  );
  return { ...base, faults: [...base.faults, ...added] };
}
