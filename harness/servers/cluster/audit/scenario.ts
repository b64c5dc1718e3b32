/** # The audit's part of a scenario. Times are in milliseconds. */
import type { Fault, FaultKind } from '../../../programs/scenario.ts';
import type { Random } from '../../../simulator/random.ts';
import { serverNames } from '../deployments.ts';
import type { ServerScenario } from '../scenario.ts';

/** Heartbeats make waiting expensive, so few behaviours outlast the servers' longer timers. */
const SHORT_IDLE_MS = 150;
const LONG_IDLE_MS = 2_500;
const LONG_IDLE_SHARE = 0.05;

/** Longer than the interval at which commands poll the servers. */
const CUT_MS = 600;

export function withAudit(random: Random, base: ServerScenario): ServerScenario {
  const idleMs = random.happens(LONG_IDLE_SHARE) ? LONG_IDLE_MS : SHORT_IDLE_MS;
  return { ...base, setup: { ...base.setup, audit: { idleMs } } };
}

/** A command can report too early only while its work is unfinished. So a server's links to its peers may stall then. */
export function withSlowTasks(
  random: Random,
  base: ServerScenario,
  kinds: readonly FaultKind[],
): ServerScenario {
  const { setup, calls, faults, healsAt } = base;
  if (setup.calm || !kinds.includes('cut')) return base;
  const servers = serverNames(setup.servers);
  const cuts = calls
    .filter(({ op, key, at }) => (op === 'move' || op === 'lead') && !key && at + CUT_MS <= healsAt)
    .filter(() => random.happens(0.5))
    .flatMap(({ at }) => {
      const program = random.pick(servers);
      const peers = servers.filter((peer) => peer !== program);
      return peers.map((peer): Fault => ({ kind: 'cut', program, peer, at, for: CUT_MS, by: 0 }));
    });
  return { ...base, faults: [...faults, ...cuts] };
}
