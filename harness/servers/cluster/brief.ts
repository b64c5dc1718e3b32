/**
 * # Brief scenarios
 *
 * They have the servers, the operator and the checks of a server campaign, at a tenth of its cost: a few
 * faults, a few busy clients, one kind of task, and seldom TLS or traces. Times are in milliseconds.
 */
import { FAULT_KINDS, type Fault, type FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import { AT_LEADER, withAimedFaults } from './aimedFaults.ts';
import { withAudit, withSlowTasks } from './audit/scenario.ts';
import { randomBaseScenario } from './baseScenario.ts';
import {
  CLIENTS,
  OPERATOR,
  type OperatorTask,
  type ServiceDeployment,
  serverNames,
} from './deployments.ts';
import { withRandomSetup } from './randomSetup.ts';
import type { ServerScenario } from './scenario.ts';
import { completeScenario } from './workloads.ts';

const DURATION_MS = 1_500;
const PACE = 6;

/** Faults that come earlier, or more of them, would put off all work until they are over. */
const FAULTS_FROM_MS = 200;
const MEAN_RANDOM_FAULTS = 2;

/** A task that is listed twice is twice as frequent. */
const TASKS: readonly OperatorTask[] = [
  'backups',
  'backups',
  'restore',
  'restore',
  'transfer',
  'transfer',
  'replace',
  'lead',
  'move',
];

/** After each power cut a server waits 10 s for its lease, so only this share of the scenarios has any. */
const POWER_CUT_SHARE = 0.1;

/** Only a power cut after a backup or an export shows whether its files were flushed. */
const CUT_AFTER_TASK_SHARE = 0.6;

/** A connection counts as silent after 2.5 s, and as dead after 4.5 s. */
const SILENCES_MS = [3_000, 3_500, 5_200];

export function randomBriefScenario(
  random: Random,
  served: ServiceDeployment,
  allKinds: readonly FaultKind[] = FAULT_KINDS,
  servers = 3,
  chosenTasks?: readonly OperatorTask[],
): ServerScenario {
  const task = random.pick(TASKS.filter((each) => served.tasks.includes(each)));
  const kinds = random.happens(POWER_CUT_SHARE)
    ? allKinds
    : allKinds.filter((kind) => kind !== 'powerCut');
  const tasks = chosenTasks ?? (random.happens(0.8) ? [task] : []);
  const options = { kinds, tasks, duration: DURATION_MS, pace: PACE, servers, earlier: undefined };
  const base = randomBaseScenario(random, served, options);
  const setup = {
    ...base.setup,
    isBrief: true,
    tls: tasks.includes('replace') || tasks.includes('lead'),
    trace: random.happens(0.1),
    ...(base.setup.option.startsWith('window=') && { option: 'window=8' }),
  };
  const faults = base.faults.filter(
    ({ fromStart }) => fromStart || random.happens(MEAN_RANDOM_FAULTS / base.faults.length),
  );
  let scenario: ServerScenario = { ...base, setup, faults, latency: random.pick([1, 2, 5]) };
  if (random.happens(0.5)) scenario = withRandomSetup(random, served, scenario, options, ['keys']);
  scenario = withAimedFaults(random, served, withFewClients(random, scenario), options);
  if (random.happens(0.25)) scenario = withSilence(random, scenario, kinds);
  scenario = withAudit(random, withSlowTasks(random, scenario, kinds));
  scenario = completeScenario(random, served, scenario, kinds);
  if (chosenTasks === undefined && allKinds.includes('powerCut'))
    scenario = withPowerCutAfterTask(random, scenario);
  return { ...scenario, faults: scenario.faults.filter(({ at }) => at >= FAULTS_FROM_MS) };
}

/** Keeps one client of a library, and a few others. Times to live keep servers busy, so most scenarios have none. */
function withFewClients(random: Random, base: ServerScenario): ServerScenario {
  const others = Object.keys(CLIENTS).filter((name) =>
    random.happens(name === 'stranger' ? 0.4 : 0.15),
  );
  const kept = [OPERATOR, random.pick(['library1', 'library2', 'relayed1']), ...others];
  const isTimed = random.happens(0.15);
  const calls = base.calls.filter(
    ({ client, ttl }) => kept.includes(client) && (isTimed || ttl === undefined),
  );
  return { ...base, calls };
}

function withPowerCutAfterTask(random: Random, base: ServerScenario): ServerScenario {
  const writesFiles = base.calls.some(({ op }) => op === 'backups' || op === 'transfer');
  if (!writesFiles || !random.happens(CUT_AFTER_TASK_SHARE)) return base;
  return { ...base, setup: { ...base.setup, cutsPower: true } };
}

/** Adds a fault that outlasts the timeouts of connections. */
function withSilence(
  random: Random,
  base: ServerScenario,
  kinds: readonly FaultKind[],
): ServerScenario {
  const possible = kinds.filter((kind) => ['pause', 'partition', 'cut'].includes(kind));
  if (possible.length === 0) return base;
  const silence: Fault = {
    kind: random.pick(possible),
    program: random.pick(serverNames(base.setup.servers)),
    at: DURATION_MS / 4 + random.below(DURATION_MS / 2),
    for: random.pick(SILENCES_MS),
    by: 0,
  };
  // A client turns away from one silent server, but must wait for a silent service.
  const silences = random.happens(0.5)
    ? serverNames(base.setup.servers).map((program) => ({ ...silence, program }))
    : [{ ...silence, after: AT_LEADER }];
  return { ...base, faults: [...base.faults, ...silences], healsAt: silence.at + silence.for };
}
