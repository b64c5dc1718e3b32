/** # Adds DNS timeouts at the moment at which a server is killed or reset, because the others then redial it */
import { FAULT_KINDS, FAULTS, type Fault, type FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import { serverNames } from './deployments.ts';
import type { ServerScenario } from './scenario.ts';

const BEHAVIOUR_SHARE = 0.3;

/** The default of glibc. */
const TIMEOUT_MS = 10_000;
/** How long the name server is silent. */
const OUTAGE_MS = 3_000;

/** One client has the same faults as the servers. */
const CLIENT = 'library1';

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
  // Without a peer, no name resolves.
  const onlyLost = random.happens(0.5) && { peer: lost };
  const added = [...servers.filter((server) => server !== lost), CLIENT].map(
    (program): Fault => ({ kind: 'dns', program, ...onlyLost, at, for: OUTAGE_MS, by: TIMEOUT_MS }),
  );
  // All faults end at `healsAt`, which in a brief scenario would come before any look-up is slow.
  const healsAt = Math.max(base.healsAt, base.setup.isBrief ? at + OUTAGE_MS : 0);
  return { ...base, healsAt, faults: [...base.faults, ...added] };
}
