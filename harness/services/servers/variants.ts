/**
 * # The workload of a server campaign
 *
 * `randomVariant` and then `completeScenario` extend a scenario of `scenario.ts` with groups of clients, small limits
 * and aimed faults. A *calm* scenario has one planned restart or replacement, and no fault. In a *long-lived* one,
 * servers become the leader several times without a restart. Times are in milliseconds.
 */

import type { FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulation/random.ts';
import type { SmallLimits } from '../../simulation/smallLimits.ts';
import { randomAimedFaults } from './aimedFaults.ts';
import { withAudit, withSlowTasks } from './audit/scenario.ts';
import { canHaveBulkData, withBulkData } from './bulkData.ts';
import { withCallResults } from './callResults.ts';
import { withDeadNames } from './deadNames.ts';
import { KEYS, OPERATOR, type ServiceDeployment } from './deployments.ts';
import { limitsIn, randomServerLimits, scopesOf } from './limits.ts';
import { withLockClients } from './locks/workload.ts';
import { canLiveLong, TERM_MS, TERMS, withLongLives } from './longLife.ts';
import { canLoseReplies, canMoveWrites, withLostReplies, withMovedWrite } from './lostReplies.ts';
import { BUSY_CLIENTS, CALM_FROM_MS } from './pauseCheck.ts';
import {
  EPISODE_MS,
  hasStoreFeatures,
  nextId,
  randomScenario,
  type ServerScenario,
  type ServerScenarioOptions,
} from './scenario.ts';
import type { ScheduledCall } from './scheduledCall.ts';
import { withLastStrike, withSecondStrikes } from './secondStrikes.ts';
import { randomTuning } from './serverOptions.ts';
import type { SessionSetup } from './sessions/actions.ts';
import { ROUND_MS, roundTimes, withSessions } from './sessions/workload.ts';
import { withSteadyDelays } from './steadyDelays.ts';

/** Lengths on both sides of the small limits. */
const VALUE_BYTES = [100, 200, 201, 600, 601, 1_000, 3_000];
/** Each behaviour draws the share of writes that have such a length. */
const LONG_VALUE_SHARES = [0.1, 0.4, 0.4, 0.9];
const MAX_FITTING_BYTES = 601;

const BURST_CLIENTS = ['library2', 'relayed2', 'redis1', 'redis2', 'redis3'];
const BURST_DEPTH = 4;

/** Aimed faults come in one episode of each such period, so that the service has to recover in between. */
const AIM_INTERVAL_MS = 90_000;

/** In a calm scenario, each busy client writes at this interval, so that no pause goes unnoticed. */
const STEADY_GAP_MS = 250;

/** The changes that must not interrupt the service, among the tasks that the options allow. */
export const plannedTasks = (
  served: ServiceDeployment,
  { tasks = served.tasks, servers = 3, earlier, duration }: ServerScenarioOptions,
) =>
  servers < 3 || earlier !== undefined || duration <= CALM_FROM_MS
    ? []
    : tasks.filter((task) => task === 'restart' || task === 'replace');

/** The groups of clients in a behaviour of the store. Each has its own keys and checks; see `storeChecker.ts`. */
const STORE_GROUPS = [
  ...[['keys'], ['keys'], ['sessions']],
  ...[
    ['keys', 'locks'],
    ['keys', 'locks'],
    ['sessions', 'locks'],
    ['keys', 'sessions', 'locks'],
  ],
] as const;

type ClientGroup = (typeof STORE_GROUPS)[number][number];

export const allowsLongLives = (
  served: ServiceDeployment,
  { kinds, servers, tasks, earlier, duration }: ServerScenarioOptions,
): boolean =>
  served.type.startsWith('IronRSL')
  && canLiveLong(kinds, servers)
  && !tasks?.length
  && earlier === undefined
  && duration === EPISODE_MS;

export function randomVariant(
  random: Random,
  served: ServiceDeployment,
  options: ServerScenarioOptions,
): ServerScenario {
  const workload = randomWorkload(random, served, options);
  return withAudit(random, withSlowTasks(random, workload, options.kinds));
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

function randomWorkload(
  random: Random,
  served: ServiceDeployment,
  options: ServerScenarioOptions,
): ServerScenario {
  if (plannedTasks(served, options).length > 0 && random.happens(0.15))
    return randomCalmScenario(random, served, options);
  const groups: readonly ClientGroup[] =
    served.type === 'IronRSLStore' ? random.pick(STORE_GROUPS) : ['keys'];
  const isLongLived = allowsLongLives(served, options) && random.happens(0.2);
  const clientKinds = groups.includes('keys')
    ? served.clientKinds
    : (['monitor', 'stranger'] as const);
  const fixed = isLongLived && { tasks: [], servers: options.servers ?? 3 };
  let scenario = randomScenario(random, { ...served, clientKinds }, { ...options, ...fixed });
  if (isLongLived) scenario = withLongLives(random, scenario, options.kinds);
  scenario = withSetup(random, served, scenario, options, groups);
  scenario = withLocksAndSessions(random, scenario, options, groups, isLongLived);
  if (isLongLived) return scenario;
  scenario = withAimedFaults(random, served, scenario, options);
  const movesWrite = canMoveWrites(served, options) && random.happens(0.25);
  return movesWrite ? withMovedWrite(random, scenario) : scenario;
}

/** Adds small limits with the calls that reach them, further options, and a login. */
export function withSetup(
  random: Random,
  served: ServiceDeployment,
  base: ServerScenario,
  options: ServerScenarioOptions,
  groups: readonly ClientGroup[],
): ServerScenario {
  const { kinds, earlier } = options;
  const hasSmallLimits = random.happens(0.8);
  const limits = hasSmallLimits
    ? { ...randomServerLimits(random, limitsIn(scopesOf(served, earlier))) }
    : {};
  const hasOnlyKeyClients = groups.every((group) => group === 'keys');
  // The other oracles do not allow for a full store.
  if (!hasOnlyKeyClients) delete limits['storeBytes'];
  const tuning = earlier === undefined && random.happens(0.3) && randomTuning(random, served);
  const sessions = !hasOnlyKeyClients && randomLogin(random, earlier);
  const hasBurst = hasSmallLimits && groups.includes('keys');
  const longShare = random.pick(LONG_VALUE_SHARES);
  const variant = {
    ...base,
    calls: hasBurst
      ? withBurst(random, served, base).map((call) =>
          withLongValue(random, call, limits, longShare),
        )
      : base.calls,
    setup: {
      ...base.setup,
      // Small limits slow each of the round trips that a change of members takes, one for each operation of the window.
      ...(hasSmallLimits && base.setup.option === 'window=256' && { option: 'window=32' }),
      limits,
      cutsPower: kinds.includes('powerCut'),
      ...(tuning && { tuning }),
      ...(sessions && { sessions, tls: base.setup.tls || sessions.login === 'users' }),
    },
  };
  const losesReplies = hasBurst && canLoseReplies(served, options) && random.happens(0.4);
  return losesReplies ? withLostReplies(random, variant) : variant;
}

function randomLogin(random: Random, earlier: string | undefined): SessionSetup {
  if (earlier !== undefined && !hasStoreFeatures(earlier)) return { login: 'none', respTls: false };
  const login = random.happens(0.7) ? 'users' : random.pick(['password', 'none'] as const);
  return { login, respTls: random.happens(0.15) };
}

/** Unless servers are long-lived, one burst of lock calls overlaps a task, if any, and another follows the faults. */
function withLocksAndSessions(
  random: Random,
  base: ServerScenario,
  { kinds }: ServerScenarioOptions,
  groups: readonly ClientGroup[],
  isLongLived: boolean,
): ServerScenario {
  let scenario = base;
  if (groups.includes('locks')) {
    const span = isLongLived ? TERM_MS : random.pick([400, 1_000]);
    const tasks = base.calls.filter(({ client }) => client === OPERATOR);
    const at =
      tasks.length > 0 ? random.pick(tasks).at : random.below(Math.min(base.healsAt, EPISODE_MS));
    const starts = isLongLived
      ? TERMS
      : [Math.max(0, at - random.below(span)), base.healsAt + span];
    scenario = withLockClients(random, base, { starts, span, kinds, serverShare: 0, isLongLived });
  }
  if (!groups.includes('sessions')) return scenario;
  const times = roundTimes(random, scenario, groups.length * ROUND_MS);
  return withSessions(random, scenario, { kinds, times, repeats: isLongLived });
}

export function withAimedFaults(
  random: Random,
  served: ServiceDeployment,
  base: ServerScenario,
  { kinds, duration }: ServerScenarioOptions,
): ServerScenario {
  // Random faults often stop the service, and then there are few events to aim at.
  const isOnlyAimed = random.happens(0.4);
  const faults = base.faults.filter(
    ({ kind, fromStart, aim }) =>
      !isOnlyAimed || fromStart || aim || kind === 'jump' || kind === 'drift',
  );
  for (let from = 0; from < duration; from += AIM_INTERVAL_MS) {
    const until = Math.min(duration, from + EPISODE_MS);
    const count = Math.ceil((until - from) / (isOnlyAimed ? 750 : 2_000));
    faults.push(...randomAimedFaults(random, served, base, { kinds, from, until, count }));
  }
  return { ...base, faults };
}

/** Buffers fill only when several clients send pipelines at the same moment. */
function withBurst(
  random: Random,
  { operations }: ServiceDeployment,
  { calls, healsAt }: ServerScenario,
): readonly ScheduledCall[] {
  const at = random.below(Math.min(healsAt, EPISODE_MS));
  let id = nextId(calls);
  const burst = (operations.length > 0 ? BURST_CLIENTS : []).flatMap((client) =>
    Array.from({ length: BURST_DEPTH }, (_, index) => {
      const op = random.pick(['set', 'set', 'get', 'delete'] as const);
      return { client, at, op, key: random.pick(KEYS), id: id++, together: index > 0 };
    }),
  );
  return [...calls, ...burst].sort((a, b) => a.at - b.at);
}

/** A value either fits into a small store beside all others, or never. So the checker knows which writes may fail. */
function withLongValue(
  random: Random,
  call: ScheduledCall,
  { storeBytes }: SmallLimits,
  share: number,
): ScheduledCall {
  if (call.bytes === undefined && !(call.op === 'set' && random.happens(share))) return call;
  const bytes = random.pick(VALUE_BYTES);
  if (storeBytes === undefined || bytes <= MAX_FITTING_BYTES) return { ...call, bytes };
  const mayFail =
    call.op === 'set' && call.client !== 'shell' && call.at < EPISODE_MS && random.happens(0.5);
  return { ...call, bytes: mayFail ? storeBytes : MAX_FITTING_BYTES };
}

/** A scenario with one planned change and no fault. */
function randomCalmScenario(
  random: Random,
  served: ServiceDeployment,
  options: ServerScenarioOptions,
): ServerScenario {
  const tasks = [random.pick(plannedTasks(served, options))];
  const base = randomScenario(random, served, { ...options, tasks, kinds: [] });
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
