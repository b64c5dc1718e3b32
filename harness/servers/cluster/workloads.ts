/**
 * # The workloads of a server campaign
 *
 * A campaign calls `randomWorkload`, and then `completeScenario`. A workload extends a base scenario in one of three ways:
 * - *calm*: one planned restart or replacement, and no fault;
 * - *long-lived*: servers become the leader several times without a restart;
 * - *ordinary*: tasks, random faults, and faults that are aimed at events in the servers.
 */
import type { FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import { withAimedFaults } from './aimedFaults.ts';
import { withAudit, withSlowTasks } from './audit/scenario.ts';
import { randomBaseScenario } from './baseScenario.ts';
import { canHaveBulkData, withBulkData } from './bulkData.ts';
import { withCallResults } from './callResults.ts';
import { withDeadNames } from './deadNames.ts';
import { KEYS, OPERATOR, type OperatorTask, type ServiceDeployment } from './deployments.ts';
import { withLockClients } from './locks/workload.ts';
import { canLiveLong, TERM_MS, TERMS, withLongLives } from './longLife.ts';
import { canEvictClients, canMoveWrites, withEvictedRetry, withMovedWrite } from './lostReplies.ts';
import { BUSY_CLIENTS, CALM_FROM_MS } from './pauseCheck.ts';
import { type ClientGroup, withRandomSetup } from './randomSetup.ts';
import { EPISODE_MS, nextId, type ServerScenario, type ServerScenarioOptions } from './scenario.ts';
import { withLastStrike, withSecondStrikes } from './secondStrikes.ts';
import { ROUND_MS, roundTimes, withSessions } from './sessions/workload.ts';
import { withSteadyDelays } from './steadyDelays.ts';

/** In a calm scenario, each busy client writes at this interval, so that no pause goes unnoticed. */
const STEADY_GAP_MS = 250;

/** The groups of clients in a behaviour of the store. Each has its own keys and checks; see `storeChecker.ts`. */
const STORE_GROUPS: readonly (readonly ClientGroup[])[] = [
  ['keys'],
  ['keys'],
  ['sessions'],
  ['keys', 'locks'],
  ['keys', 'locks'],
  ['sessions', 'locks'],
  ['keys', 'sessions', 'locks'],
];

/** The inputs of each generator below. */
interface Context {
  readonly random: Random;
  readonly served: ServiceDeployment;
  readonly options: ServerScenarioOptions;
}

export function randomWorkload(
  random: Random,
  served: ServiceDeployment,
  options: ServerScenarioOptions,
): ServerScenario {
  const workload = anyWorkload({ random, served, options });
  return withAudit(random, withSlowTasks(random, workload, options.kinds));
}

function anyWorkload(context: Context): ServerScenario {
  const { random, served, options } = context;
  if (plannedTasks(served, options).length > 0 && random.happens(0.15))
    return calmWorkload(context);
  const groups = served.type === 'IronRSLStore' ? random.pick(STORE_GROUPS) : (['keys'] as const);
  const isLongLived = allowsLongLives(served, options) && random.happens(0.2);
  return isLongLived ? longLivedWorkload(context, groups) : ordinaryWorkload(context, groups);
}

/** The changes that must not interrupt the service, among the tasks that the options allow. */
export function plannedTasks(
  served: ServiceDeployment,
  { tasks = served.tasks, servers = 3, earlier, duration }: ServerScenarioOptions,
): readonly OperatorTask[] {
  if (servers < 3 || duration <= CALM_FROM_MS) return [];
  if (earlier !== undefined) return served.tasks.includes('restart') ? ['upgrade'] : [];
  return tasks.filter((task) => task === 'restart' || task === 'replace');
}

/** A task, also an upgrade, may restart servers. */
export const allowsLongLives = (
  served: ServiceDeployment,
  { kinds, servers, tasks, earlier, duration }: ServerScenarioOptions,
): boolean =>
  served.type.startsWith('IronRSL')
  && canLiveLong(kinds, servers)
  && !tasks?.length
  && earlier === undefined
  && duration === EPISODE_MS;

function calmWorkload({ random, served, options }: Context): ServerScenario {
  const tasks = [random.pick(plannedTasks(served, options))];
  const base = randomBaseScenario(random, served, { ...options, tasks, kinds: [] });
  // A long value takes many round trips.
  const calls = base.calls.map(({ bytes: _, ...call }) =>
    call.client === OPERATOR ? { ...call, at: CALM_FROM_MS + random.below(STEADY_GAP_MS) } : call,
  );
  let id = nextId(calls);
  const watchers = [...new Set(calls.flatMap(({ op, client }) => (op === 'watch' ? client : [])))];
  for (let at = 0; at < Math.min(options.duration, EPISODE_MS); at += STEADY_GAP_MS) {
    for (const client of Object.keys(BUSY_CLIENTS))
      calls.push({ client, at, op: 'set', key: random.pick(KEYS), id: id++ });
    if (watchers.length > 0)
      calls.push({ client: random.pick(watchers), at, op: 'watch', id: id++ });
  }
  return {
    ...base,
    calls: calls.sort((a, b) => a.at - b.at),
    setup: { ...base.setup, data: true, limits: {}, calm: true },
  };
}

function longLivedWorkload({ random, served, options }: Context, groups: readonly ClientGroup[]) {
  const { kinds, servers = 3 } = options;
  const withoutTasks = { ...options, tasks: [], servers };
  let scenario = randomBaseScenario(random, withClientsOf(groups, served), withoutTasks);
  scenario = withLongLives(random, scenario, kinds);
  scenario = withRandomSetup(random, served, scenario, options, groups);
  if (groups.includes('locks')) {
    random.fraction(); // Unused, but without this draw each seed would give another scenario.
    const bursts = { starts: TERMS, span: TERM_MS, isLongLived: true };
    scenario = withLockClients(random, scenario, { ...bursts, kinds, serverShare: 0 });
  }
  if (!groups.includes('sessions')) return scenario;
  const times = roundTimes(random, scenario, groups.length * ROUND_MS);
  return withSessions(random, scenario, { kinds, times, repeats: true });
}

function ordinaryWorkload({ random, served, options }: Context, groups: readonly ClientGroup[]) {
  const { kinds } = options;
  let scenario = randomBaseScenario(random, withClientsOf(groups, served), options);
  scenario = withRandomSetup(random, served, scenario, options, groups);
  if (groups.includes('locks')) {
    const bursts = randomLockBursts(random, scenario);
    scenario = withLockClients(random, scenario, { ...bursts, kinds, serverShare: 0 });
  }
  if (groups.includes('sessions')) {
    const times = roundTimes(random, scenario, groups.length * ROUND_MS);
    scenario = withSessions(random, scenario, { kinds, times, repeats: false });
  }
  scenario = withAimedFaults(random, served, scenario, options);
  if (canEvictClients(served, options) && random.happens(0.25))
    return withEvictedRetry(random, scenario);
  const movesWrite = canMoveWrites(served, options) && random.happens(0.25);
  return movesWrite ? withMovedWrite(random, scenario) : scenario;
}

const withClientsOf = (groups: readonly ClientGroup[], served: ServiceDeployment) =>
  groups.includes('keys') ? served : { ...served, clientKinds: ['monitor', 'stranger'] as const };

/** One burst of lock calls overlaps a task, if any, and another follows the faults. Each lasts `span` ms. */
function randomLockBursts(random: Random, { calls, healsAt }: ServerScenario) {
  const span = random.pick([400, 1_000]);
  const tasks = calls.filter(({ client }) => client === OPERATOR);
  const at = tasks.length > 0 ? random.pick(tasks).at : random.below(Math.min(healsAt, EPISODE_MS));
  const starts = [Math.max(0, at - random.below(span)), healsAt + span];
  return { starts, span, isLongLived: false };
}

/** Adds what all workloads of key clients share. */
export function completeScenario(
  random: Random,
  served: ServiceDeployment,
  base: ServerScenario,
  kinds: readonly FaultKind[] | undefined,
): ServerScenario {
  const bulkShare = base.setup.isBrief ? 0.7 : 0.3;
  const changesMembers = base.calls.some(({ op }) => op === 'replace');
  let scenario = withCallResults(random, base, kinds);
  scenario = withDeadNames(random, scenario, kinds);
  scenario = withSteadyDelays(random, scenario, changesMembers);
  if (canHaveBulkData(scenario) && random.happens(bulkShare))
    scenario = withBulkData(random, served, scenario, kinds);
  return withLastStrike(random, withSecondStrikes(random, served, scenario, kinds), kinds);
}
