/**
 * # A fast campaign of the store's locks, watches, expiry, users, relays and Redis port
 *
 * Real servers and clients run in the simulated world, as in a server campaign. That spends most of its time on
 * TLS, traces and commands. The scenarios of locks and sessions have none of these, and their servers have short
 * timeouts. The others are the brief scenarios of `../cluster/brief.ts`.
 */

import { plural } from '../../../impl/support/counts.ts';
import { z } from '../../../impl/zod.ts';
import type { CampaignOptions } from '../../campaign/generation/settings.ts';
import type { System } from '../../models/system.ts';
import { cachedProjectOf } from '../../programs/files.ts';
import type { ProgramSystem } from '../../programs/programSystem.ts';
import { campaignOf } from '../../programs/programs.ts';
import type { FaultKind } from '../../programs/scenario.ts';
import type { MachineConfig } from '../../programs/worldMessages.ts';
import { REPLICA_STORES } from '../../services/rsl/stores.ts';
import { REPLICA_TRACES } from '../../services/rsl/trace.ts';
import type { Random } from '../../simulator/random.ts';
import { formatLimits, shrinkLimits } from '../../simulator/smallLimits.ts';
import { withAudit } from '../cluster/audit/scenario.ts';
import { randomBriefScenario } from '../cluster/brief.ts';
import { withCallResults } from '../cluster/callResults.ts';
import { probeConfigOf, serverPrograms } from '../cluster/campaign.ts';
import { DEPLOYMENTS } from '../cluster/deployments.ts';
import { LOCK_FAULTS } from '../cluster/locks/workload.ts';
import { builtPath, prepareKeys, REDIS_PORTS, STATELESS_PACKAGES } from '../cluster/machines.ts';
import { withRandomKeys } from '../cluster/randomKeys.ts';
import { type ServerScenario, scenario as schema } from '../cluster/scenario.ts';
import { commandOf } from '../cluster/scripts/script.ts';
import { withSecondStrikes } from '../cluster/secondStrikes.ts';
import { withSteadyDelays } from '../cluster/steadyDelays.ts';
import { CoordinationChecker, PROBE_GOALS, unreachableGoals } from './checker.ts';
import { earlierScenario } from './earlierScenario.ts';
import { keysOf, type Machine, machinesOf, SHARED } from './machines.ts';
import { randomScenario, SERVERS } from './scenario.ts';

const builtScript = (name: string): string => builtPath(`coordination/scripts/${name}.js`);

/** The modules of which `scripts/withoutTls.ts` has faster versions. */
const STAND_INS = Object.fromEntries(
  ['network/connection/handshake', 'identity/transientIdentity'].map((name) => [
    builtPath(`../../impl/${name}.js`),
    builtScript('withoutTls'),
  ]),
);

const STORE_SERVERS = serverPrograms('store', { traces: REPLICA_TRACES, stores: REPLICA_STORES });

const validateOptions = ({ steps, hosts = SERVERS.length }: CampaignOptions): readonly string[] =>
  [
    steps !== undefined && '--steps does not apply to programs',
    hosts !== SERVERS.length
      && `coordination has ${SERVERS.length} servers; for other numbers, run campaign store`,
  ].filter((problem) => typeof problem === 'string');

/** The share of behaviours with key clients, bulk data and the operator's tasks. */
const BRIEF_SHARE = 0.25;

function generateScenario(
  random: Random,
  kinds: readonly FaultKind[] | undefined,
  { hosts }: CampaignOptions,
): ServerScenario {
  if (random.happens(BRIEF_SHARE)) return randomBriefScenario(random, DEPLOYMENTS.store, kinds);
  const lockKinds = kinds?.filter((kind) => LOCK_FAULTS.includes(kind));
  const base = randomScenario(random, lockKinds, hosts);
  const faulty = withCallResults(random, base, lockKinds ?? [...LOCK_FAULTS, 'refuse']);
  // A second strike is a fault that follows a hand-over or a recovery.
  const struck = withSecondStrikes(random, DEPLOYMENTS.store, faulty, lockKinds);
  return withSteadyDelays(random, withAudit(random, struck));
}

/** `scripts` has the paths of modules to run instead of the scripts with these names. */
export function coordinationPrograms(
  scripts: Readonly<Record<string, string>> = {},
): ProgramSystem<ServerScenario> {
  const scriptPath = (name: string): string => scripts[name] ?? builtScript(name);
  const project = cachedProjectOf([builtScript('server'), ...Object.values(scripts)]);
  const configOf = ({ name, script, config = {}, args = [] }: Machine): MachineConfig => ({
    name,
    group: script === 'server' ? script : 'client',
    script: config,
    exit: 'done',
    proxiedPorts: REDIS_PORTS,
    command: commandOf(scriptPath(script), args),
  });
  return {
    name: 'coordination',
    schema: z.union([schema, earlierScenario]),
    settings: {},
    runs: { perCampaign: 1_000, perBatch: 10 },
    shrinkBudget: { runs: 100, events: 150_000 },
    validateOptions,
    generateScenario: (random, kinds, options) =>
      withRandomKeys(random, generateScenario(random, kinds, options)),
    unreachableGoals,
    probeGoals: () => PROBE_GOALS,
    *worldConfig(scenario, seed, signal) {
      if (scenario.setup.isBrief) return yield* STORE_SERVERS.worldConfig(scenario, seed, signal);
      const { latency, healsAt, faults } = scenario;
      const saved = yield* prepareKeys(keysOf(scenario), signal);
      return {
        ...project,
        seed,
        latency,
        healsAt,
        faults,
        machines: machinesOf(scenario).map((each) => ({ ...configOf(each), saved })),
        shared: STATELESS_PACKAGES,
        instrumentation: {
          module: builtScript(`${SHARED}/probes`),
          // The probes compare services, but not whole hosts, with copies that are rebuilt from snapshots.
          argument: probeConfigOf(scenario, 'services'),
          // This prefix matches every path, so any module may be evaluated once and shared by all programs.
          stateless: ['/'],
          standIns: STAND_INS,
        },
      };
    },
    createChecker: (scenario) => new CoordinationChecker(scenario),
    tryShortcuts(shrinker) {
      const { setup } = shrinker.scenario;
      if (setup.isBrief) return STORE_SERVERS.tryShortcuts?.(shrinker);
      // Tries to drop all lowered limits at once, then each quarter of them (twice), then each eighth.
      shrinkLimits(
        setup.limits ?? {},
        (limits) => shrinker.try({ setup: { ...setup, limits } }),
        [1, 4, 4, 8],
      );
    },
    simplify: (shrinker) => shrinker.try({ setup: { ...shrinker.scenario.setup, relayed: [] } }),
    describe: ({ setup: { servers, sessions, limits } }) =>
      `${plural(servers, 'server')} ${sessions?.login === 'users' ? 'with' : 'without'} users${formatLimits(limits)}`,
  };
}

export const system: System = {
  name: 'coordination',
  about: "the store's locks, watches, expiry and users",
  campaigns: [campaignOf(coordinationPrograms())],
};
